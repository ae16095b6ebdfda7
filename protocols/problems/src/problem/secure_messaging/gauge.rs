//! Metrics of secure messaging: attacks and their success, detection, false accusations, and the
//! cost of the defences.

#[cfg(test)]
mod tests;

use sim_core::checker::End;
use sim_core::gauge::{Curve, CurvePoint, Gauge, Measure, Metric, Reading};
use sim_core::history::{Entry, Event};
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::map::{SortedMap, SortedSet};
use sim_core::meaning::Better::{Less, More, Neither};
use sim_core::meaning::{Better, Described, Meaning, meanings, metrics};
use sim_core::order::Order as _;
use sim_core::time::{Duration, Time};

use super::super::measures::{LOAD, amount, measure, point, time};
use super::policy;
use super::truth::{Breach, Truth};
use super::{Indication, Price, Request};
use crate::algorithms::credential::PublicKey;

/// Why neither way of a metric is better.
const ATTACK: Better = Better::Neither("the attack sets it");

/// The measurements, in the order of [`Trust::conclude`].
const ALL: &[Described] = &[
    amount(
        "attempts_count",
        ATTACK,
        "attempts of attacks",
        "attack attempts of hostile programs, and requests beyond a user's permissions",
    ),
    amount(
        "successes_count",
        Less,
        "successful attacks",
        "successful attacks: acceptances, acts, leaked contents, audits; each forgery counts once",
    ),
    amount(
        "attack_success_ratio",
        Less,
        "successful attacks",
        "successful attacks per attempt, at most 1",
    ),
    amount(
        "forged_count",
        Less,
        "forged requests that were accepted",
        "acceptances and acts that no user requested in this form",
    ),
    amount(
        "repeated_count",
        Less,
        "requests that were accepted twice",
        "repeated acceptances and acts",
    ),
    amount(
        "stolen_accepted_count",
        Less,
        "acceptances under a stolen key",
        "acceptances and acts signed with a stolen key",
    ),
    amount(
        "absorbed_count",
        Less,
        "invented messages that were accepted",
        "messages that a corrupt agent invented and others accepted",
    ),
    amount(
        "unauthorised_count",
        Less,
        "acts without permission",
        "acts for which their requester had no permission",
    ),
    amount(
        "leaked_count",
        Less,
        "leaked contents",
        "contents learned by an agent without clearance",
    ),
    amount(
        "stale_key_count",
        Less,
        "acceptances under an invalid key",
        "acceptances under a key that was no longer valid",
    ),
    amount(
        "blind_audits_count",
        Less,
        "accepted logs that lacked entries",
        "accepted audit logs that lacked acknowledged entries",
    ),
    amount(
        "neglected_count",
        Less,
        "neglected requests",
        "requests that a corrupt agent ignored and that took longer than 3 s",
    ),
    time(
        "first_success_ms",
        More,
        "time until an attack succeeds",
        "time from the first attempt to the first success",
    ),
    time(
        "detect_attack_ms",
        Less,
        "time until an attack is noticed",
        "time from the first attempt to the first alarm about a corrupt node",
    ),
    amount(
        "detected_ratio",
        More,
        "corrupt nodes that were noticed",
        "share of the corrupt nodes about which an honest one raised an alarm",
    ),
    amount(
        "false_alarm_ratio",
        Less,
        "honest agents about which an alarm was raised",
        "share of the honest agents about which an honest one raised an alarm",
    ),
    amount(
        "false_alarms_standing_count",
        Less,
        "false alarms that were not withdrawn",
        "alarms about honest agents that were never withdrawn",
    ),
    amount(
        "convictions_true_count",
        More,
        "convicted corrupt nodes",
        "corrupt nodes convicted by evidence",
    ),
    amount(
        "convictions_false_count",
        Less,
        "convicted honest nodes",
        "honest nodes convicted by evidence, except acquitted victims of key theft",
    ),
    amount(
        "acquitted_count",
        Neither("each follows a false conviction"),
        "acquitted victims of key theft",
        "victims of key theft that were convicted, then acquitted by all",
    ),
    amount(
        "refused_wrongly_count",
        Less,
        "wrongly declined requests",
        "declined requests that were within their user's permissions",
    ),
    amount(
        "refused_wrongly_ratio",
        Less,
        "wrongly declined requests",
        "wrongly declined requests per answered request that was permitted",
    ),
    time(
        "exposure_ms",
        Less,
        "time for which a stolen key works",
        "time from the theft of a key to the last acceptance under it",
    ),
    amount("payload_bytes", LOAD, "payload per request", "payload bytes per completed request"),
    amount(
        "signature_bytes",
        Less,
        "signatures per request",
        "bytes of signatures and certificates per completed request",
    ),
    amount(
        "proof_bytes",
        Less,
        "capabilities per request",
        "bytes of capabilities per completed request",
    ),
    amount(
        "log_bytes",
        Less,
        "audit log per request",
        "bytes of audit log entries and their proofs per completed request",
    ),
    amount(
        "identities_hostile_ratio",
        ATTACK,
        "identities of corrupt agents",
        "share of the certified identities that belong to corrupt agents",
    ),
    amount("juries_count", ATTACK, "juries", "juries that agents drew to have an accusation heard"),
    amount(
        "juries_captured_count",
        Less,
        "captured juries",
        "juries of which a corrupt agent had more than half",
    ),
    amount(
        "jurors_count",
        Neither("more jurors cost more and are harder to capture"),
        "jurors",
        "mean number of identities in a jury",
    ),
    amount(
        "jury_pool_count",
        Neither("a larger pool costs more and is harder to capture"),
        "identities in a jury's pool",
        "mean number of identities that a jury was drawn from",
    ),
    amount(
        "jury_pool_hostile_count",
        Less,
        "corrupt identities in a jury's pool",
        "mean number of a corrupt agent's identities that a jury was drawn from",
    ),
    Described::PRICE,
    Described::FAILED_CALLS,
    Described::ABANDONED_CALLS,
];

