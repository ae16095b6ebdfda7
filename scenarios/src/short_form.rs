//! The short form of a command line: scenarios, settings and faults as plain words.
//!
//! `synod raft loss=0%,5% crash=leader` is written out as `synod sweep raft --over network.loss=0%,5% --set
//! 'append.fault=[…]'`, which is then read like any other.

mod tables;
mod liars;
mod sides;
mod reading;
mod adaptation;
mod repair;
mod suggestion;
#[cfg(test)]
mod released_words;

use std::ffi::OsString;
use std::path::Path;

use clap::Command;

use self::reading::{Reading, vocabulary_of};
pub(crate) use self::repair::repaired;
pub(crate) use self::suggestion::suggest;
use crate::base::diagnostic::{clean, nearest, quoted};
use crate::base::error::Error;
use crate::base::typed::Line;
use crate::load::arguments::Baselines;
use crate::load::scenario::Overrides;
use crate::load::word::Word;
use crate::load::{catalog, mechanism, use_case};
use crate::runs::last_failure;
use crate::systems;

/// The command that a line without one stands for.
const EVERYDAY: &str = "sweep";

/// The folder in which `trace` looks if it is given nothing.
const RESULTS: &str = "results";

/// A command line that was written out.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct WrittenOut {
    /// All words, the program first.
    pub(crate) words: Vec<OsString>,
    /// Which meaning was taken of each name that has two.
    pub(crate) meanings: Vec<String>,
    /// What follows from the words.
    pub(crate) notes: Vec<String>,
    /// What was understood, if it is more than a name.
    pub(crate) asked: Option<String>,
    /// The plain words for a shell, unless options also change the scenarios.
    pub(crate) plain: Option<String>,
    /// The plain words as errors quote them.
    pub(crate) typed: Line,
}

/// Writes a command line out; `None` if it has no short form in it.
///
/// # Errors
/// When a word with `=` is neither a setting nor a fault.
pub(crate) fn write_out(
    words: &[OsString],
    command: &Command,
) -> Result<Option<WrittenOut>, Error> {
    let baselines = Baselines::default();
    if let Some(job) = job_of(words, command) {
        let written = write_out_with(words, command, &[job], &baselines)?;
        // With an axis, the name is that of a scenario whose points are compared.
        if written.as_ref().is_none_or(|it| !it.words.contains(&"--over".into())) {
            return Ok(written);
        }
    }
    write_out_with(words, command, &[], &baselines)
}

/// A name of a command line that stands for a mechanism.
struct Substitute {
    name: String,
    reference: String,
    /// Whether the name stays, and the mechanism only says what the other words mean.
    is_job: bool,
}

/// The job whose coordinators a command line compares.
fn job_of(words: &[OsString], command: &Command) -> Option<Substitute> {
    let (chosen, from) =
        chosen_command(words, command).filter(|(it, _)| it.get_name() == "compare")?;
    let texts = positionals(words, from, chosen).into_iter().filter_map(|at| words[at].to_str());
    let [name] = texts
        .filter(|text| !text.contains(['=', '<', '>']) && !catalog::is_table(text))
        .collect::<Vec<_>>()[..]
    else {
        return None;
    };
    let (_, of_job) =
        use_case::JOBS.iter().find(|(job, _)| *job == name && !Path::new(name).exists())?;
    let has_sides = words
        .iter()
        .any(|word| ["--by", "--faults"].iter().any(|it| word.to_string_lossy().starts_with(it)));
    let reference = format!("{}{of_job}", mechanism::PREFIX);
    (!has_sides).then(|| Substitute { name: name.to_owned(), reference, is_job: true })
}

