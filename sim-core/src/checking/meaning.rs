//! What metrics and problems mean to people: how a sentence calls a metric, which way is better, and
//! which metrics answer for a problem.
//!
//! Programs that say nothing of this still work: their metrics go by their names, and neither way is
//! better.
//!
//! ```
//! use sim_core::meaning::{Better, Described, Meaning, meanings, metrics};
//! use sim_core::gauge::Metric;
//!
//! const ALL: &[Described] = &[Described::new(
//!     Metric { name: "wait_ms", summary: "time from a request to the lock", may_be_censored: true },
//!     Better::Less,
//!     "time to the lock",
//! )];
//! // For `Problem::METRICS` and `Problem::MEANINGS`.
//! const METRICS: &[Metric] = &metrics::<{ ALL.len() }>(ALL);
//! const MEANINGS: &[Meaning] = &meanings::<{ ALL.len() }>(ALL);
//! assert_eq!(METRICS[0].name, MEANINGS[0].metric);
//! ```

pub mod steady;

use crate::checking::gauge::Metric;

/// Which values of a metric are better.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Better {
    /// Higher ones.
    More,
    /// Lower ones.
    Less,
    /// Neither, for this reason.
    Neither(&'static str),
}

impl Better {
    /// The word that tables and programs read.
    pub const fn word(self) -> &'static str {
        match self {
            Self::More => "more",
            Self::Less => "less",
            Self::Neither(_) => "neither",
        }
    }
}

/// What a value of a metric is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Over {
    /// How long clients wait for an answer. Two protocols are compared in it only where an answer means
    /// the same ([`About::answers`]).
    Requests,
    /// The run.
    Run,
}

/// What a metric means.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Meaning {
    /// The name of the metric.
    pub metric: &'static str,
    /// What a sentence or an axis calls it, without its unit; empty if it goes by its name.
    pub words: &'static str,
    /// Which values are better.
    pub better: Better,
    /// What a value is about.
    pub over: Over,
}

impl Meaning {
    /// The meaning of a metric of which nothing is known.
    pub const fn unknown(metric: &'static str) -> Self {
        let better = Better::Neither("nothing is known of the metric");
        Self { metric, words: "", better, over: Over::Run }
    }
}

/// A metric and its meaning.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Described {
    /// The metric.
    pub metric: Metric,
    /// What it means.
    pub meaning: Meaning,
}

impl Described {
    /// The latency without an outage, against which a gap between answers is ordinary or not.
    pub const USUAL_LATENCY: Self = Self::new(
        Metric {
            name: "usual_latency_ms",
            summary: "median latency before the first fault; if faults or loss come first, the shortest latency \
                      after the longest outage",
            may_be_censored: false,
        },
        Better::Less,
        "usual latency",
    )
    .over_requests();
    /// The longest failover.
    pub const WORST_FAILOVER: Self = Self::new(
        Metric {
            name: "failover_max_ms",
            summary: "longest time without a leader, over every crash, pause, stall, isolation or resignation of one",
            may_be_censored: true,
        },
        Better::Less,
        "longest time without a leader",
    );
    /// The number of leader changes.
    pub const LEADER_CHANGES: Self = Self::new(
        Metric {
            name: "leader_changes_count",
            summary: "leaders elected for a later term, after the first answer or fault",
            may_be_censored: false,
        },
        Better::Neither("a leader may have to be replaced, and some protocols rotate theirs"),
        "leader changes",
    );
    /// The number of writes that violate the property `no_lost_update` or `no_lost_write`.
    pub const LOST_WRITES: Self = Self::new(
        Metric {
            name: "lost_writes_count",
            summary: "acknowledged writes that violate `no_lost_update` or `no_lost_write`, where that is checked",
            may_be_censored: false,
        },
        Better::Less,
        "lost writes",
    );
    /// The time in which they were acknowledged.
    pub const LOST_SPAN: Self = Self::new(
        Metric {
            name: "lost_span_ms",
            summary: "time from the first to the last lost write of each leader, where `no_lost_write` is checked",
            may_be_censored: false,
        },
        Better::Less,
        "span of the lost writes",
    );

