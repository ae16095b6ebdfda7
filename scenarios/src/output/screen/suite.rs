//! The first screen of `synod test`.

use super::{Block, Screen};
use crate::base::diagnostic::clean;
use crate::base::terminal::{painted, plural};
use crate::findings::evaluate::Answer;
use crate::output::outcome::Mark;
use crate::output::suite::{self, Suite, SuiteCase, Worded, Wording, junit};

/// The most failing cases of a scenario that `-v` lists.
const CASES: usize = 5;

/// The answer, the conclusion of each scenario that did not simply pass, and a row for each. A `single` scenario
/// has the screen of its sweep.
pub(crate) fn screen(
    suites: &[Suite],
    wordings: &[Wording],
    planned: usize,
    is_verbose: bool,
    single: Option<Screen>,
) -> Screen {
    let (mut screen, all) = (Screen::default(), Worded::all(suites, wordings));
    let worst = all.iter().map(|it| it.mark()).min();
    let single = single.filter(|_| !is_verbose);
    match &single {
        Some(opening) => screen = opening.clone(),
        None => screen
            .say(worst.unwrap_or(Mark::Pass).symbol(), &suite::answer(suites, wordings, planned)),
    }
    let mut caveats = Vec::new();
    for (worded, Wording { summary, .. }) in all.iter().zip(wordings) {
        let name = clean(&worded.suite.name);
        if !["pass", "expected_failure"].contains(&summary.kind) && single.is_none() {
            screen.say(summary.mark.symbol(), &format!("{name}: {}", summary.text));
        }
        let first = worded.failing().find(|(case, _)| case.answer == worded.suite.answer());
        if let Some((case, _)) = first {
            if case.place.as_ref().is_some_and(|place| !place.file.starts_with("--")) {
                screen.say(" ", &format!("Expected at {}.", place(worded.suite, case)));
            }
            if let Some(witness) = &case.witness {
                screen.say(" ", witness);
            }
        }
        let owner = if all.len() > 1 { format!("{name}: ") } else { String::new() };
        caveats.extend(summary.caveats.iter().map(|caveat| format!("{owner}{caveat}")));
    }
    if single.is_some() {
        screen.gap();
        return screen;
    }
    if is_verbose {
        screen.block(all.iter().flat_map(|worded| details(*worded)).collect());
        return screen;
    }
    screen.caveats(caveats);
    let row = |worded: &Worded<'_>| {
        let Suite { name, runs, .. } = worded.suite;
        vec![
            format!("{} {}", worded.mark().symbol(), clean(name)),
            format!("{runs} run{}", plural(*runs)),
        ]
    };
    let header = vec!["scenario".to_owned(), "runs".to_owned()];
    screen.gap();
    screen.add(Block::List([header].into_iter().chain(all.iter().map(row)).collect()));
    screen
}

fn place(suite: &Suite, case: &SuiteCase) -> String {
    let place = case.place.as_ref().map(|place| format!("{}:{}", place.file, place.line));
    place.unwrap_or_else(|| suite.shown.clone())
}

/// What `-v` shows of a scenario.
fn details(worded: Worded<'_>) -> Vec<String> {
    let Suite { name, points, seeds, seconds, cases, .. } = worded.suite;
    let (mark, name, ending) =
        (painted(worded.mark().symbol()), clean(name), plural(*points as u64));
    let mut lines =
        vec![format!("{mark} {name}  {points} point{ending} × seeds {seeds}  {seconds:.1} s")];
    if let Some(summary) = worded.summary() {
        lines.extend(summary.headline.iter().map(|headline| format!("    {headline}")));
        lines.extend(
            summary.caveats.iter().map(|it| format!("    {}", crate::output::caveat::line(it))),
        );
    }
    for (case, message) in worded.failing().take(CASES) {
        let mark = painted(case.answer.mark());
        lines.push(format!("    {mark} {}  {message}", place(worded.suite, case)));
        lines.extend(case.witness.iter().map(|witness| format!("        {witness}")));
        if let Some(repro) = &case.repro {
            let ending = plural(case.seeds.len() as u64);
            lines.push(format!("        seed{ending} {}  {repro}", junit::seeds(case)));
        }
    }
    let failing = cases.iter().filter(|case| case.answer != Answer::Holds).count();
    if failing > CASES {
        lines.push(format!("    … and {} more", failing - CASES));
    }
    lines
}
