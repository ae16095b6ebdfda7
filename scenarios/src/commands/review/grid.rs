//! The groups of a review, and its grid: the worst case of each layout under each failure.

use records::outage::{CLIENT_OUTAGE, UNAVAILABLE};
use sim_core::outcome::Metrics;

use super::cases::LayoutCase;
use super::cause::{self, Cause};
use super::request::{Failure, Request};
use super::system::Design;
use crate::base::key;
use crate::base::status::Status;
use crate::findings::evaluate::Debt;
pub(super) use crate::findings::loss::Loss;
use crate::findings::loss::{FAILOVER, LOST_SPAN, LOST_WRITES};
use crate::findings::outage::LostQuorum;
use crate::findings::sweep::Findings;
use crate::load::expect::Stat;
use crate::load::point::Point;
use crate::runs::plan::Plan;
use crate::study::figure::Figure;
pub(super) use crate::study::figure::Outage;
use crate::study::latency::LatencyAfter;
use crate::study::result::{GroupResult, PointResult, Results};
use crate::study::{Group, Sought, Study};
use crate::systems::difference::Doubt;

/// For each layout, a group of the cases without a failure, and then one for each failure.
pub(super) fn study(request: &Request, designs: &[Design], plan: Plan) -> Study {
    let mut groups = Vec::new();
    for (design, range) in designs.iter().zip(&plan.ranges) {
        let points = |is_among: &dyn Fn(&LayoutCase) -> bool| {
            let cases = design.cases.iter().zip(range.clone());
            cases.filter(|(case, _)| is_among(case)).map(|(_, at)| at).collect()
        };
        let healthy = points(&|case| case.failures.is_empty());
        groups.push(Group { points: healthy, sought: Sought::Nothing });
        for failure in &request.failures {
            let points = points(&|case| case.failures.contains(failure));
            groups.push(Group { points, sought: Sought::Recovery });
        }
    }
    Study {
        groups,
        metrics: vec![LOST_WRITES, LOST_SPAN, FAILOVER, CLIENT_OUTAGE],
        ..Study::new(plan)
    }
}

/// What a cut does to the clients on its smaller side. Times are in milliseconds.
#[derive(Clone, Copy)]
pub(super) enum CutOff {
    Wait(f64),
    /// Their writes are acknowledged, and then lost.
    Misled(f64),
}

/// The worst of all cases of a failure. The longest outage and the largest loss may come from different cases.
pub(super) struct Cell<'a> {
    pub(super) outage: Outage,
    pub(super) loss: Loss,
    pub(super) status: Status,
    /// Whether it has a say in the verdict of its layout.
    pub(super) counts: bool,
    /// Whether it loses writes, and no limit accepts that.
    pub(super) owes_writes: bool,
    pub(super) is_overloaded: bool,
    /// Whether the service returned only because the cut ended.
    pub(super) waits_for_heal: bool,
    /// The highest latency beside the leader once the service has recovered, while the failure lasts.
    pub(super) latency: Option<f64>,
    /// The known differences that leave it undecided.
    pub(super) doubt: Option<&'a Doubt>,
    /// Those by which its recovery can take longer.
    pub(super) longer_outage: Option<Doubt>,
    /// The case with that outage, and its seed.
    pub(super) case: &'a LayoutCase,
    pub(super) result: &'a PointResult<'a>,
    pub(super) seed: u64,
    /// Its independent runs. The seeds that all cases share count once.
    pub(super) trials: u64,
    /// The case with that loss, and its runs.
    pub(super) lossy: (&'a LayoutCase, &'a PointResult<'a>),
    /// How the clients fared that a cut left without a quorum, if that was worse.
    pub(super) cut_off: Option<CutOff>,
    /// Its limits on the outage and on the loss.
    pub(super) limits: [Option<f64>; 2],
    /// Why its outage is long or its writes are lost, the worse first.
    pub(super) causes: Vec<Cause>,
    /// Any other harm that its guarantees permit.
    pub(super) harm: Option<String>,
    /// What a case that never recovers lacks.
    pub(super) shortfall: Option<String>,
    /// Why it does not recover, or has its status.
    pub(super) reason: Option<String>,
}

pub(super) struct Row<'a> {
    pub(super) design: &'a Design,
    pub(super) points: &'a [Point],
    /// The cases without a failure.
    pub(super) healthy: &'a GroupResult<'a>,
    /// Their lowest and their highest median latency, over the choices of standbys; or why one has none.
    pub(super) write: Result<[f64; 2], &'static str>,
    /// By failure; `None` where that cannot happen.
    pub(super) cells: Vec<Option<Cell<'a>>>,
}

pub(super) struct Grid<'a> {
    pub(super) request: &'a Request,
    pub(super) plan: &'a Plan,
    pub(super) runs: u64,
    pub(super) results: &'a [GroupResult<'a>],
    pub(super) rows: Vec<Row<'a>>,
}

