//! Suites as JUnit XML, as continuous integration reads it: a suite is a scenario, a case is an
//! expectation at a point.

use std::fmt::{self, Write as _};

use anstream::adapter::strip_str;

use crate::base::error::Error;
use crate::findings::evaluate::Answer;
use crate::load::dropped::Dropped;

use super::{Suite, SuiteCase, Worded, Wording};

/// Cases of a suite that came true and are written all the same; nobody reads more of them.
const MOST_PASSING: usize = 1_000;

/// The document.
///
/// # Errors
/// When it cannot be put together, which would be a mistake of this program.
#[cfg(test)]
pub(crate) fn document(suites: &[Suite]) -> Result<String, Error> {
    report(suites, &[], true)
}

/// The same; GitLab reads the file of a case, and the schema of Jenkins' xUnit plugin forbids it.
pub(crate) fn report(
    suites: &[Suite],
    wordings: &[Wording],
    names_files: bool,
) -> Result<String, Error> {
    let mut xml = String::new();
    write_suites(&mut xml, suites, wordings, names_files)
        .map_err(|error| Error::Internal(format!("JUnit: {error}")))?;
    Ok(xml)
}

fn write_suites(
    xml: &mut String,
    suites: &[Suite],
    wordings: &[Wording],
    names_files: bool,
) -> fmt::Result {
    let worded = Worded::all(suites, wordings);
    let cases: Vec<Vec<(&SuiteCase, String)>> = worded.iter().map(written).collect();
    writeln!(xml, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>")?;
    // Jenkins refuses `skipped` on this element.
    writeln!(xml, "<testsuites name=\"synod\" {}>", counts(&cases.concat()))?;
    for (worded, cases) in worded.iter().zip(&cases) {
        let suite = worded.suite;
        let name = attribute(&suite.name_among(suites));
        let (counts, seconds) = (counts(cases), suite.seconds);
        writeln!(
            xml,
            "    <testsuite name=\"{name}\" {counts} skipped=\"0\" time=\"{seconds:.3}\">"
        )?;
        writeln!(xml, "        <properties>")?;
        let mut properties = vec![
            ("file", suite.shown.clone()),
            ("seeds", suite.seeds.clone()),
            ("runs", suite.runs.to_string()),
        ];
        if let Some(summary) = worded.summary() {
            properties
                .extend([("conclusion", summary.kind.to_owned()), ("answer", summary.answer())]);
            properties.extend(summary.exceeded.iter().map(|it| ("limits_exceeded", it.clone())));
            properties.extend(summary.caveats.iter().map(|caveat| ("caveat", caveat.to_string())));
            for Dropped { setting, value } in &summary.dropped {
                properties.push(("dropped", format!("{setting} = {value}")));
            }
        }
        for (name, value) in properties {
            let value = attribute(&value);
            writeln!(xml, "            <property name=\"{name}\" value=\"{value}\"/>")?;
        }
        writeln!(xml, "        </properties>")?;
        for case in cases {
            write_case(xml, *worded, &name, seconds / cases.len() as f64, case, names_files)?;
        }
        writeln!(xml, "    </testsuite>")?;
    }
    writeln!(xml, "</testsuites>")
}

/// The cases that are written.
fn written<'a>(worded: &Worded<'a>) -> Vec<(&'a SuiteCase, String)> {
    let mut passing = 0;
    let is_written = |(case, _): &(&SuiteCase, String)| {
        passing += usize::from(case.answer == Answer::Holds);
        case.answer != Answer::Holds || passing <= MOST_PASSING
    };
    worded.cases().filter(is_written).collect()
}

/// How many cases there are and how they ended, as attributes.
fn counts(cases: &[(&SuiteCase, String)]) -> String {
    let count = |is: fn(Answer) -> bool| cases.iter().filter(|(case, _)| is(case.answer)).count();
    let errors = count(|answer| answer == Answer::Open);
    let failures = count(|answer| matches!(answer, Answer::Broken(_)));
    let tests = cases.len();
    format!("tests=\"{tests}\" errors=\"{errors}\" failures=\"{failures}\"")
}

