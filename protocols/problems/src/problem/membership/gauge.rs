//! Metrics of membership: detection time, false positives, and divergence of the views.

mod detection;
mod divergence;

use sim_core::checker::End;
use sim_core::gauge::{Curve, Gauge, Measure, Metric, Reading, Totals};
use sim_core::history::{Entry, Event};
use sim_core::id::{Cluster, NodeId};
use sim_core::map::SortedSet;
use sim_core::meaning::Better::{Less, Neither};
use sim_core::meaning::{Described, Meaning, meanings, metrics};
use sim_core::time::{Duration, Time};

use super::super::measures::{MESSAGES_PER_NODE, amount, measure, time};
use super::standing::Standings;
use super::{Indication, Request, Status};
use detection::Detection;
use divergence::Divergence;

/// The measurements, in the order of [`Views::conclude`].
const ALL: &[Described] = &[
    time(
        "detect_first_ms",
        Less,
        "time until a node notices a crash",
        "time from the first crash until the first node noticed it",
    ),
    time(
        "detect_first_periods",
        Less,
        "periods until a node notices a crash",
        "protocol periods from the first crash until the first node noticed it",
    ),
    time(
        "detect_all_ms",
        Less,
        "detection time",
        "time from the first crash until no member listed the node",
    ),
    time(
        "detect_all_periods",
        Less,
        "detection time in periods",
        "protocol periods from the first crash until no member listed the node",
    ),
    amount(
        "false_suspicions_count",
        Less,
        "false suspicions",
        "incarnations suspected although the member was alive",
    ),
    amount(
        "false_deaths_count",
        Less,
        "false positives",
        "incarnations declared dead although the member was alive",
    ),
    amount(
        "false_deaths_per_node_hour",
        Less,
        "false positives per node and hour",
        "false positives per hour that a member was alive",
    ),
    amount(
        "unanswered_ratio",
        Neither("the network causes it"),
        "unanswered probes",
        "share of the probes that a live member did not answer",
    ),
    amount(
        "divergence_area_ms",
        Less,
        "time with unequal views, by their share",
        "share of member pairs with unequal views (0 to 1), times its duration",
    ),
    amount(
        "views_unequal_ms",
        Less,
        "time with unequal views",
        "time during which the views of any two members differed",
    ),
    MESSAGES_PER_NODE,
    amount(
        "node_msgs_per_s",
        Less,
        "message rate of a node",
        "messages sent over the network, per node and second of the run",
    ),
];

/// The metrics.
pub(super) const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);

/// What they mean.
pub(super) const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);

/// The curves.
pub(super) const CURVES: &[Curve] = &[Curve {
    name: "view_divergence",
    summary: "share of member pairs whose views differ",
    x: "time_ms",
    y: "unequal_ratio",
}];

const HOUR_MS: f64 = 3_600_000.0;

/// Watches the views of a run.
pub(super) struct Views {
    standings: Standings,
    detection: Option<Detection>,
    divergence: Divergence,
    suspected: SortedSet<(NodeId, u64)>,
    declared: SortedSet<(NodeId, u64)>,
    unanswered: u64,
    period: Duration,
    /// How long members were there, together, up to `at`.
    presence_ms: f64,
    at: Time,
    messages_per_node: Option<f64>,
}

impl Views {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self {
            standings: Standings::default(),
            detection: None,
            divergence: Divergence::new(cluster),
            suspected: SortedSet::new(),
            declared: SortedSet::new(),
            unanswered: 0,
            period: Duration::ZERO,
            presence_ms: 0.0,
            at: Time::ZERO,
            messages_per_node: None,
        }
    }

    fn pass(&mut self, at: Time) {
        let members = self.standings.members_count();
        self.presence_ms += at.since(self.at).as_millis_f64() * members as f64;
        self.at = at;
    }

    /// Counts what is said of a member who is there.
    fn slander(&mut self, indication: Indication) {
        match indication {
            Indication::Unanswered { member } => {
                let is_there = |standing: &super::standing::NodeRecord| standing.is_member();
                self.unanswered += u64::from(self.standings.of(member).is_some_and(is_there));
            }
            Indication::Changed { member, belief }
                if self.standings.slanders(member, belief.incarnation) =>
            {
                let counted = match belief.status {
                    Status::Suspect => &mut self.suspected,
                    Status::Dead => &mut self.declared,
                    Status::Alive | Status::Left => return,
                };
                counted.insert((member, belief.incarnation));
            }
            _ => {}
        }
    }

    fn per_hour(&self) -> Measure {
        let hours = self.presence_ms / HOUR_MS;
        measure((hours != 0.0).then(|| self.declared.len() as f64 / hours))
    }

    /// Each member probes once a period.
    fn unanswered(&self) -> Measure {
        let probes = self.presence_ms / self.period.as_millis_f64();
        let is_known = probes.is_finite() && probes > 0.0;
        measure(is_known.then(|| self.unanswered as f64 / probes))
    }
}

