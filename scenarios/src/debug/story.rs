//! The events of a run of machines or closures, as a table with a line for each.

use sim_core::detail::Detail;
use sim_core::id::NodeId;
use sim_core::machine::{Act, DiskLoss, FileCall};
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind};

use crate::team::names::Names;

/// A longer story keeps only its last messages, then only the calls on files and the printed lines that lead to a fault or
/// to the end, and then only its two ends.
const MOST_LINES: usize = 70;
const LAST_MESSAGES: usize = 12;
const LAST_FILE_CALLS: usize = 12;
const LAST_PRINTED_LINES: usize = 6;
const WIDEST: usize = 160;

/// Of the losses of one crash, so many get a line each. One more line, which may be wider, names the files of the others.
const MOST_LOSSES: usize = 3;
const WIDEST_LOSS: usize = 600;

/// So many like reads or writes in a row become one line.
const SHORTEST_SERIES: usize = 3;

/// How the steps of a run are told.
pub(crate) struct Teller<'a> {
    /// The number of nodes. Those after them are clients.
    pub(crate) nodes: u32,
    pub(crate) names: &'a Names,
    /// Whether the nodes are machines, whose timers and segments are left out.
    pub(crate) is_of_machines: bool,
    /// Whether the first of them is a job, of whose output the indented lines are left out, such as those of a traceback.
    pub(crate) has_job: bool,
    /// How the user asks for all events; `None` if none is left out.
    pub(crate) how_to_see_all: Option<&'a str>,
}

/// A line of a story. It stands for one step, or for several that begin with that one.
#[derive(Clone)]
struct Row<'a> {
    step: &'a Step,
    joined: Joined<'a>,
}

#[derive(Clone)]
enum Joined<'a> {
    No,
    /// The message of the step arrives at a node that is down.
    Missed,
    /// So many like reads or writes, and the offset of the last.
    Series(usize, Option<u64>),
    /// The losses of these files.
    Losses(Vec<&'a str>),
}

/// What becomes of a row.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Shown,
    /// It is a detail, and leaves no mark.
    Dropped,
    Gap,
}

impl Teller<'_> {
    pub(crate) fn lines(&self, steps: &[Step]) -> Vec<String> {
        let mut rows = with_misses(steps);
        rows.retain(|row| self.tells(row));
        let mut lines = vec!["  seconds".to_owned()];
        let Some(how_to_see_all) = self.how_to_see_all else {
            lines.extend(rows.iter().map(|row| self.line(row)));
            return lines;
        };

        let rows = with_losses_joined(&with_series_joined(&rows));
        let (mut left_out, mut is_in_gap) = (0, false);
        for (row, place) in rows.iter().zip(places(&rows)) {
            match place {
                Place::Shown => {
                    let widest = if row.is_loss() { WIDEST_LOSS } else { WIDEST };
                    lines.push(clipped(self.line(row), widest + row.process().map_or(0, str::len)));
                    is_in_gap = false;
                }
                Place::Gap if !is_in_gap => {
                    lines.push("        …".to_owned());
                    is_in_gap = true;
                }
                Place::Gap | Place::Dropped => {}
            }
            left_out += usize::from(place != Place::Shown);
        }
        if left_out > 0 {
            lines.push(format!("  {left_out} events are left out; {how_to_see_all} shows them"));
        }
        lines
    }

    fn tells(&self, row: &Row<'_>) -> bool {
        let step = row.step;
        match (step.kind, row.act()) {
            (StepKind::Send | StepKind::Violation, _) => false,
            (StepKind::Deliver, _) if self.has_job && !matches!(row.joined, Joined::Missed) => {
                false
            }
            (StepKind::Boot, _) => step.at > Time::ZERO,
            _ if step.detail == Detail::Gst => false,
            (_, Some(Act::Prints(text))) if self.has_job && text.starts_with(' ') => {
                self.how_to_see_all.is_none()
            }
            _ => !self.is_of_machines || is_of_code(step),
        }
    }

    fn name(&self, node: NodeId) -> String {
        match node.0.checked_sub(self.nodes) {
            Some(client) => format!("c{client}"),
            None => self.names.of_node(node),
        }
    }

    fn line(&self, row: &Row<'_>) -> String {
        let (step, text) = (row.step, row.text());
        let is_missed = matches!(row.joined, Joined::Missed);
        let words = match (step.kind, step.ends) {
            (StepKind::Deliver, Some(ends)) if !is_missed => {
                format!("gets from {} {text}", self.name(ends.from))
            }
            (_, Some(ends)) => format!("{} → {}: {text}", self.name(ends.from), self.name(ends.to)),
            (StepKind::Timer | StepKind::Durable | StepKind::Request, _) => {
                format!("{} {text}", step.kind.word())
            }
            _ if step.loses_records() => "loses its latest unsynced writes".to_owned(),
            (StepKind::Fault, _) => self.names.shown(&text),
            _ => text,
        };

        let node = step.node.filter(|_| !is_missed).map(|node| self.name(node)).unwrap_or_default();
        let width = self.names.all().iter().map(String::len).fold(3, usize::max);
        format!("{:9.4}  {node:width$} {words}", step.at.as_millis_f64() / 1e3)
    }
}

