//! Checkers of the replicated log.
//!
//! They run at every entry of every history, so their memory is dense: vectors by position and by
//! client and sequence number. None allocates but to grow.
//!
//! Of old positions they keep the operation, which a node that restarts delivers again, and forget who said so when.
//! That changes a witness, and no verdict.

use sim_core::checker::{Checker, Proof, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{NodeId, NodeSet, OpId};
use sim_core::obligations::Obligations;
use sim_core::packed::{BLOCK, Pack, PackedVec, Packer, Unpacker};
use sim_core::time::{Duration, Time};

use super::super::operation::{PerOp, Slots, place, rarely, slot};
use super::{Command, Indication};

/// That a node said something about an operation and a position, and when.
#[derive(Clone, Copy, Debug)]
struct Saying {
    node: NodeId,
    at: Time,
    op: OpId,
    position: u64,
    is_delivery: bool,
}

impl std::fmt::Display for Saying {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { node, at, op, position, is_delivery } = self;
        let verb = if *is_delivery { "delivered" } else { "acknowledged" };
        match *node {
            FORGOTTEN => write!(f, "{op} was {verb} at position {position} long before"),
            _ => write!(f, "{node} {verb} {op} at position {position} at {at} s"),
        }
    }
}

/// The node of an old saying, whose time is zero.
const FORGOTTEN: NodeId = NodeId(u32::MAX);

impl Pack for Saying {
    #[inline]
    fn pack(&self, out: &mut Packer) {
        ((self.position, self.is_delivery), self.op).pack(out);
    }

    #[inline]
    fn unpack(from: &mut Unpacker) -> Self {
        let ((position, is_delivery), op) = from.value();
        Self { node: FORGOTTEN, at: Time::ZERO, op, position, is_delivery }
    }
}

/// The delivery that an entry reports, if it reports one.
fn delivery(entry: &Entry<Command, Indication>) -> Option<(Saying, Command)> {
    let Event::Indicated { indication: Indication::Delivered { position, op, command }, .. } =
        entry.event
    else {
        return None;
    };
    let (node, at) = (entry.node, entry.at);
    Some((Saying { node, at, op, position, is_delivery: true }, command))
}

/// The witness against the delivery that an entry reports. It is read again, so that a check that finds nothing
/// need not hold its parts.
#[cold]
#[inline(never)]
fn against(
    entry: &Entry<Command, Indication>,
    words: impl FnOnce(Saying, Command) -> Witness,
) -> Option<Witness> {
    delivery(entry).map(|(saying, command)| words(saying, command))
}

/// The acknowledgement that an entry reports, if it reports one.
fn acknowledgement(entry: &Entry<Command, Indication>) -> Option<Saying> {
    let Event::Indicated { answers, indication: Indication::Acknowledged { position } } =
        entry.event
    else {
        return None;
    };
    let (node, at) = (entry.node, entry.at);
    Some(Saying { node, at, op: answers?, position, is_delivery: false })
}

/// Checks [`AGREEMENT`].
#[derive(Default)]
pub(super) struct Agreement {
    /// The first delivery at each position.
    first: Slots<(Saying, Command)>,
}

impl Checker<Command, Indication> for Agreement {
    #[inline(always)]
    fn observe(&mut self, entry: &Entry<Command, Indication>) -> Option<Witness> {
        let (saying, command) = delivery(entry)?;
        let first = slot(&mut self.first, saying.position as usize);
        let (earlier, agreed) = first.get_or_insert((saying, command));
        if (earlier.op, *agreed) == (saying.op, command) {
            return None;
        }
        against(entry, move |saying, _| {
            let differs = if earlier.op == saying.op { " with another command" } else { "" };
            format!("{saying}, but {earlier}{differs}")
        })
    }
}

/// Checks [`PREFIX_AGREEMENT`].
#[derive(Default)]
pub(super) struct PrefixAgreement {
    /// The last position that each node delivered in this life.
    last: Vec<u64>,
}

