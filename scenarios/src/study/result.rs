//! What the runs of a study showed: the findings of each scenario, and a status for each group.

use records::aggregate::Aggregate;
use reports::stats::Proportion;
use sim_core::checker::Class;
use sim_core::outcome::Verdict;

use super::figure::{Figure, Outage};
use super::run::Runs;
use super::{Sought, Study};
use crate::base::status::Status;
use crate::findings::evaluate::Debt;
use crate::findings::evaluate::owed::rarely_checked_liveness;
use crate::findings::evaluate::unjudged::cut_short;
use crate::findings::evidence::FailingSeeds;
use crate::findings::experience::Experience;
use crate::findings::loss::{Loss, misled_millis};
use crate::findings::overload::is_overloaded;
use crate::findings::panels::Gain;
use crate::findings::sweep::Findings;
use crate::load::expect::{Claim, Stat};
use crate::load::label::Labels;
use crate::load::point::Point;
use crate::output::check;
use crate::output::outcome::sentence;
use crate::systems::difference::{self, Direction, Doubt};

pub(crate) struct Results<'a> {
    /// Those of each scenario, as a sweep of it alone would have them.
    pub(crate) findings: Vec<Findings<'a>>,
    /// In the order of the study's groups.
    pub(crate) groups: Vec<GroupResult<'a>>,
}

pub(crate) struct GroupResult<'a> {
    /// In the order of the group's points.
    pub(crate) points: Vec<PointResult<'a>>,
}

impl<'a> GroupResult<'a> {
    pub(crate) fn status(&self) -> Status {
        Status::of_all(self.points.iter().map(|point| point.status))
    }

    /// The first point with the status of the group.
    pub(crate) fn worst(&self) -> Option<&PointResult<'a>> {
        self.points.iter().rev().max_by_key(|point| point.status)
    }
}

/// The result of one configuration. Its runs are private, so a command cannot judge them in a way of its own.
pub(crate) struct PointResult<'a> {
    /// Its number in the plan.
    pub(crate) number: usize,
    pub(crate) point: &'a Point,
    pub(crate) status: Status,
    /// Why it has that status, unless its figures say so.
    pub(crate) reason: Option<String>,
    /// The known differences that leave one of its limits undecided.
    pub(crate) doubt: Option<Doubt>,
    /// What it lacks, if its runs kept their guarantees.
    pub(crate) debt: Option<Debt>,
    aggregate: &'a Aggregate,
    evidence: &'a FailingSeeds,
}

