//! Lifeguard: a member that is slow itself doubts itself before it doubts others.
//!
//! Dadgar, Phillips and Currey, "Lifeguard: Local Health Awareness for More Accurate Failure Detection"
//! (DSN 2018, arXiv:1707.00788). A member that misses answers, its own refutations or the word of its proxies
//! probes more slowly and waits longer (section III.A). A suspect has more time as long as few others suspect
//! it (III.B). That a suspect is told so by the next ping (III.C), SWIM does here anyway.

use sim_core::id::NodeId;
use sim_core::map::SortedMap;
use sim_core::order::Order as _;
use sim_core::protocol::Context;
use sim_core::time::{Duration, Time};

use super::config::Config;
use super::message::Suspicion;
use super::{Swim, Timer};
use crate::problem::membership::Status;

/// What a member knows of its own health, and of who suspects whom.
#[derive(Clone, PartialEq, Eq, Debug, Hash, Default)]
pub(super) struct Lifeguard {
    /// The local health score; 0 is healthy.
    score: u32,
    /// The score by which its period was set.
    paced: u32,
    /// By suspect.
    cases: SortedMap<NodeId, Case>,
    /// Suspicions to pass on, and how often each was told.
    news: Vec<(Suspicion, u32)>,
}

/// Who suspects a member, and since when it is suspected here.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
struct Case {
    since: Time,
    by: Vec<NodeId>,
}

impl Lifeguard {
    pub(super) const fn has_news(&self) -> bool {
        !self.news.is_empty()
    }

    /// A member is suspected no more, or anew.
    pub(super) fn close(&mut self, member: NodeId) {
        self.cases.remove(&member);
        self.news.retain(|(suspicion, _)| suspicion.member != member);
    }

    /// The least told suspicions, at most `room`; each goes out `limit` times.
    pub(super) fn tell(&mut self, room: usize, limit: u32) -> Vec<Suspicion> {
        if self.news.is_empty() {
            return Vec::new();
        }
        self.news.order_by_key(|(_, told)| *told);
        let told = self.news.iter_mut().take(room).map(|(suspicion, told)| {
            *told += 1;
            *suspicion
        });
        let told = told.collect();
        self.news.retain(|(_, told)| *told < limit);
        told
    }
}

impl Config {
    /// How long a suspect among `n` has to speak up whom so many others suspect, too, of the `needed`.
    fn patience(&self, n: usize, others: usize, needed: usize) -> Duration {
        let least = self.suspicion_timeout(n);
        if others >= needed {
            return least;
        }
        let more = (least * u64::from(self.suspicion_factor.max(1) - 1)).as_nanos() as f64;
        let near = libm::log(others as f64 + 1.0) / libm::log(needed as f64 + 1.0);
        least + Duration::from_nanos_f64(more * (1.0 - near).max(0.0))
    }
}

impl Swim {
    /// A time that a healthy member waits, for this one.
    pub(super) fn stretched(&self, time: Duration) -> Duration {
        time * u64::from(self.lifeguard.score + 1)
    }

    /// Something says that this member is less healthy by so much, or healthier.
    pub(super) fn feel(&mut self, change: i64, ctx: &Context<'_, Self>) {
        let most = i64::from(ctx.config().local_health);
        self.lifeguard.score = (i64::from(self.lifeguard.score) + change).clamp(0, most) as u32;
    }

    /// Goes on with periods as long as its health asks for.
    pub(super) fn pace(&mut self, ctx: &mut Context<'_, Self>) {
        if self.lifeguard.paced != self.lifeguard.score {
            self.lifeguard.paced = self.lifeguard.score;
            ctx.repeat_timer(Timer::Period, self.stretched(ctx.config().period));
        }
    }

