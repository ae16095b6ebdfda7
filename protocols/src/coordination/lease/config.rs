//! The settings of leases, their errors, and the presets.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use sim_core::id::{Cluster, NodeId};
use sim_core::latency::Latency;
use sim_core::protocol::{ConfigError, Preset};
use sim_core::rng::Ratio;
use sim_core::time::{Duration, DurationRange};

use crate::problem::work::{Job, KEEPER, Token};
use crate::support::config_errors::ConfigErrors;

pub(super) const FIRST_TOKEN: Token = 1;

pub(super) const PRESETS: &[Preset] = &[
    Preset {
        name: "sqs",
        source: "Amazon SQS, API version 2012-11-05, a standard queue whose consumers do not extend the visibility \
                 timeout; an old receipt handle always deletes here, and rare duplicates and retention are left out",
        settings: "lease = \"30s\"\nrenew = \"never\"\ngive_up_after = \"never\"\nfencing = \"none\"\n\
                   retransmit = \"20s\"",
    },
    Preset {
        name: "kubernetes",
        source: "kubernetes/client-go at b4217e1, tools/leaderelection; the renew deadline of 10 s starts one retry \
                 period after a renewal; candidates poll every 1 to 2.2 retry periods",
        settings: "lock = true\nlease = \"15s\"\nrenew = \"2s\"\ngive_up_after = \"12s\"\nfencing = \"none\"\n\
                   retransmit = \"2s\"\npoll = \"2s..4400ms\"",
    },
];

/// The settings of the keeper and its workers.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[schemars(extend(
    "x-features" = [
        { "give_up_after": "never" },
        { "give_up_after": "refusal" },
        { "workers": { "n1": { "lease": "8s", "takes": "1s..6s" } } },
    ],
    "x-answers" = [
        {
            "where": { "lock": false, "renew": "never" },
            "answer": "A job runs {executions_per_job_ratio} times on average."
        },
        {
            "where": { "lock": false, "renew": "never" },
            "answer": "This assumes no renewal and a free worker at each expiry (one was free at \
                       {spare_worker_ratio} of them)."
        },
    ],
))]
#[non_exhaustive]
pub(crate) struct Config {
    /// Duration of the work of a job, drawn once for all its attempts: a time, a distribution or a measured column.
    #[schemars(extend("x-work" = true))]
    pub takes: Latency,
    /// Whether all submissions name one job that never ends: a lock, or the lease of a leader. Its holder writes at
    /// the start and with each renewal.
    pub lock: bool,
    /// Time after a grant or a renewal at which the keeper takes the job back, by its own clock.
    #[schemars(extend("x-round-trip" = true, "x-above-zero" = "30s"))]
    pub lease: Duration,
    /// Time between renewals, or "never"; default: a quarter of the lease.
    #[schemars(extend("x-drawn" = false, "x-assumed" = "renewed after ¼ of the lease"))]
    pub renew: Option<Renew>,
    /// When a holder stops: this long after it sent the last claim or renewal that was confirmed, at the "refusal" of
    /// a renewal, or "never"; default: three quarters of the lease, and never without renewals.
    #[schemars(extend("x-drawn" = false, "x-assumed" = "give_up_after ¾ of a renewed lease"))]
    pub give_up_after: Option<GiveUp>,
    /// Which writes are accepted.
    pub fencing: Fencing,
    /// Number of grants after which an expiry makes a job a dead letter; default: no limit.
    #[schemars(range(min = 1))]
    pub attempts: Option<u32>,
    /// When a job leaves the queue.
    pub acknowledge: Acknowledge,
    /// How a worker takes a job.
    pub claim: Claim,
    /// Time after which an offer or a result is sent again; default: a quarter of the lease.
    #[schemars(extend("x-above-zero" = "1s"))]
    pub retransmit: Option<Duration>,
    /// Other values of `lease`, `renew`, `give_up_after` and `takes` for single workers, as in `workers.n1.lease`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub workers: BTreeMap<NodeId, Overrides>,
    /// Time between a candidate's looks at a lock. It takes over once it has seen no renewal for a whole lease. Default:
    /// the keeper offers a free lock at once.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-drawn" = false, "x-needs" = "lock"))]
    pub poll: Option<DurationRange>,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            takes: Latency::Uniform(DurationRange::from_millis(1_000, 3_000)),
            lock: false,
            lease: Duration::from_secs(2),
            renew: None,
            give_up_after: None,
            fencing: Fencing::Current,
            attempts: None,
            acknowledge: Acknowledge::After,
            claim: Claim::Atomic,
            retransmit: None,
            workers: BTreeMap::new(),
            poll: None,
        }
    }
}

