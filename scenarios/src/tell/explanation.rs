//! Explains a safety violation by difference: the steps that changed a node's state, up to the violating one.
//!
//! The last messages before a violation are mostly heartbeats. What shows a faulty rule is an input together with the
//! fields that it changed, so the run is repeated with the state of each node after each event.

mod record;
mod lines;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sim_core::detail::Detail;
use sim_core::outcome::ViolationEvent;
use sim_core::trace::{Step, StepKind};

pub(crate) use self::lines::lines;
#[cfg(feature = "command-line")]
pub(crate) use self::lines::{describe, short_lines};
pub(crate) use self::record::Record;
use super::change::Change;
use super::export::past::causal_past;
use super::export::witness;
use super::export::witness::variant;

/// The most moments of a story, unless the violation cites more.
const MOST_MOMENTS: usize = 30;

/// Of a longer list of faults, restarts and elections, the earlier ones rank like other moments.
const MOST_TURNS: usize = 16;

/// The same input with the same changed fields is periodic from so many times on.
const PERIODIC: usize = 4;

/// One input of a node with all that it led to, or one step of the environment.
pub(crate) struct Moment<'a> {
    /// The place of its first step.
    place: usize,
    pub(crate) steps: &'a [Step],
    pub(crate) changes: &'a [Change],
    pub(crate) rank: Rank,
    /// How many moments right before it had no room.
    pub(crate) left_out: usize,
}

/// Why a moment would be shown, from the weakest reason to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// It did nothing, or repeats.
    Folded,
    /// It cannot have caused the violation.
    Concurrent,
    /// It only sent or lost a message.
    Traffic,
    Change,
    /// A request, an answer or a protocol event.
    Milestone,
    /// A fault, a restart or an election.
    Turn,
    Cited,
    Violating,
}

pub(crate) struct Explanation<'a> {
    pub(crate) moments: Vec<Moment<'a>>,
    /// The kinds of input that were folded, the most frequent first.
    pub(crate) folded: Vec<&'a str>,
}

impl Moment<'_> {
    const fn first(&self) -> &Step {
        &self.steps[0]
    }

    fn has(&self, kinds: &[StepKind]) -> bool {
        self.steps.iter().any(|step| kinds.contains(&step.kind))
    }

    fn own_rank(&self) -> Rank {
        let is_turn = |step: &Step| match step.detail {
            Detail::Boot => step.event > 0,
            Detail::Gst => false,
            _ => step.kind == StepKind::Fault || step.term_led().is_some() || step.loses_records(),
        };
        if self.steps.iter().any(is_turn) {
            Rank::Turn
        } else if self.first().event == 0 {
            Rank::Folded
        } else if self.has(&[
            StepKind::Request,
            StepKind::Indicate,
            StepKind::Landmark,
            StepKind::Alter,
        ]) {
            Rank::Milestone
        } else if !self.changes.is_empty() {
            Rank::Change
        } else if self.has(&[StepKind::Send, StepKind::Lose]) {
            Rank::Traffic
        } else {
            Rank::Folded
        }
    }
}

impl<'a> Explanation<'a> {
    pub(crate) fn of(record: &'a Record, violation: &ViolationEvent) -> Self {
        let steps = &record.steps[..];
        let cited = witness::named(steps, &violation.witness);
        let mut moments = moments_of(record);

        for moment in &mut moments {
            let is_cited =
                cited.range(moment.place..moment.place + moment.steps.len()).next().is_some();
            // A cited time stands for all steps of its instant, of which the idle ones are not meant.
            let rank = moment.own_rank();
            moment.rank = if is_cited && rank > Rank::Traffic { Rank::Cited } else { rank };
        }

        if let Some(last) = moments.last_mut()
            && record.ends_with_violation
        {
            last.rank = Rank::Violating;
        }

        fold_periodic(&mut moments);
        demote_unrelated(&mut moments, steps);
        Self::chosen_from(moments)
    }

