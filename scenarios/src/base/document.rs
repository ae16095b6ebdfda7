//! TOML text as a tree of settings, each of which knows the file, line and column it came from.
//!
//! The typed reading is the kernel's (`sim_core::settings`); trees are laid over each other here, and
//! a value is put where a path leads.

use std::collections::BTreeMap;
use std::ops::Range;

use serde::de::DeserializeOwned;
use sim_core::settings::{Field, Origin, Settings, Value};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::base::diagnostic::Diagnostic;
use crate::base::sources::Sources;

impl Sources {
    /// Reads a TOML document.
    ///
    /// # Errors
    /// Every mistake that the parser can tell apart.
    pub fn parse(&mut self, source: usize) -> Result<Settings, Vec<Diagnostic>> {
        let text = self.text(source).to_owned();
        let (table, errors) = DeTable::parse_recoverable(&text);
        if !errors.is_empty() {
            let mistakes = errors.into_iter().take(MISTAKES_SHOWN).map(|error| {
                let span = error.span().unwrap_or(0..0);
                let before = text.get(..span.start).unwrap_or_default();
                let line = text[before.rfind('\n').map_or(0, |it| it + 1)..]
                    .lines()
                    .next()
                    .unwrap_or_default();
                // Word processors and web pages put these in place of plain spaces and quotes.
                let odd = line
                    .chars()
                    .find(|c| !c.is_ascii() && c.is_whitespace() || "\u{200b}“”„".contains(*c));
                let error = Diagnostic::new("E0101", "invalid TOML", self.place(source, span))
                    .label(error.message());
                odd.iter().fold(error, |error, odd| {
                    let plain = if "“”„".contains(*odd) { "quote" } else { "space" };
                    error.note(format!(
                        "this line has U+{:04X}, which looks like a {plain}; type a plain one",
                        u32::from(*odd)
                    ))
                })
            });
            return Err(mistakes.collect());
        }
        let mut mistakes = Vec::new();
        let root = Spanned::new(0..0, DeValue::Table(table.into_inner()));
        let settings = self.settings(source, 0, &root, &mut mistakes);
        if mistakes.is_empty() { Ok(settings) } else { Err(mistakes) }
    }

    /// Reads one value that starts at `offset` of a text: TOML if it is, plain text if it is not,
    /// because nobody wants to quote for the shell and for TOML at once.
    ///
    /// # Errors
    /// That it holds what no setting takes, such as a date.
    pub(crate) fn parse_value(
        &mut self,
        source: usize,
        span: Range<usize>,
    ) -> Result<Settings, Vec<Diagnostic>> {
        let text = self.text(source)[span.clone()].to_owned();
        let trimmed = text.trim();
        let start = span.start + (text.len() - text.trim_start().len());
        let Ok(value) = DeValue::parse(trimmed) else {
            let origin = self.place(source, start..start + trimmed.len());
            return Ok(Settings { value: Value::Text(trimmed.to_owned()), origin });
        };
        let mut mistakes = Vec::new();
        let settings = self.settings(source, start, &value, &mut mistakes);
        if mistakes.is_empty() { Ok(settings) } else { Err(mistakes) }
    }

    fn settings(
        &mut self,
        source: usize,
        offset: usize,
        written: &Spanned<DeValue<'_>>,
        mistakes: &mut Vec<Diagnostic>,
    ) -> Settings {
        let moved = |span: Range<usize>| span.start + offset..span.end + offset;
        let origin = self.place(source, moved(written.span()));
        let mut refuse = |why: &str| {
            mistakes.push(Diagnostic::new("E0102", "unsupported value", origin).label(why));
            Value::Bool(false)
        };
        let value = match written.get_ref() {
            DeValue::String(text) => Value::Text(text.to_string()),
            DeValue::Boolean(value) => Value::Bool(*value),
            DeValue::Integer(number) => {
                match i64::from_str_radix(number.as_str(), number.radix()) {
                    Ok(number) => Value::Integer(number),
                    Err(_) => refuse("a whole number must lie between -2^63 and 2^63 - 1"),
                }
            }
            DeValue::Float(number) => match number.as_str().parse::<f64>() {
                Ok(number) if number.is_finite() => Value::Float(number),
                _ => refuse("a number must be finite"),
            },
            DeValue::Datetime(_) => refuse(
                "dates are not supported; write a time from the start of the run, e.g. \"3s\"",
            ),
            DeValue::Array(items) => Value::List(
                items.iter().map(|item| self.settings(source, offset, item, mistakes)).collect(),
            ),
            DeValue::Table(table) => {
                let mut fields = BTreeMap::new();
                for (key, item) in table.iter() {
                    let place = self.place(source, moved(key.span()));
                    let settings = self.settings(source, offset, item, mistakes);
                    fields.insert(key.get_ref().to_string(), Field { key: place, settings });
                }
                Value::Table(fields)
            }
        };
        Settings { value, origin }
    }
}

/// The parser recovers and goes on; past a few mistakes the rest are usually echoes of the first.
const MISTAKES_SHOWN: usize = 5;

