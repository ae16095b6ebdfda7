//! The keys of a `[[fault]]`, with their descriptions and defaults.

mod read;
mod write;

use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::{CrashKeeps, Exit, FaultKind, FaultSpec, IncidentKind, Shape};
use crate::environment::adversary::Strategy;
use crate::environment::target::Targets;
use crate::interface::protocol_event::ProtocolEventKind;
use crate::interface::workload::Rate;
use crate::values::latency::Latency;
use crate::values::rng::Ratio;
use crate::values::time::{Duration, DurationRange, Shift};

macro_rules! keys {
    ($($key:ident $(as $name:literal)?: $type:ty, $what:literal, $without:literal;)*) => {
        /// A fault: its kind, targets, time and duration.
        #[derive(Clone, Debug, Deserialize, JsonSchema, Serialize)]
        #[serde(deny_unknown_fields)]
        struct Keys {
            /// Kind of fault; it determines which of the other keys apply.
            kind: FaultKind,
            $(
                #[doc = concat!($what, "; without it: ", $without)]
                #[serde(default, skip_serializing_if = "Option::is_none" $(, rename = $name)?)]
                $key: Option<$type>,
            )*
        }

        impl Keys {
            const fn of(kind: FaultKind) -> Self {
                Self { kind, $($key: None),* }
            }

            /// The names of the keys that were given.
            fn given(&self) -> impl Iterator<Item = &'static str> {
                let all = [$((keys!(@name $key $($name)?), self.$key.is_some())),*];
                all.into_iter().filter_map(|(key, given)| given.then_some(key))
            }
        }

        /// All keys of a `[[fault]]`: name, description and default.
        pub const KEYS: &[(&str, &str, &str)] =
            &[$((keys!(@name $key $($name)?), $what, $without)),*];
    };
    (@name $key:ident) => { stringify!($key) };
    (@name $key:ident $name:literal) => { $name };
}

keys! {
    at: DurationRange,
        "time of the first occurrence, or a range from which it is drawn", "or `on`";
    on: ProtocolEventKind, "protocol event that triggers the fault", "or `at`";
    matches: String, "with on = \"line\", regular expression for the line that a program prints", "needed";
    nth: u32, "occurrence of the event, counted over all nodes; for an incident, number of the request to its host", "1";
    since: Duration, "time from which the occurrences of the event are counted", "0ms";
    after: Duration, "delay after the event", "0ms";
    every: DurationRange,
        "interval until the next occurrence, or a range from which it is drawn each time",
        "one occurrence";
    rate: Rate, "mean rate of further, random occurrences, such as 0.5/s", "or `every`";
    until: Duration, "time of the last possible occurrence", "half the horizon";
    lasts as "for": DurationRange,
        "duration of the fault, or a range from which it is drawn", "until GST";
    permanent: bool, "whether the fault continues after GST", "false";
    tolerated: bool,
        "whether it affects no more nodes than the protocol tolerates, as a profile does", "false";
    chance: Ratio, "probability that the fault is part of a run", "100%";
    restart_after: DurationRange, "time until crashed nodes restart", "never, or at GST";
    target: Targets,
        "target nodes: a node (n0), leader, followers, random, 2 random, third, minority, half, \
         majority, all, a region (zone eu), region of leader, or with `on` the node that had the \
         event (source) or one that follows it by number (source+1); one or a list",
        "needed";
    each: Ratio, "probability that a target is affected, drawn for each target", "100%";
    groups: Vec<Targets>,
        "groups of a partition; nodes in no group form one more", "or `target`, `shape`";
    shape: Shape, "shape of a partial partition; see the shapes", "or `groups`, `target`";
    from: Targets, "senders of the affected messages", "all";
    to: Targets, "receivers of the affected messages", "all";
    messages: Vec<String>, "affected message kinds", "all";
    probability: Ratio,
        "probability that a message or request is affected", "needed; 100% for a corrupt";
    share: Ratio, "share of the time in bad periods", "needed";
    mean: Duration, "mean length of a bad period", "needed";
    add: Latency, "additional delay, as a fixed time, a range or a distribution", "needed";
    factor: u32, "factor on the delay, latency or request rate, at least 2", "needed";
    copies: u32, "number of copies beside the original", "1; 10 for a flood";
    by: Shift, "clock offset or message delay: a duration, with a sign for clock-step", "needed";
    bytes_per_second: u64, "bandwidth of each direction of a link, in bytes per second", "needed";
    queue: u64, "queue length of the link in bytes, including the message being sent", "needed";
    keeps: CrashKeeps,
        "records of an unfinished sync that survive: nothing, prefix, torn, everything", "`[disk]`";
    after_sends: u32, "number of further messages sent before the crash", "immediate crash";
    how: Exit,
        "how nodes go down: silent, kill (connections are refused) or stop (a leader hands over first)", "silent";
    records: u32, "number of affected records", "1; needed for a rollback";
    work: Duration, "additional processing time of each input", "needed";
    up: DurationRange, "time that a node is up", "needed";
    down: DurationRange, "time that a node is down", "needed";
    pause: Duration, "time from the return of one node to the stop of the next", "0ms";
    set: serde_json::Value, "keys of `[protocol]` with their new values", "as before";
    ppm: i32,
        "clock drift in parts per million, negative for slower: -900000 to 9000000",
        "needed";
    period: Duration, "period of the oscillation", "needed";
    clients: u32, "number of clients, chosen at random", "1";
    strategy: Strategy, "attack strategy of the nodes", "`[adversary]`";
    against: Targets,
        "victims of a strategy that treats nodes differently", "half of the honest nodes; in a stored run, `odd`";
    incident: IncidentKind, "what happens to the request of a job, such as overload, hang or kill", "needed";
    host: String, "host of the tool that the request goes to", "the provider";
    times: u32, "number of attempts that an incident hits: the request, and its next repetitions", "1";
    command: String, "name of a command in `[operator]`", "needed";
}

/// The keys that say when, which every kind has.
const WHEN: [&str; 12] = [
    "at",
    "on",
    "matches",
    "nth",
    "since",
    "after",
    "every",
    "rate",
    "until",
    "permanent",
    "tolerated",
    "chance",
];

crate::notation!(FaultSpec, |generator| Keys::json_schema(generator));

impl<'de> Deserialize<'de> for FaultSpec {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Keys::deserialize(deserializer)?.try_into().map_err(de::Error::custom)
    }
}

impl Serialize for FaultSpec {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Keys::from(self.clone()).serialize(serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_is_explained_and_belongs_to_some_kind() {
        let explained: Vec<&str> = KEYS.iter().map(|(key, ..)| *key).collect();
        let of_kinds = || FaultKind::ALL.iter().flat_map(|info| info.knobs);
        for key in of_kinds().chain(&WHEN) {
            assert!(explained.contains(key), "`{key}` is not explained");
        }
        for key in explained {
            assert!(WHEN.contains(&key) || of_kinds().any(|knob| *knob == key), "`{key}`");
        }
    }
}
