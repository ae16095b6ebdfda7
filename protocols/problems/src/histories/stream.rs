//! Checks a stream, such as the watches of etcd or a partition of Kafka: each change has a position, and subscribers get
//! the changes from any position on.
//!
//! Positions need not be dense. So a gap shows only by an event that a writer or another subscriber has seen.

use std::collections::BTreeMap;
use std::fmt;

use sim_core::linearizability::CallOutcome;
use sim_core::time::Time;

use super::{Anomaly, Value};

/// A write, or a deletion if its value is nil.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Change {
    /// What it changes.
    pub key: Value,
    /// The new value.
    pub value: Value,
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let key = self.key.name().map_or_else(|| self.key.to_string(), str::to_owned);
        match (&self.key, &self.value) {
            (_, Value::Nil) => write!(f, "the deletion of {key}"),
            (Value::Nil, value) => write!(f, "the write of {value}"),
            (_, value) => write!(f, "the write of {value} to {key}"),
        }
    }
}

/// What a subscriber gets.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Item {
    /// A change, at its position.
    Event(i64, Change),
    /// It has got all events up to this position.
    Progress(i64),
    /// Events have been trimmed: those before this position, or an unknown number.
    Gone(Option<i64>),
}

/// What an operation does, with what it has learned if it has succeeded.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Step {
    /// With the position of the change. The deletion of a key that was not there has none.
    Publish(Change, Option<i64>),
    /// It replaces the subscription of its client by one from this position on.
    Subscribe(i64),
    /// What has arrived since the last poll.
    Poll(Vec<Item>),
}

impl Step {
    /// Reads the fields `f`, `key` and `value` of an operation, and the `value` of its answer if that is a success.
    ///
    /// # Errors
    /// What was expected.
    pub fn read(
        name: &str,
        key: &Value,
        value: &Value,
        answer: Option<&Value>,
    ) -> Result<Self, &'static str> {
        let change = |value: &Value| Change { key: key.clone(), value: value.clone() };
        match (name, value, answer) {
            ("write", Value::Nil, _) => Err("a write needs a \"value\""),
            ("write", _, Some(Value::Number(position))) => Ok(Self::Publish(change(value), Some(*position))),
            ("write", _, None) => Ok(Self::Publish(change(value), None)),
            ("write", ..) => Err("the \"value\" of the answer must be the position of the write, as a whole number"),
            ("delete", _, Some(Value::Number(position))) => Ok(Self::Publish(change(&Value::Nil), Some(*position))),
            ("delete", _, None | Some(Value::Nil)) => Ok(Self::Publish(change(&Value::Nil), None)),
            ("delete", ..) => Err("the \"value\" of the answer must be the position of the deletion, or null if the key was not there"),
            ("subscribe", Value::Number(from), _) => Ok(Self::Subscribe(*from)),
            ("subscribe", ..) => Err("the \"value\" of a subscription must be its first position, as a whole number"),
            ("poll", _, None) => Ok(Self::Poll(Vec::new())),
            ("poll", _, Some(answer)) => Item::read_all(answer).map(Self::Poll).ok_or(
                "the \"value\" of the answer must be a list of items such as [\"event\", 17, \"k0\", 5], [\"progress\", 20] or [\"gone\", 12]",
            ),
            _ => Err("a stream has only write, delete, subscribe and poll"),
        }
    }
}

impl Item {
    fn read_all(answer: &Value) -> Option<Vec<Self>> {
        let Value::List(items) = answer else { return None };
        items.iter().map(Self::read).collect()
    }

    fn read(item: &Value) -> Option<Self> {
        let (name, rest) = item.items().split_first()?;
        match (name.name()?, rest) {
            ("event", [Value::Number(position), key, value]) => {
                Some(Self::Event(*position, Change { key: key.clone(), value: value.clone() }))
            }
            ("progress", [Value::Number(position)]) => Some(Self::Progress(*position)),
            ("gone", [Value::Number(first)]) => Some(Self::Gone(Some(*first))),
            ("gone", [] | [Value::Nil]) => Some(Self::Gone(None)),
            _ => None,
        }
    }
}

