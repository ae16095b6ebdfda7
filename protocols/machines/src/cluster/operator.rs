//! The commands of an operator. Each runs on a machine, beside its programs.
//!
//! A command may fail, as it would during an outage. But one that never succeeds has tested nothing.

use std::collections::BTreeMap;

use sim_core::fault::{Fault, FaultSpec};
use sim_core::id::NodeId;
use sim_core::machine::Evidence;

use super::Cluster;
use super::keys::Group;
use super::words::{Values, is_name};
use crate::Program;

/// What has become of the commands that one run has given, by their names.
#[derive(Default)]
pub(crate) struct Operated(BTreeMap<String, Attempts>);

#[derive(Default)]
struct Attempts {
    has_succeeded: bool,
    first_failure: Option<String>,
}

impl Operated {
    pub(crate) fn begin(&mut self, name: &str) {
        self.0.entry(name.to_owned()).or_default();
    }

    pub(crate) fn end(&mut self, name: &str, result: Result<(), String>) {
        let attempts = self.0.get_mut(name).expect("it has begun");
        attempts.has_succeeded |= result.is_ok();
        attempts.first_failure = attempts.first_failure.take().or(result.err());
    }

    pub(super) fn add_goals(&self, evidence: &mut Evidence) {
        for (name, Attempts { has_succeeded, first_failure }) in &self.0 {
            let first = first_failure.as_deref().unwrap_or("did not end");
            let first = records::secrets::masked(first);
            let why = format!("the operator's `{name}` never succeeded; at first it {first}");
            evidence.goal(format!("operator {name:?}"), *has_succeeded, why);
        }
    }
}

impl Cluster {
    pub(super) fn names_of_commands(&self) -> Vec<String> {
        self.keys.operator.iter().flat_map(|it| it.commands.keys().cloned()).collect()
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
