//! The steps of a run that a violation is about.
//!
//! A checker may find a violation long after it happened: a search through the history finds a stale
//! read at the end of the run. What it found names operations and times, and these lead to the steps.

use std::collections::BTreeSet;

use sim_core::detail::Detail;
use sim_core::id::NodeId;
use sim_core::id::{ClientId, OpId};
use sim_core::time::Time;
use sim_core::trace::{Step, StepKind};

use crate::base::lists::distinct;
use crate::tell::export::past::causal_past;

/// The most operations that are looked up: a witness may tell a whole order of them.
const MOST_OPERATIONS: usize = 6;

/// How many steps of one operation are shown before the first that is left out, and after the last.
const MOST_OF_ONE: usize = 3;

/// The places of the steps that a witness names: the requests and answers of an operation such as
/// `c2.62`, and what happened at a time such as `3.19767364 s`.
pub(crate) fn named(steps: &[Step], witness: &str) -> BTreeSet<usize> {
    let (words, operations) = (words(witness), operations(witness));
    let times: BTreeSet<Time> =
        words.windows(2).filter(|pair| pair[1] == "s").filter_map(|pair| time(pair[0])).collect();
    let is_named = |step: &Step| match step.kind {
        StepKind::Request | StepKind::Indicate => {
            step.operation().is_some_and(|op| operations.contains(&op)) || times.contains(&step.at)
        }
        StepKind::Violation | StepKind::Fault => false,
        _ => times.contains(&step.at),
    };
    let places = steps.iter().enumerate().filter(|(_, step)| is_named(step));
    let mut places: Vec<usize> = places.map(|(place, _)| place).collect();
    // A client may have repeated a request for an hour: its first steps and its last tell enough.
    let of_ends = |place: &usize, rest: &mut dyn Iterator<Item = &usize>| {
        let what = |place: usize| {
            let step = &steps[place];
            step.operation().ok_or_else(|| variant(&step.text()).to_owned())
        };
        rest.filter(|other| what(**other) == what(*place)).nth(MOST_OF_ONE).is_none()
    };
    if places.len() > 2 * MOST_OF_ONE {
        let kept = |(index, place): &(usize, &usize)| {
            of_ends(place, &mut places[..*index].iter())
                || of_ends(place, &mut places[index + 1..].iter())
        };
        places = places.iter().enumerate().filter(kept).map(|(_, place)| *place).collect();
    }
    places.into_iter().collect()
}

/// Whether a violation came from a search through the history once the run was over. Its witness then cites operations and
/// blames no node, and the last step of the run has nothing to do with it.
pub(crate) fn is_found_afterwards(steps: &[Step], witness: &str, at: Time) -> bool {
    let blames_node = blamed(witness).next().is_some();
    let goes_on = steps.iter().rev().any(|step| step.kind != StepKind::Violation && step.at > at);
    !goes_on && !blames_node && !operations(witness).is_empty()
}

/// The name of the variant that a message or a timer begins with.
pub(crate) fn variant(text: &str) -> &str {
    text.split(|letter: char| !letter.is_alphanumeric()).next().unwrap_or_default()
}

/// The operation that a word names: `c2.62` is the 62nd of client 2.
fn operation(word: &str) -> Option<OpId> {
    let (client, sequence) = word.strip_prefix('c')?.split_once('.')?;
    Some(OpId { client: ClientId(client.parse().ok()?), sequence: sequence.parse().ok()? })
}

/// The nodes that a witness names anywhere.
pub(crate) fn nodes(witness: &str) -> BTreeSet<NodeId> {
    let words = witness.split(|letter: char| !letter.is_alphanumeric());
    words.filter(|word| word.starts_with('n')).filter_map(|word| word.parse().ok()).collect()
}

fn words(witness: &str) -> Vec<&str> {
    witness.split([' ', ',', ';', '(', ')', ':', '→', '|']).collect()
}

/// The nodes that are words of a witness, in its order.
fn blamed(witness: &str) -> impl Iterator<Item = NodeId> {
    words(witness).into_iter().filter(|word| word.starts_with('n')).filter_map(|it| it.parse().ok())
}

/// The operations of a witness that are looked up.
pub(crate) fn operations(witness: &str) -> Vec<OpId> {
    let mut operations = distinct(words(witness).into_iter().filter_map(operation));
    // The first is the one that does not fit, and the last are those just before it.
    while operations.len() > MOST_OPERATIONS {
        operations.remove(2);
    }
    operations
}

