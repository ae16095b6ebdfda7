//! What a job has done in one run, and what is measured of that.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use sim_core::gauge::{Measure, Metric};
use sim_core::harm::{Count, Figure, Harm};
use sim_core::machine::Evidence;
use sim_core::meaning::{Better, Column, Described};
use sim_core::providers::Traffic;
use sim_core::time::Time;

use super::conversation::Stored;
use super::incidents::Begun;
use super::keys::Agent;
use super::search::Targets;
use super::tools::Effects;
use super::{Job, quote};
use crate::invariant::Invariant;
use crate::problem::Note;

pub(crate) const DEADLINE: &str = "deadline";
pub(crate) const BUDGET: &str = "budget";
pub(crate) const EFFECTS: &str = "effects_once";
pub(crate) const RESULT: &str = "result";

/// Sums of prices are rounded, and that must not exceed a budget.
const ROUNDING: f64 = 1e-9;

const fn amount(name: &'static str, words: &'static str, summary: &'static str) -> Described {
    Described::new(Metric { name, summary, may_be_censored: false }, Better::Less, words)
}

/// In the order of [`Ledger::measures`].
pub(crate) const MEASURED: [Described; 6] = [
    amount("jobs_failed_ratio", "failed jobs", "share of the jobs that failed, or did not end"),
    amount(
        "job_ms",
        "time of a job",
        "mean time from the start to the end of the jobs that succeeded",
    ),
    amount(
        "model_calls_count",
        "model calls",
        "requests of a job to its provider, with those that failed",
    ),
    Described::FAILED_CALLS,
    Described::PRICE,
    amount(
        "repeated_effects_count",
        "repeated effects",
        "effects at a tool that repeat an earlier one; empty without tools",
    ),
];

pub(crate) const COLUMNS: [Column; 5] = [
    Column::fixed("failed", MEASURED[0].metric.name, "no job").as_mean(),
    Column::fixed("time", MEASURED[1].metric.name, "never done").with_worst(),
    Column::occasional("calls", MEASURED[2].metric.name).with_worst(),
    Column::occasional("cost", MEASURED[4].metric.name).with_worst(),
    Column::occasional("repeated effects", MEASURED[5].metric.name).as_mean(),
];

pub(crate) const HARMS: &[Harm] = &[
    Harm::new(
        "repeated effects",
        Count::Runs(MEASURED[5].metric.name),
        "The job repeated an effect",
    )
    .excluded_by(&[EFFECTS]),
    Harm::new("failed jobs", Count::Share(MEASURED[0].metric.name), "{} of the jobs failed"),
];

pub(crate) const FIGURES: &[Figure] = &[(MEASURED[1].metric.name, "A job that succeeded took {}")];

/// The beginning of an answer, which is all that the job has got of it.
pub(super) struct Fragment {
    pub(super) text: String,
    pub(super) request: u32,
    /// Whether its stream broke off. Otherwise the model has ended it there.
    pub(super) is_broken: bool,
}

#[derive(Default)]
pub(crate) struct Ledger {
    /// How often the program was started.
    pub(crate) starts: u32,
    /// When the job ended, and whether it succeeded.
    pub(crate) end: Option<(Time, bool)>,
    /// How many requests each host and each named provider has got.
    requests: BTreeMap<String, u32>,
    pub(crate) targets: Targets,
    /// The hosts that it has looked up in vain.
    pub(crate) strangers: BTreeSet<String>,

    pub(crate) begun: Begun,
    pub(super) traffic: Option<Traffic>,
    pub(super) stored: Stored,
    /// For a host and perhaps a model, the time for which `Retry-After` has told the job to wait.
    pub(super) waits: BTreeMap<(String, Option<String>), Range<Time>>,
    /// By the place of the tool.
    pub(super) effects: BTreeMap<usize, Effects>,

    calls: u64,
    pub(super) failed_calls: u64,
    pub(crate) tokens: u64,
    cost: Option<f64>,
    /// The names of the models that it has asked, and the digests of the whole answers that it has got.
    pub(super) asked: BTreeSet<String>,
    pub(super) answers: BTreeSet<u64>,
    /// The last answer, if that was incomplete.
    pub(super) fragment: Option<Fragment>,

    /// The requests that have failed through no fault of the job.
    pub(super) setbacks: u32,
    /// Those that came before `Retry-After` had passed.
    pub(super) early_requests: u32,
    /// The last request for an answer and the reason, if the provider has found it invalid.
    pub(super) invalid: Option<String>,
    /// The hosts and the providers whose outages it has met.
    pub(super) down: BTreeSet<String>,
    /// Whether a model has refused, or calls tools for ever.
    pub(super) is_model_stuck: bool,
    /// Whether a model has repeated a call, so that a repeated effect is not the job's doing.
    pub(super) has_extra_calls: bool,
    /// Whether a model has given a wrong answer, as its `competence` allows.
    pub(super) has_erred: bool,

    /// The first message that the script had no answer for.
    pub(super) unscripted: Option<String>,
    /// The tools at which a changed request may have been a retry, or a request for another effect.
    pub(super) unsure: BTreeSet<String>,
    /// Why it was allowed to fail, and how it has.
    pub(super) excused: Option<(&'static str, String)>,
    /// What the story and the checkers have not heard yet.
    pub(super) lines: Vec<String>,
    notes: Vec<Note>,
}

impl Ledger {
    pub(crate) fn take_notes(&mut self) -> Vec<Note> {
        std::mem::take(&mut self.notes)
    }

