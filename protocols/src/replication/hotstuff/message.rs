//! Messages and disk records of HotStuff, and how an adversary forges messages.

use std::fmt;
use std::sync::Arc;

use sim_core::digest::Digest;
use sim_core::message::{Forger, Lie};
use sim_core::rng::Random as _;
use sim_core::signature::{SIGNATURE_BYTES, Signature, Signer};

use crate::replication::ordering::wire::{Kinds, Size, Wire};
use crate::replication::ordering::{Payload, rearranged, reused};
use crate::replication::pbft::message::Fingerprint;

/// A view, from 1; 0 is that of the first block of all, which nobody proposes.
pub(super) type View = u64;

/// What names a block.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Header {
    /// The view in which it was proposed.
    pub view: View,
    /// The block that it extends.
    pub parent: Fingerprint,
    /// The digest of its requests.
    pub content: Fingerprint,
}

impl Header {
    /// The digest by which other blocks refer to it; 0 for the first block of all.
    pub fn id(&self) -> Fingerprint {
        if self.view == 0 { 0 } else { Digest::of(self) }
    }
}

impl fmt::Debug for Header {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04x}@{}", self.id() & 0xffff, self.view)
    }
}

/// A quorum's votes for a block. On the wire they are one threshold signature, as in the paper.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub struct Certificate {
    /// The block.
    pub block: Header,
    /// Who voted for it.
    pub votes: Vec<Signature>,
}

impl Certificate {
    /// Its votes in another arrangement, or as those of another view.
    pub(super) fn rearranged(&self, forger: &mut Forger<'_>) -> Arc<Self> {
        let view = match forger.draw.below(4) {
            0 => self.block.view + 1,
            1 => self.block.view.saturating_sub(1),
            _ => self.block.view,
        };
        let block = Header { view, ..self.block };
        Arc::new(Self { block, votes: reused(&self.votes, "vote", &block, forger) })
    }
}

/// A block, as its leader proposes it.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Block {
    /// What names it.
    pub header: Header,
    /// The certificate of its parent.
    pub justify: Arc<Certificate>,
    /// Its requests.
    pub payload: Payload,
    /// The leader's signature.
    pub signature: Signature,
}

impl Block {
    /// A block, signed by its leader.
    pub fn new(view: View, justify: Arc<Certificate>, payload: Payload, signer: Signer) -> Self {
        let content = Digest::of(&payload);
        let header = Header { view, parent: justify.block.id(), content };
        Self { header, justify, payload, signature: signer.sign("proposal", &header) }
    }

    /// The same requests after another certificate. The signature of a correct leader stays as it is.
    fn after(&self, justify: Arc<Certificate>, forger: &Forger<'_>) -> Arc<Self> {
        let header = Header { parent: justify.block.id(), ..self.header };
        let signature = forger.resign(self.signature, "proposal", &header);
        Arc::new(Self { header, justify, payload: self.payload.clone(), signature })
    }

    /// Whether its header is signed, names its requests, and follows the block of its certificate.
    pub(super) fn is_sound(&self) -> bool {
        let Self { header, justify, payload, signature } = self;
        signature.covers("proposal", header)
            && header.content == Digest::of(payload)
            && header.view > justify.block.view
            && header.parent == justify.block.id()
    }
}

impl fmt::Debug for Block {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { header, justify, payload, .. } = self;
        write!(f, "{header:?} after {:?} {payload:?}", justify.block)
    }
}

/// A replica gave up on the leaders of all views up to this one.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Timeout {
    /// The view; 0 for none.
    pub view: View,
    /// The highest certificate that it knows.
    pub high: Arc<Certificate>,
    /// Its signature.
    pub signature: Signature,
}

impl Timeout {
    /// A timeout, signed by its replica.
    pub fn new(view: View, high: Arc<Certificate>, signer: Signer) -> Self {
        let signature = signer.sign("timeout", &(view, high.block));
        Self { view, high, signature }
    }
}

/// A message among replicas.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    /// A leader proposes a block.
    Proposal(Arc<Block>),
    /// A replica votes for a block.
    Vote {
        /// The block.
        block: Header,
        /// The replica's signature.
        signature: Signature,
    },
    /// A replica gives up on the leader.
    Timeout(Arc<Timeout>),
    /// The same, as an answer to one that is behind.
    CatchUp(Arc<Timeout>),
    /// A replica lacks a block.
    Fetch {
        /// The block.
        block: Fingerprint,
        /// The view of the last block that it committed.
        committed: View,
    },
    /// The answer: the blocks up to that one, in their order.
    Blocks(Arc<[Arc<Block>]>),
}

/// Bytes of a view with two digests, as of SHA-256.
const NAME_BYTES: u32 = 8 + 2 * 32;

impl Wire for Block {
    fn measure(&self, size: &mut Size<'_>) {
        size.add(2 * (NAME_BYTES + SIGNATURE_BYTES), 2);
        self.payload.measure(size);
    }
}

