//! Looks at what is due in a run, the end of its measured time, and its rest.
//!
//! The kernel looks when something may have fallen due, at a time that follows from what was open at the
//! look before. So a longer run finds what a shorter one found, at the same moment.

use super::World;
use crate::checking::checker::{Class, End};
use crate::checking::gauge::CurvePoint;
use crate::checking::gauge::Totals;
use crate::checking::meaning::{Described, steady};
use crate::environment::setup::Gst;
use crate::interface::problem::Span;
use crate::kernel::ledger::{self, Books};
use crate::kernel::service::Look;
use crate::kernel::usage::Usage;
use crate::results::outcome::{Measure, Measurement, ViolationEvent};
use crate::results::places::place_metrics;
use crate::values::id::NodeSet;
use crate::values::id::{ClientId, NodeId, OpId};
use crate::values::time::{Duration, Time};

/// The property that every service has: somebody is answered as long as anybody asks. It is told where no
/// property of the problem says so.
pub(super) const ANSWERED: &str = "answered";

/// How long a run may rest at its end, if the scenario sets no liveness timeout.
pub(super) const LONGEST_REST: Duration = Duration::from_secs(3_600);

/// How often a run at rest is asked whether anything is still open.
const LOOKS_AT_REST: u64 = 16;

/// What was measured.
pub(super) struct Measures {
    pub(super) books: Books,
    pub(super) gauges: Vec<Measurement>,
    pub(super) curves: Vec<CurvePoint>,
}

