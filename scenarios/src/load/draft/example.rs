//! The passes that turn a built-in example into the user's case, under `example = false`, `adapt` or `synod test`.
//!
//! Any other command line runs the [mechanism](crate::load::mechanism) of a use case, and adapts nothing.
//!
//! Only a scenario with a `[template]` table is affected. That table restates for any size what the example says of
//! single nodes. The values that remain of the example then lose their place in the built-in file: they count as
//! assumed, and each point fits them to its own agents, options and times.

mod fit;
mod inherited;
#[cfg(feature = "command-line")]
pub(crate) mod words;

pub(super) use fit::fit_example;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings, Value};

use super::{Draft, Step, scenario};
use crate::base::document::{at_mut, items, splice, take, take_at};
use crate::base::sources::Sources;
use crate::base::values::{plain, section};
use crate::load::catalog::is_built_in;
use crate::load::dropped::Dropped;
use crate::load::migrate::DEFAULTS;

pub(crate) const EXAMPLE: &str = "example";
pub(crate) const ADAPT: &str = "adapt";
pub(crate) const TEMPLATE: &str = "template";

/// Where the options of the example are noted, since the user may replace them.
pub(crate) const OPTIONS: &str = "template.options";

/// The key of `[template]` that lists the settings which only the example's own case has.
const ONLY_EXAMPLE: &str = "only_example";

/// A part of a built-in use case that gives way to the user's case.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Part {
    /// Its lists and options are fitted to the agents.
    Agents,
    /// `[template]` restates its faults and its adversary, which name single agents. This includes `times`.
    Faults,
    /// All of `[template]` applies, and ends the rows that it speaks of. This includes `faults`.
    Size,
    /// Its duration is derived anew, and its load and faults wait for model calls.
    Times,
    /// Its expectations are dropped, with the settings that `template.only_example` lists.
    Expectations,
}

/// The parts that give way. `example` decides for all of them.
fn parts(example: Option<bool>, adapt: Option<Vec<Part>>) -> Vec<Part> {
    use Part::{Agents, Expectations, Faults, Size, Times};
    let mut parts = match example {
        Some(true) => Vec::new(),
        Some(false) => vec![Agents, Size, Expectations],
        None => adapt.unwrap_or_default(),
    };
    // The faults of a template leave their times to be derived.
    for (part, included) in [(Size, Faults), (Faults, Times)] {
        if parts.contains(&part) && !parts.contains(&included) {
            parts.push(included);
        }
    }
    parts
}

fn is_of_example(setting: &Settings, sources: &Sources) -> bool {
    sources.find(setting.origin).is_some_and(|(source, _)| is_built_in(&source.name))
}

/// Lays `[template]` over the example. The command line comes later, since it refers to faults by their place.
pub(super) fn open_template(draft: &mut Draft<scenario::Context<'_>>) -> Step {
    // An example has its own team, and its own expectations in place of required events.
    if draft.root.get(TEMPLATE).is_some() {
        take(&mut draft.root, crate::load::mechanism::KEY);
    }
    let typed = |key: &str| {
        let value = draft.context.set.iter().rfind(|edit| edit.path() == key)?.value();
        Some(toml::from_str::<Json>(&format!("it = {value}")).ok()?["it"].take())
    };
    let value =
        |key: &str| typed(key).or_else(|| draft.root.get(key).map(plain)).unwrap_or_default();
    // The next pass reports values that are wrong.
    let parts = parts(value(EXAMPLE).as_bool(), serde_json::from_value(value(ADAPT)).ok());
    let Some(mut template) = draft.root.get(TEMPLATE).filter(|_| !parts.is_empty()).cloned() else {
        return Ok(());
    };
    let (root, sources) = (&mut draft.root, &*draft.context.sources);
    let dropped = &mut *draft.context.dropped;
    let has_own_times = parts.contains(&Part::Times);
    let derived: &[&str] =
        if has_own_times { &["horizon", "liveness_timeout", DEFAULTS] } else { &[] };
    for key in ["title"].iter().chain(derived) {
        if let Some(value) = root.get(key).filter(|it| is_of_example(it, sources)) {
            if *key != DEFAULTS {
                dropped.push(Dropped::new(key, value));
            }
            take(root, key);
        }
    }
    if let Value::Table(fields) = &mut template.value {
        fields.retain(|key, _| match key.as_str() {
            "options" | ONLY_EXAMPLE => false,
            "fault" | "adversary" => parts.contains(&Part::Faults),
            _ => parts.contains(&Part::Size),
        });
    }
    lay_over(root, "", &template, sources, dropped);
    if let Some(options) =
        root.at("workload.options").filter(|it| is_of_example(it, sources)).cloned()
    {
        let _ = splice(root, OPTIONS, Origin(0), options);
    }
    Ok(())
}