impl Checker<Command, Indication> for PrefixAgreement {
    #[inline(always)]
    fn observe(&mut self, entry: &Entry<Command, Indication>) -> Option<Witness> {
        if matches!(entry.event, Event::Booted) {
            *place(&mut self.last, entry.node.index()) = 0;
        }
        let (saying, _) = delivery(entry)?;
        let before = std::mem::replace(place(&mut self.last, entry.node.index()), saying.position);
        if saying.position == before + 1 {
            return None;
        }
        against(entry, move |saying, _| {
            format!("{saying}, but its position before that was {before}")
        })
    }
}

/// Checks [`VALIDITY`].
#[derive(Default)]
pub(super) struct Validity {
    requested: PerOp<Command>,
}

impl Checker<Command, Indication> for Validity {
    #[inline(always)]
    fn observe(&mut self, entry: &Entry<Command, Indication>) -> Option<Witness> {
        // What no node heard, no node can deliver.
        if let Event::Requested { op, request, reached: true } = entry.event {
            self.requested.slot(op).get_or_insert(request);
            return None;
        }
        let (saying, command) = delivery(entry)?;
        match self.requested.read(saying.op) {
            Some(requested) if *requested == command => None,
            Some(_) => against(entry, |saying, _| {
                format!("{saying}, but its client had requested another command")
            }),
            None => against(entry, |saying, _| format!("{saying}, but no client had requested it")),
        }
    }
}

/// Checks [`EXACTLY_ONCE`].
#[derive(Default)]
pub(super) struct ExactlyOnce {
    /// What each node delivered in this life.
    nodes: Vec<PerOp<Delivery>>,
}

/// Where and when a node delivered an operation; of an old one, position 0.
#[derive(Clone, Copy)]
struct Delivery {
    position: u64,
    at: Time,
}

impl Pack for Delivery {
    fn pack(&self, _: &mut Packer) {}

    fn unpack(_: &mut Unpacker) -> Self {
        Self { position: 0, at: Time::ZERO }
    }
}

impl Checker<Command, Indication> for ExactlyOnce {
    #[inline(always)]
    fn observe(&mut self, entry: &Entry<Command, Indication>) -> Option<Witness> {
        if matches!(entry.event, Event::Booted) {
            place(&mut self.nodes, entry.node.index()).forget_all();
        }
        let (saying, _) = delivery(entry)?;
        let delivered = place(&mut self.nodes, entry.node.index());
        let new = Delivery { position: saying.position, at: saying.at };
        let Delivery { position, at } = delivered.slot(saying.op).replace(new)?;
        against(entry, move |saying, _| match (position, at) {
            (0, Time::ZERO) => format!("{saying}, and had delivered it long before"),
            _ => format!("{saying}, and {}", Saying { position, at, ..saying }),
        })
    }
}

/// Checks [`DURABILITY`]: acknowledgements and deliveries must tell one story, both by position
/// and by operation.
#[derive(Default)]
pub(super) struct Durability {
    /// The first delivery at each position.
    delivered: Slots<Saying>,
    /// The first delivery of each operation.
    placed: PerOp<Saying>,
    /// The first acknowledgement of each position.
    acknowledged: Slots<Saying>,
    /// The first acknowledgement of each operation.
    answered: PerOp<Saying>,
    /// Whether an operation was delivered at two positions, or anything else contradicted.
    has_conflict: bool,
}

impl Durability {
    #[inline(never)]
    fn deliver(&mut self, entry: &Entry<Command, Indication>) -> Option<Witness> {
        let (saying, _) = delivery(entry)?;
        let at = saying.position as usize;
        slot(&mut self.delivered, at).get_or_insert(saying);
        let placed = self.placed.slot(saying.op).get_or_insert(saying);
        self.has_conflict |= placed.position != saying.position;
        let here = self.acknowledged.read(at).and_then(Option::as_ref);
        contradiction(&saying, here, self.answered.read(saying.op), &mut self.has_conflict)
    }

