//! The first screen of a sweep.

use records::outage::{self, OUTAGE};
use shlex::Shlex;
use sim_core::outcome::Verdict;

use super::differences::SideSettings;
use super::run::{WITNESS, beyond};
use super::saturation;
use crate::base::edit::Edits;
use crate::base::key;
use crate::findings::saturation::curves;

use super::{Block, Screen, grid, lead, setup, strip, table, typed};
use crate::base::diagnostic::{clean, clipped, quoted};
use crate::findings::budget::Budget;
use crate::findings::evaluate::{Answer, Debt, Remedy};
use crate::findings::failure::Failure;
use crate::findings::judged::{blame, lost_quorum};
use crate::findings::outcome::{with_options, with_short_times};
use crate::findings::panels::HeldOut;
use crate::findings::sweep::{Check, Conclusion, Findings};
use crate::findings::table::Table;
use crate::findings::{recorded, yearly};
use crate::load::expect::Claim;
use crate::load::point::Point;
use crate::output::answer::{Summary, checked};
use crate::output::extra_runs::Checked;
use crate::output::panels;
use crate::team::UNWEIGHTED;
use crate::team::roles::KEPT_BALLOTS;

/// The most expectations that get a line.
const CHECKS: usize = 3;

/// What a screen tells besides the findings.
#[derive(Clone, Copy)]
pub(crate) struct Details<'a> {
    /// The failure that it explains.
    pub(crate) cause: Option<&'a Failure>,
    pub(crate) held_out: Option<&'a HeldOut>,
    /// How many further runs it may make.
    pub(crate) budget: Option<Budget>,
    /// What further runs have shown.
    pub(crate) extra: &'a Checked,
}

/// The screen without its last lines, and its table.
pub(crate) fn screen(
    findings: &Findings<'_>,
    summary: &Summary,
    details: Details<'_>,
) -> (Screen, Table) {
    let Details { cause, held_out, budget, extra } = details;
    let (mut screen, table) = opening(findings, summary, cause, budget);
    let deciding = extra.deciding();
    if let Some(failure) = cause {
        explain(findings, failure, &mut screen);
    } else if let Some(sentence) = remark(findings) {
        screen.say(" ", &sentence);
    }
    for (rank, sentence) in deciding.into_iter().enumerate() {
        let block = Block::Sentence(" ".to_owned(), sentence);
        if rank == 0 { screen.add(block) } else { screen.detail(block) }
    }
    let mut assumed = findings.plan.points.iter().flat_map(|point| &point.derived.assumed);
    if assumed.any(|it| it.reason == UNWEIGHTED) {
        screen.say(
            "!",
            "The team's weights do not count here: each agent has one vote. To weigh the \
             ballots, run consensus-voting with this team.",
        );
    }
    for warning in extra.warnings() {
        screen.say("!", &warning);
    }
    other_caveats(summary, &mut screen);
    if let Some(held_out) = held_out {
        screen.gap();
        let (rows, legend) = panels::rows(held_out);
        screen.say(" ", &panels::heading(held_out));
        screen.add(Block::Table { rows, kept: 1 });
        screen.say(" ", &legend);
    }
    for rows in crate::output::stages::tables(findings) {
        screen.gap();
        screen.add(Block::Table { rows, kept: 4 });
    }
    let by_samples = recorded::by_samples(findings.plan);
    if !by_samples.is_empty() {
        screen.gap();
        screen.say(
            " ",
            "Plurality by number of samples, without faults: the mean over all starting samples.",
        );
        screen.add(Block::Table { rows: panels::sample_rows(&by_samples), kept: 2 });
    }
    screen.notes(panels::hints(findings));
    let points = findings.plan.points;
    screen.assume_by_side(points.iter(), &SideSettings::of_sweep(points));
    (screen, table)
}

/// What `test` shows of a single scenario before its own lines.
pub(crate) fn of_test(findings: &Findings<'_>, summary: &Summary) -> Screen {
    let (mut screen, _) = opening(findings, summary, None, None);
    other_caveats(summary, &mut screen);
    screen
}

/// The set-up, the outcome, the verdict, a run and the table.
fn opening(
    findings: &Findings<'_>,
    summary: &Summary,
    cause: Option<&Failure>,
    budget: Option<Budget>,
) -> (Screen, Table) {
    let (mut screen, plan) = (Screen::default(), findings.plan);
    if let [scenario] = plan.scenarios {
        scenario.title.iter().for_each(|title| screen.add(Block::Title(clean(title))));
    }
    screen.add(Block::Setup(setup(plan.points, ", ", plan.seeds.len())));
    let table = table::of(findings, budget);
    let curves = curves(plan, findings.aggregates);
    if !curves.is_empty() {
        screen.say(
            summary.mark.symbol(),
            &[summary.harms.clone(), vec![summary.text.clone()]].concat().join(" "),
        );
        checks(findings, summary, &mut screen);
        screen.gap();
        saturation::add(&curves, plan.points, &mut screen);
        return (screen, table);
    }
    let strip = strip::of(findings, cause, budget);
    let recurrence = strip.as_ref().and_then(|it| it.recurrence.clone());
    let remarks = recurrence
        .into_iter()
        .chain(table::harm_without_fault(&table, plan.points[0].simulation.facts().harms))
        .chain(saturation::sentence(findings));
    lead::add(findings, summary, remarks.collect(), &mut screen);
    checks(findings, summary, &mut screen);
    for rows in yearly::tables(plan, findings.aggregates) {
        screen.gap();
        screen.add(Block::Table { rows, kept: 1 });
    }
    screen.gap();
    if let Some(strip) = strip {
        screen.add(Block::Strip(Box::new(strip)));
        screen.gap();
    }
    table::add(findings, &table, grid::rows(findings, &table), &mut screen);
    (screen, table)
}

