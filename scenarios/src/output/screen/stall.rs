//! The lines that say what a stalled run waits for.

use super::{Screen, WIDTH};
use crate::base::diagnostic::{clean, clipped};
use crate::base::numbers::spoken;
use crate::base::terminal::wrapped;
use crate::team::names::Names;
use crate::tell::export::stall::{Stall, Traffic, Waiting};

/// The most kinds of message that are listed as repeated, and as lost.
const KINDS: usize = 5;
/// The most characters of a state, and of one of its fields.
const STATE: usize = 420;
const FIELD: usize = 56;

/// The fields of a value that `Debug` wrote.
fn fields(state: &str) -> Vec<&str> {
    let Some((_, body)) = state.split_once(" { ") else { return vec![state] };
    let (mut fields, mut depth, mut from) = (Vec::new(), 0_i32, 0);
    for (at, letter) in body.char_indices() {
        match letter {
            '{' | '[' | '(' => depth += 1,
            '}' | ']' | ')' if depth > 0 => depth -= 1,
            ',' | '}' if depth == 0 => {
                fields.push(body[from..at].trim());
                from = at + 1;
                if letter == '}' {
                    break;
                }
            }
            _ => {}
        }
    }
    fields
}

/// The fields in which a state differs from another one, each from where it does. If there are none, those that are not
/// empty.
fn abridged(state: &str, all: &[&str]) -> String {
    let others: Vec<&str> = all.iter().flat_map(|it| fields(it)).collect();
    let name = |field: &str| field.split(':').next().unwrap_or_default().to_owned();
    let mut shown = Vec::new();
    for field in fields(state) {
        let Some(other) = others.iter().find(|it| **it != field && name(it) == name(field)) else {
            continue;
        };
        let same = field.chars().zip(other.chars()).take_while(|(one, other)| one == other);
        let same: usize = same.map(|(letter, _)| letter.len_utf8()).sum();
        shown.push(
            match field[..same].rfind(", ").filter(|_| field.len() > FIELD && same > FIELD / 2) {
                Some(from) => format!("{}: …{}", name(field), &field[from + 1..]),
                None => field.to_owned(),
            },
        );
    }
    if shown.is_empty() {
        let is_empty = |field: &str| {
            [": []", ": {}", ": None", ": false"].iter().any(|empty| field.ends_with(empty))
        };
        shown.extend(fields(state).into_iter().filter(|it| !is_empty(it)).map(str::to_owned));
    }
    clipped(&shown.iter().map(|field| clipped(field, FIELD)).collect::<Vec<_>>().join(", "), STATE)
}

fn listed(heading: &str, all: &[Traffic], names: &Names) -> Vec<String> {
    let line = |Traffic { from, to, count, last }: &Traffic| {
        let to: Vec<String> = to.iter().map(ToString::to_string).collect();
        let message = names.shown(&format!("{from} → {} {}", to.join(","), clean(last)));
        clipped(&format!("{count:>6} × {message}"), WIDTH - 1)
    };
    all.first()
        .map(|_| heading.to_owned())
        .into_iter()
        .chain(all.iter().take(KINDS).map(line))
        .collect()
}

pub(super) fn add(stall: &Stall, names: &Names, screen: &mut Screen) {
    const INDENT: &str = "      ";
    let mut lines = vec!["Last states:".to_owned()];
    let states: Vec<&str> = stall.nodes.iter().filter_map(|it| it.state.as_deref()).collect();
    for Waiting { node, state, timer, received } in &stall.nodes {
        let node = names.shown(&node.to_string());
        let Some(state) = state else {
            lines.push(format!("  {node}  is down"));
            continue;
        };
        lines.extend(wrapped(
            &format!("  {node}  {}", clean(&names.shown(&abridged(state, &states)))),
            INDENT,
            WIDTH,
        ));
        let waits = match timer {
            Some((timer, count)) => format!("waits on timer {timer} ({count} ×)"),
            None => "waits for a message, with no timer".to_owned(),
        };
        let last = received.as_ref().map(|(words, at)| {
            format!("; last got at {} {}", spoken(at.as_millis_f64()), clean(&names.shown(words)))
        });
        lines.push(clipped(&format!("{INDENT}{waits}{}", last.unwrap_or_default()), WIDTH - 1));
    }
    screen.block(lines);
    screen.block(listed("Repeated since the last fault:", &stall.repeated, names));
    screen.block(listed("Lost:", &stall.lost, names));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_state_keeps_the_fields_that_say_something() {
        let state = "Replica(Replica { view: 2, early: [], role: Leader { of: (1, 2) }, is_lost: true, vote: None })";
        assert_eq!(
            abridged(state, &[state]),
            "view: 2, role: Leader { of: (1, 2) }, is_lost: true"
        );
        assert_eq!(abridged("Idle", &[]), "Idle");
        let [one, other] = ["false", "true"].map(|it| {
            format!(
                "N {{ term: 2, beliefs: [{}B {{ up: {it} }}], is_old: {it} }}",
                "B { up: true }, ".repeat(9)
            )
        });
        assert_eq!(abridged(&one, &[&one, &other]), "beliefs: … B { up: false }], is_old: false");
    }
}