/// An operation of a history. Its times need only give the order of the events.
#[derive(Clone, Debug)]
pub struct Operation {
    /// It makes one operation at a time, and has one subscription.
    pub client: Value,
    /// When it began.
    pub invoked: Time,
    /// How it ended.
    pub outcome: CallOutcome<()>,
    /// What it did.
    pub step: Step,
}

impl Operation {
    /// The events that it has shown.
    pub fn events(&self) -> Vec<(i64, &Change)> {
        let mut events = Vec::new();
        match &self.step {
            Step::Publish(change, position) => events.extend(position.map(|it| (it, change))),
            Step::Subscribe(_) => {}
            Step::Poll(items) => {
                for item in items {
                    if let Item::Event(position, change) = item {
                        events.push((*position, change));
                    }
                }
            }
        }
        events
    }
}

/// Each event by its position, with the place of the first operation that has shown it.
type Events<'a> = BTreeMap<i64, (&'a Change, usize)>;

fn anomaly<T>(reason: String, places: &[usize]) -> Result<T, Anomaly> {
    let mut places = places.to_vec();
    places.sort_unstable();
    places.dedup();
    Err(Anomaly { places, reason })
}

/// Checks operations that stand in the order of their invocations.
///
/// # Errors
/// The first rule that they break.
pub fn check(history: &[Operation]) -> Result<(), Anomaly> {
    assert!(
        history.is_sorted_by_key(|it| it.invoked),
        "a history is in the order of its invocations"
    );
    let mut answered = Vec::new();
    for (place, operation) in history.iter().enumerate() {
        if let CallOutcome::Ok { at, .. } = operation.outcome {
            answered.push((at, place));
        }
    }
    answered.sort_unstable();

    check_positions(history, &answered)?;
    let events = events(history, &answered)?;
    check_origins(history, &events)?;
    check_subscriptions(history, &events)
}

/// A change gets a higher position than any that was seen before it began.
fn check_positions(history: &[Operation], answered: &[(Time, usize)]) -> Result<(), Anomaly> {
    let (mut answered, mut highest) = (answered.iter().peekable(), None);
    for (place, operation) in history.iter().enumerate() {
        while let Some((_, earlier)) = answered.next_if(|(at, _)| *at < operation.invoked) {
            let mut positions = Vec::from_iter(history[*earlier].events().iter().map(|it| it.0));
            if let Step::Poll(items) = &history[*earlier].step {
                for item in items {
                    if let Item::Gone(Some(first)) = item {
                        positions.push(first.saturating_sub(1));
                    }
                }
            }
            highest = highest.max(positions.into_iter().max().map(|it| (it, *earlier)));
        }
        if let (Step::Publish(change, Some(position)), Some((seen, by))) =
            (&operation.step, highest)
            && *position <= seen
        {
            let reason = format!(
                "positions go back: {change} gets {position}, but the stream had reached {seen}"
            );
            return anomaly(reason, &[by, place]);
        }
    }
    Ok(())
}

/// A position has one event.
fn events<'a>(history: &'a [Operation], answered: &[(Time, usize)]) -> Result<Events<'a>, Anomaly> {
    let mut events = Events::new();
    for (_, place) in answered {
        for (position, change) in history[*place].events() {
            let (known, by) = *events.entry(position).or_insert((change, *place));
            if known != change {
                let reason =
                    format!("a position has two events: {position} is {known}, and {change}");
                return anomaly(reason, &[by, *place]);
            }
        }
    }
    Ok(events)
}

