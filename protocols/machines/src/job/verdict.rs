//! The checks at the end of a job: whether a success has done its work, and whether a failure has an excuse.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::time::Time;

use super::keys::Tool;
use super::ledger::{DEADLINE, EFFECTS, Ledger, RESULT};
use super::{Job, quote};

/// A shorter part of an answer could stand in the output by chance.
const SHORTEST_FRAGMENT: usize = 8;

/// What a job has done in a run in which nothing went wrong.
#[derive(Clone)]
pub(crate) struct Rehearsal {
    /// By the place of the tool.
    effects: BTreeMap<usize, u64>,
    answers: BTreeSet<u64>,
}

impl Ledger {
    /// `None` if the job has not ended. One that has failed has no effects to which others could be held.
    pub(crate) fn as_rehearsal(&self) -> Option<Rehearsal> {
        let (_, has_succeeded) = self.end?;
        let effects =
            self.effects.iter().filter(|_| has_succeeded).map(|(place, it)| (*place, it.count));
        Some(Rehearsal { effects: effects.collect(), answers: self.answers.clone() })
    }

    pub(crate) fn miss_deadline(&mut self, job: &Job, now: Time) {
        self.end = Some((now, false));
        let words = format!("the job has not ended within {}{}", job.keys.deadline, self.hints());
        self.judge(DEADLINE, Some(words));
    }

    /// `error` says how the program has ended, unless that was with success. With `has_lost_peer`, a fault of the network
    /// has reached it.
    pub(crate) fn finish(
        &mut self,
        job: &Job,
        now: Time,
        error: Option<&str>,
        printed: &[&str],
        has_lost_peer: bool,
        rehearsal: Option<&Rehearsal>,
    ) {
        let missing = job
            .result
            .as_ref()
            .filter(|pattern| !printed.iter().any(|line| pattern.is_match(line)));
        let missing = missing
            .map(|it| format!("has ended, and no line of its output matches {:?}", it.as_str()));
        let failure = error.map(str::to_owned).or(missing);
        self.end = Some((now, failure.is_none()));
        self.judge(DEADLINE, None);

        let Some(failure) = failure else {
            self.check_missing_effects(job, rehearsal);
            return self.check_fragment(&printed.join("\n"));
        };
        // The story has the output that follows this line.
        let first = failure.lines().next().unwrap_or_default();
        let excuse = self.excuse(job, has_lost_peer);
        // To give up is to exit with an error. Its caller would take anything else for a success.
        if let Some(excuse) = excuse.filter(|_| error.is_some() || self.has_erred) {
            self.excused = Some((excuse, format!("it {first}")));
            return;
        }

        let after = match excuse {
            Some(_) => ". It may give up here, but only by exiting with an error".to_owned(),
            None => self.circumstances(job),
        };
        self.judge(RESULT, Some(format!("the job {first}{after}{}", self.hints())));
    }

    /// What counts against `tolerates`.
    const fn failures(&self) -> u32 {
        self.setbacks + self.starts.saturating_sub(1)
    }

    fn excuse(&self, job: &Job, has_lost_peer: bool) -> Option<&'static str> {
        let is_essential =
            |name: &String| !job.is_one_of_several_providers(name) || job.keys.needs.contains(name);
        let is_down =
            |provider: &Option<String>| provider.as_ref().is_some_and(|it| self.down.contains(it));
        let are_all_down =
            !job.agents.is_empty() && job.agents.iter().all(|agent| is_down(&agent.provider));

