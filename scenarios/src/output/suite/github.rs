//! Suites as GitHub's workflows show them: annotations at the lines of the expectations, and a
//! summary of the job.
//!
//! The syntax, what must be escaped in it, and the limits are those of GitHub's documentation
//! ("Workflow commands for GitHub Actions"): it shows ten errors of a step, and drops a summary of
//! more than 1 MiB whole.

use crate::output::markdown::{escaped, fenced};
use crate::output::outcome::Mark;
use std::fmt::Write as _;
use std::path::{Component, Path, PathBuf};

use super::{Suite, SuiteCase, Worded, Wording};

/// Failures that get an annotation of their own; one more says how many are left.
pub(crate) const MOST_ANNOTATIONS: usize = 9;

/// The size of a summary that GitHub still shows, in bytes.
pub(crate) const LARGEST_SUMMARY: usize = 1 << 20;

/// The annotations: one for each failing case, up to [`MOST_ANNOTATIONS`].
#[cfg(test)]
pub(crate) fn annotations(suites: &[Suite]) -> Vec<String> {
    worded_annotations(suites, &[])
}

pub(crate) fn worded_annotations(suites: &[Suite], wordings: &[Wording]) -> Vec<String> {
    let mut lines = Vec::new();
    for worded in Worded::all(suites, wordings) {
        for (case, mut message) in worded.failing() {
            // A worded message names its point.
            if wordings.is_empty() {
                let _ = write!(message, " ({})", worded.point(case));
            }
            lines.push(annotation(worded.suite, case, message));
        }
    }
    if lines.len() > MOST_ANNOTATIONS {
        let more = lines.split_off(MOST_ANNOTATIONS).len();
        lines.push(format!("::error title=synod::{more} more expectations failed"));
    }
    lines
}

fn annotation(suite: &Suite, case: &SuiteCase, mut message: String) -> String {
    if let Some(witness) = &case.witness {
        let _ = write!(message, "\n{witness}");
    }
    if let Some(repro) = &case.repro {
        let _ = write!(message, "\n{repro}");
    }
    let (file, line) = match &case.place {
        Some(place) => (place.file.as_str(), place.line),
        None => (suite.shown.as_str(), 1),
    };
    // What is built into the program, or came from a pipe, is no file of the repository.
    let place = match file {
        "stdin" => String::new(),
        file if file.starts_with("catalog:") || file.starts_with("--") => String::new(),
        file => {
            let root = std::env::var_os("GITHUB_WORKSPACE").map(PathBuf::from);
            let here = std::env::current_dir().unwrap_or_default();
            let file = from_root(file, root.as_deref(), &here);
            format!("file={},line={line},", property(&file))
        }
    };
    format!("::error {place}title={}::{}", property(&suite.name), data(&message))
}

/// The path of a file from the root of the repository, by which GitHub finds it, whatever folder a step
/// works in.
fn from_root(file: &str, root: Option<&Path>, here: &Path) -> String {
    let plain = |path: &Path| path.components().filter(|part| *part != Component::CurDir).collect();
    let whole: PathBuf = plain(&here.join(file));
    let inside = root.and_then(|root| whole.strip_prefix(root).ok().map(Path::to_owned));
    inside.unwrap_or_else(|| plain(Path::new(file))).to_string_lossy().into_owned()
}

/// Text after the second `::` of a command.
fn data(text: &str) -> String {
    text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A")
}

/// Text as the value of a property of a command.
fn property(text: &str) -> String {
    data(text).replace(':', "%3A").replace(',', "%2C")
}

/// The summary of the job in Markdown, of at most `room` bytes: a row for each scenario, then what
/// failed, then a diagram of the first failure. What does not fit is left out, and that is said.
#[cfg(test)]
pub(crate) fn summary(suites: &[Suite], diagram: Option<&str>, room: usize) -> String {
    worded_summary(suites, &[], diagram, room)
}

pub(crate) fn worded_summary(
    suites: &[Suite],
    wordings: &[Wording],
    diagram: Option<&str>,
    room: usize,
) -> String {
    const CUT: &str = "\n… cut: a summary has at most 1 MiB\n";
    let all = Worded::all(suites, wordings);
    let mut pieces = vec![
        "### synod\n\n| | scenario | points | runs | result |\n|---|---|---|---|---|\n".to_owned(),
    ];
    pieces.extend(all.iter().map(|worded| row(*worded, &worded.suite.name_among(suites))));
    for worded in &all {
        for (case, message) in worded.failing() {
            let Some(repro) = &case.repro else { continue };
            let (name, message) = (cell(&worded.suite.name), cell(&message));
            let witness = match &case.witness {
                Some(story) if story.contains('\n') => format!("\n{}\n", fenced("text", story)),
                Some(line) => format!("\n> {}\n", cell(line)),
                None => String::new(),
            };
            let repro = fenced("console", &format!("$ {repro}"));
            pieces.push(format!("\n**{name}**: {message}\n{witness}\n{repro}\n"));
        }
    }
    pieces.extend(diagram.map(|diagram| {
        format!("\nEvents that led to the first failure:\n\n```mermaid\n{diagram}```\n")
    }));
    let mut text = String::new();
    for piece in pieces {
        if text.len() + piece.len() + CUT.len() > room {
            if text.len() + CUT.len() <= room {
                text += CUT;
            }
            break;
        }
        text += &piece;
    }
    text
}

