//! The first screen of a sweep: yes, no or not known, and how bad the worst run was.

use reports::stats::Proportion;
use sim_core::outcome::Verdict;

use super::figures::{Points, unmet};
use super::run::{WITNESS, beyond};
use super::{Screen, Topic, assumed, typed};
use crate::aggregate::Aggregate;
use crate::diagnostic::{clean, clipped};
use crate::document::text_of;
use crate::evaluate::{Answer, Cell, Evaluation};
use crate::expect::{Claim, Share};
use crate::findings::failure::Failure;
use crate::findings::judged::{blame, weightiest};
use crate::findings::outcome::with_options;
use crate::findings::yearly;
use crate::output::answer::{capacities, capitalised, clients};
use crate::output::summary;
use crate::phrase::is_outage;
use crate::plan::Plan;
use crate::question::is_latency;
use crate::scenario::Overrides;
use crate::terminal::plural;

/// The most expectations, and the most warnings, that get a line.
const LINES: usize = 3;

/// What a sweep showed.
#[derive(Clone, Copy)]
pub(crate) struct Swept<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) folds: &'a [Aggregate],
    pub(crate) evaluated: &'a [Vec<Evaluation>],
    /// The first run of each kind of failure.
    pub(crate) failures: &'a [Failure],
}

/// An expectation, at the point that decides its answer.
#[derive(Clone, Copy)]
struct Case<'a> {
    evaluation: &'a Evaluation,
    point: usize,
    cell: &'a Cell,
}

/// A number that grows with the value that was found, where that has an upper limit.
fn excess(evaluation: &Evaluation, cell: &Cell) -> u64 {
    let has_upper = matches!(evaluation.expectation.claim, Claim::Metric { min: None, .. });
    cell.found.parse::<f64>().ok().filter(|_| has_upper).map_or(0, |value| value.max(0.0).to_bits())
}

impl Case<'_> {
    /// Whether it says no more than that no promise breaks.
    fn is_usual(&self) -> bool {
        matches!(
            self.evaluation.expectation.claim,
            Claim::Sound { .. }
                | Claim::Promises { .. }
                | Claim::Property { holds: true, .. }
                | Claim::Verdict { verdict: Verdict::Pass, share: Share::All }
        )
    }

    fn is_broken(&self) -> bool {
        matches!(self.evaluation.answer, Answer::Broken(_))
    }

    fn told(&self, points: Points<'_>) -> String {
        let Evaluation { expectation, answer, .. } = self.evaluation;
        format!("{}{}", unmet(&expectation.claim, *answer, &self.cell.found), points.at(self.point))
    }
}