    /// The pace of a chain.
    pub const BLOCK_INTERVAL: Self = Self::new(
        Metric {
            name: "block_interval_ms",
            summary: "block time of a Byzantine log: the mean time between committed blocks, empty ones included",
            may_be_censored: false,
        },
        Better::Less,
        "block interval",
    );
    /// The latency of a block.
    pub const FINALITY: Self = Self::new(
        Metric {
            name: "finality_ms",
            summary: "mean time from the proposal of a block with requests until most replicas of a Byzantine log have committed it",
            may_be_censored: false,
        },
        Better::Less,
        "finality",
    );
    /// The time with two primaries.
    pub const TWO_PRIMARIES: Self = Self::new(
        Metric {
            name: "two_primaries_ms",
            summary: "time in which two nodes acted as the primary that a controller had appointed",
            may_be_censored: true,
        },
        Better::Less,
        "time with two primaries",
    );
    /// The longest outage of one client, where [a partition can separate clients](crate::placement::Placement).
    pub const CLIENT_OUTAGE: Self = Self::new(
        Metric {
            name: "client_outage_ms",
            summary: "longest outage of any client, also of those that are cut off from a quorum; only where a \
                      fault can cut off single clients",
            may_be_censored: true,
        },
        Better::Less,
        "longest outage of any client",
    )
    .over_requests();
    /// The share of the load that was served, by the [record of service](crate::service).
    pub const AVAILABILITY: Self = Self::new(
        Metric {
            name: "availability_ratio",
            summary: "share of the requests that were answered in time and whose writes survive; of a closed loop or a \
                      lock, the share of the time",
            may_be_censored: false,
        },
        Better::More,
        "availability",
    )
    .over_requests();
    /// How much of the load the longest outage affected.
    pub const OUTAGE_SHARE: Self = Self::new(
        Metric {
            name: "outage_failed_ratio",
            summary: "share of the load that failed during `unavailable_ms`: 1 unless only some clients or keys were out",
            may_be_censored: false,
        },
        Better::Neither("a short outage of all is no worse than a long one of some"),
        "failed share of an outage",
    )
    .over_requests();
    /// The same among the reads.
    pub const OUTAGE_READS: Self = Self::new(
        Metric {
            name: "outage_failed_reads_ratio",
            summary: "share of the reads that failed during `unavailable_ms`, if that outage was partial",
            may_be_censored: false,
        },
        Better::Neither("a short outage of all is no worse than a long one of some"),
        "failed reads of an outage",
    )
    .over_requests();
    /// The same among the writes.
    pub const OUTAGE_WRITES: Self = Self::new(
        Metric {
            name: "outage_failed_writes_ratio",
            summary: "share of the writes that failed during `unavailable_ms`, if that outage was partial",
            may_be_censored: false,
        },
        Better::Neither("a short outage of all is no worse than a long one of some"),
        "failed writes of an outage",
    )
    .over_requests();
    /// What remains of a quorum that is lost for good.
    pub const VOTERS_LEFT: Self = Self::new(
        Metric {
            name: "voters_left_count",
            summary: "nodes that remain of a group whose quorum is lost for good; only where the service never recovers",
            may_be_censored: false,
        },
        Better::Neither("the schedule of faults sets it"),
        "remaining voters",
    );
    /// The size of that group.
    pub const VOTERS: Self = Self::new(
        Metric {
            name: "voters_count",
            summary: "size of the group of `voters_left_count`",
            may_be_censored: false,
        },
        Better::Neither("the layout sets it"),
        "voters",
    );
    /// The price of [model calls](crate::model_calls::ModelCalls).
    pub const PRICE: Self = Self::new(
        Metric {
            name: "price_units",
            summary: "sum of the prices of all model calls",
            may_be_censored: false,
        },
        Better::Less,
        "cost of model calls",
    );

    /// The [model calls that failed](crate::call_failures::CallFailures).
    pub const FAILED_CALLS: Self = Self::new(
        Metric {
            name: "failed_calls_count",
            summary: "model calls that returned an error or timed out; empty where none can",
            may_be_censored: false,
        },
        Better::Less,
        "failed model calls",
    );

    /// The model calls on which an agent gave up, so that their work was left undone.
    pub const ABANDONED_CALLS: Self = Self::new(
        Metric {
            name: "abandoned_calls_count",
            summary: "model calls that failed in all attempts that `call_retries` allows; empty without that limit",
            may_be_censored: false,
        },
        Better::Less,
        "abandoned model calls",
    );

    /// Whether a metric is one of those above, or [`steady`]. A problem may list them after those of its gauge, and the
    /// kernel measures them.
    pub fn is_of_kernel(metric: &Metric) -> bool {
        [
            Self::USUAL_LATENCY,
            Self::WORST_FAILOVER,
            Self::LEADER_CHANGES,
            Self::LOST_WRITES,
            Self::LOST_SPAN,
            Self::TWO_PRIMARIES,
            Self::CLIENT_OUTAGE,
            Self::AVAILABILITY,
            Self::OUTAGE_SHARE,
            Self::OUTAGE_READS,
            Self::OUTAGE_WRITES,
            Self::VOTERS_LEFT,
            Self::VOTERS,
            Self::PRICE,
            Self::FAILED_CALLS,
            Self::ABANDONED_CALLS,
            Self::BLOCK_INTERVAL,
            Self::FINALITY,
        ]
        .iter()
        .chain(&steady::ALL)
        .any(|own| own.metric == *metric)
    }

