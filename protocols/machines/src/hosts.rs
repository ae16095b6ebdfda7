//! The names and addresses of hosts. Node 0 is `n0` at 10.0.0.1, and clients follow the nodes.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use sim_core::id::NodeId;

use crate::System;

const FIRST_ADDRESS: u32 = Ipv4Addr::new(10, 0, 0, 1).to_bits();

pub(crate) fn address(node: NodeId, port: u16) -> SocketAddr {
    (Ipv4Addr::from_bits(FIRST_ADDRESS + node.0), port).into()
}

/// The address of a host that needs no lookup.
pub(crate) fn literal(host: &str) -> Option<IpAddr> {
    if host == "localhost" { Some(Ipv4Addr::LOCALHOST.into()) } else { host.parse().ok() }
}

impl System {
    /// How stories call a node or a client.
    pub(crate) fn label(&self, id: NodeId) -> String {
        if let Some(name) = self.cluster.as_ref().and_then(|cluster| cluster.name(id)) {
            return name.to_owned();
        }
        id.index()
            .checked_sub(self.nodes.len())
            .map_or_else(|| id.to_string(), |client| format!("c{client}"))
    }

    pub(crate) fn hosts(&self) -> impl Iterator<Item = NodeId> {
        (0..(self.nodes.len() + self.client_count()) as u32).map(NodeId)
    }

    pub(crate) fn resolve(&self, host: &str) -> Option<IpAddr> {
        let named = self.names.iter().find(|(name, _)| name.eq_ignore_ascii_case(host));
        let node = named.map(|(_, id)| NodeId(*id as u32));
        Some(address(node.or_else(|| self.hosts().find(|id| self.label(*id) == host))?, 0).ip())
    }

    /// The contents of `/etc/hosts`.
    pub(crate) fn hosts_file(&self) -> String {
        let mut text = "127.0.0.1 localhost\n".to_owned();
        for id in self.hosts() {
            let name = self.names.iter().find(|(_, node)| *node == id.index());
            let name = name.filter(|_| self.cluster.is_none());
            text += &format!(
                "{} {} {}\n",
                address(id, 0).ip(),
                self.label(id),
                name.map_or("", |it| &it.0)
            );
        }
        text
    }

    /// The host that an address means at the node `me`.
    pub(crate) fn node_at(&self, ip: IpAddr, me: NodeId) -> Option<NodeId> {
        let ip = ip.to_canonical();
        if ip.is_loopback() || ip.is_unspecified() {
            return Some(me);
        }
        self.hosts().find(|id| address(*id, 0).ip() == ip)
    }
}
