//! The options of a socket. Each is modelled, or cannot matter on the simulated network, or is refused.

use std::collections::BTreeMap;
use std::time::Duration;

use sim_core::time::Duration as Span;
use synod_tracer::Error::{Errno, Refused};
use synod_tracer::libc::*;
use synod_tracer::{Error, Result};

use crate::tcp::{self, Keepalive};
use crate::udp::BUFFER_BYTES;

/// A level and a name.
type Key = [i32; 2];

const CONGESTION: Key = [SOL_TCP, TCP_CONGESTION];
const DEVICE: Key = [SOL_SOCKET, SO_BINDTODEVICE];

/// Its default on Linux; `None` for an option that is not supported.
const fn default_of(key: Key) -> Option<i32> {
    Some(match key {
        [SOL_SOCKET, SO_RCVTIMEO | SO_SNDTIMEO | SO_KEEPALIVE | SO_LINGER | SO_REUSEADDR]
        | [SOL_TCP, TCP_USER_TIMEOUT]
        | [SOL_IPV6, IPV6_V6ONLY] => 0,
        [SOL_SOCKET, SO_RCVBUF | SO_SNDBUF] => BUFFER_BYTES as i32,
        [SOL_TCP, TCP_KEEPIDLE] => 7200,
        [SOL_TCP, TCP_KEEPINTVL] => 75,
        [SOL_TCP, TCP_KEEPCNT] => 9,

        // What these allow is refused when it is tried.
        [SOL_SOCKET, SO_REUSEPORT | SO_BROADCAST | SO_OOBINLINE | SO_PASSCRED]
        | [SOL_IP, IP_MULTICAST_IF]
        | [SOL_IPV6, IPV6_MULTICAST_IF] => 0,
        [SOL_IP, IP_MULTICAST_TTL | IP_MULTICAST_LOOP | IP_MULTICAST_ALL]
        | [SOL_IPV6, IPV6_MULTICAST_HOPS | IPV6_MULTICAST_LOOP | IPV6_MULTICAST_ALL] => 1,

        // No segment or connection is ever held back, and there is no congestion.
        [
            SOL_TCP,
            TCP_NODELAY
            | TCP_CORK
            | TCP_QUICKACK
            | TCP_FASTOPEN
            | TCP_FASTOPEN_CONNECT
            | TCP_DEFER_ACCEPT
            | TCP_NOTSENT_LOWAT
            | TCP_WINDOW_CLAMP
            | TCP_THIN_LINEAR_TIMEOUTS
            | TCP_CONGESTION,
        ]
        | [SOL_SOCKET, SO_BUSY_POLL | SO_INCOMING_CPU] => 0,
        [SOL_SOCKET, SO_MAX_PACING_RATE] => -1,
        [SOL_TCP, TCP_MAXSEG] => 536,
        [SOL_TCP, TCP_SYNCNT] => 6,
        [SOL_TCP, TCP_LINGER2] => 60,

        // A host has one address, and no router, queue or smaller MTU on its way.
        [SOL_SOCKET, SO_PRIORITY | SO_MARK | SO_DONTROUTE | SO_DEBUG | SO_BINDTODEVICE]
        | [
            SOL_IP,
            IP_TOS
            | IP_RECVTOS
            | IP_RECVTTL
            | IP_PKTINFO
            | IP_MTU_DISCOVER
            | IP_FREEBIND
            | IP_TRANSPARENT
            | IP_BIND_ADDRESS_NO_PORT
            | IP_OPTIONS,
        ]
        | [
            SOL_IPV6,
            IPV6_TCLASS | IPV6_RECVTCLASS | IPV6_RECVHOPLIMIT | IPV6_RECVPKTINFO
            | IPV6_MTU_DISCOVER | IPV6_MTU | IPV6_DONTFRAG | IPV6_FREEBIND | IPV6_TRANSPARENT,
        ] => 0,
        [SOL_IP, IP_TTL] | [SOL_IPV6, IPV6_UNICAST_HOPS] => 64,
        [SOL_IP, IP_MTU] => 1500,
        _ => return None,
    })
}