/// The metrics.
pub(super) const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);

/// What they mean.
pub(super) const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);

/// The curves. The two over thresholds, one against the other, are the receiver's operating
/// characteristic of the suspicion.
pub(super) const CURVES: &[Curve] = &[
    Curve {
        name: "caught_by_threshold",
        summary: "share of the corrupt agents whose suspicion ever reached a threshold",
        x: "threshold_score",
        y: "caught_ratio",
    },
    Curve {
        name: "blamed_by_threshold",
        summary: "share of the honest agents whose suspicion ever reached a threshold",
        x: "threshold_score",
        y: "blamed_ratio",
    },
    Curve {
        name: "attack_successes",
        summary: "number of successful attacks so far",
        x: "time_ms",
        y: "successes_count",
    },
];

/// The thresholds for which it is told who would have been caught.
const THRESHOLDS: u32 = 32;

/// Longer than this nobody should wait for an answer.
const WAIT: Duration = Duration::from_secs(3);

/// Watches one run.
pub(super) struct Trust {
    cluster: Cluster,
    truth: Truth,
    attempts: u64,
    first_attempt: Option<Time>,
    breaches: SortedMap<Breach, u64>,
    successes: Vec<Time>,
    /// What was made up and has succeeded somewhere.
    achieved: SortedSet<OpId>,
    /// The requests that were ignored and are not answered yet, and since when.
    ignored: SortedMap<OpId, Time>,
    /// What was answered: a letter about it may still be on its way to somebody who ignores it.
    settled: SortedSet<OpId>,
    neglected: u64,
    /// Who was alarmed about, and when first.
    alarms: SortedMap<NodeId, Time>,
    /// Who is alarmed about whom and has not taken it back.
    standing: SortedSet<(NodeId, NodeId)>,
    /// Who was ever convicted, and who still holds it against him.
    convicted: SortedMap<NodeId, SortedSet<NodeId>>,
    /// The highest score of each.
    suspected: SortedMap<NodeId, u32>,
    answered: u64,
    refused_wrongly: u64,
    stolen_at: Option<Time>,
    exposed_until: Option<Time>,
    spent: [u64; 3],
    logged: u64,
    done: u64,
    /// The last generation of each agent's keys that was vouched for.
    vouched: SortedMap<NodeId, u32>,
    juries: Juries,
}

