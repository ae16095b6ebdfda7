//! Traits for messages and disk records.

use std::convert::Infallible;
use std::fmt::Debug;
use std::hash::Hash;

use crate::interface::traced::Traced;
use crate::values::id::{NodeId, NodeSet, OpId};
use crate::values::packed::Packing;
use crate::values::rng::{Draw, Random as _, Stream, Streams};
use crate::values::signature::{Signature, Signer};

/// A message between nodes.
pub trait Message: Clone + Debug + Hash + Send + 'static {
    /// The names of the kinds of message, in the order of [`Message::kind`]. By default all messages are
    /// of one kind; [`kinds!`](crate::kinds) names several.
    const KINDS: &'static [&'static str] = &["message"];

    /// Returns the kind of the message, as an index into [`Message::KINDS`].
    fn kind(&self) -> usize {
        0
    }

    /// Returns the size on the wire, in bytes; by default 64, whatever the message holds.
    fn bytes(&self) -> u32 {
        64
    }

    /// Returns the message as a trace keeps it.
    fn traced(&self) -> Traced {
        Traced::Text(format!("{self:?}"))
    }

    /// Returns the number of signatures that the receiver has to verify; `[cost]` sets the time for
    /// each.
    #[inline]
    fn signatures(&self) -> u32 {
        0
    }

    /// Returns how many of these every receiver has verified before, beside those of
    /// [`signed_requests`](Self::signed_requests).
    fn verified_before(&self) -> u32 {
        0
    }

    /// Calls `each` for the requests whose clients' signatures are among these. A node verifies such a signature in the
    /// first message that brings it, and remembers the result until it restarts.
    fn signed_requests(&self, _each: &mut dyn FnMut(OpId)) {}

    /// Returns the number of signatures and of vectors of MACs, by which papers compare Byzantine protocols
    /// (Yin et al., "HotStuff", PODC 2019, section 2).
    #[inline]
    fn authenticators(&self) -> u32 {
        self.signatures()
    }

    /// Returns a digest of all that it holds, by which the check of determinism compares two runs. A message that shares
    /// a large part with others can use a digest of that part.
    fn content_digest(&self) -> u64 {
        crate::values::digest::Digest::of(self)
    }

    /// Returns a well-formed false message of the same kind (an accusation may be of another), or
    /// `None` if this kind cannot be forged in this respect.
    ///
    /// Equal draws must give equal forgeries of equal messages: colluding nodes share their draws.
    fn forge(&self, _lie: Lie, _forger: &mut Forger<'_>) -> Option<Self> {
        None
    }

    /// Returns the message with a false proof, such as a certificate or a chain of signatures; `None` if it has no proof.
    /// [`Forger::rearrange`] and [`Forger::certify`] make one. An attack on [`PROOFS`] sends it.
    fn forge_proof(&self, _forger: &mut Forger<'_>) -> Option<Self> {
        None
    }

    /// Returns the message with genuine parts of its proof repeated, left out or swapped, and with the claim that those
    /// parts would support; `None` if it has no proof. An attack on [`PROOF_PARTS`] sends it.
    fn rearrange_proof(&self, forger: &mut Forger<'_>) -> Option<Self> {
        self.forge_proof(forger)
    }
}

/// Describes the kinds of a message or a record: a pattern for each, in the order of their names.
///
/// Stands in an implementation of [`Message`] or [`Record`], for its `KINDS` and `kind`:
///
/// ```
/// # use sim_core::message::{Forger, Lie, Message};
/// #[derive(Clone, Debug, Hash)]
/// enum Ping {
///     Ask { number: u32 },
///     Answer { number: u32 },
/// }
///
/// impl Message for Ping {
///     sim_core::kinds! {
///         Self::Ask { .. } => "ask",
///         Self::Answer { .. } => "answer",
///     }
/// #   fn bytes(&self) -> u32 { 4 }
/// #   fn forge(&self, _: Lie, _: &mut Forger<'_>) -> Option<Self> { None }
/// }
///
/// assert_eq!(Ping::KINDS[Ping::Answer { number: 1 }.kind()], "answer");
/// ```
#[macro_export]
macro_rules! kinds {
    ($($pattern:pat $(if $guard:expr)? => $name:literal),+ $(,)?) => {
        const KINDS: &'static [&'static str] = &[$($name),+];

        #[inline]
        fn kind(&self) -> usize {
            const NAMES: &[&str] = &[$($name),+];
            match self {
                $($pattern $(if $guard)? => const { $crate::message::index_of($name, NAMES) },)+
            }
        }
    };
}

