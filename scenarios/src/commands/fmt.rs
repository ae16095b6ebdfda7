//! `synod fmt`: rewrites scenario files in the short form, and keeps their results.

use std::path::Path;

use serde_json::json;

use crate::arguments::{FmtArgs, Format};
use crate::base::error::Error;
use crate::base::key;
use crate::base::terminal::Terminal;
use crate::base::text_file;
use crate::load::case::Case;
use crate::load::catalog;
use crate::load::expect::{Claim, Share};
use crate::load::rewrite::shortened;
use crate::load::scenario::{self, Overrides, Recorded};
use crate::load::system_file;

/// Rewrites each file, or with `--check` names those that would change.
///
/// # Errors
/// When a file is no valid scenario, or cannot be written.
pub(crate) fn fmt(args: &FmtArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    // All are looked at first, so that a refusal of `fmt *` has changed nothing.
    let references = super::test::references(&args.paths, &[])?;
    for file in &references {
        require_scenario_file(file)?;
    }

    let (mut code, mut files) = (0, Vec::new());
    for file in references {
        let bytes = std::fs::read(&file).map_err(Error::io("read", &file))?;
        let written = text_file::decoded(&bytes, &file)?;
        // What loads is its expansion, and a question or a case has no shorter form.
        if super::question::Question::read(file.as_ref())?.is_some()
            || Case::read(file.as_ref(), &written)?.is_some()
        {
            continue;
        }
        let shown = super::quoted(&file);
        let (read, _) = scenario::load(
            std::slice::from_ref(&file),
            &Overrides::default(),
            Terminal::colours_errors(),
        )?;
        let mut old = read[0].recorded();
        // What was loaded has references in place of its secrets.
        old.files[0].text = written;
        let before = &old.files[0].text;
        let mut new = old.clone();
        new.files[0].text = shortened(before).unwrap_or_default();
        if new.files[0].text.lines().eq(before.lines()) {
            continue;
        }
        if before.contains("\r\n") {
            new.files[0].text = new.files[0].text.replace("\r\n", "\n").replace('\n', "\r\n");
        }
        let (result, words) = if meaning(&new) != meaning(&old) {
            ("kept", "left as it is, since the short form would run differently".to_owned())
        } else if args.check {
            code = 12;
            ("differs", "not in the short form".to_owned())
        } else {
            text_file::store(file.as_ref(), &new.files[0].text)?;
            ("rewritten", "rewritten".to_owned())
        };
        if format != Format::Json {
            terminal.line(&format!("{shown}: {words}"))?;
        }
        files.push(json!({ "file": file, "result": result }));
    }
    if format == Format::Json {
        terminal
            .document(&json!({ "schema": "synod.fmt/1", "files": files, "exit_code": terminal.exit_code(code) }))?;
    }
    Ok(code)
}

/// A server's configuration and a table of answers load too. But their scenario is made from them, and is not their text.
fn require_scenario_file(file: &str) -> Result<(), Error> {
    let (path, shown) = (Path::new(file), super::quoted(file));
    if !path.is_file() {
        let message = format!("{shown} is no file");
        return Err(Error::usage(message, "synod fmt FILE, or a folder"));
    }

    let is_of_server = catalog::find(file, None).is_ok_and(|it| system_file::is_packed(&it.text));
    let is_no_scenario =
        || !text_file::read(path).is_ok_and(|text| system_file::is_scenario(&text));
    let kind = if is_of_server || system_file::has_server_ending(path) && is_no_scenario() {
        "a server's configuration"
    } else if catalog::is_table(path) {
        "a table of answers"
    } else {
        return Ok(());
    };
    let message =
        format!("{shown} is {kind}; fmt rewrites only scenarios, and has changed no file");
    let next = "the same command without it, or synod fmt FOLDER for the .toml files of a folder";
    Err(Error::usage(message, next))
}

/// What a scenario runs and expects, as it is and under each of its profiles.
fn meaning(recorded: &Recorded) -> Vec<Option<String>> {
    let root: toml::Table = recorded.files[0].text.parse().unwrap_or_default();
    let profiles =
        root.get(key::PROFILE.path).and_then(toml::Value::as_table).into_iter().flatten();
    let under = |profile: Option<String>| {
        let overrides = Overrides { profile, ..Overrides::default() };
        let read =
            scenario::restore(std::slice::from_ref(recorded), &overrides, false).ok()?.pop()?;
        let points: Vec<_> = read.points.iter().map(|it| (it.label(), it.resolved())).collect();
        let is_usual = |claim: &Claim| match claim {
            Claim::Verdict { verdict, share: Share::All } => verdict.word() == "pass",
            claim => *claim == Claim::Sound { waived: Vec::new() },
        };
        let expected = read.expectations.iter().filter(|it| !is_usual(&it.claim));
        let expected: Vec<_> = expected.map(|it| (&it.claim, &it.points, it.margin)).collect();
        Some(format!("{} {points:?} {expected:?}", read.seeds))
    };
    profiles.map(|(name, _)| Some(name.clone())).chain([None]).map(under).collect()
}
