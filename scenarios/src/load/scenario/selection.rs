//! `--only`, which stands for the key `sweep.only`: the configurations that are run, by their identities.
//!
//! All configurations of a scenario are built first, so that the selected ones have the times, and so the runs, that
//! they have beside the others.

use serde_json::json;
use sim_core::settings::Settings;

use super::Scenario;
use crate::base::diagnostic::{Diagnostic, clean, did_you_mean, nearest, quoted};
use crate::base::document::{items, text_of};
use crate::base::edit::Edit;
use crate::base::error::Error;
use crate::base::key;
use crate::base::lists::distinct;
use crate::load::expect::Claim;
use crate::load::identity::{identity, is_called};
use crate::load::point::Point;
use crate::load::regions::one_or_more;
use crate::load::scenario::listed::KIND;

pub(crate) const ONLY: &str = key::ONLY.path;

/// The most identities that an error lists.
const LISTED: usize = 20;

/// The edit that selects these configurations.
pub(crate) fn setting(names: &[String]) -> Edit {
    Edit::new(ONLY, &json!(names))
}

/// The names in an edit, if it is such a selection.
pub(crate) fn names_in(edit: &Edit) -> Option<Vec<String>> {
    let value = (edit.path() == ONLY).then(|| edit.value())?;
    let table: toml::Table = format!("names = {value}").parse().ok()?;
    table.get("names")?.clone().try_into().ok()
}

/// The error for a value that is neither a name nor a list of names.
pub(super) fn check(root: &Settings) -> Option<Diagnostic> {
    let written = root.at(ONLY)?;
    let is_list =
        !items(written).is_empty() && items(written).iter().all(|it| text_of(it).is_some());
    if is_list || text_of(written).is_some() {
        return None;
    }
    let error = Diagnostic::new("E0302", format!("invalid value for `{ONLY}`"), written.origin);
    Some(error.label("a label, a preset or a protocol, or a list of them"))
}

/// The names that a scenario selects; none if it runs all its configurations.
fn wanted(scenario: &Scenario) -> Vec<String> {
    let Some(first) = scenario.points.first() else { return Vec::new() };
    let document = first.document();
    let Some(written) = document.at(ONLY) else { return Vec::new() };
    one_or_more(written).iter().filter_map(text_of).map(str::to_owned).collect()
}

fn is_wanted(point: &Point, names: &[String]) -> bool {
    names.iter().any(|name| is_called(point, name))
}

/// The identities of some points, each once.
pub(crate) fn identities<'a>(points: impl Iterator<Item = &'a Point>) -> Vec<String> {
    distinct(points.map(identity))
}

/// The error for a name that none of these configurations has.
pub(crate) fn unknown(name: &str, known: &[String]) -> Error {
    let known: Vec<&str> = known.iter().take(LISTED).map(String::as_str).collect();
    let (near, all) = (did_you_mean(name, &known), known.join(", "));
    let example = nearest(name, &known).or(known.first().copied()).unwrap_or("NAME");
    let message = format!("no configuration is called `{}`: there are {all}{near}", clean(name));
    Error::usage(message, format!("the same command with --only {}", quoted(example)))
}

/// Refuses a name that none of these points has.
pub(crate) fn check_names<'a>(
    names: &[String],
    points: impl Iterator<Item = &'a Point> + Clone,
) -> Result<(), Error> {
    match names.iter().find(|name| !points.clone().any(|point| is_called(point, name))) {
        Some(name) => Err(unknown(name, &identities(points))),
        None => Ok(()),
    }
}

/// Keeps the configurations that the scenarios themselves select.
pub(super) fn keep_wanted(scenarios: &mut Vec<Scenario>) -> Result<(), Error> {
    keep(scenarios, wanted)
}

/// Keeps the configurations of each scenario that `names_of` gives for it, and the scenarios that have any.
pub(crate) fn keep(
    scenarios: &mut Vec<Scenario>,
    names_of: impl Fn(&Scenario) -> Vec<String>,
) -> Result<(), Error> {
    let all: Vec<String> = scenarios.iter().flat_map(&names_of).collect();
    check_names(&all, scenarios.iter().flat_map(|scenario| &scenario.points))?;

    scenarios.retain_mut(|scenario| {
        let names = names_of(scenario);
        if names.is_empty() {
            return true;
        }
        let has_any = scenario.points.iter().any(|point| is_wanted(point, &names));
        if has_any {
            keep_points(scenario, &names);
        }
        has_any
    });
    Ok(())
}

/// Removes the other points, with the expectations and charts that are only about them.
fn keep_points(scenario: &mut Scenario, names: &[String]) {
    // The new place of each point.
    let mut places: Vec<Option<usize>> = Vec::new();
    let dropped = std::mem::take(&mut scenario.points[0].derived.dropped);
    for point in std::mem::take(&mut scenario.points) {
        let is_kept = is_wanted(&point, names);
        places.push(is_kept.then_some(scenario.points.len()));
        scenario.points.extend(is_kept.then_some(point));
    }
    scenario.points[0].derived.dropped.splice(0..0, dropped);

    let moved = |points: &[usize]| points.iter().filter_map(|at| places[*at]).collect();
    for expectation in &mut scenario.expectations {
        if let Claim::Promises { protocols } = &mut expectation.claim {
            let mut is_kept = expectation.points.iter().map(|at| places[*at].is_some());
            protocols.retain(|_| is_kept.next() == Some(true));
        }
        expectation.points = moved(&expectation.points);
    }
    scenario.expectations.retain(|expectation| !expectation.points.is_empty());
    #[cfg(feature = "charts")]
    scenario.charts.retain_mut(|chart| {
        chart.points = moved(&chart.points);
        !chart.points.is_empty()
    });

    if identities(scenario.points.iter()).len() == 1 {
        forget_protocol_axis(scenario);
    }
}

/// One configuration does not vary its protocol, and so has the same swept settings as the others.
fn forget_protocol_axis(scenario: &mut Scenario) {
    scenario.axes.retain(|axis| axis.path != "protocol" && axis.path != KIND);
    for point in &mut scenario.points {
        if let Some(place) = point.params.iter().position(|(path, _)| path == KIND) {
            point.params.remove(place);
            point.understood.remove(place);
        }
    }
}
