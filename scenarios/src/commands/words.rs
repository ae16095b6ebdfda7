//! Turns the plain words of a command into its references and edits.

use crate::arguments::{CompareArgs, OverArgs, ScenarioArgs, SweepArgs, TestArgs};
use crate::base::diagnostic::clean;
use crate::base::edit::{Edit, Edits};
use crate::base::error::Error;
use crate::base::key;
use crate::base::terminal::{Terminal, wrapped};
use crate::load::curve::CURVE;
use crate::load::scenario::selection;
use crate::short_form::{self, Meaning, Purpose, Typed};

/// The arguments of a command that its plain words concern.
pub(crate) struct Words<'a> {
    command: &'static str,
    purpose: Purpose,
    /// The only scenario, if the command takes just one. It is empty where the command has a default.
    single: Option<&'a mut String>,
    /// The other words. Of a command with several scenarios, their references remain.
    words: &'a mut Vec<String>,
    laid: &'a mut OverArgs,
    axes: Option<&'a mut Vec<Edit>>,
    quick: Option<&'a mut bool>,
}

impl<'a> Words<'a> {
    pub(super) fn new(
        command: &'static str,
        purpose: Purpose,
        words: &'a mut Vec<String>,
        laid: &'a mut OverArgs,
    ) -> Self {
        Self { command, purpose, single: None, words, laid, axes: None, quick: None }
    }

    pub(super) fn of_one(
        command: &'static str,
        purpose: Purpose,
        args: &'a mut ScenarioArgs,
    ) -> Self {
        let ScenarioArgs { scenario, words, over } = args;
        Self { single: Some(scenario), ..Self::new(command, purpose, words, over) }
    }

    pub(super) fn of_sweep(args: &'a mut SweepArgs) -> Self {
        let words = Self::new("sweep", Purpose::Sweep, &mut args.scenarios, &mut args.laid);
        Self { quick: Some(&mut args.quick), ..words.with_axes(&mut args.over) }
    }

    pub(super) fn of_test(args: &'a mut TestArgs) -> Self {
        Self {
            quick: Some(&mut args.quick),
            ..Self::new("test", Purpose::Test, &mut args.paths, &mut args.laid)
        }
    }

    pub(super) fn of_comparison(args: &'a mut CompareArgs) -> Self {
        let purpose = match (&args.faults, &args.by) {
            (Some(_), _) => Purpose::CompareUnder,
            (_, Some(_)) => Purpose::CompareBy,
            _ => Purpose::Compare,
        };
        let words = Self::new("compare", purpose, &mut args.sides, &mut args.laid);
        Self { quick: Some(&mut args.quick), ..words.with_axes(&mut args.over) }
    }

    pub(super) fn with_axes(self, axes: &'a mut Vec<Edit>) -> Self {
        Self { axes: Some(axes), ..self }
    }

    /// The setting is a word, so that the commands which the answer suggests have it too. A resumed sweep has no words.
    pub(super) fn with_curve(self) -> Self {
        self.words.extend((!self.words.is_empty()).then(|| format!("{CURVE}=true")));
        self
    }

    /// Reads them, and says how. `is_implied` if the line names no command; its last `literal` words stood after `--`.
    /// Returns the references, and all edits.
    pub(crate) fn read(
        self,
        is_implied: bool,
        literal: usize,
        terminal: &mut Terminal,
    ) -> Result<(Vec<String>, Edits), Error> {
        let first = self.single.as_deref().filter(|name| !name.is_empty()).cloned();
        let mut words = Vec::from_iter(first.into_iter().chain(self.words.drain(..)));
        self.laid.typed.clone_from(&words);
        let names = words.split_off(words.len().saturating_sub(literal));
        let presets = short_form::name_presets(&mut words);
        presets.iter().flat_map(|it| wrapped(it, "  ", 80)).for_each(|it| terminal.note(&it));

        let flags = self.laid.edits_with(self.axes.as_deref().map_or(&[], Vec::as_slice));
        let typed = Typed { purpose: self.purpose, is_implied, words, flags };
        let mut meaning = short_form::read(&typed)?;
        meaning.references.extend(names);
        self.check(&meaning, !typed.words.is_empty())?;
        self.tell(&meaning, terminal);

        let only = std::mem::take(&mut self.laid.selection.only);
        if typed.flags.all().next().is_none() && typed.flags.profile.is_none() && only.is_empty() {
            terminal.set_plain_words(meaning.plain);
        }
        // Seeds that are named are all run.
        if let Some(quick) = self.quick {
            *quick &= meaning.edits.set.iter().all(|edit| edit.path() != key::SEEDS.path);
        }

        self.laid.set.extend(meaning.edits.set);
        self.laid.set.extend((!only.is_empty()).then(|| selection::setting(&only)));
        self.laid.line = meaning.edits.line;
        let axes = [typed.flags.over, meaning.edits.over].concat();
        self.axes.into_iter().for_each(|own| own.clone_from(&axes));
        match self.single {
            Some(single) => *single = meaning.references.concat(),
            None => self.words.clone_from(&meaning.references),
        }
        Ok((meaning.references, self.laid.edits_with(&axes)))
    }

    fn check(
        &self,
        Meaning { references, edits, .. }: &Meaning,
        has_words: bool,
    ) -> Result<(), Error> {
        let command = self.command;
        let (message, next) = match (&references[..], edits.over.first()) {
            ([], _) if has_words => (
                format!("`{command}` needs a protocol, a system or a file"),
                format!("synod {command} raft {}", edits.line.as_deref().unwrap_or_default()),
            ),
            ([_, second, ..], _) if self.single.is_some() => (
                format!(
                    "unexpected argument `{}`: `{command}` takes one scenario, and then words such as loss=5%",
                    clean(second)
                ),
                "synod explain, for all such words".to_owned(),
            ),
            (_, Some(axis)) if self.axes.is_none() => (
                format!(
                    "`{command}` takes one value of a setting, but `{}` has several",
                    axis.word(edits.line.as_deref().unwrap_or_default())
                ),
                "give one value, or vary it in a sweep, which takes --seeds".to_owned(),
            ),
            _ => return Ok(()),
        };
        Err(Error::usage(message, next))
    }

    fn tell(&self, meaning: &Meaning, terminal: &Terminal) {
        // An answer begins with what ran, so only other commands say how the words were read.
        let has_setup = !matches!(
            self.purpose,
            Purpose::Test | Purpose::Fuzz | Purpose::Explain | Purpose::Other
        );
        let is_wanted = terminal.is_verbose() || !has_setup;

        let notes = meaning.meanings.iter().filter(|_| is_wanted).chain(&meaning.notes);
        let asked = meaning.asked.iter().filter(|_| is_wanted);
        let asked = asked.flat_map(|it| wrapped(&format!("asked    {it}"), "         ", 80));
        notes.flat_map(|it| wrapped(it, "  ", 80)).chain(asked).for_each(|it| terminal.note(&it));
    }
}