/// Adds the caveats that the outcome and the verdict have not named.
fn other_caveats(summary: &Summary, screen: &mut Screen) {
    let others = summary.caveats.iter().filter(|it| !lead::tells(summary, it) && !it.is_of_limit());
    screen.caveats(others.map(ToString::to_string).collect());
}

/// The reason for an outcome without a failure, where one is known.
fn remark(findings: &Findings<'_>) -> Option<String> {
    let is_lossy =
        findings.plan.points.iter().any(|point| !point.simulation.setup().network.loss.is_never());
    if let (Some(Debt::Liveness(property)), true) = (findings.debt(), is_lossy) {
        return Some(format!(
            "The loss never ends, so {property} has no deadline that could be checked."
        ));
    }
    let is_short = |point: &Point| point.is_given(key::HORIZON.path);
    if let Some(Debt::Liveness(property)) = findings.debt()
        && findings.plan.points.iter().all(is_short)
    {
        return Some(format!("The runs may end before {property} is due: try a longer duration."));
    }
    let worst = findings.headline.filter(|it| it.metric == OUTAGE || outage::is_part(it.metric))?;
    let point = &findings.plan.points[worst.point];
    let (left, quorum) = lost_quorum(point)?;
    let (nodes, at) = (point.simulation.setup().nodes, findings.labels.at(worst.point));
    Some(format!("While the fault lasts, {left} of {nodes} nodes are no quorum of {quorum}{at}."))
}

/// Says why a run failed.
fn explain(findings: &Findings<'_>, failure: &Failure, screen: &mut Screen) {
    let mut say =
        |mark: &str, text: &str| screen.add(Block::Cause(mark.to_owned(), text.to_owned()));
    let (point, aggregate) =
        (&findings.plan.points[failure.point], &findings.aggregates[failure.point]);
    let is_beyond = failure.shown.as_ref().is_some_and(|shown| !shown.assumptions_held);
    let blamed = match aggregate.out_of_use {
        Some([_, fewest]) if is_beyond => blame(point, fewest),
        _ => None,
    };
    let is_stall = failure.verdict == Verdict::Stalled;
    let setup = point.simulation.setup();
    let lacks_nodes = is_stall && blamed.is_some();
    if !lacks_nodes {
        let text = match &failure.shown {
            Some(shown) if !failure.witness.is_empty() => {
                let witness =
                    with_short_times(&with_options(&failure.witness, point, failure.seed));
                // The reason of a panic is its message, which the witness has too.
                let text = match failure.verdict {
                    Verdict::Panicked => witness,
                    _ => format!("{}: {witness}", shown.reason),
                };
                clipped(&clean(&text), WITNESS)
            }
            _ => clipped(&failure.what, 3 * WITNESS),
        };
        let question =
            point.answers.as_ref().and_then(|it| it.table().questions.get(failure.seed as usize));
        let question = question
            .map(|name| format!("question {}, ", clipped(&clean(name), 40)))
            .unwrap_or_default();
        say(" ", &format!("{text} ({question}seed {}).", failure.seed));
    }
    if is_beyond {
        // The verdict says so too, but not why.
        if let Some(sentence) = beyond(blamed, point) {
            say(" ", &sentence);
        }
    } else if is_stall && !setup.network.loss.is_never() {
        say(
            " ",
            "The loss never ends, so no latency is guaranteed: a longer liveness_timeout may see an answer.",
        );
    }
}

