//! The assertions of the Antithesis SDKs, which write them as lines of JSON to a file that a variable names.
//!
//! The format is that of <https://antithesis.com/docs/reference/sdk/fallback/>.

use std::collections::BTreeMap;

use records::secrets::masked;
use serde::Deserialize;
use serde_json::Value as Json;
use sim_core::checker::{Checker, Witness};
use sim_core::history::Entry;
use sim_core::machine::Evidence;

use crate::Program;
use crate::invariant::{Invariant, note};
use crate::problem::{Asked, Note};

pub(super) const ASSERTIONS: &str = "assertions";

/// The file is no part of the disk, so no crash loses a line.
const DIRECTORY: &str = "/run/antithesis";
pub(crate) const FILE: &str = "/run/antithesis/sdk.jsonl";

/// The SDK for Go always reports this as false if it was built without cgo, which only the platform needs.
const OF_CGO: &str = "Go application under test compiled with CGO enabled";

/// So much of a message, of its details or of an event is quoted.
const QUOTED: usize = 400;

const NO_CATALOGUE: &str = "Some assertions were not declared before they ran. Without a catalogue, Synod cannot know of \
those that were never reached.";

pub(super) fn with_output(program: Program) -> Program {
    program
        .directory(DIRECTORY)
        .env("ANTITHESIS_SDK_LOCAL_OUTPUT", FILE)
        .env("ANTITHESIS_OUTPUT_DIR", DIRECTORY)
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Kind {
    Always,
    Sometimes,
    Reachability,
}

#[derive(Deserialize)]
struct Report {
    assert_type: Kind,
    message: String,
    /// False for a declaration.
    hit: bool,
    must_hit: bool,
    condition: bool,
    #[serde(default)]
    location: Json,
    #[serde(default)]
    details: Json,
}

struct Assertion {
    kind: Kind,
    must_hit: bool,
    is_declared: bool,
    is_hit: bool,
    was_true: bool,
}

/// What a line of the file means.
#[derive(PartialEq, Debug)]
pub(crate) enum Line {
    /// The message of an assertion that is violated, and the rest of a witness.
    Violation(String, String),
    /// The program says that the cluster is ready.
    Ready,
    /// Words for a story.
    Event(String),
    Nothing,
}

/// Those of one run, by their messages.
#[derive(Default)]
pub(crate) struct Assertions {
    all: BTreeMap<String, Assertion>,
    has_sdk: bool,
    /// The first host that was ready only after the start-up, in words.
    pub(crate) late: Option<String>,
}

fn plain(text: &str) -> String {
    text.chars().take(QUOTED).map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}

impl Assertions {
    /// # Errors
    /// Why the line cannot be read. It might have been a violation.
    pub(crate) fn read(&mut self, line: &str) -> Result<Line, String> {
        let wrong = |error| {
            format!(
                "wrote {} to {FILE}, which is no line of an Antithesis SDK: {error}",
                plain(line)
            )
        };
        let mut fields: BTreeMap<String, Json> = super::json::read(line).map_err(wrong)?;
        self.has_sdk = true;

        let Some(report) = fields.remove("antithesis_assert") else {
            return Ok(match fields.keys().next() {
                Some(key) if key == "antithesis_setup" => Line::Ready,
                Some(key) if !key.starts_with("antithesis_") => {
                    Line::Event(format!("reports {}", plain(line)))
                }
                _ => Line::Nothing,
            });
        };
        let report: Report = serde_json::from_value(report).map_err(wrong)?;
        Ok(if report.message == OF_CGO { Line::Nothing } else { self.add(&report) })
    }

    fn add(&mut self, report: &Report) -> Line {
        let Report { assert_type: kind, hit, must_hit, condition, .. } = *report;
        let new = Assertion { kind, must_hit, is_declared: false, is_hit: false, was_true: false };
        let known = self.all.entry(plain(&report.message)).or_insert(new);
        known.is_declared |= !hit;
        known.is_hit |= hit;
        known.was_true |= hit && condition;

        let mut rest = match kind {
            Kind::Always if hit && !condition => "is false",
            Kind::Reachability if hit && !must_hit => "was reached",
            _ => return Line::Nothing,
        }
        .to_owned();
        if let Some(file) = report.location["file"].as_str().filter(|file| !file.is_empty()) {
            let name = file.rsplit('/').next().unwrap_or(file);
            rest += &format!(" at {}:{}", plain(name), report.location["begin_line"]);
        }
        if report.details.as_object().is_some_and(|details| !details.is_empty()) {
            rest += &format!(", with {}", plain(&report.details.to_string()));
        }
        Line::Violation(plain(&report.message), rest)
    }

    pub(super) fn add_to(&self, evidence: &mut Evidence) {
        for (message, known) in &self.all {
            let (is_reached, missed) = match known.kind {
                Kind::Sometimes => (known.was_true, "was never true"),
                _ => (known.is_hit || !known.must_hit, "was never reached"),
            };
            let name = format!("assertion {message:?}");
            if known.is_hit && is_reached {
                evidence.steps.insert(format!("reaches the {}", masked(&name)), 1);
            }
            evidence.goal(name.clone(), is_reached, format!("the {name} {missed}"));
        }

        let is_declared = |known: &Assertion| known.is_declared;
        if self.has_sdk && (self.all.is_empty() || !self.all.values().all(is_declared)) {
            evidence.notes.insert(NO_CATALOGUE.to_owned());
        }
        if let Some(late) = &self.late {
            evidence.doubt(
                "the cluster was ready only after `start_up`",
                late.clone(),
                "Raise `start_up`",
            );
        }
    }
}

struct NoViolation;

impl Checker<Asked, Note> for NoViolation {
    fn observe(&mut self, entry: &Entry<Asked, Note>) -> Option<Witness> {
        if let Note::Assertion(witness) = note(entry)? { Some(witness.clone()) } else { None }
    }

    fn is_tested_by(&self, _: &Entry<Asked, Note>) -> bool {
        crate::System::current().run().assertions.all.values().any(|known| known.is_hit)
    }
}

pub(super) fn invariant() -> Invariant {
    Invariant::new(ASSERTIONS, || Box::new(NoViolation))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;
    use sim_core::machine::Evidence;

    use super::{Assertions, Line};

    proptest! {
        #![proptest_config(ProptestConfig { cases: 128, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn each_report_means_what_the_sdks_say(kind in "always|sometimes|reachability", [hit, must_hit, condition]: [bool; 3], message in "(?s).{0,9}") {
            let report = json!({ "assert_type": kind, "hit": hit, "must_hit": must_hit, "condition": condition, "message": message });
            let (mut assertions, mut evidence) = (Assertions::default(), Evidence::default());
            let line = assertions.read(&json!({ "antithesis_assert": report }).to_string()).unwrap();
            assertions.add_to(&mut evidence);

            let is_violated = hit && (kind == "always" && !condition || kind == "reachability" && !must_hit);
            prop_assert_eq!(line != Line::Nothing, is_violated);
            let is_missed = if kind == "sometimes" { !hit || !condition } else { must_hit && !hit };
            prop_assert_eq!(evidence.goals.values().any(|goal| !goal.is_reached), is_missed);
            prop_assert_eq!(evidence.notes.is_empty(), !hit);
        }

        #[test]
        fn a_cut_line_is_an_error(end in 0..40_usize) {
            let line = r#"{"antithesis_assert":{"assert_type":"always"}}"#;
            prop_assert!(Assertions::default().read(&line[..end]).is_err());
            prop_assert!(Assertions::default().read(line).is_err());
        }
    }
}
