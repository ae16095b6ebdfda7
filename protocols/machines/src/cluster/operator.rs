//! The commands of an operator. Each runs on a machine, beside its programs.
//!
//! A command may fail, as it would during an outage. But one that never succeeds has tested nothing.

use std::collections::BTreeMap;

use sim_core::fault::{Fault, FaultKind, FaultSpec};
use sim_core::id::NodeId;
use sim_core::machine::Evidence;

use super::Cluster;
use super::keys::Group;
use super::words::{Values, is_name};
use crate::Program;

/// What has become of the commands that one run has given.
#[derive(Default)]
pub(crate) struct Operated {
    attempts: BTreeMap<String, Attempts>,
    /// The names of those that have begun on each machine, and have not ended.
    running: BTreeMap<NodeId, Vec<String>>,
}

#[derive(Default)]
struct Attempts {
    has_worked: bool,
    first_failure: Option<String>,
}

impl Operated {
    pub(crate) fn begin(&mut self, name: &str, node: NodeId) {
        self.attempts.entry(name.to_owned()).or_default();
        self.running.entry(node).or_default().push(name.to_owned());
    }

    pub(crate) fn end(&mut self, name: &str, node: NodeId, result: Result<(), String>) {
        let running = self.running.entry(node).or_default();
        if let Some(place) = running.iter().position(|other| other == name) {
            running.remove(place);
        }
        let attempts = self.attempts.get_mut(name).expect("it has begun");
        attempts.has_worked |= result.is_ok();
        attempts.first_failure = attempts.first_failure.take().or(result.err());
    }

    /// A machine has printed a line for which a written fault waits. That fault is meant to cut its commands short.
    pub(crate) fn reach_awaited_line(&mut self, node: NodeId) {
        for name in self.running.get(&node).into_iter().flatten() {
            self.attempts.get_mut(name).expect("it has begun").has_worked = true;
        }
    }

    /// The commands of a machine have ended with its server.
    pub(crate) fn restart(&mut self, node: NodeId) {
        for name in self.running.remove(&node).unwrap_or_default() {
            self.end(&name, node, Err("was still running when its server ended".to_owned()));
        }
    }

    pub(super) fn add_goals(&self, evidence: &mut Evidence) {
        for (name, Attempts { has_worked, first_failure }) in &self.attempts {
            let first = records::secrets::masked(first_failure.as_deref().unwrap_or("did not end"));
            let why = format!("the operator's `{name}` never succeeded; at first it {first}");
            evidence.goal(goal_of(name), *has_worked, why);
        }
    }
}

fn goal_of(command: &str) -> String {
    format!("operator {command:?}")
}

impl Cluster {
    pub(super) fn names_of_commands(&self) -> Vec<String> {
        self.keys.operator.iter().flat_map(|it| it.commands.keys().cloned()).collect()
    }

    /// A search owes each command, also one that none of its runs has begun.
    pub(super) fn add_commands_owed(&self, evidence: &mut Evidence) {
        let kinds = self.keys.search.as_ref().and_then(|search| search.faults.as_ref());
        let is_drawn = kinds.is_none_or(|all| all.iter().any(|it| it == FaultKind::Operate.name()));
        for name in self.names_of_commands() {
            if is_drawn || self.orders.values().any(|written| *written == name) {
                let why = format!(
                    "the operator's `{name}` never began; make more runs, or leave its machine up for longer"
                );
                evidence.owe(goal_of(&name), why);
            } else {
                evidence.notes.insert(format!(
                    "The operator's `{name}` was not tested. To have the search run it, add \"operate\" to `search.faults`."
                ));
            }
        }
    }

    /// Those for one machine.
    pub(super) fn commands_of_operator(
        &mut self,
        group: &Group,
        values: &Values,
    ) -> BTreeMap<String, Program> {
        let mut programs = BTreeMap::new();
        for (name, command) in self.keys.operator.clone().into_iter().flat_map(|it| it.commands) {
            let key = format!("commands.{name}");
            if !is_name(&name.replace('-', "_")) {
                self.refuse(
                    "operator.commands",
                    format!("{name:?} is no name: use letters, digits, - and _"),
                );
            }
            let program = self.program(&command, &group.env, values, "operator", &key);
            let user = group.user.as_ref().filter(|user| Program::is_user(user));
            programs.insert(
                name,
                match user {
                    Some(user) => program.user(user),
                    None => program,
                },
            );
        }
        programs
    }

    pub(super) fn add_orders(&mut self, faults: &[FaultSpec]) {
        if self.keys.operator.is_some() && self.keys.job.is_some() {
            self.refuse("operator", "a file with a [job] has incidents, and no operator");
        }
        let names = self.names_of_commands();
        for (place, spec) in (0..).zip(faults) {
            let Fault::Operate { command, .. } = &spec.fault else { continue };
            if !names.contains(command) {
                let reason = match names.is_empty() {
                    true => "the file has no operator; add a table [operator] with `commands`"
                        .to_owned(),
                    false => format!("the commands of the [operator] are {}", names.join(", ")),
                };
                self.refuse(&format!("fault[{place}].command"), reason);
            }
            self.orders.insert(place, command.clone());
        }
    }

    /// The name of the command of a fault, and what that executes on a machine.
    pub(crate) fn order(&self, fault: u32, node: NodeId) -> (&str, &Program) {
        let name = &self.orders[&fault];
        (name, &self.hosts[node.index()].commands[name])
    }
}
