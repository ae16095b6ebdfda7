//! Checks the expectations of a scenario and derives the exit code.
//!
//! A rate or a percentile is judged on its confidence interval, not on its estimate: where the
//! interval straddles the limit the answer is "not known", with the number of runs that would tell.
//! So it is where nothing was judged, with what the runs lacked.

mod blind;
mod enough;
pub(crate) mod goals;
mod limits;
mod objectives;
#[cfg(feature = "command-line")]
pub(crate) mod open_cases;
pub(crate) mod overturned;
#[cfg(feature = "command-line")]
pub(crate) mod owed;
pub(crate) mod unjudged;
pub(crate) mod watch;

use records::aggregate::Aggregate;
use reports::stats::{Interval, Proportion};
use sim_core::checker::Class;
use sim_core::fault::FaultKind;
use sim_core::outcome::Verdict;
use sim_core::time::Duration;

pub(crate) use self::enough::undecidable;
use self::limits::{metric, rate_would_tell, within, without_recovery};
use self::unjudged::{judged, longer_horizon, property_text, rate_text};
pub(crate) use crate::base::numbers::number;
use crate::base::status::Status;
use crate::load::expect::{Claim, Expectation, Share, Stat};
use crate::load::point::Point;

/// How the note of a limit begins that no length of the run could meet.
pub(crate) const NEVER: &str = "the service never recovers";

/// The answer for one expectation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Answer {
    /// It came true.
    Holds,
    /// It did not; the exit code says of what sort it was.
    Broken(u8),
    /// The runs do not tell.
    Open,
}

impl Answer {
    /// The mark that tables use.
    pub(crate) const fn mark(self) -> &'static str {
        match self {
            Self::Holds => "✓",
            Self::Broken(_) => "✗",
            Self::Open => "?",
        }
    }

    /// The word that machines read.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Broken(_) => "broken",
            Self::Open => "inconclusive",
        }
    }

    pub(crate) fn status(self) -> Status {
        match self {
            Self::Holds => Status::Pass,
            Self::Broken(code) => Status::of_code(code).unwrap_or(Status::Missed),
            Self::Open => Status::Undecided,
        }
    }

    fn code(self) -> u8 {
        self.status().code()
    }
}

/// One expectation, judged.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Evaluation {
    /// What was expected.
    pub expectation: Expectation,
    /// The answer at each point of the scenario that it speaks of.
    pub cells: Vec<Cell>,
    /// The answer for the scenario.
    pub answer: Answer,
}

/// The answer at one point.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Cell {
    /// The point, by its place in the scenario.
    pub point: usize,
    /// The answer.
    pub answer: Answer,
    /// Why.
    pub found: String,
}

/// What would decide an expectation that is open.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Remedy {
    /// This many seeds.
    Seeds(u64),
    /// Runs of this length.
    Horizon(Duration),
}

/// What a configuration [owes](crate::load::owed), and its runs have not shown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Debt {
    /// A run violated it.
    Property,
    /// The runs of an open case violated one.
    Guarantee,
    /// No run lost a write, but one could have.
    Durability,
    Recovery,
    /// This property was checked too seldom.
    Liveness(&'static str),
    Load,
    Effect,
}

/// What the runs of one point show of a claim. [`Cell::found`] is its text.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct ClaimResult {
    pub(crate) answer: Answer,
    /// The statistic, if the claim limits one and the runs determine it.
    pub(crate) value: Option<f64>,
    /// The text after the value, or in its place.
    pub(crate) note: String,
    pub(crate) remedy: Option<Remedy>,
    /// The known differences that leave it open.
    pub(crate) doubt: Option<crate::systems::difference::Doubt>,
    /// Set if the runs of the point kept their guarantees. The note is then a whole statement.
    pub(crate) debt: Option<Debt>,
    /// The words of the open case that it is about, unless that is the point as it is written.
    pub(crate) case: Option<String>,
}

impl ClaimResult {
    fn new(answer: Answer, note: impl Into<String>) -> Self {
        Self {
            answer,
            value: None,
            note: note.into(),
            remedy: None,
            doubt: None,
            debt: None,
            case: None,
        }
    }