    fn chosen_from(mut moments: Vec<Moment<'a>>) -> Self {
        let mut folded: BTreeMap<&str, usize> = BTreeMap::new();
        for moment in moments.extract_if(.., |moment| moment.rank == Rank::Folded) {
            if moment.has(&[StepKind::Deliver, StepKind::Timer]) {
                *folded.entry(variant(moment.steps[0].value_text())).or_default() += 1;
            }
        }
        let mut folded = Vec::from_iter(folded);
        folded.sort_by_key(|(_, count)| Reverse(*count));
        let folded = folded.into_iter().map(|(kind, _)| kind).collect();

        // Among equals, the later moment is nearer to the violation.
        moments.sort_by_key(|moment| Reverse((moment.rank, moment.place)));
        let room = MOST_MOMENTS.max(moments.partition_point(|moment| moment.rank >= Rank::Turn));
        let others = moments.split_off(room.min(moments.len()));
        moments.sort_by_key(|moment| moment.place);
        for other in others {
            let next = moments.partition_point(|moment| moment.place < other.place);
            if let Some(next) = moments.get_mut(next) {
                next.left_out += 1;
            }
        }
        Self { moments, folded }
    }
}

fn moments_of(Record { steps, calls, .. }: &Record) -> Vec<Moment<'_>> {
    let mut moments: Vec<Moment<'_>> = Vec::new();
    for (place, step) in steps.iter().enumerate() {
        // What the network does to a message belongs to the moment that sent it.
        let continues = |first: &Step| {
            first.event == step.event
                && first.node.is_some()
                && (step.node == first.node || step.node.is_none() && step.ends.is_some())
        };
        match moments.last_mut() {
            Some(last) if continues(last.first()) && !calls.contains_key(&place) => {
                last.steps = &steps[last.place..=place];
            }
            _ => moments.push(Moment {
                place,
                steps: &steps[place..=place],
                changes: calls.get(&place).map_or(&[], Vec::as_slice),
                rank: Rank::Folded,
                left_out: 0,
            }),
        }
    }
    moments
}

fn fold_periodic(moments: &mut [Moment<'_>]) {
    let mut by_shape: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (place, moment) in moments.iter().enumerate() {
        if moment.rank < Rank::Milestone {
            let first = moment.first();
            let paths = Vec::from_iter(moment.changes.iter().map(|change| &change.path));
            let shape =
                (first.node, first.ends.map(|ends| ends.from), variant(first.value_text()), paths);
            by_shape.entry(shape).or_default().push(place);
        }
    }

    let periodic = Vec::from_iter(by_shape.into_values().filter(|places| places.len() >= PERIODIC));
    for places in periodic {
        for &place in &places {
            // The last time shows where a counter has got to, if the story has room for it.
            let is_kept = Some(&place) == places.last() && !moments[place].changes.is_empty();
            moments[place].rank = if is_kept { Rank::Concurrent } else { Rank::Folded };
        }
    }
}

/// Lowers the rank of what did not happen before any cited moment, and of the early ones among very many turns.
fn demote_unrelated(moments: &mut [Moment<'_>], steps: &[Step]) {
    // A node's last moment has all its earlier ones in its past.
    let mut roots = BTreeMap::new();
    for moment in moments.iter().filter(|moment| moment.rank >= Rank::Cited) {
        roots.insert(moment.first().node, moment.first().event);
    }
    let past = BTreeSet::from_iter(
        roots.into_values().take(MOST_TURNS).flat_map(|event| causal_past(steps, event)),
    );

    let mut turns = 0;
    for moment in moments.iter_mut().rev() {
        turns += usize::from(moment.rank == Rank::Turn);
        moment.rank = match moment.rank {
            Rank::Turn if turns > MOST_TURNS => Rank::Milestone,
            // A milestone keeps its rank: two nodes may decide differently just because neither heard of the other.
            Rank::Traffic | Rank::Change if !past.contains(&moment.place) => Rank::Concurrent,
            rank => rank,
        };
    }
}