    #[inline(never)]
    fn acknowledge(&mut self, saying: Saying) -> Option<Witness> {
        let at = saying.position as usize;
        let here = &*slot(&mut self.acknowledged, at).get_or_insert(saying);
        let answered = &*self.answered.slot(saying.op).get_or_insert(saying);
        let placed = self.placed.get(saying.op);
        let elsewhere = placed.filter(|placed| placed.position != saying.position);
        let delivered = self.delivered.get(at).and_then(Option::as_ref);
        let (here, there) = (delivered.or(Some(here)), elsewhere.or(Some(answered)));
        contradiction(&saying, here, there, &mut self.has_conflict)
    }
}

/// Holds a saying against an earlier one about its position, and one about its operation.
#[inline(always)]
fn contradiction(
    saying: &Saying,
    here: Option<&Saying>,
    there: Option<&Saying>,
    has_conflict: &mut bool,
) -> Option<Witness> {
    let other = here
        .filter(|other| other.op != saying.op)
        .or_else(|| there.filter(|other| other.position != saying.position))?;
    *has_conflict = true;
    rarely(move || Some(format!("{saying}, but {other}")))
}

impl Checker<Command, Indication> for Durability {
    #[inline(always)]
    fn observe(&mut self, entry: &Entry<Command, Indication>) -> Option<Witness> {
        let Some((saying, _)) = delivery(entry) else {
            return self.acknowledge(acknowledgement(entry)?);
        };
        match self.delivered.read(saying.position as usize) {
            // Each acknowledgement was held against the first delivery, so one like it shows nothing new.
            Some(Some(first)) if first.op == saying.op && !self.has_conflict => None,
            _ => self.deliver(entry),
        }
    }

    fn is_tested_by(&self, entry: &Entry<Command, Indication>) -> bool {
        acknowledgement(entry).is_some()
    }

    /// An entry that is gone is missed only when another one takes its position.
    fn proof(&self) -> Proof {
        Proof::LastAnswer
    }
}

/// How far a node got in this life.
#[derive(Clone, Copy, Debug, Default)]
struct Reached {
    position: u64,
    /// When it delivered this, or started.
    at: Time,
}

/// Checks [`TOTALITY`].
#[derive(Default)]
pub(super) struct Totality {
    nodes: Vec<Reached>,
    /// The first delivery at each position, from 1.
    first: PackedVec<Saying>,
    now: Time,
}

impl Totality {
    /// A run does not wait for a node that is less behind than this: it ends when its clients are
    /// answered, and the others hear of the last entries only with the next heartbeat.
    const USUAL_LAG: Duration = Duration::from_secs(2);

    /// The first position that a node lacks, and since when it lacks it without getting any further.
    fn lacks(&self, node: NodeId) -> Option<(Saying, Time)> {
        let reached = self.nodes.get(node.index()).copied().unwrap_or_default();
        let next = self.first.get(reached.position as usize)?;
        Some((*next, next.at.max(reached.at)))
    }

    /// Keeps since when each node lacks a position, before the time of that position is forgotten.
    #[cold]
    fn note_lags(&mut self) {
        for node in 0..self.nodes.len() {
            if let Some((_, since)) = self.lacks(NodeId(node as u32)) {
                self.nodes[node].at = since;
            }
        }
    }
}

