//! The operations of a storm of machines. Each episode gets a stretch of load that can show its harm.
//!
//! An even mix hides bugs. A client that waits for its write at a deposed leader reads nothing there, a steady flow of
//! writes tells that leader of its successor, and requests at random hosts seldom meet at one.

use sim_core::id::NodeId;
use sim_core::time::Duration;
use sim_core::workload::GivenOperation;

use super::dice::{Dice, part};

/// A write is read back at up to so many hosts.
const READS_OF_A_WRITE: usize = 2;

/// The time of an episode, with the rest after it.
pub(super) struct Stretch {
    pub(super) start: Duration,
    pub(super) end: Duration,
    pub(super) need: Need,
}

/// What an episode needs of its load.
#[derive(Clone, Copy)]
pub(super) enum Need {
    Any,
    /// Nodes may disagree, so each is asked.
    Reads,
    /// Logs have to grow within this time.
    Writes(Duration),
    /// The same, and each client reads once at the end.
    WritesThenReads(Duration),
    /// Requests have to meet at one host, once.
    Burst,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Pattern {
    /// Any operation by any client.
    Mixed,
    Writes,
    /// Half of the clients only read, so each host is read from while writes hang.
    Readers,
    /// A client writes, and at once reads that key at the other hosts. The shortest staleness then shows.
    ReadBack,
    /// All clients ask one host at once, several times.
    Bursts,
}

/// Who makes the operations.
pub(super) struct Clients {
    pub(super) count: u32,
    /// The hosts that an operation may name. Without any, each client chooses.
    pub(super) hosts: Vec<NodeId>,
}

impl Clients {
    /// About `size` operations for each of these stretches, in the order of their times.
    pub(super) fn operations(
        &self,
        all: &[Stretch],
        size: u64,
        dice: &mut Dice,
    ) -> Vec<GivenOperation> {
        let mut operations = Vec::new();
        for &Stretch { start, end, need } in all {
            let (span, count) = (end.saturating_sub(start), size / 2 + dice.below(size));
            let pattern = match need {
                Need::Burst => Pattern::Bursts,
                _ if dice.one_in(6) => Pattern::Bursts,
                Need::Any => dice.pick(&[Pattern::Mixed, Pattern::Mixed, Pattern::ReadBack]),
                Need::Reads => dice.pick(&[
                    Pattern::Mixed,
                    Pattern::Readers,
                    Pattern::ReadBack,
                    Pattern::ReadBack,
                ]),
                Need::Writes(_) | Need::WritesThenReads(_) => Pattern::Writes,
            };
            // In an idle gap all logs stay alike, so that any node can be elected.
            let gap = if dice.one_in(3) { part(span, 4) } else { Duration::ZERO };
            operations.extend(match need {
                // A node that has missed little catches up in another way than one that has missed much.
                Need::Writes(within) => {
                    let count = dice.pick(&[count.div_ceil(3), count + size]);
                    self.stretch(pattern, [start, within], count, dice)
                }
                Need::WritesThenReads(within) => {
                    let mut all = self.stretch(pattern, [start, within], count, dice);
                    for client in 0..self.count {
                        let seed = dice.below(1 << 20);
                        all.push(operation(end, client, self.host_of(client), "read", seed));
                    }
                    all
                }
                Need::Burst => {
                    self.stretch(pattern, [start, span], size.min(self.count.into()), dice)
                }
                _ if pattern == Pattern::ReadBack => self.read_backs([start, span], count, dice),
                _ => self.stretch(pattern, [start + gap, span.saturating_sub(gap)], count, dice),
            });
        }
        operations.sort_by_key(|operation| operation.at);
        operations
    }

    fn stretch(
        &self,
        pattern: Pattern,
        [start, span]: [Duration; 2],
        count: u64,
        dice: &mut Dice,
    ) -> Vec<GivenOperation> {
        // A client that keeps to its host stays with one side of a partition, and is not held up by the other.
        let keeps_host = pattern != Pattern::Mixed || dice.one_in(2);
        let chosen = dice.below(self.count.into()) as u32;

        let (mut operations, mut at, mut seed) = (Vec::new(), start, 0);
        for place in 0..count as u32 {
            let client = match pattern {
                Pattern::Bursts => place % self.count,
                _ => dice.below(self.count.into()) as u32,
            };
            let is_within_burst = pattern == Pattern::Bursts && client > 0;
            if !is_within_burst {
                at = start + dice.within(span);
            }
            // A closure draws its host from the seed, so the operations of a burst share theirs.
            if !is_within_burst || !self.hosts.is_empty() {
                seed = dice.below(1 << 20);
            }

            let host = match pattern {
                Pattern::Bursts => self.host_of(chosen),
                _ if keeps_host => self.host_of(client),
                _ => dice.some(&self.hosts, 1).pop(),
            };
            let action = match pattern {
                Pattern::Mixed | Pattern::Bursts => "request",
                Pattern::Readers if client >= self.count.div_ceil(2) => "read",
                _ => "write",
            };
            operations.push(operation(at, client, host, action, seed));
        }
        operations
    }

    /// The first write comes at the start, so that the episode's faults meet it on its way.
    fn read_backs(
        &self,
        [start, span]: [Duration; 2],
        count: u64,
        dice: &mut Dice,
    ) -> Vec<GivenOperation> {
        // Writes at a single host leave the logs alike while that one is cut off.
        let only_writer = if dice.one_in(4) { None } else { dice.some(&self.hosts, 1).pop() };
        let (mut operations, mut at) = (Vec::new(), start);
        let mut client = dice.below(self.count.into()) as u32;
        while (operations.len() as u64) < count {
            let writer = only_writer.or(dice.some(&self.hosts, 1).pop());
            let seed = dice.below(1 << 20);
            operations.push(operation(at, client, writer, "write", seed));

            let mut readers = Vec::from_iter(self.hosts.iter().map(|host| Some(*host)));
            readers.retain(|host| *host != writer);
            if readers.is_empty() {
                readers.push(writer);
            }
            for reader in dice.some(&readers, READS_OF_A_WRITE) {
                // A closure draws its host from the seed, and would ask the same again.
                let seed = if reader.is_some() { seed } else { dice.below(1 << 20) };
                operations.push(operation(at, client, reader, "read", seed));
            }
            (at, client) = (start + dice.within(span), (client + 1) % self.count);
        }
        operations
    }

    fn host_of(&self, client: u32) -> Option<NodeId> {
        Some(self.hosts[(client as usize).checked_rem(self.hosts.len())?])
    }
}

/// A client makes its operations one after another, also those that have the same time.
fn operation(
    at: Duration,
    client: u32,
    host: Option<NodeId>,
    action: &str,
    seed: u64,
) -> GivenOperation {
    GivenOperation {
        at: Duration::from_micros(at.as_nanos() / 100_000 * 100),
        client: Some(client),
        node: host,
        action: action.to_owned(),
        value: Some(seed as i64),
        ..GivenOperation::default()
    }
}
