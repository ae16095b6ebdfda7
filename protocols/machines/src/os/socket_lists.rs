//! The files of `/proc/net` that list the sockets of a machine, as proc_net(5) describes them. `ss` and `lsof` read these.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};

use synod_tracer::libc::SOCK_STREAM;

use super::descriptors::Kind;
use super::socket::Role;
use super::threads::Thread;
use crate::lock;

/// `__SO_ACCEPTCON`.
const LISTENS: u32 = 1 << 16;

/// An address as words of 32 bits in the byte order of the machine, and its port.
fn hexadecimal(address: SocketAddr) -> String {
    let octets = match address.ip() {
        IpAddr::V4(ip) => ip.octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let mut text = String::new();
    for word in octets.as_chunks().0 {
        text += &format!("{:08X}", u32::from_ne_bytes(*word));
    }
    format!("{text}:{:04X}", address.port())
}

impl Thread {
    /// The text of `tcp`, `udp`, `tcp6` or `udp6`.
    pub(super) fn internet_sockets_text(&self, has_datagrams: bool, is_ipv6: bool) -> String {
        let mut rows = BTreeMap::new();
        for description in self.tree.descriptions() {
            let Kind::Socket(socket) = &description.kind else { continue };
            let socket = lock(socket);
            let is_listed = match socket.role() {
                Role::Datagrams => has_datagrams && socket.local.port() != 0,
                Role::Listener | Role::Stream(_) => !has_datagrams && !socket.is_over(),
                Role::Undecided => false,
            };
            if is_listed && socket.local.is_ipv6() == is_ipv6 {
                let nobody = SocketAddr::new(socket.unspecified(), 0);
                let [own, peer] = [socket.local, socket.peer.unwrap_or(nobody)].map(hexadecimal);
                let (state, unread, inode) = (socket.state(), socket.readable(), description.inode);
                let user = self.program().user[0];
                let row = format!(
                    "{own} {peer} {state:02X} 00000000:{unread:08X} 00:00000000 00000000 {user:5}        0 {inode} 1 0000000000000000"
                );
                rows.insert(inode, row);
            }
        }

        let peer = if is_ipv6 { "remote_address" } else { "rem_address" };
        let mut text = format!(
            "  sl  local_address {peer}   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n"
        );
        for (place, row) in rows.values().enumerate() {
            text += &format!("{place:4}: {row}\n");
        }
        text
    }

    /// The text of `unix`.
    pub(super) fn unix_sockets_text(&self) -> String {
        let mut rows = BTreeMap::new();
        for description in self.tree.descriptions() {
            let Kind::Pipe(end) = &description.kind else { continue };
            let Some(socket_type) = end.socket_type else { continue };
            let (naming, inode) = (lock(&end.naming), description.inode);
            let flags = if naming.listens() { LISTENS } else { 0 };
            let state = if naming.is_unconnected() && socket_type == SOCK_STREAM { 1 } else { 3 };
            let name = match naming.names[0].as_slice() {
                [] => String::new(),
                [0, name @ ..] => format!(" @{}", String::from_utf8_lossy(name)),
                [path @ .., _] => format!(" {}", String::from_utf8_lossy(path)),
            };
            let row = format!(
                "0000000000000000: 00000002 00000000 {flags:08X} {socket_type:04X} {state:02X} {inode}{name}\n"
            );
            rows.insert(inode, row);
        }
        let heading = "Num       RefCount Protocol Flags    Type St Inode Path\n";
        heading.to_owned() + &String::from_iter(rows.into_values())
    }
}
