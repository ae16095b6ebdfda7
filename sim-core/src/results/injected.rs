//! A fault as it was injected: with the nodes that its targets turned out to be.

use std::fmt;

use crate::environment::fault::{Exit, Fault, Shape};
use crate::environment::link_fault::LinkFault;
use crate::values::id::{NodeId, NodeSet};

/// A fault with its targets resolved.
#[derive(Clone, PartialEq, Debug)]
pub enum Injected {
    /// It hits whole nodes.
    OnNodes {
        /// The name of its kind, such as `kill`.
        name: &'static str,
        /// What becomes of the nodes.
        effect: Effect,
        /// The nodes that it hits.
        nodes: NodeSet,
        /// The budget, and the targets that this has spared.
        spared: Option<(u32, NodeSet)>,
    },
    /// These nodes are taken down for good when all other faults end.
    StayDown(NodeSet),
    /// The sides of a partition.
    Partition(Vec<NodeSet>),
    /// No client reaches these nodes.
    ClientsCutOff(NodeSet),
    /// A partial partition.
    Reach {
        /// Its shape.
        shape: Shape,
        /// The nodes that each node reaches, itself included.
        reach: Vec<NodeSet>,
    },
    /// Messages are cut in one direction.
    OneWay {
        /// Their senders.
        from: NodeSet,
        /// Their receivers.
        to: NodeSet,
    },
    /// Links lose, delay or change messages.
    Link {
        /// What they do.
        trouble: LinkFault,
        /// The senders; `None` for all.
        from: Option<NodeSet>,
        /// The receivers; `None` for all.
        to: Option<NodeSet>,
    },
    /// All links of one node hold their messages back.
    Clog(NodeId),
    /// It has no targets, or finds them one after the other. So it is as the schedule has it.
    Scheduled(Box<Fault>),
    /// A stored run does not keep the targets.
    Unknown,
}

/// What a fault makes of the nodes that it hits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Effect {
    /// They are down at once.
    Down,
    /// They are paused.
    Paused,
    /// They are Byzantine.
    Byzantine,
    /// They go on running, for now.
    Other,
}

impl Effect {
    pub(crate) const fn of(fault: &Fault) -> Self {
        match fault {
            Fault::Crash { how: Exit::Silent | Exit::Kill, .. } => Self::Down,
            Fault::Pause { .. } => Self::Paused,
            Fault::Corrupt { .. } => Self::Byzantine,
            _ => Self::Other,
        }
    }
}

impl Injected {
    /// A fault on these nodes that spares none.
    pub const fn on(name: &'static str, effect: Effect, nodes: NodeSet) -> Self {
        Self::OnNodes { name, effect, nodes, spared: None }
    }

    /// Returns the nodes on which it has this effect, if it is such a fault.
    pub fn nodes_with(&self, wanted: Effect) -> Option<&NodeSet> {
        match self {
            Self::OnNodes { effect, nodes, .. } if *effect == wanted => Some(nodes),
            Self::StayDown(nodes) if wanted == Effect::Down => Some(nodes),
            _ => None,
        }
    }

    /// Returns the nodes that it belongs to; `None` if it is a cut, or hits all. Of the two ends of links it is the smaller.
    pub fn nodes(&self) -> Option<NodeSet> {
        match self {
            Self::OnNodes { nodes, .. } | Self::StayDown(nodes) => Some(nodes.clone()),
            Self::Link { from, to, .. } => from.iter().chain(to).min_by_key(|it| it.len()).cloned(),
            Self::Clog(node) => Some(NodeSet::from_iter([*node])),
            _ => None,
        }
    }
}

impl fmt::Display for Injected {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OnNodes { name, nodes, spared: None, .. } => write!(f, "{name} {nodes:?}"),
            Self::OnNodes { name, nodes, spared: Some((budget, spared)), .. } => {
                write!(f, "{name} {nodes:?} (budget {budget} spares {spared:?})")
            }
            Self::StayDown(nodes) => write!(f, "{nodes:?} stay down until the end"),
            Self::Partition(sides) => {
                let sides = Vec::from_iter(sides.iter().map(|side| format!("{side:?}")));
                write!(f, "partition {}", sides.join(" | "))
            }
            Self::ClientsCutOff(nodes) => write!(f, "partition {nodes:?} | clients"),
            Self::Reach { shape, reach } => {
                f.write_str(shape.name())?;
                for (node, peers) in (0..).zip(reach) {
                    write!(f, " {}: {peers:?}", NodeId(node))?;
                }
                Ok(())
            }
            Self::OneWay { from, to } => write!(f, "one-way {from:?} ↛ {to:?}"),
            Self::Link { trouble, from, to } => {
                let [from, to] = [from, to].map(|end| match end {
                    Some(nodes) => format!("{nodes:?}"),
                    None => "all".to_owned(),
                });
                write!(f, "{trouble}, {from} → {to}")
            }
            Self::Clog(node) => write!(f, "clog {node}"),
            Self::Scheduled(fault) => fault.fmt(f),
            Self::Unknown => Ok(()),
        }
    }
}
