//! Reads the plain words of a command: its scenarios, settings and faults.
//!
//! In `synod raft loss=0%,5% crash=leader`, the first word becomes a reference to a scenario, the second an axis, and the
//! third an edit of the list of faults.

mod tables;
mod liars;
mod sides;
mod reading;
mod adaptation;
#[cfg(test)]
mod released_words;

use std::path::Path;

use self::reading::Reading;
pub(crate) use self::reading::vocabulary_of;
use crate::base::diagnostic::{clean, quoted};
use crate::base::edit::{Edits, Origin};
use crate::base::error::Error;
use crate::load::arguments::Baselines;
use crate::load::word::Word;
use crate::load::{catalog, mechanism, use_case};
use crate::systems;

/// What a command does with its scenarios, as far as that changes the meaning of a word.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Purpose {
    #[default]
    Sweep,
    Run,
    Test,
    Compare,
    /// A comparison whose sides are the values of an axis.
    CompareBy,
    /// A comparison of protocols under the faults of one scenario.
    CompareUnder,
    Fuzz,
    Explain,
    /// It works on a failure, or looks for one.
    Other,
}

/// What was typed for a command.
#[derive(Default)]
pub(crate) struct Typed {
    pub(crate) purpose: Purpose,
    /// Whether the line names no command.
    pub(crate) is_implied: bool,
    pub(crate) words: Vec<String>,
    /// Those of its flags.
    pub(crate) flags: Edits,
}

/// What the words mean.
#[derive(Debug, Default)]
pub(crate) struct Meaning {
    pub(crate) references: Vec<String>,
    /// Those that follow the edits of the flags.
    pub(crate) edits: Edits,
    /// Which meaning was taken of each name that has two.
    pub(crate) meanings: Vec<String>,
    /// What follows from the words.
    pub(crate) notes: Vec<String>,
    /// What was understood, if it is more than a name.
    pub(crate) asked: Option<String>,
    /// The same words for a shell.
    pub(crate) plain: Option<String>,
}

/// # Errors
/// When a word with `=` is neither a setting nor a fault.
pub(crate) fn read(typed: &Typed) -> Result<Meaning, Error> {
    let baselines = Baselines::default();
    if let Some(job) = job_of(typed) {
        let meaning = read_with(typed, &[job], &baselines)?;
        // With an axis, the name is that of a scenario whose points are compared.
        if meaning.edits.over.is_empty() && typed.flags.over.is_empty() {
            return Ok(meaning);
        }
    }
    read_with(typed, &[], &baselines)
}

/// A name of a command line that stands for a mechanism.
struct Substitute {
    name: String,
    reference: String,
    /// Whether the name stays, and the mechanism only says what the other words mean.
    is_job: bool,
}

/// The job whose coordinators a command line compares.
fn job_of(typed: &Typed) -> Option<Substitute> {
    let is_name = |text: &&String| !text.contains(['=', '<', '>']) && !catalog::is_table(text);
    let [name] = Vec::from_iter(typed.words.iter().filter(is_name))[..] else { return None };
    let (_, of_job) =
        use_case::JOBS.iter().find(|(job, _)| job == name && !Path::new(name).exists())?;

    let reference = format!("{}{of_job}", mechanism::PREFIX);
    (typed.purpose == Purpose::Compare).then(|| Substitute {
        name: name.clone(),
        reference,
        is_job: true,
    })
}

fn read_with(
    typed: &Typed,
    substitutes: &[Substitute],
    baselines: &Baselines,
) -> Result<Meaning, Error> {
    let mut reading = Reading::of(typed, substitutes, baselines);
    if !reading.is_short()
        && reading.meanings.is_empty()
        && reading.flagged_paths().is_empty()
        && reading.sides().is_empty()
    {
        return Ok(Meaning { references: typed.words.clone(), ..Meaning::default() });
    }

    // A mechanism has other keys than the example that it replaces, so the line is read again.
    let mechanisms = reading.mechanisms();
    if !mechanisms.is_empty() {
        return read_with(typed, &mechanisms, baselines);
    }

    let mut edits = reading.edits()?;
    for edit in
        edits.set.iter_mut().chain(&mut edits.over).filter(|it| it.origin == Origin::Command)
    {
        edit.origin = Origin::Words(Vec::new());
    }
    edits.line = Some(reading.arguments.line.clone());
    Ok(described(reading, edits))
}