/// Lays `over` on `base`: tables are merged, anything else is replaced, lists too.
pub(crate) fn merge(base: Settings, over: Settings) -> Settings {
    let origin = over.origin;
    let (Value::Table(mut fields), Value::Table(news)) = (base.value, over.value.clone()) else {
        return over;
    };
    for (key, new) in news {
        let merged = match fields.remove(&key) {
            Some(old) => Field { key: new.key, settings: merge(old.settings, new.settings) },
            None => new,
        };
        fields.insert(key, merged);
    }
    Settings { value: Value::Table(fields), origin }
}

/// The most steps of a path: a table that lies deeper could not be written in a file either.
const MOST_STEPS: usize = 64;

/// Puts `value` at `path` (`network.loss`, `fault[0].at`), making the tables on the way; `place` is
/// where the path was written.
///
/// # Errors
/// Says which step of the path leads nowhere.
pub(crate) fn splice(
    root: &mut Settings,
    path: &str,
    place: Origin,
    value: Settings,
) -> Result<(), String> {
    if path.split('.').nth(MOST_STEPS).is_some() {
        return Err(format!("a path has at most {MOST_STEPS} steps"));
    }
    let (step, rest) = path.split_once('.').map_or((path, None), |(step, rest)| (step, Some(rest)));
    let (key, indices) = step.find('[').map_or((step, ""), |at| step.split_at(at));
    if key.is_empty() {
        return Err(format!("`{path}` has an empty step"));
    }
    let Value::Table(fields) = &mut root.value else {
        return Err(format!("`{key}` cannot be set inside a plain value"));
    };
    if rest.is_none() && indices.is_empty() {
        fields.insert(key.to_owned(), Field { key: place, settings: value });
        return Ok(());
    }
    if !indices.is_empty() && !fields.contains_key(key) {
        return Err(format!("there is no list `{key}`"));
    }
    let empty = Field { key: place, settings: table(place, []) };
    let mut target = &mut fields.entry(key.to_owned()).or_insert(empty).settings;
    for index in indices.split(['[', ']']).filter(|part| !part.is_empty()) {
        let Value::List(items) = &mut target.value else {
            return Err(format!("`{key}` is not a list"));
        };
        let count = items.len();
        target = index.parse::<usize>().ok().and_then(|index| items.get_mut(index)).ok_or_else(
            || format!("`{key}` has {count} entries, counted from 0; `{index}` is not one"),
        )?;
    }
    match (rest, &mut target.value) {
        (None, _) => *target = value,
        // Several `[[protocol]]` tables stand for one `[protocol]`.
        (Some(rest), Value::List(items)) if indices.is_empty() && key == "protocol" => {
            for item in items {
                splice(item, rest, place, value.clone())?;
            }
        }
        (Some(rest), _) => splice(target, rest, place, value)?,
    }
    Ok(())
}

/// The text of a setting, if it is one.
pub(crate) fn text_of(settings: &Settings) -> Option<&str> {
    if let Value::Text(text) = &settings.value { Some(text) } else { None }
}

/// A text as a setting.
pub(crate) fn word(text: &str, origin: Origin) -> Settings {
    Settings { value: Value::Text(text.to_owned()), origin }
}

/// A table whose keys were all written at one place.
pub(crate) fn table<const N: usize>(origin: Origin, entries: [(&str, Settings); N]) -> Settings {
    let fields = entries.map(|(key, settings)| (key.to_owned(), Field { key: origin, settings }));
    Settings { value: Value::Table(fields.into()), origin }
}

/// The items of a list; none of anything else.
pub(crate) fn items(settings: &Settings) -> &[Settings] {
    if let Value::List(items) = &settings.value { items } else { &[] }
}

/// The same, to be changed.
pub(crate) fn items_mut(settings: &mut Settings) -> &mut [Settings] {
    if let Value::List(items) = &mut settings.value { items } else { &mut [] }
}

/// An entry of a table, to be changed.
pub(crate) fn entry_mut<'a>(table: &'a mut Settings, key: &str) -> Option<&'a mut Settings> {
    let Value::Table(fields) = &mut table.value else { return None };
    fields.get_mut(key).map(|field| &mut field.settings)
}

/// Takes an entry out of a table.
pub(crate) fn take(table: &mut Settings, key: &str) -> Option<Field> {
    if let Value::Table(fields) = &mut table.value { fields.remove(key) } else { None }
}

/// The setting at a path through tables, to be changed.
pub(crate) fn at_mut<'a>(root: &'a mut Settings, path: &str) -> Option<&'a mut Settings> {
    path.split('.').try_fold(root, entry_mut)
}

/// Takes the setting at a path through tables out of a document.
pub(crate) fn take_at(root: &mut Settings, path: &str) -> Option<Field> {
    match path.rsplit_once('.') {
        Some((table, key)) => take(at_mut(root, table)?, key),
        None => take(root, path),
    }
}

