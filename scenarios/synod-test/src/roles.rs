//! Finds out which role each node has.
//!
//! A run with faults cannot tell a follower from a member that is stuck, or a finished job from a worker that has given up.
//! A search that has met such a node is therefore followed by one run without faults. If that shows the node in another
//! role, the search is made again with settings that say so. A saved case then has those settings too.
//!
//! A node that never serves looks like a follower in that run as well. But a follower serves when it is elected, and a standby
//! when it takes over. So if the whole search has seen only one server, a further run kills that one.
//!
//! A node whose clients always go on to another one rejects them, or does one step of their operation. So a run kills it too:
//! if one other node then serves those clients alone, they fail over, and it was no step.

use machines::System;
use scenarios::task::{self, Task};
use sim_core::id::NodeId;
use sim_core::time::{Duration, Time};

/// The operations of that run, for each node. Clients that choose a node at random then reach all of them.
const OPERATIONS: usize = 12;

/// A standby may first have to find its primary, and copy its data.
const TIMESCALES_BEFORE_KILL: u64 = 5;

/// Returns the settings under which the last search would have been stricter.
pub(crate) fn stricter_settings(task: &Task) -> Result<Vec<String>, String> {
    let system = System::current();
    let is_open = |key: &str| {
        let is_set = |word: &String| word.trim_start_matches("protocol.").starts_with(key);
        system.must_recover && !task.settings.iter().any(is_set)
    };
    let doubts_service = is_open("all_serve=") && system.seen().has_doubted_a_node;
    let must_all_serve = task.settings.iter().any(|word| word.ends_with("all_serve=true"));
    let mut always_left = system.seen().always_left.clone();
    if !is_open("fails_over=") || !is_open("all_serve=") && !must_all_serve {
        always_left.clear();
    }
    let mut exits = system.seen().exits.clone();
    if !is_open("may_exit=") {
        exits.clear();
    }
    if !doubts_service && always_left.is_empty() && exits.is_empty() {
        return Ok(Vec::new());
    }

    // A job gets at least as long as it has taken under faults.
    let longest = exits.values().max().map_or_else(Default::default, |at| at.since(Time::ZERO));
    let changes = [
        format!("requests={}", OPERATIONS * system.nodes.len()),
        format!("linger={}", longest + system.timescale()),
    ];
    task::run_with_faults(task, &changes, &[])?;

    let (roles, mut settings) = (system.roles(), Vec::new());
    if (doubts_service || !always_left.is_empty())
        && (must_all_serve || roles.have_served_together || has_no_successor(task, &changes)?)
    {
        let mut fails_over = false;
        for node in always_left {
            fails_over = fails_over || is_replaced(node, task, &changes)?;
        }
        if fails_over {
            settings.push("protocol.fails_over=true".to_owned());
        }
        if !must_all_serve && (doubts_service || fails_over) {
            settings.push("protocol.all_serve=true".to_owned());
        }
    }
    if exits.keys().any(|node| !roles.exited.contains(node)) {
        let jobs = Vec::from_iter(roles.exited.iter().map(|node| node.0.to_string()));
        settings.push(format!("protocol.may_exit=[{}]", jobs.join(",")));
    }
    Ok(settings)
}

/// Whether one node is the only server in the search, in the last run, and in a run that kills it.
fn has_no_successor(task: &Task, changes: &[String]) -> Result<bool, String> {
    let system = System::current();
    let mut servers = system.seen().servers.clone();
    servers.extend(system.roles().servers);
    let [only] = Vec::from_iter(servers)[..] else { return Ok(false) };

    // The clients then go on until one succeeds, so a successor has all the time that recovery allows.
    task::run_with_faults(task, changes, &kill(only))?;
    Ok(system.roles().servers.iter().all(|server| *server == only))
}

/// Whether the clients of a dead node are served by one other node.
fn is_replaced(node: NodeId, task: &Task, changes: &[String]) -> Result<bool, String> {
    let changes = [changes, &[format!("workload.start={}", time_of_kill())]].concat();
    task::run_with_faults(task, &changes, &kill(node))?;
    Ok(System::current().roles().replaced.contains(&node))
}

fn kill(node: NodeId) -> [String; 2] {
    [format!("kill=n{}", node.0), format!("at={}", time_of_kill())]
}

fn time_of_kill() -> Duration {
    let system = System::current();
    system.start_up.unwrap_or_default() + system.timescale() * TIMESCALES_BEFORE_KILL
}