/// Returns the index of a kind among the names of all, while the protocol is compiled.
///
/// # Panics
/// If the name does not stand there exactly once.
#[doc(hidden)]
pub const fn index_of(name: &str, names: &[&str]) -> usize {
    let (mut index, mut found) = (names.len(), 0);
    let mut at = 0;
    while at < names.len() {
        if is_same(name.as_bytes(), names[at].as_bytes()) {
            index = at;
            found += 1;
        }
        at += 1;
    }
    assert!(found == 1, "two kinds have one name");
    index
}

/// Whether two byte strings are equal, where `==` is not available.
const fn is_same(one: &[u8], other: &[u8]) -> bool {
    let mut at = 0;
    while at < one.len() && at < other.len() && one[at] == other[at] {
        at += 1;
    }
    at == one.len() && at == other.len()
}

/// A set of kinds of message, as bits over [`Message::KINDS`].
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct Kinds(pub(crate) u64);

impl Kinds {
    /// Every kind.
    pub(crate) const ALL: Self = Self(u64::MAX);

    /// The kinds of these names among `known`; no name at all stands for every kind. Names that are
    /// not known are left out.
    ///
    /// # Panics
    /// If a name stands at the 65th place or later.
    pub(crate) fn named(names: &[String], known: &[&str]) -> Self {
        if names.is_empty() {
            return Self::ALL;
        }
        let places = names.iter().filter_map(|name| known.iter().position(|other| other == name));
        Self(places.fold(0, |bits, place| {
            assert!(place < 64, "a link fault can name the first 64 kinds of message apart");
            bits | 1 << place
        }))
    }

    /// Whether they are all kinds.
    pub(crate) const fn are_all(self) -> bool {
        self.0 == u64::MAX
    }

    /// Whether the kind at this place is among them. Beyond the first 64 that is so if all are.
    #[inline]
    pub(crate) const fn contains(self, kind: usize) -> bool {
        if kind < 64 { self.0 >> kind & 1 == 1 } else { self.0 == u64::MAX }
    }
}

/// As the only name in the `messages` of an attack, this makes it [forge the proof](Message::forge_proof) of each message
/// that has one. It treats the other messages as usual.
pub const PROOFS: &str = "proofs";

/// The same as [`PROOFS`] for an attack that [rearranges](Message::rearrange_proof) each proof.
pub const PROOF_PARTS: &str = "proof_parts";

/// What an attack does to the proofs in its messages.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ProofAttack {
    Forge,
    Rearrange,
}

impl ProofAttack {
    /// The one that the `messages` of an attack name, if any.
    pub(crate) fn named(messages: &[String]) -> Option<Self> {
        match messages {
            [name] if name == PROOFS => Some(Self::Forge),
            [name] if name == PROOF_PARTS => Some(Self::Rearrange),
            _ => None,
        }
    }
}

/// The part of a message that is forged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum Lie {
    /// The content: another value, vote, entry or digest.
    Content,
    /// The term, view or round: one far in the future.
    Round,
    /// The timestamp.
    Time,
    /// A false accusation: that another node failed, lied or fell behind.
    Accusation,
}

/// Context for forging a message: shared random draws, and the keys of all corrupted nodes.
#[derive(Debug)]
pub struct Forger<'a> {
    speaker: Option<NodeId>,
    corrupted: &'a NodeSet,
    pub(crate) on_proofs: Option<ProofAttack>,
    /// Random draws, equal for equal messages, whichever corrupted node forges them.
    pub draw: Draw,
}

static NOBODY: NodeSet = NodeSet::EMPTY;

