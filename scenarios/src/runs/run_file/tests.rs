//! What a capsule keeps, what is found out about one that was changed, and what is not believed.

use expect_test::expect;

use sim_core::digest::Digest;

use super::bytes::Flaw;
use super::*;
use crate::load::catalog;

const VOTE: &str = "\
name = \"vote\"
horizon = \"2s\"
[protocol]
kind = \"voting\"
nodes = 3
[network]
latency = \"5ms..20ms\"
[[fault]]
at = \"1ms\"
kind = \"partition\"
target = \"n0\"
for = \"10ms\"
";

fn run(text: &str, seed: u64) -> (Scenario, Point, Outcome, Trace) {
    let (scenario, point) = one_point(text).unwrap_or_else(|reason| panic!("{reason}"));
    let (outcome, trace) = point.simulation.trace(seed);
    (scenario, point, outcome, trace)
}

fn file(text: &str, seed: u64) -> RunFile {
    let (scenario, point, outcome, trace) = run(text, seed);
    let text = text_of(&scenario, &point, seed).expect("a text that runs again");
    RunFile::of(&scenario, &point, text, &outcome, &trace)
}

/// The run of a capsule, made again.
fn again(file: &RunFile) -> RunFile {
    let (scenario, point) = file.scenario(Path::new("it")).expect("a scenario");
    let (outcome, trace) = point.simulation.trace(file.head.seed);
    RunFile::of(&scenario, &point, file.head.text.clone(), &outcome, &trace)
}

/// The bytes with a checksum that fits.
fn sealed(body: &[u8]) -> Vec<u8> {
    [body, &Digest::of(body).to_le_bytes()].concat()
}

fn damage(bytes: &[u8]) -> String {
    match RunFile::from_bytes(bytes) {
        Err(Flaw::Damaged(reason)) => reason,
        other => panic!("{other:?}"),
    }
}

#[test]
fn what_is_read_is_what_was_written_and_its_run_is_the_same() {
    let file = file(VOTE, 7);
    let read = RunFile::from_bytes(&file.to_bytes()).expect("whole");
    assert_eq!(read, file);
    assert_eq!(read.compare(&again(&read)), Finding::Identical);
    assert_eq!(read.chain.len() as u64, read.head.events_count + 1);
    assert_eq!(read.head.faults.len(), 1);
    assert!(read.head.faults[0].label.contains("n0"), "{:?}", read.head.faults);
}