impl Wire for Message {
    fn measure(&self, size: &mut Size<'_>) {
        match self {
            Self::Proposal(block) => block.measure(size),
            Self::Vote { .. } => size.add(NAME_BYTES + SIGNATURE_BYTES, 1),
            Self::Timeout(_) | Self::CatchUp(_) => {
                size.add(8 + NAME_BYTES + 2 * SIGNATURE_BYTES, 2);
            }
            Self::Fetch { .. } => size.add(8 + 32, 0),
            Self::Blocks(blocks) => blocks.measure(size),
        }
    }
}

impl Kinds for Message {
    sim_core::kinds! {
        Self::Proposal(_) => "proposal",
        Self::Vote { .. } => "vote",
        Self::Timeout(_) => "timeout",
        Self::CatchUp(_) => "catch-up",
        Self::Fetch { .. } => "fetch",
        Self::Blocks(_) => "blocks",
    }
}

impl Message {
    pub(super) fn forge_proof(&self, forger: &mut Forger<'_>) -> Option<Self> {
        let (_, signer) = forger.speaker()?;
        // The certificate of a block beside the one that was certified.
        let mut sibling = |genuine: &Certificate| {
            let block = Header { content: !genuine.block.content, ..genuine.block };
            (block.view > 0).then(|| {
                Arc::new(Certificate {
                    block,
                    votes: forger.certify("vote", &block, &genuine.votes),
                })
            })
        };

        match self {
            Self::Proposal(block) => {
                let told = Block::new(
                    block.header.view,
                    sibling(&block.justify)?,
                    block.payload.clone(),
                    signer,
                );
                Some(Self::Proposal(Arc::new(told)))
            }
            Self::Timeout(timeout) => Some(Self::Timeout(Arc::new(Timeout::new(
                timeout.view,
                sibling(&timeout.high)?,
                signer,
            )))),
            _ => None,
        }
    }

    pub(super) fn rearrange_proof(&self, forger: &mut Forger<'_>) -> Option<Self> {
        let (_, signer) = forger.speaker()?;
        let mut timeout =
            |it: &Timeout| Arc::new(Timeout::new(it.view, it.high.rearranged(forger), signer));

        Some(match self {
            Self::Timeout(genuine) => Self::Timeout(timeout(genuine)),
            Self::CatchUp(genuine) => Self::CatchUp(timeout(genuine)),
            Self::Proposal(block) => {
                let justify = block.justify.rearranged(forger);
                Self::Proposal(block.after(justify, forger))
            }
            Self::Blocks(blocks) => {
                let told = rearranged(&blocks[..], forger, |block, forger| {
                    let other = &blocks[forger.draw.below(blocks.len() as u64) as usize];
                    let justify = match forger.draw.below(2) {
                        0 => Arc::clone(&other.justify),
                        _ => block.justify.rearranged(forger),
                    };
                    block.after(justify, forger)
                });
                Self::Blocks(told.into())
            }
            _ => return None,
        })
    }

    /// A liar passes off every second block as an empty one, and votes for that: so liars who collude
    /// tell the same lie.
    pub(super) fn forge(&self, lie: Lie, forger: &mut Forger<'_>) -> Option<Self> {
        let ahead = 1 + forger.draw.below(3);
        let changed = |header: Header| match lie {
            Lie::Round => Some(Header { view: header.view + ahead, ..header }),
            Lie::Content if header.content % 2 == 1 => {
                Some(Header { content: Digest::of(&Payload::default()), ..header })
                    .filter(|changed| *changed != header)
            }
            _ => None,
        };
        match self {
            Self::Proposal(block) => {
                let header = changed(block.header)?;
                let payload = match lie {
                    Lie::Round => block.payload.clone(),
                    _ => Payload::default(),
                };
                let signature = forger.resign(block.signature, "proposal", &header);
                let justify = Arc::clone(&block.justify);
                Some(Self::Proposal(Arc::new(Block { header, justify, payload, signature })))
            }
            Self::Vote { block, .. } if lie == Lie::Accusation => {
                let (_, signer) = forger.speaker()?;
                let high = Arc::new(Certificate::default());
                Some(Self::Timeout(Arc::new(Timeout::new(block.view, high, signer))))
            }
            Self::Vote { block, signature } => {
                let block = changed(*block)?;
                Some(Self::Vote { block, signature: forger.resign(*signature, "vote", &block) })
            }
            Self::Timeout(timeout) => {
                let (_, signer) = forger.speaker()?;
                let told = match lie {
                    Lie::Round => Timeout::new(timeout.view + ahead, timeout.high.clone(), signer),
                    Lie::Content => Timeout::new(timeout.view, Arc::default(), signer),
                    _ => return None,
                };
                Some(Self::Timeout(Arc::new(told)))
            }
            _ => None,
        }
    }
}

/// What one write to the disk holds.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Record {
    /// A block that it knows.
    Block(Arc<Block>),
    /// What its votes rest on.
    Vote {
        /// The last view in which it voted.
        voted: View,
        /// The view of the block that it is locked on.
        locked: View,
    },
}
