//! `synod job -- PROGRAM`: writes the scenario of a job, which `test` then searches.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use clap::ArgMatches;
use serde_json::{Value as Json, json};

use crate::base::diagnostic::quoted;
use crate::base::error::Error;
use crate::base::terminal::Terminal;
use crate::debug::shrink::in_toml;
use crate::load::program::seen_from;
use crate::runs::results::slug;

/// Writes the scenario, and returns the words that test it.
pub(crate) fn words(matches: &ArgMatches, terminal: &Terminal) -> Result<Vec<OsString>, Error> {
    let texts = |id: &str| Vec::from_iter(matches.get_many::<String>(id).into_iter().flatten());
    let command = texts("program");

    let file = match matches.get_one::<PathBuf>("save") {
        Some(file) if file.symlink_metadata().is_ok() => {
            let message = format!("{} exists already; nothing was written", file.display());
            return Err(Error::Usage {
                message,
                next: format!("synod test {}", quoted(&file.to_string_lossy())),
            });
        }
        Some(file) => file.clone(),
        None => {
            let name = name_of(&command);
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
    if let Some(team) = matches.get_one::<String>("team") {
        text += &in_toml("team", &json!(seen_from(&file, team)));
    }
    text += &format!("\n{}", in_toml("job", &job(matches, &command)?));
    for url in texts("tool") {
        text += &format!("\n[[tool]]\n{}", in_toml("url", &json!(url)));
    }
    crate::base::text_file::write(&file, text.trim_start())?;
    terminal.note(&format!("scenario {}", file.display()));

    let mut words = vec!["test".into(), file.into_os_string()];
    for option in ["seeds", "jobs"] {
        let values = matches.get_raw(option).into_iter().flatten();
        words.extend(values.map(|value| format!("--{option}={}", value.display()).into()));
    }
    Ok(words)
}

/// The last word that names a file is the script, if there is one.
fn name_of(command: &[&String]) -> String {
    let script = command.iter().rfind(|word| Path::new(word).is_file()).unwrap_or(&command[0]);
    slug(&Path::new(script).file_stem().unwrap_or_default().to_string_lossy())
}

fn job(matches: &ArgMatches, command: &[&String]) -> Result<Json, Error> {
    let mut job = json!({ "command": command });
    for key in ["deadline", "result"] {
        matches.get_one::<String>(key).into_iter().for_each(|text| job[key] = json!(text));
    }
    for key in ["most_calls", "tolerates"] {
        matches.get_one::<u32>(key).into_iter().for_each(|count| job[key] = json!(count));
    }
    matches.get_one::<f64>("most_cost").into_iter().for_each(|cost| job["most_cost"] = json!(cost));

    if let Some(hosts) = matches.get_many::<String>("unreachable") {
        job["unreachable"] = hosts.map(String::as_str).collect();
    }
    for pair in matches.get_many::<String>("env").into_iter().flatten() {
        // The value is not repeated in an error, since it may be a key.
        let refusal = |message: &str| Error::Usage {
            message: message.to_owned(),
            next: "--env PAYMENTS=http://payments".to_owned(),
        };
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
