//! The answer that a comparison begins with: its metric, the verdict, and unequal guarantees.

use std::collections::BTreeSet;

use records::outage::UNAVAILABLE;
use serde_json::{Value as Json, json};
use sim_core::fault::{Fault, FaultSpec};
use sim_core::outcome::Verdict;
use sim_core::target::Target;

use super::sides::{self, Concluded, grouped};
use super::{difference, unequal};
use crate::base::diagnostic::{clean, clipped};
use crate::base::key;
use crate::base::numbers::{and, capitalised};
use crate::findings::columns::{Cell, NO_OUTAGE};
use crate::findings::compared::{Compared, FIXED, rate};
use crate::findings::comparison::{Meaning, Side};
use crate::findings::equal_defaults::Withdrawn;
use crate::findings::gate::Gate;
use crate::findings::ranking::{ENOUGH_PAIRS, Unproven, Win, sample};
use crate::output::outcome::{Mark, noun};
use crate::output::screen::saturation;
use crate::output::{caveat, effect};

/// A mark and its sentence.
pub(super) type Marked = (Mark, String);

/// All sentences of the answer. The first has the mark of the exit code, so a failure comes before any effect.
pub(super) fn sentences(
    compared: &Compared<'_>,
    conclusions: &[Concluded],
    gate: &Gate<'_>,
) -> Vec<Marked> {
    let worst = Mark::of_status(gate.status());
    let mut others = verdicts(compared, conclusions);
    // Runs that fail as their scenario expects are no failure of the comparison.
    for (mark, _) in others.iter_mut().filter(|(mark, _)| *mark < worst.min(Mark::Caveat)) {
        *mark = Mark::Permitted;
    }
    let mut all = Vec::from_iter(others.extract_if(.., |(mark, _)| *mark < Mark::Caveat));
    all.sort_by_key(|(mark, _)| *mark);

    let is_explained = gate.status().passes() || all.first().is_some_and(|it| it.0 == worst);
    if !gate.limits.is_empty() || !is_explained {
        // The pass of the sides' own runs would read as a second verdict.
        others.retain(|(mark, _)| *mark != Mark::Pass);
        all.insert(0, super::gate::verdict(gate, compared));
    }
    all.extend(if compared.curves.is_empty() { ranking(compared) } else { vec![peaks(compared)] });
    all.extend(others);
    let guarantees = unequal::guarantees(compared, conclusions);
    if !guarantees.is_empty() {
        all.push((Mark::Caveat, guarantees.join(" ")));
    }
    all
}

/// The failed runs, then the conclusions of single sides that these do not imply.
fn verdicts(compared: &Compared<'_>, conclusions: &[Concluded]) -> Vec<Marked> {
    let mut all = Vec::new();
    all.extend(failures(compared, Verdict::Unsafe).map(|text| (Mark::Fail, text)));
    let stalls = failures(compared, Verdict::Stalled);
    all.extend(stalls.map(|text| (Mark::Fail, text + &stall_witnesses(compared))));
    // Whether runs that checked nothing leave a side undecided is in its conclusion.
    if !conclusions.iter().all(Concluded::is_known) {
        for verdict in [Verdict::Nondeterministic, Verdict::Panicked] {
            all.extend(failures(compared, verdict).map(|text| (Mark::Fail, text)));
        }
        all.extend(failures(compared, Verdict::Inconclusive).map(|text| (Mark::Undecided, text)));
    }
    all.extend(sides::conclusions(compared, conclusions));
    if all.is_empty() {
        all.push(pass(compared, conclusions));
    }
    all
}

/// What stalled, and for whom. A table of outages does not show it, since a node can fall behind while all clients are
/// served.
fn stall_witnesses(compared: &Compared<'_>) -> String {
    const MOST: usize = 2;
    let mut told = Vec::new();
    for (name, standing) in compared.names.iter().zip(&compared.standings) {
        if let Some((witness, seed)) = &standing.observed.stall {
            told.push(format!(" {name}, seed {seed}, violates {}.", clipped(&clean(witness), 200)));
        }
    }
    told.truncate(MOST);
    told.concat()
}

