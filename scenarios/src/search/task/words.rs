//! The words of a test, as a scenario.

use super::Task;
use crate::base::diagnostic::{clean, nearest};
use crate::load::arguments::{Arguments, Baselines, Inherited, Subject};
use crate::load::catalog::PROTOCOL;
use crate::load::form;
use crate::load::scenario::{self, Scenario};
use crate::load::vocabulary::Vocabulary;
use crate::load::word::{NONE, Word};
use crate::search::policy::{KILL, NO_SIGNALS, Policy, RESET, STOP};

/// The scenario, and the kinds of fault that are drawn if the test names them.
pub(crate) fn read(task: &Task) -> Result<(Scenario, Option<Vec<&'static str>>), String> {
    let policy = Policy::of(task.entry);
    let vocabulary = Vocabulary::of(task.entry);
    let mut arguments = Arguments::default();
    add(&task.settings, &vocabulary, policy, &mut arguments)?;
    let first_fault = arguments.words.len();
    add(task.faults.as_deref().unwrap_or_default(), &vocabulary, policy, &mut arguments)?;
    arguments.join_times();

    // A kind without keys is for the search to draw, and no fault of the scenario.
    let mut kinds = Vec::new();
    for (place, word) in arguments.words.iter_mut().enumerate() {
        if let Word::Expectation { name, phrase } = word
            && phrase != "holds"
        {
            return Err(format!("`{name}` has a limit, but a test checks invariants only"));
        }
        if let Some(kind) = bare_kind(word, policy)
            && place >= first_fault
        {
            kinds.push(kind);
            *word = Word::Unused;
        }
    }

    let reference = format!("{PROTOCOL}{}", task.entry.name);
    let baselines = Baselines::default();
    let baseline = baselines.get(&reference);
    let subject = Subject {
        vocabulary: &vocabulary,
        first: baseline.as_ref().and_then(|scenario| scenario.points.first()),
        protocols: &[task.entry],
        systems: &[],
        is_one_scenario: true,
        has_leader: &|| policy.sees_inside && baselines.has_leader(task.entry.name),
    };
    arguments.normalise(&subject).map_err(|error| error.to_string())?;
    arguments.arm(subject.first, &[]);
    let edits = arguments
        .edits(&mut Inherited::of(baseline.as_deref(), 1))
        .map_err(|error| error.to_string())?;
    if let Some(axis) = edits.over.first() {
        return Err(format!(
            "`{}` has several values; write a test for each",
            clean(&axis.to_string())
        ));
    }

    let (mut scenarios, _) =
        scenario::open(&[reference], &edits, false).map_err(|error| error.to_string())?;
    let scenario = scenarios.remove(0);
    for spec in &scenario.points[0].simulation.setup().faults {
        policy.check(spec, &scenario.points[0])?;
    }
    if kinds.contains(&STOP) && !policy.is_slow(&scenario.points[0]) {
        return Err(format!("`{STOP}` does not apply to closures: {NO_SIGNALS}"));
    }
    Ok((scenario, task.faults.is_some().then_some(kinds)))
}

fn add(
    texts: &[String],
    vocabulary: &Vocabulary,
    policy: &Policy,
    arguments: &mut Arguments,
) -> Result<(), String> {
    for text in texts {
        // The command line has no resets. One takes the keys of a crash, of which it is a form.
        if let Some(target) =
            text.strip_prefix(RESET).filter(|rest| rest.is_empty() || rest.starts_with('='))
            && policy.exits.contains(&RESET)
            && arguments.read(&format!("crash{target}"), false, vocabulary)
            && let Some(Word::Fault { keys, .. }) = arguments.words.last_mut()
        {
            keys.insert("how".to_owned(), RESET.into());
            continue;
        }
        if text == NONE || arguments.read(text, false, vocabulary) {
            continue;
        }

        let help = advice(text, &Vec::from_iter(policy.names()));
        return Err(format!("`{}` is neither a kind of fault nor key=value; {help}", clean(text)));
    }
    Ok(())
}

/// What to say of a name that is none of these kinds of fault.
pub(crate) fn advice(name: &str, kinds: &[&str]) -> String {
    match nearest(name, kinds) {
        Some(kind) => format!("did you mean `{kind}`?"),
        None => format!("the kinds are {}", kinds.join(" ")),
    }
}

fn bare_kind(word: &Word, policy: &Policy) -> Option<&'static str> {
    let Word::Fault { keys, .. } = word else { return None };
    let how = keys.get("how").and_then(|how| how.as_str());
    match (keys.get("kind")?.as_str()?, keys.len()) {
        (_, 2) if how == Some(RESET) => Some(RESET),
        (KILL, 1) if policy.exits.contains(&KILL) => Some(KILL),
        (STOP, 1) if policy.exits.contains(&STOP) => Some(STOP),
        (name, 1) if !form::is_exit(name) => Some(form::kind(name)?.name),
        _ => None,
    }
}
