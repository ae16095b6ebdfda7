//! The controller: keeps the sessions of the replicas, stores the in-sync set, and appoints the primary.
//!
//! Its messages wait for its disk, so no replica knows a view that a restart could take back.

use std::cmp::Reverse;

use sim_core::id::NodeId;
use sim_core::protocol::Stored;
use sim_core::protocol_event::ProtocolEvent;
use sim_core::time::{Duration, Time};

use super::config::{Detection, OnRestart, Promote};
use super::message::{Heartbeat, Life, Message, Record, Timer, View};
use super::{Context, marks, replicas};

/// The longest wait for a replica to report its log: the timeout of Patroni's `fetch_node_status`.
const LONGEST_POLL: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, Hash)]
pub(super) struct Controller {
    pub(super) view: View,
    /// The last heartbeat of each replica that has a session, and when it arrived.
    sessions: Vec<Option<(Heartbeat, Time)>>,
    election: Election,
    /// Whether the view has changed in this step.
    is_changed: bool,
}

/// How far the replacement of a primary is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
enum Election {
    None,
    Promoting,
    /// Some replicas have not reported their logs.
    Polling,
    Overdue,
}

fn renew(node: NodeId, ctx: &mut Context<'_>) {
    let config = ctx.config();
    let until_missed = if config.detection == Detection::MissedHeartbeat {
        config.heartbeat
    } else {
        Duration::ZERO
    };
    ctx.set_timer(Timer::Session(node), config.session + until_missed);
}

impl Controller {
    pub(super) fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let (replicas, first) = (replicas(ctx.cluster()), ctx.config().first_primary());
        let view = if let Some(Stored::Intact(Record::View(view))) = disk.last() {
            (**view).clone()
        } else {
            let most = ctx.config().max_in_sync.unwrap_or(replicas.n) as usize;
            let in_sync = [first].into_iter().chain(replicas.others(first)).take(most).collect();
            View { primary: Some(first), in_sync, ..View::default() }
        };
        for node in replicas.nodes().filter(|node| !view.fenced.contains(*node)) {
            renew(node, ctx);
        }
        Self {
            view,
            sessions: vec![None; replicas.n as usize],
            election: Election::None,
            is_changed: false,
        }
    }

    fn life(&self, node: NodeId) -> Option<Life> {
        self.sessions.get(node.index())?.map(|(heartbeat, _)| heartbeat.life)
    }

    pub(super) fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        match message {
            Message::Lookup => {
                if let Some(primary) = self.view.primary {
                    ctx.send(from, Message::Primary(self.view.epoch, primary));
                }
            }
            Message::Heartbeat(heartbeat) if from.index() < self.sessions.len() => {
                self.hear(from, heartbeat, ctx);
            }
            Message::Change(version, in_sync) if version == self.view.version => {
                (self.view.in_sync, self.is_changed) = (in_sync, true);
            }
            Message::Change(..) => ctx.send(from, Message::View(self.view.clone(), None)),
            Message::Leave(life) if self.life(from) == Some(life) => self.fence(from, ctx),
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
        self.sessions[from.index()] = Some((heartbeat, ctx.elapsed()));
        renew(from, ctx);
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
            (Timer::Session(node), _) => self.fence(node, ctx),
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
        if self.view.in_sync.len() > 1 {
            self.view.in_sync.remove(node);
        }
        self.is_changed |= self.view.fenced.insert(node);
    }

    fn appoint(&mut self, primary: Option<NodeId>) {
        self.view.epoch += 1;
        (self.view.primary, self.view.life) = (primary, primary.and_then(|node| self.life(node)));
        if primary.is_some_and(|node| !self.view.in_sync.contains(node)) {
            self.view.in_sync = primary.into_iter().collect();
        }
        (self.election, self.is_changed) = (Election::None, true);
    }

    /// The replica that would be promoted now, and whether waiting could show a better one.
    fn candidate(&self, ctx: &Context<'_>) -> Option<(NodeId, bool)> {
        let alive = (0..)
            .map(NodeId)
            .zip(&self.sessions)
            .filter_map(|(node, it)| Some((node, it.as_ref()?.0)));
        let first_in_sync = alive.clone().find(|(node, _)| self.view.in_sync.contains(*node));
        match ctx.config().promote {
            Promote::InSync | Promote::Never => Some((first_in_sync?.0, false)),
            Promote::Any => Some((first_in_sync.or(alive.clone().next())?.0, false)),
            // A replica that knows of the vacancy takes no more entries, so its report is final.
            Promote::Longest => {
                let reports = alive.filter(|(_, heartbeat)| heartbeat.epoch == self.view.epoch);
                let is_open = reports.clone().count() + (self.view.fenced.len() as usize)
                    < self.sessions.len();
                Some((
                    reports.max_by_key(|(node, heartbeat)| (heartbeat.end, Reverse(*node)))?.0,
                    is_open,
                ))
            }
        }
    }

    fn elect(&mut self, ctx: &mut Context<'_>) {
        let Some((node, is_open)) = self.candidate(ctx) else {
            self.election = Election::None;
            return;
        };
        if self.election == Election::None {
            let promotion = ctx.config().promotion;
            self.election =
                if promotion.is_zero() { Election::Polling } else { Election::Promoting };
            ctx.set_timer(Timer::Promotion, promotion);
            ctx.set_timer(Timer::Poll, promotion + ctx.config().heartbeat.min(LONGEST_POLL));
        }
        if self.election == Election::Overdue || self.election == Election::Polling && !is_open {
            ctx.announce(marks::REPLACED.reached());
            self.appoint(Some(node));
        }
    }

    /// Fills a vacancy if it can, and tells all replicas of any change.
    fn publish(&mut self, ctx: &mut Context<'_>) {
        if self.view.primary.is_none() {
            self.elect(ctx);
        }
        if std::mem::take(&mut self.is_changed) {
            self.view.version += 1;
            ctx.compact(Record::View(Box::new(self.view.clone())));
            ctx.broadcast(Message::View(self.view.clone(), None));
        }
    }
}