fn write_out_with(
    words: &[OsString],
    command: &Command,
    substitutes: &[Substitute],
    baselines: &Baselines,
) -> Result<Option<WrittenOut>, Error> {
    let Some(mut reading) = Reading::of(words, command, substitutes, baselines) else {
        return Ok(None);
    };

    if reading.places.is_empty() && !words.contains(&"--".into()) {
        match reading.named {
            "trace" => return Ok(Some(with_last_failure(words))),
            "explain" => {
                let words = [words, &[crate::commands::explain::OVERVIEW.into()]].concat();
                return Ok(Some(WrittenOut { words, ..WrittenOut::default() }));
            }
            _ => {}
        }
    }
    if !reading.is_short()
        && reading.meanings.is_empty()
        && reading.flagged_paths().is_empty()
        && reading.sides().is_empty()
    {
        return Ok(None);
    }

    // A mechanism has other keys than the example that it replaces, so the line is read again.
    let mechanisms = reading.mechanisms();
    if !mechanisms.is_empty() {
        return write_out_with(words, command, &mechanisms, baselines);
    }

    let overrides = reading.overrides()?;
    reading.arguments.typed.arguments = [&overrides.set[..], &overrides.over].concat();
    let words = long_form(&reading, &overrides)?;
    Ok(Some(described(reading, words)))
}

/// A line of `trace` with the sweep that it means: the last one with a failure, or else the last one.
fn with_last_failure(words: &[OsString]) -> WrittenOut {
    // A number, a seed or a name was read off the screen of the last sweep.
    let is_choice = |word: &OsString| {
        matches!(word.to_string_lossy().split('=').next(), Some("--run" | "--seed" | "--only"))
    };
    let results = Path::new(RESULTS);
    let earlier =
        if words.iter().any(is_choice) { None } else { last_failure::before_latest(results) };

    let mut written = WrittenOut { words: words.to_vec(), ..WrittenOut::default() };
    if let Some(folder) = &earlier {
        let folder = clean(&folder.to_string_lossy());
        written
            .notes
            .push(format!("note: the last sweep has no failure, so this is from {folder}"));
    }
    written.words.push(earlier.unwrap_or_else(|| results.join("latest")).into());
    written
}

/// The line with its command, with references for its names, and with options for its arguments.
fn long_form(reading: &Reading<'_>, overrides: &Overrides) -> Result<Vec<OsString>, Error> {
    let command = reading.command.get_name();
    let takes_axes =
        reading.command.get_arguments().any(|option| option.get_long() == Some("over"));
    if let Some(axis) = overrides.over.first()
        && !takes_axes
    {
        let typed = &reading.arguments.typed;
        let word = typed.word_of(axis).unwrap_or(&typed.text);
        return Err(Error::Usage {
            message: format!("`{command}` takes one value of a setting, but `{word}` has several"),
            next: "give one value, or vary it in a sweep, which takes --seeds".to_owned(),
        });
    }

    let mut long = reading.words[..reading.from].to_vec();
    if reading.named.is_empty() {
        long.push(command.into());
    }
    // Seeds that are named are all run.
    let names_seeds = reading.arguments.value_of("sweep.seeds").is_some();
    for (place, word) in reading.words.iter().enumerate().skip(reading.from) {
        if reading.taken.contains(&place) || names_seeds && word == "--quick" {
            continue;
        }
        long.push(match word.to_str() {
            Some(name) if reading.substitute(name).is_some_and(|job| job.is_job) => word.clone(),
            Some(name) if reading.places.contains(&place) => reading.resolve(name).0.into(),
            _ => word.clone(),
        });
    }

    for (flag, values) in [("--over", &overrides.over), ("--set", &overrides.set)] {
        long.extend(values.iter().flat_map(|value| [flag.into(), value.into()]));
    }
    Ok(long)
}