/// Adds what the screen says of a line.
fn described(reading: Reading<'_>, edits: Edits) -> Meaning {
    let mut meaning =
        Meaning { edits, references: reading.references.clone(), ..Meaning::default() };
    if let [Substitute { name, is_job: true, .. }] = reading.substitutes {
        meaning.references[0].clone_from(name);
    }

    let mut asked = Vec::from_iter(reading.names.iter().map(|name| clean(name)));
    asked.extend(
        reading.arguments.words.iter().filter(|word| **word != Word::Unused).map(Word::to_string),
    );
    if asked.len() > reading.names.len() {
        meaning.asked = Some(asked.join(" · "));
        meaning.plain =
            Some(Vec::from_iter(reading.words.iter().map(|word| quoted(word))).join(" "));
    }

    // That a name means a scenario is a surprise, and that it means the protocol is none.
    if reading.prefers_protocol() {
        meaning.meanings = reading.meanings;
    } else {
        meaning.notes = reading.meanings;
    }
    meaning.notes.extend(reading.arguments.notes);
    meaning
}

/// Replaces the name of a system by that of its preset, as `redis` by `sentinel`. Returns a note for each.
pub(crate) fn name_presets(words: &mut [String]) -> Vec<String> {
    let mut notes = Vec::new();
    for name in words {
        let Some((preset, model)) = systems::managed_by(name) else { continue };
        // A file or a protocol of the user's keeps its name.
        if !Path::new(name).exists() && !catalog::exists(name) && catalog::exists(preset) {
            notes.push(format!("`{name}` stands for the preset `{preset}`: {model}"));
            preset.clone_into(name);
        }
    }
    notes
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(line: &str) -> Typed {
        Typed {
            is_implied: true,
            words: line.split(' ').map(str::to_owned).collect(),
            ..Typed::default()
        }
    }

    fn long(line: &str) -> String {
        let Meaning { references, edits, .. } = read(&typed(line)).expect("words that are known");
        let over = edits.over.iter().map(|edit| format!(" --over {edit}"));
        let set = edits.set.iter().map(|edit| format!(" --set {edit}"));
        references.into_iter().chain(over).chain(set).collect()
    }

    #[test]
    fn a_test_and_the_command_line_read_arguments_alike() {
        for (protocol, arguments, path, expected) in [
            ("raft", "latency=1-5ms", "network.latency", "1ms..5ms"),
            ("raft", "rate=600/min", "workload.rate", "10/s"),
            ("raft", "regions=eu,us,asia", "network.regions.asia", "n2"),
            ("raft", "duration=2min", "horizon", "2"),
            ("raft", "for=2sec crash=primary loss=5%", "fault[0].target", "leader"),
            ("raft", "cut=n0:n1 at=1s", "fault[1].from", "n1"),
            ("raft", "first_leader=n2", "protocol.first_leader", "2"),
            ("raft-kv", "reads=read_index", "protocol.reads", "index"),
            ("abd", "crash at=1s", "fault[0].target", "random"),
            ("pbft", "byzantine=1", "fault[0].strategy", "equivocate"),
        ] {
            let baselines = Baselines::default();
            let meaning =
                read_with(&typed(&format!("{protocol} {arguments}")), &[], &baselines).unwrap();
            assert_eq!(baselines.loads(), 1, "{arguments}");
            let of_command = crate::load::arguments::baselines::load(
                &format!("protocol:{protocol}"),
                meaning.edits.set,
            );

            let mut task =
                crate::search::task::Task::new(crate::load::point::entry(protocol).unwrap());
            task.settings = arguments.split(' ').map(str::to_owned).collect();
            let of_test = crate::search::task::words::read(&task).unwrap().0.points[0].resolved();
            assert_eq!(of_test, of_command.unwrap().points[0].resolved(), "{arguments}");
            let value = crate::load::point::at(&of_test, path).expect(path).to_string();
            assert!(value.contains(expected), "{arguments}: {value}");
        }
    }

    #[test]
    fn words_set_vary_and_add() {
        let told = long("voting/tie loss=5% rate=1/s,2/s protocol.timeout=1s");
        let expected = "voting/tie --over workload.rate=1/s,2/s --set network.loss=5% --set \
                        protocol.timeout=1s";
        assert_eq!(told, expected);
        let crash = r#"--over fault[0].for=1s,2s --set fault[0]={ for = "1s", kind = "crash", target = "n1" }"#;
        assert_eq!(
            long("raft/leader-crash crash=n1 for=1s,2s"),
            format!("raft/leader-crash {crash}")
        );
        assert!(
            long("raft regions=a,b;a,c")
                .ends_with(r#"--over network.regions=["a", "b"],["a", "c"]"#)
        );
    }

    #[test]
    fn the_name_of_a_protocol_stands_for_it_and_not_for_a_scenario_of_that_name() {
        assert_eq!(long("pbft"), "protocol:pbft");
    }
}
