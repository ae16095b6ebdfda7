//! Each rule of a stream fails a history, and a sound server breaks none.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

fn change(value: i64) -> Change {
    let value = if value == 0 { Value::Nil } else { Value::Number(value) };
    Change { key: Value::Text("k".to_owned()), value }
}

fn in_turn(steps: Vec<(i64, Step, char)>) -> Vec<Operation> {
    let mut history = Vec::new();
    for (turn, (client, step, end)) in (0..).zip(steps) {
        let outcome = match end {
            '!' => CallOutcome::Failed,
            '?' => CallOutcome::Unknown,
            _ => CallOutcome::Ok { at: Time::from_nanos(2 * turn + 1), result: () },
        };
        let (client, invoked) = (Value::Number(client), Time::from_nanos(2 * turn));
        history.push(Operation { client, invoked, outcome, step });
    }
    history
}

/// `w7@2` writes 7 at position 2, and the value 0 deletes. `s2` subscribes. A poll has items such as `e7@2`, `p2`, `g2` and `g`
/// between commas. A word that ends with `!` fails, and one with `?` has no answer.
fn history(words: &str) -> Vec<Operation> {
    let numbers = |word: &str| {
        Vec::from_iter(
            word.split(|it: char| !it.is_ascii_digit()).filter_map(|it| it.parse::<i64>().ok()),
        )
    };
    let item = |word: &str| match (&word[..1], &numbers(word)[..]) {
        ("e", [value, position]) => Some(Item::Event(*position, change(*value))),
        ("p", [position]) => Some(Item::Progress(*position)),
        ("g", first) => Some(Item::Gone(first.first().copied())),
        _ => None,
    };
    let step = |word: &str| match (&word[..1], numbers(word)) {
        ("w", all) => Step::Publish(change(all[0]), all.get(1).copied()),
        ("s", all) => Step::Subscribe(all[0]),
        _ => Step::Poll(word.split(',').filter_map(item).collect()),
    };
    in_turn(words.split(' ').map(|word| (0, step(word), word.chars().last().unwrap())).collect())
}

#[test]
fn a_sound_stream_passes() {
    for words in [
        "w7@2 w0@5 s1 e7@2,p3,p3,e0@5 p9",
        "w7? w0? w0 s1 e7@2 e0@3",
        "s4 p3 w7@2 w8@4 e8@4",
        "w7@2 w8@3 w9@4 s1 g3,e8@3 s1 g e9@4",
        "w7@2 w8@3 s1 ? e8@3",
        "w7@2 s1 e7@2 s2 e7@2",
    ] {
        assert_eq!(check(&history(words)).err().map(|it| it.reason), None, "{words}");
    }
}

#[test]
fn each_rule_fails_a_history() {
    for (words, reason) in [
        ("w7@2 w8@2", "positions go back"),
        ("w7? s1 e7@5 w8@4", "positions go back"),
        ("s1 g9 w7@2", "positions go back"),
        ("w7@2 w8? s1 e8@2", "a position has two events"),
        ("s1 e7@2", "an event is invented"),
        ("s1 e7@2 w7?", "an event is invented"),
        ("w7! s1 e7@2", "a failed change is there"),
        ("w7@2 s1 e7@2,e7@3", "a change is there once too often"),
        ("w0? s1 e0@2,e0@3", "a change is there once too often"),
        ("w7@2 s3 e7@2", "an event lies before its subscription"),
        ("s5 p3", "a report of progress lies before its subscription"),
        ("w7@2 s1 e7@2 e7@2", "an event comes again"),
        ("w7@2 s1 e7@2,p1", "a report of progress comes again"),
        ("w7@2 w8@3 s1 e8@3,e7@2", "an event skips the write of 7"),
        ("w7@2 w8@3 s1 ! e8@3", "an event skips the write of 7"),
        ("w7@2 w0@3 w8@4 s1 g3 e8@4", "an event skips the deletion of k"),
        ("w7@2 w8@3 w9@4 s1 g e7@2,e9@4", "an event skips the write of 8"),
        ("w7@2 s1 p2", "a report of progress skips the write of 7"),
        ("s1 p5 w7@2", "a report of progress skips the write of 7"),
    ] {
        let found = check(&history(words)).err().map(|it| it.reason).unwrap_or_default();
        assert!(found.starts_with(reason), "{words}: {found}");
    }
}

/// What a correct server with trimming answers to drawn clients and acts.
fn of_sound_server(acts: &[(i64, u8, i64)]) -> Vec<(i64, Step, char)> {
    let (mut log, mut first, mut cursors) = (BTreeMap::new(), 1, BTreeMap::new());
    let (mut steps, mut last) = (Vec::new(), 0);
    for (value, &(client, act, size)) in (1..).zip(acts) {
        match (act, cursors.get(&client).copied()) {
            (0..=2, _) => {
                let change = change(if act == 2 { 0 } else { value });
                last += size;
                log.insert(last, change.clone());
                steps.push((client, Step::Publish(change, Some(last)), ' '));
            }
            (3, _) => first = first.max(last - size),
            (4, _) | (_, None) => {
                cursors.insert(client, last + 4 - 2 * size);
                steps.push((client, Step::Subscribe(cursors[&client]), ' '));
            }
            (_, Some(next)) => {
                let mut items = Vec::from_iter((next < first).then_some(Item::Gone(Some(first))));
                items.extend(
                    log.range(next.max(first)..).map(|(at, it)| Item::Event(*at, it.clone())),
                );
                items.extend((last >= next).then_some(Item::Progress(last)));
                cursors.insert(client, next.max(last + 1));
                steps.push((client, Step::Poll(items), ' '));
            }
        }
    }
    steps
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 256, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_sound_server_passes_unless_an_event_is_dropped_or_repeated(
        acts in prop::collection::vec((0..3_i64, 0..8_u8, 1..6_i64), 0..40),
    ) {
        let steps = of_sound_server(&acts);
        prop_assert_eq!(check(&in_turn(steps.clone())).err().map(|it| it.reason), None);

        for (place, (_, step, _)) in steps.iter().enumerate() {
            let Step::Poll(items) = step else { continue };
            let Some(event) = items.iter().position(|it| matches!(it, Item::Event(..))) else { continue };
            let (mut dropped, mut repeated) = (items.clone(), items.clone());
            repeated.insert(event, dropped.remove(event));
            for wrong in [dropped, repeated] {
                let mut changed = steps.clone();
                changed[place].1 = Step::Poll(wrong);
                prop_assert!(check(&in_turn(changed)).is_err_and(|it| it.places.contains(&place)));
            }
        }
    }

    #[test]
    fn no_answer_panics(text in r#"\[(\[("event"|"progress"|"gone")(,(-9223372036854775808|9223372036854775807|1|null|"k")){0,3}\],){0,4}\["gone"\]\]"#, from in prop_oneof![Just(i64::MIN), Just(1), Just(i64::MAX)]) {
        let answer = Value::of_json(&serde_json::from_str(&text).unwrap());
        if let Ok(poll) = Step::read("poll", &Value::Nil, &Value::Nil, Some(&answer)) {
            let history = in_turn(vec![(0, Step::Subscribe(from), ' '), (0, poll, ' ')]);
            prop_assert!(check(&history).is_err() || history[1].events().is_empty());
        }
    }
}
