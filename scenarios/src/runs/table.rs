//! The tables of a sweep: their columns in order, and the cells of a row.
//!
//! The columns follow from the plan and never from the first row, so a table has the same shape
//! whatever happened. Empty means "not applicable"; nothing is ever `NaN`.

use std::cell::LazyCell;

use protocols::problem::decision::OPTION_INDEX;
use records::aggregate::witnessed;
use reports::cell::{number_cell, text_cell};
use reports::row::{CENSORED, FINGERPRINT, IDENTITY, VERDICT};
use sim_core::fault::FaultKind;
use sim_core::gauge::Curve;
use sim_core::outcome::{Metrics, Outcome};

use crate::base::key;
use crate::load::identity::identity;
use crate::load::point::Point;
use crate::runs::plan::Plan;

/// The header of `runs.csv`.
pub(crate) fn runs_header(plan: &Plan) -> Vec<String> {
    let mut header: Vec<String> = IDENTITY.map(String::from).into();
    header.extend(plan.parameters.iter().map(|parameter| parameter.column.clone()));
    header.extend(["n", "f"].into_iter().chain(VERDICT).map(String::from));
    for metric in Metrics::COLUMNS.iter().chain(plan.gauges.iter().copied()) {
        header.push(metric.name.to_owned());
        if metric.may_be_censored {
            header.push(format!("{}{CENSORED}", metric.name));
        }
    }
    header.extend(plan.kinds.iter().map(|kind| witness_column(*kind)));
    header.extend(plan.marks.iter().map(|mark| format!("mark_{mark}_count")));
    header.extend(FINGERPRINT.map(String::from));
    header.push("identity".to_owned());
    header
}

/// The column that says how much the strikes of a kind changed.
fn witness_column(kind: FaultKind) -> String {
    format!("fault_{}_count", kind.name().replace('-', "_"))
}

/// The row of one run.
pub(crate) fn run_row(run: u64, at: usize, plan: &Plan, outcome: &Outcome) -> Vec<String> {
    let (point, shared) = (&plan.points[at], &plan.cells[at]);
    let mut row = vec![run.to_string(), format!("p{at}"), outcome.seed.to_string()];
    row.extend(shared.iter().cloned());
    let first = outcome.first_violation();
    row.extend([
        outcome.verdict.word().to_owned(),
        text_cell(&outcome.reason).into_owned(),
        assumptions(outcome.assumptions_held).to_owned(),
        first.map_or_else(String::new, |breach| text_cell(breach.property).into_owned()),
        number_cell(first.map(|breach| breach.at.as_millis_f64())),
        outcome.breaches.len().to_string(),
    ]);
    records::cells::push_metrics(&mut row, outcome, &plan.gauges);
    row.extend(plan.kinds.iter().map(|kind| {
        let count = witnessed(outcome, point.simulation.setup(), *kind);
        number_cell(count.map(|count| count as f64))
    }));
    row.extend(plan.marks.iter().map(|mark| {
        let reached = outcome.marks.iter().find(|it| it.name == *mark);
        number_cell(reached.map(|it| it.count as f64))
    }));
    let hash = format!("{:016x}", outcome.fingerprint);
    row.extend([outcome.events.to_string(), hash.clone(), format!("h{hash}")]);
    row.push(text_cell(&identity(point)).into_owned());
    row
}

/// The rows of a run in `series.csv`: the points of its curves.
pub(crate) fn series_rows(
    run: u64,
    at: usize,
    plan: &Plan,
    outcome: &Outcome,
) -> impl Iterator<Item = [String; 8]> {
    let own @ Point { entry, .. } = &plan.points[at];
    let options = LazyCell::new(|| own.get(key::OPTIONS).unwrap_or_default());
    outcome.curves.iter().map(move |point| {
        let is_over_options = |curve: &Curve| curve.name == point.curve && curve.x == OPTION_INDEX;
        let option =
            entry.curves.iter().any(is_over_options).then(|| options.get(point.x as usize));
        [
            run.to_string(),
            format!("p{at}"),
            point.curve.to_owned(),
            point.node.map_or_else(String::new, |node| node.to_string()),
            number_cell(Some(point.x)),
            number_cell(Some(point.y)),
            point.weight.to_string(),
            option.flatten().map_or_else(String::new, |name| text_cell(name).into_owned()),
        ]
    })
}

/// The header of `failures.csv`.
pub(crate) const FAILURES_HEADER: [&str; 6] =
    ["run_id", "property", "class", "at_ms", "assumptions", "witness"];

/// The rows of a run in `failures.csv`: each promise that broke, or the panic.
pub(crate) fn failure_rows(run: u64, outcome: &Outcome) -> Vec<[String; 6]> {
    let row = |property: &str, class: &str, at: f64, held: bool, witness: &str| {
        [
            run.to_string(),
            text_cell(property).into_owned(),
            class.to_owned(),
            number_cell(Some(at)),
            assumptions(held).to_owned(),
            text_cell(witness).into_owned(),
        ]
    };
    if outcome.verdict == sim_core::outcome::Verdict::Panicked {
        let at = outcome.ended.as_millis_f64();
        return vec![row("panic", "panic", at, outcome.assumptions_held, &outcome.reason)];
    }
    let breaches = outcome.breaches.iter().map(|breach| {
        let class = class_word(breach.class);
        let at = breach.at.as_millis_f64();
        row(breach.property, class, at, breach.assumptions_held, &breach.witness)
    });
    breaches.collect()
}

/// Safety or liveness, as tables write it.
pub(crate) const fn class_word(class: sim_core::checker::Class) -> &'static str {
    match class {
        sim_core::checker::Class::Safety => "safety",
        sim_core::checker::Class::Liveness => "liveness",
    }
}

/// Whether the assumptions held, as tables write it.
pub(crate) const fn assumptions(held: bool) -> &'static str {
    if held { "held" } else { "exceeded" }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::seeds::Seeds;
    use crate::load::scenario::of_text;

    #[test]
    fn points_over_options_have_the_names_of_the_options() {
        let text = "horizon = \"2s\"\n[protocol]\nkind = \"voting\"\nnodes = 3\n[workload]\n\
                    options = [\"merge\", \"=rework\"]\nworth = [[90, 10]]\n";
        let scenario = of_text("vote.toml", text).expect("a scenario");
        let plan = Plan::new(vec![scenario], Some(Seeds::Range(0, 1))).expect("a plan");
        let outcome = plan.points[0].simulation.run(0);
        let rows: Vec<[String; 8]> = series_rows(0, 0, &plan, &outcome).collect();
        let names = rows.iter().map(|row| [2, 4, 7].map(|cell| &*row[cell]));
        let expected = [
            ["decided_by_option", "0", "merge"],
            ["first_choice_by_option", "0", "merge"],
            ["first_choice_by_option", "1", "'=rework"],
        ];
        assert_eq!(names.take(3).collect::<Vec<_>>(), expected);
    }
}