impl<'a> Row<'a> {
    fn act(&self) -> Option<&'a Act> {
        Some(&self.step.line()?.act)
    }

    fn process(&self) -> Option<&'a str> {
        self.step.line()?.process.as_deref()
    }

    fn is_loss(&self) -> bool {
        matches!(self.act(), Some(Act::Loses(_)))
    }

    /// Whether it tells what a fault has done. No story leaves that out.
    fn is_effect(&self) -> bool {
        matches!(self.act(), Some(Act::Loses(_) | Act::Signalled(_) | Act::Killed | Act::Ends(_)))
    }

    fn is_message(&self) -> bool {
        let is_input = matches!(
            self.act(),
            Some(Act::Receives(..) | Act::File(_, FileCall::Read(..)) | Act::Resets(..))
        );
        is_input || self.step.ends.is_some() || self.step.kind == StepKind::Timer
    }

    fn is_file_call(&self) -> bool {
        match self.act() {
            Some(Act::File(_, call)) => !matches!(
                call,
                FileCall::Read(..) | FileCall::DiskFull(_) | FileCall::CannotSync { .. }
            ),
            other => matches!(other, Some(Act::SyncsDisk | Act::SendsPart(..))),
        }
    }

    /// The offset of a read or a write of a file.
    fn offset(&self) -> Option<u64> {
        match self.act()? {
            Act::File(_, FileCall::Read(_, at) | FileCall::Write(_, at)) => Some(*at),
            _ => None,
        }
    }

    /// Whether both are reads or writes of one process that differ at most in their offsets.
    fn repeats(&self, other: &Self) -> bool {
        let is_alike = match self.act().zip(other.act()) {
            Some((Act::File(path, call), Act::File(other_path, other_call))) => {
                match (call, other_call) {
                    (FileCall::Read(data, _), FileCall::Read(other, _))
                    | (FileCall::Write(data, _), FileCall::Write(other, _)) => {
                        (path, data) == (other_path, other)
                    }
                    _ => false,
                }
            }
            Some((act @ (Act::Receives(..) | Act::SendsPart(..)), other)) => act == other,
            _ => false,
        };
        is_alike && self.step.node == other.step.node && self.process() == other.process()
    }

    fn text(&self) -> String {
        let text = match &self.step.detail {
            Detail::Logged(line) | Detail::Noted(None, line) => line.act.to_string(),
            other => other.to_string(),
        };
        let text = match &self.joined {
            Joined::No => text,
            Joined::Missed => format!("{text} is lost: the node is down"),
            // The count comes first, because a long line loses its end.
            Joined::Series(count, None) => format!("{count} times: {text}"),
            Joined::Series(count, Some(last)) => format!("{count} times: {text} … {last}"),
            Joined::Losses(files) => {
                format!(
                    "has lost unsynced writes to {} more files: {}",
                    files.len(),
                    files.join(", ")
                )
            }
        };

        let text = text.replace("\\\"", "\"");
        match self.process() {
            Some(process) => format!("[{process}] {text}"),
            None => text,
        }
    }
}

