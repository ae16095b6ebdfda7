//! `workload.ballots`: the options, the opinions and the number of agents of an election.

use protocols::algorithms::election::OPTIONS_MAX;
use serde_json::json;
use sim_core::settings::{Settings, Value};

use super::files::{Files, wrong};
use super::{forget_nodes, protocols, set_nodes, settings_at};
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{entry_mut, splice, take};
use crate::formats::input::listed;

pub(super) fn read(root: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    let Some(workload) = entry_mut(root, "workload") else { return Ok(()) };
    let Some(field) = take(workload, "ballots") else { return Ok(()) };
    let origin = field.settings.origin;
    match ["options", "worth", "opinions"].map(|key| Some((key, workload.get(key)?.origin))) {
        // Both came from the ballots that these replace.
        [Some((_, one)), Some((_, other)), None] if one == other => forget_nodes(root, one),
        [Some((key, _)), ..] | [_, Some((key, _)), _] | [.., Some((key, _))] => {
            return Err(wrong(format!("`ballots` and `{key}` cannot both be given"), origin));
        }
        [None, None, None] => {}
    }
    let (election, found) = files.read("the ballots", &field.settings, |input, options| {
        let election = crate::formats::ballots::read(input, &options)?;
        match election.options.len() {
            0..=OPTIONS_MAX => Ok(election),
            count => Err((0, format!(
                "there are {count} options, but a vote has at most {OPTIONS_MAX}: {}; leave some out with \
                 ballots = {{ file = \"…\", without = [\"…\"] }}",
                listed(election.options.iter().rev())
            ))),
        }
    })?;
    for (path, list) in
        [("workload.options", json!(election.options)), ("workload.worth", json!(election.worth))]
    {
        splice(root, path, field.key, settings_at(&list, origin))
            .map_err(|it| wrong(it, origin))?;
    }
    let voters = election.worth.len();
    set_nodes(root, voters, origin);
    match protocols(root)
        .iter()
        .filter_map(|it| it.get("nodes"))
        .find(|it| it.value != Value::Integer(voters as i64))
    {
        Some(nodes) => {
            let title = format!(
                "`{}` has {voters} ballots, and `nodes` is another number",
                clean(&found.stem)
            );
            Err(wrong(title, nodes.origin).label("remove `nodes`"))
        }
        None => Ok(()),
    }
}
