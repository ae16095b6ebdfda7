//! The batch that a protocol is offered, and orders without looking inside.

use std::fmt;
use std::hash::{Hash, Hasher};
use std::sync::Arc;

use super::signed::{Certificate, Id};
use super::wire::{Size, Wire};
use crate::replication::pbft::message::Batch;

/// A replica's statement that a batch of the shared mempool is on its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Stored {
    pub(super) batch: Id,
}
crate::wire!(struct Stored { batch });

/// The content of a block: requests, their digests, or the certificates of batches. The default is empty.
///
/// Only the layer fills one, so it is always valid. A clone is cheap, but each copy in a message is charged in full.
#[derive(Clone, Default)]
pub struct Payload(Option<Arc<Content>>);

struct Content {
    id: Id,
    requests: Batch,
    /// Whether only the digests of the requests travel.
    is_by_digest: bool,
    certificates: Vec<Certificate<Stored>>,
}

impl Payload {
    pub(super) fn new(requests: Batch, certificates: Vec<Certificate<Stored>>) -> Self {
        Self::with(requests, false, certificates)
    }

    pub(super) fn of_digests(requests: Batch) -> Self {
        Self::with(requests, true, Vec::new())
    }

    fn with(requests: Batch, is_by_digest: bool, certificates: Vec<Certificate<Stored>>) -> Self {
        if requests == Batch::Null && certificates.is_empty() {
            return Self(None);
        }

        let id = Id::of(&(requests.digest(), &certificates));
        Self(Some(Arc::new(Content { id, requests, is_by_digest, certificates })))
    }

    /// Returns whether it has nothing to execute.
    pub const fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    pub(super) fn id(&self) -> Option<Id> {
        self.0.as_ref().map(|it| it.id)
    }

    pub(crate) fn requests(&self) -> &Batch {
        self.0.as_ref().map_or(&Batch::Null, |it| &it.requests)
    }

    pub(super) fn certificates(&self) -> &[Certificate<Stored>] {
        self.0.as_ref().map_or(&[], |it| &it.certificates)
    }
}

impl PartialEq for Payload {
    fn eq(&self, other: &Self) -> bool {
        self.id() == other.id()
    }
}

impl Eq for Payload {}

impl Hash for Payload {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.id().hash(state);
    }
}

impl fmt::Debug for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let batches = self.certificates().iter().map(|it| it.batch);
        f.debug_list().entries(self.requests().as_slice()).entries(batches).finish()
    }
}

impl Wire for Payload {
    fn measure(&self, size: &mut Size<'_>) {
        match &self.0 {
            Some(content) if content.is_by_digest => size.add_digests(content.requests.as_slice()),
            _ => self.requests().measure(size),
        }
        self.certificates().measure(size);
    }
}
