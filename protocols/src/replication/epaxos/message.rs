//! Messages and disk records of EPaxos.

use std::fmt;
use std::sync::Arc;

use sim_core::id::NodeId;
use sim_core::message::{self, Forger, Lie};
use sim_core::packed::Packing;
use sim_core::rng::Random as _;

use super::commands::Commands;
use crate::replication::machine::{Store, writes};
use crate::replication::paxos::message::Ballot;

/// An instance: a place for one command, or a batch. Each replica has a row of them, and proposes what its clients
/// ask for in the next one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Instance {
    /// The replica.
    pub replica: NodeId,
    /// The number in its row, from 1.
    pub number: u64,
}

impl fmt::Debug for Instance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}#{}", self.replica, self.number)
    }
}

/// The attributes of a command, which say where it stands among those that it interferes with.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Attributes {
    /// The sequence number: it orders commands that depend on each other.
    pub sequence: u64,
    /// By replica: the command depends on all interfering commands in its row up to this number.
    pub dependencies: Arc<[u64]>,
}

impl Attributes {
    /// Whether the command depends on an instance, if the commands interfere.
    pub fn cover(&self, other: Instance) -> bool {
        other.number <= self.dependencies[other.replica.index()]
    }

    /// The dependencies of both, and the higher sequence number.
    pub fn join(&self, other: &Self) -> Self {
        let pairs =
            self.dependencies.iter().enumerate().map(|(row, one)| (one, &other.dependencies[row]));
        if pairs.clone().all(|(one, other)| one >= other) {
            return Self { sequence: self.sequence.max(other.sequence), ..self.clone() };
        }
        Self {
            sequence: self.sequence.max(other.sequence),
            dependencies: pairs.map(|(one, other)| *one.max(other)).collect(),
        }
    }
}

/// What replicas agree on for an instance.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct Proposal {
    /// The commands.
    pub commands: Commands,
    /// Its attributes.
    pub attributes: Attributes,
}

impl Proposal {
    /// No command, which depends on nothing.
    pub fn nothing(replicas: u32) -> Self {
        let dependencies = vec![0; replicas as usize].into();
        Self { commands: Commands::new(&[]), attributes: Attributes { sequence: 0, dependencies } }
    }
}

/// What a replica knows of an instance when it promises a ballot, as far as it matters for a recovery.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Evidence {
    /// It knew other dependencies than the coordinator, or no proposal: there was no fast path with it.
    None,
    /// It agreed to what the coordinator proposed, which may have been committed on the fast path.
    Unchanged(Proposal),
    /// It accepted a proposal.
    Accepted {
        /// The ballot in which it did.
        ballot: Ballot,
        /// The proposal.
        proposal: Proposal,
    },
}

/// A command that interferes with one that is recovered, while neither depends on the other.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Conflict {
    /// Where it stands.
    pub instance: Instance,
    /// Whether it is committed.
    pub is_committed: bool,
}

