//! A job: a program that calls models and tools, ends, and prints a result.
//!
//! The job is the first machine of its file. The provider of its models and the hosts of its tools are further nodes, which
//! Synod plays itself. `server` gives them HTTP, `provider` and `tools` say what they reply, and `incidents` what goes wrong.
//! `ledger` keeps count of a run, and `verdict` checks its end.

pub(crate) mod keys;
mod http;
mod api;
mod conversation;
mod example;
mod question;
mod said;
mod reply;
mod script;
mod models;
mod lookups;
mod incidents;
pub(crate) mod search;
pub(crate) mod ledger;
pub(crate) mod verdict;
mod arrival;
mod provider;
mod tools;
pub(crate) mod server;

use std::collections::BTreeMap;

use regex_lite::Regex;
use sim_core::fault::{Fault, FaultSpec, Incident};
use sim_core::id::NodeId;
use sim_core::providers::Providers;
use sim_core::time::Duration;

use self::keys::{Agent, Answer, JobKeys, Tool};
use self::script::Script;
use self::tools::Endpoint;

/// The node of the job, and its host name.
pub(crate) const JOB: NodeId = NodeId(0);
pub(crate) const JOB_HOST: &str = "job";
pub(crate) const PROVIDER: &str = "provider";

/// The time until a job that was killed starts again.
pub(crate) const RESTART: Duration = Duration::from_secs(1);

/// The variables of the keys. The simulated provider needs none of the user's.
const KEYS: [&str; 3] = ["OPENAI_API_KEY", "ANTHROPIC_API_KEY", "ANTHROPIC_AUTH_TOKEN"];

/// The variable that keeps Python from saving what it compiles.
pub(crate) const NO_BYTECODE: &str = "PYTHONDONTWRITEBYTECODE";

/// What the environment of a job has, unless its `env` says otherwise.
pub(crate) const ENVIRONMENT: [(&str, &str); 8] = [
    ("OPENAI_BASE_URL", "http://provider/v1"),
    ("OPENAI_API_BASE", "http://provider/v1"),
    ("ANTHROPIC_BASE_URL", "http://provider"),
    (KEYS[0], "simulated"),
    (KEYS[1], "simulated"),
    ("PATH", "/usr/local/bin:/usr/bin:/bin"),
    // A kill would lose the lines in a buffer, and a story would show the others too late.
    ("PYTHONUNBUFFERED", "1"),
    // A write to the disk ends the part of the start that runs share.
    (NO_BYTECODE, "1"),
];

const LONGEST_DEADLINE: Duration = Duration::from_secs(24 * 3_600);

/// The path of a key, and what is wrong with it.
pub(crate) type Mistakes = Vec<(String, String)>;

/// The keys of a file that concern its job.
#[derive(Clone, Copy)]
pub(crate) struct Written<'a> {
    pub(crate) job: &'a JobKeys,
    pub(crate) agents: &'a [Agent],
    pub(crate) providers: Option<&'a Providers>,
    pub(crate) answers: &'a [Answer],
    pub(crate) tools: &'a [Tool],
    pub(crate) faults: &'a [FaultSpec],
    /// So many of the last faults were written as `[[incident]]`.
    pub(crate) incident_tables: usize,
}

/// What follows from those keys.
pub(crate) struct Job {
    pub(crate) keys: JobKeys,
    /// When the job is started.
    pub(crate) start: Duration,
    /// The node of the provider. The hosts of the tools follow it.
    provider: NodeId,
    /// The host names of all these.
    pub(crate) services: Vec<String>,
    agents: Vec<Agent>,
    providers: Providers,
    script: Script,
    endpoints: Vec<Endpoint>,
    /// By their places among the faults.
    incidents: BTreeMap<usize, Incident>,
    result: Option<Regex>,
}