        let excuses = [
            (self.has_erred, "the job failed after a wrong answer of a model"),
            (
                self.is_model_stuck,
                "the job gave up after a model had refused, or had kept calling tools",
            ),
            (are_all_down || self.down.iter().any(is_essential), "the job gave up in an outage"),
            (has_lost_peer, "the job gave up after a fault of the network"),
            (
                self.failures() > job.keys.tolerates,
                "the job gave up after more failures than it `tolerates`",
            ),
        ];
        // None of these makes a request invalid.
        excuses
            .into_iter()
            .find(|(applies, _)| *applies && self.invalid.is_none())
            .map(|(_, words)| words)
    }

    /// The end of the sentence on a failure that has no excuse.
    fn circumstances(&self, job: &Job) -> String {
        if let Some(invalid) = &self.invalid {
            return format!(", after the provider had refused {invalid}");
        }
        if let Some(down) = self.down.first() {
            let unasked = job.agents.iter().filter(|it| !self.asked.contains(&it.name));
            let unasked = Vec::from_iter(unasked.map(|it| quote(&it.name))).join(" or ");
            let never =
                if unasked.is_empty() { unasked } else { format!(". It never asked {unasked}") };
            return format!(
                ", although only the provider {down:?} was down{never}. If it cannot do without that provider, write job.needs = [{down:?}]"
            );
        }

        match self.failures() {
            0 if self.failed_calls > 0 => ", after refusals that it has caused itself".to_owned(),
            0 if self.begun.has_any() => {
                ", although each reply was one that a real provider may give".to_owned()
            }
            0 if self.unscripted.is_some() && self.strangers.is_empty() => {
                ", although no request had failed. If it needs other answers, add a [[script]]"
                    .to_owned()
            }
            0 => ", although no request had failed".to_owned(),
            count => format!(
                ", after {count} of the {} failures that it `tolerates`",
                job.keys.tolerates
            ),
        }
    }

    /// Further sentences that may explain a failure.
    fn hints(&self) -> String {
        let early = match self.early_requests {
            0 => String::new(),
            count => format!(". It sent {count} of its requests before `Retry-After` had passed"),
        };
        early + &self.of_strangers()
    }

    /// A job that reports success has neither swallowed the error of a tool, nor skipped a request.
    fn check_missing_effects(&mut self, job: &Job, rehearsal: Option<&Rehearsal>) {
        // Another answer may rightly lead to other effects.
        let is_disturbed = self.failures() > 0 || !self.down.is_empty();
        let rehearsal = rehearsal.filter(|it| is_disturbed && self.answers.is_subset(&it.answers));

        for (place, endpoint) in job.endpoints.iter().enumerate() {
            let (count, wanted) =
                self.effects.get(&place).map_or((0, 0), |it| (it.count, it.wanted.len() as u64));
            let Tool { url, least_effects, most_effects, .. } = &endpoint.keys;
            let stated = least_effects.or(*most_effects);
            let least = stated.unwrap_or(wanted);
            let usual = rehearsal
                .and_then(|it| it.effects.get(&place).copied())
                .filter(|_| stated.is_none());

            let missed = match usual {
                // A model that refuses asks for no effect.
                _ if self.is_model_stuck && wanted == 0 => continue,
                Some(usual) if count < usual => {
                    format!("{count} of {usual} effects at {url} that it has without incidents")
                }
                // A refused request and a changed one may be two attempts at one effect.
                None if stated.is_none() && 0 < count && count < least => {
                    self.unsure.insert(url.clone());
                    continue;
                }
                _ if count < least && (count == 0 || stated.is_some()) => {
                    format!("{count} of {least} effects at {url}")
                }
                _ => continue,
            };
            let words =
                format!("the job reports success after {missed}; `least_effects` allows fewer");
            self.judge(EFFECTS, Some(words));
        }
    }

    /// A job that reports success has not taken the beginning of an answer for all of it.
    fn check_fragment(&mut self, output: &str) {
        self.fragment.take_if(|it| it.text.len() < SHORTEST_FRAGMENT || !output.contains(&it.text));
        let violation = self.fragment.take_if(|it| it.is_broken).map(|it| {
            format!(
                "the job reports success with {}, although the stream for request {} broke off there",
                quote(&it.text),
                it.request
            )
        });
        self.judge(RESULT, violation);
    }
}
