//! `script = "FILE"`: the recorded answers that the models of a job give.

use csv::StringRecord;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use sim_core::settings::Settings;

use super::files::Files;
use super::settings_at;
use crate::base::diagnostic::Diagnostic;
use crate::base::document::text_of;
use crate::formats::input::Input;
use crate::formats::sheet::Wrong;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NoOptions {}

pub(super) fn read(setting: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    if text_of(setting).is_some() {
        let (rules, _) = files.read("the answers", setting, |input, NoOptions {}| rules(input))?;
        *setting = settings_at(&rules, setting.origin);
    }
    Ok(())
}

/// One for each answer in either plain table. The texts stay as they are, because the job gets them.
fn rules(input: &Input<'_>) -> Result<Json, Wrong> {
    let place = |names: &StringRecord, name: &str| {
        names.iter().position(|it| it.eq_ignore_ascii_case(name))
    };
    let expected =
        "expected the columns question,agent,answer, or question and a column for each agent";
    let sheet = input
        .sheet(|names, _| place(names, "question").is_some())?
        .ok_or((0, expected.to_owned()))?;
    let [question, agent, answer, truth] =
        ["question", "agent", "answer", "truth"].map(|name| place(&sheet.names, name));

    let mut rules = Vec::new();
    for (line, row) in &sheet.rows {
        let cell = |column: Option<usize>| row.get(column?).filter(|text| !text.is_empty());
        let asked = cell(question).ok_or((*line, "this row has no question".to_owned()))?;
        let mut answers = Vec::new();
        if answer.is_some() {
            answers.push((cell(agent), cell(answer)));
        } else {
            let of_agents =
                (0..sheet.names.len()).filter(|it| ![question, truth].contains(&Some(*it)));
            answers.extend(of_agents.map(|column| (sheet.names.get(column), cell(Some(column)))));
        }

        for (agent, text) in answers {
            let mut rule = json!({ "question": asked, "answer": text.unwrap_or_default() });
            agent.into_iter().for_each(|name| rule["agent"] = json!(name));
            rules.push(rule);
        }
    }
    if rules.is_empty() { Err((0, expected.to_owned())) } else { Ok(rules.into()) }
}