/// Each event is that of an operation which has said so, or of one without an answer. None has two.
fn check_origins(history: &[Operation], events: &Events<'_>) -> Result<(), Anomaly> {
    let mut publishers: BTreeMap<&Change, Vec<usize>> = BTreeMap::new();
    let (mut unexplained, mut unanswered) = (events.clone(), BTreeMap::<_, Vec<_>>::new());
    for (place, operation) in history.iter().enumerate().rev() {
        let Step::Publish(change, position) = &operation.step else { continue };
        publishers.entry(change).or_default().push(place);
        position.map(|position| unexplained.remove(&position));
        if operation.outcome == CallOutcome::Unknown {
            unanswered.entry(change).or_default().push(place);
        }
    }

    // The event that was seen first needs the operation that began first.
    let seen = |by: usize| {
        if let CallOutcome::Ok { at, .. } = history[by].outcome { Some(at) } else { None }
    };
    let mut unexplained = Vec::from_iter(unexplained);
    unexplained.sort_by_key(|(_, (_, by))| seen(*by));
    for (position, (change, by)) in unexplained {
        let is_earlier = |place: &usize| Some(history[*place].invoked) < seen(by);
        if unanswered.get_mut(change).and_then(|all| all.pop_if(|it| is_earlier(it))).is_some() {
            continue;
        }
        let Some(last) =
            publishers.get(change).and_then(|all| all.iter().copied().find(is_earlier))
        else {
            return anomaly(
                format!("an event is invented: nobody has made {change}, at {position}"),
                &[by],
            );
        };
        let reason = match history[last].outcome {
            CallOutcome::Failed => format!("a failed change is there: {change}, at {position}"),
            _ => format!("a change is there once too often: {change}, at {position}"),
        };
        return anomaly(reason, &[last, by]);
    }
    Ok(())
}

struct Subscription {
    /// The places of the operation that has opened it, and of the last that has moved it.
    opened: usize,
    moved: usize,
    from: i64,
    /// It is done with all positions up to this one.
    reached: i64,
    /// Whether it has learned that an unknown number of the next events is gone.
    may_skip: bool,
}

impl Subscription {
    /// Takes an item of the poll at a place.
    fn take(&mut self, item: &Item, place: usize, events: &Events<'_>) -> Result<(), Anomaly> {
        let Self { opened, moved, from, reached, may_skip } = *self;
        let (position, what) = match item {
            Item::Event(position, _) => (*position, "an event"),
            Item::Progress(position) => (*position, "a report of progress"),
            Item::Gone(first) => {
                self.reached = reached.max(first.map_or(reached, |first| first.saturating_sub(1)));
                self.may_skip |= first.is_none();
                self.moved = place;
                return Ok(());
            }
        };

        // An event claims the positions before it, and a report of progress its own too.
        let claimed = position.saturating_sub(i64::from(matches!(item, Item::Event(..))));
        if claimed < from.saturating_sub(1) {
            let reason = format!(
                "{what} lies before its subscription: {position}, although that is from {from}"
            );
            return anomaly(reason, &[opened, place]);
        }
        if claimed < reached {
            let reason = format!(
                "{what} comes again or too late: {position}, after the subscriber had reached {reached}"
            );
            return anomaly(reason, &[opened, moved, place]);
        }
        let next = events.range(reached.saturating_add(1)..).next();
        if let Some((skipped, (change, by))) = next.filter(|(at, _)| **at <= claimed && !may_skip) {
            let reason = format!(
                "{what} skips {change}: the subscriber gets {position}, but never got {skipped}"
            );
            return anomaly(reason, &[*by, opened, moved, place]);
        }
        (self.reached, self.moved, self.may_skip) = (position, place, false);
        Ok(())
    }
}

/// A subscriber gets each event from its first position on once and in order, or learns that it is gone.
fn check_subscriptions(history: &[Operation], events: &Events<'_>) -> Result<(), Anomaly> {
    let mut subscriptions = BTreeMap::new();
    for (place, Operation { client, outcome, step, .. }) in history.iter().enumerate() {
        match (step, outcome) {
            (Step::Publish(..), _) | (_, CallOutcome::Failed) => {}
            // Nobody knows what it has got.
            (_, CallOutcome::Unknown) => _ = subscriptions.remove(client),
            (&Step::Subscribe(from), _) => {
                let reached = from.saturating_sub(1);
                let new =
                    Subscription { opened: place, moved: place, from, reached, may_skip: false };
                subscriptions.insert(client, new);
            }
            (Step::Poll(items), _) => {
                let Some(subscription) = subscriptions.get_mut(client) else { continue };
                items.iter().try_for_each(|item| subscription.take(item, place, events))?;
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