impl World<'_> {
    /// How long something due may take.
    pub(super) fn liveness_timeout(&self) -> Duration {
        self.setup.liveness_timeout.unwrap_or_else(|| self.patience())
    }

    /// The moment at hand, as checkers are told of it.
    pub(super) fn moment_of_look(&self) -> End {
        End {
            at: self.now,
            gst: self.gst,
            patience: self.liveness_timeout(),
            cluster: self.setup.cluster(),
            core: self.sound(),
        }
    }

    /// Looks at everything that falls due before this time, and ends the measured time if that is before it.
    /// Returns whether the run is over then, if nothing is to happen any more.
    #[cold]
    pub(super) fn look_until(&mut self, at: Time, is_last: bool) -> bool {
        while self.next_look.min(self.measured_until) < at {
            if self.measured_until <= self.next_look {
                self.now = self.now.max(self.measured_until);
                self.measured_until = Time::NEVER;
                self.take_measures();
                self.news = true;
                if is_last && self.is_done() {
                    return true;
                }
            } else {
                self.now = self.now.max(self.next_look);
                self.look();
            }
        }
        false
    }

    fn look(&mut self) {
        let end = self.moment_of_look();
        self.clients.pass_over(self.service.last_answer);
        let moment =
            Look { now: self.now, calm: self.gst.unwrap_or(self.now), patience: end.patience };
        let waiting = |client, after| self.waiting(client, after, &end.core);
        let staying = || self.staying(&end.core);
        let mut service = self.service.clone();
        let mut answers = (service.glance(moment, self.clients.ids(), waiting, &staying))
            .unwrap_or_else(|| service.look(moment, &self.claims(&end.core, false), &staying));
        self.service = service;
        answers.has_lasting_loss = self.has_lasting_loss();
        let next = self.protocol.application().look(&end, &answers, &mut self.findings);
        self.service.is_told |=
            self.findings.iter().any(|(_, it)| answers.broken.as_ref() == Some(&it.witness));
        if let Some(witness) = answers.broken.filter(|_| self.service.is_silent) {
            self.silence.get_or_insert(ViolationEvent {
                property: ANSWERED,
                class: Class::Liveness,
                at: self.now,
                witness,
                assumptions_held: self.assumptions_hold(Class::Liveness, &end.core),
            });
        }
        if !self.findings.is_empty() {
            let held = [Class::Safety, Class::Liveness]
                .map(|class| self.assumptions_hold(class, &end.core));
            self.keep_findings_as(held);
        }
        let after = self.now.checked_add(end.patience.max(Duration::from_nanos(1)));
        let soonest = next.into_iter().chain(answers.next).filter(|at| *at > self.now).min();
        self.next_look = soonest.or(after).unwrap_or(Time::NEVER);
    }

    /// Whether nothing is owed any more, nor will be.
    pub(super) fn is_settled(&mut self) -> bool {
        let is_measured = self.measured.is_some() || self.measured_until <= self.now;
        if self.facts.span != Span::Outcome && !is_measured {
            return false;
        }
        // Checkers are asked only when something new could have settled them.
        if !std::mem::take(&mut self.news) || self.protocol.application().must_wait() {
            return false;
        }
        let end = self.moment_of_look();
        let application = self.protocol.application();
        if application.is_open(&end) {
            return false;
        }
        if self.measured.is_none() && application.is_settled(&end.core, true) {
            self.take_measures();
        }
        self.gst.is_some() && self.protocol.application().is_settled(&end.core, false)
    }

    /// Tells all that measure when the warm-up ends.
    pub(super) fn plan_steady_state(&mut self) {
        let warm = self.benchmark.warm_up.map(|it| self.clients.start() + it);
        self.ledger.warm_up_until(warm);
        self.clients.warm = warm;
        self.clients.batch = self.benchmark.client_batch();
        self.ledger.count_each_operation_as(self.clients.batch);
        self.ledger.offer(self.clients.offered());
        if self.facts.metrics.contains(&steady::THROUGHPUT.metric)
            && let Some([from, to]) = self.clients.load_span(self.horizon)
        {
            self.usage = Usage::new(warm.unwrap_or(from)..to, self.nodes.len());
            self.protocol.messages().batches().window = self.usage.window.clone();
        }
    }

    /// Ends the measured time.
    pub(super) fn take_measures(&mut self) {
        if self.measured.is_some() {
            return;
        }
        let end = self.moment_of_look();
        self.ledger.counts.in_flight = self.in_flight();
        self.ledger.counts.authenticators = self.protocol.messages().authenticators();
        let totals = Totals {
            messages_per_node: self.ledger.counts.messages as f64 / f64::from(self.setup.nodes),
            start: self.clients.start(),
        };
        if let Some(calls) = self.protocol.application().record_totals(&totals) {
            let tokens = self.ledger.counts.tokens.get_or_insert(0);
            *tokens = tokens.saturating_add(calls);
        }
        let calls = self.clients.calls.as_ref();
        if let Some(spent) = calls.and_then(|calls| calls.tokens) {
            let tokens = self.ledger.counts.tokens.get_or_insert(0);
            *tokens = tokens.saturating_add(spent);
        }
        let price = calls.and_then(|calls| calls.price).map_or(Measure::None, Measure::Value);
        let [failed, abandoned] = calls
            .map_or([None; 2], |calls| [calls.failed, calls.abandoned])
            .map(|count| count.map_or(Measure::None, |count| Measure::Value(count as f64)));
        let reading = self.protocol.application().measure(self.ledger.traffic(), &end);
        // A gauge leaves out the kernel's own metrics, or leaves them empty. Some get their values when the run concludes.
        let mut measures = reading.measures.into_iter();
        let batches = self.protocol.messages().batches();
        let usage = self.usage.measures(self.now, end.cluster, batches);
        let interval = batches.block_interval().map_or(Measure::None, Measure::Value);
        let finality = batches.finality().map_or(Measure::None, Measure::Value);
        let others = [
            (Described::PRICE.metric, price),
            (Described::FAILED_CALLS.metric, failed),
            (Described::ABANDONED_CALLS.metric, abandoned),
            (Described::BLOCK_INTERVAL.metric, interval),
            (Described::FINALITY.metric, finality),
        ];
        let own = self.facts.metrics.iter().map_while(move |metric| {
            let found = usage.iter().chain(&others).find(|it| it.0 == *metric);
            let value = found.map_or(Measure::None, |it| it.1);
            let open = Described::is_of_kernel(metric).then_some(value);
            let own = measures.next().filter(|own| *own != Measure::None || open.is_none());
            Some((metric, own.or(open)?))
        });
        let books = self.books(&end);
        // Clients go to the regions in one order, and metrics name them in another.
        let in_turn = self.setup.regions_in_turn();
        let places = || {
            let names = self.setup.network.regions.keys();
            names.map(|name| in_turn.iter().position(|(region, _)| region == name))
        };
        // The record of service has the shares and the outages.
        let early = places().flat_map(|_| [Measure::None; 2]);
        let latency = |place| ledger::median(self.clients.waits_in(place, self.now));
        let late = places().map(|place| place.map_or(Measure::None, latency));
        let of_places = early.chain(late);
        let gauges = own.chain(place_metrics(self.setup).into_iter().zip(of_places));
        let gauges = gauges.map(|(metric, measure)| Measurement { metric, measure }).collect();
        self.measured = Some(Measures { books, gauges, curves: reading.points });
    }

    /// Leaves the agents that have crashed permanently out of all metrics. Returns the nodes that have, and whether
    /// requests of theirs are open.
    pub(super) fn leave_out_gone(&mut self, end: &End) -> (NodeSet, bool) {
        let is_gone = |node: &NodeId| !self.up.contains(*node) && !end.core.contains(*node);
        let gone: NodeSet = end.cluster.nodes().filter(is_gone).collect();
        let has_open = self.clients.leave_out(&gone);
        (gone, has_open)
    }

    /// The general metrics until now.
    pub(super) fn books(&mut self, end: &End) -> Books {
        let (gone, is_recounted) = self.leave_out_gone(end);
        let ledger = match is_recounted {
            true => self.ledger.recounted(self.clients.measured()),
            false => self.ledger.lend(),
        };
        let (open, load) = (self.clients.open(end.at), self.clients.load_span(end.at));
        let mut books = ledger.close(end.at, &gone, self.clients.patience(), open, load);
        if !is_recounted {
            self.ledger.take_back(&mut books);
        }
        books
    }

    /// Lets the run come to rest, without faults and outside of its measured time: clients ask once more for
    /// what they were promised, so that a loss shows, and a store that converges has its time first.
    pub(super) fn rest(&mut self, held: [bool; 2]) {
        let needs_rest = self.protocol.application().needs_rest();
        if self.exploration.is_some() || self.setup.order.is_some() {
            return;
        }
        if self.setup.gst != Gst::Never && self.gst.is_none() {
            self.end_faults();
        }
        let patience = self.liveness_timeout().min(LONGEST_REST);
        if needs_rest {
            let step = Duration::from_nanos(patience.as_nanos() / LOOKS_AT_REST + 1);
            for _ in 0..=LOOKS_AT_REST {
                let end = self.moment_of_look();
                if !self.protocol.application().is_restless(&end) {
                    break;
                }
                let until = self.now.checked_add(step).unwrap_or(Time::NEVER);
                while self.go_on(until) {}
                self.now = until;
            }
            let end = self.moment_of_look();
            self.protocol.application().look_at_rest(&end, &mut self.findings);
            self.keep_findings_as(held);
        }
        // A service that is silent when the run ends does not answer then either.
        if self.service.is_silent {
            return;
        }
        let count = self.protocol.application().prepare_last();
        let until = self.now.checked_add(patience).unwrap_or(self.now);
        // Waiting for convergence may have used up the time that was reserved after the horizon.
        self.last = self.last.max(until);
        let mut open = self.ask_last(count);
        while let Some(last) = open.last() {
            if self.clients.attempts(*last).is_none() {
                open.pop();
            } else if !self.go_on(until) {
                break;
            }
        }
        // Where nothing ever failed, nothing can be lost by it: a service may just be overloaded.
        if self.nemesis.active_faults.is_empty() {
            return;
        }
        let mut is_open = open.iter().map(|op| self.clients.attempts(*op).is_some());
        self.is_unread = count > 0 && open.len() == count as usize && is_open.all(|it| it);
    }

    /// Makes the last requests, each by another client, of those that can reach somebody.
    fn ask_last(&mut self, count: u32) -> Vec<OpId> {
        if count == 0 {
            return Vec::new();
        }
        let sound = self.sound();
        let all: Vec<ClientId> = self.clients.ids().collect();
        let nodes = self.setup.nodes;
        let is_able =
            |client: &ClientId| !self.is_cut_off(*client, NodeId(client.0 % nodes), &sound);
        let mut able: Vec<ClientId> = all.iter().copied().filter(is_able).collect();
        if able.is_empty() {
            able = all;
        }
        let clients = able.iter().cycle().take(count as usize).copied();
        let ask = |client: ClientId| {
            let op = self.clients.ask_last(client, self.now);
            self.protocol.application().ask_last(client);
            self.request(op);
            op
        };
        clients.map(ask).collect()
    }
}