/// The sides that have runs with this verdict, and how many.
fn failures(compared: &Compared<'_>, verdict: Verdict) -> Option<String> {
    let mut statements = Vec::new();
    for (at, side) in compared.sides.iter().enumerate() {
        let (runs, observed) = (rate(side, verdict), &compared.standings[at].observed);
        if runs.hits == 0 {
            continue;
        }
        let mut text = format!("in {} of {} runs", runs.hits, runs.total);
        if verdict == Verdict::Unsafe && !observed.violated.is_empty() {
            text +=
                &format!(" ({})", observed.violated[..observed.violated.len().min(2)].join(", "));
        }
        if verdict != Verdict::Inconclusive && observed.is_outside {
            text += ", outside the fault model";
        }
        statements.push((compared.names[at].as_str(), text));
    }
    let (opening, verbs) = match verdict {
        Verdict::Unsafe => ("Not ranked: ", ["violates safety", "violate safety"]),
        Verdict::Stalled => ("", ["stalls", "stall"]),
        Verdict::Panicked => ("", ["panics", "panic"]),
        Verdict::Nondeterministic => ("", ["is not repeatable", "are not repeatable"]),
        _ => ("UNDECIDED: ", ["was not checked", "were not checked"]),
    };
    let mut clauses = Vec::new();
    for (names, text) in grouped(statements) {
        let verb = verbs[usize::from(names.len() > 1)];
        clauses.push(format!("{} {verb} {text}", and(&names)));
    }
    (!clauses.is_empty()).then(|| format!("{opening}{}.", clauses.join("; ")))
}

/// The verdict where all sides keep their contracts. Harm that these permit takes the check mark away.
fn pass(compared: &Compared<'_>, conclusions: &[Concluded]) -> Marked {
    let mut harmed = Vec::new();
    for (name, standing) in compared.names.iter().zip(&compared.standings) {
        let harms: Vec<String> = standing.observed.harms.iter().filter_map(noun).collect();
        if !harms.is_empty() {
            harmed.push((name.as_str(), and(&harms)));
        }
    }
    let mut clauses = Vec::new();
    for (names, harms) in grouped(harmed) {
        clauses.push(match names.len() {
            1 => format!("{} has {harms}", names[0]),
            count if count == compared.sides.len() => format!("each has {harms}"),
            _ => format!("{} have {harms}", and(&names)),
        });
    }
    if !clauses.is_empty() {
        return (Mark::Permitted, format!("PASS on every side, but {}.", clauses.join("; ")));
    }
    let is_harmless = !conclusions.iter().any(Concluded::has_permitted_violation);
    (if is_harmless { Mark::Pass } else { Mark::Permitted }, "PASS on every side.".to_owned())
}

/// A large difference that could not be tested, and the seeds that would test it.
fn too_few(compared: &Compared<'_>, unproven: &Unproven) -> String {
    let Unproven { column, at, sides, pairs, seeds } = *unproven;
    let measured = &compared.ranking.columns[column];
    let [one, other] = sides.map(|side| {
        let value = effect::value(&measured.column, &measured.cells[at][side]);
        format!("{value} with {}", compared.names[side])
    });
    let place = if compared.labels.len() > 1 {
        format!(" at {}", compared.labels[at])
    } else {
        String::new()
    };
    format!(
        "Too few runs to rank the sides in {}{place}: {one}, {other}, but only {pairs} of {seeds} seeds have a \
         value on both sides. Try seeds=0..{}.",
        effect::noun(&measured.column),
        (ENOUGH_PAIRS * seeds).div_ceil(pairs).next_multiple_of(10),
    )
}

