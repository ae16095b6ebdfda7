//! The runtime of the provider and of a host of tools: it reads requests, and carries out the plan for each.

use std::collections::{BTreeMap, VecDeque};
use std::task::{Context, Poll, Waker};

use serde_json::json;
use sim_core::machine::Act as Told;
use sim_core::time::{Duration, Time};

use super::arrival::{Act, Arrival, Plan};
use super::http::{self, Flaw, LARGEST_REQUEST, Request};
use super::incidents::REFUSAL;
use super::{JOB, PROVIDER, provider, tools};
use crate::logs::tell;
use crate::machine::{Machine, Output, Packet};
use crate::runtime::{Input, Runtime};
use crate::tcp::{Endpoint, Link};

pub(super) const HTTP_PORT: u16 = 80;

/// A connection is closed after so long without a request, as by default at the load balancers of AWS.
const LONGEST_IDLE: Duration = Duration::from_secs(60);

#[derive(Default)]
struct Peer {
    received: Vec<u8>,
    unsent: Vec<u8>,
    /// What is left of the reply to the request with this number.
    plan: VecDeque<(Time, Act)>,
    number: u32,
    /// When something last happened on it.
    used: Time,
    /// Whether it has been told to send the body of its request.
    may_continue: bool,
}

pub(crate) struct Server {
    machine: Machine,
    host: String,
    ports: Vec<u16>,
    peers: BTreeMap<Link, Peer>,
}

impl Server {
    pub(crate) fn new(machine: &Machine) -> Self {
        let job = machine.system().job().expect("only a job has services");
        let host = machine.label().to_owned();
        let own = job.endpoints.iter().filter(|it| it.host == host).map(|it| it.port);
        let mut ports = Vec::from_iter(own.chain((host == PROVIDER).then_some(HTTP_PORT)));
        ports.sort_unstable();
        ports.dedup();
        for port in &ports {
            machine.lock().tcp.listen(Endpoint::any(*port)).expect("a new process has all ports");
        }
        Self { machine: machine.clone(), host, ports, peers: BTreeMap::new() }
    }

    /// Does all that is due on one connection. Returns false once that has ended.
    fn serve(&self, link: Link, peer: &mut Peer, now: Time) -> bool {
        let cx = &Context::from_waker(Waker::noop());
        loop {
            let read = self.machine.lock().tcp.connection(link).poll_take(usize::MAX, false, cx);
            match read {
                Poll::Pending => break,
                Poll::Ready(Ok(bytes)) if !bytes.is_empty() => {
                    peer.received.extend(bytes);
                    peer.used = now;
                }
                Poll::Ready(_) => {
                    if peer.plan.iter().any(|(_, act)| !matches!(act, Act::Close)) {
                        tell(|| {
                            Told::Other(format!(
                                "sees that the job no longer waits for request {}",
                                peer.number
                            ))
                        });
                    }
                    return false;
                }
            }
        }
        if peer.plan.is_empty() && !peer.received.is_empty() {
            let plan = self.next_plan(link.port, peer, now);
            peer.plan.extend(plan.into_iter().map(|(after, act)| (now + after, act)));
        }

        loop {
            while !peer.unsent.is_empty() {
                match self.machine.lock().tcp.connection(link).poll_write(&peer.unsent, cx) {
                    Poll::Ready(Ok(count)) => _ = peer.unsent.drain(..count),
                    Poll::Ready(Err(_)) => return false,
                    Poll::Pending => return true,
                }
            }

            let is_due = |(at, act): &mut (Time, Act)| *at <= now && !matches!(act, Act::Hang);
            let act = peer.plan.pop_front_if(is_due);
            if act.is_some() {
                peer.used = now;
            } else if peer.plan.is_empty() && now >= peer.used + LONGEST_IDLE {
                tell(|| {
                    Told::Other(format!(
                        "closes a connection that has been idle for {LONGEST_IDLE}"
                    ))
                });
                return false;
            }
            match act {
                Some((_, Act::Send(bytes))) => peer.unsent = bytes,
                Some((_, Act::Tell(line))) => tell(|| Told::Other(line)),
                Some((_, Act::KillJob)) => {
                    self.machine.lock().outputs.push(Output::Send(JOB, Packet::Kill));
                }
                Some((_, Act::Close)) => return false,
                Some((_, Act::Hang)) | None => return true,
            }
        }
    }