impl Checker<Command, Indication> for Totality {
    #[inline(always)]
    fn observe(&mut self, entry: &Entry<Command, Indication>) -> Option<Witness> {
        self.now = entry.at;
        if matches!(entry.event, Event::Booted) {
            *place(&mut self.nodes, entry.node.index()) = Reached { position: 0, at: entry.at };
        }
        let (saying, _) = delivery(entry)?;
        let Saying { node, at, position, .. } = saying;
        *place(&mut self.nodes, node.index()) = Reached { position, at };
        // A gap is a breach of another property.
        if position == self.first.len() as u64 + 1 {
            self.first.push(saying);
            if position.is_multiple_of(BLOCK as u64) {
                self.note_lags();
            }
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        obligations.fulfilled(self.nodes.iter().map(|reached| reached.position).sum());
        let at = obligations.now();
        for node in obligations.owing().clone().iter() {
            if let Some((first, since)) = self.lacks(node) {
                obligations.owed(node, since, || {
                    format!(
                        "{first}, but {node} has delivered nothing more from {since} s to {at} s"
                    )
                });
            }
        }
        true
    }

    fn is_settled(&self, core: &NodeSet) -> bool {
        let lag =
            |node| self.lacks(node).map_or(Duration::ZERO, |(_, since)| self.now.since(since));
        core.iter().all(|node| lag(node) < Self::USUAL_LAG)
    }
}

#[cfg(test)]
mod tests {
    use sim_core::checker::End;
    use sim_core::checker_set::CheckerSet as _;
    use sim_core::id::{ClientId, NodeSet};
    use sim_core::rng::{Random as _, Stream, Streams};

    use super::super::super::bench::{Bench, Found, end, second};
    use super::super::*;
    use super::*;

    const fn op(client: u32, sequence: u32) -> OpId {
        OpId { client: ClientId(client), sequence }
    }

    /// The command that the client gave to the operation.
    fn command(op: OpId) -> Command {
        Command(u64::from(op.client.0) << 32 | u64::from(op.sequence))
    }

    fn requested(op: OpId) -> Event<Command, Indication> {
        Event::Requested { op, request: command(op), reached: true }
    }

    fn delivered(position: u64, op: OpId) -> Event<Command, Indication> {
        let command = command(op);
        Event::Indicated {
            answers: None,
            indication: Indication::Delivered { position, op, command },
        }
    }

    fn acknowledged(position: u64, op: OpId) -> Event<Command, Indication> {
        Event::Indicated { answers: Some(op), indication: Indication::Acknowledged { position } }
    }

    /// What the checkers say of a history, an event each second; nodes boot at need.
    fn check(history: &[(u32, Event<Command, Indication>)], end: &End) -> Found {
        let history = history.iter().cloned();
        Bench::<Log>::after(history.map(|(node, event)| (node, 0, event))).conclude(end)
    }

    #[track_caller]
    fn rejects(history: &[(u32, Event<Command, Indication>)], expected: &[(&str, &str)]) {
        let found = check(history, &end(0, None, &[]));
        let found: Vec<_> = found.iter().map(|(name, witness)| (*name, witness.as_str())).collect();
        assert_eq!(found, expected);
    }

    const A: OpId = op(0, 0);
    const B: OpId = op(1, 5);

    /// Short histories in which few operations meet at few positions.
    fn histories() -> impl Iterator<Item = Vec<Entry<Command, Indication>>> {
        let mut draw = Streams::new(7).key(Stream::Nodes).member(0);
        let entry = move |at| {
            let position = 1 + draw.below(3);
            let op = op(0, (position + draw.below(8) / 7) as u32);
            let event = match draw.below(8) {
                0 => Event::Booted,
                1 => requested(op),
                2 | 3 => acknowledged(position, op),
                _ => delivered(position, op),
            };
            Entry { at: second(at), node: NodeId(draw.below(3) as u32), incarnation: 0, event }
        };
        let mut entries = (0..).map(entry);
        (0..2_000).map(move |_| entries.by_ref().take(12).collect())
    }

    #[test]
    fn the_chain_of_checkers_finds_what_their_list_finds_whichever_are_promised() {
        for (history, chosen) in histories().zip((0..128).cycle()) {
            let names = Log::PROPERTIES.iter().enumerate().filter(|(at, _)| chosen >> at & 1 == 1);
            let promise = Promise(names.map(|(_, name)| *name).collect());
            let cluster = Cluster { n: 3 };
            let (mut chain, mut list) = (
                Log::checkers(&Default::default(), cluster, &promise),
                Log::properties(cluster, &promise),
            );
            assert!(chain.names().iter().map(|(name, _)| name).eq(&promise.0));
            assert_eq!(chain.names(), list.names());
            let mut found = [Vec::new(), Vec::new()];
            for entry in &history {
                chain.observe(entry, &mut found[0]);
                list.observe(entry, &mut found[1]);
            }
            // A run keeps the first witness of each property, so the chain looks for no second one.
            let mut seen = std::collections::BTreeSet::new();
            found[1].retain(|(number, _)| seen.insert(*number));
            assert_eq!(found[0], found[1]);
            let end = end(100_000, Some(0), &[0, 1, 2]);
            for number in 0..list.len() {
                assert_eq!(chain.checker(number).proof(), list.checker(number).proof());
                assert_eq!(
                    chain.checker_mut(number).conclude(&end),
                    list.checker_mut(number).conclude(&end)
                );
            }
        }
    }

