//! What `fuzz` says of a finding, and of all that it has tried.

use sim_core::trace::StepKind;

use crate::base::diagnostic::{clean, clipped, quoted};
use crate::base::error::Error;
use crate::base::registry::program;
use crate::base::terminal::{Terminal, plural};
use crate::findings::outcome::with_options;
use crate::load::label::with_names;
use crate::load::point::Point;
use crate::output::screen::{Screen, story};
use crate::search::necessity::Necessity;
use crate::search::shrink::{Shrunk, sentence};
use crate::search::{Finding, Report, Tally};
use crate::tell::account::label::with_plain_sets;
use crate::tell::reproduce::TracedRun;

fn marks(tally: &Tally) -> String {
    let reached = tally.marks.values().filter(|is_reached| **is_reached).count();
    format!("{reached} of {} coverage marks", tally.marks.len())
}

pub(super) fn found(Finding { run, runs, .. }: &Finding) -> Screen {
    let violation = run.outcome.first_violation();
    let what = match violation {
        Some(violation) => format!("{} is violated", clean(violation.property)),
        None => format!("panic: {}", clean(&run.outcome.reason)),
    };

    let mut screen = Screen::default();
    screen.say(
        "✗",
        &format!("Found: {what} (seed {}, after {runs} run{}).", run.case.seed, plural(*runs)),
    );
    if let Some(violation) = violation {
        let witness = with_plain_sets(&violation.witness);
        let witness = with_options(&witness, &run.case.point, run.case.seed);
        screen.say(" ", &clipped(&clean(&witness), 300));
    }
    screen
}

/// Prints the smallest case, and how its run comes to fail.
pub(super) fn explain(
    finding: &Finding,
    small: &Point,
    necessity: &Necessity,
    terminal: &mut Terminal,
) -> Result<(), Error> {
    let Some(kept) = &finding.kept else { return Ok(()) };
    let Shrunk { after, failure, is_finished, .. } = &kept.shrunk;
    let mut run = TracedRun::of(small, after.seed)?;
    run.outcome = failure.judge(run.outcome);
    let explained = run.excerpt(small)?;

    let failed = run.outcome.first_violation().map_or(run.outcome.ended, |violation| violation.at);
    let last = explained
        .trace
        .steps
        .iter()
        .rfind(|step| step.at <= failed && step.kind != StepKind::Violation);
    let events = last.map_or(0, |step| step.event);
    let size = format!(
        "{} request{}, {events} event{} (of {})",
        after.operations,
        plural(after.operations),
        plural(events),
        finding.run.outcome.events
    );
    let what = if *is_finished { "Minimal reproduction" } else { "Shrinking stopped early, at" };

    let mut screen = Screen::default();
    screen.say(" ", &format!("{what}: {}; {size}.", with_names(small, &sentence(after))));
    let needed = [&necessity.faults[..], &necessity.settings].concat();
    if !needed.is_empty() {
        let needed = with_names(small, &needed.join("; "));
        screen.say(" ", &format!("Needed, as this run passes without each: {needed}."));
    }
    if !necessity.other_settings.is_empty() {
        let others = necessity.other_settings.join(" ");
        screen.say(" ", &format!("Drawn settings that it also has: {others}."));
    }
    for part in [screen, story::told(small, &run.outcome, &explained, terminal.is_verbose()).0] {
        terminal.line("")?;
        part.print(terminal)?;
    }
    terminal.line("")?;

    match &kept.file {
        Ok(file) => terminal.exact(&format!(
            "trace    {} trace {}",
            program(),
            quoted(&file.to_string_lossy())
        )),
        // That took long to find.
        Err(_) => {
            terminal.exact(&kept.text)?;
            terminal.note("the case above could not be saved; -o DIR names another folder");
            Ok(())
        }
    }
}

/// The note for a finding whose shrinking was ended by `--max-time`.
pub(super) fn out_of_time(finding: &Finding) -> String {
    let mut note =
        "--max-time ended the shrinking, so this is the smallest case so far, and it was \
                    not tried which faults it needs."
            .to_owned();
    if let Some(Ok(file)) = finding.kept.as_ref().map(|kept| &kept.file) {
        note += &format!(" To go on: {} shrink {}", program(), quoted(&file.to_string_lossy()));
    }
    note
}

/// What the result of a search does not cover. `command` repeats the search.
pub(super) fn notes(report: &Report, command: &str) -> Vec<String> {
    let mut notes = report.replayed.notes.clone();
    for (file, reason) in &report.replayed.invalid {
        let reason = reason.lines().next().unwrap_or_default();
        notes.push(format!("{} was not run: {reason}.", file.display()));
    }

    // Beside a bug, harm may be the bug's doing.
    let permitted = &report.tally.permitted;
    let gravest =
        permitted.iter().max_by_key(|(name, runs)| (**runs > 0, **name == "no_lost_write"));
    if let Some((property, _)) = gravest
        && report.finding.is_none()
    {
        let mut counts = Vec::new();
        for (name, runs) in permitted {
            counts.push(format!("{name} ({})", if *runs > 0 { "seen" } else { "not seen" }));
        }
        notes.push(format!(
            "These settings permit violations of {}. To search for one, and get its smallest case:\n{command} {property}=holds",
            counts.join(", ")
        ));
    }
    notes
}

