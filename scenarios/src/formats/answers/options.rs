//! The keys beside `file` in `workload.answers`.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::base::diagnostic::quoted;

/// Those of the keys that take a list.
pub(crate) const LISTS: [&str; 4] = ["file", "agents", "failed", "right"];

/// The value of `sample` or `question` that numbers rows in their order.
pub(super) const IN_ORDER: &str = "order";

/// The value of `correct` or `error` that says that there is no such column.
pub(super) const NO_COLUMN: &str = "none";

/// The key of `only` that chooses a filter of lm-evaluation-harness, which older files have no column for.
pub(super) const FILTER: &str = "filter";

/// How files of answers are read. Columns are named by their headings, and fields of JSON by paths with dots.
#[derive(Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Options {
    /// The list of rows in a document of JSON that has several.
    pub(super) rows: Option<String>,
    /// One column, or several with commas between them.
    pub(super) question: Option<String>,
    pub(super) agent: Option<String>,
    pub(super) answer: Option<String>,
    pub(super) truth: Option<String>,
    /// The column that numbers the samples of one agent.
    pub(super) sample: Option<String>,
    /// The column with a scorer's verdict on the answer; `none` if answers are only compared with the truth.
    pub(super) correct: Option<String>,
    /// The values of that column that mean a right answer, if its verdicts are words.
    pub(super) right: Vec<String>,
    /// The column that is not empty where a call failed; `none` if no column says that.
    pub(super) error: Option<String>,
    pub(super) seconds: Option<String>,
    pub(super) tokens: Option<String>,
    pub(super) cost: Option<String>,
    /// The columns that each hold the answers of one agent; `*` matches any part of a name.
    pub(super) agents: Vec<String>,
    /// The values that a row must have, by column.
    pub(super) only: BTreeMap<String, String>,
    /// The mark after which a longer text states its answer.
    pub(super) after: Option<String>,
    /// The answers that stand for a failed call.
    pub(super) failed: Option<Vec<String>>,
    pub(super) unscored: Option<Unscored>,
    /// What becomes of a question for which some agent has no row.
    pub(super) missing: Option<Unscored>,
    pub(super) compare: Comparison,
}

impl Options {
    /// The names of single columns among the options.
    pub(super) fn columns(&self) -> impl Iterator<Item = &String> {
        let Self { question, agent, answer, truth, correct, seconds, tokens, cost, .. } = self;
        let question = question.iter().filter(|name| !name.contains(',') && *name != IN_ORDER);
        let sample = self.sample.iter().filter(|name| *name != IN_ORDER);
        let of_calls = [correct, seconds, tokens, cost].into_iter().flatten().chain(&self.agents);
        let of_calls = of_calls.filter(|name| !name.contains('*') && *name != NO_COLUMN);
        let roles = question.chain([agent, answer, truth].into_iter().flatten());
        roles.chain(sample).chain(of_calls).chain(self.only.keys().filter(|name| *name != FILTER))
    }
}

/// When two answers are equal.
#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Comparison {
    /// Numbers by their exact value, and text after case folding, width folding and NFC.
    #[default]
    Value,
    /// After case folding alone.
    Text,
    /// By value, without surrounding punctuation, markup and currency signs.
    Loose,
}

/// What becomes of a sample that a harness did not score.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Unscored {
    /// Its row is left out, as in the accuracy of the harness.
    Skip,
    /// It is a failed call.
    Failed,
}

/// An option as a word that a shell takes unchanged.
pub(super) fn word(key: &str, value: &str) -> String {
    quoted(&format!("answers.{key}={value}"))
}
