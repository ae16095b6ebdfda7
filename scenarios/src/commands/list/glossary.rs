//! `synod list glossary`: the whole table of words, of which `synod explain` shows one.

use serde_json::json;

use crate::arguments::Format;
use crate::base::error::Error;
use crate::base::glossary::{self, KINDS, Meaning};
use crate::base::terminal::{Terminal, wrapped};
use crate::commands::screen::WIDTH;

pub(super) fn list(format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    if format == Format::Json {
        let row = |Meaning { word, kind, of, definition }: &Meaning| json!({ "word": word, "kind": kind, "of": of, "definition": definition });
        let rows = Vec::from_iter(glossary::all().iter().map(row));
        return terminal
            .document(&json!({ "schema": "synod.list/1", "glossary": rows }))
            .map(|()| 0);
    }

    let mut lines = Vec::new();
    for (kind, title) in KINDS {
        let meanings = glossary::all().iter().filter(|it| it.kind == kind);
        if format == Format::Markdown {
            // In Markdown, `<` would begin a tag.
            let row = |it: &Meaning| vec![it.word.to_owned(), it.sentence().replace('<', "&lt;")];
            lines.extend([format!("## {title}"), String::new()]);
            lines.extend(super::table(&["word", "meaning"], meanings.map(row).collect(), &[0]));
        } else {
            lines.push(title.to_owned());
            let line = |it: &Meaning| format!("  {}: {}", it.word, it.sentence());
            lines.extend(meanings.flat_map(|it| wrapped(&line(it), "      ", WIDTH)));
            lines.push(String::new());
        }
    }
    lines.iter().try_for_each(|line| terminal.exact(line)).map(|()| 0)
}