/// The sides whose leader a fault hits, if its target is a fixed node and so does not say that.
fn lost_leaders(compared: &Compared<'_>) -> Option<String> {
    let [FaultSpec { fault, .. }] = &compared.sides[0].about.as_ref()?.faults[..] else {
        return None;
    };
    let is_of_links =
        matches!(fault, Fault::Partition { .. } | Fault::OneWay { .. } | Fault::Link { .. });
    let (false, &[Target::Node(node)]) = (is_of_links, &fault.targets()[..]) else { return None };
    let mut names = Vec::new();
    for (side, name) in compared.sides.iter().zip(&compared.names) {
        if sample(side, 0, "failover_ms").len() == side.points[0].1.len() {
            names.push(name);
        }
    }
    let is_unequal = !names.is_empty() && names.len() < compared.sides.len();
    is_unequal.then(|| {
        format!(
            "{node} is the leader of {}; another target may rank the sides otherwise.",
            and(&names)
        )
    })
}

/// The milliseconds in which a client of a side has asked every node.
fn longest_retry(side: &Side) -> Option<f64> {
    let settings = &side.about.as_ref()?.settings;
    let timeout = settings.get(key::TIMEOUT)?;
    Some(timeout.as_millis_f64() * settings.get(key::NODES)? as f64)
}

/// The failovers, where the outages do not tell the sides apart because they end with the clients' next retry.
fn hidden_failover(compared: &Compared<'_>) -> Option<String> {
    /// An outage that is so much longer than its failover is mostly the wait for that retry.
    const HIDDEN: f64 = 1.2;
    let columns = &compared.ranking.columns;
    let outage = columns.get(FIXED).filter(|it| it.column.metric == UNAVAILABLE)?;
    let place = columns.iter().position(|it| it.column.metric.starts_with("failover_"))?;
    if effect::significant(compared, FIXED).is_some() || effect::is_tie(compared, place) {
        return None;
    }

    let mut is_hidden = false;
    for (outages, failovers) in outage.cells.iter().zip(&columns[place].cells) {
        for ((outage, failover), side) in outages.iter().zip(failovers).zip(compared.sides) {
            let (outage, failover) = (outage.value()?, failover.value()?);
            // No retry explains more. A leader may have outlasted a time without a quorum, which its failover then lacks.
            if longest_retry(side).is_some_and(|retry| outage - failover > retry) {
                return None;
            }
            is_hidden |= outage > HIDDEN * failover;
        }
    }
    let ranked =
        effect::significant(compared, place).map(|it| format!("; {it}")).unwrap_or_default();
    is_hidden.then(|| {
        format!(
            "{}{ranked}. Clients notice it only at their next retry.",
            effect::values(compared, place)
        )
    })
}

/// The tail of the latency, where the medians do not tell the sides apart and the tails do.
fn hidden_tail(compared: &Compared<'_>) -> Option<String> {
    let place = |metric| compared.ranking.columns.iter().position(|it| it.column.metric == metric);
    if place("decide_p50_ms")? != FIXED || effect::significant(compared, FIXED).is_some() {
        return None;
    }
    let tail = place("decide_p99_ms")?;
    let ranked = effect::significant(compared, tail)?;
    let values = effect::values(compared, tail);

    // The first request of each client has to find the leader, and a few such requests make the tail.
    let mut clients = BTreeSet::new();
    for about in compared.sides.iter().filter_map(|side| side.about.as_ref()) {
        clients.extend(about.settings.get(key::CLIENTS));
    }
    Some(match clients.last().filter(|_| clients.len() > 1) {
        Some(most) => format!("{values}, but with unequal numbers of clients: try clients={most}."),
        None => format!("{values}; {ranked}."),
    })
}

