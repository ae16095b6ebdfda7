//! What a run of a cluster has put to the test.

use std::collections::BTreeSet;
use std::sync::Mutex;

use sim_core::coverage::MarkCount;
use sim_core::machine::Evidence;
use sim_core::outcome::{Judgement, Outcome};

use super::Cluster;
use super::assertions::ASSERTIONS;
use super::collections::{DELIVERY, READS};
use super::commands::TEST_COMMAND;
use super::history::{ISOLATION, LINEARIZABILITY};
use super::patterns::NEVER;
use crate::duties::RECOVERY;
use crate::job::ledger::{BUDGET, EFFECTS, RESULT};
use crate::system::Run;
use crate::{System, lock};

/// The name of a mark is static, so each is allocated only once.
static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

impl Cluster {
    /// It must follow that run.
    pub(super) fn evidence(&self, system: &System, outcome: &Outcome) -> Evidence {
        let run = system.run();
        let (mut evidence, seen) = (system.evidence_of(&run), system.seen());
        evidence.real_files = seen.real_files.names();
        (evidence.stalls, evidence.stalled) = (run.counts.stalls, run.stalled.clone());

        for known in outcome.properties.iter().filter(|it| it.promised && it.property != ASSERTIONS)
        {
            let needs = match known.property {
                LINEARIZABILITY | ISOLATION | READS | DELIVERY => {
                    "no operation found a write that had succeeded"
                }
                TEST_COMMAND => "the command never exited with 0",
                NEVER => "no program printed a line",
                BUDGET => "the job made no call that counts",
                EFFECTS => "no request to a tool had an effect",
                RESULT => "the job never succeeded",
                _ => "no run came to its end",
            };
            let has_last_round = self.clients.is_empty() || run.history.is_last_round_over;
            let is_reached = known.judgement != Judgement::NotJudged
                && (known.property != RECOVERY || has_last_round);
            let name = known.property;
            evidence.goal(
                name.to_owned(),
                is_reached,
                format!("`{name}` was never checked: {needs}"),
            );
        }
        self.add_goals(&run, &mut evidence);
        self.add_commands_owed(&mut evidence);
        run.steps.add_to(&mut evidence);
        if let Some(job) = &self.job {
            evidence.injected.clear();
            run.job.add_doubts(job, &mut evidence);
        }

        for first in seen.declined.values().take(1) {
            evidence.doubt("a declined call failed", first.clone(), "What it does was not tested");
        }
        if let Some(first) = run.history.first_stale_read() {
            let advice = "That is right for replicas that lag. To make it a failure, set client.stale_reads = false";
            evidence.doubt("a read lacked an acknowledged value", first, advice);
        }
        evidence
    }

    /// Adds what the file and its programs expect of some run.
    fn add_goals(&self, run: &Run, evidence: &mut Evidence) {
        for pattern in &self.sometimes {
            let is_reached = run.printed.iter().any(|(_, line)| pattern.is_match(&line.text));
            let text = pattern.as_str();
            evidence.goal(
                format!("sometimes {text:?}"),
                is_reached,
                format!("no program printed a line that matches {text:?}"),
            );
        }
        run.operated.add_goals(evidence);
        self.signs.add_goals(run, &self.hosts, evidence);
        if let Some(names) = self.places_of_stalls().filter(|names| !names.is_empty()) {
            let why = format!(
                "no thread stalled at {}; name functions of an executable that has several threads",
                names.join(" or ")
            );
            evidence.goal("stalls".to_owned(), run.counts.stalls > 0, why);
        }
        if let Some(pattern) = &self.keys.kill_process {
            evidence.goal(
                format!("kill_process {pattern:?}"),
                run.has_killed_a_process,
                format!("no `kill` found a process whose command line matches {pattern:?}"),
            );
        }
        if let Some(job) = &self.job {
            run.job.add_goals(job, evidence);
        }
        run.assertions.add_to(evidence);
    }

    /// Returns those goals as coverage marks, which a sweep stores and adds up like any others.
    pub(super) fn marks(&self, run: &Run) -> Vec<MarkCount> {
        let mut evidence = Evidence::default();
        self.add_goals(run, &mut evidence);
        if let Some(job) = &self.job {
            run.job.add_incidents(job, &mut evidence);
        }

        let (mut names, mut marks) = (lock(&NAMES), Vec::new());
        for (name, goal) in evidence.goals {
            let name = names.get(name.as_str()).copied().unwrap_or_else(|| name.leak());
            names.insert(name);
            marks.push(MarkCount { name, count: goal.is_reached.into() });
        }
        marks
    }
}
