//! Judge of the service: whether clients are answered in time.
//!
//! The service as a whole owes each client an answer, whichever node was asked, and an answer to somebody
//! as long as anybody asks, however impatient each client is. One that answers older requests while more
//! come than it can do is overloaded, not stuck; but if it kept up before a fault and still falls further
//! behind when the fault is over, it never recovers (Bronson et al., "Metastable Failures in Distributed
//! Systems", HotOS 2021).

use crate::checking::obligations::Answers;
use crate::kernel::clients::Request;
use crate::values::id::ClientId;
use crate::values::order::Order as _;
use crate::values::time::{Duration, Time};

/// When the requests are looked at.
#[derive(Clone, Copy)]
pub(crate) struct Look {
    pub(crate) now: Time,
    /// When the last fault ended.
    pub(crate) calm: Time,
    /// How long a request may wait.
    pub(crate) patience: Duration,
}

/// A request that counts, with why it does not if it is excused.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Claim {
    pub(crate) request: Request,
    /// Whether its client is cut off from all sound nodes, while there are any.
    pub(crate) is_cut_off: bool,
}

/// How far behind a service was that answers older requests.
#[derive(Clone, Copy, Debug)]
struct Backlog {
    since: Time,
    requests: usize,
    /// For how many liveness timeouts in a row it has grown.
    grew: u32,
}

/// How often in a row a backlog must grow before it counts as growing for good.
const GROWS: u32 = 3;

/// What the judge remembers between two looks.
#[derive(Clone, Debug, Default)]
pub(crate) struct Service {
    pub(crate) last_answer: Time,
    /// When the newest of the answered requests was made.
    newest: Time,
    backlog: Option<Backlog>,
    /// Whether it kept up with its clients when the first fault struck; `None` if none did.
    kept_up: Option<bool>,
    /// Whether it was found silent, and nobody was answered since.
    pub(crate) is_silent: bool,
    /// Whether a checker has taken a witness; later ones are dropped.
    pub(crate) is_told: bool,
}

/// Requests that were not judged, by reason.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Excuses {
    pub(crate) cut_off: u64,
    pub(crate) left: u64,
    pub(crate) not_due: u64,
    /// Not due, and made less than a client's timeout before the end.
    pub(crate) under_way: u64,
    pub(crate) late: u64,
}

impl Service {
    /// A request that was made at `asked` is answered.
    pub(crate) fn answered(&mut self, asked: Time, now: Time) {
        self.last_answer = now;
        self.is_silent = false;
        self.newest = self.newest.max(asked);
    }

    /// The first fault strikes: keeps whether any client had waited longer than its timeout by then.
    pub(crate) fn struck(&mut self, now: Time, timeout: Duration, claims: &[Claim]) {
        let waits_long = |it: &Claim| {
            !it.request.is_answered
                && it.request.left.is_none()
                && now.since(it.request.asked) > timeout
        };
        let keeps_up = self.last_answer > Time::ZERO && !claims.iter().any(waits_long);
        self.kept_up.get_or_insert(keeps_up);
    }

    /// For how long somebody has asked in vain since the last answer, or since the faults ended.
    fn silence(&self, now: Time, calm: Time, claims: &[Claim]) -> Duration {
        let from = self.last_answer.max(calm);
        let vain = claims.iter().filter(|it| !it.request.is_answered && !it.is_cut_off);
        let mut spans: Vec<(Time, Time)> = vain
            .map(|it| (it.request.wanted(calm).max(from), it.request.left.unwrap_or(now).min(now)))
            .filter(|(start, end)| start < end)
            .collect();
        spans.order();
        let (mut silent, mut until) = (Duration::ZERO, from);
        for (start, end) in spans {
            let start = start.max(until);
            if end > start {
                silent = silent + end.since(start);
                until = end;
            }
        }
        silent
    }