/// Sets the values of a table where the user has none. Each ends the example's axis over its setting.
fn lay_over(
    root: &mut Settings,
    prefix: &str,
    table: &Settings,
    sources: &Sources,
    dropped: &mut Vec<Dropped>,
) {
    let Value::Table(fields) = &table.value else { return };
    for (key, field) in fields {
        let path = format!("{prefix}{key}");
        if matches!(field.settings.value, Value::Table(_)) {
            lay_over(root, &format!("{path}."), &field.settings, sources, dropped);
        } else if root.at(&path).is_none_or(|it| is_of_example(it, sources)) {
            dropped.extend(root.at(&path).map(|old| Dropped::new(&path, old)));
            let _ = splice(root, &path, field.key, field.settings.clone());
            drop_axis(root, &path, sources, dropped);
        }
    }
}

fn drop_axis(root: &mut Settings, path: &str, sources: &Sources, dropped: &mut Vec<Dropped>) {
    if let Some(axes) = at_mut(root, "sweep.over")
        && let Some(axis) = axes.get(path).filter(|it| is_of_example(it, sources))
    {
        dropped.push(Dropped::new(&format!("matrix.{path}"), axis));
        take(axes, path);
    }
}

/// The settings of an example that are no part of the user's case.
fn example_data(root: &Settings, has_own_faults: bool) -> Vec<String> {
    let listed = root.get(TEMPLATE).and_then(|it| it.get(ONLY_EXAMPLE)?.read().ok());
    let mut paths: Vec<String> = listed.unwrap_or_default();
    if has_own_faults {
        // Members that come and go would hide what the user's faults do.
        paths.push("workload.turnover".to_owned());
        if root.get("fault").is_some_and(|it| items(it).is_empty()) {
            paths.extend(["network.loss", "network.duplicate"].map(str::to_owned));
        }
    }
    paths
}

/// Drops the expectations of the example, and takes the places from its other values.
pub(super) fn drop_example(draft: &mut Draft<scenario::Context<'_>>) -> Step {
    let (root, sources) = (&mut draft.root, &*draft.context.sources);
    let dropped = &mut *draft.context.dropped;
    let example = section(root, EXAMPLE, &mut draft.errors);
    let parts = parts(example, section(root, ADAPT, &mut draft.errors));
    take(root, EXAMPLE);
    take(root, ADAPT);
    if parts.is_empty() || root.get(TEMPLATE).is_none() {
        return Ok(());
    }
    let faults = root.get("fault");
    let has_own_faults = faults.is_some_and(|it| has_own(it, &|it| !is_of_example(it, sources)));
    if parts.contains(&Part::Expectations) {
        for path in example_data(root, has_own_faults) {
            if let Some(old) = root.at(&path).filter(|it| is_of_example(it, sources)) {
                dropped.push(Dropped::new(&path, old));
                take_at(root, &path);
            }
            drop_axis(root, &path, sources, dropped);
        }
    }
    // Expectations keep their places, which a failure names.
    let expectations = take(root, "expect");
    forget_places(root, sources);
    if let Some(mut expectations) = expectations {
        if let Value::List(all) = &mut expectations.settings.value
            && parts.contains(&Part::Expectations)
        {
            // `promises = "kept"` judges nothing: it allows the failures that the example's faults are there to show.
            let allows = |it: &Settings| !has_own_faults && it.get("promises").is_some();
            let is_dropped = |it: &mut Settings| is_of_example(it, sources) && !allows(it);
            dropped.extend(all.extract_if(.., is_dropped).map(|it| Dropped::new("expect", &it)));
        }
        let _ = splice(root, "expect", expectations.key, expectations.settings);
    }
    draft.set_default(ADAPT, &json!(parts));
    Ok(())
}

fn has_own(setting: &Settings, is_own: &dyn Fn(&Settings) -> bool) -> bool {
    is_own(setting)
        || match &setting.value {
            Value::Table(fields) => fields.values().any(|it| has_own(&it.settings, is_own)),
            _ => items(setting).iter().any(|it| has_own(it, is_own)),
        }
}

/// Keys keep their places, which give the axes their order.
fn forget_places(setting: &mut Settings, sources: &Sources) {
    if is_of_example(setting, sources) {
        setting.origin = Origin(0);
    }
    match &mut setting.value {
        Value::List(items) => items.iter_mut().for_each(|it| forget_places(it, sources)),
        Value::Table(fields) => {
            fields.values_mut().for_each(|it| forget_places(&mut it.settings, sources));
        }
        _ => {}
    }
}