/// The lease settings of one worker; each replaces the general one.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub(crate) struct Overrides {
    /// Length of the leases of this worker.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lease: Option<Duration>,
    /// Time between its renewals, or "never".
    #[serde(skip_serializing_if = "Option::is_none")]
    pub renew: Option<Renew>,
    /// When it stops without a confirmed renewal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub give_up_after: Option<GiveUp>,
    /// Duration of its work on a job, drawn for each attempt, in place of the general `takes`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub takes: Option<DurationRange>,
}

/// Which writes are accepted.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub(crate) enum Fencing {
    /// Every write.
    None,
    /// The resource rejects a token below one that it has seen for the job.
    HighestSeen,
    /// The keeper accepts a result only from the present holder.
    Current,
}

/// When a job leaves the queue.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub(crate) enum Acknowledge {
    /// When it is granted: at most once.
    Before,
    /// With its result: at least once.
    After,
}

/// How a worker takes a job.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub(crate) enum Claim {
    /// The keeper grants only a job without a holder.
    Atomic,
    /// The worker reads that a job is free, and then writes itself as the holder, whatever happened in between.
    ReadThenWrite,
}

/// How often a holder renews its lease.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub(crate) enum Renew {
    /// Not at all.
    Never,
    /// With this period.
    Every(Duration),
}

impl FromStr for Renew {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "never" => Ok(Self::Never),
            _ => text.parse().map(Self::Every).map_err(|error| format!("{error}; or \"never\"")),
        }
    }
}

impl fmt::Display for Renew {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Never => f.write_str("never"),
            Self::Every(period) => period.fmt(f),
        }
    }
}

sim_core::text_notation!(
    Renew,
    "a period such as \"10s\", or \"never\"",
    "Period, or never.",
    r"^(never|[0-9]+(\.[0-9]+)? *(ns|us|µs|ms|s|m|h|d))$",
    &["10s", "never"]
);

/// When a holder stops its work.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub(crate) enum GiveUp {
    /// Only when the work is complete.
    Never,
    /// When the keeper refuses a renewal.
    Refusal,
    /// At a refusal, or this long after it sent the last claim or renewal that was confirmed.
    After(Duration),
}

impl FromStr for GiveUp {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let with_words = |error| format!("{error}; or \"refusal\" or \"never\"");
        match text {
            "never" => Ok(Self::Never),
            "refusal" => Ok(Self::Refusal),
            _ => text.parse().map(Self::After).map_err(with_words),
        }
    }
}

impl fmt::Display for GiveUp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Never => f.write_str("never"),
            Self::Refusal => f.write_str("refusal"),
            Self::After(time) => time.fmt(f),
        }
    }
}

sim_core::text_notation!(
    GiveUp,
    "a time such as \"10s\", \"refusal\" or \"never\"",
    "Time, refusal or never.",
    r"^(never|refusal|[0-9]+(\.[0-9]+)? *(ns|us|µs|ms|s|m|h|d))$",
    &["10s", "refusal", "never"]
);

/// The lease settings of a worker, with all defaults.
#[derive(Clone, Copy)]
pub(super) struct Terms {
    pub(super) lease: Duration,
    pub(super) renew: Renew,
    pub(super) give_up: GiveUp,
}

fn quarters(count: u64, of: Duration) -> Duration {
    Duration::from_nanos((of.as_nanos() / 4 * count).max(1))
}

impl Terms {
    /// The time after which the holder stops by its own clock.
    pub(super) const fn deadline(self) -> Option<Duration> {
        if let GiveUp::After(time) = self.give_up { Some(time) } else { None }
    }

    /// How much of a lease has passed when it is granted. The first holder of a lock stands for one that took it at any
    /// time before the run. Where no renewals give it a phase, the random nonce of its claim does, which both ends know.
    pub(super) fn age(self, job: Job, token: Token, nonce: u32) -> Duration {
        if (job, token, self.renew) != (Job::Lock, FIRST_TOKEN, Renew::Never) {
            return Duration::ZERO;
        }
        Duration::from_nanos(Ratio::new(nonce.into(), 1 << u32::BITS).of(self.lease.as_nanos()))
    }

