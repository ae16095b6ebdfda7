//! Where a socket is bound. Two sockets can have one port if their addresses differ (ip(7)).

use std::net::SocketAddr;

use super::Link;

/// Which of the two addresses of a machine a socket has. All loopback addresses count as one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Scope {
    Any,
    Loopback,
    /// The address at which other machines reach it.
    Own,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Endpoint {
    pub(crate) port: u16,
    pub(crate) scope: Scope,
}

impl Endpoint {
    pub(crate) const fn any(port: u16) -> Self {
        Self { port, scope: Scope::Any }
    }

    /// `address` is one of this machine.
    pub(crate) const fn of(address: SocketAddr) -> Self {
        let scope = match address.ip().to_canonical() {
            ip if ip.is_unspecified() => Scope::Any,
            ip if ip.is_loopback() => Scope::Loopback,
            _ => Scope::Own,
        };
        Self { port: address.port(), scope }
    }

    /// This end of a connection.
    pub(super) const fn of_link(link: Link) -> Self {
        Self { port: link.port, scope: if link.is_loopback { Scope::Loopback } else { Scope::Own } }
    }

    pub(super) fn overlaps(self, other: Self) -> bool {
        let has_any = self.scope == Scope::Any || other.scope == Scope::Any;
        self.port == other.port && (has_any || self.scope == other.scope)
    }
}

/// What `bind` has given to a socket. The endpoint is free again once the socket has dropped this.
pub(crate) struct Binding {
    pub(super) endpoint: Endpoint,
    pub(super) reuses_address: bool,
}