/// Adds what the screen says of a line.
fn described(reading: Reading<'_>, words: Vec<OsString>) -> WrittenOut {
    const OVERRIDES: [&str; 5] = ["--set", "--over", "--only", "--profile", "--resume"];
    let mut written = WrittenOut { words, ..WrittenOut::default() };

    let mut asked = Vec::from_iter(reading.names.iter().map(|name| clean(name)));
    asked.extend(
        reading.arguments.words.iter().filter(|word| **word != Word::Unused).map(Word::to_string),
    );
    if asked.len() > reading.names.len() {
        written.asked = Some(asked.join(" · "));

        let texts = Vec::from_iter(reading.words.iter().map(|word| word.to_string_lossy()));
        if !texts.iter().any(|text| OVERRIDES.iter().any(|flag| text.starts_with(flag))) {
            written.plain = Some(
                Vec::from_iter(reading.places.iter().map(|place| quoted(&texts[*place]))).join(" "),
            );
        }
    }

    // That a name means a scenario is a surprise, and that it means the protocol is none.
    if reading.prefers_protocol() {
        written.meanings = reading.meanings;
    } else {
        written.notes = reading.meanings;
    }
    written.notes.extend(reading.arguments.notes);
    written.typed = reading.arguments.typed;
    written
}

/// The command of a line and the place of the first word after it, if it is one that takes plain words.
fn chosen_command<'a>(words: &[OsString], command: &'a Command) -> Option<(&'a Command, usize)> {
    let place = *positionals(words, 1, command).first()?;
    let first = words[place].to_str()?;
    let (chosen, from) = match command.find_subcommand(first) {
        Some(named) => (named, place + 1),
        None if first == "help" || is_misspelt(first, command) => return None,
        None => (command.find_subcommand(implied(first, words))?, place),
    };
    chosen.get_arguments().any(|it| it.get_long() == Some("set")).then_some((chosen, from))
}

/// Replaces the name of a system by that of its preset, as `redis` by `sentinel`. Returns a note for each.
pub(crate) fn name_presets(words: &mut [OsString], command: &Command) -> Vec<String> {
    let Some((chosen, from)) = chosen_command(words, command) else { return Vec::new() };
    let mut notes = Vec::new();
    for place in positionals(words, from, chosen) {
        let name = words[place].to_string_lossy().into_owned();
        let Some((preset, model)) = systems::managed_by(&name) else { continue };
        // A file or a protocol of the user's keeps its name.
        if !Path::new(&name).exists() && !catalog::exists(&name) && catalog::exists(preset) {
            notes.push(format!("`{name}` stands for the preset `{preset}`: {model}"));
            words[place] = preset.into();
        }
    }
    notes
}

/// A command line with the command that it implies, and with its plain words as they are.
pub(crate) fn with_command(words: &[OsString]) -> Vec<OsString> {
    let (mut words, command) = (words.to_vec(), crate::cli::command());
    if let Some((chosen, from)) = chosen_command(&words, &command)
        && words[from - 1] != chosen.get_name()
    {
        words.insert(from, chosen.get_name().into());
    }
    words
}

/// The command of a line that names none: one seed is a run, and a folder or a report for CI a test.
fn implied(first: &str, words: &[OsString]) -> &'static str {
    let has =
        |flag: &str| words.iter().any(|it| it.to_string_lossy().split('=').next() == Some(flag));
    let is_folder = Path::new(first).is_dir() && !catalog::exists(first);
    if is_folder || has("--junit") || has("--github") {
        "test"
    } else if has("--seed") {
        "run"
    } else {
        EVERYDAY
    }
}

/// The places of the words that are neither options nor their values.
pub(crate) fn positionals(words: &[OsString], from: usize, command: &Command) -> Vec<usize> {
    let (mut places, mut at) = (Vec::new(), from);
    while at < words.len() {
        let word = words[at].to_string_lossy();
        if word == "--" {
            break;
        }
        if !word.starts_with('-') || word == "-" {
            places.push(at);
        } else if !word.contains('=') {
            let takes_next = |it: &&clap::Arg| {
                let long = it.get_long().is_some_and(|name| word == format!("--{name}"));
                let short = it.get_short().is_some_and(|name| word == format!("-{name}"));
                (long || short) && it.get_action().takes_values()
            };
            let globals = ["--format", "--color"].contains(&&*word);
            at += usize::from(globals || command.get_arguments().any(|it| takes_next(&it)));
        }
        at += 1;
    }
    places
}

