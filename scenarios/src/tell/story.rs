//! The events of a run of machines or closures, as a table with a line for each.

mod choice;

use sim_core::detail::Detail;
use sim_core::id::NodeId;
use sim_core::injected::Effect;
use sim_core::machine::{Act, DiskLoss, FileCall, Stage};
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind};

use self::choice::{Place, places};
use crate::team::names::Names;

const WIDEST: usize = 160;

/// Of the losses of one crash, so many get a line each. One more line, which may be wider, names the files of the others.
const MOST_LOSSES: usize = 3;
const WIDEST_LOSS: usize = 600;

/// So many like reads or writes in a row become one line.
const SHORTEST_SERIES: usize = 3;

/// It stands before the lines of a cited operation.
const MARK: char = '*';

/// The operations of real programs that show the first violation of a run.
pub(crate) struct Cited {
    /// Their places in the history.
    pub(crate) numbers: Vec<usize>,
    /// The place of the step after the last of theirs.
    end: Option<usize>,
}

impl Cited {
    pub(crate) fn of(steps: &[Step]) -> Self {
        let first = steps.iter().find(|step| step.kind == StepKind::Violation);
        let numbers = match first.map(|step| &step.detail) {
            Some(Detail::Violation { cited, .. }) => cited.clone(),
            _ => Vec::new(),
        };
        let cited = Self { numbers, end: None };
        Self { end: steps.iter().rposition(|step| cited.has(step)).map(|last| last + 1), ..cited }
    }

    pub(crate) const fn end(&self) -> Option<usize> {
        self.end
    }

    pub(crate) fn has(&self, step: &Step) -> bool {
        matches!(step.line().map(|line| &line.act), Some(Act::Operation(number, ..)) if self.numbers.contains(number))
    }
}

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