#[test]
fn the_format_never_changes_under_its_number() {
    let head = Head {
        engine: ENGINE.into(),
        scenario: "s".into(),
        point: String::new(),
        protocol: "raft".into(),
        mutant: None,
        seed: u64::MAX,
        verdict: "pass".into(),
        reason: String::new(),
        assumptions: "held".into(),
        violations: Vec::new(),
        faults: Vec::new(),
        ended_ns: 1_000_000,
        events_count: 1,
        trace_hash: "0".repeat(16),
        chain_hash: "1".repeat(16),
        text: "horizon = \"1s\"\n".into(),
    };
    let link = |at, kind, node: Option<u32>, stub| Link {
        at: Time::from_nanos(at),
        kind,
        node: node.map(NodeId),
        stub,
    };
    let chain =
        vec![link(0, EventKind::Start, None, 0x1234), link(300, EventKind::Timer, Some(9), 0xabcd)];
    let file = RunFile { head, chain };
    let bytes = file.to_bytes();
    let (body, _) = bytes.split_at(bytes.len() - 8);
    let (text, records) = body.split_at(body.len() - 10);
    expect![[r#"
        synod-trace 2
        {"format":10,"engine":"ENGINE","scenario":"s","point":"","protocol":"raft","mutant":null,"seed":18446744073709551615,"verdict":"pass","reason":"","assumptions":"held","violations":[],"faults":[],"ended_ns":1000000,"events_count":1,"trace_hash":"0000000000000000","chain_hash":"1111111111111111","text":"horizon = \"1s\"\n"}
    "#]]
    .assert_eq(&String::from_utf8_lossy(text).replace(ENGINE, "ENGINE"));
    // 300 = 0b10_0101100, and a timer at n9 is 12 + 16 × 10 = 0b1_0101100.
    let expected = [0, 0, 0x34, 0x12, 0xac, 0x02, 0xac, 0x01, 0xcd, 0xab];
    assert_eq!(records, expected);
    assert_eq!(RunFile::from_bytes(&bytes), Ok(file));
}

/// As a build wrote it that took the digests of words.
fn in_format_1(file: &RunFile) -> RunFile {
    let bytes = file.to_bytes();
    let body = [b"synod-trace 1\n", &bytes[14..bytes.len() - 8]].concat();
    RunFile::from_bytes(&sealed(&body)).expect("whole")
}

#[test]
fn of_format_1_time_kind_and_node_of_events_the_fingerprint_and_the_verdict_are_compared() {
    let mut was = file(VOTE, 7);
    let is = again(&was);
    for link in &mut was.chain {
        link.stub ^= 1;
    }
    was.head.chain_hash = "0".repeat(16);
    was.head.faults[0].label = "told in other words".into();
    assert_eq!(was.compare(&is), Finding::Diverged(0));
    assert_eq!(in_format_1(&was).compare(&is), Finding::Identical);
    let mut other = was.clone();
    other.chain[9].node = Some(NodeId(77));
    assert_eq!(in_format_1(&other).compare(&is), Finding::Diverged(9));
    was.head.trace_hash = "0".repeat(16);
    let finding = in_format_1(&was).compare(&is);
    assert!(matches!(finding, Finding::Retold { part: "fingerprint", .. }), "{finding:?}");
}

#[test]
fn a_trace_digests_values_and_not_the_words_that_tell_them() {
    let (scenario, point, outcome, trace) = run(VOTE, 7);
    let of = |trace: &Trace| RunFile::of(&scenario, &point, String::new(), &outcome, trace);
    let (mut told, mut valued) = (trace.clone(), trace.clone());
    let place = trace.steps.iter().position(|step| step.value != 0).expect("a value");
    told.steps[place].detail = crate::tell::sample::own("told in other words");
    valued.steps[place].value ^= 1;
    assert_eq!(of(&told), of(&trace));
    let event = trace.steps[place].event;
    assert_eq!(of(&valued).compare(&of(&trace)), Finding::Diverged(event));
}

#[test]
fn every_byte_counts_and_none_may_be_missing() {
    let bytes = file(VOTE, 7).to_bytes();
    for place in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[place] ^= 1;
        assert!(RunFile::from_bytes(&changed).is_err(), "byte {place} is free");
        assert!(RunFile::from_bytes(&bytes[..place]).is_err(), "cut after {place}");
    }
    assert!(RunFile::from_bytes(&[&bytes[..], b"x"].concat()).is_err());
}

#[test]
fn an_event_of_a_long_run_costs_less_than_ten_bytes() {
    let (_, text) = catalog::built_in()
        .into_iter()
        .find(|(name, _)| name.ends_with("raft5-crash-partition"))
        .expect("it is built in");
    let (scenario, point, outcome, trace) = run(text, 3);
    let text = text_of(&scenario, &point, 3).expect("a text that runs again");
    let file = RunFile::of(&scenario, &point, text, &outcome, &trace);
    let each = file.to_bytes().len() as f64 / outcome.events as f64;
    assert!(outcome.events > 5_000 && each < 10.0, "{each} bytes, {} events", outcome.events);
}

#[test]
fn a_forged_link_is_where_the_run_diverges() {
    let file = file(VOTE, 7);
    assert!(file.chain.len() > 12);
    let last = file.chain.len() - 1;
    for event in [0, 1, 9, last] {
        let mut forged = file.clone();
        forged.chain[event].stub ^= 0x4000;
        let forged = RunFile::from_bytes(&forged.to_bytes()).expect("its checksum fits");
        assert_eq!(forged.compare(&again(&forged)), Finding::Diverged(event as u64));
    }
    let mut reordered = file.clone();
    let twin = reordered.chain[9];
    reordered.chain[9] = Link { at: twin.at, ..reordered.chain[10] };
    reordered.chain[10] = Link { at: reordered.chain[10].at, ..twin };
    assert_eq!(reordered.compare(&file), Finding::Diverged(9));
    let mut shorter = file.clone();
    shorter.chain.pop();
    assert_eq!(shorter.compare(&file), Finding::Diverged(last as u64));
    let mut by_chance = file.clone();
    by_chance.head.chain_hash = "0".repeat(16);
    assert_eq!(by_chance.compare(&file), Finding::Diverged(last as u64));
}

#[test]
fn other_settings_are_another_run_and_other_judges_another_verdict() {
    let was = file(VOTE, 7);
    let mut other = was.clone();
    assert!(other.head.text.contains("\"5ms..20ms\""), "{}", other.head.text);
    other.head.text = other.head.text.replace("\"5ms..20ms\"", "\"5ms..30ms\"");
    let Finding::Diverged(event) = other.compare(&again(&other)) else { panic!("it is alike") };
    let is = again(&other);
    assert_eq!(was.chain[..event as usize], is.chain[..event as usize]);
    assert_ne!(was.chain[event as usize], is.chain[event as usize]);

    let mut evaluated = was.clone();
    evaluated.head.verdict = "unsafe".into();
    evaluated.head.reason = "agreement".into();
    let expected = Finding::Retold {
        part: "verdict",
        expected: "unsafe: agreement".into(),
        got: was.head.verdict.clone(),
    };
    assert_eq!(evaluated.compare(&was), expected);
    let mut struck = was.clone();
    struck.head.faults[0].changed += 1;
    assert!(matches!(struck.compare(&was), Finding::Retold { part: "faults", .. }));
}

#[test]
fn nothing_is_believed_that_a_sealed_file_says() {
    let file = file(VOTE, 7);
    let bytes = file.to_bytes();
    let body = &bytes[..bytes.len() - 8];
    let text = String::from_utf8_lossy(body);
    let head_end = text.match_indices('\n').nth(1).expect("two lines").0 + 1;
    let head = &text[..head_end];
    let events = format!("\"events_count\":{}", file.head.events_count);
    let with_head = |from: &str, to: &str| {
        assert!(head.contains(from), "{from}");
        sealed(&[head.replace(from, to).as_bytes(), &body[head_end..]].concat())
    };
    let with_chain = |records: &[u8]| sealed(&[head.as_bytes(), records].concat());

    let huge = format!("\"events_count\":{}", 1_u64 << 63);
    assert!(damage(&with_head(&events, &huge)).contains("says 9223372036854775808"));
    assert!(damage(&with_head("\"ended_ns\":", "\"ended_ns\":-")).contains("expected u64"));
    assert!(damage(&with_head("\"seed\":7", "\"seed\":7.5")).contains("expected u64"));
    assert!(damage(&with_head("\"verdict\":\"", "\"verdict\":\"x")).contains("unknown verdict"));
    assert!(
        damage(&with_head(&format!("\"ended_ns\":{}", file.head.ended_ns), "\"ended_ns\":0"))
            .contains("events after its end")
    );
    let foreign = RunFile::from_bytes(&[b"synod-trace 3\n", &body[14..]].concat());
    assert!(matches!(&foreign, Err(Flaw::Foreign(reason)) if reason.contains("format `3`")));

    let start = [0, 0, 0, 0];
    assert!(damage(&with_chain(&start)).contains("has 0 events"));
    assert!(damage(&with_chain(&[&start[..], &[0xff; 9]].concat())).contains("event 1"));
    let end_of_time = [&[0xff; 9][..], &[1, 0, 0, 0]].concat();
    let twice = [&end_of_time[..], &end_of_time].concat();
    assert!(damage(&with_chain(&twice)).contains("event 1 of this trace has a time out of range"));
    let too_long = [&[0xff; 9][..], &[2, 0, 0, 0]].concat();
    assert!(damage(&with_chain(&too_long)).contains("event 0 of this trace is cut off"));
    assert!(
        damage(&with_chain(&[0, 15, 0, 0])).contains("event 0 of this trace has an unknown kind")
    );
    let no_node = [0, 0x81, 0x80, 0x80, 0x80, 0x80, 0x04, 0, 0];
    assert!(damage(&with_chain(&no_node)).contains("an invalid node"));
    for junk in [&b""[..], b"\n", b"synod-trace", b"synod-trace 1", b"\x1f\x8b\x08"] {
        assert!(RunFile::from_bytes(junk).is_err());
    }
    assert!(damage(&sealed(b"synod-trace 2\n")).contains("no header"));
    let deep = [b"synod-trace 2\n", "[".repeat(1_000_000).as_bytes(), b"\n"].concat();
    assert!(damage(&sealed(&deep)).contains("the header of this trace"));
}

#[test]
fn a_trace_reads_no_file_beside_it() {
    let mut file = file(VOTE, 7);
    file.head.text.insert_str(0, "extends = \"catalog:raft\"\n");
    let error = file.scenario(Path::new("it")).err().expect("it is refused");
    assert!(matches!(&error, Error::Foreign { message, .. } if message.contains("extends")));
    file.head.text = "horizon = 1".into();
    assert!(matches!(file.scenario(Path::new("it")), Err(Error::Foreign { .. })));
}

#[test]
fn scenarios_of_every_protocol_replay_as_they_went() {
    let mut protocols = Vec::new();
    let wanted = sampling::size(3, ::protocols::REGISTRY.len());
    // Drawn settings take long to read, and each protocol has scenarios without them.
    'scenarios: for (name, text) in
        catalog::built_in().into_iter().filter(|(_, text)| !text.contains("\ndraw = "))
    {
        let Ok(scenario) = scenario::of_text(&name, text) else { continue };
        for point in &scenario.points {
            if protocols.contains(&point.entry.name) {
                continue;
            }
            protocols.push(point.entry.name);
            let (outcome, trace) = point.simulation.trace(1);
            let text = text_of(&scenario, point, 1).expect("a text that runs again");
            let file = RunFile::of(&scenario, point, text, &outcome, &trace);
            let read = RunFile::from_bytes(&file.to_bytes()).expect("whole");
            assert_eq!(read.compare(&again(&read)), Finding::Identical, "{name}");
            // A trace says what a run says that keeps none.
            assert_eq!(point.simulation.run(1).fingerprint, outcome.fingerprint, "{name}");
            if protocols.len() == wanted && !sampling::is_whole_range() {
                break 'scenarios;
            }
        }
    }
    assert_eq!(protocols.len(), wanted, "{protocols:?}");
}
