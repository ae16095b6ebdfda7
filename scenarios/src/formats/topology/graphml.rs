//! GraphML (<http://graphml.graphdrawing.org/primer/graphml-primer.html>).

use roxmltree::{Document, Node};

use super::graph::{Element, Graph};
use crate::formats::input::{DEEPEST, Format, Input};
use crate::formats::sheet::Wrong;

pub(super) const FORMAT: Format<Graph, ()> =
    Format { name: "GraphML", recognises: |it| it.first().starts_with('<'), read };

/// The first tag that is nested too deeply for a parser that calls itself.
fn too_deep(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    text.match_indices('<').map(|(at, _)| at).find(|at| {
        match text[at + 1..].split(['>', '<']).next().unwrap_or_default() {
            tag if tag.starts_with('/') => depth = depth.saturating_sub(1),
            tag if tag.starts_with(['?', '!']) || tag.ends_with('/') => {}
            _ => depth += 1,
        }
        depth > DEEPEST
    })
}

fn read(input: &Input<'_>, (): &()) -> Result<Graph, Wrong> {
    let line = input.line_finder();
    if let Some(at) = too_deep(input.text) {
        return Err((line(at), format!("more than {DEEPEST} elements within each other")));
    }
    let document = Document::parse(input.text)
        .map_err(|error| (error.pos().row as usize, error.to_string()))?;
    let all = |tag: &'static str| document.descendants().filter(move |node| node.has_tag_name(tag));
    let keys: Vec<Node<'_, '_>> = all("key").collect();
    let element = |node: Node<'_, '_>| {
        let value = |key: &Node<'_, '_>| {
            let own = node
                .children()
                .find(|it| it.has_tag_name("data") && it.attribute("key") == key.attribute("id"));
            let is_for_it =
                key.attribute("for").is_none_or(|it| it == "all" || node.has_tag_name(it));
            let default = key.children().find(|it| is_for_it && it.has_tag_name("default"));
            let value = own.map_or(default.and_then(|it| it.text()), |it| it.text())?;
            Some((key.attribute("attr.name")?.to_owned(), value.trim().to_owned()))
        };
        let own = node.attributes().map(|it| (it.name().to_owned(), it.value().to_owned()));
        Element {
            line: line(node.range().start),
            fields: own.chain(keys.iter().filter_map(value)).collect(),
        }
    };
    let is_directed = all("graph").any(|it| it.attribute("edgedefault") == Some("directed"));
    let mut graph = Graph { is_directed, ..Graph::default() };
    all("node").try_for_each(|it| graph.node(element(it)))?;
    all("edge").try_for_each(|it| graph.edge(element(it)))?;
    all("hyperedge").for_each(|it| input.note(line(it.range().start), "a hyperedge is left out"));
    Ok(graph)
}
