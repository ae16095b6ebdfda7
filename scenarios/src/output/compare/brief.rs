//! The first screen of a comparison: the set-up, the answer, a table and what limits the answer.

use super::sides::{Concluded, caveats};
use super::{answer, gate, table, unequal};
use crate::findings::caveat::Caveat;
use crate::findings::compared::Compared;
use crate::findings::gate::Gate;
use crate::output::extra_runs::Checked;
use crate::output::screen::{Block, Screen, saturation, setup};
use crate::runs::plan::Plan;

/// The most warnings of a screen that is not whole.
const WARNINGS: usize = 3;

/// The screen up to what was assumed. `plan` has the sides that were run, and not read from a folder. The screen of
/// `-v`, Markdown and the page `is_whole`: it has every column and every warning.
pub(crate) fn screen(
    compared: &Compared<'_>,
    conclusions: &[Concluded],
    extra: &Checked,
    plan: Option<&Plan>,
    gate: &Gate<'_>,
    is_whole: bool,
) -> Screen {
    let mut screen = Screen::default();
    screen.add(Block::Setup(plan.map_or_else(
        || compared.names.join(" vs "),
        |plan| setup(&plan.points, " vs ", plan.seeds.len()),
    )));
    for (mark, sentence) in answer::sentences(compared, conclusions, gate) {
        screen.say(mark.symbol(), &sentence);
    }
    match plan.filter(|_| !compared.curves.is_empty()) {
        Some(plan) => {
            screen.gap();
            saturation::add(&compared.curves, &plan.points, &mut screen);
        }
        None => table::add(compared, is_whole, &mut screen),
    }
    for (name, standing) in compared.names.iter().zip(&compared.standings) {
        if let Some((limit, timeout)) = &standing.observed.limit {
            let words = saturation::with_timeout(*limit, timeout.as_deref());
            screen.say(" ", &format!("The throughput of {name} is limited by {words}."));
        }
    }
    if !compared.ranking.columns.is_empty() {
        for line in unequal::remarks(compared.sides) {
            screen.add(Block::Note(line));
        }
    }
    // The conclusion of a side that was run names its overload, and `assumed` a preset without measurements.
    let is_repeated = |it: &&Caveat| {
        plan.is_some() && matches!(it, Caveat::Overloaded { .. } | Caveat::Measured { .. })
    };
    let own = compared.caveats.iter().filter(|it| is_whole || !is_repeated(it));
    let mut warnings: Vec<String> = extra.warnings().chain(own.map(ToString::to_string)).collect();
    warnings.extend(caveats(compared, conclusions));
    let mut reversals = extra.deciding();
    let mut more = 0;
    if !is_whole {
        more = reversals.len().saturating_sub(1);
        reversals.truncate(1);
    }
    warnings.splice(0..0, reversals);
    if !is_whole {
        more += warnings.len().saturating_sub(WARNINGS);
        warnings.truncate(WARNINGS);
    }
    if let Some(last) = warnings.last_mut().filter(|_| more > 0) {
        *last += &format!(" ({more} more with -v)");
    }
    for warning in warnings {
        screen.say("!", &warning);
    }
    screen.notes(gate::lines(gate, compared));
    screen
}