/// A sentence for each pair of sides that equal defaults leave without a ranking.
fn withdrawn(compared: &Compared<'_>) -> Vec<String> {
    let mut sentences = Vec::new();
    let is_same_case = |one: &Withdrawn, next: &Withdrawn| {
        (one.win.better, one.win.worse) == (next.win.better, next.win.worse)
            && one.settings == next.settings
    };
    for all in compared.withdrawn.chunk_by(is_same_case) {
        let noun = |it: &Withdrawn| effect::noun(&compared.ranking.columns[it.win.column].column);
        let [better, worse] =
            [all[0].win.better, all[0].win.worse].map(|side| &compared.names[side]);
        let whose = match all[0].is_on_both {
            true => " on both sides".to_owned(),
            false => format!(", which equals the defaults of {worse}"),
        };
        sentences.push(format!(
            "Not ranked in {}: the lead of {better} is gone with {}{whose}.",
            and(&Vec::from_iter(all.iter().map(noun))),
            all[0].settings
        ));
    }
    sentences
}

/// The peak of each curve.
fn peaks(compared: &Compared<'_>) -> Marked {
    let clause = |curve| format!("{} with {}", saturation::peak(curve), curve.label);
    let clauses: Vec<String> = compared.curves.iter().map(clause).collect();
    (Mark::Figures, format!("Peak throughput: {}.", clauses.join(", ")))
}

/// Each side's value of the metric that was fixed before the runs, and whether they differ significantly.
fn ranking(compared: &Compared<'_>) -> Vec<Marked> {
    let is_safe = |side: &usize| !compared.standings[*side].is_unsafe;
    let safe: Vec<usize> = (0..compared.sides.len()).filter(is_safe).collect();
    if safe.len() < 2 {
        return Vec::new();
    }
    let Some(measured) = compared.ranking.columns.get(FIXED) else {
        return vec![(
            Mark::Figures,
            "The sides have no metric in common that tells them apart.".to_owned(),
        )];
    };
    // A side that was not checked or mostly stalls wins nothing, however much it differs.
    let is_ranked = |side: &usize| {
        let stalled = rate(&compared.sides[*side], Verdict::Stalled);
        let has_value =
            |cells: &Vec<Cell>| cells[*side].value().is_some() || cells[*side] == NO_OUTAGE;
        compared.standings[*side].can_win
            && 2 * stalled.hits <= stalled.total
            && measured.cells.iter().all(has_value)
    };
    let (values, mut all) = (effect::values(compared, FIXED), Vec::new());
    let named = compared.headline.filter(|row| {
        !compared.named.is_empty()
            && safe[0] == 0
            && (row.meaning != Meaning::Open || row.pairs.censored() > 0)
    });
    if let Some(significant) = effect::significant(compared, FIXED) {
        all.push((Mark::Figures, format!("{values}; {significant}.")));
    } else if compared.withdrawn.iter().any(|it| it.win.column == FIXED) {
        all.push((Mark::Figures, format!("{values}; no ranking.")));
    } else if let Some(headline) = named {
        all.push((Mark::Figures, difference::sentence(compared, headline)));
    } else if effect::is_tie(compared, FIXED) {
        let lossy = Vec::from_iter(compared.lossy_sides().iter().map(|it| &compared.names[*it]));
        let verdict = match lossy.len() {
            count if count == 0 || count == compared.sides.len() => "a tie, within 5 %".to_owned(),
            _ => format!("within 5 %, but {} can lose writes", and(&lossy)),
        };
        all.push((Mark::Figures, format!("{values}; {verdict}.")));
    } else if let Some(unproven) = compared.ranking.unproven(compared.sides, FIXED) {
        all.push((Mark::Figures, too_few(compared, &unproven)));
    } else if !safe.iter().all(is_ranked) || !compared.ranking.is_tested(FIXED) {
        all.push((Mark::Figures, format!("{values}.")));
    } else if let Some(needed) = compared.ranking.needed(compared.sides[0].points[0].1.len()) {
        all.push((
            Mark::Figures,
            format!("{values}. Too few runs to rank the sides: at least {needed} are needed."),
        ));
    } else if let Some(seeds) = seeds_for_many(compared, &safe) {
        let advice = format!("Too few seeds to rank {} sides: try seeds={seeds}", safe.len());
        all.push((Mark::Figures, format!("{values}. {advice}.")));
    } else {
        all.push((Mark::Figures, format!("{values}; no significant difference.")));
    }
    all.extend(hidden_tail(compared).map(|text| (Mark::Figures, text)));
    all.extend(time_and_cost_of_jobs(compared));
    all.extend(hidden_failover(compared).map(|text| (Mark::Figures, text)));
    all.extend(withdrawn(compared).into_iter().map(|text| (Mark::Caveat, text)));
    all.extend(lost_leaders(compared).map(|text| (Mark::Caveat, text)));
    all.extend(
        effect::unequal_totals(compared).map(|text| (Mark::Caveat, capitalised(&text) + ".")),
    );
    all
}