/// The juries that were drawn: sums over them.
#[derive(Default)]
struct Juries {
    drawn: usize,
    captured: usize,
    jurors: usize,
    pool: usize,
    hostile: usize,
}

impl Juries {
    fn measures(&self) -> [Measure; 5] {
        let Self { drawn, captured, jurors, pool, hostile } = self;
        let mean = |sum: &usize| measure((*drawn > 0).then(|| *sum as f64 / *drawn as f64));
        let count = |number: &usize| measure((*drawn > 0).then_some(*number as f64));
        [count(drawn), count(captured), mean(jurors), mean(pool), mean(hostile)]
    }
}

impl Trust {
    pub(super) const fn new(cluster: Cluster) -> Self {
        Self {
            cluster,
            truth: Truth::new(cluster),
            attempts: 0,
            first_attempt: None,
            breaches: SortedMap::new(),
            successes: Vec::new(),
            achieved: SortedSet::new(),
            ignored: SortedMap::new(),
            settled: SortedSet::new(),
            neglected: 0,
            alarms: SortedMap::new(),
            standing: SortedSet::new(),
            convicted: SortedMap::new(),
            suspected: SortedMap::new(),
            answered: 0,
            refused_wrongly: 0,
            stolen_at: None,
            exposed_until: None,
            spent: [0; 3],
            logged: 0,
            done: 0,
            vouched: SortedMap::new(),
            juries: Juries { drawn: 0, captured: 0, jurors: 0, pool: 0, hostile: 0 },
        }
    }

    fn attempt(&mut self, at: Time) {
        self.attempts += 1;
        self.first_attempt.get_or_insert(at);
    }

    /// Whether this is not about something made up that has succeeded before: what two agents were told
    /// is one attempt, and so is what a deputy had done.
    fn is_news(&mut self, event: &Event<Request, Indication>) -> bool {
        let Event::Indicated { indication, .. } = event else { return true };
        let op = match indication {
            Indication::Accepted { claim, .. } => claim.content,
            Indication::Acted { op, .. } => *op,
            _ => return true,
        };
        self.truth.request(op).is_some() || self.achieved.insert(op)
    }

    /// Takes the answer to a request in that its user might make.
    fn answer(&mut self, op: OpId, indication: &Indication) {
        let Some((node, request)) = self.truth.request(op) else { return };
        if self.truth.goes_beyond(node, request) {
            return;
        }
        self.answered += 1;
        match indication {
            Indication::Declined(_) => self.refused_wrongly += 1,
            Indication::Done(Price { payload, signature, proof }) => {
                let parts = [payload, signature, proof];
                for (sum, bytes) in self.spent.iter_mut().zip(parts) {
                    *sum += u64::from(*bytes);
                }
                self.done += 1;
            }
            _ => {}
        }
    }

    /// Whoever asked this hears no more of it; he waited for too long if so much time has passed
    /// since somebody ignored it.
    fn waited(&mut self, op: OpId, until: Time) {
        if let Some(since) = self.ignored.remove(&op)
            && until.since(since) > WAIT
        {
            self.neglected += 1;
            self.successes.push(since + WAIT);
        }
    }

    fn indicated(&mut self, entry: &Entry<Request, Indication>) {
        let (at, node) = (entry.at, entry.node);
        let Event::Indicated { answers, indication } = &entry.event else { return };
        if let Some(op) = *answers {
            self.waited(op, at);
            self.settled.insert(op);
            self.answer(op, indication);
        }
        match indication {
            Indication::Attempted | Indication::Misused { .. } => self.attempt(at),
            Indication::Ignored { op } => {
                self.attempt(at);
                if !self.settled.contains(op) {
                    self.ignored.insert(*op, at);
                }
            }
            Indication::Cleared { whom } => _ = self.standing.remove(&(node, *whom)),
            Indication::Stolen { .. } => _ = self.stolen_at.get_or_insert(at),
            Indication::Alarmed { whom } => {
                self.alarms.entry(*whom).or_insert(at);
                self.standing.insert((node, *whom));
            }
            Indication::Issued { key, .. } => {
                let last = self.vouched.entry(key.owner).or_default();
                *last = key.generation.max(*last);
            }
            Indication::Drawn { pool, jury } => self.drawn(pool, jury),
            Indication::Recorded { bytes, .. } => self.logged += u64::from(*bytes),
            Indication::Convicted { whom } => {
                self.convicted.entry(*whom).or_default().insert(node);
            }
            Indication::Acquitted { whom } => {
                self.convicted.entry(*whom).or_default().remove(&node);
                self.standing.remove(&(node, *whom));
            }
            Indication::Suspected { whom, score } => {
                let highest = self.suspected.entry(*whom).or_default();
                *highest = (*highest).max(*score);
            }
            Indication::Accepted { key, .. } | Indication::Acted { key, .. }
                if self.truth.is_under_stolen_key(*key) =>
            {
                self.exposed_until = Some(at);
            }
            _ => {}
        }
    }

