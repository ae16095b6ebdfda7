//! What sets the sides of a comparison apart beside their figures: guarantees and settings.

use super::sides::{Concluded, grouped, violations};
use crate::base::key;
use crate::base::numbers::and;
use crate::base::registry::caveat;
use crate::base::terminal::plural;
use crate::findings::compared::Compared;
use crate::findings::comparison::{About, Side};
use crate::findings::guarantees::Guarantees;
use crate::load::point::entry;
use crate::load::tolerance::Tolerance;
use crate::output::screen::differences::leaves;

/// The most properties or cluster sizes that a sentence names.
const NAMED: usize = 3;

fn first_few(items: &[String]) -> String {
    if items.len() <= NAMED {
        return and(items);
    }
    format!("{} and {} more", items[..NAMED - 1].join(", "), items.len() - (NAMED - 1))
}

fn tolerated(guarantees: &Guarantees) -> Option<String> {
    let Tolerance { crashed, byzantine } = guarantees.tolerance?;
    let crashes = match crashed {
        u32::MAX if guarantees.may_give_up => "crashes (no decision after too many)".to_owned(),
        u32::MAX => "any number of crashes".to_owned(),
        0 => "no crash".to_owned(),
        1 => "1 crash".to_owned(),
        count => format!("{count} crashes"),
    };
    let nodes = format!("node{}", plural(byzantine.into()));
    Some(match byzantine {
        0 => crashes,
        _ if byzantine == crashed => format!("{byzantine} crashed or Byzantine {nodes}"),
        _ => format!("{byzantine} Byzantine {nodes} and {crashes}"),
    })
}

/// The sentences on what only some sides guarantee, need or tolerate; empty if their contracts agree.
pub(crate) fn guarantees(compared: &Compared<'_>, conclusions: &[Concluded]) -> Vec<String> {
    let (mut lacks, mut needs, mut tolerates) = (Vec::new(), Vec::new(), Vec::new());
    for (at, name) in compared.names.iter().map(String::as_str).enumerate() {
        let own = &compared.standings[at].guarantees;
        let mut properties = Vec::new();
        for property in &own.lacking {
            let count = violations(conclusions, &compared.sides[at].label, property);
            properties.push((*property, count));
        }
        properties.sort_by_key(|(_, count)| count.is_none());
        let words = |(property, count): &(&str, Option<[u64; 2]>)| match count {
            Some([violated, runs]) => format!("{property} (violated in {violated} of {runs} runs)"),
            None => (*property).to_owned(),
        };
        if !properties.is_empty() {
            lacks.push((name, first_few(&properties.iter().map(words).collect::<Vec<_>>())));
        }
        needs.extend(own.needs.map(|need| (name, need)));
        tolerates.extend(tolerated(own).map(|faults| (name, faults)));
    }
    let mut sentences = Vec::new();
    for (names, properties) in grouped(lacks) {
        let verb = if names.len() > 1 { "do" } else { "does" };
        sentences.push(format!("{} {verb} not guarantee {properties}.", and(&names)));
    }
    for (names, need) in grouped(needs) {
        let verb = if names.len() > 1 { "are" } else { "is" };
        sentences.push(format!("{} {verb} safe only with {need}.", and(&names)));
    }
    let mut clauses = Vec::new();
    for (names, faults) in grouped(tolerates) {
        let verb = if names.len() > 1 { "tolerate" } else { "tolerates" };
        clauses.push(format!("{} {verb} {faults}", and(&names)));
    }
    if !clauses.is_empty() {
        // Contracts are those of the first point.
        let is_varied = known(compared.sides).iter().any(|(_, about)| about.survives.len() > 1);
        let place = if is_varied { format!("At {}, ", compared.labels[0]) } else { String::new() };
        sentences.push(format!("{place}{}.", clauses.join("; ")));
    }
    sentences
}

fn known(sides: &[Side]) -> Vec<(&str, &About)> {
    sides.iter().filter_map(|side| Some((side.label.as_str(), side.about.as_ref()?))).collect()
}

/// What no setting can make equal.
fn remark(about: &About) -> Option<String> {
    about.settings.get(key::KIND)?.as_str().and_then(entry).and_then(caveat)
}

pub(crate) fn runs_programs(side: &Side) -> bool {
    let kind = side.about.as_ref().and_then(|about| about.settings.get(key::KIND));
    kind.is_some_and(|kind| kind == crate::load::machines::MACHINES)
}

/// The remarks on the protocols of the sides. That on real programs is among the caveats.
pub(super) fn remarks(sides: &[Side]) -> Vec<String> {
    let line = |(label, about)| Some(format!("{label}: {}.", remark(about)?));
    let others = sides.iter().filter(|side| !runs_programs(side));
    others.filter_map(|side| line((&side.label, side.about.as_ref()?))).collect()
}

/// For `-v`: what each side tolerates, where its clients are, and the settings that not all sides share.
pub(super) fn details(sides: &[Side]) -> Vec<String> {
    let known = known(sides);
    let settings: Vec<_> = known.iter().map(|(_, about)| leaves(&about.settings)).collect();
    let mut lines = Vec::new();
    for ((label, about), own) in known.iter().zip(&settings) {
        let mut clauses = Vec::new();
        for (nodes, tolerance) in about.survives.iter().take(NAMED) {
            clauses.push(format!("{nodes} node{} tolerate {tolerance}", plural(u64::from(*nodes))));
        }
        let place = if about.clients_on_network { "on the network" } else { "at its nodes" };
        clauses.push(format!("clients {place}"));
        for (path, value) in own {
            if settings
                .iter()
                .any(|theirs| theirs.get(path).map_or(value != "[]", |it| it != value))
            {
                clauses.push(format!("{}={value}", path.trim_start_matches("protocol.")));
            }
        }
        clauses.extend(remark(about));
        lines.push(format!("  {label}: {}", clauses.join("; ")));
    }
    lines
}