    /// It is empty while the request is incomplete.
    fn next_plan(&self, port: u16, peer: &mut Peer, now: Time) -> Plan {
        let why = match http::parse(&peer.received) {
            Ok(None) if !peer.may_continue && http::awaits_continue(&peer.received) => {
                peer.may_continue = true;
                return vec![(Duration::ZERO, Act::Send(http::CONTINUE.to_vec()))];
            }
            Ok(None) => return Vec::new(),
            Ok(Some((request, length))) => {
                peer.received.drain(..length);
                peer.may_continue = false;
                return self.plan(&request, port, peer, now);
            }
            Err(Flaw::TooLarge) => format!("a request of more than {} MiB", LARGEST_REQUEST >> 20),
            Err(Flaw::Encrypted) => "a handshake of TLS, but it speaks only http://".to_owned(),
            Err(Flaw::Malformed) => "bytes that are no request of HTTP/1.1".to_owned(),
        };
        self.machine.fail(format!("refuses {why}"));
        vec![(Duration::ZERO, Act::Close)]
    }

    fn plan(&self, request: &Request, port: u16, peer: &mut Peer, now: Time) -> Plan {
        let (system, host) = (self.machine.system(), self.host.as_str());
        let job = system.job().expect("only a job has services");
        let (wall_clock, mut run) = (self.machine.lock().wall_clock, system.run());
        let (seed, ledger) = (run.seed, &mut run.job);

        let number = ledger.count_request(host);
        let is_on_used_connection = std::mem::replace(&mut peer.number, number) > 0;
        let arrival = Arrival {
            job,
            ledger,
            host,
            port,
            request,
            number,
            is_on_used_connection,
            seed,
            now,
            wall_clock,
            api: None,
            incident: None,
        };
        let plan = if host == PROVIDER { provider::plan(arrival) } else { tools::plan(arrival) };
        let (lines, notes) = (std::mem::take(&mut run.job.lines), run.job.take_notes());
        drop(run);

        // A story ends with a violation, so the request that causes one is told before that.
        for line in lines {
            tell(|| Told::Other(line));
        }
        self.machine.lock().outputs.extend(notes.into_iter().map(Output::Note));

        let mut plan = plan.unwrap_or_else(|reason| {
            let body = json!({ "error": { "message": reason } }).to_string();
            self.machine.fail(reason);
            vec![(REFUSAL, Act::Send(http::response(404, &[], &body)))]
        });
        let end = plan.last().map(|(after, _)| *after).unwrap_or_default();
        plan.extend(request.is_last.then_some((end, Act::Close)));
        plan
    }
}

impl Runtime for Server {
    fn step(&mut self, _: std::time::Duration, input: Input<'_>) -> Option<std::time::Duration> {
        if let Input::Event(event) = input {
            event();
        }
        let (cx, now) = (&Context::from_waker(Waker::noop()), self.machine.lock().tcp.now);
        for port in &self.ports {
            while let Poll::Ready(link) =
                self.machine.lock().tcp.poll_accept(Endpoint::any(*port), cx)
            {
                self.peers.insert(link, Peer { used: now, ..Peer::default() });
            }
        }

        let mut peers = std::mem::take(&mut self.peers);
        peers.retain(|link, peer| {
            let goes_on = self.serve(*link, peer, now);
            if !goes_on {
                self.machine.lock().tcp.connection(*link).close(false);
            }
            goes_on
        });
        self.peers = peers;

        // A peer with unsent bytes goes on when its window opens, which is an event of its own.
        let ready = self.peers.values().filter(|peer| peer.unsent.is_empty());
        let next = ready.filter_map(|peer| match peer.plan.front() {
            Some((_, Act::Hang)) => None,
            Some((at, _)) => Some(*at),
            None => Some(peer.used + LONGEST_IDLE),
        });
        next.map(|at| std::time::Duration::from_nanos(at.since(now).as_nanos())).min()
    }
}
