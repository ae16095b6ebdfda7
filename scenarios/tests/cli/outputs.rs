//! All outputs of a sweep give the same answer, in the same words.

use sampling::size;
use serde_json::Value as Json;

use crate::driver::Desk;

const CLUSTER: &str = r#"protocol = "raft"
regions = ["frankfurt", "dallas", "tokyo"]
fault = [{ kind = "crash", target = "each region" }]
"#;

/// A text on one line, without the breaks of the terminal.
pub(crate) fn flat(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn unescaped(html: &str) -> String {
    let entities = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#39;", "'"), ("&amp;", "&")];
    entities.iter().fold(flat(html), |text, (entity, letter)| text.replace(entity, letter))
}

fn text(value: &Json) -> String {
    flat(value.as_str().expect("a text"))
}

/// All texts in a document.
fn texts(value: &Json) -> String {
    match value {
        Json::Array(items) => items.iter().map(texts).collect(),
        Json::Object(fields) => fields.values().map(texts).collect(),
        value => format!("{} ", value.as_str().unwrap_or_default()),
    }
}

fn caveats(manifest: &Json) -> Vec<String> {
    manifest["caveats"].as_array().expect("caveats").iter().map(|it| text(&it["text"])).collect()
}

/// Checks the screen and the page of the latest sweep in `out` against its manifest, and returns that.
pub(crate) fn agree(desk: &Desk, out: &str, screen: &str) -> Json {
    let manifest = desk.text(&format!("{out}/latest/manifest.json"));
    let manifest: Json = serde_json::from_str(&manifest).expect("JSON");
    let (screen, answer) = (flat(screen), text(&manifest["answer"]));
    let conclusion = text(&manifest["conclusion"]["text"]);
    assert!(answer.starts_with(&conclusion), "{answer}");
    let is_partial = manifest["conclusion"]["kind"] == "partial";
    assert!(screen.contains(if is_partial { "○" } else { &conclusion }), "{conclusion}\n{screen}");
    // The folder stores the screen with what `-v` adds to it.
    let brief: Json =
        serde_json::from_str(&desk.text(&format!("{out}/latest/brief.json"))).expect("JSON");
    let whole = flat(&texts(&brief["screen"]));
    let mut sentences: Vec<String> = answer.split(". ").map(str::to_owned).collect();
    // The main figure is a sentence of the answer, and on the screen a sentence or a cell.
    let headline = &manifest["conclusion"]["headline"];
    if let Some((metric, value)) = headline["metric"].as_str().zip(headline["value"].as_f64()) {
        let figure = sentences.pop().filter(|sentence| !whole.contains(sentence));
        let is_elsewhere = whole.contains("with -v and in") || headline["censored"] == true;
        sentences.extend(
            figure.filter(|_| !is_elsewhere).map(|_| records::numbers::amount(metric, value)),
        );
    }
    for sentence in sentences.iter().cloned().chain(caveats(&manifest).into_iter().take(3)) {
        assert!(whole.contains(sentence.trim_end_matches('.')), "{sentence}\n{whole}");
    }
    let page = format!("{out}/latest/report.html");
    if screen.contains("report.html") {
        let page = unescaped(&desk.text(&page));
        for sentence in caveats(&manifest).iter().chain(&sentences) {
            // The page has the words of a metric where the terminal has its name.
            let mut parts = sentence.trim_end_matches('.').split(' ').collect::<Vec<_>>();
            parts.iter_mut().filter(|word| word.contains('_')).for_each(|word| *word = "\n");
            let has = |part: &str| page.contains(part.trim());
            assert!(parts.join(" ").split('\n').all(has), "{out}: the page lacks {sentence}");
        }
    }
    manifest
}

/// Checks `synod test` of the same scenario against the manifest of its sweep. Returns its screen and JUnit file.
pub(crate) fn agree_with_junit(desk: &Desk, manifest: &Json, words: &[&str]) -> (String, String) {
    let file = format!("{}.xml", words[0].replace('/', "-"));
    let said = desk.synod(&[&["test"], words, &["--junit", &file]].concat());
    assert_eq!(manifest["exit_code"], said.code, "{}", said.err);
    let xml = desk.text(&file);
    let document = roxmltree::Document::parse(&xml).expect("XML");
    let property = |name: &str| -> Vec<String> {
        let named = document.descendants().filter(|node| node.attribute("name") == Some(name));
        named.filter_map(|node| node.attribute("value")).map(flat).collect()
    };
    assert_eq!(property("conclusion"), [text(&manifest["conclusion"]["kind"])]);
    assert_eq!(property("caveat"), caveats(manifest));
    // Only a sweep searches for the highest load.
    let answer = text(&manifest["answer"]);
    let common = answer.split(" Highest sustained").next().expect("a text");
    assert!(property("answer")[0].starts_with(common), "{answer}\n{xml}");
    (flat(&said.out), xml)
}

/// Runs a sweep and a test; returns the manifest and the screens of both.
fn everywhere(desk: &Desk, words: &[&str], code: i32) -> (Json, String, String) {
    let screen = desk.synod(&[&["sweep"], words].concat()).exits(code).out;
    let manifest = agree(desk, "results", &screen);
    let json = desk.synod(&[&["sweep"], words, &["--format", "json", "--no-figures"]].concat());
    let json: Json = serde_json::from_str(&json.out).expect("JSON");
    for key in ["answer", "conclusion", "caveats"] {
        assert_eq!(json[key], manifest[key], "{key}");
    }
    let (tested, _) = agree_with_junit(desk, &manifest, words);
    (manifest, flat(&screen), tested)
}

#[test]
fn outage_is_one_number_under_one_label() {
    let desk = Desk::new("one_outage").verbatim();
    desk.put("cluster.toml", CLUSTER);
    let (manifest, screen, _) =
        everywhere(&desk, &["cluster.toml", "--seeds", size("0..3", "0..12")], 0);
    let headline = &manifest["conclusion"]["headline"];
    assert_eq!([&headline["metric"], &headline["label"]], ["outage", "crash=frankfurt"]);
    let [median, worst] = ["value", "worst"]
        .map(|key| records::numbers::amount("outage", headline[key].as_f64().expect("a number")));
    assert!(screen.contains(&format!("No answers for up to {median} (worst {worst})")), "{screen}");
    assert!(screen.contains(&format!("crash=frankfurt ✓ {median} ({worst})")), "{screen}");

    let chart = desk.text("results/latest/figures/fig-answer.csv");
    let row = chart.lines().find(|row| row.contains("p0,")).expect("a row");
    let is_median = |cell: &str| {
        cell.parse::<f64>()
            .is_ok_and(|it| (it - headline["value"].as_f64().expect("a number")).abs() < 1e-3)
    };
    assert!(row.split(',').any(is_median), "{headline}\n{chart}");
    let picture = desk.text("results/latest/figures/fig-answer.svg");
    assert!(picture.contains("Longest outage by crash") && picture.contains("frankfurt"));
    let page = unescaped(&desk.text("results/latest/report.html"));
    assert!(page.contains("<th scope=\"row\">crash=frankfurt</th>"));
    for other in ["target zone", "target=frankfurt:", "[\"zone", "ault[0] target"] {
        assert!(!page.contains(other) && !picture.contains(other), "{other}");
    }
}

#[test]
fn liveness_checked_in_few_runs_is_undecided() {
    let desk = Desk::new("undecided_liveness").verbatim();
    let (manifest, screen, tested) = everywhere(&desk, &["raft", "duration=2s", "--quick"], 20);
    assert_eq!(manifest["conclusion"]["kind"], "undecided");
    assert!(screen.contains("UNDECIDED: termination was checked in 3 of 10"), "{screen}");
    assert!(tested.contains("UNDECIDED: termination was checked"), "{tested}");
}

#[test]
fn partial_service_is_partial_everywhere() {
    let desk = Desk::new("partial_everywhere").verbatim();
    let words = ["voting", "loss=100%", "gst=0s", "--seeds", "0..5"];
    let (manifest, _, tested) = everywhere(&desk, &words, 0);
    assert_eq!(manifest["conclusion"]["kind"], "partial");
    assert!(tested.contains("○ The agents ended without a decision"), "{tested}");
}

#[test]
fn known_failure_is_named_everywhere() {
    let desk = Desk::new("known_everywhere").verbatim();
    desk.put(
        "known.toml",
        "protocol = \"raft\"\nknown = \"ticket 12\"\nfault = [{ kind = \"crash\", target = 3 }]\n",
    );
    let words = size(["known.toml", "rate=2/s", "seeds=0..1"], ["known.toml", "--seeds", "0..3"]);
    let (manifest, _, tested) = everywhere(&desk, &words, 0);
    assert_eq!(manifest["conclusion"]["kind"], "known_failure");
    assert!(text(&manifest["answer"]).contains("ticket 12") && tested.contains("ticket 12"));
}

#[test]
fn few_runs_have_a_median_and_caveats_everywhere() {
    let desk = Desk::new("few_everywhere").verbatim();
    let (manifest, ..) = everywhere(&desk, &["raft", "crash=leader", "sync=0ms", "seeds=0..3"], 0);
    assert!(text(&manifest["answer"]).contains("median"));
    assert!(!caveats(&manifest).is_empty());
}

#[test]
fn an_outage_without_an_end_has_no_length_on_screen_or_page() {
    let desk = Desk::new("censored_everywhere").verbatim();
    let seeds = size("seeds=0..1", "--quick");
    let screen =
        desk.synod(&["raft", "pbft", "lie=leader", "outage=max<1h", seeds, "--no-fail"]).out;
    agree(&desk, "results", &screen);
    let row = screen.lines().find(|line| line.starts_with("  raft ")).expect("a row");
    assert!(row.contains("until the end") && !row.contains("> "), "{screen}");
}

#[test]
fn junit_words_a_limit_as_the_terminal_does() {
    let desk = Desk::new("limit_everywhere").verbatim();
    let words = ["raft", "crash=leader", "outage=max < 100ms", size("seeds=0..1", "--quick")];
    let (manifest, _, tested) = everywhere(&desk, &words, 12);
    let conclusion = text(&manifest["conclusion"]["text"]);
    let limit = conclusion.trim_start_matches("FAIL: expected ").trim_end_matches('.');
    assert!(
        limit.starts_with("max outage < 100 ms, but it is ") && tested.contains(limit),
        "{tested}"
    );
    assert!(unescaped(&desk.text("raft.xml")).contains(&format!("<failure message=\"{limit}\"")));
}

#[test]
fn comparison_has_one_answer() {
    let desk = Desk::new("compared_everywhere").verbatim();
    let words = ["compare", "raft", "pbft", "crash=leader", "--seeds", size("0..6", "0..20")];
    let screen = flat(&desk.synod(&words).exits(0).out);
    let json = desk.synod(&[&words[..], &["--format", "json"]].concat()).out;
    let json: Json = serde_json::from_str(&json).expect("JSON");
    assert_eq!(json["conclusion"]["kind"], "ranking");
    for sentence in text(&json["answer"]).split(". ") {
        assert!(screen.contains(sentence), "{screen}\n{json}");
    }
}
