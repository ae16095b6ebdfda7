//! What follows from the keys of a file: the program of each host, and what is checked.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use records::secrets;
use regex_lite::Regex;
use sim_core::fault::FaultSpec;
use sim_core::id::NodeId;
use sim_core::settings::ConfigError;
use sim_core::time::Duration;

use super::keys::{Client, Group, Keys, Stalls, Workload};
use super::signs::Signs;
use super::words::{Command, Scalar, Values, is_name, is_used, placeholders, without_value};
use super::{assertions, history, patterns};
use crate::hosts::address;
use crate::job::Job;
use crate::program::MOST_PROCESSES;
use crate::{Node, Program, System};

/// Each is a real process.
const MOST_HOSTS: u32 = 100;
const MOST_KEYS: u32 = 100;
const LEAST_MEMORY: u64 = 16 << 20;

/// The placeholders that each host has.
const OF_HOST: [&str; 4] = ["host", "index", "number", "address"];

/// Those that the command of an operation can have too.
const OF_OPERATION: [&str; 4] = ["key", "value", "expected", "seed"];

pub(super) struct Host {
    pub(super) name: String,
    /// The place of its `[[machine]]` in the file; `None` for a job.
    pub(super) group: Option<usize>,
    pub(super) program: Program,
    pub(super) prepare: Option<Program>,
    /// Those of the operator, by their names.
    pub(super) commands: BTreeMap<String, Program>,
    /// The earlier host on whose prepared disk `prepare` runs.
    pub(super) copy_of: Option<NodeId>,
    pub(super) may_exit: bool,
    runs_once: bool,
}

/// It is complete only if it has no errors.
pub(crate) struct Cluster {
    pub(super) keys: Keys,
    pub(super) hosts: Vec<Host>,
    pub(super) clients: Vec<Program>,
    /// For each client that runs a command for each operation, those by the names of the operations.
    pub(super) commands: Vec<BTreeMap<String, Program>>,
    /// The hosts that operations name.
    pub(super) asked: Vec<NodeId>,
    pub(super) never: Vec<Regex>,
    pub(super) sometimes: Vec<Regex>,
    pub(crate) signs: Signs,
    /// The name of the operator's command, by the place of its fault.
    pub(super) orders: BTreeMap<u32, String>,
    pub(crate) job: Option<Job>,
    kill_process: Option<Regex>,
    pub(super) errors: Vec<ConfigError>,
}

impl Cluster {
    pub(super) fn new(keys: &Keys, clients: u32, faults: &[FaultSpec]) -> Self {
        let mut cluster = Self {
            keys: keys.clone(),
            hosts: Vec::new(),
            clients: Vec::new(),
            commands: Vec::new(),
            asked: Vec::new(),
            never: Vec::new(),
            sometimes: Vec::new(),
            signs: Signs::default(),
            orders: BTreeMap::new(),
            job: None,
            kill_process: None,
            errors: Vec::new(),
        };
        cluster.check_settings();
        if let Some(job) = &keys.job {
            cluster.add_group(&Group::of_job(job), None);
        }
        for (place, group) in keys.machine.iter().enumerate() {
            cluster.add_group(group, Some(place));
        }
        cluster.add_services(faults);
        if let Some(client) = &keys.client {
            cluster.add_clients(client, clients);
        }
        cluster.never = cluster.patterns("never", &keys.never);
        cluster.sometimes = cluster.patterns("sometimes", &keys.sometimes);
        cluster.add_signs(faults);
        cluster.add_orders(faults);
        match keys.kill_process.as_deref().map(Regex::new).transpose() {
            Ok(pattern) => cluster.kill_process = pattern,
            Err(error) => {
                cluster.refuse("kill_process", format!("this is no regular expression: {error}"));
            }
        }
        cluster
    }

    /// The machines of a group make the same mistake, which is told once.
    pub(super) fn refuse(&mut self, path: &str, reason: impl Into<String>) {
        let section = if path.starts_with("fault[") { "" } else { "protocol." };
        let (path, reason) = (format!("{section}{path}"), secrets::masked(&reason.into()));
        if self.errors.iter().all(|known| known.path != path) {
            self.errors.push(ConfigError { path, reason, runnable: false });
        }
    }

    fn check_settings(&mut self) {
        let hour = Duration::from_secs(3_600);
        if self.keys.machine.is_empty() && self.keys.job.is_none() {
            self.refuse("machine", "add a table [[machine]] with a `name` and a `command`");
        }
        if !(Duration::from_millis(10)..=hour).contains(&self.keys.timescale) {
            self.refuse("timescale", "it must be from 10ms to 1h");
            self.keys.timescale = Duration::from_secs(1);
        }
        if self.keys.start_up > hour {
            self.refuse("start_up", "it must be at most 1h");
        }
        if self.keys.work_limit < Duration::from_millis(100) {
            self.refuse("work_limit", "it must be at least 100ms");
        }
        for name in Vec::from_iter(self.keys.vars.keys().cloned()) {
            if !is_name(&name) || OF_HOST.contains(&name.as_str()) {
                let taken = OF_HOST.join(", ");
                let reason = format!("a name has letters, digits and _, and is none of {taken}");
                self.refuse(&format!("vars.{name}"), reason);
            }
        }
        self.check_use_of_variables();
    }

