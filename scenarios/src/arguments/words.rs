//! Enumerated values of command-line arguments.

use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use sim_core::trace::StepKind;

/// How results are written.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Format {
    /// Plain text.
    Human,
    /// One JSON document.
    Json,
    /// Markdown; for `sweep`, `merge`, `test`, `compare` and `list`.
    Markdown,
}

/// When to use colours.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Color {
    /// If the terminal supports colours.
    Auto,
    /// Always.
    Always,
    /// Never.
    Never,
}

/// The formats that a trace can be written in.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Export {
    /// One line of text per step.
    Text,
    /// One JSON object per line.
    Ndjson,
    /// Mermaid sequence diagram with at most 500 arrows.
    Mermaid,
    /// Log with vector clocks for `ShiViz`; the first line is the parser expression to enter there.
    Shiviz,
    /// Chrome's trace-event JSON, for ui.perfetto.dev.
    Perfetto,
    /// Injected faults with their actual times and targets, as `[[fault]]` entries.
    Schedule,
    /// Operations on keys as Jepsen's EDN, for Knossos and `synod check`.
    Edn,
    /// Operations on keys as transactions, for Elle.
    Elle,
    /// Operations on keys as one JSON object per event.
    History,
}

/// The kinds of step, as values of an option.
pub(crate) fn step_kinds() -> impl TypedValueParser<Value = StepKind> {
    let values = StepKind::ALL.iter().map(|(_, word, help)| PossibleValue::new(*word).help(*help));
    PossibleValuesParser::new(values).map(|chosen| {
        let kind = StepKind::ALL.iter().find(|(_, word, _)| *word == chosen);
        kind.expect("one of the possible values").0
    })
}

/// What can be listed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub(crate) enum Topic {
    /// Protocols and the problems that they solve.
    Protocols,
    /// Built-in scenarios.
    Scenarios,
    /// Kinds of fault.
    Faults,
    /// Keys of a `[[fault]]` entry.
    FaultKeys,
    /// Named fault schedules.
    Profiles,
    /// Topologies of partial partitions.
    Shapes,
    /// Voting rules.
    Rules,
    /// Metrics of a run.
    Metrics,
    /// Strategies of the Byzantine adversary.
    Adversaries,
    /// Marks: rare protocol states that runs should cover.
    Marks,
    /// Keys of each protocol and workload.
    Keys,
    /// Planted bugs, and the properties that detect them.
    Bugs,
    /// Charts, and the tables and columns that they use.
    Charts,
}

/// A topic of `list`. The released [`Topic`] cannot get another.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Listing {
    Topic(Topic),
    Agents,
    Glossary,
}

impl ValueEnum for Listing {
    fn value_variants<'a>() -> &'a [Self] {
        let topics = Topic::value_variants().iter().copied().map(Self::Topic);
        Vec::from_iter(topics.chain([Self::Agents, Self::Glossary])).leak()
    }

    fn to_possible_value(&self) -> Option<PossibleValue> {
        match self {
            Self::Topic(topic) => topic.to_possible_value(),
            Self::Agents => {
                Some(PossibleValue::new("agents").help("Coordinators, by what a team needs"))
            }
            Self::Glossary => Some(PossibleValue::new("glossary").help("Words and their meanings")),
        }
    }
}
