//! `synod job -- PROGRAM`: writes the scenario of a job, which `test` then searches.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value as Json, json};

use crate::arguments::{Format, TestArgs, ThreadArgs};
use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::seeds::Seeds;
use crate::base::terminal::Terminal;
use crate::debug::shrink::in_toml;
use crate::load::program::seen_from;
use crate::runs::results::slug;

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
    /// A variable of the program; none is inherited.
    #[arg(long, value_name = "NAME=VALUE")]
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
        Some(file) if file.symlink_metadata().is_ok() => {
            let message = format!("{} exists already; nothing was written", file.display());
            let next = format!("synod test {}", quoted(&file.to_string_lossy()));
            return Err(Error::usage(message, next));
        }
        Some(file) => file.clone(),
        None => {
            let name = name_of(&args.program);
            Path::new("results").join(&name).join(format!("{name}.toml"))
        }
    };
    let folder = Path::new(".").join(file.parent().unwrap_or(Path::new("")));
    fs::create_dir_all(&folder).map_err(Error::io("create", &folder))?;

    let mut text = String::new();
    let here = seen_from(&file, ".");
    if !here.is_empty() {
        text += &in_toml("folder", &json!(here));
    }
    if let Some(team) = &args.team {
        text += &in_toml("team", &json!(seen_from(&file, team)));
    }
    text += &format!("\n{}", in_toml("job", &table(args)?));
    for url in &args.tool {
        text += &format!("\n[[tool]]\n{}", in_toml("url", &json!(url)));
    }
    crate::base::text_file::write(&file, text.trim_start())?;
    terminal.note(&format!("scenario {}", file.display()));

    let (paths, seeds) = (vec![file.to_string_lossy().into_owned()], args.seeds.clone());
    super::test::test(
        &TestArgs { paths, seeds, threads: args.threads, ..TestArgs::default() },
        format,
        terminal,
    )
}

/// The last word that names a file is the script, if there is one.
fn name_of(command: &[String]) -> String {
    let script = command.iter().rfind(|word| Path::new(word).is_file()).unwrap_or(&command[0]);
    slug(&Path::new(script).file_stem().unwrap_or_default().to_string_lossy())
}

fn table(args: &JobArgs) -> Result<Json, Error> {
    let JobArgs {
        program, deadline, most_calls, most_cost, result, tolerates, unreachable, ..
    } = args;
    let mut job = json!({
        "command": program, "deadline": deadline, "result": result, "most_calls": most_calls,
        "tolerates": tolerates, "most_cost": most_cost, "unreachable": unreachable,
    });
    job.as_object_mut().expect("a table").retain(|_, it| !it.is_null() && *it != json!([]));

    for pair in &args.env {
        // The value is not repeated in an error, since it may be a key.
        let refusal = |message: &str| Error::usage(message, "--env PAYMENTS=http://payments");
        let (name, value) =
            pair.split_once('=').ok_or_else(|| refusal("--env takes NAME=VALUE"))?;
        if name.ends_with("_API_KEY")
            && ["OPENAI", "ANTHROPIC"].iter().any(|it| name.starts_with(it))
        {
            return Err(refusal(
                "the simulated provider needs no key, and the scenario would store it",
            ));
        }
        job["env"][name] = json!(value);
    }
    Ok(job)
}
