//! Fault profiles: predefined fault schedules.
//!
//! A profile becomes entries of the schedule like any others, and a run lists the faults that it
//! drew from them. Targets are symbolic, so that one profile fits every protocol.

use schemars::JsonSchema;
use serde::Deserialize;

use super::{ClockTrouble, CrashKeeps, DiskTrouble, Exit, Fault, FaultSpec, Loss, Shape, When};
use crate::environment::adversary::{AttackSpec, Strategy};
use crate::environment::link_fault::LinkFault;
use crate::environment::target::Target;
use crate::interface::protocol_event::ProtocolEventKind;
use crate::values::latency::Latency;
use crate::values::notation::vocabulary;
use crate::values::rng::Ratio;
use crate::values::time::{Duration, DurationRange, Shift};

vocabulary! {
    /// Fault profile: a predefined fault schedule.
    pub enum Profile {
        /// Occasional short crashes of single nodes.
        Calm "calm" "occasional short crashes of single nodes";
        /// All non-Byzantine faults, again and again.
        Chaos "chaos" "all non-Byzantine faults, again and again";
        /// Swarm testing: each run draws half of the faults of `chaos` (Groce and others, "Swarm
        /// Testing", ISSTA 2012), and at rates that differ more.
        Swarm "swarm" "swarm testing: each run draws half of the faults of `chaos`";
        /// Faults triggered by protocol events, such as a vote, an election or a commit.
        Reactive "reactive" "faults triggered by protocol events, such as an election";
        /// Twins: ⌈n/3⌉ − 1 nodes run as two instances each, and every other node is connected to
        /// one of the two (Bano and others, "Twins: BFT Systems Made Robust", OPODIS 2021).
        Twins "twins" "twins: up to a third of the nodes run as two instances each";
        /// Twins with a partition: the nodes connected to one instance get nothing from those
        /// connected to the other.
        Split "split" "twins with a partition between the nodes of the two instances";
        /// Liars: nodes that follow any strategy, and nodes that crash, together as many as the
        /// protocol tolerates; messages are lost.
        Liars "liars" "attackers of every strategy and crashes, as many as the protocol tolerates";
        /// The same with one node more, which exceeds the protocol's assumptions.
        LiarsBeyond "liars-beyond" "the same with one node more than the protocol tolerates";
    }
}

const fn range(min: u64, max: u64) -> DurationRange {
    DurationRange::from_millis(min, max)
}

/// A `[[fault]]` that names a fault profile instead of a kind.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProfileSpec {
    /// Fault profile: a predefined fault schedule.
    pub profile: Profile,
    /// Time of the last possible fault; default: half the horizon.
    #[serde(default)]
    pub until: Option<Duration>,
}

impl ProfileSpec {
    /// How many nodes more than the protocol tolerates are taken.
    pub const fn excess(self) -> u32 {
        matches!(self.profile, Profile::LiarsBeyond) as u32
    }

    /// Returns the entries of the schedule, in a run of this length.
    pub fn faults(self, horizon: Duration) -> Vec<FaultSpec> {
        let half = Duration::from_nanos(horizon.as_nanos() / 2);
        let until = self.until.unwrap_or(half);
        let mut faults = self.profile.faults();
        for spec in &mut faults {
            spec.until = Some(until);
            if let When::At(at) = &mut spec.when {
                at.max = at.max.min(until);
            }
        }
        faults
    }
}

/// Strikes at a drawn time, then after pauses drawn from `every`, and lasts a drawn while.
fn recurring(fault: Fault, every: DurationRange, lasts: DurationRange) -> FaultSpec {
    let first = DurationRange { min: Duration::ZERO, max: every.max };
    let ends = fault.kind().lasts() || fault.kind().info().knobs.contains(&"restart_after");
    let lasts = ends.then_some(lasts);
    FaultSpec { every: Some(every), lasts, ..FaultSpec::when(When::At(first), fault) }
}

