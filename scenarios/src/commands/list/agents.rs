//! `synod list agents`: one screen that leads from what a team needs to its coordinator.

use serde_json::json;

use crate::arguments::Format;
use crate::base::error::Error;
use crate::base::registry;
use crate::base::terminal::{Terminal, aligned};

/// A need, the coordinator for it, and related use cases.
const NEEDS: [[&str; 3]; 9] = [
    ["decide by a vote", "consensus-voting", "code-review, m-of-n-approval"],
    ["decide, though some lie", "byzantine-coordinator", "critical-decisions"],
    ["weigh options in rounds", "consensus-builder", "negotiation"],
    ["work in one order", "raft-manager", "sequential-work, pipeline"],
    ["spread news", "gossip-coordinator", "failure-detection"],
    ["merge changes", "crdt-synchronizer", "offline-first"],
    ["keep a value", "quorum-manager", "configuration-management"],
    ["share out jobs", "lease", "task-list"],
    ["resist an attacker", "security-manager", "access-control"],
];

const BEFORE: &str = "\
To choose, compare the coordinators of a job with your team:

  synod compare decision agents=5 competence=80%
  synod compare shared-state agents=4 thinking=20s..40s
";

const AFTER: &str = "
A name alone runs an example. With a team or a fault, it runs yours:

  synod byzantine-coordinator agents=A,B,C,D opinions=React,React,Vue,React

All use cases: docs/agents.md";

pub(crate) fn list(format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    if format == Format::Json {
        let rows = NEEDS.map(|[need, coordinator, related]| {
            json!({ "need": need, "coordinator": coordinator, "related": Vec::from_iter(related.split(", ")) })
        });
        return terminal.document(&json!({ "schema": "synod.list/1", "agents": rows })).map(|()| 0);
    }

    let header = ["agents need to", "coordinator", "see also"];
    let rows: Vec<Vec<String>> =
        [header].iter().chain(&NEEDS).map(|row| row.map(str::to_owned).to_vec()).collect();
    let table: Vec<String> = aligned(&rows).iter().map(|line| format!("  {line}")).collect();
    terminal.exact(&registry::typed(&[BEFORE, &table.join("\n"), AFTER].join("\n"))).map(|()| 0)
}