/// A message between replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A coordinator has a new command, with the dependencies that it knows.
    PreAccept {
        /// The instance.
        instance: Instance,
        /// The command.
        proposal: Proposal,
    },
    /// The answer, with all dependencies that the sender knows.
    PreAccepted {
        /// The instance.
        instance: Instance,
        /// The attributes.
        attributes: Attributes,
    },
    /// The slow path: the coordinator of a ballot wants a proposal accepted.
    Accept {
        /// The instance.
        instance: Instance,
        /// The ballot.
        ballot: Ballot,
        /// What is to be accepted.
        proposal: Proposal,
    },
    /// The answer.
    Accepted {
        /// The instance.
        instance: Instance,
        /// The ballot.
        ballot: Ballot,
    },
    /// The outcome.
    Commit {
        /// The instance.
        instance: Instance,
        /// What was agreed on.
        proposal: Proposal,
    },
    /// The sender lacks the outcome.
    Fetch {
        /// The instance.
        instance: Instance,
    },
    /// Explicit prepare: a replica recovers an instance.
    Prepare {
        /// The instance.
        instance: Instance,
        /// Its ballot.
        ballot: Ballot,
    },
    /// The answer: the sender takes part in no lower ballot any more.
    Promise {
        /// The instance.
        instance: Instance,
        /// The ballot.
        ballot: Ballot,
        /// What it knows.
        evidence: Evidence,
    },
    /// A recovery asks for commands that rule out the fast path of this one.
    Validate {
        /// The instance.
        instance: Instance,
        /// The ballot.
        ballot: Ballot,
        /// What may have been committed.
        proposal: Proposal,
    },
    /// The answer.
    Validated {
        /// The instance.
        instance: Instance,
        /// The ballot.
        ballot: Ballot,
        /// Such commands.
        conflicts: Arc<[Conflict]>,
    },
    /// A recovery waits for conflicting commands.
    Waiting {
        /// The instance.
        instance: Instance,
        /// How many replicas agreed to what its coordinator proposed.
        support: u32,
    },
    /// The sender takes part in a higher ballot.
    Reject {
        /// The instance.
        instance: Instance,
        /// That ballot.
        ballot: Ballot,
    },
}

/// Bytes on the wire for addresses and kind.
const HEADER_BYTES: u32 = 16;
/// Bytes of an instance, a ballot, a sequence number or one dependency.
const NUMBER_BYTES: u32 = 8;
/// Bytes of a command and its operation.
const VALUE_BYTES: u32 = 16;

fn attribute_bytes(attributes: &Attributes) -> u32 {
    NUMBER_BYTES * (1 + attributes.dependencies.len() as u32)
}

fn proposal_bytes(proposal: &Proposal) -> u32 {
    VALUE_BYTES * proposal.commands.operations().len() as u32
        + attribute_bytes(&proposal.attributes)
}

impl message::Message for Message {
    sim_core::kinds! {
        Self::PreAccept { .. } => "pre-accept",
        Self::PreAccepted { .. } => "pre-accepted",
        Self::Accept { .. } => "accept",
        Self::Accepted { .. } => "accepted",
        Self::Commit { .. } => "commit",
        Self::Fetch { .. } => "fetch",
        Self::Prepare { .. } => "prepare",
        Self::Promise { .. } => "promise",
        Self::Validate { .. } => "validate",
        Self::Validated { .. } => "validated",
        Self::Waiting { .. } => "waiting",
        Self::Reject { .. } => "reject",
    }

    fn bytes(&self) -> u32 {
        HEADER_BYTES
            + NUMBER_BYTES
            + match self {
                Self::PreAccept { proposal, .. } | Self::Commit { proposal, .. } => {
                    proposal_bytes(proposal)
                }
                Self::PreAccepted { attributes, .. } => attribute_bytes(attributes),
                Self::Accept { proposal, .. } | Self::Validate { proposal, .. } => {
                    NUMBER_BYTES + proposal_bytes(proposal)
                }
                Self::Fetch { .. } => 0,
                Self::Accepted { .. }
                | Self::Prepare { .. }
                | Self::Waiting { .. }
                | Self::Reject { .. } => NUMBER_BYTES,
                Self::Promise { evidence, .. } => {
                    NUMBER_BYTES
                        + match evidence {
                            Evidence::None => 0,
                            Evidence::Unchanged(proposal) => proposal_bytes(proposal),
                            Evidence::Accepted { proposal, .. } => {
                                NUMBER_BYTES + proposal_bytes(proposal)
                            }
                        }
                }
                Self::Validated { conflicts, .. } => NUMBER_BYTES * (1 + conflicts.len() as u32),
            }
    }

