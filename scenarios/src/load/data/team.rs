//! `team = "FILE"`: a TOML file with one `[[agent]]` for each member.

use sim_core::settings::{Settings, Value};

use super::files::{Files, wrong};
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{entry_mut, take, text_of};
use crate::load::catalog::DATA;

pub(super) fn read(root: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    let Some(setting) = entry_mut(root, "team") else { return Ok(()) };
    let Some(name) = text_of(setting) else { return Ok(()) };
    let found = (files.find)(&format!("{DATA}{name}"), files.folder).map_err(|error| {
        wrong(clean(&format!("cannot read the team: {}", error.reason())), setting.origin)
            .label("a file with [[agent]] tables, or several names such as planner,coder")
    })?;
    // Its values keep their places, so that an error shows the line of the file.
    let (folder, source) = (found.folder, files.sources.add(found.shown, found.text));
    let mut file = files.sources.parse(source).map_err(|mut errors| errors.swap_remove(0))?;
    let agents = take(&mut file, "agent");
    if let Value::Table(others) = &file.value
        && let Some((key, field)) = others.first_key_value()
    {
        let title = format!("unknown key `{}` in a team", clean(key));
        return Err(wrong(title, field.key).label("a team has only [[agent]] tables"));
    }
    match agents.map(|field| field.settings.value) {
        Some(list @ Value::List(_)) => setting.value = list,
        _ => {
            return Err(wrong("the team has no [[agent]] table", setting.origin)
                .label("write [[agent]], and below it name = \"planner\""));
        }
    }

    // An agent may name a file of measured times, which lies beside the file of the team.
    let folder = folder.as_deref();
    super::read_value(
        "team",
        setting,
        &mut Files { folder, find: files.find, sources: files.sources },
    )
}