    fn of_value(answer: Answer, value: f64) -> Self {
        Self { value: Some(value), ..Self::new(answer, "") }
    }

    fn with_note(mut self, note: &str) -> Self {
        self.note += note;
        self
    }

    /// Adds that `seeds` seeds are needed; `verb` says how surely.
    fn with_seeds(self, verb: &str, seeds: u64) -> Self {
        let found = Self { remedy: Some(Remedy::Seeds(seeds)), ..self };
        found.with_note(&format!(": {verb} --seeds 0..{seeds}"))
    }

    fn text(&self) -> String {
        let value = self.value.map(|value| number(Some(value)));
        value.unwrap_or_default() + &self.note
    }
}

/// The worst of some exit codes.
pub(crate) fn worst(codes: impl IntoIterator<Item = u8>) -> u8 {
    let status = |code: &u8| Status::of_code(*code).unwrap_or(Status::Nondeterministic);
    codes.into_iter().min_by_key(|code| std::cmp::Reverse(status(code))).unwrap_or(0)
}

/// The exit code of judgements; panics and nondeterminism count whatever was expected, unless
/// that is what was expected.
pub(crate) fn exit_code<'a>(
    evaluations: impl IntoIterator<Item = &'a Evaluation>,
    aggregates: impl IntoIterator<Item = &'a Aggregate>,
) -> u8 {
    let evaluations: Vec<&Evaluation> = evaluations.into_iter().collect();
    let of_runs = aggregates.into_iter().map(|it| breakdown(evaluations.iter().copied(), it));
    let of_claims = evaluations.iter().map(|evaluation| evaluation.answer.status());
    of_claims.chain(of_runs).max().map_or(0, Status::code)
}

/// Whether runs panicked or could not be repeated, unless one of these expectations speaks of that.
pub(crate) fn breakdown<'a>(
    evaluations: impl Iterator<Item = &'a Evaluation> + Clone,
    aggregate: &Aggregate,
) -> Status {
    for wanted in [Verdict::Nondeterministic, Verdict::Panicked] {
        let names_it = |evaluation: &Evaluation| matches!(evaluation.expectation.claim, Claim::Verdict { verdict, .. } if verdict == wanted);
        if aggregate.count(wanted) > 0 && !evaluations.clone().any(names_it) {
            return Status::of_verdict(wanted);
        }
    }
    Status::Pass
}

/// Judges an expectation on the points of its scenario, one fold each.
#[cfg(test)]
pub(crate) fn evaluate(expectation: &Expectation, aggregates: &[&Aggregate]) -> Evaluation {
    let found = |at| of_point(&expectation.claim, at, &[], aggregates, &[]);
    evaluate_in_detail(expectation, aggregates, found).0
}

/// What the runs of the point `at` show of a claim. With `points`, that also counts what no run can show. `sought` is
/// for a command that looks for some verdicts, which are then no failure.
pub(crate) fn of_point(
    claim: &Claim,
    at: usize,
    points: &[Point],
    aggregates: &[&Aggregate],
    sought: &[Verdict],
) -> ClaimResult {
    let aggregate = aggregates[at];
    let mut found = match claim {
        Claim::Sound { waived } => {
            at_point(&Claim::Sound { waived: [&waived[..], sought].concat() }, aggregate)
        }
        claim => at_point(claim, aggregate),
    };
    let Some(point) = points.get(at) else { return found };
    found = objectives::corrected(found, claim, point, aggregate);
    found = blind::corrected(found, claim, point, aggregate);
    found = goals::corrected(found, claim, point, aggregate);
    found = overturned::corrected(found, claim, point, aggregate);
    #[cfg(feature = "command-line")]
    {
        found = owed::corrected(found, claim, at, points, aggregates);
    }
    found
}

/// A key that grows with the value that was found, if the claim has only an upper limit.
pub(crate) fn excess(claim: &Claim, found: &ClaimResult) -> u64 {
    match (claim, found.value) {
        (Claim::Metric { min: None, .. }, Some(value)) => value.max(0.0).to_bits(),
        _ => 0,
    }
}

