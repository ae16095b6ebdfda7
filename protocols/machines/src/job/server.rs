//! The runtime of the provider and of a host of tools: it reads requests, and carries out the plan for each.

use std::collections::{BTreeMap, VecDeque};
use std::task::{Context, Poll, Waker};

use serde_json::json;
use sim_core::digest::Digest;
use sim_core::fault::{Incident, IncidentKind as Kind};
use sim_core::machine::Act as Told;
use sim_core::time::{Duration, Time};

use super::http::{self, Flaw, LARGEST_REQUEST, Request};
use super::incidents::REFUSAL;
use super::ledger::Ledger;
use super::{JOB, Job, PROVIDER, provider, tools};
use crate::logs::tell;
use crate::machine::{Machine, Output, Packet};
use crate::runtime::{Input, Runtime};
use crate::tcp::{Endpoint, Link};

pub(super) const HTTP_PORT: u16 = 80;

/// One part of a reply.
pub(super) enum Act {
    Send(Vec<u8>),
    /// A line of the story.
    Tell(String),
    Close,
    KillJob,
    /// The connection stays open until the job gives up.
    Hang,
}

/// Each act has its time since the request.
pub(super) type Plan = Vec<(Duration, Act)>;

/// A request at the moment of its arrival.
pub(super) struct Arrival<'a> {
    pub(super) job: &'a Job,
    pub(super) ledger: &'a mut Ledger,
    pub(super) host: &'a str,
    pub(super) port: u16,
    pub(super) request: &'a Request,
    /// Its number among those to its host.
    pub(super) number: u32,
    pub(super) incident: Option<&'a Incident>,
    pub(super) seed: u64,
    pub(super) now: Time,
    pub(super) wall_clock: Time,
}

impl Arrival<'_> {
    pub(super) fn is(&self, kind: Kind) -> bool {
        self.incident.is_some_and(|it| it.kind == kind)
    }

    /// How a story names it.
    pub(super) fn name(&self) -> String {
        format!("request {}", self.number)
    }

    /// The plan for an error, with `Retry-After` if there is a time.
    pub(super) fn refusal(
        &self,
        status: u16,
        why: &str,
        body: &str,
        after: Duration,
        retry_after: Option<Duration>,
    ) -> Plan {
        let seconds = retry_after.map(|time| time.as_nanos().div_ceil(1_000_000_000));
        let headers = Vec::from_iter(seconds.map(|it| ("retry-after", it.to_string())));
        let wait = seconds.map(|it| format!(", retry after {it} s")).unwrap_or_default();
        vec![
            (after, Act::Tell(format!("refuses {} with {status}: {why}{wait}", self.name()))),
            (after, Act::Send(http::response(status, &headers, body))),
        ]
    }

    /// The plan of an incident that withholds the reply to a request which was carried out in this time.
    pub(super) fn withheld(&self, takes: Duration) -> Option<Plan> {
        let name = self.name();
        let (words, last) = match self.incident?.kind {
            Kind::Hang => return Some(self.hang()),
            Kind::Kill => (format!("has carried out {name}, and is about to reply"), Act::KillJob),
            Kind::LostReply => {
                (format!("closes the connection without a reply to {name}"), Act::Close)
            }
            _ => return None,
        };
        Some(vec![(takes, Act::Tell(words)), (takes, last), (takes, Act::Hang)])
    }

    pub(super) fn hang(&self) -> Plan {
        let words = format!("will never reply to {}", self.name());
        vec![(Duration::ZERO, Act::Tell(words)), (Duration::ZERO, Act::Hang)]
    }
}

#[derive(Default)]
struct Peer {
    received: Vec<u8>,
    unsent: Vec<u8>,
    /// What is left of the reply to the request with this number.
    plan: VecDeque<(Time, Act)>,
    number: u32,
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
                Poll::Ready(Ok(bytes)) if !bytes.is_empty() => peer.received.extend(bytes),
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
            match peer.plan.pop_front_if(is_due) {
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
            Ok(None) => return Vec::new(),
            Ok(Some((request, length))) => {
                peer.received.drain(..length);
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
        let contents = Digest::of(&(&request.method, &request.target, &request.body));
        let incident = ledger.begun.hit(job, host, number, contents, now);
        ledger.note_incident(incident);
        peer.number = number;

        let arrival =
            Arrival { job, ledger, host, port, request, number, incident, seed, now, wall_clock };
        let plan = if host == PROVIDER { provider::plan(arrival) } else { tools::plan(arrival) };
        let notes = run.job.take_notes();
        drop(run);

        let mut plan = plan.unwrap_or_else(|reason| {
            let body = json!({ "error": { "message": reason } }).to_string();
            self.machine.fail(reason);
            vec![(REFUSAL, Act::Send(http::response(404, &[], &body)))]
        });
        // A story ends with a violation, so the request that causes one is told before that.
        let at_once =
            plan.iter().take_while(|(after, act)| after.is_zero() && matches!(act, Act::Tell(_)));
        for (_, act) in plan.drain(..at_once.count()) {
            if let Act::Tell(line) = act {
                tell(|| Told::Other(line));
            }
        }
        self.machine.lock().outputs.extend(notes.into_iter().map(Output::Note));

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
                self.peers.insert(link, Peer::default());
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
        let next =
            ready.filter_map(|peer| peer.plan.front()).filter(|(_, act)| !matches!(act, Act::Hang));
        next.map(|(at, _)| std::time::Duration::from_nanos(at.since(now).as_nanos())).min()
    }
}