/// What was tried, and which failures were skipped.
pub(super) fn of(report: &Report, notes: &[String]) -> Screen {
    let mut screen = Screen::default();
    if let Some(finding @ Finding { kept: None, .. }) = &report.finding {
        screen = found(finding);
        screen.say(" ", "It was not saved, since it does not repeat.");
    }
    if let Some(difference) = &report.difference {
        screen.say("✗", "Nondeterminism:");
        difference.lines().for_each(|line| screen.say(" ", &clean(line.trim())));
    }

    for saved in &report.replayed.failing {
        let (mark, word) = if saved.is_known { ("!", "FAIL (known)") } else { ("✗", "FAIL") };
        let count = report.tally.skipped[&saved.reason];
        let text = format!(
            "{word}: {} shows that {} is violated; {count} such run{} skipped, which may have other causes.",
            saved.file.display(),
            clean(&saved.reason),
            plural(count)
        );
        screen.say(mark, &text);
    }
    if report.finding.is_none() && report.difference.is_none() {
        for gap in report.gaps.iter().filter(|_| !report.is_interrupted) {
            screen.say("?", &format!("UNDECIDED: {gap}."));
        }
        add_coverage(report, &mut screen);
    }

    for note in notes {
        // A command must stay on one line.
        match note.split_once('\n') {
            Some((words, command)) => {
                screen.say("!", words);
                screen.block(vec![format!("  {command}")]);
            }
            None => screen.say("!", note),
        }
    }
    screen
}

fn add_coverage(Report { tally, replayed, gaps, .. }: &Report, screen: &mut Screen) {
    let Tally { runs, events, within_model, .. } = tally;
    let other = if replayed.failing.is_empty() { "" } else { " other" };
    let is_pass = replayed.failing.is_empty() && gaps.is_empty();
    let (mark, what) = if tally.permitted.values().all(|runs| *runs == 0) {
        ("✓", "violation")
    } else {
        ("○", "violation of a guarantee")
    };
    let text = format!(
        "No{other} {what} within the fault model, in {within_model} run{} ({runs} in all, {events} events).",
        plural(*within_model)
    );
    screen.say(if is_pass { mark } else { " " }, &text);

    let missed = Vec::from_iter(tally.marks.keys().copied().filter(|mark| !tally.marks[mark]));
    let but =
        if missed.is_empty() { String::new() } else { format!(", but not {}", missed.join(", ")) };
    screen.say(" ", &format!("That proves nothing. Reached {}{but}.", marks(tally)));

    let unchecked =
        Vec::from_iter(tally.checked.keys().copied().filter(|name| tally.checked[name] == 0));
    if !unchecked.is_empty() {
        screen.say(" ", &format!("Never checked: {}.", unchecked.join(", ")));
    }
}

#[cfg(all(test, feature = "mutants"))]
mod tests {
    use std::sync::atomic::AtomicBool;

    use super::*;
    use crate::load::scenario::of_text;
    use crate::search::{Budget, Corpus, Display, Observer, Request, Search, Watch};

    /// Its time is up as soon as there is a finding.
    struct Hurried(bool);

    impl Observer for Hurried {
        fn found(&mut self, _: &Finding) {
            self.0 = true;
        }

        fn is_stopped(&self) -> bool {
            self.0
        }
    }

    #[test]
    fn an_interruption_ends_the_replay_of_kept_cases() {
        let folder = std::env::temp_dir().join(format!("synod-replay-{}", std::process::id()));
        let scenario = of_text("bug", "protocol = { kind = 'voting', mutant = 'N01' }").unwrap();
        let failing = |events, is_up| {
            let (corpus, budget) =
                (Corpus::exclusive(&folder), Budget { events, ..Budget::ENDLESS });
            let interrupted = AtomicBool::new(is_up);
            let watch = Watch::start("", Display::Log(|_| {}), None, &interrupted);
            let edits = &crate::base::edit::Edits::default();
            let request =
                Request { scenario: &scenario, edits, corpus, first: 0, budget, test: None };
            Search::new(&request, &watch).run(&mut Hurried(false)).replayed.failing.len()
        };

        let counts = [failing(1_000_000, false), failing(1, false), failing(1, true)];
        std::fs::remove_dir_all(&folder).unwrap();
        assert_eq!(counts, [0, 1, 0]);
    }

    #[test]
    fn a_case_is_kept_when_the_time_is_up() {
        let folder = std::env::temp_dir().join(format!("synod-hurried-{}", std::process::id()));
        let scenario = of_text("bug", "protocol = { kind = 'voting', mutant = 'N01' }").unwrap();
        let (corpus, budget) =
            (Corpus::exclusive(&folder), Budget { events: 1_000_000, ..Budget::ENDLESS });
        let never = AtomicBool::new(false);
        let watch = Watch::start("", Display::Log(|_| {}), None, &never);
        let edits = &crate::base::edit::Edits::default();
        let request = Request { scenario: &scenario, edits, corpus, first: 0, budget, test: None };

        let finding = Search::new(&request, &watch).run(&mut Hurried(false)).finding.unwrap();
        let kept = finding.kept.as_ref().unwrap();
        let file = kept.file.as_ref().unwrap();
        let saved = of_text("kept", &std::fs::read_to_string(file).unwrap()).unwrap();
        std::fs::remove_dir_all(&folder).unwrap();

        assert!(!kept.shrunk.is_finished);
        let again =
            records::guard::guarded(saved.points[0].simulation.as_ref(), saved.seeds.get(0));
        assert_eq!(again.verdict, finding.run.outcome.verdict);
        let command = format!("shrink {}", quoted(&file.to_string_lossy()));
        assert!(out_of_time(&finding).ends_with(&command), "{}", out_of_time(&finding));
    }
}