    /// Enough operations after those of `histories` that these are packed.
    fn many_more() -> impl Iterator<Item = Entry<Command, Indication>> {
        (10..17 * BLOCK as u32).flat_map(|number| {
            let (position, op) = (u64::from(number), op(0, number));
            let events = [requested(op), acknowledged(position, op)].map(|event| (0, event));
            let deliveries = (0..3).map(move |node| (node, delivered(position, op)));
            let entry =
                |(node, event)| Entry { at: second(0), node: NodeId(node), incarnation: 0, event };
            events.into_iter().chain(deliveries).map(entry)
        })
    }

    #[test]
    fn what_is_forgotten_of_old_operations_changes_no_verdict() {
        fn compare<C: Checker<Command, Indication> + Default>() {
            let names_old_events = !std::any::type_name::<C>().ends_with("Validity");
            let mut of_forgotten = 0;
            for (tried, history) in histories().take(60).enumerate() {
                // The sample ends once a witness has named something forgotten, if any can.
                let is_enough = tried >= 2 && (of_forgotten > 0 || !names_old_events);
                if is_enough && !sampling::is_whole_range() {
                    break;
                }
                let (mut short, mut long) = (C::default(), C::default());
                for (number, entry) in history.iter().enumerate() {
                    if number == 6 {
                        many_more().for_each(|entry| drop(long.observe(&entry)));
                    }
                    let found = [short.observe(entry), long.observe(entry)];
                    assert_eq!(found[0].is_some(), found[1].is_some(), "{history:?}");
                    of_forgotten += usize::from(found[0] != found[1]);
                }
            }
            assert_eq!(of_forgotten > 0, names_old_events, "{}", std::any::type_name::<C>());
        }
        compare::<Agreement>();
        compare::<Validity>();
        compare::<ExactlyOnce>();
        compare::<Durability>();
    }

    #[test]
    fn a_node_lacks_a_forgotten_position_since_its_first_delivery() {
        let mut totality = Totality::default();
        let mut see = |at, node, position| {
            let event = delivered(position, op(0, position as u32));
            totality.observe(&Entry { at: second(at), node: NodeId(node), incarnation: 0, event });
        };
        see(1, 1, 1);
        (1..40_000).for_each(|position| see(position * 7, 0, position));
        let (lacked, since) = totality.lacks(NodeId(1)).unwrap();
        assert_eq!((lacked.node, lacked.position, since), (FORGOTTEN, 2, second(14)));
    }

    #[test]
    fn durability_skips_only_deliveries_that_show_nothing() {
        let mut violations = 0;
        for history in histories() {
            let (mut quick, mut thorough) = (Durability::default(), Durability::default());
            thorough.has_conflict = true;
            for entry in &history {
                let found = thorough.observe(entry);
                assert_eq!(quick.observe(entry), found, "{history:?}");
                violations += u32::from(found.is_some());
            }
        }
        assert!(violations > 500, "{violations}");
    }

    #[test]
    fn a_history_of_three_nodes_with_a_retry_and_a_reboot_is_accepted() {
        let history = [
            (0, requested(A)),
            (1, requested(B)),
            (2, requested(A)),
            (0, delivered(1, B)),
            (0, acknowledged(1, B)),
            (1, delivered(1, B)),
            (0, delivered(2, A)),
            (2, acknowledged(2, A)),
            (0, Event::Crashed),
            (0, Event::Booted),
            (0, delivered(1, B)),
            (0, delivered(2, A)),
            (0, acknowledged(2, A)),
        ];
        assert_eq!(check(&history, &end(1_000, Some(0), &[0])), []);
    }

