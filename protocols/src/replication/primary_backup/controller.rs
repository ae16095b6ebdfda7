//! The controller: keeps the sessions of the replicas, stores the in-sync set, and appoints the primary.
//!
//! Its messages wait for its disk, so no replica knows a view that a restart could take back.

mod election;

use std::cmp::Reverse;

use sim_core::id::{NodeId, NodeSet};
use sim_core::protocol::{Stored, VoterChange};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::rng::Random as _;
use sim_core::time::{Duration, DurationRange, Time};

use self::election::Election;
use super::config::{Detection, Manager, OnRestart, Promote};
use super::delays::EXPIRY_POLL;
use super::eligible::Eligible;
use super::message::{Heartbeat, Life, Message, Record, Timer, View};
use super::{Context, marks, replicas};

#[derive(Clone, Debug, Hash)]
pub(super) struct Controller {
    pub(super) view: View,
    /// The last heartbeat of each replica that has a session, and when it arrived.
    sessions: Vec<Option<(Heartbeat, Time)>>,
    election: Election,
    /// Whether the view has changed in this step.
    is_changed: bool,
    /// Whether its voters have a quorum and a leader.
    is_active: bool,
    /// The last primary that sent a heartbeat, and the length of its log then.
    last_primary: Option<(NodeId, usize)>,
    /// The replicas that are known to refuse connections, so that nobody waits for them.
    refusing: NodeSet,
    /// The replicas that may not be promoted, by their last heartbeats.
    barred: NodeSet,
    /// `None` unless `eligible_leaders` is set.
    eligible_leaders: Option<Eligible>,
    /// The last life of each replica that was heard, unless it has ended with a stop.
    lives: Vec<Option<Life>>,
}

/// Starts a session anew, and adds `grace` to it.
fn renew(node: NodeId, grace: Duration, ctx: &mut Context<'_>) {
    let config = ctx.config();
    let mut length = config.session + grace;
    if config.detection == Detection::MissedHeartbeat {
        length = length + config.heartbeat;
    }
    if config.manager() == Manager::Replicas {
        let max = EXPIRY_POLL.min(config.heartbeat);
        length = length + ctx.random().between(DurationRange { min: Duration::ZERO, max });
    }
    ctx.set_timer(Timer::Session(node), length);
}

fn time_of_election(ctx: &Context<'_>) -> DurationRange {
    let session = ctx.config().session;
    ctx.config()
        .voter_election
        .unwrap_or(DurationRange { min: session, max: session.saturating_add(session) })
}

fn first_view(ctx: &mut Context<'_>) -> View {
    let (replicas, first) = (replicas(ctx.cluster()), ctx.config().first_primary());
    let mut backups: Vec<NodeId> = replicas.others(first).collect();
    // Whichever connected first became a standby, and has stayed one.
    if ctx.config().manager() == Manager::Replicas {
        ctx.random().shuffle(&mut backups);
    }

    let config = ctx.config();
    backups.retain(|node| config.sync_rank(*node).is_some());
    backups.sort_by_key(|node| Reverse(config.sync_rank(*node)));
    let most = config.max_in_sync.unwrap_or(replicas.n) as usize;
    View {
        primary: Some(first),
        in_sync: [first].into_iter().chain(backups).take(most).collect(),
        fenced: config.without_data.iter().copied().collect(),
        ..View::default()
    }
}

