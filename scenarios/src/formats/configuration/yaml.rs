//! YAML as a tree whose nodes know their lines.

use std::collections::BTreeMap;

use yaml_rust2::parser::{Event, Parser};
use yaml_rust2::scanner::TScalarStyle;

use super::Node;
use crate::formats::sheet::Wrong;

const DEEPEST: usize = 64;

/// Aliases of aliases grow exponentially, so the memory of all copies is bounded by this multiple of the text.
const MOST_GROWTH: usize = 200;

/// A table or a list whose end has not been read.
struct Open {
    node: Node,
    is_table: bool,
    anchor: usize,
    /// The key whose value comes next.
    key: Option<Node>,
}

impl Open {
    fn add(&mut self, value: Node) {
        let children = &mut self.node.children;
        match self.key.take() {
            None if self.is_table => self.key = Some(value),
            None => children.push(value),
            // The table's own keys replace merged ones, and of several merged tables the first counts.
            Some(key) if key.text == "<<" && !value.children.is_empty() => {
                let tables =
                    if value.children[0].key.is_empty() { value.children } else { vec![value] };
                children.splice(0..0, tables.into_iter().rev().flat_map(|table| table.children));
            }
            Some(key) => children.push(Node { key: key.text, line: key.line, ..value }),
        }
    }
}

/// Returns the documents, with their aliases written out.
pub(super) fn read(text: &str) -> Result<Vec<Node>, Wrong> {
    let mut parser = Parser::new_from_str(text);
    let (mut open, mut documents, mut anchors) =
        (Vec::<Open>::new(), Vec::new(), BTreeMap::<usize, Node>::new());
    let mut copied = 0;
    loop {
        let (event, mark) = parser
            .next_token()
            .map_err(|error| (error.marker().line(), format!("invalid YAML: {}", error.info())))?;
        let (line, is_table) = (mark.line(), matches!(event, Event::MappingStart(..)));
        let (empty, is_alias) =
            (Node { line, ..Node::default() }, matches!(event, Event::Alias(_)));

        let (node, anchor) = match event {
            Event::StreamEnd => return Ok(documents),
            Event::MappingStart(anchor, _) | Event::SequenceStart(anchor, _) => {
                if open.len() == DEEPEST {
                    return Err((line, format!("a key may have {DEEPEST} levels")));
                }
                open.push(Open { node: empty, is_table, anchor, key: None });
                continue;
            }
            Event::MappingEnd | Event::SequenceEnd => {
                let Open { node, anchor, .. } =
                    open.pop().expect("the parser pairs starts and ends");
                (node, anchor)
            }
            Event::Scalar(mut text, style, anchor, _) => {
                match style {
                    TScalarStyle::Plain if ["~", "null"].contains(&&*text) => text.clear(),
                    // Even a block of one line is a file.
                    TScalarStyle::Literal => text.push('\n'),
                    _ => {}
                }
                let is_quoted =
                    matches!(style, TScalarStyle::SingleQuoted | TScalarStyle::DoubleQuoted);
                (Node { text, is_quoted, ..empty }, anchor)
            }
            Event::Alias(anchor) => (anchors.get(&anchor).cloned().unwrap_or(empty), 0),
            _ => continue,
        };

        if is_alias || anchor > 0 {
            copied += node
                .walk()
                .iter()
                .map(|it| size_of::<Node>() + it.key.len() + it.text.len())
                .sum::<usize>();
            if copied > MOST_GROWTH * text.len() {
                return Err((
                    line,
                    "its aliases make this file too large: write them out".to_owned(),
                ));
            }
            anchors.insert(anchor, node.clone());
        }
        match open.last_mut() {
            Some(parent) => parent.add(node),
            None => documents.push(node),
        }
    }
}
