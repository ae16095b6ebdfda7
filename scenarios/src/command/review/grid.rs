//! The worst case of each layout under each failure, and whether it meets the limits.

use records::aggregate::Aggregate;
use records::outage::UNAVAILABLE;
use sim_core::outcome::{Metrics, Verdict};

use super::cases::Case;
use super::request::Request;
use super::system::Design;
use crate::findings::evaluate::{verdict_code, worst};
pub(super) use crate::findings::loss::Loss;
use crate::findings::loss::{LOST_SPAN, LOST_WRITES};
use crate::findings::outage::{LostQuorum, Waits};
use crate::load::point::Point;
use crate::runs::plan::Plan;

/// The exit codes of a missed limit, and of a question without an answer.
pub(super) const MISSED: u8 = 12;
pub(super) const UNDECIDED: u8 = 20;

/// The metrics that a review reads.
pub(super) fn needed(point: &Point) -> impl Iterator<Item = &'static str> {
    crate::findings::table::needed(point).chain([
        UNAVAILABLE,
        Metrics::LATENCY,
        LOST_WRITES,
        LOST_SPAN,
    ])
}

/// The longest time without a surviving write, from the best to the worst. Times are in milliseconds.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug)]
pub(super) enum Outage {
    /// No wait was longer than this ordinary latency.
    None(f64),
    Of(f64),
    /// It had lasted so long when its run ended, although there was a quorum.
    Unfinished(f64),
    Never,
}

/// The worst of one case, or of all cases of a failure.
pub(super) struct Cell<'a> {
    pub(super) outage: Outage,
    pub(super) loss: Loss,
    /// An exit code.
    pub(super) code: u8,
    /// The case with that outage, and its seed.
    pub(super) case: &'a Case,
    pub(super) point: &'a Point,
    pub(super) seed: u64,
    /// Why it does not recover, or how its runs failed.
    pub(super) reason: Option<String>,
}

pub(super) struct Row<'a> {
    pub(super) design: &'a Design,
    pub(super) points: &'a [Point],
    /// The lowest and the highest median latency, over the choices of standbys.
    pub(super) write: [f64; 2],
    pub(super) write_code: u8,
    /// By failure; `None` where that cannot happen.
    pub(super) cells: Vec<Option<Cell<'a>>>,
}

impl Row<'_> {
    pub(super) fn code(&self) -> u8 {
        worst(self.cells.iter().flatten().map(|cell| cell.code).chain([self.write_code]))
    }
}

pub(super) struct Grid<'a> {
    pub(super) request: &'a Request,
    pub(super) plan: &'a Plan,
    pub(super) rows: Vec<Row<'a>>,
}

/// The highest value of a metric, and the place of its run.
fn highest(aggregate: &Aggregate, metric: &str) -> Option<(f64, usize)> {
    let values = aggregate.samples.get(metric)?.iter().map(|seen| seen.value);
    values.zip(0..).max_by(|one, other| one.0.total_cmp(&other.0))
}

/// Why a case never recovers.
fn shortfall(lost: LostQuorum, case: &Case, point: &Point) -> String {
    let ([left, size], voters) = (lost.nodes.map(u64::from), point.voters());
    let setting = |key: &str| point.resolved()["protocol"][key].as_u64().unwrap_or(0);
    let quorum = setting("voter_quorum").max(voters.len() as u64 / 2 + 1);
    let spared = voters.iter().filter(|node| !case.hit.contains(node)).count() as u64;

    if !voters.is_empty() && spared < quorum {
        format!("{spared} of {} voters remain, and {quorum} are needed", voters.len())
    } else if (1..setting("min_in_sync")).contains(&left) {
        format!(
            "{left} of {size} copies remain, and these settings need {} for a write",
            setting("min_in_sync")
        )
    } else {
        format!("{left} of {size} {} remain", lost.members(point))
    }
}