impl Gauge<Request, Indication> for Views {
    fn observe(&mut self, entry: &Entry<Request, Indication>) {
        self.pass(entry.at);
        if let Event::Crashed = entry.event
            && self.detection.is_none()
            && self.standings.of(entry.node).is_some_and(|standing| standing.is_member())
        {
            self.detection = Some(Detection::of(entry.node, entry.at));
        }
        if let Event::Indicated { indication, .. } = entry.event {
            if let Indication::Joined { period, .. } = indication {
                self.period = period;
            }
            self.slander(indication);
        }
        let has_turned = self.standings.observe(entry);
        if let Some(detection) = &mut self.detection {
            detection.observe(entry, &self.standings);
        }
        self.divergence.observe(entry, &self.standings, has_turned);
    }

    fn record_totals(&mut self, totals: &Totals) {
        self.messages_per_node = Some(totals.messages_per_node);
    }

    fn conclude(&mut self, end: &End) -> Reading {
        self.pass(end.at);
        let period = self.period.as_millis_f64();
        let detected = self.detection.as_ref().map(|detection| detection.times(end.at));
        let [first, all] = detected.unwrap_or([Measure::None; 2]);
        let divergence = self.divergence.close(end.at);
        let seconds = end.at.as_millis_f64() / 1e3;
        let rate = if seconds > 0.0 { self.messages_per_node.map(|it| it / seconds) } else { None };
        let measures = vec![
            first,
            divided(first, period),
            all,
            divided(all, period),
            Measure::Value(self.suspected.len() as f64),
            Measure::Value(self.declared.len() as f64),
            self.per_hour(),
            self.unanswered(),
            Measure::Value(divergence.area_ms),
            Measure::Value(divergence.diverged_ms),
            measure(self.messages_per_node),
            measure(rate),
        ];
        Reading { measures, points: divergence.points }
    }
}

fn divided(measure: Measure, by: f64) -> Measure {
    match measure {
        Measure::Value(value) => Measure::Value(value / by),
        Measure::Censored(value) => Measure::Censored(value / by),
        Measure::None => Measure::None,
    }
}

#[cfg(test)]
mod tests {
    use super::super::super::bench::{Happening, measured};
    use super::super::{Belief, Membership};
    use super::*;

    const fn says(node: u32, indication: Indication) -> Happening<Membership> {
        (node, 0, Event::Indicated { answers: None, indication })
    }

    const fn joins(node: u32) -> Happening<Membership> {
        says(node, Indication::Joined { incarnation: 0, period: Duration::from_secs(1) })
    }

    const fn believes(node: u32, of: u32, status: Status) -> Happening<Membership> {
        let belief = Belief { incarnation: 0, status };
        says(node, Indication::Changed { member: NodeId(of), belief })
    }

    #[test]
    fn what_is_said_of_a_member_is_false_while_it_is_there_and_true_once_it_crashed() {
        let begins = [joins(0), joins(1)];
        let suspects = [Status::Suspect, Status::Dead].map(|status| believes(0, 1, status));
        let crash = (1, 0, Event::Crashed);
        let false_counts = |history: Vec<Happening<Membership>>| {
            let measured = measured::<Membership>(history, 9);
            ["false_suspicions_count", "false_deaths_count"].map(|name| measured[name])
        };
        let there = begins.iter().chain(&suspects).cloned().collect();
        assert_eq!(false_counts(there), [1.0, 1.0].map(Measure::Value));
        let gone = begins.iter().chain([&crash]).chain(&suspects).cloned().collect();
        assert_eq!(false_counts(gone), [0.0, 0.0].map(Measure::Value));
    }

    #[test]
    fn views_are_apart_from_when_one_of_two_joins_until_both_know_of_each_other() {
        let known = |node: u32| believes(node, 1 - node, Status::Alive);
        let history = [joins(0), joins(1), known(0), known(1)];
        let measured = measured::<Membership>(history, 9);
        assert_eq!(measured["views_unequal_ms"], Measure::Value(2_000.0));
        assert_eq!(measured["divergence_area_ms"], Measure::Value(2_000.0));
    }
}
