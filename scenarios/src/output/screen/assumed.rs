//! The line under an answer that names what the scenario left open, and what of it decides the answer.

use super::WIDTH;
use crate::derived::Assumed;
use crate::point::Point;
use crate::setting_names::short_setting;
use crate::terminal::wrapped;

/// What an answer is about.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Topic {
    Latency,
    Outage,
    Overload,
    /// More nodes failed than the protocol survives.
    TooFewNodes,
    Other,
}

const INDENT: &str = "         ";

/// The most values that are named of a setting that differs between points.
const VALUES: usize = 2;

/// The lines; none if nothing was assumed.
pub(crate) fn assumed<'a>(points: impl Iterator<Item = &'a Point>, topic: Topic) -> Vec<String> {
    let (mut named, mut has_regions): (Vec<&Assumed>, bool) = (Vec::new(), false);
    for point in points {
        has_regions |= point.simulation.setup().network.regions.len() > 1;
        for it in point.derived.assumed.iter().filter(|it| !it.words.is_empty()) {
            if !named.contains(&it)
                && named.iter().filter(|known| known.path == it.path).count() < VALUES
            {
                named.push(it);
            }
        }
    }
    let mut lines: Vec<String> = Vec::new();
    for Assumed { words, .. } in &named {
        match lines.last_mut() {
            Some(last) if last.chars().count() + words.chars().count() + 3 <= WIDTH => {
                *last += &format!(" · {words}");
            }
            Some(_) => lines.extend(wrapped(&format!("{INDENT}{words}"), INDENT, WIDTH)),
            None => lines.extend(wrapped(&format!("assumed  {words}"), INDENT, WIDTH)),
        }
    }
    let (what, decides): (&str, fn(&str) -> bool) = match topic {
        Topic::Latency if has_regions => ("these times", |path| path == "network.round_trip"),
        Topic::Latency => ("these times", |path| ["network.latency", "disk.sync"].contains(&path)),
        Topic::Outage if named.iter().any(|it| it.path.ends_with("_timeout")) => {
            ("the outage", |path| path.ends_with("timeout"))
        }
        Topic::Overload => {
            ("the highest load", |path| ["cost.receive", "disk.sync"].contains(&path))
        }
        Topic::TooFewNodes => ("this answer", |path| path == "protocol.nodes"),
        Topic::Outage | Topic::Other => return lines,
    };
    let keys = named.iter().filter(|it| decides(&it.path));
    let mut keys: Vec<String> = keys.map(|it| short_setting(&it.path).to_owned()).collect();
    keys.sort();
    keys.dedup();
    if !keys.is_empty() {
        let told = format!("{INDENT}Decisive for {what}: {}", keys.join(", "));
        lines.extend(wrapped(&told, INDENT, WIDTH));
    }
    lines
}
