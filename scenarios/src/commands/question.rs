//! Saved questions: a review or a comparison of coordinators as a short file, which follows its inputs.
//!
//! Its own command reopens such a file as the words in it. To every other command it is the scenario that these words
//! stand for.

use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::arguments::OverArgs;
use crate::base::edit::Origin;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::base::text_file;
use crate::load::catalog::is_question;
use crate::load::program::seen_from;
use crate::load::system_file::AND;

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    format: Option<i64>,
    question: Question,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Question {
    /// The command.
    pub(crate) kind: String,
    /// The words that name files, such as `team=team.toml`. Their paths are relative to the question.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    files: Vec<String>,
    #[serde(default)]
    arguments: Vec<String>,
}

/// A word with each of its paths changed; `None` if `change` refuses one.
fn with_paths(word: &str, change: impl Fn(&str) -> Option<String>) -> Option<String> {
    let (key, paths) = word.split_at(word.rfind('=').map_or(0, |at| at + 1));
    let changed: Option<Vec<String>> =
        paths.split(',').map(|path| change(path.trim_matches('"'))).collect();
    Some(format!("{key}{}", changed?.join(",")))
}

/// Writes the plain words and the flags of `laid`, and the further words.
pub(super) fn save(
    file: &Path,
    kind: &str,
    laid: &OverArgs,
    further: impl Iterator<Item = String>,
    terminal: &Terminal,
) -> Result<(), Error> {
    let flags =
        laid.set.iter().filter(|it| it.origin == Origin::Flag).map(|it| format!("--set={it}"));
    let profile = laid.profile.iter().map(|name| format!("--profile={name}"));
    let words = laid.typed.iter().flat_map(|word| word.split(AND).map(str::to_owned));

    let mut question = Question { kind: kind.to_owned(), files: Vec::new(), arguments: Vec::new() };
    for word in words.chain(flags).chain(profile) {
        match with_paths(&word, |path| Path::new(path).is_file().then(|| seen_from(file, path))) {
            Some(word) => question.files.push(word),
            None => question.arguments.push(word),
        }
    }
    question.arguments.extend(further);

    let text = toml::to_string_pretty(&File { format: Some(text_file::FORMAT.into()), question })
        .map_err(|it| Error::Internal(it.to_string()))?;
    super::save::write_new(file, &text, terminal)
}

impl Question {
    /// `None` if the file is anything else.
    pub(crate) fn read(file: &Path) -> Result<Option<Self>, Error> {
        let is_scenario = file.is_file() && file.extension().is_some_and(|it| it == "toml");
        let text = is_scenario.then(|| text_file::read(file).ok()).flatten();
        let Some(text) = text.filter(|text| is_question(text)) else { return Ok(None) };

        let invalid = |reason: &str| Error::Invalid(format!("error: {}: {reason}", file.display()));
        let File { format, question } =
            toml::from_str(&text).map_err(|it| invalid(it.to_string().trim_end()))?;
        if let Some(reason) = format.and_then(crate::load::draft::file::unknown_format) {
            return Err(invalid(&reason));
        }
        if !["compare", "review"].contains(&question.kind.as_str()) {
            return Err(invalid(&format!(
                "the kind of a question is \"compare\" or \"review\", and not {:?}",
                question.kind
            )));
        }
        crate::base::overwrite::note_input(file);
        Ok(Some(question))
    }

    /// Its command and its words, if it is in this file.
    pub(crate) fn words(&self, file: &Path) -> Vec<String> {
        let folder = file.parent().unwrap_or(Path::new(""));
        let beside = |path: &str| Some(folder.join(path).to_string_lossy().into_owned());
        let files = self.files.iter().filter_map(|word| with_paths(word, beside));

        // A job or a system comes before its files.
        let names =
            self.arguments.iter().take_while(|word| !word.contains(['=', '<', '>'])).count();
        let (names, others) = self.arguments.split_at(names);
        [self.kind.clone()]
            .into_iter()
            .chain(names.to_vec())
            .chain(files)
            .chain(others.to_vec())
            .collect()
    }
}
