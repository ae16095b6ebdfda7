//! The grid of a review in words, and as JSON.

use serde_json::{Value as Json, json};

use super::grid::{Cell, CutOff, Grid, Loss, Outage, Row, widest};
use super::request::{Failure, Level};
use crate::base::key;
use crate::base::numbers::{and, spoken};
use crate::base::status::Status;
use crate::base::terminal::Terminal;
use crate::findings::evaluate::overturned;
use crate::findings::real_system::validations;
use crate::load::identity::identity;
use crate::output::outcome::{self, Mark};
use crate::output::screen::{Block, Screen};
use crate::output::verdict::{exceeded, unseen_percent};
use crate::runs::results::ENGINE;
use crate::study::result::PointResult;

/// The assumptions of the points that decide a review.
const DECISIVE: [&str; 7] = [
    key::PROTOCOL_VOTERS.path,
    key::MIN_IN_SYNC.path,
    "loop_wait",
    "witness",
    key::ROUND_TRIP.path,
    key::TIMEOUT.path,
    key::KINDS.path,
];

const fn mark(status: Status) -> &'static str {
    Mark::of_status(status).symbol()
}

/// The outage and the loss of a cell.
pub(super) fn figures(cell: &Cell<'_>) -> [String; 2] {
    let outage = match cell.outage {
        // Under a growing backlog, every wait is long, and none stands out.
        Outage::None(_) if cell.is_overloaded => "overloaded".to_owned(),
        Outage::None(_) => "no outage".to_owned(),
        Outage::Of(_) if cell.waits_for_heal => "out the whole cut".to_owned(),
        Outage::Of(millis) => format!("out for {}", spoken(millis)),
        Outage::Unfinished(_) => "no end seen".to_owned(),
        Outage::Never(_) => "does not recover".to_owned(),
    };
    [outage, outcome::loss(cell.loss)]
}

/// What the clients on the smaller side of its cut get.
pub(super) fn cut_off(cell: &Cell<'_>) -> Option<String> {
    Some(match cell.cut_off? {
        CutOff::Wait(_) => "wait out the cut".to_owned(),
        CutOff::Misled(millis) => format!("misled for {}", spoken(millis)),
    })
}

fn rounded(millis: f64) -> String {
    if millis < 1.0 { format!("{millis:.2}") } else { format!("{millis:.0}") }
}

/// The latency after the failure of a cell.
pub(super) fn latency_after(cell: &Cell<'_>) -> Option<String> {
    cell.latency.map(|millis| format!("{} ms", rounded(millis)))
}

/// A sentence for each set of known differences that leaves some cell undecided.
pub(super) fn doubts(grid: &Grid<'_>) -> Vec<String> {
    let mut all = Vec::new();
    for row in &grid.rows {
        all.extend(row.healthy.worst().and_then(|worst| worst.doubt.as_ref()));
        all.extend(row.cells.iter().flatten().filter_map(|cell| cell.doubt));
    }
    if all.is_empty() {
        // A reader takes the figures away even where no limit is near.
        let cells = grid.cells();
        let longer = cells.filter_map(|cell| cell.longer_outage.as_ref());
        return Vec::from_iter(
            widest(longer).map(|doubt| format!("Where it recovers, {}.", overturned::words(doubt))),
        );
    }
    let alike = all.iter().filter_map(|one| {
        widest(
            all.iter().copied().filter(|it| (it.figure, &it.causes) == (one.figure, &one.causes)),
        )
    });
    distinct(alike.map(|doubt| format!("Undecided (?), since {}.", overturned::words(doubt))))
}

/// What the plain cut isolates in each layout.
pub(super) fn meaning_of_cut(grid: &Grid<'_>) -> Option<String> {
    let cut = grid.request.failures.iter().find(|it| **it == Failure::Cut(None))?;
    let used = Vec::from_iter(
        grid.rows.iter().filter_map(|row| cut.level(&row.points[0].derived.deployment)),
    );
    let mut levels =
        [Level::Region, Level::Zone, Level::Node].into_iter().filter(|it| used.contains(it));

    let mut text = format!("A cut isolates one {}", levels.next()?.word());
    for level in levels {
        let larger = if level == Level::Zone { "region" } else { "zone" };
        text += &format!(", or one {} of a single {larger}", level.word());
    }
    Some(text + ".")
}

