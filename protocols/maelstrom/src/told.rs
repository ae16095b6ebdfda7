//! What the history says of a request to a program.

use std::fmt::{self, Debug};

use sim_core::id::OpId;
use sim_core::problem::Problem;

/// An indication. Traces hold a digest of it, so the order of the variants stays.
#[derive(Clone, Hash)]
pub(crate) enum Told<Q, I> {
    /// The client waits no longer, and the request may take effect or not.
    GivenUp,
    /// An indication of the problem itself.
    It(I),
    /// On Maelstrom's wire: the client was free, and has sent this request.
    Sent(OpId, Q),
    /// The request was dropped, since its client was busy for a whole timeout.
    Unsent,
    /// The request got an error, and its client will ask again.
    Error(OpId),
    /// A value was read that nobody wrote, or whose write was refused.
    Invalid(String),
}

pub(crate) type ToldOf<W> = Told<<W as Problem>::Request, <W as Problem>::Indication>;

impl<Q: Debug, I: Debug> Debug for Told<Q, I> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::GivenUp => f.write_str("given up"),
            Self::It(indication) => indication.fmt(f),
            Self::Sent(op, _) => write!(f, "{op} reaches the program"),
            Self::Unsent => f.write_str("not sent: its client was busy"),
            Self::Error(op) => write!(f, "{op} gets an error"),
            Self::Invalid(witness) => f.write_str(witness),
        }
    }
}