    /// Looks at all requests at a moment after the last fault ended. `staying` counts the waiting requests
    /// that their clients repeat until they are answered.
    pub(crate) fn look(
        &mut self,
        Look { now, calm, patience }: Look,
        claims: &[Claim],
        staying: &dyn Fn() -> usize,
    ) -> Answers {
        let mut answers = Answers { next: now.checked_add(patience), ..Answers::default() };
        let wait_until = |answers: &mut Answers, at: Option<Time>| {
            answers.next = answers.next.into_iter().chain(at.filter(|at| *at > now)).min();
        };
        let silent = self.silence(now, calm, claims);
        let waiting = || claims.iter().filter(|it| !it.request.is_answered && !it.is_cut_off);
        if !silent.is_zero() && silent >= patience {
            self.is_silent = true;
            let oldest = waiting().min_by_key(|it| (it.request.asked, it.request.op));
            answers.broken = oldest.map(|Claim { request, .. }| {
                let (since, op, asked) = (self.last_answer.max(calm), request.op, request.asked);
                let (who, were, first) = match waiting().count() {
                    1 => ("1 request".to_owned(), "was", ""),
                    count => (format!("{count} requests"), "were", "the first of them "),
                };

                // Others were served, so the silence may only be the end of their load.
                if self.last_answer > calm && self.newest.since(asked) > request.repeats {
                    return format!(
                        "{who} {were} not answered by {now} s, {first}{op} of {asked} s; \
                         others were answered until {since} s"
                    );
                }
                format!(
                    "nobody was answered from {since} s to {now} s; \
                     {who} waited, {first}{op} since {asked} s"
                )
            });
            return answers;
        }
        if waiting().any(|it| it.request.left.is_none()) {
            wait_until(&mut answers, now.checked_add(patience.saturating_sub(silent)));
        }
        let due = |it: &Claim| it.request.wanted(calm).checked_add(patience);
        let is_overdue = |it: &&Claim| {
            due(it).is_some_and(|due| due <= now && it.request.left.is_none_or(|left| left >= due))
        };
        let overdue: Vec<&Claim> = waiting().filter(is_overdue).collect();
        let open = waiting().filter(|it| it.request.left.is_none() && !is_overdue(it));
        wait_until(&mut answers, open.filter_map(due).min());
        let Some(oldest) = overdue.iter().min_by_key(|it| (it.request.asked, it.request.op)) else {
            self.backlog = None;
            return answers;
        };
        let Claim { request, .. } = oldest;
        if self.newest >= request.asked && self.newest.since(request.asked) >= patience {
            answers.broken = Some(format!(
                "{}, first requested at {} s and last at {}, was not answered by {now} s, though \
                 later requests were (requests overdue: {})",
                request.op,
                request.asked,
                request.node,
                overdue.len()
            ));
            return answers;
        }
        let backlog = self.backlog.get_or_insert_with(|| Backlog {
            since: now,
            requests: staying(),
            grew: 0,
        });
        if now.since(backlog.since) >= patience {
            let requests = staying();
            let grew = if requests > backlog.requests { backlog.grew + 1 } else { 0 };
            *backlog = Backlog { since: now, requests, grew };
        }
        let Backlog { since, grew, .. } = *backlog;
        if grew >= GROWS && self.kept_up == Some(true) {
            answers.broken = Some(format!(
                "the service kept up with its clients until the first fault, and falls further behind \
                 since the last one ended at {calm} s: {} requests wait at {now} s",
                staying()
            ));
            return answers;
        }
        wait_until(&mut answers, since.checked_add(patience));
        wait_until(&mut answers, now.checked_add(Duration::from_nanos(patience.as_nanos() / 4)));
        answers
    }

    /// The same for a service that is behind, where one request falls due after the other. It reads only the first
    /// `waiting` requests of each client, and the first that were made after a time; `None` if these do not tell.
    pub(crate) fn glance<I: Iterator<Item = Claim>>(
        &mut self,
        Look { now, calm, patience }: Look,
        clients: impl Iterator<Item = ClientId>,
        waiting: impl Fn(ClientId, Option<Time>) -> I,
        staying: &dyn Fn() -> usize,
    ) -> Option<Answers> {
        if self.backlog.is_none() || self.is_silent {
            return None;
        }
        let made = Time::from_nanos(now.as_nanos().checked_sub(patience.as_nanos())?);
        let mut claims = Vec::new();
        for client in clients {
            claims.extend(waiting(client, None).next());
            claims.extend(waiting(client, Some(made)).next());
        }
        // Requests fall due in their order unless a fault may have lost them, or their clients left.
        let is_in_order = |Claim { request, .. }: &Claim| {
            request.left.is_none_or(|left| left > now)
                && (request.asked >= calm || made.since(calm) >= request.repeats)
        };
        let mut judge = self.clone();
        let answers = judge.look(Look { now, calm, patience }, &claims, staying);
        // The oldest request is overdue, so it has waited through all silence. Only a witness counts the others.
        let is_same = judge.backlog.is_some()
            && !judge.is_silent
            && (answers.broken.is_none() || self.is_told);
        (is_same && claims.iter().all(is_in_order)).then(|| {
            *self = judge;
            answers
        })
    }