pub(super) fn latency(row: &Row<'_>) -> String {
    let ends = match row.write {
        Ok(ends) => ends,
        Err(reason) => return reason.to_owned(),
    };
    match ends.map(rounded) {
        [lowest, highest] if lowest == highest => format!("{highest} ms"),
        [lowest, highest] => format!("{lowest}–{highest} ms"),
    }
}

/// The heading of that latency.
pub(super) fn measured(grid: &Grid<'_>) -> &'static str {
    if grid.rows[0].design.has_reads { "latency" } else { "write" }
}

/// What a layout must do, as a verb and its object. If `none_passes`, a limit that every layout meets is left out.
fn goal(grid: &Grid<'_>, none_passes: bool) -> (&'static str, String) {
    let cells = || grid.cells().filter(|cell| cell.counts);
    let is_missed = [
        cells().any(|cell| cell.is_late() || cell.misleads_too_long()),
        cells().any(Cell::loses_too_much),
        grid.rows.iter().any(|row| row.healthy.status() == Status::Missed),
    ];
    let mut limits = grid.request.limits();
    if none_passes && is_missed.contains(&true) {
        for (limit, is_missed) in limits.iter_mut().zip(is_missed) {
            limit.take_if(|_| !is_missed);
        }
    }

    // Without a limit of its own, an outage must end, and no write may be lost.
    let limits = Vec::from_iter(limits.into_iter().flatten());
    let must_recover = grid.request.rto.is_none() && is_missed[0];
    let lossless = if cells().any(|cell| cell.owes_writes) { " without losing writes" } else { "" };
    match (&limits[..], must_recover) {
        ([], _) => ("recover", format!("from each failure{lossless}")),
        (_, true) => ("recover", format!("from each failure{lossless}, with {}", and(&limits))),
        (_, false) => ("meet", and(&limits) + lossless),
    }
}

/// Which layouts pass.
pub(super) fn finding(grid: &Grid<'_>) -> String {
    let named = |is_wanted: &dyn Fn(&Row<'_>) -> bool| {
        Vec::from_iter(
            grid.rows.iter().filter(|row| is_wanted(row)).map(|row| &row.design.layout.name),
        )
    };
    let passing = named(&|row| row.shown().passes());
    let open = named(&|row| row.shown() == Status::Undecided);

    // Runs that fail say more than any limit.
    let failure = match grid.defect() {
        Some(Status::Nondeterministic) => "Runs are not repeatable. ",
        Some(Status::Panicked) => "Runs panicked. ",
        Some(Status::Unsafe) => "Safety is violated. ",
        Some(Status::Stalled) => "Runs stalled although a quorum remained. ",
        _ => "",
    };
    let (verb, goal) = goal(grid, passing.is_empty() && open.is_empty());
    let mut sentence = match (passing.len(), grid.rows.len()) {
        (0, _) if !open.is_empty() => format!("No layout is known to {verb} {goal}"),
        (0, 1) => format!("The layout does not {verb} {goal}"),
        (1, 1) => format!("The layout {verb}s {goal}"),
        (0, _) => format!("No layout {verb}s {goal}"),
        (count, all) if count == all => format!("All layouts {verb} {goal}"),
        (1, _) => format!("Only {} {verb}s {goal}", passing[0]),
        _ => format!("Only {} {verb} {goal}", and(&passing)),
    };
    let has_one_region = |row: &Row<'_>| row.cells.iter().flatten().any(|cell| !cell.counts);
    let exposed = named(&|row| row.shown().passes() && has_one_region(row));
    if !exposed.is_empty() {
        let whose =
            if grid.rows.len() > 1 { format!(" of {}", and(&exposed)) } else { String::new() };
        sentence += &format!(", apart from the loss of all machines{whose}");
    }
    if !open.is_empty() {
        sentence += &format!("; undecided: {}", and(&open));
    }

    let overloaded = named(&|row| row.is_overloaded());
    let overload = match overloaded.len() {
        0 => String::new(),
        count if count == grid.rows.len() => "Overloaded: requests pile up. ".to_owned(),
        _ => format!("Overloaded in {}: requests pile up. ", and(&overloaded)),
    };
    format!("{failure}{overload}{sentence}")
}

pub(super) fn setup(grid: &Grid<'_>) -> String {
    let (first, settings) = (&grid.plan.points[0], grid.request.settings.join(" "));
    let runs = format!("worst of {} runs in {} cases", grid.runs, grid.plan.points.len());
    let parts = [identity(first), settings, runs, validations(&grid.plan.points).join(" · ")];
    Vec::from_iter(parts.into_iter().filter(|part| !part.is_empty())).join(" · ")
}

fn distinct(texts: impl Iterator<Item = String>) -> Vec<String> {
    crate::base::lists::distinct(texts.filter(|text| !text.is_empty()))
}

pub(super) fn assumed(grid: &Grid<'_>) -> Vec<String> {
    let own = grid.rows.iter().rev().flat_map(|row| row.design.assumed.iter().cloned());
    let derived = grid
        .plan
        .points
        .iter()
        .flat_map(|point| &point.derived.assumed)
        .filter(|it| DECISIVE.contains(&it.path.as_str()));

    let mut of_system = Vec::new();
    for point in grid.rows.iter().filter_map(|row| row.points.last()) {
        let assumptions = point.derived.system.map(|it| it.assumptions(point.simulation.as_ref()));
        of_system.extend(assumptions.into_iter().flatten().map(|(_, words)| words));
    }
    distinct(own.chain(derived.map(|it| it.words.clone())).chain(of_system))
}

/// What the real system does otherwise under these failures.
pub(super) fn differences(grid: &Grid<'_>) -> Vec<String> {
    distinct(grid.results.iter().flat_map(|group| &group.points).flat_map(PointResult::differences))
}

/// A sentence about some cells.
struct Remark {
    text: String,
    /// The layout and the failure of each.
    places: Vec<[String; 2]>,
    /// The worst case of the first.
    case: Option<String>,
}

/// Why cells are bad. Those of one layout share a sentence if they can, and so do all that pass.
fn remarks(grid: &Grid<'_>) -> Vec<Remark> {
    let mut all: Vec<Remark> = Vec::new();
    for row in &grid.rows {
        for (cell, failure) in row.cells.iter().zip(&grid.request.failures) {
            let Some(cell) = cell.as_ref().filter(|cell| cell.counts) else { continue };
            let is_bad = !cell.shown().passes();
            let mut texts = Vec::from_iter(
                cell.causes.iter().map(|it| (it.sentence(), is_bad.then(|| it.case.clone()))),
            );
            // The first sentence names an overload.
            let is_told = cell.shown() == Status::Permitted && row.is_overloaded()
                || cell.doubt.is_some()
                || cell.shortfall.is_some() && !cell.result.is_defective();
            texts.extend(cell.reason.clone().filter(|_| !is_told).map(|reason| (reason, None)));
            if texts.is_empty() && cell.shown() == Status::Permitted {
                texts.extend(cell.harm.as_deref().map(|harm| (uncapitalised(harm), None)));
            }

            let place = [row.design.layout.name.clone(), grid.request.heading(*failure)];
            for (text, case) in texts {
                match all.iter_mut().find(|known| known.text == text && known.case == case) {
                    Some(known) => known.places.push(place.clone()),
                    None => all.push(Remark { text, places: vec![place.clone()], case }),
                }
            }
        }
    }
    all
}

fn uncapitalised(sentence: &str) -> String {
    let mut letters = sentence.chars();
    letters.next().into_iter().flat_map(char::to_lowercase).chain(letters).collect()
}

/// Some cells by their layouts: `east:3, node lost and zone lost`.
fn named(places: &[[String; 2]]) -> String {
    let mut parts = Vec::new();
    for same in places.chunk_by(|one, next| one[0] == next[0]) {
        parts.push(format!(
            "{}, {}",
            same[0][0],
            and(&Vec::from_iter(same.iter().map(|it| &it[1])))
        ));
    }
    parts.join("; ")
}

/// The reasons and the counts that the cells have no room for.
fn notes(grid: &Grid<'_>) -> Vec<String> {
    let (mut notes, cells) = (doubts(grid), || grid.cells());
    for row in &grid.rows {
        let is_told = |status: Status| status == Status::Permitted && row.is_overloaded();
        let healthy =
            row.healthy.worst().filter(|worst| !is_told(worst.status) && worst.doubt.is_none());
        if let Some(reason) = healthy.and_then(|worst| worst.reason.as_ref()) {
            notes.push(format!("{}, no failure: {reason}.", row.design.layout.name));
        }
    }
    for Remark { text, places, case } in remarks(grid) {
        let case = case.map(|label| format!(" (worst: {label})")).unwrap_or_default();
        notes.push(format!("{}{case}: {text}.", named(&places)));
    }

    if grid.request.failures.iter().copied().any(Failure::is_cut) {
        let clients = "An outage is that of the clients that can reach a quorum. A client that is cut off \
                       counts only if all clients are, or while its writes are acknowledged and then lost.";
        notes.push(
            meaning_of_cut(grid).map_or(clients.to_owned(), |cut| format!("{cut} {clients}")),
        );
    }
    if cells().any(|cell| cell.owes_writes) {
        notes.push(
            "A lost write fails a layout, unless a limit such as 'rpo<5m' accepts it.".to_owned(),
        );
    }
    if cells().any(|cell| !cell.counts) {
        notes
            .push("A failure that leaves no machine counts only if failures= names it.".to_owned());
    }
    notes.extend(bound(grid));
    notes
}

/// How often the limits that are met may still be exceeded.
fn bound(grid: &Grid<'_>) -> Option<String> {
    grid.request.rto.or(grid.request.rpo)?;
    let cells = grid.cells();
    let fewest =
        cells.filter(|cell| cell.counts && cell.status.passes()).map(|cell| cell.trials).min()?;
    if fewest < 2 {
        return Some(exceeded(fewest, ""));
    }
    Some(format!(
        "With 95 % confidence, a limit that is met is exceeded in fewer than {} % of the failures of each cell ({fewest} seeds).",
        unseen_percent(fewest)
    ))
}

/// The outage, the loss or the clients that are cut off. Each figure that misses a limit has the mark of its cell, and
/// otherwise the outage has it.
fn marked(cell: &Cell<'_>, line: usize) -> Option<String> {
    let [outage, loss] = figures(cell);
    let text = [Some(outage), Some(loss), cut_off(cell)].into_iter().nth(line)??;
    let mut misses = [cell.is_late(), cell.loses_too_much(), cell.misleads_too_long()];
    misses[0] |= misses == [false; 3];
    Some(if misses[line] { format!("{} {text}", mark(cell.shown())) } else { text })
}

/// A column for each layout, and for each failure the lines of its outage, its loss and the latency that it leaves.
fn table(grid: &Grid<'_>, layouts: &[Row<'_>]) -> Vec<Vec<String>> {
    let line = |name: &str, text: &dyn Fn(&Row<'_>) -> String| {
        Vec::from_iter(std::iter::once(name.to_owned()).chain(layouts.iter().map(text)))
    };
    let healthy = |row: &Row<'_>| match row.healthy.status() {
        Status::Pass if grid.request.write.is_none() => latency(row),
        status => format!("{} {}", mark(status), latency(row)),
    };

    let mut lines =
        vec![line("layout", &|row| row.design.layout.name.clone()), line(measured(grid), &healthy)];
    for (at, failure) in grid.request.failures.iter().enumerate() {
        let mut add = |name: &str, text: &dyn Fn(&Cell<'_>) -> Option<String>| {
            lines.push(line(name, &|row| {
                row.cells[at].as_ref().and_then(text).unwrap_or_else(|| "–".to_owned())
            }));
        };
        add(&grid.request.heading(*failure), &|cell| marked(cell, 0));
        add("  data", &|cell| marked(cell, 1));
        if layouts.iter().any(|row| row.cells[at].as_ref().is_some_and(|it| it.cut_off.is_some())) {
            add("  cut off", &|cell| marked(cell, 2));
        }
        add(&format!("  {}", measured(grid)), &latency_after);
    }
    lines
}

