//! Checks how old the answers to reads are that may be outdated.

use sim_core::checker::{Checker, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::OpId;
use sim_core::map::SortedMap;
use sim_core::time::{Duration, Time};

use super::super::operation::PerOp;
use super::{Indication, Request, Response, Shown, Value};

/// A write that was acknowledged.
#[derive(Clone, Copy, Debug)]
struct Write {
    op: OpId,
    invoked: Time,
    acknowledged: Time,
}

/// Checks [`super::BOUNDED_STALENESS`]: a read finds no value that another write had replaced so long before
/// the read began. After Golab, Li and Shah, "Analyzing Consistency Properties for Fun and Profit" (PODC
/// 2011), where the time by which a read must be set back is its staleness.
#[derive(Default)]
pub(super) struct BoundedStaleness {
    /// What was asked, when, and when it was first answered.
    asked: PerOp<((Request, Time), Option<Time>)>,
    /// By key, in the order of the acknowledgements.
    writes: SortedMap<u32, Vec<Write>>,
}

impl BoundedStaleness {
    /// The first write that replaced `found` so long before `invoked`.
    fn missed(
        &self,
        key: u32,
        found: Option<Value>,
        invoked: Time,
        staleness: Duration,
    ) -> Option<Write> {
        // What nobody has acknowledged yet cannot have been replaced.
        let since = match found {
            Some(value) => Some(self.asked.get(value.0)?.1?),
            None => None,
        };
        let later = self.writes.get(&key)?.iter().rev();
        let later = later.take_while(|write| since.is_none_or(|at| write.acknowledged > at));
        let is_missed = |write: &&Write| {
            since.is_none_or(|at| write.invoked > at)
                && invoked.since(write.acknowledged) > staleness
        };
        later.filter(is_missed).last().copied()
    }
}

impl Checker<Request, Indication> for BoundedStaleness {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        let (op, indication) = match &entry.event {
            Event::Requested { op, request, .. } => {
                self.asked.slot(*op).get_or_insert(((*request, entry.at), None));
                return None;
            }
            Event::Indicated { answers: Some(op), indication } => (*op, indication),
            _ => return None,
        };
        let ((request, invoked), answered) = self.asked.slot(op).as_mut()?;
        let (request, invoked) = (*request, *invoked);
        match *indication {
            Indication::Answered(Response::Written | Response::Swapped(true))
                if answered.is_none() =>
            {
                *answered = Some(entry.at);
                let write = Write { op, invoked, acknowledged: entry.at };
                self.writes.entry(request.key()).or_default().push(write);
                None
            }
            Indication::AnsweredWithin { response: Response::Value(found), staleness } => {
                let write = self.missed(request.key(), found, invoked, staleness)?;
                Some(format!(
                    "{} answered {op}, which began at {invoked} s, with {}; but {} had replaced that, \
                     from {} s to {} s, more than {staleness} before",
                    entry.node,
                    Shown(found),
                    write.op,
                    write.invoked,
                    write.acknowledged
                ))
            }
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::ClientId;

    use super::super::super::bench::Bench;
    use super::super::{BOUNDED_STALENESS, Kv, LINEARIZABILITY};
    use super::*;

    const KEY: u32 = 3;

    const fn op(sequence: u32) -> OpId {
        OpId { client: ClientId(0), sequence }
    }

    fn asks(sequence: u32, request: Request) -> Event<Request, Indication> {
        Event::Requested { op: op(sequence), request, reached: true }
    }

    fn hears(sequence: u32, indication: Indication) -> Event<Request, Indication> {
        Event::Indicated { answers: Some(op(sequence)), indication }
    }

    fn puts(sequence: u32) -> [Event<Request, Indication>; 2] {
        let written = Indication::Answered(Response::Written);
        [asks(sequence, Request::Put { key: KEY }), hears(sequence, written)]
    }

    /// Two writes from 0 s to 1 s and from 2 s to 3 s, and a read at 4 s whose answer may be so old.
    fn found(value: Option<u32>, staleness: u64) -> Vec<&'static str> {
        let (response, staleness) =
            (Response::Value(value.map(|it| Value(op(it)))), Duration::from_millis(staleness));
        let within = Indication::AnsweredWithin { response, staleness };
        let reads = [asks(2, Request::Get { key: KEY }), hears(2, within)];
        let history = [puts(0), puts(1), reads].into_iter().flatten();
        let mut bench = Bench::<Kv>::after(history.map(|event| (0, 0, event)));
        let end = super::super::super::bench::end(6, None, &[]);
        let found = bench.conclude(&end).into_iter().map(|(name, _)| name);
        found.filter(|name| *name != LINEARIZABILITY).collect()
    }

    #[test]
    fn a_value_may_have_been_replaced_within_the_bound_and_not_before() {
        assert_eq!(found(Some(1), 0), [""; 0]);
        assert_eq!(found(Some(0), 1_000), [""; 0], "it was replaced one second before");
        assert_eq!(found(Some(0), 999), [BOUNDED_STALENESS]);
        assert_eq!(found(None, 3_000), [""; 0], "three seconds before there was nothing");
        assert_eq!(found(None, 2_999), [BOUNDED_STALENESS]);
    }
}
