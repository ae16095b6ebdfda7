//! The options of a socket. Each is modelled, or cannot matter on the simulated network, or is refused.

use std::collections::BTreeMap;
use std::time::Duration;

use sim_core::time::Duration as Span;
use synod_libc::Error::{Errno, Refused};
use synod_libc::libc::*;
use synod_libc::{Error, Result};

use crate::host::tcp::{self, Keepalive};
use crate::host::udp::BUFFER_BYTES;

/// A level and a name.
type Key = [i32; 2];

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
        [SOL_SOCKET, SO_REUSEPORT | SO_BROADCAST] => 0,
        // No segment is ever held back, and a host has one address and no router, queue or smaller MTU on its way.
        [SOL_TCP, TCP_NODELAY | TCP_QUICKACK | TCP_FASTOPEN]
        | [SOL_SOCKET, SO_PRIORITY | SO_MARK]
        | [SOL_IP, IP_TOS | IP_RECVTOS | IP_PKTINFO | IP_MTU_DISCOVER]
        | [
            SOL_IPV6,
            IPV6_TCLASS | IPV6_RECVTCLASS | IPV6_RECVPKTINFO | IPV6_MTU_DISCOVER | IPV6_DONTFRAG,
        ] => 0,
        [SOL_IP, IP_TTL] | [SOL_IPV6, IPV6_UNICAST_HOPS] => 64,
        _ => return None,
    })
}

fn unsupported(key: Key) -> Error {
    let name = match key {
        // Callers probe for offloading, time stamps and queued errors, and do without.
        [SOL_UDP, _]
        | [SOL_SOCKET, SO_TIMESTAMPNS | SO_INCOMING_NAPI_ID]
        | [SOL_IP, IP_RECVERR]
        | [SOL_IPV6, IPV6_RECVERR] => return Errno(ENOPROTOOPT),
        [SOL_IP, IP_ADD_MEMBERSHIP] | [SOL_IPV6, IPV6_ADD_MEMBERSHIP] => "multicast",

        [SOL_SOCKET, SO_RCVLOWAT] => "SO_RCVLOWAT",
        [SOL_TCP, TCP_CORK] => "TCP_CORK",
        [SOL_TCP, TCP_INFO] => "TCP_INFO",
        [level, name] => &format!("the option {name} of level {level}"),
    };
    Refused(format!("but {name} is not simulated"))
}

#[derive(Clone, Default)]
pub(super) struct Options(BTreeMap<Key, Vec<u8>>);

impl Options {
    pub(super) fn set(&mut self, key: Key, value: &[u8]) -> Result {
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
        let value =
            self.0.get(&key).cloned().or_else(|| Some(default_of(key)?.to_ne_bytes().to_vec()));
        value.ok_or_else(|| unsupported(key))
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
        }
    }
}