impl Job {
    /// `machines` are the host names of the job and of the other programs.
    pub(crate) fn new(
        written: Written<'_>,
        machines: &[&str],
        start: Duration,
        mistakes: &mut Mistakes,
    ) -> Self {
        let mut job = Self {
            keys: written.job.clone(),
            start,
            provider: NodeId(machines.len() as u32),
            services: vec![PROVIDER.to_owned()],
            agents: written.agents.to_vec(),
            providers: models::settings(written, mistakes),
            script: Script::new(written.answers, written.agents, mistakes),
            endpoints: Vec::new(),
            incidents: BTreeMap::new(),
            result: None,
        };

        for (place, spec) in written.faults.iter().enumerate() {
            if let Fault::Request(incident) = &spec.fault {
                job.incidents.insert(place, incident.clone());
            }
        }
        for (place, tool) in written.tools.iter().enumerate() {
            match Endpoint::new(tool) {
                Ok(endpoint) => job.endpoints.push(endpoint),
                Err(reason) => mistakes.push((format!("tool[{place}].url"), reason)),
            }
        }
        for endpoint in &job.endpoints {
            if !job.services.contains(&endpoint.host) {
                job.services.push(endpoint.host.clone());
            }
        }
        if let Some(name) = machines.iter().find(|it| job.services.iter().any(|own| own == *it)) {
            let reason =
                format!("`{name}` is the name of a machine, and of the provider or a tool");
            mistakes.push(("job".to_owned(), reason));
        }

        job.check_keys(mistakes);
        incidents::check(&job, written.faults.len() - written.incident_tables, mistakes);
        job
    }

    fn check_keys(&mut self, mistakes: &mut Mistakes) {
        let mut refuse = |key: &str, reason: &str| {
            mistakes.push((format!("job.{key}"), reason.to_owned()));
        };
        if self.keys.deadline.is_zero() || self.keys.deadline > LONGEST_DEADLINE {
            refuse("deadline", "it must be above 0, and at most 24h");
        }
        for name in KEYS.into_iter().filter(|name| self.keys.env.contains_key(*name)) {
            refuse(&format!("env.{name}"), "remove this: the simulated provider needs no key");
        }

        let has_prices = !self.agents.is_empty() && self.agents.iter().all(Agent::has_price);
        match self.keys.most_cost {
            Some(cost) if cost.is_nan() || cost < 0.0 => {
                refuse("most_cost", "it must be at least 0");
            }
            Some(_) if !has_prices => {
                refuse("most_cost", "it needs an [[agent]] with a `price` for each model");
            }
            _ => {}
        }

        match self.keys.result.as_deref().map(Regex::new).transpose() {
            Ok(Some(pattern)) if pattern.is_match("") => {
                refuse("result", "this matches every line");
            }
            Ok(pattern) => self.result = pattern,
            Err(error) => refuse("result", &format!("this is no regular expression: {error}")),
        }
    }

    /// The host name of the provider or of a tool.
    pub(crate) fn service(&self, node: NodeId) -> Option<&str> {
        self.services.get(node.0.checked_sub(self.provider.0)? as usize).map(String::as_str)
    }

    /// When the job must have ended.
    pub(crate) fn deadline(&self) -> Duration {
        self.start + self.keys.deadline
    }
}

/// The first seed whose run goes on from the same snapshot as that of this seed.
///
/// A snapshot fixes the random numbers of its start. So each hundred seeds take turns among five, and a larger sample has more.
pub(crate) const fn first_with_same_start(seed: u64) -> u64 {
    seed / 100 * 100 + seed % 5
}

/// The beginning of a text, on one line and in quotes.
fn quote(text: &str) -> String {
    const WIDTH: usize = 60;
    let line = Vec::from_iter(text.split_whitespace().take(WIDTH)).join(" ");
    let mut start = String::from_iter(line.chars().filter(|it| !it.is_control()).take(WIDTH));
    if line.chars().count() > WIDTH {
        start.push('…');
    }
    format!("\"{start}\"")
}