/// Judges an expectation, given what is found at each of its points. Also returns that.
pub(crate) fn evaluate_in_detail(
    expectation: &Expectation,
    aggregates: &[&Aggregate],
    found_at: impl Fn(usize) -> ClaimResult,
) -> (Evaluation, Vec<ClaimResult>) {
    let (mut cells, mut details) = (Vec::new(), Vec::new());
    for &point in &expectation.points {
        let found = found_at(point);
        cells.push(Cell { point, answer: found.answer, found: found.text() });
        details.push(found);
    }
    let answer = if expectation.claim.is_control() {
        // A negative control needs one run that breaks it, wherever that is.
        let held = cells.iter().any(|cell| cell.answer == Answer::Holds);
        if held { Answer::Holds } else { cells.first().map_or(Answer::Open, |cell| cell.answer) }
    } else if let Claim::Promises { protocols } = &expectation.claim {
        answer_of(worst([worst_broken(&cells), unjudged_protocols(protocols, &cells, aggregates)]))
    } else {
        answer_of(worst(cells.iter().map(|cell| cell.answer.code())))
    };
    (Evaluation { expectation: expectation.clone(), cells, answer }, details)
}

/// The worst of what broke.
fn worst_broken(cells: &[Cell]) -> u8 {
    worst(cells.iter().map(|cell| cell.answer.code()).filter(|code| *code != 20))
}

/// 20 if a protocol has fewer runs that were judged than others, over all its points.
fn unjudged_protocols(protocols: &[usize], cells: &[Cell], aggregates: &[&Aggregate]) -> u8 {
    let is_unjudged = |first: &usize| {
        let of_it = cells.iter().zip(protocols).filter(|(_, known)| *known == first);
        let counts =
            of_it.map(|(cell, _)| (judged(aggregates[cell.point]), aggregates[cell.point].runs));
        let [known, all] = counts.fold([0, 0], |sum, it| [sum[0] + it.0, sum[1] + it.1]);
        known * 2 < all || all == 0
    };
    if protocols.iter().any(is_unjudged) { 20 } else { 0 }
}

/// Whether a promise broke at a point while the assumptions held.
fn promises(aggregate: &Aggregate) -> ClaimResult {
    let [broken, stalled] = aggregate.broken_within;
    let left = match aggregate.exceeded {
        0 => String::new(),
        runs => format!("; {runs} beyond the assumptions"),
    };
    let runs = aggregate.runs;
    match (broken, stalled) {
        (1.., _) => {
            ClaimResult::new(Answer::Broken(10), format!("unsafe in {broken} of {runs}{left}"))
        }
        (0, 1..) => {
            ClaimResult::new(Answer::Broken(11), format!("stalled in {stalled} of {runs}{left}"))
        }
        _ if judged(aggregate) == 0 => {
            ClaimResult::new(Answer::Open, rate_text("", aggregate.rate(Verdict::Pass), aggregate))
        }
        _ => ClaimResult::new(Answer::Holds, format!("in {runs} of {runs}{left}")),
    }
}

fn at_point(claim: &Claim, aggregate: &Aggregate) -> ClaimResult {
    if aggregate.runs == 0 {
        return ClaimResult::new(Answer::Open, "no runs").with_seeds("needs at least", 1);
    }
    let mut found = match claim {
        Claim::Property { name, holds } => property(name, *holds, aggregate),
        Claim::Verdict { verdict, share } => share_of(*verdict, *share, aggregate),
        Claim::Metric { metric: of, stat, min, max } => {
            if let Some(found) = max.and_then(|_| without_recovery(of.name, aggregate, *stat)) {
                return found;
            }
            let mut found = metric(of.name, aggregate, *stat, [*min, *max]);
            let sample = aggregate.samples.get(of.name).map_or(&[][..], Vec::as_slice);
            let values = sample.len() as u64;

            // The worst run alone does not tell a rare slow path from the usual one.
            let above = sample.iter().filter(|seen| max.is_some_and(|it| seen.value > it)).count();
            if *stat == Stat::Max && above > 0 && 2 * above < sample.len() {
                found = found.with_note(&format!(" ({above} of {values} runs exceed the limit)"));
            }
            let (missing, runs) = (aggregate.runs.saturating_sub(values), aggregate.runs);
            if missing == 0 || values == 0 {
                return found;
            }
            return found.with_note(&format!(" ({missing} of {runs} runs have no value)"));
        }
        Claim::Promises { .. } => promises(aggregate),
        Claim::Bites { kind } => bites(*kind, aggregate),
        Claim::Reaches { mark, min, max } => reaches(mark, [*min, *max], aggregate),
        Claim::Sound { waived } => sound(waived, aggregate),
    };
    if found.answer == Answer::Open && found.remedy.is_none() {
        found.remedy = longer_horizon(aggregate).map(Remedy::Horizon);
    }
    found
}

