//! GML (Himsolt, *GML: a portable graph file format*), as the Internet Topology Zoo, NetworkX and Shadow write it.

use super::graph::{Element, Graph};
use crate::formats::input::{DEEPEST, Format, Input};
use crate::formats::sheet::Wrong;

pub(super) const FORMAT: Format<Graph, ()> = Format { name: "GML", recognises, read };

fn recognises(input: &Input<'_>) -> bool {
    // A few keys such as `Creator` may come first.
    let first: Vec<&str> = tokens(input.text).map(|(_, token)| token).take(16).collect();
    first.windows(2).any(|pair| pair == ["graph", "["])
}

/// Brackets, words and strings, each with its place.
fn tokens(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut rest = text;
    let all = std::iter::from_fn(move || {
        rest = rest.trim_start();
        let length = match rest.chars().next()? {
            '[' | ']' => Some(1),
            '#' => rest.find('\n'),
            '"' => rest[1..].find('"').map(|end| end + 2),
            _ => rest.find(|c: char| c.is_whitespace() || c == '[' || c == ']'),
        };
        let (at, token);
        (at, (token, rest)) =
            (text.len() - rest.len(), rest.split_at(length.unwrap_or(rest.len())));
        Some((at, token))
    });
    all.filter(|(_, token)| !token.starts_with('#'))
}

fn read(input: &Input<'_>, (): &()) -> Result<Graph, Wrong> {
    let (line_of, mut tokens) = (input.line_finder(), tokens(input.text));
    let (mut graph, mut open) = (Graph::default(), Vec::<(&str, Element)>::new());
    while let Some((at, key)) = tokens.next() {
        let line = line_of(at);
        if key == "]" {
            match (open.pop(), open.len()) {
                (None, _) => return Err((line, "`]` closes nothing".into())),
                (Some(("node", node)), 1) => graph.node(node)?,
                (Some(("edge", edge)), 1) => graph.edge(edge)?,
                (Some(("graph", whole)), 0) => {
                    graph.is_directed = whole.get("directed") == Some("1");
                }
                _ => {}
            }
            continue;
        }
        let value = tokens.next().map(|(_, value)| value).filter(|it| *it != "]" && key != "[");
        let value = value.ok_or_else(|| (line, format!("`{key:.40}` has no value")))?;
        if let Some((_, element)) = open.last_mut() {
            element.fields.push((key.to_owned(), value.trim_matches('"').to_owned()));
        }
        open.extend((value == "[").then_some((key, Element { line, fields: Vec::new() })));
        if open.len() > DEEPEST {
            return Err((line, format!("more than {DEEPEST} lists within each other")));
        }
    }
    open.pop().map_or(Ok(graph), |(key, it)| Err((it.line, format!("`{key:.40} [` has no `]`"))))
}