/// Whether a first word is rather a command that is misspelt than a scenario.
fn is_misspelt(word: &str, command: &Command) -> bool {
    let commands: Vec<&str> = command.get_subcommands().map(Command::get_name).collect();
    nearest(word, &commands).is_some()
        && !Path::new(word).exists()
        && !catalog::exists(word)
        && systems::without_preset(word).is_none()
        && systems::managed_by(word).is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn long(line: &str) -> String {
        let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        let written = write_out(&words, &crate::cli::command()).expect("words that are known");
        let words = written.map_or(words, |written| written.words);
        words.join(" ".as_ref()).to_string_lossy().into_owned()
    }

    #[test]
    fn a_file_stands_for_a_sweep_and_what_is_written_out_stays() {
        for line in [
            "synod sweep raft --seeds 0..3",
            "synod -q run raft",
            "synod list faults",
            "synod swep raft",
            "synod test crash pause",
        ] {
            assert_eq!(long(line), line);
        }
        assert_eq!(
            long("synod -q voting/tie --seeds 0..3"),
            "synod -q sweep voting/tie --seeds 0..3"
        );
        assert_eq!(long("synod raft --seed 3"), "synod run raft --seed 3");
        assert_eq!(long("synod trace --run 3"), "synod trace --run 3 results/latest");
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
            let words = Vec::from_iter(
                format!("synod {protocol} {arguments}").split(' ').map(OsString::from),
            );
            let baselines = Baselines::default();
            let written =
                write_out_with(&words, &crate::cli::command(), &[], &baselines).unwrap().unwrap();
            assert_eq!(baselines.loads(), 1, "{arguments}");
            let of_command = crate::load::arguments::baselines::load(
                &format!("protocol:{protocol}"),
                written.typed.arguments,
            );

            let mut task = crate::testing::Task::new(crate::load::point::entry(protocol).unwrap());
            task.settings = arguments.split(' ').map(str::to_owned).collect();
            let of_test = crate::testing::words::read(&task).unwrap().0.points[0].resolved();
            assert_eq!(of_test, of_command.unwrap().points[0].resolved(), "{arguments}");
            let value = crate::load::point::at(&of_test, path).expect(path).to_string();
            assert!(value.contains(expected), "{arguments}: {value}");
        }
    }

    #[test]
    fn words_set_vary_and_add() {
        let told = long("synod voting/tie loss=5% rate=1/s,2/s protocol.timeout=1s -o out");
        let expected = "synod sweep voting/tie -o out --over workload.rate=1/s,2/s --set network.loss=5% --set \
                        protocol.timeout=1s";
        assert_eq!(told, expected);
        let crash = r#"--over fault[0].for=1s,2s --set fault[0]={ for = "1s", kind = "crash", target = "n1" }"#;
        assert_eq!(
            long("synod raft/leader-crash crash=n1 for=1s,2s"),
            format!("synod sweep raft/leader-crash {crash}")
        );
        assert!(
            long("synod raft regions=a,b;a,c")
                .ends_with(r#"--over network.regions=["a", "b"],["a", "c"]"#)
        );
    }

    #[test]
    fn the_name_of_a_protocol_stands_for_it_and_not_for_a_scenario_of_that_name() {
        assert_eq!(long("synod pbft"), "synod sweep protocol:pbft");
    }

    #[test]
    fn an_unknown_word_is_told_with_the_one_that_is_near() {
        let words: Vec<OsString> = ["synod", "raft", "los=5%"].map(OsString::from).into();
        let command = crate::cli::command();
        let error = write_out(&words, &command).expect_err("`los` is no setting");
        let suggestion = suggest(&words, &error, &command).expect("a repair");
        assert_eq!(suggestion.command(), "synod raft loss=5%");
    }
}