/// What may befall honest nodes that lose nothing that was durable.
fn benign() -> Vec<Fault> {
    let random = || Target::Random(1).into();
    let torn = Fault::Crash {
        target: random(),
        how: Exit::Silent,
        loss: Loss::Nothing,
        keeps: Some(CrashKeeps::Torn),
        after_sends: None,
    };
    let midway = Fault::Crash {
        target: Target::Leader.into(),
        how: Exit::Silent,
        loss: Loss::Nothing,
        keeps: None,
        after_sends: Some(1),
    };
    let disk = |trouble| Fault::Disk { target: random(), trouble };
    let clock = |trouble| Fault::Clock { target: random(), trouble };
    let step = Shift { back: true, by: Duration::from_secs(3) };
    vec![
        Fault::crash(Target::Random(1)),
        Fault::crash(Target::Leader),
        torn,
        midway,
        Fault::apart(Target::Random(1)),
        Fault::apart(Target::Half),
        Fault::apart(Target::Leader),
        Fault::OneWay { from: Target::Leader.into(), to: Target::Minority.into() },
        Fault::Reshape { shape: Shape::Bridge, first: None },
        Fault::Reshape { shape: Shape::Ring, first: None },
        Fault::Reshape { shape: Shape::Chained, first: None },
        Fault::Pause { target: random() },
        Fault::SlowNode { target: random(), work: Duration::from_millis(2) },
        disk(DiskTrouble::Stall),
        disk(DiskTrouble::Slow(10)),
        disk(DiskTrouble::Fail),
        clock(ClockTrouble::Step(step)),
        clock(ClockTrouble::Drift(100_000)),
        clock(ClockTrouble::Jump(Duration::from_millis(500))),
        Fault::RequestTwice { probability: Ratio::new(1, 5) },
        Fault::Surge { factor: 3 },
        link(LinkFault::Delay {
            add: Latency::Uniform(DurationRange { min: Duration::ZERO, max: LATE }),
        }),
        link(LinkFault::Reorder { probability: Ratio::new(1, 5), by: LATE }),
        link(LinkFault::Clog),
    ]
}

/// How late a message may be that a profile delays.
const LATE: Duration = Duration::from_millis(300);

/// A fault of the links from one node.
fn link(trouble: LinkFault) -> Fault {
    Fault::Link { trouble, from: Some(Target::Random(1).into()), to: None, messages: Vec::new() }
}

/// Each strategy that needs nothing else, with crashes and lost messages: the budget decides how many
/// nodes are taken.
fn liars() -> Vec<FaultSpec> {
    // `withhold` came later, and would change what stored scenarios draw.
    let alone = |strategy: &Strategy| {
        !matches!(strategy, Strategy::Spoof | Strategy::Program | Strategy::Withhold)
    };
    let strategies = Strategy::ALL.iter().map(|(strategy, ..)| *strategy).filter(alone);
    // Who lies now and then does more harm to some protocols: others believe its other messages.
    let half = Ratio::new(1, 2);
    let attacks = strategies.flat_map(|strategy| {
        let attack = AttackSpec::of(strategy);
        [attack.clone(), AttackSpec { probability: half, ..attack }]
    });
    let corrupt = attacks.map(|attack| {
        let fault = Fault::Corrupt { target: Target::Random(1).into(), conduct: Some(attack) };
        // Drawn times decide who comes first.
        let when = When::At(range(0, 10));
        FaultSpec { chance: Ratio::new(1, 4), ..FaultSpec::when(when, fault) }
    });
    let loss = link(LinkFault::Loss { probability: Ratio::new(1, 5) });
    let others = [Fault::crash(Target::Random(1)), loss];
    let others = others.map(|fault| recurring(fault, range(500, 5_000), range(50, 1_500)));
    corrupt.chain(others).collect()
}

impl Profile {
    /// Returns the entries of the schedule.
    pub fn faults(self) -> Vec<FaultSpec> {
        let bodies = |strategy| {
            let conduct = Some(AttackSpec::of(strategy));
            let fault = Fault::Corrupt { target: Target::Third.into(), conduct };
            vec![FaultSpec::at(Duration::ZERO, fault)]
        };
        let mut faults = match self {
            Self::Calm => {
                vec![recurring(
                    Fault::crash(Target::Random(1)),
                    range(3_000, 9_000),
                    range(50, 500),
                )]
            }
            Self::Chaos => {
                let entry = |fault| recurring(fault, range(1_000, 9_000), range(50, 1_500));
                benign().into_iter().map(entry).collect()
            }
            Self::Swarm => {
                let entry = |fault| FaultSpec {
                    chance: Ratio::new(1, 2),
                    ..recurring(fault, range(200, 15_000), range(10, 5_000))
                };
                benign().into_iter().map(entry).collect()
            }
            Self::Reactive => reactive(),
            Self::Twins => bodies(Strategy::Twins),
            Self::Split => bodies(Strategy::Split),
            Self::Liars | Self::LiarsBeyond => liars(),
        };
        faults.iter_mut().for_each(|spec| spec.tolerated = true);
        faults
    }
}