    /// The key that does not fit the others, and the repair.
    fn error(self) -> Option<(&'static str, String)> {
        let Self { lease, renew, give_up } = self;
        let (period, deadline) = (quarters(1, lease), quarters(3, lease));
        Some(match (renew, give_up) {
            _ if lease.is_zero() => {
                ("lease", "lease must be greater than 0, e.g. \"30s\"".to_owned())
            }
            (Renew::Every(every), _) if every.is_zero() || every >= lease => (
                "renew",
                format!(
                    "renew is {every}, but must be above 0 and below the lease of {lease}: write \"{period}\" or \
                     \"never\""
                ),
            ),
            (_, GiveUp::After(time)) if time.is_zero() || time >= lease => (
                "give_up_after",
                format!(
                    "give_up_after is {time}, but must be above 0 and below the lease of {lease}: write \
                     \"{deadline}\", or \"refusal\" for a holder without a deadline"
                ),
            ),
            (Renew::Every(every), GiveUp::After(time)) if every >= time => (
                "renew",
                format!(
                    "renew is {every}, but the holder gives up after {time}: write \"{}\", or raise give_up_after",
                    quarters(1, time)
                ),
            ),
            _ => return None,
        })
    }
}

impl Config {
    /// The time between the looks of candidates, if there is a lock that they poll.
    pub(super) fn polling(&self) -> Option<DurationRange> {
        if self.lock { self.poll } else { None }
    }

    /// The longest time that a worker may need for a job of this size, which is when the job is due.
    pub(super) fn longest_work(&self, size: u64) -> Duration {
        let own = self.workers.values().filter_map(|worker| Some(worker.takes?.max));
        own.fold(self.takes.sample(size), Duration::max).min(Duration::LONGEST)
    }

    pub(super) fn terms(&self, worker: NodeId) -> Terms {
        self.terms_with(self.workers.get(&worker).copied().unwrap_or_default())
    }

    fn terms_with(&self, own: Overrides) -> Terms {
        let lease = own.lease.unwrap_or(self.lease);
        let renew = own.renew.or(self.renew).unwrap_or(Renew::Every(quarters(1, lease)));
        let usual = match renew {
            Renew::Never => GiveUp::Never,
            Renew::Every(_) => GiveUp::After(quarters(3, lease)),
        };
        Terms { lease, renew, give_up: own.give_up_after.or(self.give_up_after).unwrap_or(usual) }
    }

    /// Whether a holder depends on its lease. One that has acknowledged its job does not.
    pub(super) fn is_leased(&self) -> bool {
        self.acknowledge == Acknowledge::After
    }

    pub(super) fn retransmission(&self) -> Duration {
        self.retransmit.unwrap_or_else(|| quarters(1, self.lease))
    }

    pub(super) fn errors(&self, cluster: Cluster) -> Vec<ConfigError> {
        let mut errors = ConfigErrors::default();
        if self.poll.is_some_and(|poll| poll.min.is_zero()) {
            errors.refuse("poll", "poll must be above 0, such as \"2s..4s\"");
        }
        if cluster.n < 2 {
            errors
                .refuse("nodes", "n0 is the keeper, and there is no worker: use at least 2 nodes");
        }
        // A lease of 0 is refused by its bounds.
        let general = self.terms_with(Overrides::default()).error();
        if let Some((key, reason)) = general.clone().filter(|_| !self.lease.is_zero()) {
            errors.refuse(key, reason);
        }
        for node in self.workers.keys() {
            if *node == KEEPER || !cluster.contains(*node) {
                let last = NodeId(cluster.n.saturating_sub(1));
                let reason = format!("{node} is no worker: name one from n1 to {last}");
                errors.refuse(&format!("workers.{node}"), reason);
            } else if let (None, Some((_, reason))) = (&general, self.terms(*node).error()) {
                errors.refuse(&format!("workers.{node}"), format!("for {node}, {reason}"));
            }
        }
        if self.lock && !self.is_leased() {
            let reason =
                "a lock never ends, so it cannot be acknowledged: write acknowledge = \"after\"";
            errors.refuse("acknowledge", reason);
        }
        if self.lock && self.attempts.is_some() {
            errors.refuse("attempts", "a lock is granted any number of times: remove attempts");
        }
        errors.0
    }
}