/// Why a case never recovers.
pub(super) fn shortfall(lost: LostQuorum, case: &LayoutCase, point: &Point) -> String {
    let ([left, size], voters) = (lost.nodes.map(u64::from), point.voters());
    let quorum = point.get(key::VOTER_QUORUM).unwrap_or(0).max(voters.len() as u64 / 2 + 1);
    let needed = point.get(key::MIN_IN_SYNC).unwrap_or(0);
    // A quorum of some keys, or of weighted votes, is not a number of these nodes.
    let is_cluster = lost.members(point) == "voters" && lost.nodes[1] == point.cluster().n;
    // A cluster whose members change decides by the majority of its current ones.
    let of_members = point.entry.traits.changes_members.then_some(lost.nodes[1] / 2 + 1);
    let own_quorum = point.simulation.facts().quorum_size.or(of_members).filter(|_| is_cluster);
    let spared = voters.iter().filter(|node| !case.hit.contains(node)).count() as u64;

    if !voters.is_empty() && spared < quorum {
        format!("{spared} of {} voters remain, and {quorum} are needed", voters.len())
    } else if size == 0 {
        "no node may take over".to_owned()
    } else if (1..needed).contains(&left) {
        format!("{left} of {size} copies remain, and these settings need {} for a write", needed)
    } else if let Some(quorum) = own_quorum.filter(|quorum| lost.nodes[0] < *quorum) {
        format!("{left} of {size} voters remain, and {quorum} are needed")
    } else {
        format!("{left} of {size} {} remain", lost.members(point))
    }
}

pub(super) fn widest<'a>(doubts: impl Iterator<Item = &'a Doubt>) -> Option<&'a Doubt> {
    let real = |doubt: &Doubt| doubt.real.unwrap_or(f64::INFINITY);
    doubts.max_by(|one, other| real(one).total_cmp(&real(other)))
}

fn cut_off(group: &GroupResult<'_>, outage: Outage) -> Option<CutOff> {
    let (Outage::None(others) | Outage::Of(others)) = outage else { return None };
    let misled = group.points.iter().map(PointResult::misled_millis).fold(0.0, f64::max);
    let wait = group.points.iter().map(PointResult::longest_of_any_clients).fold(0.0, f64::max);

    let cut = group.points.first()?.point.simulation.setup().faults.first()?.lasts?;
    if misled > others {
        Some(CutOff::Misled(misled))
    } else {
        (wait >= 0.95 * cut.min.as_millis_f64()).then_some(CutOff::Wait(wait))
    }
}

