//! Messages that wait under the fault `bandwidth`, and that go on at the normal rate when it ends.
//!
//! The arrival of such a message is planned as if the fault stayed. Nothing can be taken back from the event queue, so
//! its entry only names the message, and is void if the end of the fault has planned an earlier one.

use std::collections::BTreeMap;

use super::link_faults::Parcel;
use super::{Caused, Occurrence, World};
use crate::kernel::network::Throttle;
use crate::values::id::NodeId;
use crate::values::time::Time;

struct Waiting {
    parcel: Parcel,
    throttle: Throttle,
    arrives: Time,
}

/// The messages on throttled links, numbered in the order of sending.
#[derive(Default)]
pub(super) struct Throttled {
    waiting: BTreeMap<u64, Waiting>,
    next: u64,
}

impl Throttled {
    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }
}

impl World<'_> {
    pub(super) fn throttle(&mut self, parcel: Parcel, throttle: Throttle, arrives: Time) {
        let number = self.throttled.next;
        self.throttled.next += 1;
        self.throttled.waiting.insert(number, Waiting { parcel, throttle, arrives });
        self.plan_throttled(number);
    }

    fn plan_throttled(&mut self, number: u64) {
        let Waiting { parcel, arrives, .. } = self.throttled.waiting[&number];
        if arrives <= self.last {
            let occurrence = Occurrence::Throttled { number, node: parcel.receiving_node() };
            self.queue.deliver(arrives, Caused { cause: parcel.sent, occurrence });
        }
    }

    #[inline(never)]
    pub(super) fn arrive_throttled(&mut self, number: u64) {
        let Some(Waiting { parcel, .. }) = self.throttled.waiting.remove(&number) else { return };
        match self.arrival_of(parcel).occurrence {
            Occurrence::Arrive { from, to, message } => self.arrive(from, to, message),
            Occurrence::Carried { letter } => self.carried(letter),
            _ => unreachable!("a parcel is a message or a letter"),
        }
    }

    /// A strike has ended, so the bytes that its queues still hold leave now.
    pub(super) fn end_throttle(&mut self, strike: usize) {
        let mut last_arrivals: BTreeMap<(NodeId, NodeId), Time> = BTreeMap::new();
        let mut earlier = Vec::new();
        for (&number, Waiting { parcel, throttle, arrives }) in &mut self.throttled.waiting {
            let mut at = throttle.arrival_without(strike, self.now).min(*arrives);
            if self.network.fifo {
                let first = throttle.behind.min(*arrives);
                let last = last_arrivals.entry((parcel.from, parcel.to)).or_insert(first);
                at = at.max(*last).min(*arrives);
                (throttle.behind, *last) = (*last, at);
            }
            if at < *arrives {
                *arrives = at;
                earlier.push(number);
            }
        }

        for number in earlier {
            let Parcel { from, to, .. } = self.throttled.waiting[&number].parcel;
            if let Some(last) = last_arrivals.get(&(from, to)) {
                self.network.set_last_arrival(from, to, *last);
            }
            self.plan_throttled(number);
        }
    }
}