/// The limits and other expectations that the conclusion does not name.
fn checks(findings: &Findings<'_>, summary: &Summary, screen: &mut Screen) {
    let rest = findings.checks.iter().skip(usize::from(findings.unmet().is_some()));
    let is_own =
        |it: &&Check<'_>| !it.is_usual() && !it.claim.is_control() || it.found.debt.is_some();
    let all: Vec<&Check<'_>> = rest.filter(is_own).collect();
    // The sentences of a built-in scenario say what its limits show. A limit of the user is confirmed.
    let has_sentences = findings.plan.points.iter().all(|point| {
        !point.sentences.is_empty() && !point.derived.written.iter().any(|key| key == "expect")
    });
    let is_named = |check: &&&Check<'_>| match check.claim {
        _ if check.answer != Answer::Holds => true,
        Claim::Metric { min, .. } => !has_sentences && (min.is_none() || check.points == 1),
        _ => false,
    };
    let (mut held, mut lines) = (Vec::new(), 0);
    for check in all.iter().filter(is_named).take(CHECKS) {
        if check.answer == Answer::Holds {
            held.push(*check);
        } else {
            screen.say(check.answer.mark(), &checked(findings, check));
            lines += 1;
        }
    }
    held.truncate(CHECKS - lines);
    // The limits on every run come last, since the bound is about these.
    held.sort_by_key(|check| findings.trials(check).is_some());
    for check in &held {
        screen.say(" ", &format!("Limit met: {}", checked(findings, check)));
    }
    if let Some(bound) = &summary.exceeded
        && held.last().is_some_and(|check| findings.trials(check).is_some())
    {
        screen.say(" ", bound);
    }
    for caveat in summary.caveats.iter().filter(|it| it.is_of_limit()) {
        screen.say("!", &caveat.to_string());
    }
}

/// The command that would test what these plain words left untested: an open case, an event that a use case
/// requires, or a liar that had nothing to lie about.
pub(crate) fn testing(findings: &Findings<'_>, plain: Option<&str>) -> Option<String> {
    let keeps_ballots =
        |point: &Point| point.derived.assumed.iter().any(|it| it.words == KEPT_BALLOTS);
    let case = findings.unmet().and_then(|check| check.found.case.as_deref());
    let setting = match &findings.conclusion {
        _ if let Some(words) = case => words,
        Conclusion::NotTested(_, untested) => untested.setting.as_deref()?,
        Conclusion::Undecided if findings.plan.points.iter().any(keeps_ballots) => {
            "strategy=equivocate"
        }
        _ => return None,
    };
    Some(with_setting(plain?, setting))
}

/// A command line in which a setting takes the place of the words that contradict it.
fn with_setting(line: &str, setting: &str) -> String {
    let key = |word: &str| word.split('=').next().unwrap_or_default().to_owned();
    let mut replaced: Vec<String> = Shlex::new(setting).map(|word| key(&word)).collect();
    if setting.contains("byzantine=") {
        replaced.extend(["faults", "lie"].map(str::to_owned));
    }
    let kept = Shlex::new(line).filter(|word| !replaced.contains(&key(word)));
    format!("{} {setting}", Vec::from_iter(kept.map(|word| quoted(&word))).join(" "))
}

/// The next command, without the program; `dir` names the folder of the sweep.
pub(crate) fn next(
    findings: &Findings<'_>,
    cause: Option<&Failure>,
    dir: &str,
    edits: &Edits,
) -> String {
    let plan = findings.plan;
    let allow = crate::load::permit::flag_for(plan.points);
    let trace = |run: u64| format!("trace {dir} --run {run}{allow}");
    let again = typed(plan.scenarios.iter().map(|scenario| &scenario.reference), edits);
    if plan.points.iter().any(|point| !point.simulation.facts().is_repeatable) {
        let (point, seed) = cause.map_or((0, 0), |failure| (failure.point, failure.seed));
        let edits = Edits { over: Vec::new(), ..edits.clone() };
        let owner = (0..plan.scenarios.len()).find(|at| plan.range(*at).contains(&point));
        let scenario = &plan.scenarios[owner.expect("every point belongs to a scenario")];
        let words = typed([&scenario.reference].into_iter(), &edits);
        return format!("trace {words} --seed {seed}");
    }
    if let Some(failure) = cause {
        return trace(failure.run);
    }
    if let Some(check) = findings.unmet() {
        if let Some(words) = &check.found.case {
            return format!("{again} {words}");
        }
        return match check.found.remedy {
            Some(Remedy::Seeds(seeds)) => format!("sweep --resume {dir} --seeds 0..{seeds}{allow}"),
            Some(Remedy::Horizon(horizon)) => with_setting(&again, &format!("duration={horizon}")),
            None => trace(findings.worst_run().unwrap_or(check.point as u64)),
        };
    }
    let is_recorded = plan.points[0].answers.is_some();
    if is_recorded && findings.is_fault_free() {
        return format!("{again} lie=1");
    }
    if !findings.is_fault_free() {
        return trace(findings.headline.and_then(|estimate| estimate.run).unwrap_or(0));
    }
    let has_leader = findings.aggregates.iter().all(|aggregate| aggregate.has_leader);
    format!("{again} crash={}", if has_leader { "leader" } else { "random" })
}

#[cfg(test)]
mod tests {
    use super::with_setting;

    #[test]
    fn a_setting_replaces_a_word_that_follows_an_apostrophe() {
        let team = r"voting 'agents=o'\''neil,code reviewer'";
        let line = with_setting(&format!("{team} strategy=mute"), "strategy=equivocate");
        assert_eq!(line, format!("{team} strategy=equivocate"));
    }
}
