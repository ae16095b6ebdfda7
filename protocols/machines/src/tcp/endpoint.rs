//! Where a socket is bound. Two sockets can have one port if their addresses differ (ip(7), ipv6(7)).

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use sim_core::id::NodeId;

use crate::hosts;

/// One of the addresses of a machine.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) enum Address {
    /// The one at which other machines reach it, which is of IPv4.
    #[default]
    Own,
    Loopback(Ipv4Addr),
    LoopbackOfIpv6,
}

impl Address {
    /// That which a call reaches. As on Linux, the unspecified address then means loopback.
    pub(crate) const fn of(ip: IpAddr) -> Self {
        match ip.to_canonical() {
            IpAddr::V4(ip) if ip.is_loopback() => Self::Loopback(ip),
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => Self::Loopback(Ipv4Addr::LOCALHOST),
            IpAddr::V6(Ipv6Addr::LOCALHOST | Ipv6Addr::UNSPECIFIED) => Self::LoopbackOfIpv6,
            _ => Self::Own,
        }
    }

    pub(crate) fn at(self, node: NodeId) -> IpAddr {
        match self {
            Self::Own => hosts::address(node, 0).ip(),
            Self::Loopback(ip) => ip.into(),
            Self::LoopbackOfIpv6 => Ipv6Addr::LOCALHOST.into(),
        }
    }
}

/// The addresses that a socket has. If several sockets have one, the first in this order takes what comes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Scope {
    One(Address),
    Ipv4,
    /// `::` under `IPV6_V6ONLY`.
    Ipv6,
    All,
}

impl Scope {
    fn has(self, address: Address) -> bool {
        match self {
            Self::One(own) => own == address,
            Self::Ipv4 => address != Address::LoopbackOfIpv6,
            Self::Ipv6 => address == Address::LoopbackOfIpv6,
            Self::All => true,
        }
    }

    /// The address from which it sends to this one.
    pub(crate) const fn source(self, destination: Address) -> Address {
        match (self, destination) {
            (Self::One(own), _) => own,
            (_, Address::Loopback(_)) => Address::Loopback(Ipv4Addr::LOCALHOST),
            (_, same) => same,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Endpoint {
    pub(crate) port: u16,
    pub(crate) scope: Scope,
    /// Tells the listeners apart that share it through `SO_REUSEPORT`.
    pub(crate) share: u16,
}

impl Endpoint {
    pub(crate) const fn any(port: u16) -> Self {
        Self { port, scope: Scope::All, share: 0 }
    }

    pub(crate) const fn one(address: Address, port: u16) -> Self {
        Self { port, scope: Scope::One(address), share: 0 }
    }

    /// `address` is one of this machine.
    pub(crate) const fn of(address: SocketAddr) -> Self {
        let scope = match address.ip().to_canonical() {
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => Scope::Ipv4,
            IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Scope::All,
            ip => Scope::One(Address::of(ip)),
        };
        Self { port: address.port(), scope, share: 0 }
    }

    /// The range of a sorted map that has all endpoints with this port.
    pub(crate) const fn with_port(port: u16) -> std::ops::RangeInclusive<Self> {
        Self::one(Address::Own, port)..=Self { share: u16::MAX, ..Self::any(port) }
    }

    pub(crate) fn overlaps(self, other: Self) -> bool {
        self.port == other.port
            && match (self.scope, other.scope) {
                (Scope::One(address), scope) | (scope, Scope::One(address)) => scope.has(address),
                (one, other) => one == other || one == Scope::All || other == Scope::All,
            }
    }
}

/// What `bind` has given to a socket. The endpoint is free again once the socket has dropped this.
pub(crate) struct Binding {
    pub(super) endpoint: Endpoint,
    pub(super) reuses_address: bool,
}