impl PointResult<'_> {
    pub(crate) const fn runs(&self) -> u64 {
        self.aggregate.runs
    }

    pub(crate) fn figure(&self, metric: &str, stat: Stat) -> Figure {
        Figure::of(metric, stat, self.point, self.aggregate)
    }

    /// The highest value of a measure that only some runs have.
    pub(crate) fn highest(&self, measure: &str) -> Option<f64> {
        self.aggregate.samples.get(measure)?.iter().map(|seen| seen.value).reduce(f64::max)
    }

    /// The runs in which a metric is above zero.
    pub(crate) fn hits(&self, metric: &str) -> u64 {
        self.runs_above(metric, 0.0)
    }

    pub(crate) fn runs_above(&self, metric: &str, bound: f64) -> u64 {
        let sample = self.aggregate.samples.get(metric).into_iter().flatten();
        sample.filter(|seen| seen.value > bound).count() as u64
    }

    /// The longest outage of any clients, also of those that were cut off.
    pub(crate) fn longest_of_any_clients(&self) -> f64 {
        let parts = self.aggregate.samples.keys().filter(|it| records::outage::is_part(it));
        parts.filter_map(|metric| self.highest(metric)).fold(0.0, f64::max)
    }

    pub(crate) fn misled_millis(&self) -> f64 {
        misled_millis(self.point, self.aggregate)
    }

    /// The worst harm that its clients had, in words.
    pub(crate) fn harm(&self) -> Option<String> {
        let experience = Experience::of_point(self.point, self.aggregate);
        Some(sentence(experience.harms.first()?, &Labels::of(&[])))
    }

    /// Whether a share is clearly higher than that of another configuration, with the runs paired by their seeds.
    pub(crate) fn exceeds(&self, other: &Self, metric: &str) -> bool {
        let [base, own] = [other, self].map(|result| {
            Vec::from_iter(
                result.aggregate.samples.get(metric).into_iter().flatten().map(|seen| seen.value),
            )
        });
        // One may have had only the first seeds of the other.
        let shared = base.len().min(own.len());
        Gain::of(&base[..shared], &own[..shared]).is_some_and(|gain| gain.interval[0] > Some(0.0))
    }

    /// The seed of the run with the greatest value of a metric, or else of one with the worst verdict.
    pub(crate) fn worst_seed(&self, metric: &str) -> u64 {
        let first = || Verdict::ALL.into_iter().rev().find_map(|it| self.evidence.first_with(it));
        self.evidence.greatest(metric).or_else(first).unwrap_or_default()
    }

    pub(crate) fn outage(&self) -> Outage {
        Outage::of(self.point, self.aggregate)
    }

    /// What the real system does otherwise in these runs.
    pub(crate) fn differences(&self) -> Vec<String> {
        crate::findings::real_system::differences(self.point, Some(self.aggregate))
    }

    /// The known differences by which its outage can be longer in the real system, whatever the limits are.
    pub(crate) fn longer_outage(&self) -> Option<Doubt> {
        let (Outage::None(millis) | Outage::Of(millis)) = self.outage() else { return None };
        let (system, runs) = (
            self.point.derived.system?,
            crate::findings::real_system::runs(self.point, Some(self.aggregate)),
        );
        system.doubt(&runs, difference::Figure::Outage, Direction::Worse, millis)
    }

    pub(crate) fn loss(&self) -> Loss {
        Loss::of(self.point, self.aggregate)
    }

    pub(crate) fn is_overloaded(&self) -> bool {
        is_overloaded(self.point, self.aggregate)
    }

    /// The runs that violate a class of guarantees, among those that could check it, and the seed of the first. A run
    /// that panicked or cannot be repeated counts against safety.
    pub(crate) fn violations(&self, class: Class) -> (Proportion, Option<u64>) {
        let (verdicts, total) = match class {
            Class::Safety => (
                &[Verdict::Unsafe, Verdict::Panicked, Verdict::Nondeterministic][..],
                self.aggregate.rate(Verdict::Unsafe).total,
            ),
            Class::Liveness => {
                (&[Verdict::Stalled][..], self.aggregate.rate(Verdict::Stalled).total)
            }
        };
        let hits = verdicts.iter().map(|verdict| self.aggregate.count(*verdict)).sum();
        let seed = verdicts.iter().find_map(|verdict| self.evidence.first_with(*verdict));
        (Proportion { hits, total: total.max(hits) }, seed)
    }

    /// Whether its runs violated a guarantee that their faults leave in force, panicked, or could not be repeated.
    pub(crate) fn is_defective(&self) -> bool {
        self.status > Status::Missed && self.debt.is_none()
    }

    /// Whether it is undecided only because its faults had no effect.
    pub(crate) fn is_idle(&self) -> bool {
        let idle = self.aggregate.reasons.get("vacuous").copied().unwrap_or(0);
        self.status == Status::Undecided && idle == self.aggregate.count(Verdict::Inconclusive)
    }

    /// Takes the status that the findings of its scenario have for the point `at`, and refines a pass.
    fn judge(&mut self, findings: &Findings<'_>, at: usize, sought: Sought) {
        let (point, aggregate) = (self.point, self.aggregate);
        self.status = findings.statuses[at];
        if aggregate.runs < findings.plan.seeds.len() && self.status <= Status::Undecided {
            self.status = Status::Interrupted;
        }
        self.debt = findings.unmet_at(at).and_then(|(_, found)| found.debt);
        self.reason = self.explain(findings, at);
        self.doubt = findings.unmet_at(at).and_then(|(_, found)| found.doubt.clone());

        if sought == Sought::Recovery && matches!(self.outage(), Outage::Unfinished(_)) {
            self.raise(Status::Undecided, Some("the run ended before a recovery"));
        }

        // As in a sweep, an overload goes before liveness, and that before other harm.
        let has_failures = aggregate.count(Verdict::Unsafe) + aggregate.count(Verdict::Stalled) > 0;
        if self.is_overloaded() {
            // The search for a frontier sets no expectation that could accept it.
            let is_accepted = matches!(sought, Sought::Nothing | Sought::Recovery);
            let status = if is_accepted { Status::Permitted } else { Status::Undecided };
            self.raise(status, Some("overloaded, requests pile up"));
        } else if has_failures || aggregate.count(Verdict::Pass) == 0 {
            self.raise(Status::Permitted, None);
        } else if rarely_checked_liveness(aggregate).is_some() {
            self.raise(Status::Permitted, Some("most runs could not check liveness"));
        } else if !Experience::of_point(point, aggregate).harms.is_empty() {
            self.raise(Status::Permitted, None);
        }
    }

    fn raise(&mut self, status: Status, reason: Option<&str>) {
        if status > self.status {
            (self.status, self.reason) = (status, reason.map(str::to_owned));
        }
    }

    fn explain(&self, findings: &Findings<'_>, at: usize) -> Option<String> {
        let (runs, cut) = (self.aggregate.runs, cut_short(self.aggregate));
        match self.status {
            Status::Pass | Status::Missed => None,
            // Its figures say so.
            Status::Stalled | Status::Unsafe if self.debt.is_some() => None,
            Status::Interrupted => Some("its runs were interrupted".to_owned()),
            Status::Undecided if cut > 0 => {
                Some(format!("{cut} of {runs} runs were cut short; raise limits.events"))
            }
            Status::Undecided => Some(match findings.unmet_at(at) {
                Some((Claim::Sound { .. }, found)) => found.note.clone(),
                Some((claim, found)) => check::sentence(claim, self.point, found),
                None => "an event that it requires never occurred".to_owned(),
            }),
            status => {
                let verdict =
                    Verdict::ALL.into_iter().find(|it| Status::of_verdict(*it) == status)?;
                let verb = if verdict == Verdict::Panicked { "" } else { "are " };
                Some(format!("{} of {runs} runs {verb}{verdict}", self.aggregate.count(verdict)))
            }
        }
    }
}

