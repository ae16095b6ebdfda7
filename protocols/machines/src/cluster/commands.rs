//! Clients that run a command for each operation, such as `psql` or `redis-cli`.
//!
//! A command gets its operation through placeholders. It answers with its exit status, and with the numbers that it prints.

use std::collections::BTreeMap;
use std::ffi::OsString;

use serde_json::Value as Json;
use sim_core::protocol::Context;

use super::Cluster;
use super::keys::{Client, Workload};
use super::words::{Values, is_used};
use super::workload::{Answer, Request};
use crate::invariant::Invariant;
use crate::problem::Note;
use crate::{Hosted, Program, System};

/// So much of an output is quoted.
const QUOTED: usize = 300;

/// The property that no command of the workload `own` fails.
pub(super) const TEST_COMMAND: &str = "test_command";

/// The status by which such a command says that it cannot tell: `EX_TEMPFAIL` of `sysexits.h`.
pub(crate) const CANNOT_TELL: u8 = 75;

/// How a command has ended.
#[derive(Clone, Copy)]
pub(crate) enum CommandEnd<'a> {
    Success,
    /// It has said that it cannot tell, or has taken too long.
    Unknown(&'a str),
    Failure(&'a str),
}

/// Tells the checker what a test command has found.
pub(super) fn judge(request: &Request, end: CommandEnd<'_>, ctx: &mut Context<'_, Hosted>) {
    let witness = match end {
        CommandEnd::Success => None,
        CommandEnd::Unknown(_) => return,
        CommandEnd::Failure(how) => {
            // The last round would repeat the command until it succeeds.
            System::current().run().has_failed = true;
            let (first, quote) = how.split_once('\n').unwrap_or((how, ""));
            let client = System::current().label(ctx.me());
            let mut text = format!(
                "the command of {client} for `{request}` {first}. One that cannot tell, as after a connection error, must exit with {CANNOT_TELL}."
            );
            text.extend(quote.lines().map(|line| format!("\n{line}")));
            Some(text)
        }
    };
    ctx.indicate(Note::Judged(TEST_COMMAND, witness));
}

pub(super) fn invariant(client: &Client) -> Option<Invariant> {
    (!client.commands.is_empty()).then(|| Invariant::judged(TEST_COMMAND))
}

/// The operations of a client, each with its placeholders beside `host`.
fn operations(client: &Client) -> Vec<(&'static str, &'static [&'static str])> {
    let mut all: Vec<(_, &[_])> = match client.workload {
        Workload::Register | Workload::Keys => {
            vec![("read", &["key"]), ("write", &["key", "value"])]
        }
        Workload::Set => vec![("add", &["value"]), ("read", &[])],
        Workload::Queue => vec![("enqueue", &["value"]), ("dequeue", &[])],
        Workload::Own => vec![("run", &["seed"])],
        Workload::Append | Workload::Stream => Vec::new(),
    };
    all.extend((client.cas == Some(true)).then_some(("cas", &["key", "expected", "value"][..])));
    all.extend(client.setup.then_some(("setup", &[][..])));
    all
}

/// What stands for a field until there is an operation. Braces would also match a text in which they were escaped.
fn placeholder(name: &str) -> String {
    format!("\u{e000}{name}\u{e000}")
}

impl Cluster {
    pub(super) fn check_commands(&mut self, client: &Client) {
        match (&client.command, client.commands.is_empty()) {
            (Some(_), true) => return,
            (Some(_), false) => {
                return self
                    .refuse("client.commands", "a client has `command` or `commands`; remove one");
            }
            (None, true) => {
                return self.refuse(
                    "client",
                    "add a `command` that reads operations, or `commands` with one for each",
                );
            }
            (None, false) if client.workload == Workload::Append => {
                return self.refuse(
                    "client.commands",
                    "the transactions of `append` need a program; name it in `command`",
                );
            }
            (None, false) if client.workload == Workload::Stream => {
                return self.refuse(
                    "client.commands",
                    "the subscriptions of `stream` need a program; name it in `command`",
                );
            }
            (None, false) => {}
        }

        let needed = operations(client);
        let names = Vec::from_iter(needed.iter().map(|(name, _)| format!("`{name}`"))).join(", ");
        for name in client.commands.keys().filter(|name| needed.iter().all(|it| it.0 != *name)) {
            let help = if name == "setup" { "add setup = true" } else { "check the `workload`" };
            self.refuse(
                &format!("client.commands.{name}"),
                format!("its operations are {names}; {help}"),
            );
        }
        for (name, fields) in needed {
            let Some(command) = client.commands.get(name) else {
                self.refuse("client.commands", format!("add `{name}`; its operations are {names}"));
                continue;
            };

            // A register has only one key, and a command of `own` may do the same each time.
            let texts =
                Vec::from_iter(command.texts().into_iter().chain(client.env.values().cloned()));
            for field in fields {
                let is_needed =
                    ["value", "expected"].contains(field) || client.workload == Workload::Keys;
                if is_needed && !is_used(field, &texts) {
                    self.refuse(
                        &format!("client.commands.{name}"),
                        format!("it lacks {{{{{field}}}}}"),
                    );
                }
                if self.keys.vars.contains_key(*field) {
                    self.refuse(
                        &format!("vars.{field}"),
                        "the commands of the client have this name for their operation",
                    );
                }
            }
        }
    }

    /// Adds those of the next client, and returns one of them. The placeholders of an operation stay in them.
    pub(super) fn add_commands(&mut self, client: &Client, Values(of_client): Values) -> Program {
        let mut programs = BTreeMap::new();
        for (name, fields) in operations(client) {
            let Some(command) = client.commands.get(name) else { continue };
            let mut values = Values(of_client.clone());
            values.0.remove("address");
            values.0.extend(
                fields.iter().chain(&["host"]).map(|it| ((*it).to_owned(), placeholder(it))),
            );

            let key = format!("commands.{name}");
            programs.insert(
                name.to_owned(),
                self.program(command, &client.env, &values, "client", &key),
            );
        }

        let any = programs.values().next().cloned().unwrap_or_else(|| Program::new(""));
        self.commands.push(programs);
        any
    }

    /// What a client runs for an operation, given the fields of its line.
    pub(super) fn command(&self, client: usize, line: &Json) -> Program {
        let fields = line.as_object().expect("a line is an object");
        let text_of =
            |value: &Json| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        let fill = |word: &mut OsString| {
            let mut text = word.to_string_lossy().into_owned();
            for (name, value) in fields {
                text = text.replace(&placeholder(name), &text_of(value));
            }
            *word = text.into();
        };

        let mut program = self.commands[client][&text_of(&line["f"])].clone();
        program.arguments.iter_mut().chain(program.environment.values_mut()).for_each(fill);
        program
    }
}

impl Request {
    /// Reads what a command has printed before it exited with success. An error says what was expected.
    pub(super) fn answer_of_command(&self, output: &str) -> Result<Answer, String> {
        let is_separator = |letter: char| letter.is_whitespace() || letter == ',';
        let words = output.split(is_separator).filter(|word| !word.is_empty());
        let numbers: Option<Vec<i64>> = words.map(|word| word.parse().ok()).collect();

        let expected = match (self, numbers.as_deref()) {
            (Self::Read(_) | Self::Dequeue, Some(one @ ([] | [_]))) => {
                return Ok(Answer::Ok(one.first().copied().into()));
            }
            (Self::Swap(..), Some([count @ (0 | 1)])) => {
                return Ok(Answer::Ok((*count == 1).into()));
            }
            (Self::Swap(..), _) => "1 if it has set the key, and 0 if that had another value",
            (Self::ReadAll, Some(all)) => return Ok(Answer::Ok(all.into())),
            (Self::Read(_) | Self::Dequeue, _) => "one whole number, or nothing if there is none",
            (Self::ReadAll, _) => "whole numbers, with blanks, commas or line breaks between them",
            _ => return Ok(Answer::Ok(Json::Null)),
        };
        let quote = String::from_iter(output.trim_end().chars().take(QUOTED));
        Err(format!(
            "has a command for `{self}` that printed {quote:?} and exited with 0. It must print {expected}, and exit with \
             another status after an error"
        ))
    }
}

/// The answer of a command that has ended in this way. Nothing tells whether it has had an effect.
pub(super) fn failure(end: &str) -> Answer {
    let (first, last) = (end.lines().next().unwrap_or_default(), end.lines().skip(2).last());
    let text = last.map_or(format!("its command {first}"), |line| {
        format!("its command {first}: {}", line.trim())
    });
    Answer::Info(text.chars().take(QUOTED).collect())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;
    use serde_json::json;

    use super::{Answer, Request};

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn only_numbers_are_an_answer(numbers in prop::collection::vec(any::<i64>(), 0..4), gap in "[ ,\r\n\t]{1,3}", word in "[a-z(.]{1,4}") {
            let output = String::from_iter(numbers.iter().map(|number| format!("{number}{gap}")));
            prop_assert_eq!(Request::ReadAll.answer_of_command(&output), Ok(Answer::Ok(json!(numbers))));
            let single = (numbers.len() < 2).then(|| Answer::Ok(json!(numbers.first())));
            prop_assert_eq!(Request::Read(0).answer_of_command(&output).ok(), single);
            prop_assert!(Request::ReadAll.answer_of_command(&(output + &word)).is_err());
        }
    }
}