    #[test]
    fn two_operations_at_one_position_break_agreement_across_nodes_and_lives() {
        for (second, events) in [(1, vec![]), (0, vec![(0, Event::Crashed), (0, Event::Booted)])] {
            let mut history = vec![(0, requested(A)), (0, requested(B)), (0, delivered(1, A))];
            history.extend(events);
            history.push((second, delivered(1, B)));
            let found = check(&history, &end(0, None, &[]));
            let at = history.len() - 1;
            let witness = format!(
                "n{second} delivered c1.5 at position 1 at {at} s, \
                 but n0 delivered c0.0 at position 1 at 2 s"
            );
            assert_eq!(found, [(AGREEMENT, witness)]);
        }
    }

    #[test]
    fn a_gap_and_a_repeat_break_prefix_agreement() {
        rejects(
            &[(0, requested(A)), (0, delivered(2, A))],
            &[(
                PREFIX_AGREEMENT,
                "n0 delivered c0.0 at position 2 at 1 s, but its position before that was 0",
            )],
        );
        let repeat = [(0, requested(A)), (0, delivered(1, A)), (0, delivered(1, A))];
        let found = check(&repeat, &end(0, None, &[]));
        assert!(found.iter().any(|(name, _)| *name == PREFIX_AGREEMENT), "{found:?}");
    }

    #[test]
    fn what_nobody_requested_breaks_validity() {
        rejects(
            &[(0, delivered(1, A))],
            &[(VALIDITY, "n0 delivered c0.0 at position 1 at 0 s, but no client had requested it")],
        );
        let other = Event::Requested { op: A, request: Command(9), reached: true };
        rejects(
            &[(1, other), (0, delivered(1, A))],
            &[(
                VALIDITY,
                "n0 delivered c0.0 at position 1 at 1 s, but its client had requested another command",
            )],
        );
    }

    #[test]
    fn a_second_delivery_in_one_life_breaks_exactly_once() {
        rejects(
            &[(0, requested(A)), (0, delivered(1, A)), (0, delivered(2, A))],
            &[(
                EXACTLY_ONCE,
                "n0 delivered c0.0 at position 2 at 2 s, \
                 and n0 delivered c0.0 at position 1 at 1 s",
            )],
        );
    }

    #[test]
    fn a_delivery_against_an_acknowledgement_breaks_durability_in_either_order() {
        rejects(
            &[(0, requested(A)), (0, requested(B)), (0, acknowledged(1, A)), (1, delivered(1, B))],
            &[(
                DURABILITY,
                "n1 delivered c1.5 at position 1 at 3 s, \
                 but n0 acknowledged c0.0 at position 1 at 2 s",
            )],
        );
        rejects(
            &[(0, requested(A)), (0, requested(B)), (1, delivered(1, B)), (0, acknowledged(1, A))],
            &[(
                DURABILITY,
                "n0 acknowledged c0.0 at position 1 at 3 s, \
                 but n1 delivered c1.5 at position 1 at 2 s",
            )],
        );
    }

    #[test]
    fn an_operation_acknowledged_at_two_positions_or_with_another_breaks_durability() {
        let moved = "n1 acknowledged c0.0 at position 2 at 2 s, \
                     but n0 acknowledged c0.0 at position 1 at 1 s";
        rejects(
            &[(0, requested(A)), (0, acknowledged(1, A)), (1, acknowledged(2, A))],
            &[(DURABILITY, moved)],
        );
        let shared = "n1 acknowledged c1.5 at position 1 at 3 s, \
                      but n0 acknowledged c0.0 at position 1 at 2 s";
        rejects(
            &[
                (0, requested(A)),
                (0, requested(B)),
                (0, acknowledged(1, A)),
                (1, acknowledged(1, B)),
            ],
            &[(DURABILITY, shared)],
        );
    }

