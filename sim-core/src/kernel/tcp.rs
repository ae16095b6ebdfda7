//! TCP as a flow of bytes: how much a connection may send, and how connections share an uplink.
//!
//! There are no packets. A connection sends bursts of as many bytes as its [`Window`] allows, and each burst is
//! acknowledged a round trip after it has left. Names in comments are those of Linux 6.12, under `net/ipv4`.
//!
//! A benchmark moves gigabytes, and an event for each packet would take too long. So this model keeps only what decides
//! when the last byte of a message arrives:
//!
//! - The window begins in slow start, follows CUBIC after a loss, and shrinks while it is not used.
//! - The connections of a node that have something to send share its [`Uplink`] equally.
//! - A loss pauses a connection until it would be noticed. `world::flows` decides that, and moves the messages.
//!
//! It leaves out the following:
//!
//! - Acknowledgements take no bandwidth, and are neither delayed nor lost.
//! - No router has a queue that overflows, so a connection loses segments only by the settings and faults of its link.
//! - A slow reader does not close the window. Only the largest window of the scenario limits it.
//! - There is no other congestion control, such as BBR.
//!
//! Real programs do not use this model. They need bytes and sockets, which the crate `machines` simulates.

mod uplink;
mod window;

pub(crate) use uplink::Uplink;
pub(crate) use window::{Tuning, Window};

/// The data in a packet of 1,500 bytes, after the headers of IP and of TCP with timestamps.
pub(crate) const SEGMENT: u64 = 1_448;

/// Those headers, and that of Ethernet.
const HEADERS: u64 = 20 + 32 + 14;

/// The bytes that so much data from this offset of a message takes on a link.
pub(crate) const fn on_wire(offset: u64, data: u64) -> u64 {
    data + ((offset + data).div_ceil(SEGMENT) - offset.div_ceil(SEGMENT)) * HEADERS
}