impl Swept<'_> {
    const fn points(&self) -> Points<'_> {
        Points { plan: self.plan, folds: self.folds }
    }

    fn count(&self, verdict: Verdict) -> u64 {
        self.folds.iter().map(|fold| fold.count(verdict)).sum()
    }

    fn runs(&self) -> u64 {
        self.folds.iter().map(|fold| fold.runs).sum()
    }

    /// All expectations: the broken ones, then the open ones, then those that hold.
    fn cases(&self) -> Vec<Case<'_>> {
        let all = self.evaluated.iter().zip(&self.plan.ranges).flat_map(|(all, range)| {
            all.iter().filter_map(|evaluation| {
                let deciding =
                    evaluation.cells.iter().filter(|cell| cell.answer == evaluation.answer);
                let cell = deciding
                    .rev()
                    .max_by_key(|cell| excess(evaluation, cell))
                    .or(evaluation.cells.first())?;
                Some(Case { evaluation, point: range.start + cell.point, cell })
            })
        });
        let all: Vec<Case> = all.collect();
        // The one line `outage` stands for several expectations, of which the worst is told.
        let lines = all.chunk_by(|one, next| {
            one.evaluation.expectation.is_part_with(&next.evaluation.expectation)
        });
        let worst = |it: &&Case| {
            (it.is_broken(), it.evaluation.answer == Answer::Open, excess(it.evaluation, it.cell))
        };
        let mut all: Vec<Case> =
            lines.filter_map(|line| line.iter().max_by_key(worst).copied()).collect();
        all.sort_by_key(|it| {
            (!it.is_broken(), it.evaluation.answer == Answer::Holds, !it.is_usual())
        });
        all
    }

    /// The worst answer at each point.
    fn answers(&self) -> Vec<Answer> {
        let mut answers = vec![Answer::Holds; self.folds.len()];
        for (all, range) in self.evaluated.iter().zip(&self.plan.ranges) {
            for cell in all.iter().filter(|it| it.answer != Answer::Holds).flat_map(|it| &it.cells)
            {
                let known = &mut answers[range.start + cell.point];
                if *known == Answer::Holds || matches!(cell.answer, Answer::Broken(_)) {
                    *known = cell.answer;
                }
            }
        }
        answers
    }

    /// The failure that is told: one that was not expected, and of these the worst.
    fn failure(&self) -> Option<&Failure> {
        let answers = self.answers();
        let is_bug = |it: &Failure| it.shown.as_ref().is_some_and(|it| it.assumptions_held);
        self.failures
            .iter()
            .rev()
            .max_by_key(|it| (answers[it.point] != Answer::Holds, is_bug(it), it.verdict))
    }

    /// In how many runs a promise broke.
    fn failed(&self) -> Option<String> {
        let clauses = [
            (Verdict::Nondeterministic, "not repeatable: a second run differed"),
            (Verdict::Panicked, "the protocol panicked"),
            (Verdict::Unsafe, "a promise was broken (unsafe)"),
            (Verdict::Stalled, "progress stopped (stalled)"),
        ];
        let told = clauses.into_iter().filter_map(|(verdict, what)| {
            let mut struck = self.folds.iter().enumerate().filter(|(_, it)| it.count(verdict) > 0);
            let (runs, at) = match (struck.next()?, struck.next()) {
                ((at, only), None) => (only.runs, self.points().at(at)),
                _ => (self.runs(), String::new()),
            };
            Some(format!("{what} in {} of {runs} run{}{at}", self.count(verdict), plural(runs)))
        });
        told.reduce(|one, next| format!("{one}; {next}"))
    }

    /// Who is not served although every run passed.
    fn unserved(&self) -> Option<String> {
        let (points, mut all) = (self.points(), 0..self.folds.len());
        if let Some(at) = all.clone().find(|at| points.is_cut_off(*at)) {
            return Some(format!("clients that are cut off get no answer{}", points.at(at)));
        }
        let undecided: u64 = self.folds.iter().map(|fold| fold.requests.undecided_runs).sum();
        if undecided > 0 {
            return Some(format!("no decision was reached in {undecided} of {} runs", self.runs()));
        }
        let at = all.find(|at| points.is_overloaded(*at))?;
        let crate::aggregate::Requests { refused, answered, .. } = self.folds[at].requests;
        if refused * 40 > answered {
            return Some(format!("{refused} of {answered} answers are refusals{}", points.at(at)));
        }
        Some(format!("requests pile up, as the load is too high{}", points.at(at)))
    }

    /// That all runs passed, and what this says of other seeds.
    fn passed(&self) -> String {
        let least = self.folds.iter().map(|fold| fold.count(Verdict::Pass)).min().unwrap_or(0);
        let share = Proportion { hits: least, total: least }.ends().0;
        let scale = if share < 0.99 { 1.0 } else { 100.0 };
        let first = &self.plan.points[0];
        let is_region = |value| {
            text_of(value)
                .is_some_and(|it| first.simulation.setup().network.regions.contains_key(it))
        };
        let each = match &first.params[..] {
            _ if self.folds.len() == 1 => "",
            [(_, value)] if is_region(value) => " for each region",
            _ => " for each row",
        };
        let bound = match least {
            ..=1 => "too few to tell how often".to_owned(),
            _ => format!("so in at least {} %{each}", (share * 100.0 * scale).floor() / scale),
        };
        match (self.count(Verdict::Pass), self.runs()) {
            (1, 1) => "in one run".to_owned(),
            (passed, all) if passed == all => format!("in all {all} runs ({bound})"),
            (passed, all) => {
                format!("in the {passed} of {all} runs that could be judged ({bound})")
            }
        }
    }

    /// The first lines. Takes the expectation that they tell out of `cases`.
    fn answer(&self, cases: &mut Vec<Case<'_>>, screen: &mut Screen) {
        let (points, failed) = (self.points(), self.failed());
        let first = cases
            .first()
            .is_some_and(|it| it.evaluation.answer != Answer::Holds)
            .then(|| cases.remove(0));
        let known = self
            .plan
            .scenarios
            .iter()
            .zip(self.evaluated)
            .filter_map(|(it, all)| Some((clean(it.known.as_ref()?), all.first()?.answer)));
        let known = known.min_by_key(|(_, answer)| *answer == Answer::Holds);
        let is_cut = self.runs() < self.plan.runs();
        let has_panic = self.count(Verdict::Panicked) + self.count(Verdict::Nondeterministic) > 0
            && cases.iter().all(Case::is_usual);
        let (mark, said, tells_failure) = match (&first, known, &failed, self.unserved()) {
            (_, Some((known, Answer::Broken(_))), ..) => (
                "✗",
                format!("The known failure is gone ({known}): delete the line `known`"),
                false,
            ),
            (None, Some((known, _)), ..) => {
                ("!", format!("A known failure is still there: {known}"), false)
            }
            (first, _, Some(failed), _)
                if has_panic
                    || first.as_ref().is_some_and(|it| it.is_broken() && it.is_usual()) =>
            {
                ("✗", format!("No: {failed}"), true)
            }
            (Some(first), ..) if first.is_broken() => {
                ("✗", format!("No: expected {}", first.told(points)), false)
            }
            (Some(first), ..) => ("?", format!("Not known yet: {}", first.told(points)), false),
            _ if is_cut => (
                "?",
                format!("Not known yet: {} of {} runs were made", self.runs(), self.plan.runs()),
                false,
            ),
            (None, _, Some(failed), _) => ("✓", format!("As the scenario expects, {failed}"), true),
            _ if self.count(Verdict::Pass) == 0 => {
                ("✓", "As the scenario expects, no run could be judged".to_owned(), false)
            }
            (.., Some(unserved)) => ("!", format!("Only in part: {unserved}"), false),
            _ => return screen.say("✓", &format!("Yes, it holds {}.", self.passed())),
        };
        screen.say(mark, &format!("{said}."));
        match failed {
            Some(failed) if !tells_failure => {
                screen.say(" ", &format!("{}.", capitalised(&failed)));
            }
            None if self.count(Verdict::Pass) == self.runs()
                && first.is_none_or(|it| !it.is_usual()) =>
            {
                screen.say(" ", &format!("Promises were kept {}.", self.passed()));
            }
            _ => {}
        }
    }

    /// Why a run failed. Returns whether too few nodes were left.
    fn cause(&self, failure: &Failure, screen: &mut Screen) -> bool {
        let (point, fold) = (&self.plan.points[failure.point], &self.folds[failure.point]);
        let is_beyond = failure.shown.as_ref().is_some_and(|it| !it.assumptions_held);
        let blamed =
            fold.out_of_use.filter(|_| is_beyond).and_then(|[_, fewest]| blame(point, fewest));
        let is_blamed = blamed.is_some();
        let setup = point.simulation.setup();
        let work = setup.cost.receive.as_nanos().saturating_mul(setup.nodes.into());
        let gap = point.simulation.workload().rate.map(|rate| rate.interval(1).as_nanos());
        if failure.verdict == Verdict::Stalled && gap.is_some_and(|gap| gap <= work) {
            screen.say("!", "Probably overloaded: requests come faster than a node can handle one message from each node.");
        }
        if !is_blamed || failure.verdict != Verdict::Stalled {
            let told = match &failure.shown {
                Some(shown) if !failure.witness.is_empty() => {
                    format!("{}: {}", shown.reason, with_options(&failure.witness, point))
                }
                _ => {
                    screen.say(
                        " ",
                        &format!(
                            "{} (seed {}).",
                            clipped(&failure.what, 3 * WITNESS),
                            failure.seed
                        ),
                    );
                    return false;
                }
            };
            screen
                .say(" ", &format!("{} (seed {}).", clipped(&clean(&told), WITNESS), failure.seed));
        }
        if is_beyond {
            screen.say(" ", &beyond(blamed, point));
        }
        is_blamed && failure.verdict == Verdict::Stalled
    }

    fn is_calm(&self) -> bool {
        self.plan.points.iter().all(|it| it.simulation.setup().faults.is_empty())
    }

    /// The screen, without its last lines.
    pub(crate) fn screen(&self) -> Screen {
        let (Self { plan, folds, .. }, points, mut screen) =
            (*self, self.points(), Screen::default());
        let mut cases = self.cases();
        self.answer(&mut cases, &mut screen);
        let lacks_nodes = self.failure().is_some_and(|it| self.cause(it, &mut screen));
        let years = yearly::told(plan, folds);
        let years = (!years.is_empty())
            .then(|| format!("Minutes a year without an answer in time: {}.", years.join(", ")));
        let is_failure_all = self.failure().is_some()
            && cases
                .iter()
                .all(|it| !matches!(it.evaluation.expectation.claim, Claim::Metric { .. }));
        let headline = points.headline().filter(|_| !is_failure_all);
        let own = years
            .or_else(|| capacities(plan, folds))
            .or_else(|| Some(points.sentence(headline.as_ref()?)));
        own.into_iter().for_each(|it| screen.say(" ", &it));
        let lacks = |fold: &Aggregate| {
            fold.requests.undecided_runs == 0
                && fold.requests.unanswered * 100 > fold.requests.answered
        };
        if self.failure().is_none() && folds.iter().any(lacks) {
            screen.say("!", &format!("{}.", clients(plan, folds)));
        }

        cases.retain(|it| !it.is_usual() && !it.evaluation.expectation.claim.is_control());
        let is_named = |it: &&Case| {
            it.evaluation.answer != Answer::Holds
                || matches!(it.evaluation.expectation.claim, Claim::Metric { min, .. } if min.is_none() || it.evaluation.cells.len() == 1)
        };
        let named: Vec<&Case> = cases.iter().filter(is_named).take(LINES).collect();
        named.iter().for_each(|it| screen.say(it.evaluation.answer.mark(), &it.told(points)));
        if named.len() < cases.len() && !named.is_empty() {
            let held = cases.iter().filter(|it| it.evaluation.answer == Answer::Holds).count();
            screen.say(
                " ",
                &format!("Expectations that hold: {held} of {}; -v lists them.", cases.len()),
            );
        }
        self.warnings().iter().for_each(|it| screen.say("!", it));
        screen.block(yearly::table(plan, folds).into_iter().skip(1).collect());
        screen.block(points.table(&self.answers()));
        let topic = match headline {
            _ if lacks_nodes => Topic::TooFewNodes,
            _ if (0..folds.len()).any(|at| points.is_overloaded(at)) => Topic::Overload,
            Some(it)
                if is_outage(it.metric) && !(0..folds.len()).any(|at| points.is_cut_off(at)) =>
            {
                Topic::Outage
            }
            Some(it) if is_latency(it.metric) && self.is_calm() => Topic::Latency,
            _ => Topic::Other,
        };
        let assumed = assumed(plan.points.iter(), topic);
        screen.lines.push(String::new());
        screen.lines.extend(assumed);
        screen
    }

    /// What limits the worth of the answer.
    fn warnings(&self) -> Vec<String> {
        let Self { plan, folds, .. } = *self;
        let mut all = summary::stamps(plan);
        if self.failure().is_none() {
            all.extend(summary::idle_faults(plan, folds, false));
            all.extend(weightiest(folds));
        }
        // They begin with their mark.
        let mut all: Vec<String> = all
            .iter()
            .filter_map(|it| Some(it.trim_start().split_once(' ')?.1.to_owned()))
            .collect();
        if folds.iter().all(|fold| !fold.checks_liveness) {
            all.insert(0, "Liveness was not judged, as `gst` is \"never\".".to_owned());
        }
        if all.len() > LINES {
            let more = all.split_off(LINES).len();
            all[LINES - 1] += &format!(" ({more} more with -v)");
        }
        all
    }

    /// The next command, without the program; `dir` names the folder of the sweep.
    pub(crate) fn next(&self, dir: &str, laid: &Overrides) -> String {
        let trace = |run: u64| format!("trace {dir} --run {run}");
        let again = typed(self.plan.scenarios.iter().map(|it| &it.reference), laid);
        let (cases, points) = (self.cases(), self.points());
        if self.plan.points.iter().any(|it| !it.simulation.is_repeatable()) {
            let (point, seed) = self.failure().map_or((0, 0), |it| (it.point, it.seed));
            let laid = Overrides { over: Vec::new(), ..laid.clone() };
            return format!(
                "trace {} --seed {seed}",
                typed([&self.plan.scenario_of(point).reference].into_iter(), &laid)
            );
        }
        if let Some(failure) = self.failure() {
            return trace(failure.run);
        }
        if let Some(case) = cases.first().filter(|it| it.evaluation.answer != Answer::Holds) {
            let after = |words: &str| {
                case.cell.found.split(words).nth(1)?.split([' ', ',', ';', ')']).next()
            };
            return match (
                after("--seeds "),
                after("horizon of at least "),
                &case.evaluation.expectation.claim,
            ) {
                (Some(seeds), ..) => format!("sweep --resume {dir} --seeds {seeds}"),
                (_, Some(horizon), _) => format!("{again} duration={horizon}"),
                (.., Claim::Metric { metric, .. }) => trace(
                    points
                        .figure(case.point, metric.name)
                        .and_then(|it| it.run)
                        .unwrap_or(case.point as u64),
                ),
                _ => trace(case.point as u64),
            };
        }
        match self.is_calm() {
            true if self.folds.iter().all(|it| it.has_leader) => format!("{again} crash=leader"),
            true => format!("{again} crash=random"),
            false => trace(points.headline().and_then(|it| it.run).unwrap_or(0)),
        }
    }
}