    /// Gives a suspect the time that it has left.
    pub(super) fn give_time(&mut self, member: NodeId, ctx: &mut Context<'_, Self>) {
        let now = ctx.elapsed();
        let others = self.lifeguard.cases.get(&member).map_or(0, |case| case.by.len().max(1) - 1);
        let (n, needed) = (self.present + 1, ctx.config().confirmations());
        // As memberlist does (suspicion.go): too small a group cannot confirm a suspicion, so none is awaited.
        let is_alone = n < needed + 2;
        let patience = ctx.config().patience(n, if is_alone { needed } else { others }, needed);
        let mut passed = Duration::ZERO;
        if ctx.config().suspicion_factor > 1 {
            let case = || Case { since: now, by: Vec::new() };
            passed = now.since(self.lifeguard.cases.entry(member).or_insert_with(case).since);
        }
        ctx.set_timer(Timer::Suspicion(member), patience.saturating_sub(passed));
    }

    /// Somebody suspects a member that is suspected here, too.
    pub(super) fn count_suspicion(&mut self, news: Suspicion, ctx: &mut Context<'_, Self>) {
        let Suspicion { member, by } = news;
        let is_suspect = self.belief(member).is_some_and(|it| it.status == Status::Suspect);
        let Some(case) = self.lifeguard.cases.get_mut(&member).filter(|_| is_suspect) else {
            return;
        };
        if case.by.len() <= ctx.config().confirmations() && !case.by.contains(&by) {
            case.by.push(by);
            self.lifeguard.news.push((news, 0));
            self.give_time(member, ctx);
        }
    }
}

#[cfg(test)]
mod tests {
    use sim_core::test_cluster::TestCluster;

    use super::*;
    use crate::membership::swim::Purpose;

    fn guarded() -> Config {
        let probe_timeout = Duration::from_millis(300);
        Config {
            in_step: true,
            proxies: 1,
            local_health: 8,
            suspicion_factor: 6,
            probe_timeout,
            ..Config::default()
        }
    }

    #[test]
    fn a_suspect_has_six_times_as_long_until_three_others_suspect_it() {
        let periods =
            |others| (guarded().patience(8, others, 3).as_millis_f64() / 400.0).round() / 10.0;
        assert_eq!([0, 1, 3, 9].map(periods), [6.0, 3.5, 1.0, 1.0]);
        let plain = Config { suspicion_factor: 1, ..guarded() };
        assert_eq!(plain.patience(8, 0, 3), plain.suspicion_timeout(8));
    }

    #[test]
    fn who_hears_nobody_slows_down_and_recovers_with_the_next_answer() {
        let mut test = TestCluster::<Swim>::new(3, guarded());
        test.fire(0, Timer::Period);
        test.lose_all();
        test.fire(0, Timer::Unanswered);
        test.lose_all();
        test.fire(0, Timer::Period);
        assert_eq!(test.state(0).lifeguard.score, 1, "the proxy said nothing");
        assert_eq!(test.state(0).lifeguard.paced, 1);
        test.deliver_all(&[0, 1, 2]);
        assert_eq!(test.state(0).lifeguard.score, 0);
    }

    #[test]
    fn a_proxy_that_reaches_nobody_says_so_and_the_prober_trusts_itself() {
        let mut test = TestCluster::<Swim>::new(3, guarded());
        test.fire(0, Timer::Period);
        let target = test.in_flight()[0].to.0;
        let proxy = 3 - target;
        test.lose_all();
        test.fire(0, Timer::Unanswered);
        test.deliver(0, proxy);
        test.lose_all();
        let timers = test.timers(proxy);
        let unreached = timers.iter().find(|it| matches!(it, Timer::Unreached(_)));
        test.fire(proxy, *unreached.expect("a timer"));
        assert!(matches!(test.in_flight()[0].message.purpose, Purpose::Nack(_)));
        test.deliver(proxy, 0);
        test.fire(0, Timer::Period);
        assert_eq!(test.state(0).lifeguard.score, 0);
        assert_eq!(test.state(0).belief(NodeId(target)).map(|it| it.status), Some(Status::Suspect));
    }
}