impl Controller {
    pub(super) fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let mut eligible = Eligible::default();
        let view = match disk.last() {
            Some(Stored::Intact(Record::Eligible(stored))) => {
                eligible = stored.1.clone();
                stored.0.clone()
            }
            Some(Stored::Intact(Record::View(view))) => (**view).clone(),
            _ => {
                let view = first_view(ctx);
                // A restart would draw other standbys.
                if ctx.config().manager() == Manager::Replicas {
                    ctx.compact(Record::View(Box::new(view.clone())));
                }
                view
            }
        };
        eligible.revise(&view.in_sync, ctx.config().min_in_sync);
        let controller = Self {
            view,
            sessions: vec![None; replicas(ctx.cluster()).n as usize],
            election: Election::None,
            is_changed: false,
            is_active: true,
            last_primary: None,
            refusing: NodeSet::EMPTY,
            barred: NodeSet::EMPTY,
            eligible_leaders: ctx.config().eligible_leaders.then_some(eligible),
            lives: vec![None; replicas(ctx.cluster()).n as usize],
        };
        controller.renew_all(Duration::ZERO, ctx);
        controller
    }

    /// Heartbeats are not replicated, so a new leader gives every session its full length, even that of a dead replica.
    fn renew_all(&self, grace: Duration, ctx: &mut Context<'_>) {
        for node in replicas(ctx.cluster()).nodes().filter(|node| !self.view.fenced.contains(*node))
        {
            renew(node, grace, ctx);
        }
    }

    pub(super) fn on_voters(&mut self, change: VoterChange, ctx: &mut Context<'_>) {
        (self.is_active, self.election) = (false, Election::None);
        ctx.cancel_timer(Timer::Elected);
        if change == VoterChange::Election {
            let range = time_of_election(ctx);
            let time = ctx.random().between(range);
            ctx.set_timer(Timer::Elected, time);
        }
    }

    fn life(&self, node: NodeId) -> Option<Life> {
        self.sessions.get(node.index())?.map(|(heartbeat, _)| heartbeat.life)
    }

    pub(super) fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        if !self.is_active {
            return;
        }
        match message {
            Message::Lookup => {
                if let Some(primary) = self.view.primary {
                    ctx.send(from, Message::Primary(self.view.epoch, primary));
                }
            }
            Message::Heartbeat(heartbeat) if from.index() < self.sessions.len() => {
                self.assess(from, heartbeat, ctx);
                self.hear(from, heartbeat, ctx);
            }
            Message::Change(version, in_sync) if version == self.view.version => {
                (self.view.in_sync, self.is_changed) = (in_sync, true);
            }
            Message::Change(..) => ctx.send(from, Message::View(self.view.clone(), None)),
            Message::Leave(life) if self.life(from) == Some(life) => {
                self.lives[from.index()] = None;
                self.fence(from, ctx);
            }
            Message::Sustain(primary) if self.view.primary == Some(primary) => {
                renew(primary, Duration::ZERO, ctx);
            }
            _ => {}
        }
        self.publish(ctx);
    }

    fn hear(&mut self, from: NodeId, heartbeat: Heartbeat, ctx: &mut Context<'_>) {
        // Kafka refuses a second registration while the first has a session.
        let has_restarted = self.life(from).is_some_and(|life| life != heartbeat.life);
        if has_restarted && ctx.config().on_restart == OnRestart::Rejoin {
            return;
        }
        let last_life = self.lives[from.index()].replace(heartbeat.life);
        if let Some(eligible) = &mut self.eligible_leaders
            && last_life.is_some_and(|life| life != heartbeat.life)
        {
            eligible.on_unclean_restart(from);
        }

        self.sessions[from.index()] = Some((heartbeat, ctx.elapsed()));
        self.refusing.remove(from);
        renew(from, Duration::ZERO, ctx);
        self.is_changed |= self.view.fenced.remove(from);
        if self.view.primary == Some(from) && self.view.life != Some(heartbeat.life) {
            if self.view.life.is_some() {
                ctx.announce(marks::RESUMED.reached());
            }
            self.appoint(Some(from));
        }
        self.publish(ctx);
        ctx.send(from, Message::View(self.view.clone(), Some(heartbeat)));
    }

    pub(super) fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        self.refusing.insert(peer);
        if let Some(Some((_, heard))) = self.sessions.get(peer.index())
            && ctx.config().detection == Detection::MissedHeartbeat
            && ctx.elapsed().since(*heard) < ctx.config().heartbeat
        {
            self.sessions[peer.index()] = None;
            ctx.set_timer(Timer::Session(peer), ctx.config().session);
        }
    }

    pub(super) fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match (timer, self.election) {
            (Timer::Elected, _) => {
                // etcd adds an election timeout to each lease (`lessor.Promote`).
                let has_leases = ctx.config().manager() == Manager::Replicas;
                self.renew_all(
                    if has_leases { time_of_election(ctx).min } else { Duration::ZERO },
                    ctx,
                );
                self.is_active = true;
            }
            (Timer::Session(node), _) if self.is_active => self.fence(node, ctx),
            (Timer::Promotion, Election::Promoting) => self.election = Election::Polling,
            (Timer::Poll, Election::Polling) => self.election = Election::Overdue,
            _ => {}
        }
        self.publish(ctx);
    }

    fn fence(&mut self, node: NodeId, ctx: &mut Context<'_>) {
        self.sessions[node.index()] = None;
        ctx.cancel_timer(Timer::Session(node));
        ctx.announce(ProtocolEvent::Suspected { node });
        if self.view.primary == Some(node) {
            if ctx.config().promote == Promote::Never {
                return;
            }
            self.appoint(None);
        }
        // The last member stays, since only it is known to have every acknowledged write.
        // Where the primary revises the set, or a quorum of it is needed, all stay.
        let keeps_all =
            ctx.config().manager() == Manager::Replicas || ctx.config().promote == Promote::Quorum;
        if self.view.in_sync.len() > 1 && !keeps_all {
            self.view.in_sync.remove(node);
        }
        self.is_changed |= self.view.fenced.insert(node);
    }

    fn appoint(&mut self, primary: Option<NodeId>) {
        if let Some((eligible, primary)) = self.eligible_leaders.as_mut().zip(primary) {
            eligible.on_promotion(primary);
        }
        self.view.epoch += 1;
        (self.view.primary, self.view.life) = (primary, primary.and_then(|node| self.life(node)));
        if primary.is_some_and(|node| !self.view.in_sync.contains(node)) {
            self.view.in_sync = primary.into_iter().collect();
        }
        (self.election, self.is_changed) = (Election::None, true);
    }

    /// Fills a vacancy if it can, and tells all replicas of any change.
    fn publish(&mut self, ctx: &mut Context<'_>) {
        if self.view.primary.is_none() && self.is_active {
            self.elect(ctx);
        }
        if std::mem::take(&mut self.is_changed) {
            self.view.version += 1;
            let record = match &mut self.eligible_leaders {
                None => Record::View(Box::new(self.view.clone())),
                Some(eligible) => {
                    eligible.revise(&self.view.in_sync, ctx.config().min_in_sync);
                    Record::Eligible(Box::new((self.view.clone(), eligible.clone())))
                }
            };
            ctx.compact(record);
            ctx.broadcast(Message::View(self.view.clone(), None));
        }
    }
}
