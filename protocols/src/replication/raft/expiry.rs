//! Keys with a time to live: they go when the client that wrote them is silent for so long.
//!
//! Any request of a client renews its keys and leaves no entry in the log, as with the leases of etcd and
//! the sessions of ZooKeeper. So only the leader knows who is silent, and a new one gives every client the
//! whole time again. The deletion is an entry of the log.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::ClientId;
use sim_core::map::SortedMap;
use sim_core::protocol::DiskMark;
use sim_core::time::{Duration, Time};

use super::message::{Message, Payload};
use super::{Config, Context, Raft, Role, marks};
use crate::replication::machine::Machine;

/// Which server has expired keys deleted.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Expiry {
    /// The leader, by an entry of its own log: if it was replaced, the entry is never committed.
    #[default]
    Leader,
    /// The same; but a leader that is replaced while its disk hangs goes on counting until its writes are
    /// done, and the new leader deletes what it found. So did etcd until October 2023
    /// (<https://github.com/etcd-io/etcd/issues/15247>): keys go that are still renewed.
    Forwarded,
}

/// When a leader heard of its clients. Times are its own monotonic clock's.
#[derive(Clone, Debug, Hash, Default)]
pub(super) struct Renewals {
    /// When it began to lead.
    since: Time,
    heard: SortedMap<ClientId, Time>,
    /// When it was replaced, and the write that was under way.
    stopped: Option<(Time, DiskMark)>,
}

impl Renewals {
    /// A server leads from now on.
    pub(super) const fn since(now: Time) -> Self {
        Self { since: now, heard: SortedMap::new(), stopped: None }
    }

    /// It leads no more; this write of its is under way.
    pub(super) fn stop(&mut self, write: Option<DiskMark>, now: Time) {
        self.stopped = write.map(|write| (now, write));
    }

    /// When the keys of a client expire.
    fn end(&self, client: ClientId, ttl: Duration) -> Time {
        self.heard.get(&client).copied().unwrap_or(self.since) + ttl
    }
}

impl Config {
    /// The time to live by a clock that may be the fastest one.
    fn patience(&self) -> Option<Duration> {
        let drift = |ttl: Duration| self.clock_drift_bound.map(|bound| bound.of(ttl.as_nanos()));
        self.ttl.map(|ttl| ttl + Duration::from_nanos(drift(ttl).unwrap_or(0)))
    }
}

impl<M: Machine> Raft<M> {
    /// A client asks for something.
    pub(super) fn renew(&mut self, client: ClientId, ctx: &Context<'_, M>) {
        if ctx.config().ttl.is_some() && matches!(self.role, Role::Leader(_)) {
            self.renewals.heard.insert(client, ctx.elapsed());
        }
    }

    /// Whether the deletion of a client's keys is in the log and not yet committed: what it asks for now
    /// comes after that.
    pub(super) fn is_expiring(&self, client: ClientId, ctx: &Context<'_, M>) -> bool {
        let is_deletion = |payload| payload == Payload::Expire { client };
        ctx.config().ttl.is_some()
            && self.log.slice(self.commit + 1, usize::MAX).iter().any(|it| is_deletion(it.payload))
    }

    /// As leader, has the keys of silent clients deleted.
    pub(super) fn expire_silent(&mut self, ctx: &mut Context<'_, M>) {
        let Some(patience) = ctx.config().patience() else { return };
        let now = ctx.elapsed();
        for client in self.machine.writers() {
            if self.renewals.end(client, patience) <= now {
                self.expire(client, ctx);
            }
        }
    }

    /// As leader, has the keys of a client deleted.
    pub(super) fn expire(&mut self, client: ClientId, ctx: &mut Context<'_, M>) {
        if matches!(self.role, Role::Leader(_)) && !self.is_expiring(client, ctx) {
            self.append(Payload::Expire { client }, ctx);
        }
    }

    /// The entry that deletes the keys of a client is committed.
    pub(super) fn delete_expired(&mut self, client: ClientId, ctx: &mut Context<'_, M>) {
        let Some(ttl) = ctx.config().ttl else { return };
        let expired = self.machine.expire(client, ttl);
        if !expired.is_empty() {
            ctx.announce(marks::KEYS_EXPIRED.reached());
        }
        expired.into_iter().for_each(|told| ctx.indicate(told));
    }

    /// The disk has done a write; see [`Expiry::Forwarded`].
    #[inline]
    pub(super) fn forward_expired(&mut self, mark: DiskMark, ctx: &mut Context<'_, M>) {
        if let Some((stopped, _)) = self.renewals.stopped.take_if(|(_, write)| mark >= *write) {
            self.forward_expired_since(stopped, ctx);
        }
    }

    #[cold]
    fn forward_expired_since(&self, stopped: Time, ctx: &mut Context<'_, M>) {
        let (Some(patience), Role::Follower { leader: Some(leader) }) = (
            ctx.config().patience().filter(|_| ctx.config().expiry == Expiry::Forwarded),
            &self.role,
        ) else {
            return;
        };
        let leader = *leader;
        for client in self.machine.writers() {
            let end = self.renewals.end(client, patience);
            if stopped < end && end <= ctx.elapsed() {
                ctx.send(leader, Message::Expire { term: self.term, client });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::Ratio;

    use super::super::Timer;
    use super::super::reading::{Test, get, put, store};
    use super::super::tests::elect;
    use super::*;

    /// n0 leads three servers, and c0 has written a key that lives for 400 ms.
    fn written(expiry: Expiry) -> Test {
        let clock_drift_bound = Some(Ratio::NEVER);
        let ttl = Some(Duration::from_millis(400));
        let mut test =
            store(3, Config { ttl, expiry, clock_drift_bound, ..Config::scripted() }, None);
        elect(&mut test, 0, &[1, 2]);
        test.deliver_all(&[0, 1, 2]);
        put(&mut test, 0, 0);
        test.deliver_all(&[0, 1, 2]);
        test
    }

    fn pass(test: &mut Test, millis: u64) {
        test.advance(Duration::from_millis(millis));
        test.fire(0, Timer::Heartbeat);
        test.deliver_all(&[0, 1, 2]);
    }

    fn expired(test: &Test) -> usize {
        test.transcript().matches("Expired {").count()
    }

    #[test]
    fn a_key_goes_when_its_writer_was_silent_for_its_time_to_live() {
        let mut test = written(Expiry::Leader);
        pass(&mut test, 390);
        get(&mut test, 0, 1);
        test.deliver_all(&[0, 1, 2]);
        pass(&mut test, 390);
        assert_eq!(expired(&test), 0, "the read renewed it");
        pass(&mut test, 20);
        pass(&mut test, 1);
        assert_eq!(expired(&test), 3, "{}", test.transcript());
        get(&mut test, 0, 2);
        test.deliver_all(&[0, 1, 2]);
        assert!(test.transcript().contains("Answered(read nothing)"), "{}", test.transcript());
    }

    #[test]
    fn a_new_leader_gives_the_whole_time_again() {
        let mut test = written(Expiry::Leader);
        test.advance(Duration::from_millis(390));
        elect(&mut test, 1, &[2]);
        test.deliver_all(&[0, 1, 2]);
        test.advance(Duration::from_millis(390));
        test.fire(1, Timer::Heartbeat);
        test.deliver_all(&[0, 1, 2]);
        assert_eq!(expired(&test), 0, "{}", test.transcript());
    }
}
