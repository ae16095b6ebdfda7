//! End of a run: assumptions, judgement of each property, and verdict.

use super::looking::Measures;
use super::recording::Recording;
use super::serving::ServiceMeasures;
use super::{Ended, Requests, World};
use crate::checking::checker::{Class, End};
use crate::checking::meaning::Described;
use crate::environment::setup::Gst;
use crate::interface::erased::{Closing, Shown};
use crate::interface::quorum_group::{QuorumGroup, Shortfall};
use crate::kernel::ledger::Books;
use crate::kernel::service::{Excuses, Service};
use crate::results::detail::Detail;
use crate::results::outcome::TimerUse;
use crate::results::outcome::{
    FaultEvent, Judgement, Measure, Metric, OutOfUse, Outcome, PropertyOutcome, Unjudged, Verdict,
};
use crate::results::trace::StepKind;
use crate::values::digest::Digest;
use crate::values::id::NodeSet;
use crate::values::time::{Duration, Time};

/// The name under which problems promise that requests are answered.
const TERMINATION: &str = "termination";

/// The name under which problems promise that acknowledged writes are kept.
const NO_LOST_UPDATE: &str = "no_lost_update";

/// How many of the longest timers anything good may take after GST, if the scenario does not say.
const PATIENCE: u64 = 20;

/// A run whose measured part is over, which may be watched for some time after it.
pub(super) struct Ending {
    end: End,
    /// Whether the assumptions held, of safety and of liveness.
    pub(super) held: [bool; 2],
    /// Whether nothing is to be watched after it.
    pub(super) is_final: bool,
    /// Whether the run ended before everything could be seen.
    is_cut: bool,
    /// Whether liveness had the time that it needs.
    is_long_enough: bool,
    /// Whether somebody waited in silence when the run ended.
    is_silent: bool,
    /// Whether clients asked, and none of them got an answer.
    is_unanswered: bool,
    is_vacuous: bool,
    excuses: Excuses,
    out_of_use: OutOfUse,
    shortfall: Option<Shortfall>,
    strikes: Vec<FaultEvent>,
    events: u64,
    fingerprint: Digest,
    /// What became of the operations until the end, if the measured time ended before.
    books: Option<Books>,
    requests: Requests,
    service: ServiceMeasures,
    two_primaries: Option<Measure>,
}

