//! Nodes and edges with their fields, as each format gives them, and what these fields mean.

use crate::formats::input::{nanos_of, words};
use crate::formats::sheet::Wrong;

/// The most places and links of a topology.
pub(super) const MOST: [usize; 2] = [2_000, 50_000];

#[derive(Default)]
pub(super) struct Graph {
    pub(super) nodes: Vec<Element>,
    pub(super) edges: Vec<Element>,
    pub(super) is_directed: bool,
    /// In a table a row holds for both directions, unless the other one has a row of its own.
    pub(super) is_table: bool,
}

impl Graph {
    pub(super) fn node(&mut self, node: Element) -> Result<(), Wrong> {
        node.add_to(&mut self.nodes, MOST[0], "places")
    }

    pub(super) fn edge(&mut self, edge: Element) -> Result<(), Wrong> {
        edge.add_to(&mut self.edges, MOST[1], "links")
    }
}

/// What a field of an edge holds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Field {
    From,
    To,
    Delay,
    RoundTrip,
    Jitter,
    Loss,
    Bandwidth,
    Directed,
}

impl Field {
    pub(crate) fn of(name: &str) -> Option<Self> {
        let words = words(name);
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        Some(match words[..] {
            ["from" | "source" | "src", ..] => Self::From,
            ["to" | "target" | "dst" | "destination", ..] => Self::To,
            ["jitter", ..] | [_, "jitter", ..] => Self::Jitter,
            ["latency" | "delay", ..] => Self::Delay,
            ["rtt", ..] | ["round", "trip", ..] => Self::RoundTrip,
            ["loss" | "packetloss", ..] | ["packet", "loss", ..] => Self::Loss,
            ["bandwidth" | "linkspeedraw", ..] => Self::Bandwidth,
            ["directed"] => Self::Directed,
            _ => return None,
        })
    }

    /// What a number with this unit is in nanoseconds, in bytes a second, or as a share.
    fn value(self, number: f64, unit: &str) -> Option<f64> {
        let (value, range) = match self {
            Self::Loss if ["%", "percent", "pct"].contains(&unit) => (number / 100.0, 0.0..=1.0),
            // Some programs write 1 for all messages, and some for one in a hundred.
            Self::Loss => (number, 0.0..=1.0_f64.next_down()),
            Self::Bandwidth => {
                let prefix = ["bps", "bit/s", "bit", "linkspeedraw", "raw"]
                    .iter()
                    .find_map(|it| unit.strip_suffix(it))?;
                let scales = [
                    ("", 1.0),
                    ("k", 1e3),
                    ("m", 1e6),
                    ("g", 1e9),
                    ("ki", 1024.0),
                    ("mi", 1_048_576.0),
                    ("gi", 1_073_741_824.0),
                ];
                (number * scales.iter().find(|it| it.0 == prefix)?.1 / 8.0, 1.0..=1e17)
            }
            _ => (number * nanos_of(unit)?, 0.0..=1e15),
        };
        range.contains(&value).then_some(value)
    }

    const fn examples(self) -> &'static str {
        match self {
            Self::Loss => "`2%`, `0.02` or `loss_percent`",
            Self::Bandwidth => "`100 Mbit/s` or `bandwidth_mbps`",
            _ => "`5 ms` or `delay_ms`",
        }
    }
}

/// A node or an edge.
pub(super) struct Element {
    pub(super) line: usize,
    pub(super) fields: Vec<(String, String)>,
}

impl Element {
    fn add_to(self, all: &mut Vec<Self>, most: usize, what: &str) -> Result<(), Wrong> {
        if all.len() == most {
            return Err((self.line, format!("there are more than {most} {what}")));
        }
        all.push(self);
        Ok(())
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.fields.iter().find(|it| it.0.eq_ignore_ascii_case(name)).map(|it| it.1.as_str())
    }

    /// Takes out the name and the value of a field, so that those are left which nobody used.
    pub(super) fn take(&mut self, field: Field) -> Option<(String, String)> {
        let at = self.fields.iter().position(|it| Field::of(&it.0) == Some(field))?;
        Some(self.fields.remove(at)).filter(|it| !it.1.is_empty())
    }

    /// The same for a number, whose unit stands after it or at the end of the name.
    pub(super) fn number(&mut self, field: Field) -> Result<Option<f64>, Wrong> {
        let Some((name, cell)) = self.take(field) else { return Ok(None) };
        let number = cell
            .trim_end_matches(|c: char| c.is_alphabetic() || c.is_whitespace() || "/%".contains(c));
        let unit = match cell[number.len()..].trim() {
            "" if name.contains('%') => "%",
            "" => name
                .trim_end_matches([')', ']'])
                .rsplit(['_', ' ', '(', '['])
                .next()
                .unwrap_or_default(),
            unit => unit,
        };
        let value = number.trim().parse().ok().and_then(|it| field.value(it, &unit.to_lowercase()));
        value.map(Some).ok_or_else(|| {
            let examples = field.examples();
            (self.line, format!("`{cell}` is no {name}; write a number, with its unit there or in the name, as in {examples}"))
        })
    }
}