    /// A misspelt variable would leave the intended one as it is, and the run would test something else.
    fn check_use_of_variables(&mut self) {
        let texts = self.keys.texts();
        let (used, unused): (Vec<_>, Vec<_>) =
            self.keys.vars.keys().cloned().partition(|name| is_used(name, &texts));

        for name in unused {
            let mut reason = format!(
                "no command, variable or file has `{{{{{name}}}}}`, so it would change nothing"
            );
            if !used.is_empty() {
                reason += &format!("; they have {}", used.join(", "));
            }
            self.refuse(&format!("vars.{name}"), reason);
        }
    }

    /// Checks what a run needs of its texts, and stored results do not.
    pub(super) fn check_texts(&self) -> Result<(), String> {
        let has_operations = self.has_commands().then_some(OF_OPERATION).into_iter().flatten();
        let own = self.keys.vars.keys().map(String::as_str);
        let known = Vec::from_iter(own.chain(OF_HOST).chain(has_operations));
        let texts = self.keys.texts();
        for text in &texts {
            let Scalar::Text(text) = text else { continue };
            if let Some(name) = placeholders(text).into_iter().find(|name| !known.contains(name)) {
                return Err(without_value(name, known.into_iter()));
            }
        }

        let unset = BTreeSet::from_iter(
            texts.iter().chain(self.keys.vars.values()).flat_map(Scalar::unset),
        );
        if unset.is_empty() { Ok(()) } else { Err(secrets::unset(&Vec::from_iter(unset))) }
    }

    fn values(&self, host: &str, index: u32, node: usize) -> Values {
        let ip = address(NodeId(node as u32), 0).ip().to_string();
        let own = [host.to_owned(), index.to_string(), (index + 1).to_string(), ip];
        let vars = self.keys.vars.iter().map(|(name, value)| (name.clone(), value.to_string()));
        Values(vars.chain(OF_HOST.map(str::to_owned).into_iter().zip(own)).collect())
    }

    fn add_group(&mut self, group: &Group, place: Option<usize>) {
        let path = &place.map_or("job".to_owned(), |place| format!("machine[{place}]"));
        let count = group.count.unwrap_or(1);
        if count == 0 || count.saturating_add(self.hosts.len() as u32) > MOST_HOSTS {
            let reason =
                format!("a group has at least 1 machine, and all together at most {MOST_HOSTS}");
            return self.refuse(&format!("{path}.count"), reason);
        }

        let asks = self.keys.client.as_ref().and_then(|client| client.asks.as_deref());
        let is_only = !group.once && self.keys.machine.iter().filter(|it| !it.once).count() == 1;
        let is_asked = asks.map_or(is_only, |name| name == group.name);
        let copy_of = group.copy_of.as_ref().and_then(|name| self.prepared_host(name, path));
        // A command that does nothing still puts the machine's own files on a copied disk.
        let nothing = copy_of.map(|_| Command::Line("/bin/sh -c :".to_owned()));

        for index in 0..count {
            let name = match group.count {
                Some(_) => format!("{}{index}", group.name),
                None => group.name.clone(),
            };
            if let Some(reason) = self.flaw_of(&name) {
                self.refuse(&format!("{path}.name"), reason);
            }

            let values = self.values(&name, index, self.hosts.len());
            let mut program_of = |key: &str, command: &Command| {
                let program = self.program(command, &group.env, &values, path, key);
                self.furnish(program, group, &values, path)
            };
            let program = program_of("command", &group.command);
            let prepare = group.prepare.as_ref().or(nothing.as_ref());
            let prepare = prepare.map(|command| program_of("prepare", command));
            let commands = self.commands_of_operator(group, &values);

            self.asked.extend(is_asked.then_some(NodeId(self.hosts.len() as u32)));
            let (may_exit, runs_once) = (group.may_exit, group.once);
            self.hosts.push(Host {
                name,
                group: place,
                program,
                prepare,
                commands,
                copy_of,
                may_exit,
                runs_once,
            });
        }
    }