/// Whether a step is about the code under test, and not about its machine.
fn is_of_code(step: &Step) -> bool {
    match &step.detail {
        _ if matches!(step.kind, StepKind::Timer | StepKind::Durable | StepKind::Request) => false,
        Detail::Noted(_, line) => !matches!(line.act, Act::StopsWaiting | Act::ReportsDuty),
        // Reads tell what came of segments, and the next boot what came of syncs.
        Detail::Announced(_) | Detail::Segment(_) => false,
        _ => !step.loses_records(),
    }
}

fn places(rows: &[Row<'_>]) -> Vec<Place> {
    let mut places = vec![Place::Shown; rows.len()];
    let shown = |places: &[Place]| {
        Vec::from_iter((0..places.len()).filter(|at| places[*at] == Place::Shown))
    };
    if rows.len() <= MOST_LINES {
        return places;
    }

    for at in (0..rows.len()).rev().filter(|at| rows[*at].is_message()).skip(LAST_MESSAGES) {
        places[at] = Place::Dropped;
    }
    if shown(&places).len() <= MOST_LINES {
        return places;
    }

    let (mut later_calls, mut later_lines) = (0, 0);
    for (at, row) in rows.iter().enumerate().rev() {
        let is_too_early = if row.step.kind == StepKind::Fault {
            (later_calls, later_lines) = (0, 0);
            false
        } else if row.is_file_call() {
            later_calls += 1;
            later_calls > LAST_FILE_CALLS
        } else if matches!(row.act(), Some(Act::Prints(_))) {
            later_lines += 1;
            later_lines > LAST_PRINTED_LINES
        } else {
            false
        };
        if is_too_early {
            places[at] = Place::Dropped;
        }
    }

    for at in shown(&places).into_iter().skip(MOST_LINES / 2).rev().skip(MOST_LINES / 2) {
        if rows[at].step.kind != StepKind::Fault && !rows[at].is_effect() {
            places[at] = Place::Gap;
        }
    }
    places
}

/// The steps, with one row for a message that arrives at a node that is down. The kernel has two.
fn with_misses(steps: &[Step]) -> Vec<Row<'_>> {
    let mut rows: Vec<Row<'_>> = Vec::new();
    for step in steps {
        match rows.last_mut() {
            Some(Row { step: last, joined: joined @ Joined::No })
                if last.kind == StepKind::Deliver && step.finds_down() =>
            {
                *joined = Joined::Missed;
            }
            _ => rows.push(Row { step, joined: Joined::No }),
        }
    }
    rows
}

fn with_series_joined<'a>(rows: &[Row<'a>]) -> Vec<Row<'a>> {
    let mut joined = Vec::new();
    for series in rows.chunk_by(Row::repeats) {
        match series {
            [first, .., last] if series.len() >= SHORTEST_SERIES => {
                joined.push(Row {
                    step: first.step,
                    joined: Joined::Series(series.len(), last.offset()),
                });
            }
            _ => joined.extend_from_slice(series),
        }
    }
    joined
}

fn with_losses_joined<'a>(rows: &[Row<'a>]) -> Vec<Row<'a>> {
    let are_of_one_boot = |one: &Row<'_>, other: &Row<'_>| {
        one.step.node == other.step.node && one.is_loss() && other.is_loss()
    };

    let mut joined = Vec::new();
    for losses in rows.chunk_by(are_of_one_boot) {
        if losses.len() <= MOST_LOSSES + 1 {
            joined.extend_from_slice(losses);
            continue;
        }

        // The loss of names comes first, so the others are all of files.
        let (first, others) = losses.split_at(MOST_LOSSES);
        let mut files = Vec::new();
        for loss in others {
            if let Some(Act::Loses(DiskLoss::Writes(file, _) | DiskLoss::Sectors(file, _))) =
                loss.act()
            {
                files.push(file.as_str());
            }
        }
        joined.extend_from_slice(first);
        joined.push(Row { step: others[0].step, joined: Joined::Losses(files) });
    }
    joined
}