impl<'a> Cell<'a> {
    fn of_case(
        (case, point, aggregate): (&'a Case, &'a Point, &Aggregate),
        request: &Request,
        plan: &Plan,
    ) -> Self {
        let waits = Waits::of(point, aggregate);
        let sample = aggregate.samples.get(UNAVAILABLE).map_or(&[][..], Vec::as_slice);
        let (longest, run) = highest(aggregate, UNAVAILABLE).unwrap_or_default();
        let is_open = (sample.len() as u64) < aggregate.runs
            || sample.iter().any(|it| it.censored && it.value > waits.ordinary);
        let (outage, mut reason) = match waits.lost_quorum {
            Some(lost) => (Outage::Never, Some(shortfall(lost, case, point))),
            None if is_open => {
                (Outage::Unfinished(longest), Some("the run ended before a recovery".to_owned()))
            }
            None if longest <= waits.ordinary => (Outage::None(longest), None),
            None => (Outage::Of(longest), None),
        };

        let loss = Loss::of(point, aggregate);
        let mut codes = vec![match outage {
            Outage::Never => MISSED,
            _ if request.rto.is_some_and(|limit| !limit.allows(longest)) => MISSED,
            _ if request.rpo.is_some_and(|limit| !limit.allows(loss.millis())) => MISSED,
            Outage::Unfinished(_) => UNDECIDED,
            Outage::None(_) | Outage::Of(_) => 0,
        }];
        let estimate = point
            .derived
            .system
            .and_then(|system| system.estimated_recovery(point.simulation.as_ref()));
        if request.rto.zip(estimate).is_some_and(|(limit, millis)| !limit.allows(millis)) {
            codes.push(UNDECIDED);
        }
        // Without a quorum, a stalled run is what the cell already says.
        for verdict in
            Verdict::ALL.into_iter().filter(|it| *it != Verdict::Pass && aggregate.count(*it) > 0)
        {
            if outage != Outage::Never
                || ![Verdict::Stalled, Verdict::Inconclusive].contains(&verdict)
            {
                codes.push(verdict_code(verdict));
                reason = Some(format!(
                    "{} of {} runs are {}",
                    aggregate.count(verdict),
                    aggregate.runs,
                    verdict.word()
                ));
            }
        }
        let reason = reason.map(|reason| format!("{reason} (target: {})", case.label));
        Self {
            outage,
            loss,
            code: worst(codes),
            case,
            point,
            seed: plan.seeds.get(run as u64),
            reason,
        }
    }

    /// The longest outage and the largest loss may come from different cases.
    fn worse(self, other: Self) -> Self {
        let loss = if other.loss > self.loss { other.loss } else { self.loss };
        let code = worst([self.code, other.code]);
        let (longer, shorter) =
            if other.outage > self.outage { (other, self) } else { (self, other) };
        Self { loss, code, reason: longer.reason.or(shorter.reason), ..longer }
    }
}

impl<'a> Grid<'a> {
    pub(super) fn new(
        request: &'a Request,
        designs: &'a [Design],
        plan: &'a Plan,
        aggregates: &[Aggregate],
    ) -> Self {
        let (mut rows, mut first) = (Vec::new(), 0);
        for design in designs {
            let own = first..first + design.cases.len();
            first = own.end;
            let cases = || {
                design
                    .cases
                    .iter()
                    .zip(own.clone())
                    .map(|(case, at)| (case, &plan.points[at], &aggregates[at]))
            };

            let mut write = [f64::INFINITY, 0.0];
            for (.., aggregate) in cases().filter(|(case, ..)| case.failures.is_empty()) {
                let latency =
                    highest(aggregate, Metrics::LATENCY).map_or(f64::INFINITY, |(value, _)| value);
                write = [write[0].min(latency), write[1].max(latency)];
            }
            let write_code =
                if request.write.is_some_and(|limit| !limit.allows(write[1])) { MISSED } else { 0 };

            let mut cells = Vec::new();
            for failure in &request.failures {
                let of_column = cases().filter(|(case, ..)| case.failures.contains(failure));
                cells.push(
                    of_column.map(|case| Cell::of_case(case, request, plan)).reduce(Cell::worse),
                );
            }
            rows.push(Row { design, points: &plan.points[own], write, write_code, cells });
        }
        Self { request, plan, rows }
    }

    /// The smallest layout that passes.
    pub(super) fn chosen(&self) -> Option<&'a Design> {
        self.rows
            .iter()
            .filter(|row| row.code() == 0)
            .map(|row| row.design)
            .min_by_key(|design| design.layout.size())
    }

    pub(super) fn exit_code(&self) -> u8 {
        // Without a limit, that a layout never recovers is an answer, and no failure.
        let counts = |code: &u8| *code != MISSED || !self.request.limits().is_empty();
        let of_cells =
            self.rows.iter().flat_map(|row| row.cells.iter().flatten()).map(|cell| cell.code);
        worst(of_cells.chain(self.rows.iter().map(|row| row.write_code)).filter(counts))
    }
}