/// Writes a case of a suite, with the suite's name and the case's share of its time: all cases are judged
/// on the same runs.
fn write_case(
    xml: &mut String,
    worded: Worded<'_>,
    class: &str,
    seconds: f64,
    (case, message): &(&SuiteCase, String),
    names_files: bool,
) -> fmt::Result {
    let suite = worded.suite;
    let name = attribute(&format!("{} · {}", case.claim, worded.point(case)));
    let file = case.place.as_ref().map_or(&suite.shown, |place| &place.file);
    let file = if names_files { format!(" file=\"{}\"", attribute(file)) } else { String::new() };
    write!(
        xml,
        "        <testcase name=\"{name}\" classname=\"{class}\"{file} time=\"{seconds:.3}\""
    )?;
    let (element, kind) = match case.answer {
        Answer::Holds => return writeln!(xml, "/>"),
        // Not known is not good: a skipped case would pass.
        Answer::Open => ("error", "inconclusive"),
        Answer::Broken(code) => ("failure", kind(code)),
    };
    let quoted = attribute(message);
    writeln!(xml, ">\n            <{element} message=\"{quoted}\" type=\"{kind}\">")?;
    // GitLab shows this text and not the message.
    writeln!(xml, "{}", text(message))?;
    if let Some(witness) = &case.witness {
        writeln!(xml, "{}", text(witness))?;
    }
    if let Some(place) = &case.place {
        writeln!(xml, "expected at {}:{}", text(&place.file), place.line)?;
    }
    if !case.seeds.is_empty() {
        writeln!(xml, "seeds {}", seeds(case))?;
    }
    if let Some(repro) = &case.repro {
        writeln!(xml, "{}", text(repro))?;
    }
    writeln!(xml, "</{element}>")?;
    writeln!(xml, "            <system-out>{}</system-out>", text(&suite.text))?;
    writeln!(xml, "        </testcase>")
}

/// The seeds of a case, for people.
pub(crate) fn seeds(case: &SuiteCase) -> String {
    case.seeds.iter().map(u64::to_string).collect::<Vec<_>>().join(", ")
}

/// What sort of failure an exit code stands for.
const fn kind(code: u8) -> &'static str {
    match code {
        10 => "unsafe",
        11 => "stalled",
        12 => "threshold",
        30 => "nondeterministic",
        _ => "panicked",
    }
}

/// Text between two tags: without colours of a terminal, nor characters that XML cannot hold.
fn text(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in strip_str(text).flat_map(str::chars) {
        match letter {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            // Only needed after `]]`.
            '>' => escaped.push_str("&gt;"),
            '\n' | '\t' => escaped.push(letter),
            '\u{fffe}' | '\u{ffff}' => {}
            letter if letter.is_control() => {}
            letter => escaped.push(letter),
        }
    }
    escaped
}

/// Text between two quotation marks, where a reader would make spaces of line breaks.
fn attribute(value: &str) -> String {
    text(value).replace('"', "&quot;").replace('\n', "&#10;").replace('\t', "&#9;")
}

#[cfg(test)]
mod tests {
    use roxmltree::Document;

    use super::*;

    #[test]
    fn what_people_write_comes_back_from_a_reader_but_for_what_xml_cannot_hold() {
        // An escape alone takes what follows with it.
        let codes = (0..0x1b_u32).chain(0x1c..0x100).chain([0xfffe, 0xffff, 0x1f600]);
        let every: String = codes.filter_map(char::from_u32).collect();
        let hostile = format!("<b> & \"c\" 'd' ]]> \u{1b}[31mred\u{1b}[0m\n{every}");
        let kept: String =
            ('\t'..='\n').chain(' '..='~').chain('\u{a0}'..='ÿ').chain(['😀']).collect();
        let expected = format!("<b> & \"c\" 'd' ]]> red\n{kept}");
        let case = SuiteCase {
            claim: "all runs pass".to_owned(),
            point: (0, String::new()),
            answer: Answer::Open,
            found: hostile.clone(),
            place: None,
            seeds: vec![3, 5],
            witness: Some("c0.1 fits in no order".to_owned()),
            repro: None,
        };
        let suite = Suite {
            name: hostile.clone(),
            shown: "a.toml".to_owned(),
            text: hostile,
            points: 1,
            seeds: "0..9".to_owned(),
            runs: 9,
            least_runs: 9,
            failures: 0,
            seconds: 0.5,
            code: 20,
            cases: vec![case],
        };
        let xml = document(&[suite]).expect("a document");
        let document = Document::parse(&xml).expect("XML");
        let of =
            |name: &str| document.descendants().find(|node| node.has_tag_name(name)).expect(name);
        assert_eq!(of("testsuite").attribute("name"), Some(expected.as_str()));
        assert_eq!(of("system-out").text(), Some(expected.as_str()));
        assert_eq!(
            of("error").attribute("message"),
            Some(format!("all runs pass: {expected}").as_str())
        );
        let shown = format!("\nall runs pass: {expected}\nc0.1 fits in no order\nseeds 3, 5\n");
        assert_eq!(of("error").text(), Some(shown.as_str()));
        let counted =
            ["tests", "errors", "failures", "skipped"].map(|name| of("testsuites").attribute(name));
        assert_eq!(counted, [Some("1"), Some("1"), Some("0"), None]);
    }
}
