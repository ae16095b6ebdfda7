//! The network interfaces of a machine, as netlink and the requests of netdevice(7) describe them.

use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr};
use std::task::{Context, Poll, Waker};

use synod_tracer::Error::Errno;
use synod_tracer::Result;
use synod_tracer::libc::*;

use super::threads::Thread;
use crate::hosts;
use crate::machine::{wait, wake};

const HEADER_BYTES: usize = size_of::<nlmsghdr>();

/// An `ifreq` is a name and a value.
const REQUEST_BYTES: usize = size_of::<ifreq>();

pub(super) struct Interface {
    pub(super) index: u32,
    pub(super) name: &'static str,
    pub(super) address: Ipv4Addr,
    prefix: u8,
    pub(super) flags: u32,
    pub(super) mtu: u32,
    pub(super) kind: u16,
    pub(super) hardware: [u8; 6],
}

impl Interface {
    fn all_of(address: Ipv4Addr) -> [Self; 2] {
        let (up, [a, b, c, d]) = (IFF_UP | IFF_RUNNING | IFF_LOWER_UP, address.octets());
        let loopback = Self {
            index: 1,
            name: "lo",
            address: Ipv4Addr::LOCALHOST,
            prefix: 8,
            flags: (up | IFF_LOOPBACK) as u32,
            mtu: 65_536,
            kind: ARPHRD_LOOPBACK,
            hardware: [0; 6],
        };
        let ethernet = Self {
            index: 2,
            name: "eth0",
            address,
            prefix: 16,
            flags: (up | IFF_BROADCAST | IFF_MULTICAST) as u32,
            mtu: 1500,
            kind: ARPHRD_ETHER,
            hardware: [2, 0, a, b, c, d],
        };
        [loopback, ethernet]
    }

    pub(super) const fn mask(&self) -> Ipv4Addr {
        Ipv4Addr::from_bits(u32::MAX << (32 - self.prefix))
    }

    fn broadcast(&self) -> Ipv4Addr {
        if self.address.is_loopback() { Ipv4Addr::UNSPECIFIED } else { self.address | !self.mask() }
    }

    fn terminated_name(&self) -> Vec<u8> {
        [self.name.as_bytes(), &[0]].concat()
    }

    /// An `ifinfomsg` with its attributes.
    fn link(&self) -> Vec<u8> {
        const OPERATING: [u8; 1] = [6];
        [
            &[0, 0][..],
            &self.kind.to_ne_bytes(),
            &self.index.to_ne_bytes(),
            &self.flags.to_ne_bytes(),
            &[0; 4],
            &attribute(IFLA_IFNAME, &self.terminated_name()),
            &attribute(IFLA_MTU, &self.mtu.to_ne_bytes()),
            &attribute(IFLA_OPERSTATE, &OPERATING),
            &attribute(IFLA_ADDRESS, &self.hardware),
        ]
        .concat()
    }

    /// An `ifaddrmsg` with its attributes.
    fn address(&self) -> Vec<u8> {
        let scope = if self.address.is_loopback() { RT_SCOPE_HOST } else { RT_SCOPE_UNIVERSE };
        let mut bytes = vec![AF_INET as u8, self.prefix, IFA_F_PERMANENT as u8, scope];
        bytes.extend(self.index.to_ne_bytes());
        bytes.extend(attribute(IFA_ADDRESS, &self.address.octets()));
        bytes.extend(attribute(IFA_LOCAL, &self.address.octets()));
        if !self.address.is_loopback() {
            bytes.extend(attribute(IFA_BROADCAST, &self.broadcast().octets()));
        }
        bytes.extend(attribute(IFA_LABEL, &self.terminated_name()));
        bytes
    }

    /// An `rtmsg` with its attributes. A machine reaches its own subnet, and has no default route.
    fn route(&self) -> Vec<u8> {
        [
            &[
                AF_INET as u8,
                self.prefix,
                0,
                0,
                RT_TABLE_MAIN,
                RTPROT_KERNEL,
                RT_SCOPE_LINK,
                RTN_UNICAST,
            ][..],
            &[0; 4],
            &attribute(RTA_DST, &(self.address & self.mask()).octets()),
            &attribute(RTA_PREFSRC, &self.address.octets()),
            &attribute(RTA_OIF, &self.index.to_ne_bytes()),
        ]
        .concat()
    }

    /// The `ifreq` that answers a request.
    fn answer(&self, request: Ioctl) -> Result<Vec<u8>> {
        let address =
            |ip: Ipv4Addr| [&(AF_INET as u16).to_ne_bytes()[..], &[0; 2], &ip.octets()].concat();
        let value = match request {
            SIOCGIFADDR | SIOCGIFDSTADDR => address(self.address),
            SIOCGIFNETMASK => address(self.mask()),
            SIOCGIFBRDADDR => address(self.broadcast()),
            SIOCGIFFLAGS => (self.flags as u16).to_ne_bytes().to_vec(),
            SIOCGIFMTU => self.mtu.to_ne_bytes().to_vec(),
            SIOCGIFINDEX | SIOCGIFNAME => self.index.to_ne_bytes().to_vec(),
            SIOCGIFHWADDR => [&self.kind.to_ne_bytes()[..], &self.hardware].concat(),
            SIOCGIFMETRIC | SIOCGIFTXQLEN => Vec::new(),
            _ => return Err(Errno(EOPNOTSUPP)),
        };

        let mut bytes = vec![0; REQUEST_BYTES];
        bytes[..self.name.len()].copy_from_slice(self.name.as_bytes());
        bytes[IFNAMSIZ..IFNAMSIZ + value.len()].copy_from_slice(&value);
        Ok(bytes)
    }
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let length = 4 + value.len();
    let mut bytes = [&(length as u16).to_ne_bytes()[..], &kind.to_ne_bytes(), value].concat();
    bytes.resize(length.next_multiple_of(4), 0);
    bytes
}

