//! Outcomes as words, and back.

use records::codec::*;
use sim_core::outcome::{Measure, Metrics, Outcome, Waited};
use sim_core::time::{Duration, Time};

use scenarios::aggregate::Aggregate;
use scenarios::scenario::{Overrides, load};

fn points(name: &str) -> Vec<scenarios::point::Point> {
    let (scenarios, _) =
        load(&[name.to_owned()], &Overrides::default(), false).expect("a scenario");
    scenarios.into_iter().flat_map(|scenario| scenario.points).collect()
}

#[test]
fn an_outcome_that_was_read_back_folds_as_the_one_that_was_written() {
    let mut measured = 0;
    for name in ["raft/storm", "raft/lost-majority", "voting/two-liars-flip"] {
        for point in points(name).iter().take(2) {
            let (simulation, setup) = (&point.simulation, point.simulation.setup());
            let own = point.entry.metrics;
            let wanted = || Metrics::COLUMNS.iter().chain(own).map(|metric| metric.name);
            let aggregate = || Aggregate::new(setup, own, wanted());
            let (mut kept, mut made) = (aggregate(), aggregate());
            for seed in 0..4 {
                let outcome = simulation.run(seed);
                let word = encode(&outcome, setup);
                let back = decode(&word, setup, own).expect("an outcome");
                assert_eq!(encode(&back, setup), word);
                assert_eq!(back.metrics, outcome.metrics);
                assert_eq!(back.gauges, outcome.gauges);
                assert_eq!(back.curves, outcome.curves);
                assert_eq!(back.marks, outcome.marks);
                assert_eq!(back.breaches, outcome.breaches);
                assert_eq!(back.timeline, outcome.timeline);
                assert_eq!(back.fingerprint, outcome.fingerprint);
                measured += back.latencies.len() + back.strikes.len() + back.breaches.len();
                kept.add(&back, setup);
                made.add(&outcome, setup);
            }
            assert_eq!(format!("{kept:?}"), format!("{made:?}"), "{name}");
        }
    }
    assert!(measured > 100, "{measured}");
}

#[test]
fn every_odd_value_comes_back_bit_for_bit() {
    let point = points("voting/seed-case").remove(0);
    let setup = point.simulation.setup();
    let mut outcome = Outcome::panicked(u64::MAX, "a \"panic\",\n\u{1f525}".into());
    let odd = [-0.0, 0.0, 0.1, f64::MAX, -1.0, 4_294_967_295.0, 4_294_967_296.0, 1e-310];
    let values = odd.map(Measure::Value).into_iter().chain(odd.map(Measure::Censored));
    outcome.metrics = Metrics::from_values(values);
    outcome.latencies = vec![Waited { start: Time::ZERO, lasted: Duration::from_nanos(u64::MAX) }];
    let back = decode(&encode(&outcome, setup), setup, &[]).expect("an outcome");
    let bits = |outcome: &Outcome| -> Vec<String> {
        outcome.metrics.values().map(|measure| format!("{measure:?}")).collect()
    };
    assert_eq!(bits(&back), bits(&outcome));
    assert_eq!((back.seed, back.reason), (outcome.seed, outcome.reason));
}

#[test]
fn a_word_changes_only_with_the_version() {
    let point = points("voting/seed-case").remove(0);
    let setup = point.simulation.setup();
    let mut outcome = Outcome::panicked(300, "why".into());
    outcome.latencies = vec![Waited { start: Time::ZERO, lasted: Duration::from_millis(7) }];
    expect_test::expect!["3 rAIEA3doeQEAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAGsAgAAAQEAAaxtAAAAAAAAAAAAAAAAAAAAAAAAAAAABAEAAAAAAAAA"].assert_eq(&format!("{VERSION} {}", encode(&outcome, setup)));
}

#[test]
fn a_word_grows_at_its_end_only_and_older_and_newer_ones_are_read() {
    assert_eq!(Metrics::COLUMNS[WITHIN - 1].name, "lies_count", "new ones go to the end");
    let point = points("voting/seed-case").remove(0);
    let setup = point.simulation.setup();
    let outcome = point.simulation.run(1);
    let word = encode(&outcome, setup);
    assert_eq!(verdict(&word), Some(outcome.verdict));
    let mut newer = Writer { bytes: unbase64(&word).expect("a word") };
    newer.measure(Measure::Value(0.5));
    let read = |word: &str| decode(word, setup, point.entry.metrics).expect("an outcome");
    assert_eq!(read(&base64(&newer.bytes)), read(&word));
}

#[test]
fn spare_bits_are_dropped_and_other_characters_are_refused() {
    for (digits, text) in [("fn5-Pz8_", "~~~???"), ("Zh", "f"), ("Zm9vY", "foo"), ("Z", "")] {
        assert_eq!(unbase64(digits).as_deref(), Some(text.as_bytes()), "{digits}");
    }
    for wrong in ["Zg==", "+/8", "Zm9v\n", "Zm9é"] {
        assert_eq!(unbase64(wrong), None, "{wrong}");
    }
}

#[test]
fn no_text_brings_the_reader_down() {
    let point = points("voting/seed-case").remove(0);
    let setup = point.simulation.setup();
    let word = encode(&point.simulation.run(1), setup);
    let decoded = |word: &str| decode(word, setup, point.entry.metrics);
    assert!(decoded(&word).is_some(), "whole, it is read");
    let whole = decoded(&word);
    for end in 0..word.len() {
        // Without its last measurements, judgements or requests, it is a word of an earlier release.
        let read = decoded(&word[..end]);
        let is_older = read.as_ref().is_none_or(|read| read.requests.is_empty());
        assert!(is_older || read == whole, "cut at {end}");
    }
    for at in 0..word.len() {
        // It may be another outcome, since telling is the business of the checksum.
        let _ = decoded(&format!("{}_{}", &word[..at], &word[at + 1..]));
    }
    assert_eq!(decoded("é"), None);
}

/// The metrics of regions follow those of the problem, which has eleven more than in the third release.
#[test]
fn added_metric_does_not_shift_stored_ones() {
    let text = "protocol = \"voting\"\nregions = [\"eu\", \"us\"]\nworkload.impartial = true\n";
    let point =
        scenarios::scenario::of_text("vote.toml", text).expect("a scenario").points.remove(0);
    let mut outcome = point.simulation.run(0);
    let count = outcome.gauges.len();
    let added = &point.entry.metrics[point.entry.metrics.len() - 11..];
    assert_eq!(added[0].name, "condorcet_ratio");
    outcome.gauges.retain(|it| !added.contains(it.metric));
    assert_eq!(outcome.gauges.len(), count - 11);
    let setup = point.simulation.setup();
    let back = decode(&encode(&outcome, setup), setup, point.entry.metrics).expect("an outcome");
    assert_eq!(back.gauges, outcome.gauges);
}