/// The same in the bytes that `getsockopt` returns. Some options can be read, but have no other value.
fn default_bytes(key: Key) -> Option<Vec<u8>> {
    Some(match key {
        [SOL_SOCKET, SO_RCVTIMEO | SO_SNDTIMEO] => vec![0; size_of::<timeval>()],
        [SOL_SOCKET, SO_LINGER] => vec![0; size_of::<linger>()],
        [SOL_SOCKET, SO_RCVLOWAT | SO_SNDLOWAT] => 1_i32.to_ne_bytes().to_vec(),
        [SOL_IP, IP_OPTIONS] | DEVICE => Vec::new(),
        CONGESTION => b"cubic\0\0\0\0\0\0\0\0\0\0\0".to_vec(),
        _ => default_of(key)?.to_ne_bytes().to_vec(),
    })
}

fn unsupported(key: Key) -> Error {
    let name = match key {
        // Callers probe for offloading, time stamps, queued errors and address translation, and do without.
        [SOL_UDP, _]
        | [
            SOL_SOCKET,
            SO_TIMESTAMP | SO_TIMESTAMPNS | SO_TIMESTAMPING | SO_INCOMING_NAPI_ID | SO_ZEROCOPY
            | SO_RXQ_OVFL | SO_MEMINFO | SO_COOKIE | SO_PEERSEC,
        ]
        | [SOL_TCP, TCP_ULP | TCP_INQ | TCP_CC_INFO | TCP_SAVE_SYN]
        | [SOL_IP, IP_RECVERR | SO_ORIGINAL_DST]
        | [SOL_IPV6, IPV6_RECVERR | IP6T_SO_ORIGINAL_DST] => return Errno(ENOPROTOOPT),

        [SOL_IP, IP_ADD_MEMBERSHIP | IP_ADD_SOURCE_MEMBERSHIP | MCAST_JOIN_GROUP]
        | [SOL_IPV6, IPV6_ADD_MEMBERSHIP | MCAST_JOIN_GROUP] => "multicast",
        [SOL_SOCKET, SO_RCVLOWAT] => "SO_RCVLOWAT above 1",
        [SOL_SOCKET, SO_ATTACH_FILTER | SO_ATTACH_BPF] => "a filter of packets",
        [SOL_SOCKET, SO_PEEK_OFF] => "SO_PEEK_OFF",
        [SOL_SOCKET, SO_PEERCRED] => "SO_PEERCRED",
        [SOL_TCP, TCP_REPAIR] => "TCP_REPAIR",
        [SOL_TCP, TCP_MD5SIG] => "TCP_MD5SIG",
        [SOL_SOCKET, name] => &format!("the option {name} of socket(7)"),
        [SOL_TCP, name] => &format!("the option {name} of tcp(7)"),
        [SOL_IP, name] => &format!("the option {name} of ip(7)"),
        [SOL_IPV6, name] => &format!("the option {name} of ipv6(7)"),
        _ => return Errno(ENOPROTOOPT),
    };
    Refused(format!("but {name} is not simulated"))
}

#[derive(Clone, Default)]
pub(super) struct Options(BTreeMap<Key, Vec<u8>>);