/// A time in seconds, as exact as it is written.
fn time(word: &str) -> Option<Time> {
    let (whole, part) = word.split_once('.').unwrap_or((word, ""));
    let whole: u64 = whole.parse().ok()?;
    let part = format!("{part:0<9}");
    let nanos: u64 = part.get(..9)?.parse().ok().filter(|_| part.len() == 9)?;
    Some(Time::from_nanos(whole.checked_mul(1_000_000_000)?.checked_add(nanos)?))
}

/// Messages that are shown of what led to each step that a witness names, and to a violation that was
/// seen as it happened.
const MESSAGES: [usize; 2] = [8, 40];

/// Faults and elections that are shown at most, of each.
const MOST_BEFORE: usize = 8;

/// The places of the steps that tell how a violation came about: those that its witness names, the
/// messages that led to them, and the faults and leaders until then. `seen` is when it was found.
pub(crate) fn story(steps: &[Step], seen: Option<Time>) -> BTreeSet<usize> {
    if steps.is_empty() {
        return BTreeSet::new();
    }
    let found = steps.iter().position(|step| step.kind == StepKind::Violation);
    let end = found.unwrap_or(steps.len());
    let witness = match found.map(|place| &steps[place].detail) {
        Some(Detail::Violation { witness, .. }) => witness,
        _ => "",
    };
    let used = named(&steps[..end], witness);
    let speaks = |place: &usize| {
        matches!(steps[*place].kind, StepKind::Send | StepKind::Deliver | StepKind::Lose)
    };
    let answers = used.iter().filter(|place| steps[**place].kind == StepKind::Indicate);
    let mut roots: Vec<(usize, usize)> = answers.map(|place| (*place, MESSAGES[0])).collect();
    let until = steps[..end].partition_point(|step| seen.is_none_or(|seen| step.at <= seen));
    if roots.is_empty() {
        let last = used.last().copied().or(until.checked_sub(1));
        roots.extend(last.map(|last| (last, MESSAGES[1])));
        // An invariant is about the nodes that it names, of which one at most made the last step.
        for node in blamed(witness).take(MOST_OF_ONE) {
            let heard = steps[..until]
                .iter()
                .rposition(|step| step.node == Some(node) && step.kind == StepKind::Deliver);
            roots.extend(heard.map(|place| (place, MESSAGES[0])));
        }
    }
    // A write is lost long after the answer that the witness names.
    if let Some(last) = until.checked_sub(1).filter(|last| Some(steps[*last].at) == seen)
        && found.is_some()
        && !is_found_afterwards(steps, witness, steps[last].at)
    {
        roots.push((last, MESSAGES[0]));
    }
    let last = roots.iter().map(|(place, _)| *place).max().unwrap_or(0);
    let mut shown = used;
    for (place, most) in roots {
        let past = causal_past(&steps[..=place], steps[place].event);
        shown.extend(past.into_iter().rev().filter(speaks).take(most));
    }
    let before = |is_one: fn(&Step) -> bool| {
        let places = (0..=last.min(end)).rev().filter(move |place| is_one(&steps[*place]));
        places.take(MOST_BEFORE)
    };
    shown.extend(before(|step| step.kind == StepKind::Fault));
    shown.extend(before(|step| step.term_led().is_some()));
    shown.extend(found);
    shown.retain(|place| *place < steps.len());
    shown
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tell::sample::{indication, op, own, request, step};

    #[test]
    fn a_witness_leads_to_the_operations_and_the_times_that_it_names() {
        let steps = [
            request(1_000_000_000, op(1, 78), "put k0"),
            indication(1_500_000_000, Some(op(1, 78)), "written"),
            indication(1_600_000_000, Some(op(1, 7)), "written"),
            step(2_000_000_001, StepKind::Timer, own("Election")),
            step(2_100_000_000, StepKind::Timer, own("Election")),
        ];
        let found = |witness: &str| named(&steps, witness).into_iter().collect::<Vec<_>>();
        assert_eq!(found("k0: c1.78 put k0 (asked at 0.9 s) fits in no order"), [0, 1]);
        assert_eq!(found("n0 stands at 2.000000001 s, and n1 too"), [3]);
        assert_eq!(found("n0 stands at 2.1 s; c1, 1.5 and c.7 are no operations"), [4]);
        assert!(found("1.5").is_empty());
    }

    #[test]
    fn times_are_read_to_the_nanosecond() {
        let read = |word: &str| time(word).map(Time::as_nanos);
        assert_eq!(read("3.19767364"), Some(3_197_673_640));
        assert_eq!(read("12"), Some(12_000_000_000));
        assert_eq!(["", "n1", "1.2.3", "1.1234567890", "99999999999999"].map(read), [None; 5]);
    }
}