impl World<'_> {
    pub(super) fn assumptions_hold(&self, class: Class, sound: &NodeSet) -> bool {
        let liveness = self.contract.liveness;
        match class {
            _ if self.is_beyond_premises() => false,
            Class::Safety => !self.safety_exceeded,
            Class::Liveness if sound.is_empty() => false,
            Class::Liveness if self.do_messages_expire() => false,
            Class::Liveness => {
                // A node that lost its disk may need all the others to recover.
                let is_bounded = liveness.forgetful < self.setup.nodes;
                let blank =
                    self.forgetful.iter().filter(|node| is_bounded && sound.contains(*node));
                let faulty = self.setup.nodes - sound.len()
                    + self.without_request(sound)
                    + blank.count() as u32;
                let has_quorums =
                    self.shortfalls(sound).map_or(faulty <= liveness.faulty, |all| all.is_empty());
                self.is_trusted_enough(&liveness) && has_quorums && !self.has_lost()
            }
        }
    }

    pub(super) fn quorum_groups(&self, nodes: &NodeSet) -> Vec<QuorumGroup> {
        let mut instances = nodes.iter().map(super::instance_of).chain(self.voter_processes());
        self.protocol.quorum_groups(&mut instances)
    }

    /// The groups that lack their quorum; `None` if the number in the contract tells that.
    fn shortfalls(&self, sound: &NodeSet) -> Option<Vec<Shortfall>> {
        let groups = self.quorum_groups(sound);
        (!groups.is_empty()).then(|| {
            let own = groups.into_iter().filter_map(|group| group.shortfall(sound));
            self.shortfall_of_voters(sound).into_iter().chain(own).collect()
        })
    }

    /// The first group that lacks its quorum among these nodes. Without groups, that is the whole cluster.
    pub(super) fn shortfall(&self, nodes: &NodeSet) -> Option<Shortfall> {
        if let Some(all) = self.shortfalls(nodes) {
            return all.into_iter().next();
        }
        let quorum = self.setup.nodes.saturating_sub(self.contract.liveness.faulty).max(1);
        QuorumGroup::new("voters", self.setup.cluster().nodes().collect(), quorum).shortfall(nodes)
    }

    /// Whether the service owes answers: with some settings a protocol promises none.
    fn owes_answers(&self) -> bool {
        self.contract.promise.includes(TERMINATION) || !self.facts.properties.contains(&TERMINATION)
    }

    /// How long after GST anything good may take, if the scenario does not say: 20 of the longest
    /// timers, and time for a client to ask every node (or 20 of many) once.
    pub(super) fn patience(&self) -> Duration {
        let clients = self.clients.patience() * (u64::from(self.setup.nodes) + 1).min(PATIENCE);
        (self.longest_timer * PATIENCE).max(clients)
    }

    /// Ends the measured part of the run.
    pub(super) fn end(&mut self, panicked: bool) -> Ending {
        let setup = self.setup;
        let end = self.moment_of_look();
        self.watch_premises();
        let held =
            [Class::Safety, Class::Liveness].map(|class| self.assumptions_hold(class, &end.core));
        let is_cut = panicked || self.limit_hit.is_some() || self.is_stopped;
        let claims = self.claims(&end.core, true);
        let (mut answers, mut excuses) =
            Service::count(end.at, end.gst, end.patience, self.clients.patience(), &claims);
        answers.fulfilled = u64::from(self.clients.made()) - claims.len() as u64;
        let is_broken = self.silence.is_some()
            || self.breaches.iter().any(|breach| breach.property == TERMINATION);
        // A service that is stuck is not overloaded.
        excuses.late = if is_broken { 0 } else { excuses.late };
        answers.has_lasting_loss = self.has_lasting_loss();
        self.protocol.application().count(&end, &answers);
        let is_settled =
            self.clients.waiting() == 0 && self.protocol.application().is_settled(&end.core, true);
        let is_long_enough = end.gst.is_some_and(|gst| end.at.since(gst) >= end.patience);
        let is_silent = setup.gst != Gst::Never
            && self.owes_answers()
            && self.service.ends_in_silence(end.at, end.patience, &claims);
        // Of liars nothing is promised.
        let nobody = self.corrupt.len() == setup.nodes;
        let is_vacuous = self.ledger.is_blank() || self.nemesis.is_vacuous() || nobody;
        let service = self.close_record(&end, self.shortfall(&end.core).as_ref());
        let books = self.measured.is_some().then(|| self.books(&end));
        self.take_measures();
        // A panic may come between the sending of a message and its leaving.
        self.ledger.counts.in_flight = self.in_flight();
        assert!(
            !cfg!(any(debug_assertions, test, feature = "mutants"))
                || panicked
                || self.ledger.counts.missing() == 0,
            "{} messages are missing: {:?}",
            self.ledger.counts.missing(),
            self.ledger.counts
        );
        self.end_link();
        Ending {
            is_final: setup.linger.is_zero() || panicked || self.limit_hit.is_some(),
            held,
            is_cut,
            is_long_enough: is_long_enough || is_settled,
            is_silent,
            is_unanswered: answers.fulfilled == 0 && claims.iter().any(|it| !it.is_cut_off),
            is_vacuous,
            excuses,
            out_of_use: self.out_of_use(&end.core),
            shortfall: self.shortfalls(&end.core).and_then(|all| all.into_iter().next()),
            strikes: self.nemesis.active_faults.iter().map(|it| it.record.clone()).collect(),
            events: self.event,
            fingerprint: self.fingerprint,
            books,
            requests: self.requests_until(end.at),
            service,
            two_primaries: self
                .facts
                .has_controller
                .then(|| self.ledger.time_with_two_leaders(end.at)),
            end,
        }
    }

    /// The requests by region. In a long run they are unpacked only when the nodes' memory is free.
    fn requests_until(&self, end: Time) -> Requests {
        let names = self.setup.regions_in_turn().into_iter().map(|(name, _)| name);
        let times = [end, Time::ZERO + self.setup.horizon];
        if !self.clients.are_packed() {
            let requests = self.clients.by_region(names, times);
            return Box::new(|| requests);
        }
        let (clients, names): (_, Vec<_>) =
            (self.clients.clone(), names.map(str::to_owned).collect());
        Box::new(move || clients.by_region(names.iter().map(String::as_str), times))
    }

    /// Concludes the run: checkers have their last word, also on what was seen after the measurements.
    pub(super) fn conclude(mut self, ending: Ending, panicked: Option<String>) -> Ended {
        let was_stopped = self.is_stopped && ending.is_final;
        if panicked.is_none() && self.limit_hit.is_none() && !was_stopped {
            self.protocol.application().conclude(&ending.end, &mut self.findings);
            self.keep_findings_as(ending.held);
        }
        if let Some(silence) = self.silence.take()
            && panicked.is_none()
            && self.owes_answers()
            && self.breaches.iter().all(|breach| breach.class != Class::Liveness)
        {
            self.breaches.push(silence);
        }
        if let Some(shortfall) = &ending.shortfall {
            let beyond = self
                .breaches
                .iter_mut()
                .filter(|it| it.class == Class::Liveness && !it.assumptions_held);
            beyond.for_each(|breach| breach.witness = format!("{}; {shortfall}", breach.witness));
        }
        let closing = Closing {
            end: &ending.end,
            is_cut: ending.is_cut || panicked.is_some(),
            is_long_enough: ending.is_long_enough,
        };
        let application = self.protocol.application();
        let (mut shown, is_undecided) = (application.shown(&closing), application.is_undecided());
        shown.extend(self.conclude_durability(closing.is_cut));
        let (verdict, reason) = self.verdict(panicked, &ending, &shown, is_undecided);
        let properties: Vec<PropertyOutcome> =
            shown.iter().copied().chain(self.audited()).map(|it| property_of(&it)).collect();
        let Ending { end, held, strikes, events, fingerprint, excuses, is_cut, out_of_use, .. } =
            ending;
        let mut ending_books = ending.books;
        let breaches = self.breaches.clone();
        let mut told: Vec<_> = breaches.iter().collect();
        // The story of a trace leads to its first violation step.
        told.sort_by_key(|breach| breach.property != reason);
        for breach in told {
            self.step(StepKind::Violation, None, || Detail::Violation {
                property: breach.property,
                witness: breach.witness.clone(),
                cited: Vec::new(),
            });
        }
        let measured = self.measured.take().expect("they were taken at the end");
        let Measures { mut books, mut gauges, curves } = measured;
        // An answer after the measured time still belongs to its request.
        let latencies = self.ledger.latencies_of(ending_books.as_mut().unwrap_or(&mut books));
        let optional = ending_books.as_ref().unwrap_or(&books).optional;
        let mut optional = Vec::from(optional);
        optional.extend(&ending.service.optional);
        optional.push(lost_writes(&shown));
        optional.extend(self.durability.iter().flat_map(|it| it.measures()));
        optional.extend(ending.two_primaries.map(|time| (Described::TWO_PRIMARIES.metric, time)));
        for (own, value) in optional {
            if let Some(gauge) = gauges.iter_mut().find(|it| *it.metric == own) {
                gauge.measure = value;
            }
        }
        let Books { mut metrics, timeline, marks, has_leader, .. } = books;
        let (timeline, marks, has_leader) = match ending_books {
            Some(ended) => {
                metrics = metrics.with_operations_of(&ended.metrics, ended.answered);
                metrics.crashes_count = ended.metrics.crashes_count;
                (ended.timeline, ended.marks, ended.has_leader)
            }
            None => (timeline, marks, has_leader),
        };
        ending.service.enter(&mut metrics);
        if is_cut {
            metrics = metrics.cut();
            for gauge in &mut gauges {
                gauge.measure = gauge.measure.cut(gauge.metric);
            }
        }
        let fingerprints = Verdict::ALL.map(|verdict| {
            let mut fingerprint = fingerprint;
            fingerprint.pair(events, verdict as u64);
            fingerprint.value()
        });
        let mut outcome = Outcome {
            seed: self.seed,
            verdict,
            reason,
            assumptions_held: held[0] && held[1],
            breaches,
            properties,
            unjudged: unjudged(excuses),
            is_cut,
            out_of_use,
            messages_seen: self.messages_seen,
            timers: self.timers(),
            metrics,
            gauges,
            curves,
            timeline,
            latencies,
            requests: Vec::new(),
            strikes,
            marks,
            has_leader,
            ended: end.at,
            events,
            fingerprint: fingerprints[verdict as usize],
            fingerprints: fingerprints.into(),
        };
        if let Some(first) = outcome.first_violation() {
            outcome.assumptions_held = first.assumptions_held;
        }
        self.keep_states();
        self.pass_link_on();
        let Recording { trace, states, contents, milestones, .. } = self.recording;
        Ended {
            outcome,
            requests: Some(ending.requests),
            trace,
            states,
            milestones: milestones.unwrap_or_default(),
            contents: contents.map_or(0, Digest::value),
            corrupt: self.corrupt,
            events: self.event,
            judged_from: end.gst.and_then(|gst| gst.checked_add(end.patience)),
        }
    }

    /// The names of the timers that were set, without what tells timers of one name apart.
    fn timers(&self) -> Vec<TimerUse> {
        let mut timers: Vec<TimerUse> = Vec::new();
        for (place, timer) in self.protocol.timers().into_iter().enumerate() {
            let name = timer.split(['(', ' ', '{']).next().unwrap_or_default();
            let fired = self.timers_fired.get(place).copied().unwrap_or(false);
            match timers.iter_mut().find(|known| known.name == name) {
                Some(known) => known.has_fired |= fired,
                None => timers.push(TimerUse { name: name.to_owned(), has_fired: fired }),
            }
        }
        timers
    }

    fn verdict(
        &self,
        panicked: Option<String>,
        ending: &Ending,
        shown: &[Shown],
        is_undecided: bool,
    ) -> (Verdict, String) {
        let is_promised = |property: &str| {
            let known = shown.iter().find(|known| known.property == property);
            known.is_none_or(|known| known.promised)
        };
        let broken = || self.breaches.iter().filter(|breach| is_promised(breach.property));
        // A panic after a violation follows from it.
        let is_later = broken().next().is_some();
        if let Some(message) = panicked.filter(|_| !is_later) {
            return (Verdict::Panicked, message);
        }
        if let Some(breach) = broken().find(|breach| breach.class == Class::Safety) {
            return (Verdict::Unsafe, breach.property.to_owned());
        }
        if self.has_overlap {
            return (Verdict::Inconclusive, "groups_overlap".to_owned());
        }
        if let Some(breach) = broken().next() {
            return (Verdict::Stalled, breach.property.to_owned());
        }
        let is_kept = |known: &Shown| known.promised && known.kept == Some(true);
        let nothing_kept = !shown.is_empty() && !shown.iter().any(is_kept);
        let reason = match self.limit_hit {
            Some(limit) => limit,
            None if ending.is_vacuous => "vacuous",
            None if is_undecided => "checker",
            None if ending.is_silent || nothing_kept && !ending.is_long_enough => "short_horizon",
            None if nothing_kept || ending.is_unanswered => "nothing_due",
            // Where faults never end, nobody is promised an answer.
            None if self.is_unread && self.owes_answers() && self.setup.gst != Gst::Never => {
                "no_last_answer"
            }
            None => return (Verdict::Pass, String::new()),
        };
        (Verdict::Inconclusive, reason.to_owned())
    }
}