impl Options {
    pub(super) fn set(&mut self, key: Key, value: &[u8]) -> Result {
        let key = match key {
            [SOL_SOCKET, SO_SNDBUFFORCE] => [SOL_SOCKET, SO_SNDBUF],
            [SOL_SOCKET, SO_RCVBUFFORCE] => [SOL_SOCKET, SO_RCVBUF],
            [SOL_SOCKET, SO_RCVLOWAT] if value == 1_i32.to_ne_bytes() => return Ok(()),
            // The resolver of glibc asks nothing without this, and a job must tell which host it looks for.
            [SOL_IP, IP_RECVERR] if crate::System::has_job() => return Ok(()),
            [SOL_SOCKET, SO_SNDLOWAT] => return Err(Errno(ENOPROTOOPT)),
            _ => key,
        };
        let is_off = value.iter().all(|byte| *byte == 0) && key[0] != SOL_UDP;
        if default_of(key).is_none() && !is_off {
            return Err(unsupported(key));
        }

        // Linux doubles the size of a buffer for its bookkeeping (socket(7)).
        let number = value.first_chunk().map_or(0, |bytes| u32::from_ne_bytes(*bytes));
        let buffer =
            |least: u32| (number.min(BUFFER_BYTES as u32) * 2).max(least).to_ne_bytes().to_vec();
        let stored = match key {
            [SOL_SOCKET, SO_SNDBUF] => buffer(4608),
            [SOL_SOCKET, SO_RCVBUF] => buffer(2304),
            [SOL_TCP, TCP_KEEPIDLE | TCP_KEEPINTVL] if !(1..=32_767).contains(&number) => {
                return Err(Errno(EINVAL));
            }
            [SOL_TCP, TCP_KEEPCNT] if !(1..=127).contains(&number) => return Err(Errno(EINVAL)),
            _ => value.to_vec(),
        };
        self.0.insert(key, stored);
        Ok(())
    }

    pub(super) fn get(&self, key: Key) -> Result<Vec<u8>> {
        self.0.get(&key).cloned().or_else(|| default_bytes(key)).ok_or_else(|| unsupported(key))
    }

    /// `None` if it has not been set, or is zero.
    pub(super) fn number(&self, key: Key) -> Option<usize> {
        Some(u32::from_ne_bytes(*self.0.get(&key)?.first_chunk()?) as usize)
            .filter(|number| *number > 0)
    }

    /// The value of an option that is a `timeval`.
    pub(super) fn timeout(&self, name: i32) -> Option<Duration> {
        let ([seconds, micros], []) = self.0.get(&[SOL_SOCKET, name])?.as_chunks() else {
            return None;
        };
        let [seconds, micros] = [*seconds, *micros].map(u64::from_ne_bytes);
        Some(Duration::from_secs(seconds).saturating_add(Duration::from_micros(micros)))
            .filter(|time| !time.is_zero())
    }

    /// How long a close waits until the peer has got everything.
    pub(super) fn linger(&self) -> Option<Duration> {
        let ([is_on, seconds], []) = self.0.get(&[SOL_SOCKET, SO_LINGER])?.as_chunks() else {
            return None;
        };
        (*is_on != [0; 4]).then(|| Duration::from_secs(u32::from_ne_bytes(*seconds).into()))
    }

    pub(super) fn of_tcp(&self) -> tcp::Options {
        let value = |name: i32| match self.number([SOL_TCP, name]) {
            Some(number) => number as u64,
            None => default_of([SOL_TCP, name]).unwrap_or(0) as u64,
        };
        tcp::Options {
            send_buffer: self.number([SOL_SOCKET, SO_SNDBUF]),
            receive_buffer: self.number([SOL_SOCKET, SO_RCVBUF]),
            keepalive: self.number([SOL_SOCKET, SO_KEEPALIVE]).map(|_| Keepalive {
                idle: Span::from_secs(value(TCP_KEEPIDLE)),
                interval: Span::from_secs(value(TCP_KEEPINTVL)),
                count: value(TCP_KEEPCNT),
            }),
            user_timeout: self
                .number([SOL_TCP, TCP_USER_TIMEOUT])
                .map(|millis| Span::from_millis(millis as u64)),
            resets_on_close: self.linger() == Some(Duration::ZERO),
            shares_port: self.number([SOL_SOCKET, SO_REUSEPORT]).is_some(),
            reuses_address: [SO_REUSEADDR, SO_REUSEPORT]
                .iter()
                .any(|name| self.number([SOL_SOCKET, *name]).is_some()),
        }
    }
}