    /// A metric of runs.
    pub const fn new(metric: Metric, better: Better, words: &'static str) -> Self {
        let meaning = Meaning { metric: metric.name, words, better, over: Over::Run };
        Self { metric, meaning }
    }

    /// The same, about how long clients wait.
    pub const fn over_requests(mut self) -> Self {
        self.meaning.over = Over::Requests;
        self
    }
}

/// The metrics of a list, whose length is `N`.
pub const fn metrics<const N: usize>(all: &[Described]) -> [Metric; N] {
    let mut found = [all[0].metric; N];
    let mut at = 0;
    while at < N {
        found[at] = all[at].metric;
        at += 1;
    }
    found
}

/// The meanings of a list, whose length is `N`.
pub const fn meanings<const N: usize>(all: &[Described]) -> [Meaning; N] {
    let mut found = [all[0].meaning; N];
    let mut at = 0;
    while at < N {
        found[at] = all[at].meaning;
        at += 1;
    }
    found
}

/// A column of the table that answers for a problem. Its cells are medians over runs, unless it says otherwise.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Column {
    /// The heading.
    pub label: &'static str,
    /// The metric.
    pub metric: &'static str,
    /// Whether cells are means, as those of shares always are.
    pub is_mean: bool,
    /// Whether cells are sums over recorded questions.
    pub is_total: bool,
    /// Whether cells also show the worst run.
    pub has_worst: bool,
    /// What a cell says where no run has a value; `None` if the column appears only where its metric occurs.
    pub absent: Option<&'static str>,
    /// Whether `metric` names a property, and cells count the runs that violate it.
    pub is_property: bool,
    /// Whether a comparison is about this column when a node or link goes down. Otherwise it is about the first
    /// other column in which more or less is better.
    pub is_for_downtime: bool,
}

impl Column {
    /// The columns of a service.
    pub const OF_SERVICES: [Self; 5] = [
        Self::fixed("latency p50", "decide_p50_ms", "no answer"),
        Self::fixed("latency p99", "decide_p99_ms", "too few"),
        Self::fixed("outage", "unavailable_ms", "no request").with_worst().for_downtime(),
        Self::fixed("messages/op", "msgs_per_op_ratio", "no answer"),
        Self::occasional("failover", "failover_ms").with_worst(),
    ];
    /// The columns of problems that list [`Described::WORST_FAILOVER`] and [`Described::LEADER_CHANGES`].
    pub const OF_LEADERS: [Self; 2] = [
        Self::occasional("failover", Described::WORST_FAILOVER.metric.name).with_worst(),
        Self::occasional("leader changes", Described::LEADER_CHANGES.metric.name)
            .as_mean()
            .with_worst(),
    ];
    /// The messages of a run.
    pub const MESSAGES: Self = Self::fixed("messages", "msgs_count", "none");
    /// The messages of a run per node, for problems that measure them.
    pub const MESSAGES_PER_NODE: Self = Self::fixed("messages/node", "msgs_per_node_ratio", "none");
    /// The time until an agent has its outcome.
    pub const TIME: Self = Self::fixed("time", "decide_p50_ms", "no outcome");

    /// Returns a column that is always shown. A problem has at most four, for both sides of its trade-off.
    pub const fn fixed(label: &'static str, metric: &'static str, absent: &'static str) -> Self {
        Self { absent: Some(absent), ..Self::occasional(label, metric) }
    }

    /// Returns a column that is shown only where its metric occurs.
    pub const fn occasional(label: &'static str, metric: &'static str) -> Self {
        Self {
            label,
            metric,
            is_mean: false,
            is_total: false,
            has_worst: false,
            absent: None,
            is_property: false,
            is_for_downtime: false,
        }
    }

    /// Returns a column of the runs that violate a property, which is shown only where some do.
    pub const fn violations(label: &'static str, property: &'static str) -> Self {
        Self { is_property: true, ..Self::occasional(label, property) }
    }

    /// Returns the same with the worst run.
    #[must_use]
    pub const fn with_worst(self) -> Self {
        Self { has_worst: true, ..self }
    }

    /// Returns the same as the subject of comparisons in which a node or link goes down.
    #[must_use]
    pub const fn for_downtime(mut self) -> Self {
        self.is_for_downtime = true;
        self
    }

    /// Returns the same with means, for counts of rare events.
    #[must_use]
    pub const fn as_mean(self) -> Self {
        Self { is_mean: true, ..self }
    }
}

/// What people ask about a problem.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct About {
    /// What an answered request is, in the plural. Latencies are compared only where it is the same; empty
    /// stands for the name of the problem.
    pub answers: &'static str,
    /// The metrics that answer for a protocol, the most important first. Without any, these are the first
    /// of the problem and the median latency.
    pub metrics: &'static [&'static str],
    /// Whether clients are served all the time: then people ask for outages under faults, in each region,
    /// and for the latency where nothing goes wrong.
    pub is_service: bool,
}