pub(super) fn of(grid: &Grid<'_>) -> Screen {
    let mut screen = Screen::default();
    screen.add(Block::Setup(setup(grid)));
    screen.say(mark(grid.status()), &format!("{}.", finding(grid)));

    // The cells of more layouts would not fit side by side.
    for layouts in grid.rows.chunks(3) {
        screen.gap();
        screen.add(Block::Table { kept: 1 + layouts.len(), rows: table(grid, layouts) });
    }
    screen.notes(notes(grid));

    for difference in differences(grid) {
        screen.say("!", &difference);
    }
    screen.add(Block::Assumed(assumed(grid)));
    screen
}

/// The layouts with their cells.
pub(super) fn layouts(grid: &Grid<'_>) -> Json {
    let mut layouts = Vec::new();
    for row in &grid.rows {
        let mut failures = json!({});
        for (cell, failure) in row.cells.iter().zip(&grid.request.failures) {
            let Some(cell) = cell else { continue };
            let (recovers, rto) = match cell.outage {
                Outage::None(millis) | Outage::Of(millis) => (Some(true), Some(millis)),
                Outage::Unfinished(_) => (None, None),
                Outage::Never(_) => (Some(false), None),
            };
            let (loss, writes) = match cell.loss {
                Loss::None => ("none", Some(0.0)),
                Loss::Lag(_) => ("lag", None),
                Loss::Span { writes, .. } => ("span", Some(writes)),
                Loss::All => ("all", None),
            };
            failures[failure.word()] = json!({
                "passes": cell.status.passes(),
                "status": cell.status.max(cell.shown()).word(),
                "counts": cell.counts,
                "recovers": recovers,
                "rto_ms": rto,
                "waits_for_heal": cell.waits_for_heal,
                "write_ms": cell.latency,
                "model_lacks": cell.doubt.map(|doubt| &doubt.causes),
                "loss": loss,
                "rpo_ms": cell.loss.millis(),
                "lost_writes": writes,
                "worst_case": cell.case.label,
                "seed": cell.seed,
                "runs": cell.result.runs(),
                "reason": cell.reason,
                "trials": cell.trials,
                "cut_off_ms": cell.cut_off.map(|(CutOff::Wait(millis) | CutOff::Misled(millis))| millis),
                "causes": Vec::from_iter(cell.causes.iter().map(|cause| json!({
                    "text": cause.sentence(),
                    "hits": cause.runs.map(|[hits, _]| hits),
                    "runs": cause.runs.map(|[_, runs]| runs),
                    "setting": cause.setting,
                    "case": cause.case,
                }))),
            });
        }
        layouts.push(json!({
            "name": row.design.layout.name,
            "passes": row.shown().passes(),
            "status": row.shown().word(),
            "overloaded": row.is_overloaded(),
            "write_ms": row.write.map_or([None; 2], |ends| ends.map(Some)),
            "failures": failures,
        }));
    }
    layouts.into()
}

pub(super) fn json(grid: &Grid<'_>, terminal: &Terminal) -> Json {
    json!({
        "schema": "synod.review/1",
        "engine": ENGINE,
        "answer": finding(grid),
        "status": grid.status().word(),
        "exit_code": terminal.exit_code(grid.status().code()),
        "layouts": layouts(grid),
        "limits_exceeded": bound(grid),
        "validation": validations(&grid.plan.points).first(),
        "assumed": assumed(grid),
        "caveats": differences(grid),
    })
}
