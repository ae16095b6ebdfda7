//! What a job has done in one run, and the checks of that.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::fault::{Incident, IncidentKind as Kind};
use sim_core::gauge::{Measure, Metric};
use sim_core::harm::{Count, Figure, Harm};
use sim_core::machine::Evidence;
use sim_core::meaning::{Better, Column, Described};
use sim_core::providers::Traffic;
use sim_core::time::Time;

use super::incidents::Begun;
use super::keys::Tool;
use super::tools::Effects;
use super::{Job, Requests};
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

#[derive(Default)]
pub(crate) struct Ledger {
    /// How often the program was started.
    pub(crate) starts: u32,
    /// When the job ended, and whether it succeeded.
    pub(crate) end: Option<(Time, bool)>,
    pub(crate) requests: Requests,
    /// The hosts that it has looked up in vain.
    pub(crate) strangers: BTreeSet<String>,

    pub(crate) begun: Begun,
    pub(super) traffic: Option<Traffic>,
    /// By the place of the tool.
    pub(super) effects: BTreeMap<usize, Effects>,

    calls: u64,
    pub(super) failed_calls: u64,
    pub(crate) tokens: u64,
    cost: Option<f64>,
    /// What counts against `tolerates`.
    pub(super) setbacks: u32,
    pub(super) has_met_outage: bool,
    /// Whether a model has given a wrong answer, as its `competence` allows.
    pub(super) has_erred: bool,

    /// The first message that the script had no answer for.
    pub(super) unscripted: Option<String>,
    /// The tools at which a changed request may have been a retry, or a request for another effect.
    pub(super) unsure: BTreeSet<String>,
    /// Why it was allowed to fail, and how it has.
    excused: Option<(&'static str, String)>,
    /// What the checkers have not heard yet.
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

    pub(super) fn note_incident(&mut self, incident: Option<&Incident>) {
        self.setbacks += u32::from(incident.is_some());
        self.has_met_outage |= incident.is_some_and(|it| it.kind == Kind::Outage);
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

    pub(crate) fn miss_deadline(&mut self, job: &Job, now: Time) {
        self.end = Some((now, false));
        let words =
            format!("the job has not ended within {}{}", job.keys.deadline, self.of_strangers());
        self.judge(DEADLINE, Some(words));
    }

    /// `error` says how the program has ended, unless that was with success. With `has_lost_peer`, a fault of the network
    /// has reached it.
    pub(crate) fn finish<'a>(
        &mut self,
        job: &Job,
        now: Time,
        error: Option<&str>,
        mut printed: impl Iterator<Item = &'a str>,
        has_lost_peer: bool,
    ) {
        let missing =
            job.result.as_ref().filter(|pattern| !printed.any(|line| pattern.is_match(line)));
        let missing = missing
            .map(|it| format!("has ended, and no line of its output matches {:?}", it.as_str()));
        let failure = error.map(str::to_owned).or(missing);
        self.end = Some((now, failure.is_none()));
        self.judge(DEADLINE, None);

        let Some(failure) = failure else {
            self.check_missing_effects(job);
            return self.judge(RESULT, None);
        };
        // The story has the output that follows this line.
        let first = failure.lines().next().unwrap_or_default();
        // To give up is to exit with an error. Its caller would take anything else for a success.
        let gives_up = error.is_some();
        let excuses = [
            (self.has_erred, "the job failed after a wrong answer of a model"),
            (gives_up && self.has_met_outage, "the job gave up in an outage"),
            (gives_up && has_lost_peer, "the job gave up after a fault of the network"),
            (
                gives_up && self.setbacks > job.keys.tolerates,
                "the job gave up after more failures than it `tolerates`",
            ),
        ];
        if let Some((_, excuse)) = excuses.into_iter().find(|(applies, _)| *applies) {
            self.excused = Some((excuse, format!("it {first}")));
            return;
        }
        let after = match self.setbacks {
            _ if self.has_met_outage || self.setbacks > job.keys.tolerates => {
                ". It may give up here, but only by exiting with an error".to_owned()
            }
            0 if self.failed_calls > 0 => ", after refusals that it has caused itself".to_owned(),
            0 if self.unscripted.is_some() && self.strangers.is_empty() => {
                ", although no request had failed. If it needs other answers, add a [[script]]"
                    .to_owned()
            }
            0 => ", although no request had failed".to_owned(),
            count => format!(
                ", after {count} of the {} failures that it `tolerates`",
                job.keys.tolerates
            ),
        };
        self.judge(RESULT, Some(format!("the job {first}{after}{}", self.of_strangers())));
    }

    /// A job that reports success has not swallowed the error of a tool.
    fn check_missing_effects(&mut self, job: &Job) {
        for (place, endpoint) in job.endpoints.iter().enumerate() {
            let (count, wanted) =
                self.effects.get(&place).map_or((0, 0), |it| (it.count, it.wanted.len() as u64));
            let Tool { url, least_effects, most_effects, .. } = &endpoint.keys;
            let stated = least_effects.or(*most_effects);
            let least = stated.unwrap_or(wanted);

            // A refused request and a changed one may be two attempts at one effect.
            if stated.is_none() && 0 < count && count < least {
                self.unsure.insert(url.clone());
            } else if count < least {
                let words = format!(
                    "the job reports success after {count} of {least} effects at {url}; `least_effects` allows fewer"
                );
                self.judge(EFFECTS, Some(words));
            }
        }
    }

    /// The end of a sentence that names the hosts which are not simulated.
    fn of_strangers(&self) -> String {
        if self.strangers.is_empty() {
            return String::new();
        }
        let names = Vec::from_iter(self.strangers.iter().map(String::as_str)).join(", ");
        format!(". It looked for {names}, which is not simulated")
    }

    pub(crate) fn measures(&self, job: &Job) -> [Measure; 6] {
        let success = self.end.filter(|(_, has_succeeded)| *has_succeeded);
        let repeated: u64 = self.effects.values().map(|it| it.repeated).sum();
        let has_prices = job.agents.iter().any(|agent| agent.price.is_some());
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
