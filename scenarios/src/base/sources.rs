//! Source texts of settings, and the position of each setting in them.
//!
//! A setting knows its place by a number (`sim_core::settings`). Here are the places behind the
//! numbers, so that an error found by any layer points at the very characters that somebody typed:
//! in a file, in a profile, or after `--set`.

use std::ops::Range;

use sim_core::settings::{Origin, Settings, Value};

use crate::base::edit::{Edit, Quote};

/// A text that settings came from.
#[derive(Clone, Debug)]
pub struct Source {
    /// What people know it by: a path, `--set`, `--over`.
    pub name: String,
    /// The text.
    pub text: String,
}

/// Where something was written.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    source: usize,
    span: Range<usize>,
    profile: Option<String>,
}

/// All texts that settings came from, and every place in them that a setting came from.
#[derive(Clone, Debug, Default)]
pub struct Sources {
    texts: Vec<Source>,
    places: Vec<Place>,
    /// The texts that are edits, by their numbers.
    edits: Vec<(usize, Edit)>,
    /// The plain words of the command.
    pub(crate) line: Option<String>,
    /// What data files had that was not used.
    pub(crate) notes: Vec<String>,
    /// The path and the place of each value that a server's files leave open, and why.
    pub(crate) open_values: Vec<(String, Origin, String)>,
    /// Whether recorded answers get a row for each rule even if they are those of one agent.
    pub(crate) has_rows_for_one_agent: bool,
}

impl Sources {
    /// Takes a text in.
    pub fn add(&mut self, name: impl Into<String>, text: impl Into<String>) -> usize {
        self.texts.push(Source { name: name.into(), text: text.into() });
        self.texts.len() - 1
    }

    /// The same for the text of an edit, under the name of its flag.
    pub(crate) fn add_edit(&mut self, flag: &str, edit: &Edit) -> usize {
        self.edits.push((self.texts.len(), edit.clone()));
        self.add(flag, edit.to_string())
    }

    /// The plain words behind a place, if there are any. The name of a protocol stands for a scenario, too.
    pub(crate) fn quote(&self, origin: Origin) -> Option<Quote<'_>> {
        let place = self.places.get((origin.0 as usize).checked_sub(1)?)?;
        let line = self.line.as_deref()?;
        match self.edits.iter().find(|(source, _)| *source == place.source) {
            Some((_, edit)) => edit.quote(line, place.span.clone()),
            None => {
                self.texts[place.source].name.starts_with("protocol:").then(|| Quote::whole(line))
            }
        }
    }

    /// The text to which [`Sources::add`] gave this number.
    pub(crate) fn get(&self, source: usize) -> Option<&Source> {
        self.texts.get(source)
    }

    /// The number of a place in a text.
    pub fn place(&mut self, source: usize, span: Range<usize>) -> Origin {
        self.places.push(Place { source, span, profile: None });
        Origin(self.places.len() as u32)
    }

    /// The same place under a number that is higher than all so far.
    pub(crate) fn again(&mut self, origin: Origin) -> Origin {
        let Some(at) = (origin.0 as usize).checked_sub(1) else { return origin };
        self.places.push(self.places[at].clone());
        Origin(self.places.len() as u32)
    }

    /// The text and the place in it; `None` for what nobody wrote.
    pub fn find(&self, origin: Origin) -> Option<(&Source, Range<usize>)> {
        let place = self.places.get((origin.0 as usize).checked_sub(1)?)?;
        Some((&self.texts[place.source], place.span.clone()))
    }

    /// Where it comes from, in a few words: `raft.toml:14`, `--set`, `default`.
    pub fn describe(&self, origin: Origin) -> String {
        let Some((source, span)) = self.find(origin) else {
            return "default".to_owned();
        };
        if source.name.starts_with("--") {
            return source.name.clone();
        }
        let place = format!("{}:{}", source.name, line_of(&source.text, span.start));
        match &self.places[origin.0 as usize - 1].profile {
            Some(profile) => format!("profile {profile} ({place})"),
            None => place,
        }
    }

    /// The line that it was written on, from 1; 0 for what nobody wrote.
    pub fn line(&self, origin: Origin) -> usize {
        self.find(origin).map_or(0, |(source, span)| line_of(&source.text, span.start))
    }

    /// A text, by the number that [`Sources::add`] gave it.
    pub fn text(&self, source: usize) -> &str {
        &self.texts[source].text
    }

    /// Marks everything below as coming from a profile.
    pub fn stamp(&mut self, settings: &mut Settings, profile: &str) {
        let mut stamped = |origin: &mut Origin| {
            if let Some(place) =
                (origin.0 as usize).checked_sub(1).map(|at| self.places[at].clone())
            {
                self.places.push(Place { profile: Some(profile.to_owned()), ..place });
                *origin = Origin(self.places.len() as u32);
            }
        };
        stamped(&mut settings.origin);
        match &mut settings.value {
            Value::List(items) => items.iter_mut().for_each(|item| self.stamp(item, profile)),
            Value::Table(fields) => {
                for field in fields.values_mut() {
                    self.stamp(&mut field.settings, profile);
                    let mut key = Settings { value: Value::Bool(false), origin: field.key };
                    self.stamp(&mut key, profile);
                    field.key = key.origin;
                }
            }
            _ => {}
        }
    }
}

fn line_of(text: &str, offset: usize) -> usize {
    1 + text.as_bytes()[..offset.min(text.len())].iter().filter(|byte| **byte == b'\n').count()
}
