//! Statements: the signed part of a message, which can be shown to others without its content.

use sim_core::digest::Digest;
use sim_core::id::{NodeId, OpId};
use sim_core::signature::{SIGNATURE_BYTES, Signature};
use sim_core::time::{Duration, Time};

use crate::algorithms::credential::{CERTIFICATE_BYTES, Certificate, PublicKey};

/// The purpose for which letters are signed.
pub(super) const LETTER: &str = "letter";
/// A letter's addresses, operation and time.
pub(super) const FRAME_BYTES: u32 = 4 + 4 + 8 + 8;

/// What the signature of a letter covers that is a message: who says to whom in which slot, when,
/// and a digest of what.
pub(super) fn covered_of_text(from: NodeId, to: NodeId, op: OpId, sent_at: Time, text: u64) -> u64 {
    Digest::of(&(from, to, op, sent_at, "text", text))
}

/// What somebody signed, as far as it can be shown to others without saying what it says.
///
/// An agent has one slot for each operation, and states one thing in it, to one agent, however often
/// it sends the letter. (A digest hides what it is of only from those who cannot guess it; a real
/// one would be salted.)
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub struct Statement {
    pub(super) from: NodeId,
    pub(super) to: NodeId,
    pub(super) op: OpId,
    pub(super) sent_at: Time,
    pub(super) text: u64,
    pub(super) certificate: Certificate,
    pub(super) signature: Signature,
}

impl Statement {
    /// Who states it, and in which slot.
    pub const fn slot(&self) -> (NodeId, OpId) {
        (self.from, self.op)
    }

    /// With which key it is signed, as it says.
    pub const fn key(&self) -> PublicKey {
        self.certificate.key()
    }

    /// Whether its author signed it, with a key for which this authority vouched.
    pub fn is_genuine(&self, authority: PublicKey) -> bool {
        let Self { from, to, op, sent_at, text, certificate, signature } = self;
        let key = certificate.key();
        let covered = covered_of_text(*from, *to, *op, *sent_at, *text);
        // When it was good does not matter for what was signed with it.
        certificate.check(authority, certificate.not_after(), Duration::ZERO).is_ok()
            && key.owner == *from
            && key.verifies(signature, LETTER, &covered)
    }

    /// Whether both cannot be by an honest agent: they are of one slot, and say different things or
    /// to different agents.
    pub(crate) fn contradicts(&self, other: &Self) -> bool {
        self.slot() == other.slot() && (self.to, self.text) != (other.to, other.text)
    }

    /// The size on the wire, in bytes.
    pub const fn bytes() -> u32 {
        FRAME_BYTES + 8 + CERTIFICATE_BYTES + SIGNATURE_BYTES
    }
}
