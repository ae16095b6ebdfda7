//! A frontier as sentences, tables, JSON and a page.

use std::path::Path;

use reports::page::Page;
use reports::plot::{Frontier, FrontierCell, Worst};
use reports::row::Runs;
use serde_json::{Value as Json, json};

use super::search::Judged;
use crate::arguments::FrontierArgs;
use crate::base::error::Error;
use crate::base::status::Status;
use crate::base::terminal::aligned;
use crate::commands::quoted;
use crate::output::outcome::Mark;

pub(super) fn object(found: &Frontier, Judged { cell, status, reason }: &Judged) -> Json {
    let worst = |kind: usize| {
        let Worst { attack, broken, seed, command } = &cell.worst[kind];
        json!({
            "tolerated": cell.within[kind], "runs": broken.total, "broken": broken.hits,
            "attack": attack, "seed": seed, "seed_text": seed.map(|it| it.to_string()),
            "command": command,
        })
    };
    json!({
        &found.x.0: found.x.1[cell.x], &found.y.0: found.y.1[cell.y],
        "safety": worst(0), "liveness": worst(1), "refused": cell.refused,
        "status": status.map(Status::word), "reason": reason,
    })
}

/// The sentence that explains the status, with the first cell that has it.
pub(super) fn verdict(found: &Frontier, judged: &[Judged], status: Status) -> String {
    let word = match Mark::of_status(status) {
        Mark::Fail => "FAIL",
        Mark::Undecided => "UNDECIDED",
        _ => return "PASS.".to_owned(),
    };
    let Some(Judged { cell, reason: Some(reason), .. }) =
        judged.iter().find(|it| it.status == Some(status))
    else {
        return format!("{word}.");
    };
    let ((x, columns), (y, rows)) = (&found.x, &found.y);
    format!("{word} at {x}={} {y}={}: {reason}.", columns[cell.x], rows[cell.y])
}

/// What was seen, in a few sentences.
pub(super) fn answer(found: &Frontier) -> String {
    let of = |kind: usize, what: &str| {
        let cells = || found.cells.iter().filter(|cell| cell.refused.is_none());
        let [inside, outside] = [true, false].map(|within| {
            let is_of = move |cell: &&FrontierCell| {
                cell.within[kind] == within && cell.worst[kind].broken.total > 0
            };
            let cells = cells().filter(is_of);
            (cells.clone().filter(|cell| cell.worst[kind].broken.hits > 0).count(), cells.count())
        });
        let inside = match inside {
            (_, 0) => "no cell within what the protocol tolerates was checked".to_owned(),
            (0, cells) => format!(
                "it was not seen to break in any of {cells} cells within what the protocol tolerates"
            ),
            (broken, cells) => {
                format!("it failed in {broken} of {cells} cells within what the protocol tolerates")
            }
        };
        let unjudged = cells().filter(|cell| cell.worst[kind].broken.total == 0).count();
        let unjudged = match unjudged {
            0 => String::new(),
            cells => format!(" In {cells} cells no run could be checked."),
        };
        let outside = match outside {
            (_, 0) => String::new(),
            (broken, cells) => format!("; it broke in {broken} of {cells} beyond"),
        };
        format!("{what}: {inside}{outside}.{unjudged}")
    };
    let rest = match found.cells.iter().filter(|cell| cell.refused.is_some()).count() {
        0 => String::new(),
        rest => format!(" {rest} cells were not run, since their settings are refused."),
    };
    format!("{} {}{rest}", of(0, "Safety"), of(1, "Liveness"))
}

pub(super) fn table(found: &Frontier, kind: usize, title: &str) -> Vec<String> {
    let cell = |x: usize, y: usize| {
        let Some(cell) = found.cells.iter().find(|it| (it.x, it.y) == (x, y)) else {
            return "not run".to_owned();
        };
        let Worst { attack, broken, .. } = &cell.worst[kind];
        let beyond = if cell.within[kind] { "" } else { "*" };
        match (&cell.refused, broken.hits) {
            (Some(_), _) => "n/a".to_owned(),
            (_, 0) if broken.total == 0 => format!("?{beyond}"),
            (_, 0) => format!("0/{}{beyond}", broken.total),
            (_, hits) => format!("{hits}/{}{beyond} {attack}", broken.total),
        }
    };
    let columns = found.x.1.len();
    let mut rows = vec![
        std::iter::once(format!("{} \\ {}", found.y.0, found.x.0))
            .chain(found.x.1.iter().cloned())
            .collect::<Vec<_>>(),
    ];
    for (y, value) in found.y.1.iter().enumerate().rev() {
        rows.push(std::iter::once(value.clone()).chain((0..columns).map(|x| cell(x, y))).collect());
    }
    let lines = aligned(&rows).into_iter().map(|line| format!("  {line}"));
    std::iter::once(format!("{title}: broken in")).chain(lines).collect()
}

/// Writes the picture, its data and a page.
pub(super) fn write(
    found: &Frontier,
    answer: &str,
    dir: &Path,
    args: &FrontierArgs,
) -> Result<std::path::PathBuf, Error> {
    let figure = reports::save(dir, "frontier", found.picture()?)?;
    let mut words = vec![format!("{} frontier", crate::base::registry::program())];
    words.push(quoted(&args.scenario.scenario));
    words.push(format!("--seeds {}", args.seeds));
    words.extend(
        args.scenario.over.set.iter().map(|set| format!("--set {}", quoted(&set.to_string()))),
    );
    words.extend(args.over.iter().map(|over| format!("--over {}", quoted(&over.to_string()))));
    words.extend(args.attack.iter().map(|attack| format!("--attack {attack}")));
    let page = Page {
        title: &format!("Where does {} break?", found.title),
        answer,
        warnings: &[],
        expectations: &[],
        figures: &[figure],
        skipped: &[],
        runs: &Runs::default(),
        views: &[],
        method: "Each cell was run under every attack with the same seeds, and shows the worst one. None is \
                 filled in from its neighbours. The data of the chart have a seed and a command for each cell.",
        command: &words.join(" "),
    };
    let path = dir.join(crate::output::page::REPORT);
    crate::base::text_file::write(&path, crate::base::overwrite::Output::Page, page.html()?)?;
    Ok(path)
}