fn clipped(line: String, widest: usize) -> String {
    match line.char_indices().nth(widest) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

#[cfg(test)]
mod tests {
    use sim_core::detail::Lost;
    use sim_core::machine::Line;
    use sim_core::trace::Ends;

    use super::*;
    use crate::debug::sample::{crash, own, step};

    fn logged(act: Act) -> Step {
        step(0, StepKind::Landmark, Detail::Logged(act.into()))
    }

    fn write(path: &str, at: u64) -> Step {
        logged(Act::File(path.to_owned(), FileCall::Write("4096 bytes".to_owned(), at)))
    }

    fn printed(text: &str) -> Step {
        step(0, StepKind::Indicate, Detail::Noted(None, Act::Prints(text.to_owned()).into()))
    }

    /// The lines without their heading and their times.
    fn told(steps: &[Step]) -> Vec<String> {
        let names = &Names::default();
        let teller = Teller {
            nodes: 2,
            names,
            is_of_machines: true,
            has_job: false,
            how_to_see_all: Some("--all"),
        };
        let lines = teller.lines(steps);
        lines[1..].iter().map(|line| line.trim_start_matches([' ', '0', '.']).to_owned()).collect()
    }

    #[test]
    fn like_writes_of_one_process_become_one_line() {
        let act = Act::File("/db".to_owned(), FileCall::Write("4096 bytes".to_owned(), 9));
        let of_child = step(
            0,
            StepKind::Landmark,
            Detail::Logged(Line { act, process: Some("child".to_owned()) }),
        );
        assert_eq!(
            told(&[write("/db", 0), write("/db", 4096), write("/db", 8192), of_child]),
            [
                "n0  3 times: writes to /db 4096 bytes at 0 … 8192",
                "n0  [child] writes to /db 4096 bytes at 9"
            ]
        );
    }

    #[test]
    fn many_losses_name_their_files_whatever_those_are_called() {
        let files = ["/a", "/b", "/c", "/d: 1, 2", "/e writes to f"];
        let losses = files.map(|file| logged(Act::Loses(DiskLoss::Writes(file.to_owned(), None))));
        assert_eq!(
            told(&losses)[3],
            "n0  has lost unsynced writes to 2 more files: /d: 1, 2, /e writes to f"
        );
    }

    #[test]
    fn a_message_to_a_node_that_is_down_is_one_line() {
        let ends = Some(Ends { from: NodeId(1), to: NodeId(0), sent: 0 });
        let arrival = Step { ends, ..step(0, StepKind::Deliver, own("Ping")) };
        let miss = step(0, StepKind::Lose, Detail::Lost(Lost::NodeDown));
        assert_eq!(told(&[arrival, miss]), ["n1 → n0: Ping is lost: the node is down"]);
    }

    #[test]
    fn what_a_program_prints_is_never_taken_for_an_event() {
        let lines = ["x is no longer awaited", "a\tin process b"];
        assert_eq!(told(&lines.map(printed)), lines.map(|line| format!("n0  prints: {line}")));
    }

    #[test]
    fn a_long_story_keeps_its_faults_their_effects_and_the_calls_before_them() {
        let writes = |path: &'static str| (0..100).map(move |at| write(&format!("{path}{at}"), 0));
        let mut steps = Vec::from_iter(writes("/before"));
        steps.extend([step(0, StepKind::Fault, crash(0)), logged(Act::Loses(DiskLoss::Nothing))]);
        steps.extend(writes("/after"));

        let lines = told(&steps);
        assert_eq!(
            lines[LAST_FILE_CALLS - 1..LAST_FILE_CALLS + 2],
            [
                "n0  writes to /before99 4096 bytes at 0",
                "n0  crash {n0}",
                "n0  has lost nothing from its disk"
            ]
        );
        assert_eq!(lines.last().unwrap(), "176 events are left out; --all shows them");
    }
}