/// A text of any number of lines within one line of Markdown.
fn cell(text: &str) -> String {
    Vec::from_iter(text.lines().map(escaped)).join("<br>")
}

fn row(worded: Worded<'_>, name: &str) -> String {
    let lines: Vec<String> = match worded.summary() {
        Some(summary) => {
            let caveats = summary.caveats.iter().map(ToString::to_string);
            [summary.answer()].into_iter().chain(caveats).collect()
        }
        None => worded.failing().map(|(_, message)| message).collect(),
    };
    let lines: Vec<String> = lines.iter().take(MOST_ANNOTATIONS).map(|line| cell(line)).collect();
    let mark = match worded.mark() {
        Mark::Pass => "✅",
        Mark::Fail => "❌",
        Mark::Caveat => "⚠️",
        Mark::Permitted => "⚪",
        _ => "❔",
    };
    let Suite { points, runs, .. } = worded.suite;
    format!("| {mark} | {} | {points} | {runs} | {} |\n", cell(name), lines.join("<br>"))
}

#[cfg(test)]
mod tests {
    use super::super::Place;
    use super::*;
    use crate::findings::evaluate::Answer;

    fn suite(name: &str, failures: usize) -> Suite {
        let case = |number: usize| SuiteCase {
            claim: format!("claim {number}"),
            point: (0, "p0 voting a=1%".to_owned()),
            answer: Answer::Broken(10),
            found: "2 of 5".to_owned(),
            place: Some(Place { file: "a,b:c.toml".to_owned(), line: 7 }),
            seeds: vec![3],
            witness: None,
            repro: Some("synod trace a --seed 3".to_owned()),
        };
        Suite {
            name: name.to_owned(),
            shown: "a,b:c.toml".to_owned(),
            text: String::new(),
            points: 1,
            seeds: "0..5".to_owned(),
            runs: 5,
            least_runs: 5,
            failures: 0,
            seconds: 0.0,
            code: if failures > 0 { 10 } else { 0 },
            cases: (0..failures).map(case).collect(),
        }
    }

    #[test]
    fn an_annotation_is_escaped_as_github_reads_it() {
        assert_eq!(
            annotations(&[suite("x,y: 5%", 1)]),
            ["::error file=a%2Cb%3Ac.toml,line=7,title=x%2Cy%3A 5%25::claim 0: 2 of 5 \
              (p0 voting a=1%25)%0Asynod trace a --seed 3"]
        );
    }

    #[test]
    fn a_file_is_named_from_the_root_of_the_repository_wherever_a_step_works() {
        let (root, here) = (Path::new("/repo"), Path::new("/repo/tests"));
        for (file, named) in [
            ("a.toml", "tests/a.toml"),
            ("./faults/a.toml", "tests/faults/a.toml"),
            ("/repo/b.toml", "b.toml"),
            ("/elsewhere/c.toml", "/elsewhere/c.toml"),
        ] {
            assert_eq!(from_root(file, Some(root), here), named);
        }
        assert_eq!(from_root("./a.toml", None, here), "a.toml", "outside of a workflow");
    }

    #[test]
    fn ten_failures_are_ten_annotations_and_eleven_too() {
        assert_eq!(annotations(&[suite("a", 0)]).len(), 0);
        assert_eq!(annotations(&[suite("a", 4), suite("b", 5)]).len(), 9);
        for failures in [10, 11, 300] {
            let lines = annotations(&[suite("a", failures)]);
            assert_eq!(lines.len(), 10);
            assert!(lines[9].ends_with(&format!("{} more expectations failed", failures - 9)));
        }
    }

    #[test]
    fn a_summary_never_grows_past_its_room() {
        let suites: Vec<Suite> = (0..200).map(|at| suite(&format!("s|{at}"), 3)).collect();
        let whole = summary(&suites, Some("sequenceDiagram\n"), LARGEST_SUMMARY);
        assert!(whole.contains("```mermaid\nsequenceDiagram\n```"));
        assert!(whole.contains("| ❌ | s\\|7 | 1 | 5 | claim 0: 2 of 5<br>claim 1"));
        for room in [0, 10, 100, 1_000, 10_000, whole.len() - 1] {
            let cut = summary(&suites, Some("sequenceDiagram\n"), room);
            assert!(cut.len() <= room, "{} > {room}", cut.len());
            assert!(cut.is_empty() || cut.contains("cut"), "{cut}");
        }
    }
}