/// A socket of the family `NETLINK_ROUTE`. Nothing ever changes, so it only answers requests.
#[derive(Default)]
pub(super) struct Netlink {
    answers: VecDeque<Vec<u8>>,
    waiting: Vec<Waker>,
}

impl Netlink {
    /// Takes one request. `port` is the address of this socket.
    pub(super) fn send(
        &mut self,
        request: &[u8],
        interfaces: &[Interface; 2],
        port: u32,
    ) -> Result {
        let (header, body) = request.split_first_chunk::<HEADER_BYTES>().ok_or(Errno(EINVAL))?;
        let [kind, flags] = [4, 6].map(|at| u16::from_ne_bytes([header[at], header[at + 1]]));
        let message = |kind: u16, flags: c_int, body: &[u8]| {
            let length = (HEADER_BYTES + body.len()) as u32;
            let (flags, sequence) = ((flags as u16).to_ne_bytes(), &header[8..12]);
            [
                &length.to_ne_bytes()[..],
                &kind.to_ne_bytes(),
                &flags,
                sequence,
                &port.to_ne_bytes(),
                body,
            ]
            .concat()
        };
        wake(&mut self.waiting);

        let wants_ipv4 =
            matches!(body.first().map(|it| c_int::from(*it)), None | Some(AF_UNSPEC | AF_INET));
        let bodies = match kind {
            _ if c_int::from(flags) & NLM_F_DUMP == 0 => {
                let error = [&(-EOPNOTSUPP).to_ne_bytes()[..], header].concat();
                self.answers.push_back(message(NLMSG_ERROR as u16, 0, &error));
                return Ok(());
            }
            RTM_GETLINK => interfaces.iter().map(Interface::link).collect(),
            RTM_GETADDR if wants_ipv4 => interfaces.iter().map(Interface::address).collect(),
            RTM_GETROUTE if wants_ipv4 => vec![interfaces[1].route()],
            _ => Vec::new(),
        };

        // Each `RTM_NEW…` is two below its `RTM_GET…`.
        let entries =
            Vec::from_iter(bodies.iter().flat_map(|body| message(kind - 2, NLM_F_MULTI, body)));
        self.answers.extend((!entries.is_empty()).then_some(entries));
        self.answers.push_back(message(NLMSG_DONE as u16, NLM_F_MULTI, &[0; 4]));
        Ok(())
    }

    pub(super) fn poll_receive(&mut self, peeks: bool, cx: &Context<'_>) -> Poll<Vec<u8>> {
        let answer = if peeks { self.answers.front().cloned() } else { self.answers.pop_front() };
        answer.map_or_else(|| wait(&mut self.waiting, cx), Poll::Ready)
    }

    pub(super) fn watch(&mut self, cx: &Context<'_>) -> i32 {
        let _ = wait::<()>(&mut self.waiting, cx);
        if self.answers.is_empty() { EPOLLOUT } else { EPOLLIN | EPOLLOUT }
    }
}

impl Thread {
    pub(super) fn interfaces(&self) -> [Interface; 2] {
        let IpAddr::V4(address) = hosts::address(self.machine().lock().id, 0).ip() else {
            unreachable!("hosts have no other address")
        };
        Interface::all_of(address)
    }

    /// Answers an `ifreq`. `SIOCGIFCONF` takes none, and gets one for each interface.
    pub(super) fn answer_of_interfaces(&self, request: Ioctl, given: &[u8]) -> Result<Vec<u8>> {
        let interfaces = self.interfaces();
        if request == SIOCGIFCONF {
            return Ok(
                [interfaces[0].answer(SIOCGIFADDR)?, interfaces[1].answer(SIOCGIFADDR)?].concat()
            );
        }

        let is_meant = |interface: &&Interface| match request {
            SIOCGIFNAME => given[IFNAMSIZ..].starts_with(&interface.index.to_ne_bytes()),
            _ => given.starts_with(&interface.terminated_name()),
        };
        interfaces.iter().find(is_meant).ok_or(Errno(ENODEV))?.answer(request)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 128, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn each_request_gets_whole_messages_and_an_end(mut request in prop::collection::vec(any::<u8>(), 0..40), kind in 0..32_u16) {
            if let Some(field) = request.get_mut(4..6) {
                field.copy_from_slice(&kind.to_ne_bytes());
            }
            let mut socket = Netlink::default();
            let result = socket.send(&request, &Interface::all_of(Ipv4Addr::new(10, 0, 0, 1)), 7);
            prop_assert_eq!(result.is_ok(), request.len() >= HEADER_BYTES);

            let all = Vec::from(socket.answers).concat();
            let (mut rest, mut last) = (&all[..], NLMSG_DONE);
            while let Some(length) = rest.first_chunk().map(|it| u32::from_ne_bytes(*it) as usize) {
                prop_assert!(length.is_multiple_of(4) && rest[8..12] == request[8..12]);
                (last, rest) = (u16::from_ne_bytes([rest[4], rest[5]]).into(), &rest[length..]);
            }
            prop_assert!([NLMSG_DONE, NLMSG_ERROR].contains(&last));
        }
    }
}
