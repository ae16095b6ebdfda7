//! Tables with a link in each row.

use std::collections::{BTreeMap, BTreeSet};

use csv::StringRecord;

use super::graph::{Element, Field, Graph};
use crate::base::diagnostic::nearest;
use crate::formats::input::{Format, Input, words};
use crate::formats::sheet::Wrong;

pub(super) const FORMAT: Format<Graph, ()> = Format { name: "CSV", recognises: |_| true, read };

fn read(input: &Input<'_>, (): &()) -> Result<Graph, Wrong> {
    input.at_most(2 * super::graph::MOST[1])?;
    let ends = |row: &StringRecord| {
        let find = |wanted| row.iter().position(|cell| Field::of(cell) == Some(wanted));
        Some([find(Field::From)?, find(Field::To)?])
    };
    let sheet = input.sheet(|names, _| ends(names).is_some())?;
    let Some((ends, sheet)) = sheet.and_then(|sheet| Some((ends(&sheet.names)?, sheet))) else {
        return Err((
            1,
            "there are no columns `from` and `to`, and this is neither GraphML nor GML".into(),
        ));
    };
    for name in sheet.names.iter().filter(|name| Field::of(name).is_none()) {
        if let Some(near) = words(name).first().and_then(|stem| nearest(stem, &["bandwidth"])) {
            return Err((sheet.line(), format!("unknown column `{name}`; did you mean `{near}`?")));
        }
    }
    // The source comes first among the places, wherever its column stands.
    let mut columns: Vec<(usize, &str)> = sheet.names.iter().enumerate().collect();
    columns.sort_by_key(|(at, _)| *at != ends[0]);
    let mut graph = Graph { is_table: true, ..Graph::default() };
    let (mut known, mut spellings) = (BTreeSet::new(), BTreeMap::new());
    for (line, row) in &sheet.rows {
        let mut fields = Vec::new();
        for &(at, name) in &columns {
            let cell = row.get(at).unwrap_or_default();
            let number = cell.trim_end_matches(|c: char| {
                c.is_alphabetic() || c.is_whitespace() || "/%".contains(c)
            });
            let value = match sheet.plain(number) {
                _ if ends.contains(&at) => cell.to_lowercase(),
                Some(plain) => plain + &cell[number.len()..],
                None => cell.to_owned(),
            };
            if ends.contains(&at) && known.insert(value.clone()) {
                let bare = value.trim_matches(|c: char| c.is_ascii_punctuation()).to_owned();
                if cell.is_empty() {
                    return Err((*line, format!("column `{name}` is empty")));
                }
                if let Some(other) = spellings.insert(bare, cell) {
                    return Err((
                        *line,
                        format!("`{cell}` would be another place than `{other}`; spell both alike"),
                    ));
                }
                graph.node(Element {
                    line: *line,
                    fields: vec![("id".into(), value.clone()), ("label".into(), cell.into())],
                })?;
            }
            fields.push((name.to_owned(), value));
        }
        graph.edge(Element { line: *line, fields })?;
    }
    Ok(graph)
}
