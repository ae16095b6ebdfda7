//! TCP as a flow of bytes: how much a connection may send, and how connections share an uplink.
//!
//! There are no packets. A connection sends bursts of as many bytes as its [`Window`] allows, and each burst is
//! acknowledged a round trip after it has left. Names in comments are those of Linux 6.12, under `net/ipv4`.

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