fn bites(kind: FaultKind, aggregate: &Aggregate) -> ClaimResult {
    match aggregate.kinds.get(&kind) {
        None => ClaimResult::new(Answer::Broken(12), "not in the schedule".to_owned()),
        Some(0) => {
            ClaimResult::new(Answer::Broken(12), format!("in none of {} runs", aggregate.runs))
        }
        Some(runs) => {
            ClaimResult::new(Answer::Holds, format!("in {runs} of {} runs", aggregate.runs))
        }
    }
}

fn reaches(mark: &str, limits: [Option<f64>; 2], aggregate: &Aggregate) -> ClaimResult {
    let reached = aggregate.marks.get(mark).copied().unwrap_or_default();
    let hits = reached.runs;
    if hits == 0 && judged(aggregate) == 0 {
        return ClaimResult::new(
            Answer::Open,
            rate_text("", aggregate.rate(Verdict::Pass), aggregate),
        );
    }
    let rate = Proportion { hits, total: aggregate.runs - reached.open };
    if is_minority(rate.total, aggregate) && (limits != [None; 2] || hits == 0) {
        let (open, runs) = (reached.open, aggregate.runs);
        return ClaimResult::new(
            Answer::Open,
            format!("not known: {open} of {runs} runs ended early"),
        );
    }
    let answer = match limits {
        [None, None] if hits > 0 => Answer::Holds,
        [None, None] => Answer::Broken(12),
        [min, max] => exactly(rate, [min, max])
            .or_else(|| rate.interval().map(|interval| within(interval, min, max)))
            .unwrap_or(Answer::Open),
    };
    rate_would_tell(ClaimResult::new(answer, format!("in {}", rate.text())), rate, limits)
}

/// "0 %" and "100 %" are about the runs that were made; no interval ever reaches them.
fn exactly(rate: Proportion, limits: [Option<f64>; 2]) -> Option<Answer> {
    let holds = match limits {
        [None, Some(max)] if max <= 0.0 => rate.hits == 0,
        [Some(min), None] if min == 0.0_f64.next_up() => rate.hits > 0,
        [Some(min), None] if min >= 1.0 => rate.hits == rate.total,
        _ => return None,
    };
    Some(if holds { Answer::Holds } else { Answer::Broken(12) })
}

/// Whether so few runs were judged that the others decide.
const fn is_minority(judged: u64, aggregate: &Aggregate) -> bool {
    judged * 2 < aggregate.runs
}

/// In how many runs a property or an invariant was judged.
fn judged_runs(name: &str, aggregate: &Aggregate) -> u64 {
    match aggregate.properties.get(name) {
        Some(tested) => tested.kept + tested.broken + aggregate.judged_whole,
        // An invariant is checked in every state, until something else ends the run.
        None => {
            let hits = aggregate.broken.get(name).map_or(0, |broken| broken.runs);
            judged(aggregate).saturating_sub(aggregate.count(Verdict::Unsafe)) + hits
        }
    }
}

fn property(name: &str, holds: bool, aggregate: &Aggregate) -> ClaimResult {
    let broken = aggregate.broken.get(name);
    let hits = broken.map_or(0, |broken| broken.runs);
    let rate = Proportion { hits, total: judged_runs(name, aggregate).max(hits) };
    let found = property_text(name, rate, aggregate);
    match (holds, hits) {
        (true, 1..) => ClaimResult::new(
            Answer::Broken(broken.map_or(10, |broken| class_code(broken.class))),
            found,
        ),
        (false, 1..) => ClaimResult::new(Answer::Holds, found),
        _ if is_minority(rate.total, aggregate) || rate.total == 0 => {
            ClaimResult::new(Answer::Open, found)
        }
        (true, 0) => ClaimResult::new(Answer::Holds, found),
        (false, 0) => ClaimResult::new(Answer::Broken(10), found),
    }
}

