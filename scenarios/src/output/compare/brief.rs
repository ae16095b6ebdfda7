//! The first screen of a comparison: the set-up, the verdict, a table and the trade-off.

use super::answer::{sentences, unequal, verdicts};
use super::sides::{Concluded, caveats};
use crate::diagnostic::clipped;
use crate::expect::Stat;
use crate::findings::compared::Compared;
use crate::findings::ranking::Measured;
use crate::output::extra_runs::Checked;
use crate::output::screen::{Block, Screen, setup, table};
use crate::plan::Plan;

fn heading(measured: &Measured) -> String {
    match measured.stat {
        Stat::P90 | Stat::P99 => {
            format!("{}, {} of runs", measured.column.label, measured.stat.word())
        }
        _ => table::heading(&measured.column),
    }
}

fn add_table(compared: &Compared<'_>, screen: &mut Screen) {
    let (columns, sides) = (&compared.ranking.columns, compared.sides);
    if columns.is_empty() {
        return;
    }
    let corner = table::corner(columns.iter().map(|it| &it.column));
    let mut rows =
        vec![std::iter::once(corner).chain(columns.iter().map(heading)).collect::<Vec<_>>()];
    let shown = (table::ROWS / sides.len()).max(1);
    for (point, label) in compared.labels.iter().enumerate().take(shown) {
        for (at, side) in sides.iter().enumerate() {
            let name = if compared.labels.len() > 1 {
                format!("{label} {}", side.label)
            } else {
                side.label.clone()
            };
            let cells = columns.iter().map(|it| table::text(&it.column, &it.cells[point][at]));
            rows.push(std::iter::once(clipped(&name, 44)).chain(cells).collect());
        }
    }
    screen.gap();
    screen.add(Block::Table { rows, kept: 1 });
    if compared.labels.len() > shown {
        screen.add(Block::Note("… the others with -v".to_owned()));
    }
}

/// The screen up to what was assumed. `plan` has the sides that were run, and not read from a folder.
pub(crate) fn screen(
    (compared, conclusions, extra): (&Compared<'_>, &[Concluded], &Checked),
    plan: Option<&Plan>,
) -> Screen {
    let mut screen = Screen::default();
    let labels: Vec<&str> = compared.sides.iter().map(|side| side.label.as_str()).collect();
    screen.add(Block::Setup(plan.map_or_else(
        || labels.join(" vs "),
        |plan| setup(&plan.points, " vs ", plan.seeds.len()),
    )));
    for (mark, text) in verdicts(compared, conclusions) {
        screen.say(mark, &text);
    }
    add_table(compared, &mut screen);
    screen.gap();
    for (mark, sentence) in sentences(compared) {
        screen.say(mark, &sentence);
    }
    let own = compared.caveats.iter().map(ToString::to_string);
    for warning in extra.deciding().into_iter().chain(extra.warnings()).chain(own) {
        screen.say("!", &warning);
    }
    for caveat in caveats(compared, conclusions) {
        screen.say("!", &caveat);
    }
    screen.notes(unequal(compared.sides, false));
    screen
}
