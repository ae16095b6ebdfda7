//! One Redis Sentinel, after src/sentinel.c of Redis 7, whose names the comments use.
//!
//! Each Sentinel pings the servers and has its own opinion of the primary. Once `voter_quorum` of them take it to be down,
//! one stands for election, and with a majority of the votes it carries out the failover. The others learn the result
//! from its hellos. The servers know nothing of all this, and keep their roles until a Sentinel gives them others.

pub(super) mod message;
mod server;
mod election;
mod failover;

use sim_core::id::{NodeId, NodeSet};
use sim_core::protocol::Stored;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, Time};

use self::election::Peer;
use self::failover::Failover;
use self::message::{Epochs, Info, ToSentinel, ToServer};
use self::server::Server;
use super::message::{Message, Record, Timer};
use super::{Context, replicas};

/// The period of questions to peers, and of `INFO` during a failover.
const SECOND: Duration = Duration::from_secs(1);
const INFO_PERIOD: Duration = Duration::from_secs(10);
const HELLO_PERIOD: Duration = Duration::from_secs(2);

/// Each tick has a frequency from this to nearly twice this, so that Sentinels seldom stand for election at once.
const TICKS_PER_SECOND: u64 = 10;

/// A Sentinel whose tick is so late distrusts its times, and does nothing but listen and vote for `TILT_PERIOD`.
const TILT_TRIGGER: Duration = Duration::from_secs(2);
const TILT_PERIOD: Duration = Duration::from_secs(30);

/// `sentinel_min_link_reconnect_period`.
pub(super) const DIAL_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Clone, Debug, Hash)]
pub(super) struct Sentinel {
    epochs: Epochs,
    /// The server that it watches as the primary. During its own failover that is still the old one.
    watched: NodeId,
    servers: Vec<Server>,
    peers: Vec<Peer>,
    /// Who got its last vote.
    vote: Option<NodeId>,
    /// When it last stood for election or voted for another.
    last_attempt: Time,
    failover: Option<Failover>,
    last_tick: Time,
    last_hello: Time,
    tilted: Option<Time>,
    /// The replicas that its last failover could not have promoted even if they answered.
    pub(super) barred: NodeSet,
}

fn age(time: Time, ctx: &Context<'_>) -> Duration {
    ctx.wall_clock().since(time)
}

/// A random moment of the last period.
fn earlier(period: Duration, ctx: &mut Context<'_>) -> Time {
    let ago = ctx.random().below(period.as_nanos());
    Time::from_nanos(ctx.wall_clock().as_nanos().saturating_sub(ago))
}

fn plan_tick(ctx: &mut Context<'_>) {
    let frequency = TICKS_PER_SECOND + ctx.random().below(TICKS_PER_SECOND);
    ctx.set_timer(Timer::Tick, Duration::from_millis(1_000 / frequency));
}

impl Sentinel {
    pub(super) fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let epochs = match disk.last() {
            Some(Stored::Intact(Record::Sentinel(epochs))) => **epochs,
            _ => Epochs {
                current: 0,
                voted: 0,
                of_primary: 0,
                primary: ctx.config().first_primary(),
            },
        };
        let all = ctx.config().sentinels(ctx.cluster());
        let mut sentinel = Self {
            epochs,
            watched: epochs.primary,
            servers: Vec::new(),
            peers: all.iter().filter(|node| *node != ctx.me()).map(Peer::new).collect(),
            vote: None,
            last_attempt: Time::ZERO,
            failover: None,
            last_tick: ctx.wall_clock(),
            last_hello: earlier(HELLO_PERIOD, ctx),
            tilted: None,
            barred: NodeSet::EMPTY,
        };