    pub(super) fn judge(&mut self, property: &'static str, violation: Option<String>) {
        self.notes.push(Note::Judged(property, violation));
    }

    /// Returns its number.
    pub(super) fn count_request(&mut self, host: &str) -> u32 {
        let count = self.requests.entry(host.to_owned()).or_default();
        *count += 1;
        *count
    }

    pub(super) fn count_call(&mut self, job: &Job) {
        self.calls += 1;
        if let Some(most) = job.keys.most_calls {
            let words =
                format!("the job makes call number {}, and `most_calls` is {most}", self.calls);
            self.judge(BUDGET, (self.calls > most).then_some(words));
        }
    }

    pub(super) fn charge(&mut self, job: &Job, tokens: u64, price: Option<f64>) {
        self.tokens = self.tokens.saturating_add(tokens);
        let Some(price) = price else { return };
        let cost = *self.cost.insert(self.cost.unwrap_or(0.0) + price);
        if let Some(most) = job.keys.most_cost {
            let shown = (cost / ROUNDING).round() / (1.0 / ROUNDING).round();
            let words = format!("the job's calls cost {shown}, and `most_cost` is {most}");
            self.judge(BUDGET, (cost > most + ROUNDING).then_some(words));
        }
    }

    pub(crate) const fn has_called(&self) -> bool {
        self.calls > 0
    }

    /// The end of a sentence that names the hosts which are not simulated.
    pub(super) fn of_strangers(&self) -> String {
        if self.strangers.is_empty() {
            return String::new();
        }
        let names = Vec::from_iter(self.strangers.iter().map(String::as_str)).join(", ");
        format!(". It looked for {names}, which is not simulated")
    }

    pub(crate) fn measures(&self, job: &Job) -> [Measure; 6] {
        let success = self.end.filter(|(_, has_succeeded)| *has_succeeded);
        let repeated: u64 = self.effects.values().map(|it| it.repeated).sum();
        let has_prices = job.agents.iter().any(Agent::has_price);
        [
            Some(if success.is_some() { 0.0 } else { 1.0 }),
            success.map(|(at, _)| at.since(Time::ZERO + job.start).as_millis_f64()),
            Some(self.calls as f64),
            Some(self.failed_calls as f64),
            has_prices.then(|| self.cost.unwrap_or(0.0)),
            (!job.endpoints.is_empty()).then_some(repeated as f64),
        ]
        .map(|value| value.map_or(Measure::None, Measure::Value))
    }

    /// Adds what some run must reach for a pass.
    pub(crate) fn add_goals(&self, job: &Job, evidence: &mut Evidence) {
        let words = format!(
            "the job never called the provider{}. It must take its address from OPENAI_BASE_URL or ANTHROPIC_BASE_URL",
            self.of_strangers()
        );
        evidence.goal("a call of a model".to_owned(), self.has_called(), words);

        for url in &self.unsure {
            let words = format!(
                "at least one had a changed request to {url} after a failure, so an effect may be repeated or missing. Set `most_effects` there"
            );
            evidence.goal(format!("a count of the effects at {url}"), false, words);
        }
        for host in &self.strangers {
            let words = format!(
                "the job looked for {host}, which is not simulated. Add a [[tool]] for it, or name it in `job.unreachable`"
            );
            evidence.goal(format!("a simulation of {host}"), false, words);
        }
        for (place, endpoint) in job.endpoints.iter().enumerate() {
            let url = &endpoint.keys.url;
            let words = format!("the job never asked the tool {url}{}", self.of_strangers());
            evidence.goal(format!("a use of {url}"), self.effects.contains_key(&place), words);
        }
    }

    /// Adds that each written incident must hit a request. A search need not reach all those that it draws.
    pub(crate) fn add_incidents(&self, job: &Job, evidence: &mut Evidence) {
        for (number, (place, incident)) in (1..).zip(&job.incidents) {
            let name = format!("incident {number} ({})", incident.kind.name());
            evidence.goal(name, self.begun.has(*place), String::new());
        }
    }

    /// Adds what weakens a pass.
    pub(crate) fn add_doubts(&self, job: &Job, evidence: &mut Evidence) {
        if let Some((what, first)) = self.excused.clone() {
            evidence.doubt(
                what,
                first,
                "That is allowed, as long as it keeps its deadline and its budget",
            );
        }
        if let Some(Fragment { text, .. }) =
            self.fragment.as_ref().filter(|_| self.end.is_some_and(|it| it.1))
        {
            let (what, first) = (
                "the job succeeded with a truncated or malformed answer",
                format!("it printed {}", quote(text)),
            );
            evidence.doubt(
                what,
                first,
                "To make that a failure, let `job.result` match the end of the answer",
            );
        }
        if let Some(message) = self.unscripted.as_ref().filter(|_| !job.script.is_empty()) {
            let (what, first) =
                ("no [[script]] fitted a request", format!("its last message was {message}"));
            evidence.doubt(what, first, "It got the answer of a model without a script");
        }
    }
}

impl Job {
    pub(crate) fn invariants(&self) -> Vec<Invariant> {
        let mut names = vec![DEADLINE, RESULT];
        names.extend(
            (self.keys.most_calls.is_some() || self.keys.most_cost.is_some()).then_some(BUDGET),
        );
        names.extend((!self.endpoints.is_empty()).then_some(EFFECTS));
        names.into_iter().map(Invariant::judged).collect()
    }
}