const fn class_code(class: Class) -> u8 {
    match class {
        Class::Safety => 10,
        Class::Liveness => 11,
    }
}

/// The exit code of a run that ends so where it should not.
pub(crate) const fn verdict_code(verdict: Verdict) -> u8 {
    match verdict {
        // A run passes where it should have failed.
        Verdict::Pass => Status::Unsafe.code(),
        verdict => Status::of_verdict(verdict).code(),
    }
}

/// The worst of what runs ended in, beside `pass` and what is waived. A few runs that were not judged leave
/// the answer to the others.
fn trouble(aggregate: &Aggregate, waived: &[Verdict]) -> u8 {
    let few = |verdict: Verdict| match verdict {
        Verdict::Inconclusive if is_minority(judged(aggregate), aggregate) => 0,
        Verdict::Inconclusive => aggregate.runs / 2,
        _ => 0,
    };
    let seen = Verdict::ALL.into_iter().filter(|verdict| {
        let is_waived = *verdict == Verdict::Pass || waived.contains(verdict);
        !is_waived && aggregate.count(*verdict) > few(*verdict)
    });
    worst(seen.map(verdict_code))
}

fn answer_of(code: u8) -> Answer {
    match code {
        0 => Answer::Holds,
        20 => Answer::Open,
        code => Answer::Broken(code),
    }
}

fn sound(waived: &[Verdict], aggregate: &Aggregate) -> ClaimResult {
    let rate = aggregate.rate(Verdict::Pass);
    let found = rate_text("", rate, aggregate);
    match trouble(aggregate, waived) {
        0 if has_idle_faults(aggregate) => ClaimResult::new(Answer::Open, idle(aggregate)),
        code => ClaimResult::new(answer_of(code), found),
    }
}

/// What is said where no fault did anything.
fn idle(aggregate: &Aggregate) -> String {
    let are_incidents = aggregate.kinds.keys().all(|kind| *kind == FaultKind::Incident);
    let advice =
        if are_incidents { "name a request that the job makes" } else { "change `target` or `at`" };
    format!("no fault of the file had an effect in any run: {advice}")
}

/// Whether there are faults, none of them changed anything in any run, and nothing broke.
fn has_idle_faults(aggregate: &Aggregate) -> bool {
    !aggregate.bitten.is_empty()
        && aggregate.broken.is_empty()
        && aggregate.bitten.iter().all(|runs| *runs == 0)
}

fn share_of(verdict: Verdict, share: Share, aggregate: &Aggregate) -> ClaimResult {
    let rate = aggregate.rate(verdict);
    let code = match verdict {
        Verdict::Pass => trouble(aggregate, &[]),
        verdict => verdict_code(verdict),
    };
    let broken = if code == 20 { Answer::Open } else { Answer::Broken(code.max(10)) };
    let limits = match share {
        Share::Between(min, max) => [min, max],
        Share::All => [Some(1.0), None],
        Share::NotAll => [None; 2],
    };
    if verdict == Verdict::Pass && share == Share::All && code == 0 && has_idle_faults(aggregate) {
        return ClaimResult::new(Answer::Open, idle(aggregate));
    }
    let is_open = is_minority(rate.total, aggregate);
    let answer = match share {
        _ if rate.total == 0 || is_open => Answer::Open,
        Share::NotAll if rate.hits < rate.total => Answer::Holds,
        Share::NotAll => Answer::Broken(10),
        Share::All | Share::Between(..) => {
            match exactly(rate, limits).unwrap_or_else(|| likely(rate, limits)) {
                Answer::Broken(_) => broken,
                answer => answer,
            }
        }
    };
    let found = ClaimResult::new(answer, rate_text("", rate, aggregate));
    if rate.total == aggregate.runs { rate_would_tell(found, rate, limits) } else { found }
}

/// Whether a rate among the runs that were judged lies within limits.
fn likely(rate: Proportion, [min, max]: [Option<f64>; 2]) -> Answer {
    let (lo, hi) = rate.ends();
    within(Interval { lo: Some(lo), hi: Some(hi) }, min, max)
}