        sentinel.watch_primary(ctx);
        if ctx.elapsed() == Time::ZERO {
            for server in &mut sentinel.servers {
                server.draw_phases(ctx);
            }
        }
        // Without a phase, all ticks of all Sentinels would fall on whole milliseconds, and often on the same.
        let first = ctx.random().below(SECOND.as_nanos() / TICKS_PER_SECOND);
        ctx.set_timer(Timer::Tick, Duration::from_nanos(first));
        sentinel
    }

    /// Forgets all about the servers and the last election: `sentinelResetMasterAndChangeAddress`.
    fn watch_primary(&mut self, ctx: &mut Context<'_>) {
        self.watched = self.epochs.primary;
        let copies = ctx.config().copies(replicas(ctx.cluster()));
        self.servers =
            copies.iter().map(|node| Server::new(node, self.watched, ctx.wall_clock())).collect();
        // Redis keeps them in a hash table.
        ctx.random().shuffle(&mut self.servers);

        (self.vote, self.failover, self.last_attempt) = (None, None, Time::ZERO);
        self.barred.clear();
    }

    fn server(&self, node: NodeId) -> &Server {
        self.servers.iter().find(|it| it.node == node).expect("it has a copy")
    }

    fn primary(&self) -> &Server {
        self.server(self.watched)
    }

    /// What it sends afterwards waits for the disk, so a restart takes no vote back.
    fn store(&self, ctx: &mut Context<'_>) {
        ctx.compact(Record::Sentinel(Box::new(self.epochs)));
    }

    /// `sentinelTimer`. A Sentinel acts only here; a message at most changes what it knows, or gets an answer.
    pub(super) fn tick(&mut self, ctx: &mut Context<'_>) {
        plan_tick(ctx);
        let now = ctx.wall_clock();
        if now < self.last_tick || now.since(self.last_tick) > TILT_TRIGGER {
            ctx.log("its Sentinel enters tilt mode".to_owned());
            self.tilted = Some(now);
        }
        self.last_tick = now;
        self.tilted.take_if(|since| now.since(*since) >= TILT_PERIOD);

        if self.tilted.is_none() {
            for server in &mut self.servers {
                if server.check(server.node == self.watched, ctx) {
                    ctx.announce(ProtocolEvent::Suspected { node: server.node });
                }
            }
            self.stand_if_needed(ctx);
            self.advance_failover(ctx);
            self.ask_peers(ctx);
        }

        let is_failing_over = self.failover.is_some() || self.is_agreed_down(ctx);
        for server in &mut self.servers {
            server.poll(is_failing_over && server.node != self.watched, ctx);
        }
        if age(self.last_hello, ctx) > HELLO_PERIOD {
            self.say_hello(ctx);
        }
    }

    fn say_hello(&mut self, ctx: &mut Context<'_>) {
        self.last_hello = ctx.wall_clock();
        for peer in &self.peers {
            ctx.send(peer.node, Message::ToSentinel(ToSentinel::Hello(self.epochs)));
        }
        // Before the first election the servers would pass on nothing new.
        if self.epochs.current > 0 && !self.peers.is_empty() {
            for server in &self.servers {
                server.send(ToServer::Publish(self.epochs), ctx);
            }
        }
    }

    pub(super) fn receive(&mut self, from: NodeId, message: &Message, ctx: &mut Context<'_>) {
        let Message::ToSentinel(message) = *message else { return };
        let lacks_primary = self.primary().is_down;
        let server = self.servers.iter_mut().find(|it| it.node == from);
        match (message, server) {
            (ToSentinel::Pong, Some(server)) => server.on_pong(ctx.wall_clock()),
            (ToSentinel::Info(info), Some(server)) => {
                server.on_info(info, ctx.wall_clock());
                if self.tilted.is_none() && from != self.watched {
                    self.check_role(from, info, ctx);
                }
            }
            (ToSentinel::Hello(epochs), _) => self.on_hello(epochs, ctx),
            (ToSentinel::IsDown(primary, epoch), _) => self.on_question(from, primary, epoch, ctx),
            (ToSentinel::Opinion(is_down, vote), _) => self.on_opinion(from, is_down, vote, ctx),
            (ToSentinel::Lookup, _) if lacks_primary => ctx.send(from, Message::NoPrimary),
            (ToSentinel::Lookup, _) => {
                ctx.send(from, Message::Primary(self.epochs.of_primary + 1, self.epochs.primary));
            }
            (ToSentinel::Failover, _) if from == self.watched => self.force_failover(ctx),
            _ => {}
        }
    }

    pub(super) fn on_refused(&mut self, peer: NodeId) {
        if let Some(server) = self.servers.iter_mut().find(|it| it.node == peer) {
            server.on_refused();
        }
    }

    /// The later epoch wins: `sentinelProcessHelloMessage`.
    fn on_hello(&mut self, heard: Epochs, ctx: &mut Context<'_>) {
        let before = self.epochs;
        self.epochs.current = before.current.max(heard.current);
        if heard.of_primary > before.of_primary {
            (self.epochs.of_primary, self.epochs.primary) = (heard.of_primary, heard.primary);
            if heard.primary != self.watched {
                self.watch_primary(ctx);
            }
        }
        if self.epochs != before {
            self.store(ctx);
        }
    }

    /// Corrects a server that should be a replica of the primary: `sentinelRefreshInstanceInfo`. It waits first, since
    /// the server may know of a failover that it has missed.
    fn check_role(&mut self, node: NodeId, info: Info, ctx: &mut Context<'_>) {
        if self.failover.as_ref().is_some_and(|it| it.promoted() == Some(node)) {
            return self.on_report_of_promoted(info, ctx);
        }
        let wait = match info.follows {
            Some(primary) if primary == self.watched => return,
            Some(_) => ctx.config().failover_timeout(),
            None => HELLO_PERIOD * 4,
        };

        let (primary, server) = (self.primary(), self.server(node));
        let is_sane = !primary.is_down
            && primary.info.follows.is_none()
            && age(primary.info_heard, ctx) < INFO_PERIOD * 2;
        if is_sane && age(server.down_since.max(server.role_since), ctx) > wait {
            server.send(ToServer::ReplicaOf(self.watched), ctx);
        }
    }
}
