//! A known difference between a preset and its system: when it applies, which figures it moves, and how far.

use sim_core::fault::{FaultKind, FaultSpec};

use super::case::{CUTS, Circumstance};
use super::runs::Runs;
use crate::base::numbers::and;

/// What a limit is about.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Figure {
    /// The time until the servers have a leader again. It is a part of the outage.
    Recovery,
    /// The time until clients are served. It is a part of the unavailability.
    Outage,
    /// The time, or the requests, that the availability lacks.
    Unavailability,
    Loss,
    Latency,
    Metric(&'static str),
}

impl Figure {
    fn moves(self, other: Self) -> bool {
        self == other
            || matches!(
                (self, other),
                (Self::Recovery, Self::Outage)
                    | (Self::Recovery | Self::Outage, Self::Unavailability)
            )
    }

    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Recovery => "recovery time",
            Self::Outage => "outage",
            Self::Unavailability => "time without service",
            Self::Loss => "loss",
            Self::Latency => "latency",
            Self::Metric(name) => name,
        }
    }
}

/// How the real figure compares with the simulated one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Direction {
    Worse,
    Better,
}

/// How far the real figure can be from the simulated one. Times are in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(super) enum Bound {
    Unknown,
    To(f64),
    By(f64),
    /// As long as the fault lasts.
    WholeFault,
    /// From the simulated figure.
    Computed(fn(&Runs<'_>, f64) -> f64),
}

#[derive(Debug)]
pub(super) struct Difference {
    /// What the model lacks, as the subject of a sentence.
    pub(super) name: &'static str,
    /// The keys of a server's file that bring it about, if it needs one. Each is `NAME`, or says which values do so:
    /// `NAME>N`, `NAME<N`, or `NAME!DEFAULT` for all but the default.
    pub(super) keys: &'static str,
    /// Whether `name` is an argument for something that a server's files do not establish.
    pub(super) is_unknown: bool,
    pub(super) case: Circumstance,
    /// What the real system does, to follow "Real NAME".
    pub(super) words: &'static str,
    /// None if the verdict counts it already, or if it only says what a setting stands for.
    worse: &'static [(Figure, Bound)],
    better: &'static [(Figure, Bound)],
}

pub(super) const fn differs(
    name: &'static str,
    case: Circumstance,
    words: &'static str,
) -> Difference {
    Difference { name, keys: "", is_unknown: false, case, words, worse: &[], better: &[] }
}

pub(super) const fn minor(words: &'static str) -> Difference {
    differs("", Circumstance::Minor, words)
}

/// Keys that can decide a result, and are not modelled.
pub(super) const fn key(keys: &'static str, case: Circumstance, words: &'static str) -> Difference {
    Difference { keys, ..differs("", case, words) }
}

/// A setting that matters under faults, where the files leave it [unknown](super::server_file::ServerFile::unknown).
pub(super) const fn unknown(argument: &'static str) -> Difference {
    Difference { is_unknown: true, ..differs(argument, Circumstance::Faults, "") }
}

/// The same for a timeout, which may also be shorter than assumed. That does not help a cluster that never recovers.
pub(super) const fn unknown_time(argument: &'static str) -> Difference {
    const SHORTER: Bound =
        Bound::Computed(|_, outage| if outage.is_finite() { 0.0 } else { outage });
    unknown(argument)
        .worse(&[(Figure::Recovery, Bound::Unknown)])
        .better(&[(Figure::Recovery, SHORTER)])
}

/// The same for a number of machines.
pub(super) const fn unknown_count(argument: &'static str) -> Difference {
    unknown(argument).worse(&[(Figure::Recovery, Bound::Unknown), (Figure::Loss, Bound::Unknown)])
}

/// That no file establishes these arguments, as a clause.
pub(crate) fn unsettled(arguments: &[String]) -> String {
    let typed = Vec::from_iter(arguments.iter().map(|name| format!("{name}=")));
    let them = if arguments.len() == 1 { "it" } else { "them" };
    format!("no file establishes {}: give {them}, or the file that has {them}", and(&typed))
}

/// For a preset whose processes return at once. Each system adds the longest delay that was measured.
pub(super) const fn starts_slowly(words: &'static str) -> Difference {
    differs(
        "start-up time",
        Circumstance::Both(
            &Circumstance::Unset("start_up"),
            &Circumstance::Awaited(&Circumstance::Restarts),
        ),
        words,
    )
}

/// The same where none was.
pub(super) const STARTS_SLOWLY: Difference =
    starts_slowly("takes some time to start; start_up= sets that of your servers")
        .worse(&[(Figure::Recovery, Bound::Unknown)]);

/// For a preset whose links work as soon as a cut ends.
pub(super) const KEEPS_CONNECTIONS: Difference = differs(
    "TCP's backoff",
    Circumstance::Both(&Circumstance::Unset("peer_timeout"), &Circumstance::Awaited(&CUTS)),
    "may wait for TCP's next retransmission after a partition, which can take as long again; peer_timeout= models that",
)
.worse(&[(Figure::Recovery, Bound::Computed(with_retransmission))]);

/// Only an outage that lasts until the end of a cut depends on it. Linux waits at most 120 s.
fn with_retransmission(runs: &Runs<'_>, outage: f64) -> f64 {
    let is_awaited =
        |spec: &FaultSpec| spec.lasts.is_some_and(|it| outage >= 0.8 * it.min.as_millis_f64());
    outage + runs.only(is_awaited).longest_fault().min(120_000.0)
}

/// Few writes fall into a short lag, so a sample of runs can miss its loss. `rpo` counts it anyway.
pub(super) const LOSES_THE_LAG: Difference = differs(
    "replication lag",
    Circumstance::Both(
        &Circumstance::Own(|runs| runs.protocol["acks"] == 1 && !runs.has_own_lag()),
        &Circumstance::OfLeader(&Circumstance::Of(&[FaultKind::Crash])),
    ),
    "loses with any primary the acknowledged writes that its followers lack; lag= sets how far yours are behind",
);

impl Difference {
    pub(super) const fn worse(self, worse: &'static [(Figure, Bound)]) -> Self {
        Self { worse, ..self }
    }

    pub(super) const fn better(self, better: &'static [(Figure, Bound)]) -> Self {
        Self { better, ..self }
    }

    /// Its name or the file's key, if it applies to these runs.
    pub(super) fn cause(&self, runs: &Runs<'_>) -> Option<String> {
        if self.is_unknown && !runs.file.unknown.contains_key(self.name) {
            return None;
        }
        let name = if self.keys.is_empty() {
            self.name.to_owned()
        } else {
            let key = runs.file.not_modelled.iter().find(|key| self.rule_of(key).is_some())?;
            if self.name.is_empty() { format!("`{key}`") } else { self.name.to_owned() }
        };
        self.case.holds(runs).then_some(name)
    }

    /// What follows the name of a key in `keys`.
    pub(super) fn rule_of(&self, key: &str) -> Option<&'static str> {
        let mut rests = self.keys.split_whitespace().filter_map(|it| it.strip_prefix(key));
        rests.find(|rest| rest.is_empty() || rest.starts_with(['>', '<', '!']))
    }

    /// The furthest that it can move a figure in one direction.
    pub(super) fn moved(
        &self,
        figure: Figure,
        direction: Direction,
        value: f64,
        runs: &Runs<'_>,
    ) -> f64 {
        let is_worse = direction == Direction::Worse;
        let (effects, sign) = if is_worse { (self.worse, 1.0) } else { (self.better, -1.0) };
        let Some((_, bound)) = effects.iter().find(|(own, _)| own.moves(figure)) else {
            return value;
        };

        let end = match *bound {
            Bound::Unknown => sign * f64::INFINITY,
            Bound::To(millis) => millis,
            Bound::By(millis) => value + sign * millis,
            Bound::WholeFault => runs.longest_fault(),
            Bound::Computed(rule) => rule(runs, value),
        };
        if is_worse { end.max(value) } else { end.min(value).max(0.0) }
    }

    /// The figures that it moves, in words.
    pub(super) fn effects(&self) -> Vec<String> {
        let mut all = Vec::new();
        for (effects, word) in [(self.worse, "more"), (self.better, "less")] {
            all.extend(effects.iter().map(|(figure, _)| format!("{word} {}", figure.word())));
        }
        all
    }
}

/// Why the real system may be on the other side of a limit.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Doubt {
    /// What the model lacks.
    pub(crate) causes: Vec<String>,
    /// The arguments that would settle what the files leave open.
    pub(crate) unknown: Vec<String>,
    pub(crate) figure: Figure,
    pub(crate) direction: Direction,
    /// The furthest real value in milliseconds, if one is known.
    pub(crate) real: Option<f64>,
}

/// The cluster has one member fewer than the model, which matters only once another fails.
pub(super) fn with_further_fault(runs: &Runs<'_>, outage: f64) -> f64 {
    if runs.faults.len() > 1 { f64::INFINITY } else { outage }
}

/// An included file, or a part of a template, can change any setting.
pub(super) const HIDDEN: Difference = Difference {
    keys: "include",
    ..differs(
        "the settings that the file inserts",
        Circumstance::Always,
        "may behave otherwise; put them into the file, or add 'server_file.not_modelled=[]' if none matters",
    )
}
.worse(&[(Figure::Recovery, Bound::Unknown), (Figure::Loss, Bound::Unknown), (Figure::Latency, Bound::Unknown)]);