/// Only the checker can count them: a write is known to be lost once the store is at rest, after the measured time.
fn lost_writes(shown: &[Shown]) -> (Metric, Measure) {
    let checked = shown.iter().find(|it| it.property == NO_LOST_UPDATE && it.kept.is_some());
    let count = checked.map_or(Measure::None, |it| Measure::Value(it.counts.missing as f64));
    (Described::LOST_WRITES.metric, count)
}

fn property_of(shown: &Shown) -> PropertyOutcome {
    let Shown { property, class, kept, promised, counts } = *shown;
    PropertyOutcome {
        property,
        class,
        judgement: match kept {
            Some(true) => Judgement::Kept,
            Some(false) => Judgement::Broken,
            None => Judgement::NotJudged,
        },
        promised,
        fulfilled: counts.fulfilled,
        overdue: counts.late,
        of_requests: counts.of_requests,
    }
}

fn unjudged(excuses: Excuses) -> Vec<Unjudged> {
    let Excuses { cut_off, left, not_due, under_way, late } = excuses;
    let all = [
        ("cut_off", cut_off),
        ("left", left),
        ("not_due", not_due),
        ("under_way", under_way),
        ("overloaded", late),
    ];
    let some = all.into_iter().filter(|(_, requests)| *requests > 0);
    some.map(|(reason, requests)| Unjudged { reason, requests }).collect()
}