    #[test]
    fn who_gets_no_further_than_the_others_breaks_totality() {
        let history = [
            (0, requested(A)),
            (0, requested(B)),
            (0, delivered(1, A)),
            (1, delivered(1, A)),
            (0, delivered(2, B)),
            (0, acknowledged(1, A)),
            (0, acknowledged(2, B)),
        ];
        let witness = "n0 delivered c1.5 at position 2 at 4 s, but n1 has delivered nothing more \
                       from 4 s to 14 s";
        assert_eq!(check(&history, &end(14, Some(0), &[0, 1])), [(TOTALITY, witness.to_owned())]);
        // It still has time, or cannot be reached, or has just started and reads its log again.
        let reboot = [(1, Event::Crashed), (1, Event::Booted), (1, delivered(1, A))];
        let restarted = [&history[..], &reboot].concat();
        for (history, core) in [(&history[..], &[0][..]), (&restarted, &[0, 1])] {
            assert_eq!(check(history, &end(14, Some(0), core)), []);
        }
        assert_eq!(check(&history, &end(13, Some(0), &[0, 1])), []);
    }

    #[test]
    fn only_what_is_overdue_at_the_core_breaks_termination() {
        let history =
            [(0, requested(A)), (1, requested(A)), (1, requested(B)), (1, acknowledged(1, B))];
        let witness = "c0.0, first requested at 0 s and last at n1, was not acknowledged by \
                       30 s (operations overdue: 1)";
        let found = check(&history, &end(30, Some(20), &[1]));
        assert_eq!(found, [(TERMINATION, witness.to_owned())]);
        for lenient in [end(29, Some(20), &[1]), end(30, None, &[1]), end(30, Some(20), &[0, 2])] {
            assert_eq!(check(&history, &lenient), []);
        }
    }

    #[test]
    fn who_goes_on_is_late_and_who_passes_an_operation_over_owes_it() {
        let asked = |sequence| (1, requested(op(1, sequence)));
        let done = |sequence| (1, acknowledged(u64::from(sequence) + 1, op(1, sequence)));
        let last_answer = |at: usize, sequence| {
            let mut history = vec![asked(0), asked(1), asked(2)];
            history.resize(at, (2, Event::Booted));
            history.push(done(sequence));
            check(&history, &end(30, Some(0), &[1]))
        };
        // Patience is 10 s: the last answer came at 21 s, then at 20 s.
        assert_eq!(last_answer(21, 0), []);
        assert_eq!(last_answer(20, 0).len(), 1);
        // What was asked for 10 s after the others was answered in their place.
        let passed_over = |later: usize| {
            let mut history = vec![asked(0)];
            history.resize(later, (2, Event::Booted));
            history.push(asked(1));
            history.resize(25, (2, Event::Booted));
            history.push(done(1));
            check(&history, &end(30, Some(0), &[1]))
        };
        assert_eq!(passed_over(9), []);
        assert_eq!(passed_over(10).len(), 1);
    }

    #[test]
    fn a_run_is_settled_when_every_request_was_acknowledged() {
        let mut checker = Termination::<Log>::default();
        let mut see = |event| {
            let entry = Entry { at: Time::ZERO, node: NodeId(0), incarnation: 0, event };
            assert_eq!(checker.observe(&entry), None);
            checker.is_settled(&NodeSet::EMPTY)
        };
        let seen =
            [requested(A), requested(A), acknowledged(1, A), acknowledged(1, A), requested(B)];
        assert_eq!(seen.map(&mut see), [false, false, true, true, false]);
    }

    #[test]
    fn only_what_is_promised_is_judged() {
        let some = Promise(vec![AGREEMENT, TERMINATION]);
        let names: Vec<_> =
            Log::properties(Cluster { n: 1 }, &some).iter().map(|property| property.name).collect();
        assert_eq!(names, [AGREEMENT, TERMINATION]);
    }
}
