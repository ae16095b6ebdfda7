//! The workload `stream`: from where a client subscribes, and how it resumes after an error. [`stream`] has the rules.

use std::collections::BTreeSet;

use problems::histories::Value;
use problems::histories::stream::{self, Item, Step};
use serde_json::Value as Json;
use sim_core::id::NodeId;

use super::anomaly::Anomaly;
use super::history::History;
use super::orders::{timed, with_result};
use super::workload::{Answer, Request};

/// The number by which a subscription chooses the oldest position that is known.
pub(super) const FROM_THE_START: i64 = 0;

/// A future position is up to so far ahead. The load must reach it while the subscription lasts.
const FARTHEST_AHEAD: i64 = 12;

impl Request {
    /// With the `value` of its answer, if that is a success. An error says what was expected.
    pub(super) fn of_stream(&self, answer: Option<&Json>) -> Result<Step, &'static str> {
        let fields = Value::of_json(&Json::Object(self.fields()));
        let name = fields.field("f").name().expect("each request has a name");
        Step::read(
            name,
            fields.field("key"),
            fields.field("value"),
            answer.map(Value::of_json).as_ref(),
        )
    }
}

pub(super) fn check(history: &History) -> Result<(), Anomaly> {
    let (all, mut operations) = (timed(history), Vec::new());
    for (operation, invoked, outcome) in &all {
        operations.push(stream::Operation {
            client: Value::Number(operation.client as i64),
            invoked: *invoked,
            outcome: with_result(outcome, |_| ()),
            step: operation.request.of_stream(operation.result()).expect("its form was checked"),
        });
    }
    stream::check(&operations).map_err(|found| {
        Anomaly::new(found.reason, &Vec::from_iter(found.places.iter().map(|place| all[*place].0)))
    })
}

/// What one client has subscribed to.
#[derive(Default)]
pub(super) struct Subscriber {
    /// `None` while it has no subscription.
    host: Option<NodeId>,
    /// The position from which it would resume.
    next: Option<i64>,
    /// The highest position that was known when it last chose one, or that it has written since.
    end: i64,
}

/// The first position of a subscription: an old one, which may be trimmed, a recent one, or one in the future.
fn choose(choice: i64, known: &BTreeSet<i64>) -> i64 {
    let (last, size) = (known.last().copied().unwrap_or(0), choice / 8);
    let back = |count: i64| known.iter().nth_back((size % count.max(1)) as usize).or(known.first());
    let position = match choice % 8 {
        FROM_THE_START => known.first(),
        1 | 2 => back(known.len() as i64),
        3 | 4 => back(3),
        5 => None,
        _ => return last.saturating_add(2 + size % FARTHEST_AHEAD),
    };
    position.copied().unwrap_or(last.saturating_add(1))
}

impl Subscriber {
    /// Decides what a request does once its turn has come. A poll goes to the host of its subscription, or opens one.
    pub(super) fn settle(
        &mut self,
        request: &mut Request,
        host: &mut Option<NodeId>,
        known: &BTreeSet<i64>,
    ) {
        match request {
            Request::Subscribe(choice) => {
                *choice = choose(*choice, known);
                (self.next, self.end) = (Some(*choice), known.last().copied().unwrap_or(0));
            }
            Request::Poll if self.host.is_some() => *host = self.host,
            Request::Poll => {
                *request = Request::Subscribe(
                    *self.next.get_or_insert_with(|| choose(FROM_THE_START, known)),
                );
            }
            _ => {}
        }
    }

    /// Takes the answer of a host, and adds the positions that it shows. Returns whether the subscription has moved on.
    pub(super) fn take(
        &mut self,
        request: &Request,
        answer: &Answer,
        host: NodeId,
        known: &mut BTreeSet<i64>,
    ) -> bool {
        let before = self.next;
        match (request, answer) {
            (Request::Subscribe(_), Answer::Ok(_)) => self.host = Some(host),
            (Request::Publish(..), Answer::Ok(position)) => {
                known.extend(position.as_i64());
                self.end = self.end.max(position.as_i64().unwrap_or(0));
            }
            (Request::Poll, Answer::Ok(value)) => {
                let Ok(Step::Poll(items)) = request.of_stream(Some(value)) else {
                    unreachable!("its form was checked")
                };
                items.iter().for_each(|item| self.take_item(item, known));
            }
            (Request::Subscribe(_) | Request::Poll, _) => self.host = None,
            _ => {}
        }
        self.next > before
    }

    fn take_item(&mut self, item: &Item, known: &mut BTreeSet<i64>) {
        let next = match *item {
            Item::Event(position, _) => {
                known.insert(position);
                position.saturating_add(1)
            }
            Item::Progress(position) => position.saturating_add(1),
            // Some servers end the subscription then.
            Item::Gone(first) => {
                self.host = None;
                first.unwrap_or_else(|| known.last().map_or(1, |last| last.saturating_add(1)))
            }
        };
        self.next = self.next.max(Some(next));
    }

    /// That position, while it still waits for it.
    pub(super) fn lacks(&self) -> Option<i64> {
        self.next.is_some_and(|next| next <= self.end).then_some(self.end)
    }
}