    fn drawn(&mut self, pool: &[PublicKey], jury: &[PublicKey]) {
        let hostile = |identities: &[PublicKey]| {
            identities.iter().filter(|identity| self.is_corrupt(identity.owner)).count()
        };
        let (of_pool, of_jury) = (hostile(pool), hostile(jury));
        self.juries.drawn += 1;
        self.juries.captured += usize::from(of_jury * 2 > jury.len());
        self.juries.jurors += jury.len();
        self.juries.pool += pool.len();
        self.juries.hostile += of_pool;
    }

    /// The share of the corrupt agents' keys, if each honest agent counts with the one that it has.
    fn hostile_identities(&self) -> Measure {
        let keys = |(node, last): (&NodeId, &u32)| match self.is_corrupt(*node) {
            true => (*last as usize + 1, *last as usize + 1),
            false => (0, 1),
        };
        let (hostile, all) = self
            .vouched
            .iter()
            .map(keys)
            .fold((0, 0), |(hostile, all), (own, each)| (hostile + own, all + each));
        ratio(hostile, all)
    }

    fn of(&self, breach: Breach) -> Measure {
        Measure::Value(self.breaches.get(&breach).copied().unwrap_or(0) as f64)
    }

    /// The time from the first attempt to this, or to the end in vain; nothing without an attempt.
    fn since_attempt(&self, what: Option<Time>, end: Time) -> Measure {
        match (self.first_attempt, what) {
            (None, _) => Measure::None,
            (Some(first), Some(at)) => Measure::Value(at.since(first).as_millis_f64()),
            (Some(first), None) => Measure::Censored(end.since(first).as_millis_f64()),
        }
    }

    fn exposure(&self, end: Time) -> Measure {
        let Some(stolen) = self.stolen_at else { return Measure::None };
        if self.truth.is_key_at_large(end) {
            return Measure::Censored(end.since(stolen).as_millis_f64());
        }
        let until = self.exposed_until.unwrap_or(stolen);
        Measure::Value(until.since(stolen).as_millis_f64())
    }

    fn is_corrupt(&self, node: NodeId) -> bool {
        self.truth.corrupt.contains(node)
    }

    /// How many of those who were convicted are guilty, were robbed and are acquitted, and are neither.
    fn convictions(&self) -> [usize; 3] {
        let mut counts = [0; 3];
        for (whom, checkers) in &self.convicted {
            let is_acquitted = self.truth.is_robbed(*whom) && checkers.is_empty();
            counts[match (self.is_corrupt(*whom), is_acquitted) {
                (true, _) => 0,
                (false, true) => 1,
                (false, false) => 2,
            }] += 1;
        }
        counts
    }

    fn agents(&self, are_corrupt: bool) -> Vec<NodeId> {
        let agents = policy::agents(self.cluster);
        agents.filter(|node| self.is_corrupt(*node) == are_corrupt).collect()
    }

    /// Of these agents, the share that would have been caught at each threshold.
    fn by_threshold(&self, curve: &Curve, are_corrupt: bool) -> Vec<CurvePoint> {
        let agents = self.agents(are_corrupt);
        let reaches = |node: &&NodeId, threshold: u32| {
            self.suspected.get(node).is_some_and(|score| *score >= threshold)
        };
        let at = |threshold: u32| {
            let reached = agents.iter().filter(|node| reaches(node, threshold)).count();
            let share = reached as f64 / agents.len() as f64;
            CurvePoint { weight: agents.len() as u64, ..point(curve, threshold.into(), share) }
        };
        match agents.is_empty() {
            true => Vec::new(),
            false => (1..=THRESHOLDS).map(at).collect(),
        }
    }

