//! Which replica replaces a primary, and when.

use std::cmp::Reverse;

use sim_core::id::{Cluster, NodeId, NodeSet};

use super::super::config::{Config, Manager, Promote};
use super::super::delays::LONGEST_POLL;
use super::super::message::{ENTRY_BYTES, Heartbeat, Timer};
use super::super::{Context, marks};
use super::Controller;

/// How far the replacement of a primary is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(super) enum Election {
    None,
    Promoting,
    /// Some replicas have not reported their logs.
    Polling,
    Overdue,
}

impl Controller {
    /// Notes whether the sender of a heartbeat could replace the primary.
    pub(super) fn assess(&mut self, node: NodeId, heartbeat: Heartbeat, ctx: &Context<'_>) {
        let (_, length) = heartbeat.end;
        if self.view.primary == Some(node) {
            self.last_primary = Some((node, length));
        }

        // What the primary wrote after its last heartbeat is unknown here, and does not count (Patroni's `is_lagging`).
        let missing = self.last_primary.map_or(0, |(_, known)| known.saturating_sub(length));
        let bytes = ctx.config().bytes_behind(missing, u64::from(ENTRY_BYTES) + ctx.payload());
        let was_primary = self.last_primary.is_some_and(|(last, _)| last == node)
            || self.view.primary == Some(node);
        let is_behind = ctx.config().max_promotion_lag.is_some_and(|most| bytes > most)
            && (missing > 0 || !was_primary);
        if is_behind || ctx.config().priority_of(node) == 0 {
            self.barred.insert(node);
        } else {
            self.barred.remove(node);
        }
    }

    /// The replicas that are taken to have every acknowledged write.
    pub(in super::super) fn complete(&self) -> NodeSet {
        match &self.eligible_leaders {
            Some(eligible) => eligible.candidates(&self.view.in_sync),
            None => self.view.in_sync.clone(),
        }
    }

    /// The replicas that could fill a vacancy, if there is one from which some are barred.
    pub(in super::super) fn eligible(&self, config: &Config) -> Option<NodeSet> {
        if self.view.primary.is_some() || self.barred.is_empty() {
            return None;
        }
        let among = match config.promote {
            Promote::InSync => self.complete(),
            _ => config.copies(Cluster { n: self.sessions.len() as u32 }),
        };
        Some(among.iter().filter(|node| !self.barred.contains(*node)).collect())
    }

    /// The replica that would be promoted now, and whether an answer is still awaited.
    fn candidate(&self, config: &Config) -> Option<(NodeId, bool)> {
        let mut alive: Vec<(NodeId, Heartbeat)> = Vec::new();
        for (node, session) in (0..).map(NodeId).zip(&self.sessions) {
            alive.extend(session.map(|(heartbeat, _)| (node, heartbeat)));
        }

        // A replica that knows of the vacancy takes no more entries, so its report is final.
        let compares_logs = matches!(config.promote, Promote::Longest | Promote::Quorum)
            || config.manager() == Manager::Replicas;
        if compares_logs {
            alive.retain(|(_, heartbeat)| heartbeat.epoch == self.view.epoch);
        }
        let is_open = compares_logs && self.awaits_others(&alive, config);

        let is_in_sync = |node: NodeId| self.view.in_sync.contains(node);
        let complete = self.complete();
        match config.promote {
            Promote::InSync | Promote::Never => alive.retain(|(node, _)| complete.contains(*node)),
            Promote::Quorum => {
                let members = alive.iter().filter(|(node, _)| is_in_sync(*node));
                if (members.clone().count() as u32) < config.reports_needed(&self.view.in_sync) {
                    return None;
                }
                let latest = members.map(|(_, heartbeat)| heartbeat.end).max()?;
                alive.retain(|(_, heartbeat)| heartbeat.end >= latest);
            }
            Promote::Any | Promote::Longest => {}
        }
        alive.retain(|(node, _)| !self.barred.contains(*node));

        let best = alive.into_iter().max_by_key(|&(node, heartbeat)| {
            let is_clean =
                matches!(config.promote, Promote::InSync | Promote::Any) && complete.contains(node);
            (
                is_clean,
                is_clean && is_in_sync(node),
                compares_logs.then_some(heartbeat.end),
                config.priority_of(node),
                Reverse(node),
            )
        });
        Some((best?.0, is_open))
    }

    fn awaits_others(&self, reports: &[(NodeId, Heartbeat)], config: &Config) -> bool {
        let is_asked = |node: NodeId| {
            let has_session = !self.view.fenced.contains(node);
            if config.manager() != Manager::Replicas {
                return has_session;
            }
            // A candidate also asks the former primary, which might still run (`is_healthiest_node`).
            let was_primary = self.last_primary.is_some_and(|(primary, _)| primary == node);
            (has_session || was_primary) && !self.refusing.contains(node)
        };
        let mut nodes = (0..self.sessions.len() as u32).map(NodeId);
        nodes.any(|node| is_asked(node) && reports.iter().all(|(other, _)| *other != node))
    }

    pub(super) fn elect(&mut self, ctx: &mut Context<'_>) {
        let Some((node, is_open)) = self.candidate(ctx.config()) else {
            self.election = Election::None;
            return;
        };
        if self.election == Election::None {
            let promotion = ctx.config().promotion;
            self.election =
                if promotion.is_zero() { Election::Polling } else { Election::Promoting };
            ctx.set_timer(Timer::Promotion, promotion);
            let is_fixed = ctx.config().manager() == Manager::Replicas;
            let poll = LONGEST_POLL.min(if is_fixed {
                ctx.config().session
            } else {
                ctx.config().heartbeat
            });
            ctx.set_timer(Timer::Poll, promotion + poll);
        }
        if self.election == Election::Overdue || self.election == Election::Polling && !is_open {
            ctx.announce(marks::REPLACED.reached());
            // Such a primary starts without standbys, and chooses its own.
            if ctx.config().manager() == Manager::Replicas {
                self.view.in_sync.clear();
            }
            self.appoint(Some(node));
        }
    }
}
