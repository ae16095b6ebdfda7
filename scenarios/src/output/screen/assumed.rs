//! The line under an answer that names what the scenario left open.

use serde_json::json;

use super::WIDTH;
use crate::base::key;
use crate::base::terminal::{SHOWN, plural, wrapped};
use crate::findings::defaults::spoken;
use crate::load::derived::Assumed;
use crate::load::point::Point;

const INDENT: &str = "         ";

/// The most values that are named of a setting that differs between points.
const VALUES: usize = 2;

/// Assumptions that seldom decide an answer. If one does, a sentence names it.
const MINOR: [&str; 3] = [key::NODES.path, key::FIFO.path, key::RECEIVE.path];

/// The settings whose values are nodes.
const OF_NODES: [&str; 5] = [
    key::AGAINST.path,
    key::COLLECTOR.path,
    key::QUORUM.path,
    key::VOTERS_VETO.path,
    key::CONDUCT.path,
];

/// What these points assume, except at some paths: the main things with their load, and the minor ones.
pub(super) fn words<'a>(
    points: impl Iterator<Item = &'a Point>,
    except: &[&str],
) -> [Vec<String>; 2] {
    let mut named: Vec<(String, String)> = Vec::new();
    let mut add = |path: &str, words: String| {
        if !words.is_empty()
            && !except.contains(&path)
            && named.iter().all(|(_, known)| *known != words)
            && named.iter().filter(|(known, _)| known == path).count() < VALUES
        {
            named.push((path.to_owned(), words));
        }
    };
    let mut loads = Vec::new();
    for (index, point) in points.enumerate() {
        let inherited = point.derived.inherited.iter().filter(|it| point.param(&it.path).is_none());
        for Assumed { path, words, .. } in inherited.chain(&point.derived.assumed) {
            add(
                path,
                if OF_NODES.contains(&path.as_str()) {
                    point.names().shown(words)
                } else {
                    words.clone()
                },
            );
        }
        if let Some(system) = point.derived.system {
            if index < SHOWN {
                for (path, words) in system.assumptions(point.simulation.as_ref()) {
                    add(path, words);
                }
            }
            add(system.name, system.validation(std::iter::once(point.simulation.setup())));
        }
        if index < SHOWN {
            if merges_siblings(point) {
                add(
                    "siblings",
                    "an agent that reads concurrent versions merges them without loss".to_owned(),
                );
            }
            for (path, words) in periods(point) {
                add(&path, words);
            }
        }
        if let Some(load) = load(point)
            && loads.len() <= VALUES
            && !loads.contains(&load)
        {
            loads.push(load);
        }
    }
    if loads.len() > VALUES {
        loads = vec![format!("{}, and other loads", loads[0])];
    }
    let (mut main, mut minor) = (Vec::new(), Vec::new());
    for (path, words) in named {
        if MINOR.contains(&path.as_str()) { minor.push(words) } else { main.push(words) }
    }
    main.extend(loads);
    [main, minor]
}

/// Whether agents work in steps on a store that keeps concurrent writes side by side.
fn merges_siblings(point: &Point) -> bool {
    let keeps_siblings = || {
        point.get(key::VERSIONS).is_some_and(|it| it == "vector")
            || point.get(key::TYPE).is_some_and(|it| it == "mv-register")
    };
    point.has_steps() && keeps_siblings()
}

/// The load of a point, unless it is one request of each client or is named already.
fn load(point: &Point) -> Option<String> {
    let workload = point.simulation.workload();
    let is_named = |it: &Assumed| {
        [key::RATE.path, key::THINK.path].contains(&it.path.as_str()) && !it.words.is_empty()
    };
    let clients = format!("{} client{}", workload.clients, plural(workload.clients.into()));
    // A backlog, and so the latency under a high load, depends on how long the load lasts.
    let is_open = point.derived.assumed.iter().any(|it| it.path == "horizon")
        && point.derived.assumed.iter().all(|it| it.path != key::UNTIL.path || it.words.is_empty())
        && workload.requests.is_none();
    let end = workload.until.unwrap_or(point.simulation.setup().horizon);
    let length = spoken(&json!(end.saturating_sub(workload.start)));
    let span = if is_open { format!(" for {length}") } else { String::new() };
    match (workload.operations.len() as u64, workload.rate) {
        (count @ 1.., _) => Some(format!("{count} given request{}", plural(count))),
        _ if point.derived.curve.is_some() && point.param(key::RATE.path).is_some() => {
            let warm_up = spoken(&json!(point.get(key::WARM_UP)));
            Some(format!("open loop of {clients} for {length}, of which {warm_up} are warm-up"))
        }
        _ if point.derived.assumed.iter().any(is_named) => None,
        _ if workload.requests.is_some_and(|count| count <= workload.clients) => None,
        _ if point.has_steps() => {
            is_open.then(|| format!("{} agents work{span}", workload.clients))
        }
        (_, None) if point.thinking().is_some() => {
            Some(format!("a model call before each request of {clients}{span}"))
        }
        (_, Some(rate)) => Some(format!("load {rate} from {clients}{span}")),
        _ if workload.think.is_zero() => Some(format!("closed loop of {clients}")),
        _ => Some(format!("closed loop of {clients}, think {}", spoken(&json!(workload.think)))),
    }
}

/// The open times of a protocol that set its pace and have no words yet: its period, and those that were derived.
fn periods(point: &Point) -> Vec<(String, String)> {
    // A vote only repeats lost messages with its period.
    let is_periodic = !point.is_vote();
    let mut periods = Vec::new();
    for (key, time) in crate::load::pace::times(point) {
        let path = format!("protocol.{key}");
        let is_period = is_periodic && key == "period";
        let is_named = match point.derived.assumed.iter().find(|it| it.path == path) {
            Some(it) => it.words.is_empty() && (!it.is_default() || is_period),
            None => is_period && !point.has_at(&path),
        };
        if is_named {
            periods.push((
                path,
                format!("{} {}", key.replace('_', " "), spoken(&serde_json::json!(time))),
            ));
        }
    }
    periods
}

/// The same in the terminal.
pub(super) fn lines(assumed: &[String]) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for words in assumed {
        match lines.last_mut() {
            Some(last) if last.chars().count() + words.chars().count() + 3 <= WIDTH => {
                *last += &format!(" · {words}");
            }
            Some(_) => lines.extend(wrapped(&format!("{INDENT}{words}"), INDENT, WIDTH)),
            None => lines.extend(wrapped(&format!("assumed  {words}"), INDENT, WIDTH)),
        }
    }
    lines
}