    /// Only an earlier host can be copied, so that copies form no cycle.
    fn prepared_host(&mut self, name: &str, path: &str) -> Option<NodeId> {
        let mut choices = Vec::new();
        for (node, host) in self.hosts.iter().enumerate() {
            if host.prepare.is_some() && host.name == name {
                return Some(NodeId(node as u32));
            }
            choices.extend(host.prepare.is_some().then(|| format!("{:?}", host.name)));
        }

        let mut reason =
            "name a host that stands earlier in the file and has a `prepare`".to_owned();
        if !choices.is_empty() {
            reason += &format!(": {}", choices.join(" or "));
        }
        self.refuse(&format!("{path}.copy_of"), reason);
        None
    }

    /// Why the next host cannot have this name.
    fn flaw_of(&self, name: &str) -> Option<String> {
        let is_allowed = |letter: char| matches!(letter, 'a'..='z' | '0'..='9' | '-');
        let is_numbered =
            |letter| name.strip_prefix(letter).is_some_and(|it| it.parse::<u32>().is_ok());
        let is_own_number = name == NodeId(self.hosts.len() as u32).to_string();

        if !name.starts_with(char::is_lowercase) || !name.chars().all(is_allowed) || name.len() > 63
        {
            Some(
                "a host name begins with a small letter, and has small letters, digits and -"
                    .to_owned(),
            )
        } else if self.hosts.iter().any(|host| host.name == name) {
            Some(format!("two machines are called `{name}`"))
        } else if is_numbered('c') || is_numbered('n') && !is_own_number || name == "localhost" {
            Some(format!(
                "`{name}` is taken: Synod calls its nodes n0, n1, … and its clients c0, c1, …"
            ))
        } else {
            None
        }
    }

    pub(super) fn program(
        &mut self,
        command: &Command,
        env: &BTreeMap<String, Scalar>,
        values: &Values,
        path: &str,
        key: &str,
    ) -> Program {
        let words = command.words(values).unwrap_or_else(|reason| {
            self.refuse(&format!("{path}.{key}"), reason);
            vec![String::new()]
        });
        let is_path = words[0].contains('/');
        let file =
            if is_path { self.keys.folder.join(&words[0]) } else { PathBuf::from(&words[0]) };
        let mut program = assertions::with_output(Program::new(file).args(&words[1..]));

        for (name, value) in env {
            match values.text_of(value) {
                Ok(value)
                    if !name.is_empty() && !name.contains(['=', '\0']) && !value.contains('\0') =>
                {
                    program = program.env(name, value);
                }
                Ok(_) => {
                    self.refuse(&format!("{path}.env"), format!("{name:?} cannot be a variable"));
                }
                Err(reason) => self.refuse(&format!("{path}.env.{name}"), reason),
            }
        }
        program
    }

    /// Gives a program the user, the memory and the new disk of its group.
    fn furnish(
        &mut self,
        mut program: Program,
        group: &Group,
        values: &Values,
        path: &str,
    ) -> Program {
        match &group.user {
            Some(user) if Program::is_user(user) => program = program.user(user),
            Some(_) => self.refuse(&format!("{path}.user"), "write a name such as \"postgres\""),
            None => {}
        }
        match group.memory {
            Some(bytes) if bytes >= LEAST_MEMORY => program = program.memory(bytes),
            Some(_) => self.refuse(&format!("{path}.memory"), "it must be at least \"16MiB\""),
            None => {}
        }
        match group.processes {
            Some(most @ 1..=MOST_PROCESSES) => program = program.processes(most),
            Some(_) => self.refuse(
                &format!("{path}.processes"),
                format!("it must be from 1 to {MOST_PROCESSES}"),
            ),
            None => {}
        }

        let name_of = |written: &str| match values.fill(written)? {
            name if Path::new(&name).file_name().is_some() && !name.contains('\0') => Ok(name),
            name => Err(format!("{name:?} is no name of a file or a directory")),
        };
        for directory in &group.directories {
            match name_of(directory) {
                Ok(name) => program = program.directory(name),
                Err(reason) => self.refuse(&format!("{path}.directories"), reason),
            }
        }
        for (name, text) in &group.files {
            match name_of(name).and_then(|name| Ok((name, values.text_of(text)?))) {
                Ok((name, text)) => program = program.file(name, text),
                Err(reason) => self.refuse(&format!("{path}.files"), reason),
            }
        }
        program
    }

