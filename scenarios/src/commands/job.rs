//! `synod job -- PROGRAM`: writes the scenario of a job, which `test` then searches.

use std::fs;
use std::path::{Path, PathBuf};

use records::secrets;
use serde_json::{Value as Json, json};

use crate::arguments::{Format, TestArgs, ThreadArgs};
use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::overwrite::{self, Output};
use crate::base::seeds::Seeds;
use crate::base::terminal::Terminal;
use crate::base::text_file;
use crate::load::as_written::{self, FROM_ENV};
use crate::load::program::seen_from;
use crate::load::scenario;
use crate::runs::results::slug;
use crate::search::shrink::in_toml;

#[derive(clap::Args)]
pub(crate) struct JobArgs {
    /// The program and its arguments, such as: -- python3 agents.py
    #[arg(required = true, last = true)]
    program: Vec<String>,
    /// It must end within this time; default: 1h.
    #[arg(long, value_name = "TIME")]
    deadline: Option<String>,
    /// It may send so many requests to the provider.
    #[arg(long, value_name = "N")]
    most_calls: Option<u32>,
    /// Its calls may cost so much, at the prices of --team.
    #[arg(long, value_name = "COST")]
    most_cost: Option<f64>,
    /// A line of its output must match this.
    #[arg(long, value_name = "REGEX")]
    result: Option<String>,
    /// It must succeed after so many failures; default: 3.
    #[arg(long, value_name = "N")]
    tolerates: Option<u32>,
    /// The models, with their times and prices.
    #[arg(long, value_name = "FILE")]
    team: Option<String>,
    #[arg(
        long,
        value_name = "URL",
        help = "An endpoint that counts effects, such as http://payments/refunds"
    )]
    tool: Vec<String>,
    /// A host that it may look for in vain, such as that of its telemetry.
    #[arg(long, value_name = "HOST")]
    unreachable: Vec<String>,
    /// A variable of the program; a NAME alone takes your value. No other is inherited.
    #[arg(long, value_name = "NAME[=VALUE]")]
    env: Vec<String>,
    /// Write the scenario to this new file; default: below results.
    #[arg(long, value_name = "FILE")]
    save: Option<PathBuf>,
    /// The cases of the search; default: 0..100.
    #[arg(long)]
    seeds: Option<Seeds>,
    #[command(flatten)]
    threads: ThreadArgs,
}

/// Writes the scenario, and tests it.
pub(super) fn job(args: &JobArgs, format: Format, terminal: &mut Terminal) -> Result<u8, Error> {
    let file = match &args.save {
        Some(file) if overwrite::check(file, Output::Saved).is_err() => {
            let shown = quoted(&file.to_string_lossy());
            let message = format!("{shown} exists already; nothing was written");
            let next = format!("synod test {shown}, which runs it, or --save with another name");
            return Err(Error::usage(message, next));
        }
        Some(file) => write(args, file).map(|()| file.clone())?,
        None => own_file(args)?,
    };
    terminal.note(&format!("scenario {}", file.display()));

    let (paths, seeds) = (vec![file.to_string_lossy().into_owned()], args.seeds.clone());
    super::test::test(
        &TestArgs { paths, seeds, threads: args.threads, ..TestArgs::default() },
        format,
        terminal,
    )
}

/// The scenario of this very job below `results`, which is written unless it is there. Another job, or an edit, keeps its file.
fn own_file(args: &JobArgs) -> Result<PathBuf, Error> {
    let (stem, mut number) = (name_of(&args.program), 1);
    loop {
        let name = if number == 1 { stem.clone() } else { format!("{stem}-{number}") };
        let file = Path::new("results").join(&name).join(format!("{name}.toml"));
        if file.symlink_metadata().is_err() {
            return write(args, &file).map(|()| file);
        }
        if fs::read_to_string(&file).ok() == Some(text(args, &file)?) {
            return Ok(file);
        }
        number += 1;
    }
}

/// Writes the scenario if it is valid and its program can run. Otherwise it would refuse the corrected command.
fn write(args: &JobArgs, file: &Path) -> Result<(), Error> {
    let folder = Path::new(".").join(file.parent().unwrap_or(Path::new("")));
    let new = Vec::from_iter(
        folder.ancestors().take_while(|it| !it.exists() && it.file_name().is_some()),
    );
    fs::create_dir_all(&folder).map_err(Error::io("write", file))?;

    let written = text(args, file).and_then(|text| {
        super::machines::admit(&scenario::unwritten(file, &text)?.points)?;
        text_file::write(file, Output::Saved, text)
    });
    written.inspect_err(|_| new.iter().for_each(|folder| _ = fs::remove_dir(folder)))
}

/// The scenario as it stands in this file.
fn text(args: &JobArgs, file: &Path) -> Result<String, Error> {
    let mut text = super::save::with_format("");
    let here = seen_from(file, ".");
    if !here.is_empty() {
        text += &in_toml("folder", &json!(here));
    }
    if let Some(team) = &args.team {
        text += &in_toml("team", &json!(seen_from(file, team)));
    }
    text += &format!("\n{}", in_toml("job", &table(args, &command(&args.program))?));
    for url in &args.tool {
        text += &format!("\n[[tool]]\n{}", in_toml("url", &json!(url)));
    }
    Ok(text)
}

/// The words of a program, with placeholders for the values of flags such as `--api-key`.
fn command(program: &[String]) -> Vec<String> {
    let (mut words, mut before) = (Vec::new(), "");
    for word in program {
        words.push(as_written::without_secrets(before, &escaped(word)));
        before = word;
    }
    words
}

/// A word of the shell has no placeholders.
fn escaped(word: &str) -> String {
    word.replace("{{", r"\{{")
}

/// The last word that names a file is the script, if there is one.
fn name_of(command: &[String]) -> String {
    let script = command.iter().rfind(|word| Path::new(word).is_file()).unwrap_or(&command[0]);
    slug(&Path::new(script).file_stem().unwrap_or_default().to_string_lossy())
}

fn table(args: &JobArgs, program: &[String]) -> Result<Json, Error> {
    let JobArgs { deadline, most_calls, most_cost, result, tolerates, unreachable, .. } = args;
    let mut job = json!({
        "command": program, "deadline": deadline, "result": result, "most_calls": most_calls,
        "tolerates": tolerates, "most_cost": most_cost, "unreachable": unreachable,
    });
    job.as_object_mut().expect("a table").retain(|_, it| !it.is_null() && *it != json!([]));

    for pair in &args.env {
        let (name, value) =
            pair.split_once('=').map_or((pair.as_str(), None), |(name, it)| (name, Some(it)));
        // A lone word may be a key that lacks its name, so no error repeats it.
        if value.is_none() && std::env::var_os(name).is_none() {
            let message = "--env takes NAME=VALUE, or the name of a variable that is set";
            return Err(Error::usage(message, "--env PAYMENTS=http://payments"));
        }
        job["env"][name] = match value {
            None => json!({ FROM_ENV: name }),
            Some(value) if secrets::is_secret(name, value) => {
                json!({ FROM_ENV: secrets::set_aside(name, value) })
            }
            Some(value) => json!(as_written::without_secrets("", &escaped(value))),
        };
    }
    Ok(job)
}