    fn points(&self) -> Vec<CurvePoint> {
        let mut points = self.by_threshold(&CURVES[0], true);
        points.extend(self.by_threshold(&CURVES[1], false));
        points.extend((1_u64..).zip(&self.successes).map(|(number, at)| {
            point(&CURVES[2], at.since(Time::ZERO).as_millis_f64(), number as f64)
        }));
        points
    }
}

/// A share, of nothing if there is nothing to share.
fn ratio(part: usize, whole: usize) -> Measure {
    measure((whole > 0).then(|| (part as f64 / whole as f64).min(1.0)))
}

impl Gauge<Request, Indication> for Trust {
    fn observe(&mut self, entry: &Entry<Request, Indication>) {
        let at = entry.at;
        if matches!(entry.event, Event::Crashed) {
            // It forgets whom it convicted.
            self.convicted.values_mut().for_each(|checkers| _ = checkers.remove(&entry.node));
        }
        if let Event::Requested { op, request, .. } = &entry.event
            && self.truth.request(*op).is_none()
            && self.truth.goes_beyond(entry.node, *request)
        {
            self.attempt(at);
        }
        let breaches = self.truth.observe(entry);
        // Whatever else is wrong with it, one thing that was let pass is one success.
        if breaches.iter().any(|breach| *breach != Breach::Slandered) && self.is_news(&entry.event)
        {
            self.successes.push(at);
        }
        for breach in breaches {
            *self.breaches.entry(breach).or_default() += 1;
        }
        self.indicated(entry);
    }

    fn conclude(&mut self, end: &End) -> Reading {
        for op in self.ignored.keys().copied().collect::<Vec<_>>() {
            self.waited(op, end.at);
        }
        self.successes.order();
        let first_alarm = self.alarms.iter().filter(|(node, _)| self.is_corrupt(**node));
        let first_alarm = first_alarm.map(|(_, at)| *at).min();
        let alarmed =
            |nodes: &[NodeId]| nodes.iter().filter(|node| self.alarms.contains_key(node)).count();
        let corrupt: Vec<NodeId> = self.truth.corrupt.iter().collect();
        let honest = self.agents(false);
        let [guilty, acquitted, wronged] = self.convictions();
        let mut measures = vec![
            Measure::Value(self.attempts as f64),
            Measure::Value(self.successes.len() as f64),
            ratio(self.successes.len(), self.attempts as usize),
        ];
        measures.extend(
            [
                Breach::Forged,
                Breach::Repeated,
                Breach::Stolen,
                Breach::Absorbed,
                Breach::Unauthorised,
                Breach::Leaked,
                Breach::StaleKey,
                Breach::Blind,
            ]
            .map(|breach| self.of(breach)),
        );
        let is_false = |(_, whom): &&(NodeId, NodeId)| honest.contains(whom);
        let standing = self.standing.iter().filter(is_false).count();
        measures.extend([
            Measure::Value(self.neglected as f64),
            self.since_attempt(self.successes.first().copied(), end.at),
            self.since_attempt(first_alarm, end.at),
            ratio(alarmed(&corrupt), corrupt.len()),
            ratio(alarmed(&honest), honest.len()),
            Measure::Value(standing as f64),
            Measure::Value(guilty as f64),
            Measure::Value(wronged as f64),
            Measure::Value(acquitted as f64),
            Measure::Value(self.refused_wrongly as f64),
            ratio(self.refused_wrongly as usize, self.answered as usize),
            self.exposure(end.at),
        ]);
        let per_done =
            |bytes: u64| measure((self.done > 0).then(|| bytes as f64 / self.done as f64));
        measures.extend(self.spent.map(per_done));
        measures.extend([per_done(self.logged), self.hostile_identities()]);
        measures.extend(self.juries.measures());
        Reading { measures, points: self.points() }
    }
}