    fn add_clients(&mut self, client: &Client, count: u32) {
        if self.asked.is_empty() && self.errors.is_empty() {
            let names = Vec::from_iter(self.keys.machine.iter().map(|it| format!("{:?}", it.name)));
            let path = if client.asks.is_some() { "client.asks" } else { "client" };
            self.refuse(
                path,
                format!("say which machines the clients ask: asks = {}", names.join(" or ")),
            );
        }
        let has_keys =
            matches!(client.workload, Workload::Keys | Workload::Append | Workload::Stream);
        match client.keys {
            Some(_) if !has_keys => {
                self.refuse("client.keys", "only `keys`, `append` and `stream` have several keys");
            }
            Some(keys) if !(1..=MOST_KEYS).contains(&keys) => {
                self.refuse("client.keys", format!("it must be from 1 to {MOST_KEYS}"));
            }
            _ => {}
        }
        if client.isolation.is_some() && client.workload != Workload::Append {
            self.refuse("client.isolation", "only the workload `append` has transactions");
        }
        let is_of = |workload| client.workload == workload;
        for (key, is_set, applies, owner) in [
            (
                "cas",
                client.cas.is_some(),
                is_of(Workload::Register) || is_of(Workload::Keys),
                "`register` and `keys`",
            ),
            ("deletes", client.deletes.is_some(), is_of(Workload::Stream), "`stream`"),
            ("stale_reads", client.stale_reads.is_some(), is_of(Workload::Set), "`set`"),
            ("delivery", client.delivery.is_some(), is_of(Workload::Queue), "`queue`"),
            ("ordered", client.ordered.is_some(), is_of(Workload::Queue), "`queue`"),
        ] {
            if is_set && !applies {
                self.refuse(&format!("client.{key}"), format!("this key applies only to {owner}"));
            }
        }
        self.check_commands(client);
        if !(1..=MOST_HOSTS).contains(&count) {
            return self
                .refuse("client.count", format!("there can be from 1 to {MOST_HOSTS} clients"));
        }

        for index in 0..count {
            let values =
                self.values(&format!("c{index}"), index, self.hosts.len() + index as usize);
            let program = match &client.command {
                Some(command) => self.program(command, &client.env, &values, "client", "command"),
                None => self.add_commands(client, values),
            };
            self.clients.push(program);
        }
    }

    fn patterns(&mut self, key: &str, written: &[String]) -> Vec<Regex> {
        let mut patterns = Vec::new();
        for (place, text) in written.iter().enumerate() {
            patterns.extend(self.pattern(&format!("{key}[{place}]"), text));
        }
        patterns
    }

    /// One for printed lines.
    pub(super) fn pattern(&mut self, path: &str, text: &str) -> Option<Regex> {
        match Regex::new(text) {
            Ok(pattern) if pattern.is_match("") => self.refuse(path, "this matches every line"),
            Ok(pattern) => return Some(pattern),
            Err(error) => self.refuse(path, format!("this is no regular expression: {error}")),
        }
        None
    }

    pub(crate) fn name(&self, node: NodeId) -> Option<&str> {
        let own = self.hosts.get(node.index()).map(|host| host.name.as_str());
        own.or_else(|| self.job.as_ref()?.service(node))
    }

    pub(crate) fn program_of(&self, node: NodeId) -> &Program {
        &self.hosts[node.index()].program
    }

    pub(crate) fn runs_once(&self, node: NodeId) -> bool {
        self.hosts.get(node.index()).is_some_and(|host| host.runs_once)
    }

    pub(crate) fn client_programs(&self) -> &[Program] {
        &self.clients
    }

    pub(crate) const fn has_commands(&self) -> bool {
        !self.commands.is_empty()
    }

    pub(crate) const fn kill_process(&self) -> Option<&Regex> {
        self.kill_process.as_ref()
    }

    pub(crate) fn places_of_stalls(&self) -> Option<&[String]> {
        if let Stalls::At(names) = &self.keys.stalls { Some(names) } else { None }
    }

    pub(crate) const fn work_limit(&self) -> Duration {
        self.keys.work_limit
    }

    pub(super) fn client(&self) -> &Client {
        self.keys.client.as_ref().expect("only a cluster with clients has operations")
    }

    /// That of one run, or of one question to the kernel.
    pub(crate) fn system(self: &Arc<Self>) -> System {
        let mut system = System::default();
        for (node, host) in self.hosts.iter().enumerate() {
            system.nodes.push(Node::Program(host.program.clone()));
            system.names.push((host.name.clone(), node));
        }
        system.invariants = history::invariants(self.keys.client.as_ref());
        if let Some(job) = &self.job {
            system.nodes.extend(job.services.iter().map(|_| Node::Service));
            system.invariants.extend(job.invariants());
        }
        system.invariants.extend(patterns::invariants(self));
        system.invariants.push(assertions::invariant());

        (system.timescale, system.start_up) = (Some(self.keys.timescale), Some(self.keys.start_up));
        system.date =
            self.keys.unix_time.map(|seconds| std::time::Duration::from_secs(seconds.into()));
        system.known = self.keys.search.iter().flat_map(|it| it.known.clone()).flatten().collect();
        system.shares_starts = self.keys.snapshot != Some(false);
        system.declined = self.keys.decline.iter().cloned().collect();
        system.directory = std::path::absolute(&self.keys.folder).unwrap_or_default();
        (system.must_recover, system.cluster) = (true, Some(Arc::clone(self)));
        system
    }
}
