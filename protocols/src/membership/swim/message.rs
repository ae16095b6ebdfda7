//! The messages of SWIM and its records on disk.

use std::fmt;
use std::hash::{Hash, Hasher};

use sim_core::id::NodeId;
use sim_core::message::{Forger, Lie};

use crate::problem::membership::{Belief, Status};

/// Sender, receiver, kind, sequence number and the sender's incarnation, as a compact encoding has
/// them.
const HEADER_BYTES: u32 = 32;
/// What one update takes: a member, a status, an incarnation.
pub(crate) const UPDATE_BYTES: u32 = 13;
/// What one suspicion takes: two members.
pub(super) const SUSPICION_BYTES: u32 = 8;
/// How far ahead a liar's incarnation is.
const LEAP: u64 = 1 << 32;

/// News of a member.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Update {
    /// Of whom.
    pub member: NodeId,
    /// What is to be believed.
    pub belief: Belief,
}

/// That a member suspects another.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Suspicion {
    /// Whom.
    pub member: NodeId,
    /// Who does.
    pub by: NodeId,
}

/// Which probe of its sender a message belongs to.
pub type Sequence = u64;

/// What a message is for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Purpose {
    /// Are you there?
    Ping(Sequence),
    /// Ask `target` whether it is there, and tell me.
    PingRequest {
        /// Who does not answer.
        target: NodeId,
        /// My probe.
        probe: Sequence,
    },
    /// I am there, or the one is whom you asked about.
    Ack(Sequence),
    /// This is my whole view; I want yours.
    Sync,
    /// This is my whole view.
    View,
    /// Only the news that is on it.
    News,
    /// The one did not answer me, either.
    Nack(Sequence),
}

/// What members say to each other.
#[derive(Clone, PartialEq, Eq)]
pub struct Message {
    /// What it is for.
    pub purpose: Purpose,
    /// The incarnation under which the sender speaks; `None` if it has left.
    pub incarnation: Option<u64>,
    /// News on the back of it.
    pub updates: Vec<Update>,
    /// Who suspects whom, where that counts.
    pub suspicions: Vec<Suspicion>,
}

// Without suspicions a message is what it was before there were any, in stored traces and for people.
impl Hash for Message {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&self.purpose, &self.incarnation, &self.updates).hash(state);
        if !self.suspicions.is_empty() {
            self.suspicions.hash(state);
        }
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut shown = f.debug_struct("Message");
        shown.field("purpose", &self.purpose).field("incarnation", &self.incarnation);
        shown.field("updates", &self.updates);
        if !self.suspicions.is_empty() {
            shown.field("suspicions", &self.suspicions);
        }
        shown.finish()
    }
}

impl sim_core::message::Message for Message {
    sim_core::kinds! {
        Self { purpose: Purpose::Ping(_), .. } => "ping",
        Self { purpose: Purpose::PingRequest { .. }, .. } => "ping_request",
        Self { purpose: Purpose::Ack(_), .. } => "ack",
        Self { purpose: Purpose::Sync, .. } => "sync",
        Self { purpose: Purpose::View, .. } => "view",
        Self { purpose: Purpose::News, .. } => "news",
        Self { purpose: Purpose::Nack(_), .. } => "nack",
    }

    fn bytes(&self) -> u32 {
        HEADER_BYTES
            + self.updates.len() as u32 * UPDATE_BYTES
            + self.suspicions.len() as u32 * SUSPICION_BYTES
    }

    fn forge(&self, lie: Lie, _: &mut Forger<'_>) -> Option<Self> {
        let mut forged = self.clone();
        match lie {
            // Whatever is news of others becomes news of their death.
            Lie::Accusation if !self.updates.is_empty() => {
                for update in &mut forged.updates {
                    update.belief = update.belief.turned(Status::Dead);
                }
            }
            // No later word of the sender's own will be heard for long.
            Lie::Round => forged.incarnation = Some(self.incarnation?.saturating_add(LEAP)),
            // Nothing is decided, and no time is told.
            Lie::Accusation | Lie::Content | Lie::Time => return None,
        }
        Some(forged)
    }
}

/// What a member writes down before it speaks under an incarnation.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Record {
    /// It is there under this one.
    Present(u64),
    /// It left under this one, and does not join by coming up again.
    Left(u64),
}

impl sim_core::message::Record for Record {
    sim_core::kinds! {
        Self::Present(_) => "present",
        Self::Left(_) => "left",
    }
}
