//! Adds a job to the hosts of a file: its program first, and the provider and the tools after all other programs.

use sim_core::fault::FaultSpec;
use sim_core::time::Duration;

use super::Cluster;
use super::keys::Group;
use super::words::Scalar;
use crate::job::keys::JobKeys;
use crate::job::{ENVIRONMENT, JOB_HOST, Job, Written};

/// With this, a program asks a name server for a host that is not simulated, and so tells its name.
const NAME_SERVICES: [&str; 2] =
    ["/etc/nsswitch.conf", "hosts: files dns\npasswd: files\ngroup: files\n"];

impl Group {
    pub(super) fn of_job(job: &JobKeys) -> Self {
        let usual =
            ENVIRONMENT.map(|(name, value)| (name.to_owned(), Scalar::Text(value.to_owned())));
        let [path, text] = NAME_SERVICES.map(str::to_owned);
        Self {
            name: JOB_HOST.to_owned(),
            count: None,
            command: job.command.clone(),
            prepare: job.prepare.clone(),
            copy_of: None,
            user: None,
            env: usual.into_iter().chain(job.env.clone()).collect(),
            files: [(path, Scalar::Text(text))].into_iter().chain(job.files.clone()).collect(),
            directories: Vec::new(),
            memory: None,
            processes: None,
            may_exit: true,
            once: false,
        }
    }
}

impl Cluster {
    /// It must follow all machines.
    pub(super) fn add_services(&mut self, faults: &[FaultSpec]) {
        let keys = &self.keys;
        let Some(job) = &keys.job else {
            let written = serde_json::json!(keys);
            let has_incidents = !keys.incident.is_empty();
            for key in ["agent", "providers", "script", "tool", "incident"] {
                if !written[key].is_null() || key == "incident" && has_incidents {
                    self.refuse(key, "this belongs to a job: add a table [job] with its `command`");
                }
            }
            return;
        };

        let written = Written {
            job,
            agents: &keys.agent,
            providers: keys.providers.as_ref(),
            answers: &keys.script,
            tools: &keys.tool,
            faults,
            incident_tables: keys.incident.len(),
        };
        let machines = Vec::from_iter(self.hosts.iter().map(|host| host.name.as_str()));
        let start = if keys.machine.is_empty() { Duration::ZERO } else { keys.start_up };
        let mut mistakes = Vec::new();
        self.job = Some(Job::new(written, &machines, start, &mut mistakes));

        if keys.client.is_some() {
            mistakes.push((
                "client".to_owned(),
                "remove this: a job is the only client of its file".to_owned(),
            ));
        }
        for (path, reason) in mistakes {
            self.refuse(&path, reason);
        }
    }
}