impl<'a> Forger<'a> {
    /// Returns a context without any keys.
    pub const fn without_keys(draw: Draw) -> Forger<'static> {
        Forger { speaker: None, corrupted: &NOBODY, on_proofs: None, draw }
    }

    /// Returns a context in which the first of these nodes speaks with the keys of all, for tests.
    pub fn of(corrupted: &'a NodeSet) -> Self {
        let draw = Streams::new(0).key(Stream::Adversary).member(0);
        Self::new(corrupted.iter().next(), corrupted, draw)
    }

    /// Whoever speaks through `speaker`, and has the keys of all `corrupted`.
    pub(crate) const fn new(speaker: Option<NodeId>, corrupted: &'a NodeSet, draw: Draw) -> Self {
        Self { speaker, corrupted, on_proofs: None, draw }
    }

    /// Returns the corrupted sender and its key; `None` without keys.
    pub fn speaker(&self) -> Option<(NodeId, Signer)> {
        let speaker = self.speaker?;
        Some((speaker, self.signer(speaker)?))
    }

    /// Returns all corrupted nodes.
    pub const fn corrupted(&self) -> &'a NodeSet {
        self.corrupted
    }

    /// Returns the key of an identity, if the node is corrupted.
    pub fn signer(&self, identity: NodeId) -> Option<Signer> {
        self.corrupted.contains(identity).then(|| Signer::new(identity))
    }

    /// Returns the parts of a proof with one dropped, one repeated, one in the place of another, or two swapped.
    pub fn rearrange<T: Clone>(&mut self, parts: &[T]) -> Vec<T> {
        let mut parts = parts.to_vec();
        if parts.is_empty() {
            return parts;
        }

        let [one, other] = [(); 2].map(|()| self.draw.below(parts.len() as u64) as usize);
        match self.draw.below(4) {
            0 => _ = parts.remove(one),
            1 if one != other => parts[other] = parts[one].clone(),
            2 if one != other => parts.swap(one, other),
            _ => parts.insert(one, parts[one].clone()),
        }
        parts
    }

    /// Returns signatures for a claim that no quorum has made. They are too few, or repeat their signers, or are
    /// `borrowed` from a genuine certificate for something else.
    pub fn certify<T: Hash + ?Sized>(
        &mut self,
        domain: &'static str,
        claim: &T,
        borrowed: &[Signature],
    ) -> Vec<Signature> {
        let own =
            Vec::from_iter(self.corrupted.iter().map(|node| Signer::new(node).sign(domain, claim)));
        // With 3f + 1 nodes, a quorum is 2f + 1.
        let quorum = borrowed.len().max(2 * own.len() + 1);

        match self.draw.below(3) {
            0 => own,
            1 if !borrowed.is_empty() => {
                borrowed.iter().map(|old| self.resign(*old, domain, claim)).collect()
            }
            _ => own.iter().copied().cycle().take(quorum).collect(),
        }
    }

    /// Signs a changed message again, if the adversary has the signer's key; otherwise the old
    /// signature stays and is invalid.
    pub fn resign<T: Hash + ?Sized>(
        &self,
        old: Signature,
        domain: &'static str,
        what: &T,
    ) -> Signature {
        self.signer(old.signer()).map_or(old, |signer| signer.sign(domain, what))
    }
}

/// No message at all, for protocols whose nodes do not talk.
impl Message for Infallible {
    const KINDS: &'static [&'static str] = &[];

    fn kind(&self) -> usize {
        match *self {}
    }

    fn bytes(&self) -> u32 {
        match *self {}
    }

    fn forge(&self, _: Lie, _: &mut Forger<'_>) -> Option<Self> {
        match *self {}
    }
}

/// A record that is written to disk.
pub trait Record: Clone + Debug + Hash + Send + 'static {
    /// The names of the kinds of record, in the order of [`Record::kind`]; the latency of a disk
    /// may depend on them.
    const KINDS: &'static [&'static str];

    /// How old records are compressed, which saves memory in long runs; by default they are not.
    const PACKING: Option<Packing<Self>> = None;

    /// Returns the kind of the record, as an index into [`Record::KINDS`].
    fn kind(&self) -> usize;
}

/// Nothing, for protocols that write nothing.
impl Record for () {
    const KINDS: &'static [&'static str] = &["nothing"];

    fn kind(&self) -> usize {
        0
    }
}

/// Position of a write in a node's log: the `k`-th write has mark `k`, from 1. Writes lost in a
/// crash do not count.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct DiskMark(pub u64);

impl DiskMark {
    /// Before the first write.
    pub const NONE: Self = Self(0);
    /// All writes, also those that are still to come.
    pub const ALL: Self = Self(u64::MAX);
    /// What output waits for that a stalled disk does not hold up either.
    pub const PAST_DISK: Self = Self(u64::MAX - 1);
}

/// A record that is read from disk at boot.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub enum Stored<R> {
    /// An intact record.
    Intact(R),
    /// A corrupted record: its checksum does not match.
    Damaged,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_are_told_apart_by_name() {
        let known = ["append", "vote", "ack"];
        let kinds = Kinds::named(&["vote".to_owned()], &known);
        assert_eq!([0, 1, 2].map(|kind| kinds.contains(kind)), [false, true, false]);
        assert_eq!(Kinds::named(&[], &known), Kinds::ALL);
        assert!(Kinds::ALL.contains(64) && !kinds.contains(64) && !kinds.contains(65));
        assert!(!Kinds::named(&["veto".to_owned()], &known).contains(0));
    }
}