impl Sought {
    /// The verdicts that are no failure among these runs.
    fn verdicts(self, point: &Point, aggregate: &Aggregate) -> Vec<Verdict> {
        let (safety, liveness) = match self {
            Self::Nothing => (false, false),
            Self::Recovery => (false, matches!(Outage::of(point, aggregate), Outage::Never(_))),
            #[cfg(feature = "charts")]
            Self::Violations { safety, liveness } => (safety, liveness),
        };

        let mut verdicts = Vec::from_iter(safety.then_some(Verdict::Unsafe));
        if liveness {
            verdicts.push(Verdict::Stalled);
            // Where nobody can be answered, there may be nothing left to check.
            verdicts.extend((cut_short(aggregate) == 0).then_some(Verdict::Inconclusive));
        }
        verdicts
    }
}

impl Study {
    pub(crate) fn judge<'a>(&'a self, runs: &'a Runs) -> Results<'a> {
        let (plan, aggregates) = (&self.plan, &runs.aggregates);
        let mut sought = vec![Vec::new(); plan.points.len()];
        for group in &self.groups {
            for &at in &group.points {
                sought[at] = group.sought.verdicts(&plan.points[at], &aggregates[at]);
            }
        }

        let mut findings = Vec::new();
        for (index, range) in plan.ranges.iter().enumerate() {
            let section = plan.section(index..index + 1);
            findings.push(Findings::seeking(
                section,
                &aggregates[range.clone()],
                &runs.cases[range.clone()],
                &sought[range.clone()],
            ));
        }

        let mut groups = Vec::new();
        for group in &self.groups {
            let mut points = Vec::new();
            for &number in &group.points {
                let mut result = PointResult {
                    number,
                    point: &plan.points[number],
                    status: Status::Undecided,
                    reason: None,
                    doubt: None,
                    debt: None,
                    aggregate: &aggregates[number],
                    evidence: &runs.evidence[number],
                };
                let scenario = plan.ranges.partition_point(|range| range.end <= number);
                result.judge(
                    &findings[scenario],
                    number - plan.ranges[scenario].start,
                    group.sought,
                );
                points.push(result);
            }
            groups.push(GroupResult { points });
        }
        Results { findings, groups }
    }
}