    /// Counts what became of the requests until the end of the run, and why some were not judged.
    pub(crate) fn count(
        now: Time,
        calm: Option<Time>,
        patience: Duration,
        timeout: Duration,
        claims: &[Claim],
    ) -> (Answers, Excuses) {
        let (mut answers, mut excuses) = (Answers::default(), Excuses::default());
        for Claim { request, is_cut_off } in claims {
            let due = calm.and_then(|calm| request.wanted(calm).checked_add(patience));
            let is_due = due.is_some_and(|due| due <= now);
            let has_left = request.left.is_some_and(|left| due.is_none_or(|due| left < due));
            if request.is_answered {
                answers.fulfilled += 1;
            } else if *is_cut_off {
                excuses.cut_off += 1;
            } else if has_left {
                excuses.left += 1;
            } else if is_due {
                answers.late += 1;
                excuses.late += 1;
            } else {
                answers.open += 1;
                let is_new = now.since(request.asked) <= timeout;
                *if is_new { &mut excuses.under_way } else { &mut excuses.not_due } += 1;
            }
        }
        (answers, excuses)
    }

    /// Whether somebody waited in vain for a tenth of the liveness timeout when the run ended: it ended too
    /// early to tell whether anybody would have been answered.
    pub(crate) fn ends_in_silence(&self, now: Time, patience: Duration, claims: &[Claim]) -> bool {
        let waits = claims
            .iter()
            .any(|it| !it.request.is_answered && !it.is_cut_off && it.request.left.is_none());
        waits && self.silence(now, Time::ZERO, claims) * 10 >= patience
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::values::id::{NodeId, OpId};
    use crate::values::rng::{Random as _, Stream, Streams};

    const fn at(seconds: u64) -> Time {
        Time::from_nanos(seconds * 1_000_000_000)
    }

    const PATIENCE: Duration = Duration::from_secs(10);

    /// Requests by the seconds at which they were made and ended, and whether that was by an answer.
    fn claims(all: &[(u64, Option<u64>, bool)]) -> Vec<Claim> {
        let claim =
            |((asked, left, is_answered), sequence): (&(u64, Option<u64>, bool), u32)| Claim {
                request: Request {
                    op: OpId { client: ClientId(0), sequence },
                    asked: at(*asked),
                    node: NodeId(0),
                    is_answered: *is_answered,
                    left: left.map(at),
                    repeats: Duration::from_secs(1),
                },
                is_cut_off: false,
            };
        all.iter().zip(0..).map(claim).collect()
    }

    fn staying(all: &[Claim]) -> usize {
        all.iter().filter(|it| it.request.left.is_none() && !it.request.is_answered).count()
    }

    fn broken(service: &mut Service, now: u64, all: &[(u64, Option<u64>, bool)]) -> bool {
        let all = claims(all);
        service
            .look(Look { now: at(now), calm: Time::ZERO, patience: PATIENCE }, &all, &|| {
                staying(&all)
            })
            .broken
            .is_some()
    }

    #[test]
    fn a_glance_says_what_a_look_says_or_nothing() {
        let (mut random, mut told) = (Streams::new(1).chacha(Stream::Load, 0), [0; 2]);
        for round in 0..6_000 {
            // Clients that do not retry leave at their timeout.
            let timeout = (round % 2 == 1).then(|| random.below(50));
            let mut asked = 0;
            let mut all = [(); 12].map(|()| {
                asked += random.below(6);
                let goes_away = (random.below(9) == 0).then(|| asked + random.below(15));
                (asked, goes_away, random.below(3) == 0)
            });
            let (now, calm) = (asked + 1, at(random.below(asked + 1)));
            for (asked, left, _) in &mut all {
                let gone = left.filter(|left| *left <= now);
                *left = gone.into_iter().chain(timeout.map(|timeout| *asked + timeout)).min();
            }
            let all = claims(&all);
            let [since, last_answer, newest] =
                [14, 14, 40].map(|most| at(now.saturating_sub(random.below(most))));
            let backlog = Some(Backlog { since, requests: 3, grew: random.below(5) as u32 });
            let mut service = Service {
                last_answer,
                newest,
                backlog,
                kept_up: Some(true),
                is_silent: false,
                is_told: random.below(2) == 0,
            };
            let waiting = |_, after| {
                all.iter()
                    .copied()
                    .filter(move |it| !it.request.is_answered && Some(it.request.asked) > after)
            };
            let (moment, staying) =
                (Look { now: at(now), calm, patience: PATIENCE }, || staying(&all));
            let mut glanced = service.clone();
            let glance = glanced.glance(moment, [ClientId(0)].into_iter(), waiting, &staying);
            let Some(glance) = glance else { continue };
            let look = service.look(moment, &all, &staying);
            assert_eq!(
                (glance.next, glance.broken.is_some(), format!("{glanced:?}")),
                (look.next, look.broken.is_some(), format!("{service:?}"))
            );
            told[round % 2] += 1;
        }
        assert!(told.iter().all(|told| *told > 100), "{told:?}");
    }

    #[test]
    fn silence_is_broken_however_impatient_each_client_is() {
        let mut service = Service::default();
        assert!(!broken(&mut service, 10, &[(1, None, false)]));
        assert!(broken(&mut service, 11, &[(1, None, false)]));
        // Ten clients ask one after the other, each for a second, and leave.
        let impatient: Vec<_> = (1..11).map(|second| (second, Some(second + 1), false)).collect();
        assert!(broken(&mut Service::default(), 11, &impatient));
        assert!(!broken(&mut Service::default(), 99, &impatient[1..]), "nobody asks any more");
        let far: Vec<_> = (0..9).map(|turn| (turn * 20, Some(turn * 20 + 1), false)).collect();
        assert!(!broken(&mut Service::default(), 200, &far), "they asked for nine seconds in all");
    }

    #[test]
    fn who_is_passed_over_is_owed_an_answer_and_who_waits_in_a_queue_is_not() {
        let mut service = Service::default();
        service.answered(at(3), at(14));
        let all = [(1, None, false), (3, Some(14), true)];
        assert!(!broken(&mut service, 15, &all), "older requests are answered late");
        service.answered(at(11), at(16));
        assert!(broken(&mut service, 16, &all));
    }

    #[test]
    fn a_backlog_that_grows_after_the_last_fault_is_broken_only_if_there_was_none_before() {
        for kept_up in [true, false] {
            let mut service = Service::default();
            service.answered(at(0), Time::from_nanos(1));
            let before = if kept_up { vec![] } else { vec![(0, None, false)] };
            service.struck(at(20), Duration::from_secs(1), &claims(&before));
            let found = (30..120).any(|now| {
                // It answers one request in the time in which two come.
                service.answered(at(now / 2), at(now));
                let open: Vec<_> = (now / 2 + 1..now).map(|it| (it, None, false)).collect();
                broken(&mut service, now, &open)
            });
            assert_eq!(found, kept_up);
        }
    }

    #[test]
    fn what_was_not_judged_is_counted_by_its_reason() {
        let mut all = claims(&[
            (1, Some(2), true),
            (1, Some(5), false),
            (1, None, false),
            (15, None, false),
            (1, None, false),
        ]);
        all[4].is_cut_off = true;
        let (answers, excuses) =
            Service::count(at(20), Some(at(1)), PATIENCE, Duration::from_secs(1), &all);
        assert_eq!((answers.fulfilled, answers.open, answers.late), (1, 1, 1));
        assert_eq!(excuses, Excuses { cut_off: 1, left: 1, not_due: 1, under_way: 0, late: 1 });
    }
}