impl Teller<'_> {
    /// The story of a run up to a time.
    pub(crate) fn lines(&self, steps: &[Step], end: Time) -> Vec<String> {
        let cited = &Cited::of(steps);
        let mut rows = with_misses(&steps[..steps.partition_point(|step| step.at <= end)]);
        rows.retain(|row| self.tells(row));
        let mut lines = vec!["  seconds".to_owned()];
        let Some(how_to_see_all) = self.how_to_see_all else {
            lines.extend(rows.iter().map(|row| self.line(row, cited)));
            return lines;
        };

        let rows = with_losses_joined(&with_series_joined(&rows));
        let (mut left_out, mut is_in_gap) = (0, false);
        for (row, place) in rows.iter().zip(places(&rows, cited)) {
            match place {
                Place::Shown => {
                    let widest = if row.is_loss() { WIDEST_LOSS } else { WIDEST };
                    lines.push(clipped(
                        with_runs_counted(self.line(row, cited)),
                        widest + row.process().map_or(0, str::len),
                    ));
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
        if !cited.numbers.is_empty() {
            lines.push(format!("  {MARK} marks the operations that show the violation"));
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

    fn line(&self, row: &Row<'_>, cited: &Cited) -> String {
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
        let mark = if cited.has(step) { MARK } else { ' ' };
        format!("{:9.4} {mark}{node:width$} {words}", step.at.as_millis_f64() / 1e3)
    }
}

impl<'a> Row<'a> {
    fn act(&self) -> Option<&'a Act> {
        Some(&self.step.line()?.act)
    }

    fn process(&self) -> Option<&'a str> {
        self.step.line()?.process.as_deref()
    }

    /// The number of its operation, and how far that has come.
    fn operation(&self) -> Option<(usize, Stage)> {
        if let Act::Operation(number, stage, _) = self.act()? {
            Some((*number, *stage))
        } else {
            None
        }
    }

    fn is_printed(&self) -> bool {
        matches!(self.act(), Some(Act::Prints(_)))
    }

    fn takes_down(&self) -> bool {
        self.step.hits(Effect::Down).is_some()
    }

    fn is_loss(&self) -> bool {
        matches!(self.act(), Some(Act::Loses(_)))
    }

    /// Whether it tells what a fault has done to a process or a disk.
    fn is_effect(&self) -> bool {
        matches!(self.act(), Some(Act::Loses(_) | Act::Signalled(_) | Act::Killed | Act::Ends(_)))
    }

    /// The file of a call that a fault has made fail.
    fn failed_file(&self) -> Option<&'a str> {
        match self.act()? {
            Act::File(path, FileCall::DiskFull(_) | FileCall::CannotSync { .. }) => Some(path),
            _ => None,
        }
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
            Some(Act::File(_, call)) => !matches!(call, FileCall::Read(..)),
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

/// A line with each long run of `\x00` or `\xff` as `\x00{7}`, so that more of a binary record fits.
fn with_runs_counted(line: String) -> String {
    let counted = |line: String, byte: &str| {
        let (mut short, mut rest) = (String::new(), line.as_str());
        while let Some(start) = rest.find(byte) {
            let after = rest[start..].trim_start_matches(byte);
            short += &rest[..start];
            short += &match (rest.len() - start - after.len()) / byte.len() {
                count @ ..=2 => byte.repeat(count),
                count => format!("{byte}{{{count}}}"),
            };
            rest = after;
        }
        short + rest
    };
    counted(counted(line, r"\x00"), r"\xff")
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

    use super::choice::LAST_FILE_CALLS;
    use super::*;
    use crate::tell::sample::{crash, own, step};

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
        let lines = teller.lines(steps, Time::ZERO);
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
        assert_eq!(lines.last().unwrap(), "170 events are left out; --all shows them");
    }

    #[test]
    fn a_busy_neighbour_does_not_hide_the_last_calls_of_a_node_that_goes_down() {
        let busy = |at| Step { node: Some(NodeId(1)), ..write(&format!("/busy{at}"), 0) };
        let mut steps = vec![write("/log", 0)];
        steps.extend((0..100).map(busy));
        steps.push(step(0, StepKind::Fault, crash(0)));
        assert_eq!(told(&steps)[0], "n0  writes to /log 4096 bytes at 0");
    }

    #[test]
    fn a_story_follows_the_cited_operations_and_not_the_moment_of_detection() {
        let operation = |number, stage, words: &str| {
            let line = Act::Operation(number, stage, words.to_owned()).into();
            Step { node: Some(NodeId(2)), ..step(0, StepKind::Indicate, Detail::Noted(None, line)) }
        };
        let receives = |data: &str| logged(Act::Receives("n1".to_owned(), data.to_owned()));
        let noise = || (0..100).map(|at| write(&format!("/other{at}"), 0));

        let mut steps = Vec::from_iter(noise());
        steps.extend([
            operation(4, Stage::Asked(NodeId(0)), "asks n0: append 20"),
            receives("beat"),
            receives("beat"),
        ]);
        steps.extend([
            receives("propose 20"),
            operation(5, Stage::Asked(NodeId(1)), "asks n1: read"),
        ]);
        steps.push(operation(4, Stage::Succeeded, "append 20 succeeds"));
        steps.extend(noise());
        let violation =
            Detail::Violation { property: "isolation", witness: String::new(), cited: vec![4] };
        steps.push(step(0, StepKind::Violation, violation));

        assert_eq!(
            told(&steps),
            [
                "…",
                "*c0  asks n0: append 20",
                "n0  reads from n1 beat",
                "n0  reads from n1 propose 20",
                "…",
                "*c0  append 20 succeeds",
                "…",
                "* marks the operations that show the violation",
                "202 events are left out; --all shows them",
            ]
        );
    }

    #[test]
    fn long_runs_of_zeros_are_counted() {
        assert_eq!(
            with_runs_counted(r"\x01\x00\x00a\x00\x00\x00\x007".to_owned()),
            r"\x01\x00\x00a\x00{4}7"
        );
    }
}