#[cfg(test)]
mod tests {
    use sim_core::settings::Origin;
    use sim_core::setup::Setup;
    use sim_core::time::Duration;

    use super::*;
    use records::aggregate::{Broken, Reached};

    fn aggregate(verdicts: &[(Verdict, u64)]) -> Aggregate {
        let mut aggregate = Aggregate::new(&Setup::new(3, Duration::from_secs(1)), &[], []);
        for (verdict, count) in verdicts {
            aggregate.verdicts[*verdict as usize] += count;
            aggregate.runs += count;
        }
        aggregate
    }

    fn code(claim: Claim, aggregates: &[&Aggregate]) -> u8 {
        let points = (0..aggregates.len()).collect();
        let condition = Vec::new();
        let expectation = Expectation { claim, condition, points, margin: None, origin: Origin(0) };
        let evaluation = evaluate(&expectation, aggregates);
        exit_code([&evaluation], aggregates.iter().copied())
    }

    fn at_point(claim: &Claim, aggregate: &Aggregate) -> (Answer, String) {
        let found = super::at_point(claim, aggregate);
        (found.answer, found.text())
    }

    const SOUND: Claim = Claim::Sound { waived: Vec::new() };

    #[test]
    fn the_worst_run_decides_the_exit_code() {
        use Verdict::{Inconclusive, Nondeterministic, Panicked, Pass, Stalled, Unsafe};
        let good = aggregate(&[(Pass, 9)]);
        for (verdict, expected) in [
            (Pass, 0),
            (Inconclusive, 0),
            (Stalled, 11),
            (Unsafe, 10),
            (Panicked, 70),
            (Nondeterministic, 30),
        ] {
            assert_eq!(code(SOUND, &[&good, &aggregate(&[(Pass, 8), (verdict, 1)])]), expected);
        }
        let few_judged = aggregate(&[(Pass, 4), (Inconclusive, 5)]);
        assert_eq!(code(SOUND, &[&good, &few_judged]), 20, "the others decide");
        assert_eq!(code(SOUND, &[&aggregate(&[(Unsafe, 1), (Stalled, 1), (Panicked, 1)])]), 70);
        let waived = vec![Inconclusive, Stalled];
        assert_eq!(
            code(Claim::Sound { waived }, &[&aggregate(&[(Stalled, 3), (Inconclusive, 2)])]),
            0
        );
    }

    #[test]
    fn a_negative_control_needs_one_run_that_breaks_it_at_any_point() {
        let (good, bad) = (aggregate(&[(Verdict::Pass, 5)]), aggregate(&[(Verdict::Unsafe, 1)]));
        let control = Claim::Verdict { verdict: Verdict::Pass, share: Share::NotAll };
        assert_eq!(code(control.clone(), &[&good, &bad]), 0);
        assert_eq!(code(control, &[&good, &good]), 10);
        let mut broken = good.clone();
        broken.broken.insert("agreement", Broken { runs: 1, class: Class::Safety, exceeded: 1 });
        let breaks = |holds| Claim::Property { name: "agreement".into(), holds };
        assert_eq!(code(breaks(false), &[&good, &broken]), 0);
        assert_eq!(code(breaks(false), &[&good]), 10);
        assert_eq!(code(breaks(true), &[&good, &broken]), 10);
        broken.broken.insert("agreement", Broken { runs: 1, class: Class::Liveness, exceeded: 0 });
        assert_eq!(code(breaks(true), &[&broken]), 11);
    }

