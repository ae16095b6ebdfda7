//! What a message costs: its bytes, its signatures and its requests, added up from its fields.

use std::sync::Arc;

use sim_core::id::{NodeId, OpId};
use sim_core::signature::{SIGNATURE_BYTES, Signature};

use crate::replication::pbft::message::{Batch, Request};

/// The bytes of a message for its addresses and its kind.
const HEADER_BYTES: u32 = 16;
/// The bytes of an operation, its command and its signature. The workload's `payload` is added to them.
const REQUEST_BYTES: u32 = 16 + SIGNATURE_BYTES;
/// As of SHA-256.
pub(super) const DIGEST_BYTES: u32 = 32;

/// The sum over the parts of a message.
pub struct Size<'a> {
    pub(crate) bytes: u32,
    pub(crate) signatures: u32,
    requests: usize,
    each_request: Option<&'a mut dyn FnMut(OpId)>,
    each_digest: Option<&'a mut dyn FnMut(&Request)>,
}

impl<'a> Size<'a> {
    /// Adds a part of `bytes` bytes in all, for which a receiver verifies so many signatures.
    #[inline]
    pub const fn add(&mut self, bytes: u32, signatures: u32) {
        self.bytes = self.bytes.saturating_add(bytes);
        self.signatures += signatures;
    }

    /// Measures a message, and calls `each_request` for the requests in it.
    #[inline]
    pub(crate) fn of(message: &impl Wire, each_request: Option<&'a mut dyn FnMut(OpId)>) -> Self {
        let mut size = Self {
            bytes: HEADER_BYTES,
            signatures: 0,
            requests: 0,
            each_request,
            each_digest: None,
        };
        message.measure(&mut size);
        size
    }

    /// Calls `each` for the requests that a message names by their digests.
    pub(super) fn each_digest(message: &impl Wire, each: &'a mut dyn FnMut(&Request)) {
        message.measure(&mut Self { each_digest: Some(each), ..Self::of(&(), None) });
    }

    pub(super) fn add_digests(&mut self, requests: &[Request]) {
        self.add(DIGEST_BYTES.saturating_mul(requests.len() as u32), 0);
        if let Some(each) = &mut self.each_digest {
            requests.iter().for_each(each);
        }
    }

    #[inline]
    fn add_requests(&mut self, requests: &[Request]) {
        let count = requests.len() as u32;
        self.add(REQUEST_BYTES.saturating_mul(count), count);
        self.requests += requests.len();
        if let Some(each) = &mut self.each_request {
            requests.iter().for_each(|request| each(request.op));
        }
    }
}

/// See [`Protocol::PAYLOADS`](sim_core::protocol::Protocol::PAYLOADS).
pub(crate) fn payloads<M: Wire>(message: &M) -> usize {
    Size::of(message, None).requests
}

/// A value that travels in messages. [`wire!`](crate::wire) implements it for your types.
#[diagnostic::on_unimplemented(
    message = "the size of `{Self}` in a message is not known",
    note = "list its fields with `protocols::wire!`"
)]
pub trait Wire {
    /// Adds its cost to that of its message.
    fn measure(&self, size: &mut Size<'_>);
}

/// A value that can be signed. [`wire!`](crate::wire) implements it for structs.
pub trait Statement: Clone + std::hash::Hash {
    /// What keeps a signature of one type from being valid for another type with equal fields.
    const DOMAIN: &'static str;
}

/// The messages of a protocol. [`wire!`](crate::wire) implements it for enums.
pub trait Kinds {
    /// The names by which faults, costs and traces refer to the variants.
    const KINDS: &'static [&'static str];

    /// Returns the index of its name.
    fn kind(&self) -> usize;
}

