//! Files that earlier releases wrote wrongly: examples of votes by 0.1.5, and runs of Sentinel by 0.1.7.

use sim_core::settings::{Settings, Value};
use sim_core::time::Duration;

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{merge, read_at, take, take_at, text_of};
use crate::base::key;
use crate::base::values::plain;
use crate::load::draft::example::{EXAMPLE, OPTIONS, TEMPLATE};
use crate::load::draft::file::{Context, extended};
use crate::load::draft::{Draft, Step, point};
use crate::load::identity::RESOLVED_FROM_PATH;

/// The resolved scenario of a vote under `example = false` has the example's values before they were fitted, and does
/// not say which these are. They become the example's again.
pub(crate) fn reopen_stored_example(draft: &mut Draft<Context<'_>>) -> Step {
    let Draft { root, context: Context { found, sources, chain, find, .. }, .. } = draft;
    let is_dropped = root.get(EXAMPLE).is_some_and(|it| it.value == Value::Bool(false));
    let Some(options) = root.at(OPTIONS).filter(|_| is_dropped && root.get("extends").is_none())
    else {
        return Ok(());
    };
    let name = root.get("name").and_then(text_of).unwrap_or_default().to_owned();
    let Ok(example) = find(&format!("catalog:{name}"), None) else {
        let title = "this file does not name the use case that it was fitted from";
        let error = Diagnostic::new("E0103", title, options.origin);
        return Err(
            vec![error.label("write a line such as name = \"code-review\" at the top")].into()
        );
    };
    let mut example = extended(example, sources, chain, find)?;
    take(&mut example, "sweep");
    take(&mut example, "expect");
    let template = example.get(TEMPLATE).cloned().unwrap_or_else(Settings::empty);
    remove_equal(root, &merge(example.clone(), template));
    *root = merge(example, std::mem::replace(root, Settings::empty()));
    chain.notes.push(format!(
        "{}: values that equal those of the example {} count as the example's",
        found.shown,
        clean(&name)
    ));
    Ok(())
}

/// Removes the values of a table that another one has too.
fn remove_equal(table: &mut Settings, other: &Settings) {
    let Value::Table(fields) = &mut table.value else { return };
    fields.retain(|key, field| {
        let Some(theirs) = other.get(key) else { return true };
        let is_equal = plain(&field.settings) == plain(theirs);
        remove_equal(&mut field.settings, theirs);
        !is_equal
    });
}

/// The preset of Sentinel in 0.1.7 had a fixed time in place of the election. The Sentinels now hold that election, so
/// a run or a saved case that lists the time would pay for it twice.
pub(crate) fn drop_time_of_election(draft: &mut Draft<point::Context>) -> Step {
    const ELECTION: Duration = Duration::from_millis(1_230);

    let root = &draft.root;
    let has_election = root.at("protocol.managed_by").and_then(text_of) == Some("monitors")
        && read_at(root, key::PROMOTION.path) == Some(ELECTION);
    // A saved case need not name its preset, but it has fixed defaults.
    let lists_preset =
        root.at(RESOLVED_FROM_PATH).is_some() || super::earlier_defaults(root).is_some();
    // Every later preset has this key, so beside it the time is the user's own.
    let is_of_later_preset =
        ["protocol.like", "protocol.full_copy_delay"].iter().any(|path| root.at(path).is_some());

    if has_election && lists_preset && !is_of_later_preset {
        take_at(&mut draft.root, key::PROMOTION.path);
        draft.context.derived.notes.push(format!(
            "note: `promotion = \"{ELECTION}\"` is left out: in 0.1.7 it stood for the election of the Sentinels, which is now \
             simulated"
        ));
    }
    Ok(())
}