    #[test]
    fn a_mark_is_to_be_reached_at_every_point_in_some_run_or_in_a_share_of_them() {
        let reached = |runs: u64| {
            let mut aggregate = aggregate(&[(Verdict::Pass, 1_000)]);
            aggregate.marks.insert("tie", Reached { runs, times: runs, open: 0 });
            aggregate
        };
        let reaches = |min| Claim::Reaches { mark: "tie".into(), min, max: None };
        assert_eq!(code(reaches(None), &[&reached(1), &reached(1_000)]), 0);
        assert_eq!(code(reaches(None), &[&reached(1), &reached(0)]), 12);
        assert_eq!(
            code(reaches(None), &[&aggregate(&[(Verdict::Pass, 9)])]),
            12,
            "never heard of it"
        );
        assert_eq!(code(reaches(Some(0.01)), &[&reached(50)]), 0);
        // 10 of 1,000 may be 0.5 % or 1.8 %.
        assert_eq!(code(reaches(Some(0.01)), &[&reached(10)]), 20);
        assert_eq!(code(reaches(Some(0.01)), &[&reached(1)]), 12);
        let rare = |max| Claim::Reaches { mark: "tie".into(), min: None, max: Some(max) };
        for (runs, max, expected) in
            [(1, 0.01, 0), (10, 0.01, 20), (50, 0.01, 12), (0, 0.0, 0), (1, 0.0, 12)]
        {
            assert_eq!(code(rare(max), &[&reached(runs)]), expected, "{runs} at most {max}");
        }
    }

    #[test]
    fn what_was_not_judged_is_not_known_and_says_what_it_needs() {
        let mut none = aggregate(&[(Verdict::Inconclusive, 20)]);
        none.reasons.insert("short_horizon".into(), 20);
        none.horizon_needed = Some(Duration::from_secs(9));
        let holds = Claim::Property { name: "agreement".into(), holds: true };
        let breaks = Claim::Property { name: "agreement".into(), holds: false };
        let few = |verdict| Claim::Verdict { verdict, share: Share::Between(None, Some(0.5)) };
        let claims = [holds.clone(), breaks, few(Verdict::Unsafe), few(Verdict::Stalled)];
        for claim in claims.into_iter().chain([SOUND]) {
            let (answer, found) = at_point(&claim, &none);
            assert_eq!(answer, Answer::Open, "{claim}");
            let needs = "needs a horizon of at least 9s";
            assert!(found.contains("20 of 20 runs") && found.ends_with(needs), "{claim}: {found}");
        }
        let some = aggregate(&[(Verdict::Pass, 80), (Verdict::Inconclusive, 20)]);
        let (answer, found) = at_point(&holds, &some);
        assert_eq!(answer, Answer::Holds);
        assert!(
            found.starts_with("broken in 0 of 80 (≤ 4.5 %); not checked in 20 of 100"),
            "{found}"
        );
        // At most 4.5 % of those that can be judged are unsafe.
        for (max, expected) in [(0.1, 0), (0.01, 20)] {
            let claim =
                Claim::Verdict { verdict: Verdict::Unsafe, share: Share::Between(None, Some(max)) };
            assert_eq!(at_point(&claim, &some).0.code(), expected, "{max}");
        }
        let mut unchecked = aggregate(&[(Verdict::Pass, 80)]);
        unchecked.checks_liveness = false;
        let (answer, found) = at_point(&few(Verdict::Stalled), &unchecked);
        assert_eq!(answer, Answer::Open);
        assert_eq!(found, "liveness is not checked: needs another `gst` than \"never\"");
    }

    #[test]
    fn a_share_is_judged_on_its_interval_and_not_on_its_estimate() {
        let all_of = |runs| aggregate(&[(Verdict::Pass, runs)]);
        let share =
            |min| Claim::Verdict { verdict: Verdict::Pass, share: Share::Between(Some(min), None) };
        // 100 of 100 prove 96.3 %, not 99 %.
        assert_eq!(code(share(0.96), &[&all_of(100)]), 0);
        assert_eq!(code(share(0.99), &[&all_of(100)]), 20);
        assert_eq!(code(share(0.99), &[&all_of(1_000)]), 0);
        let half = aggregate(&[(Verdict::Pass, 50), (Verdict::Stalled, 50)]);
        assert_eq!(code(share(0.99), &[&half]), 11);
        let found = share_of(Verdict::Pass, Share::Between(Some(0.45), None), &half);
        assert_eq!((found.answer, found.remedy), (Answer::Open, Some(Remedy::Seeds(420))));
        assert!(found.note.ends_with(": needs about --seeds 0..420"), "{found:?}");
        // What is asked of every run is about the runs that were made.
        assert_eq!(code(share(1.0), &[&all_of(100)]), 0);
    }
}