/// The entries below a table that are no tables themselves, each with its path from there.
pub(crate) fn leaves<'a>(prefix: &str, table: &'a Settings) -> Vec<(String, &'a Field)> {
    let Value::Table(fields) = &table.value else { return Vec::new() };
    let mut all = Vec::new();
    for (key, field) in fields {
        let path = if prefix.is_empty() { key.clone() } else { format!("{prefix}.{key}") };
        match field.settings.value {
            Value::Table(_) => all.extend(leaves(&path, &field.settings)),
            _ => all.push((path, field)),
        }
    }
    all
}

/// The items of the list at a path; none if there is no list.
pub(crate) fn items_at<'a>(root: &'a Settings, path: &str) -> &'a [Settings] {
    root.at(path).map(items).unwrap_or_default()
}

/// The value at a path, if there is one of this type. Mistakes are left to the reader of its section.
pub(crate) fn read_at<T: DeserializeOwned>(root: &Settings, path: &str) -> Option<T> {
    root.at(path)?.read().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> (Sources, Settings) {
        let mut sources = Sources::default();
        let source = sources.add("a.toml", text);
        let settings = sources.parse(source).expect("good TOML");
        (sources, settings)
    }

    #[test]
    fn every_value_knows_the_characters_it_was_written_with() {
        let text = "horizon = \"3s\"\n[network]\nloss = \"1%\"\n";
        let (sources, settings) = parse(text);
        let loss = settings.at("network.loss").expect("loss");
        let (source, span) = sources.find(loss.origin).expect("a place");
        assert_eq!(&source.text[span], "\"1%\"");
        assert_eq!(sources.describe(loss.origin), "a.toml:3");
        let key = settings.get("network").and_then(|network| network.field("loss")).expect("key");
        assert_eq!(&text[sources.find(key.key).expect("a place").1], "loss");
    }

    #[test]
    fn merging_goes_into_tables_and_replaces_lists() {
        let (_, base) = parse("a = [1, 2]\n[t]\nx = 1\ny = 2\n");
        let (_, over) = parse("a = [3]\n[t]\ny = 5\n");
        let merged = merge(base, over);
        assert_eq!(merged.at("t.x").map(|s| s.value.clone()), Some(Value::Integer(1)));
        assert_eq!(merged.at("t.y").map(|s| s.value.clone()), Some(Value::Integer(5)));
        assert_eq!(merged.at("a[0]").map(|s| s.value.clone()), Some(Value::Integer(3)));
        assert_eq!(merged.at("a[1]"), None);
    }

    #[test]
    fn splicing_makes_tables_on_the_way_and_refuses_to_go_through_plain_values() {
        let (_, mut root) = parse("[[fault]]\nat = \"1s\"\n[network]\nloss = \"1%\"\n");
        let five = Settings { value: Value::Integer(5), origin: Origin(0) };
        splice(&mut root, "workload.rate", Origin(0), five.clone()).expect("a new table");
        splice(&mut root, "fault[0].at", Origin(0), five.clone()).expect("an entry of a list");
        assert_eq!(root.at("workload.rate"), Some(&five));
        assert_eq!(root.at("fault[0].at"), Some(&five));
        assert!(splice(&mut root, "network.loss.x", Origin(0), five.clone()).is_err());
        assert!(
            splice(&mut root, "fault[3].at", Origin(0), five.clone())
                .unwrap_err()
                .contains("1 entries")
        );
        assert!(splice(&mut root, "disk[0]", Origin(0), five.clone()).is_err());
        assert!(splice(&mut root, "", Origin(0), five.clone()).is_err());
        // A path is text: no parser of TOML bounds it.
        let endless = "a.".repeat(2_000_000) + "a";
        let refused = splice(&mut root, &endless, Origin(0), five).expect_err("too deep");
        assert!(refused.contains("at most 64 steps"), "{refused}");
    }

    #[test]
    fn a_value_on_the_command_line_needs_no_quotes() {
        let mut sources = Sources::default();
        let source = sources.add("--set", "network.loss=5%");
        let value = sources.parse_value(source, 13..15).expect("a value");
        assert_eq!(value.value, Value::Text("5%".into()));
        assert_eq!(sources.describe(value.origin), "--set");
        let source = sources.add("--set", "protocol.nodes= 7");
        let value = sources.parse_value(source, 15..17).expect("a value");
        assert_eq!(value.value, Value::Integer(7));
        assert_eq!(sources.find(value.origin).expect("a place").1, 16..17);
    }

    #[test]
    fn duplicate_keys_and_infinite_numbers_are_refused() {
        for text in ["a = 1\na = 2\n", "a = nan\n", "a = inf\n", "a = 99999999999999999999\n"] {
            let mut sources = Sources::default();
            let source = sources.add("a.toml", text);
            assert!(sources.parse(source).is_err(), "{text}");
        }
        let mut sources = Sources::default();
        let source = sources.add("deep.toml", format!("a = {}", "[".repeat(100_000)));
        assert!(sources.parse(source).is_err(), "nesting is bounded");
    }
}
