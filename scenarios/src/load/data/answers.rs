//! `workload.answers`: recorded answers of agents.

use protocols::problem::decision::Answers;
use serde::Deserialize;
use serde_json::json;
use sim_core::settings::Settings;

use super::files::Files;
use super::settings_at;
use crate::diagnostic::Diagnostic;
use crate::document::entry_mut;

/// The file has no options.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Options {}

pub(super) fn read(root: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    let setting = entry_mut(root, "workload").and_then(|it| entry_mut(it, "answers"));
    let Some(setting) = setting.filter(|it| it.get("table").is_none()) else { return Ok(()) };
    let (answers, _) = files.read("the answers", setting, |input, Options {}| {
        Answers::try_from(crate::formats::answers::read(input)?).map_err(|reason| (0, reason))
    })?;
    *setting = settings_at(&json!(answers), setting.origin);
    Ok(())
}