    fn forge(&self, lie: Lie, forger: &mut Forger<'_>) -> Option<Self> {
        let ahead = 1 + forger.draw.below(8);
        Some(match (self, lie) {
            (Self::PreAccepted { instance, attributes }, Lie::Content) => {
                let sequence = attributes.sequence + ahead;
                let attributes = Attributes { sequence, ..attributes.clone() };
                Self::PreAccepted { instance: *instance, attributes }
            }
            (Self::Commit { instance, proposal }, Lie::Content) => {
                let nothing = Proposal::nothing(proposal.attributes.dependencies.len() as u32);
                Self::Commit { instance: *instance, proposal: nothing }
            }
            (Self::Promise { instance, ballot, .. }, Lie::Content) => {
                let (instance, ballot) = (*instance, *ballot);
                Self::Promise { instance, ballot, evidence: Evidence::None }
            }
            (Self::Prepare { instance, ballot }, Lie::Round) => {
                Self::Prepare { instance: *instance, ballot: ballot + 64 * ahead }
            }
            // Who promised a higher ballot says that the coordinator was replaced.
            (Self::PreAccepted { instance, .. }, Lie::Accusation) => {
                Self::Reject { instance: *instance, ballot: ahead }
            }
            _ => return None,
        })
    }
}

/// What one write to the disk changes in an instance.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Record {
    /// The replica proposed a command, or answered to a proposal.
    PreAccepted {
        /// The instance.
        instance: Instance,
        /// What the coordinator proposed.
        initial: Proposal,
        /// The dependencies that the replica knows.
        attributes: Attributes,
    },
    /// It promised a ballot.
    Promised {
        /// The instance.
        instance: Instance,
        /// The ballot.
        ballot: Ballot,
    },
    /// It learned in a recovery what the coordinator had proposed.
    Validated {
        /// The instance.
        instance: Instance,
        /// What the coordinator proposed.
        initial: Proposal,
    },
    /// It accepted a proposal, which promises its ballot too.
    Accepted {
        /// The instance.
        instance: Instance,
        /// The ballot.
        ballot: Ballot,
        /// What it accepted.
        proposal: Proposal,
    },
    /// It knows the outcome.
    Committed {
        /// The instance.
        instance: Instance,
        /// What was agreed on.
        proposal: Proposal,
    },
}

impl Record {
    /// The instance, and its commands with the sequence number that the record gives them, if there are any.
    pub fn subject(&self) -> (Instance, Option<(&Commands, u64)>) {
        let (instance, commands, attributes) = match self {
            Self::Promised { instance, .. } => return (*instance, None),
            Self::PreAccepted { instance, initial, attributes } => {
                (*instance, &initial.commands, attributes)
            }
            Self::Validated { instance, initial } => {
                (*instance, &initial.commands, &initial.attributes)
            }
            Self::Accepted { instance, proposal, .. } | Self::Committed { instance, proposal } => {
                (*instance, &proposal.commands, &proposal.attributes)
            }
        };
        (instance, (!commands.is_empty()).then_some((commands, attributes.sequence)))
    }
}

impl message::Record for Record {
    const PACKING: Option<Packing<Self>> = Some(Packing::OF_FIELDS);

    sim_core::kinds! {
        Self::PreAccepted { .. } => "pre-accepted",
        Self::Promised { .. } => "promised",
        Self::Validated { .. } => "validated",
        Self::Accepted { .. } => "accepted",
        Self::Committed { .. } => "committed",
    }
}

impl Message {
    /// See [`Protocol::PAYLOADS`](sim_core::protocol::Protocol::PAYLOADS).
    pub(super) fn payloads(&self) -> usize {
        match self {
            Self::PreAccept { proposal, .. }
            | Self::Accept { proposal, .. }
            | Self::Commit { proposal, .. }
            | Self::Validate { proposal, .. }
            | Self::Promise {
                evidence: Evidence::Unchanged(proposal) | Evidence::Accepted { proposal, .. },
                ..
            } => writes::<Store>(proposal.commands.operations().iter().map(|it| it.command)),
            _ => 0,
        }
    }
}