/// More seeds, if sides lie far apart, and the correction for their many pairs has left no difference significant.
fn seeds_for_many(compared: &Compared<'_>, safe: &[usize]) -> Option<usize> {
    const FAR: f64 = 1.5;
    let seeds = compared.sides[0].points[0].1.len();
    let are_far = |cells: &Vec<Cell>| {
        let values = || safe.iter().filter_map(|side| cells[*side].value());
        values().fold(0.0, f64::max) > FAR * values().fold(f64::INFINITY, f64::min)
    };
    let is_few = safe.len() > 2 && seeds < 2 * ENOUGH_PAIRS;
    (is_few && compared.ranking.columns[FIXED].cells.iter().any(are_far))
        .then_some(2 * ENOUGH_PAIRS)
}

/// Two versions of a job may fail equally often, and still differ in what their users ask about.
fn time_and_cost_of_jobs(compared: &Compared<'_>) -> Vec<Marked> {
    let metrics = Vec::from_iter(compared.ranking.columns.iter().map(|it| it.column.metric));
    let mut all = Vec::new();
    for (place, metric) in metrics.iter().enumerate() {
        if metrics[FIXED] == "jobs_failed_ratio" && ["job_ms", "price_units"].contains(metric) {
            let significant = effect::significant(compared, place).map(|it| format!("; {it}"));
            let values = effect::values(compared, place);
            all.push((Mark::Figures, format!("{values}{}.", significant.unwrap_or_default())));
        }
    }
    all
}

/// Adds `answer`, `conclusion`, `caveats` and the `conclusions` of the sides to a document.
pub(crate) fn add_to(
    compared: &Compared<'_>,
    conclusions: &[Concluded],
    gate: &Gate<'_>,
    document: &mut Json,
) {
    document["conclusions"] = json!(conclusions);
    let mut sentences = sentences(compared, conclusions, gate);
    sentences.retain(|(mark, _)| *mark != Mark::Pass || !gate.limits.is_empty());
    let text = sentences.into_iter().map(|(_, text)| text).collect::<Vec<_>>().join(" ");
    let metric = compared.ranking.columns.get(FIXED).map(|it| it.column.metric);
    let kind = match metric {
        None => "not_comparable",
        Some(_) if compared.wins_in(FIXED).next().is_none() => "no_ranking",
        Some(_) => "ranking",
    };
    let win = |win: &Win| {
        json!({
            "better": compared.sides[win.better].label,
            "worse": compared.sides[win.worse].label,
            "label": compared.labels[win.at],
            "metric": compared.ranking.columns[win.column].column.metric,
            "values": ([win.better, win.worse].map(|side| compared.ranking.columns[win.column].cells[win.at][side].value())),
        })
    };
    document["conclusion"] = json!({
        "kind": kind,
        "text": text,
        "metric": metric,
        "wins": compared.wins.iter().map(win).collect::<Vec<_>>(),
    });
    if !compared.curves.is_empty() {
        document["curves"] = json!(compared.curves);
    }
    document["answer"] = json!(text);
    document["caveats"] = caveat::json(&compared.caveats);
}