/// Short faults on the protocol events that protocols announce, on the first few of each kind.
fn reactive() -> Vec<FaultSpec> {
    let crash = || Fault::crash(Target::Random(1));
    let kinds: [(ProtocolEventKind, fn() -> Fault); 15] = [
        (ProtocolEventKind::VoteGranted, || Fault::crash(Target::Random(1))),
        (ProtocolEventKind::QuorumFormed, || Fault::crash(Target::Leader)),
        (ProtocolEventKind::Leader, || Fault::apart(Target::Leader)),
        (ProtocolEventKind::Candidate, || Fault::apart(Target::Half)),
        (ProtocolEventKind::ViewChanged, || Fault::Reshape { shape: Shape::Bridge, first: None }),
        (ProtocolEventKind::Prepared, || Fault::apart(Target::Random(1))),
        (ProtocolEventKind::Committed, || Fault::Pause { target: Target::Leader.into() }),
        (ProtocolEventKind::Recovered, || Fault::crash(Target::Random(1))),
        // What those announce who know no leader and no term.
        (ProtocolEventKind::Updated, || Fault::apart(Target::Half)),
        (ProtocolEventKind::Merged, || Fault::crash(Target::Random(1))),
        (ProtocolEventKind::Learned, || Fault::crash(Target::Random(1))),
        (ProtocolEventKind::Suspected, || Fault::apart(Target::Half)),
        (ProtocolEventKind::Decided, || Fault::apart(Target::Random(1))),
        (ProtocolEventKind::Marked, || Fault::crash(Target::Random(1))),
        (ProtocolEventKind::Round, || Fault::apart(Target::Half)),
    ];
    let entry = |landmark, nth, fault: Fault, lasts| FaultSpec {
        chance: Ratio::new(1, 2),
        lasts: Some(lasts),
        ..FaultSpec::when(
            When::On { landmark, nth, after: Duration::ZERO, since: Duration::ZERO },
            fault,
        )
    };
    let tied = kinds.into_iter().flat_map(|(landmark, fault)| {
        [1, 2, 4, 8, 16].map(|nth| entry(landmark, nth, fault(), range(20, 900)))
    });
    let blinks = [1, 3, 9].map(|nth| {
        entry(ProtocolEventKind::VoteGranted, nth, crash(), DurationRange::from_millis(1, 5))
    });
    tied.chain(blinks).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn profiles_write_down_what_scenario_files_could_say() {
        for (profile, name, _) in Profile::ALL {
            let faults = profile.faults();
            assert!(!faults.is_empty(), "{name}");
            for fault in faults {
                let text = serde_json::to_value(&fault).expect("a fault can be written");
                let read: FaultSpec = serde_json::from_value(text.clone())
                    .unwrap_or_else(|error| panic!("{name}: {text} cannot be read: {error}"));
                let again = serde_json::to_value(&read).expect("a fault can be written");
                assert_eq!((again, read.fault.kind()), (text, fault.fault.kind()), "{name}");
            }
        }
    }

    #[test]
    fn the_examples_of_all_kinds_can_be_read_and_written() {
        for info in super::super::FaultKind::ALL {
            let table: serde_json::Map<String, serde_json::Value> =
                toml_like(info.example).into_iter().collect();
            let spec: FaultSpec = serde_json::from_value(table.into())
                .unwrap_or_else(|error| panic!("{}: {error}", info.name));
            assert_eq!(spec.fault.kind(), info.kind, "{}", info.name);
            let again = serde_json::to_value(&spec).expect("a fault can be written");
            let again: FaultSpec = serde_json::from_value(again).expect("what was written is read");
            assert_eq!(again, spec, "{}", info.name);
        }
    }

    /// Keys and values of a one-line table, with quoted keys in nested ones.
    fn toml_like(line: &str) -> Vec<(String, serde_json::Value)> {
        line.split(", ")
            .map(|pair| {
                let (key, value) = pair.split_once(" = ").expect("key = value");
                let value = value.replace("\" = ", "\": ");
                (key.to_owned(), serde_json::from_str(&value).expect("a plain value"))
            })
            .collect()
    }
}