impl<'a> Cell<'a> {
    /// `case_of` gives the case of a point, and all cases have so many `shared` seeds.
    fn of(
        group: &'a GroupResult<'a>,
        request: &Request,
        failure: Failure,
        shared: u64,
        case_of: &dyn Fn(&PointResult<'_>) -> &'a LayoutCase,
    ) -> Option<Self> {
        let mut longest = group.points.first()?;
        let (mut loss, mut lossy) = (Loss::None, longest);
        for result in &group.points {
            if result.outage().is_worse_than(longest.outage()) {
                longest = result;
            }
            let own = result.loss();
            if own > loss {
                (loss, lossy) = (own, result);
            }
        }

        let (outage, case, worst) = (longest.outage(), case_of(longest), group.worst()?);
        let shortfall = match outage {
            Outage::Never(lost) => Some(shortfall(lost, case, longest.point)),
            _ => None,
        };
        let reason = match (&shortfall, &worst.reason) {
            (_, Some(reason)) if !worst.status.passes() => Some((reason.clone(), case_of(worst))),
            (Some(shortfall), _) => Some((shortfall.clone(), case)),
            (_, reason) => reason.clone().map(|reason| (reason, case_of(worst))),
        };

        // Clients notice a cut only with their next request.
        let cut = longest.point.simulation.setup().faults.first().and_then(|spec| spec.lasts);
        let waits_for_heal = matches!((outage, cut), (Outage::Of(millis), Some(cut)) if millis >= 0.95 * cut.min.as_millis_f64());
        let recovers = matches!(outage, Outage::None(_) | Outage::Of(_)) && !waits_for_heal;
        let latencies =
            group.points.iter().filter_map(|result| result.highest(LatencyAfter::METRIC));
        let longer = Vec::from_iter(group.points.iter().filter_map(PointResult::longer_outage));
        let mut cell = Self {
            lossy: (case_of(lossy), lossy),
            cut_off: cut_off(group, outage).filter(|_| failure.is_cut() && !waits_for_heal),
            limits: request.limits_under(failure),
            causes: Vec::new(),
            harm: worst.harm(),
            longer_outage: widest(longer.iter()).filter(|_| recovers).cloned(),
            waits_for_heal,
            latency: latencies.reduce(f64::max).filter(|_| recovers),
            doubt: worst
                .doubt
                .as_ref()
                .and_then(|_| widest(group.points.iter().filter_map(|it| it.doubt.as_ref()))),
            outage,
            loss,
            status: worst.status,
            counts: group.points.iter().any(|result| case_of(result).counts),
            owes_writes: group
                .points
                .iter()
                .any(|it| matches!(it.debt, Some(Debt::Property | Debt::Durability))),
            is_overloaded: group.points.iter().any(PointResult::is_overloaded),
            case,
            result: longest,
            seed: longest.worst_seed(UNAVAILABLE),
            trials: shared
                + group.points.iter().map(|it| it.runs().saturating_sub(shared)).sum::<u64>(),
            shortfall,
            reason: reason.map(|(reason, case)| format!("{reason} (target: {})", case.label)),
        };
        cell.causes = cause::of(&cell, group);
        Some(cell)
    }

    /// Whether its outage misses a limit, or has no end.
    pub(super) fn is_late(&self) -> bool {
        match self.outage {
            Outage::Never(_) => true,
            Outage::None(millis) | Outage::Of(millis) | Outage::Unfinished(millis) => {
                self.misses(0, millis)
            }
        }
    }

    pub(super) fn loses_too_much(&self) -> bool {
        self.owes_writes || self.misses(1, self.loss.millis())
    }

    pub(super) fn misleads_too_long(&self) -> bool {
        matches!(self.cut_off, Some(CutOff::Misled(millis)) if self.misses(0, millis))
    }

    fn misses(&self, limit: usize, millis: f64) -> bool {
        self.status >= Status::Missed && self.limits[limit].is_some_and(|most| millis > most)
    }

    /// The status that it shows.
    pub(super) fn shown(&self) -> Status {
        if !self.counts {
            Status::Permitted
        } else if self.waits_for_heal || self.loss != Loss::None {
            self.status.max(Status::Permitted)
        } else {
            self.status
        }
    }
}

fn write_latency(healthy: &GroupResult<'_>) -> Result<[f64; 2], &'static str> {
    let mut ends = [f64::INFINITY, 0.0];
    for result in &healthy.points {
        match result.figure(Metrics::LATENCY, Stat::Max) {
            Figure::Value { value, .. } => ends = [ends[0].min(value), ends[1].max(value)],
            Figure::AtLeast(_) => return Err("no answer"),
            Figure::Missing(reason) => return Err(reason),
        }
    }
    Ok(ends)
}

impl Row<'_> {
    /// The worst that any of its cells shows, among those that count.
    pub(super) fn shown(&self) -> Status {
        let cells = self.cells.iter().flatten().filter(|cell| cell.counts);
        Status::of_all(cells.map(Cell::shown).chain([self.healthy.status()]))
    }

    pub(super) fn is_overloaded(&self) -> bool {
        self.healthy.points.iter().any(PointResult::is_overloaded)
            || self.cells.iter().flatten().any(|cell| cell.is_overloaded)
    }
}

impl<'a> Grid<'a> {
    pub(super) fn new(
        request: &'a Request,
        designs: &'a [Design],
        plan: &'a Plan,
        results: &'a Results<'a>,
    ) -> Self {
        let mut rows = Vec::new();
        let by_layout = results.groups.chunks(1 + request.failures.len());
        for ((design, range), groups) in designs.iter().zip(&plan.ranges).zip(by_layout) {
            let case_of = |result: &PointResult<'_>| &design.cases[result.number - range.start];
            let cell = |(group, failure): (_, &Failure)| {
                Cell::of(group, request, *failure, plan.seeds.len(), &case_of)
            };
            rows.push(Row {
                design,
                points: &plan.points[range.clone()],
                healthy: &groups[0],
                write: write_latency(&groups[0]),
                cells: groups[1..].iter().zip(&request.failures).map(cell).collect(),
            });
        }
        let runs = results.findings.iter().map(Findings::runs).sum();
        Self { request, plan, runs, results: &results.groups, rows }
    }

    pub(super) fn cells(&self) -> impl Iterator<Item = &Cell<'a>> {
        self.rows.iter().flat_map(|row| row.cells.iter().flatten())
    }

    /// The smallest layout that passes. One that is overloaded is chosen only if all are.
    pub(super) fn chosen(&self) -> Option<&'a Design> {
        let passing = self.rows.iter().filter(|row| row.shown().passes());
        passing
            .min_by_key(|row| (row.is_overloaded(), row.points[0].derived.deployment.size()))
            .map(|row| row.design)
    }

    /// The worst status among the runs that show a defect of the system, and not a limit of its layout.
    pub(super) fn defect(&self) -> Option<Status> {
        let results = self.results.iter().flat_map(|group| &group.points);
        results.filter(|result| result.is_defective()).map(|result| result.status).max()
    }

    /// Each layout that the user has named must pass. Of those that Synod has chosen, one is enough.
    pub(super) fn status(&self) -> Status {
        let statuses = self.rows.iter().map(Row::shown);
        let of_layouts =
            if self.request.layouts.is_some() { statuses.max() } else { statuses.min() };
        Status::of_all(of_layouts.into_iter().chain(self.defect()))
    }
}