/// Derives the cost of a message, or of a part of one, from its fields.
///
/// A struct lists its fields. An enum has one value in each variant, and names the variants for traces and faults.
///
/// ```
/// use protocols::replication::ordering::{Id, Payload, Signed};
///
/// #[derive(Clone, Debug, Hash)]
/// struct Block { round: u64, parent: Id, payload: Payload }
/// protocols::wire!(struct Block { round, parent, payload });
///
/// #[derive(Clone, Debug, Hash)]
/// enum Message { Proposal(Signed<Block>), Fetch(Id) }
/// protocols::wire!(enum Message { Proposal: "proposal", Fetch: "fetch" });
/// ```
///
/// Nothing travels for free, because a list that lacks a field or a variant does not compile:
///
/// ```compile_fail
/// # use protocols::replication::ordering::{Id, Payload};
/// #[derive(Clone, Debug, Hash)]
/// struct Block { round: u64, parent: Id, payload: Payload }
/// protocols::wire!(struct Block { round, parent });
/// ```
#[macro_export]
macro_rules! wire {
    (struct $name:ident { $($field:ident),+ $(,)? }) => {
        impl $crate::replication::ordering::Wire for $name {
            fn measure(&self, size: &mut $crate::replication::ordering::Size<'_>) {
                // Never called. For a field that is not listed, the compiler reports "missing field".
                let _ = |$($field),+| Self { $($field),+ };
                $($crate::replication::ordering::Wire::measure(&self.$field, size);)+
            }
        }

        impl $crate::replication::ordering::Statement for $name {
            const DOMAIN: &'static str = stringify!($name);
        }
    };
    (enum $name:ident { $($variant:ident: $kind:literal),+ $(,)? }) => {
        impl $crate::replication::ordering::Wire for $name {
            fn measure(&self, size: &mut $crate::replication::ordering::Size<'_>) {
                match self {
                    $(Self::$variant(part) => $crate::replication::ordering::Wire::measure(part, size),)+
                }
            }
        }

        impl $crate::replication::ordering::Kinds for $name {
            ::sim_core::kinds! { $(Self::$variant(_) => $kind),+ }
        }
    };
}

/// The methods of [`Message`](sim_core::message::Message) that follow from [`Wire`].
macro_rules! measured {
    () => {
        fn bytes(&self) -> u32 {
            Size::of(self, None).bytes
        }

        fn signatures(&self) -> u32 {
            Size::of(self, None).signatures
        }

        fn signed_requests(&self, each: &mut dyn FnMut(sim_core::id::OpId)) {
            Size::of(self, Some(each));
        }
    };
}
pub(crate) use measured;

macro_rules! fixed_size {
    ($($name:ty: $bytes:expr),+) => {$(
        impl Wire for $name {
            fn measure(&self, size: &mut Size<'_>) {
                size.add($bytes, 0);
            }
        }
    )+};
}
fixed_size!((): 0, bool: 1, u8: 1, u16: 2, u32: 4, u64: 8, NodeId: 4);

impl Wire for Signature {
    fn measure(&self, size: &mut Size<'_>) {
        size.add(SIGNATURE_BYTES, 1);
    }
}

impl Wire for Request {
    #[inline]
    fn measure(&self, size: &mut Size<'_>) {
        size.add_requests(std::slice::from_ref(self));
    }
}

impl Wire for Batch {
    #[inline]
    fn measure(&self, size: &mut Size<'_>) {
        size.add_requests(self.as_slice());
    }
}

impl<T: Wire> Wire for [T] {
    fn measure(&self, size: &mut Size<'_>) {
        for part in self {
            part.measure(size);
        }
    }
}

impl<T: Wire> Wire for Vec<T> {
    fn measure(&self, size: &mut Size<'_>) {
        self.as_slice().measure(size);
    }
}

impl<T: Wire> Wire for Option<T> {
    fn measure(&self, size: &mut Size<'_>) {
        self.as_slice().measure(size);
    }
}

impl<T: Wire + ?Sized> Wire for Arc<T> {
    fn measure(&self, size: &mut Size<'_>) {
        T::measure(self, size);
    }
}

impl<T: Wire + ?Sized> Wire for Box<T> {
    fn measure(&self, size: &mut Size<'_>) {
        T::measure(self, size);
    }
}

impl<A: Wire, B: Wire> Wire for (A, B) {
    fn measure(&self, size: &mut Size<'_>) {
        self.0.measure(size);
        self.1.measure(size);
    }
}
