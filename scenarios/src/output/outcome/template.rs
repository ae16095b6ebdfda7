//! The sentences of a scenario's `answer`, filled in with what its runs showed.

use protocols::problem::bargain::AGREED_OUTCOME;
use protocols::problem::decision::{AGREEMENT, DECIDED_OPTION, FALSE_APPROVAL, FALSE_REJECTION};
use records::outage::UNAVAILABLE;
use reports::stats::Observation;
use sim_core::fault::Fault;
use sim_core::meaning::Column;
use sim_core::outcome::{Metrics, Verdict};

use crate::base::diagnostic::{clean, clipped};
use crate::base::key;
use crate::base::lists::grouped;
use crate::base::numbers::{amount, and, capitalised, in_runs, observed, spoken_range};
use crate::base::registry::services;
use crate::base::terminal::plural;
use crate::base::values::text;
use crate::findings::columns::{
    self, Cell, NEVER_RECOVERS, NO_OUTAGE, RIGHT, UNDECIDED, UNFINISHED, has_truth,
};
use crate::findings::experience::{Outage, Runs};
use crate::findings::harm::has_default;
use crate::findings::judged::size;
use crate::findings::panels::Gain;
use crate::findings::sweep::Findings;
use crate::findings::table::{DECIDED_NODES, WELFARE, cell, mean_of_agreements};
use crate::findings::{liars, samples, untested};
use crate::load::opinions;
use crate::load::point::Point;
use crate::load::template::{Part, Template};
use crate::team::liars::in_words;

/// The most times that one sentence is said.
const MOST: usize = 8;
/// The most configurations for which sentences are made.
const MOST_POINTS: usize = 500;
/// The most options that a sentence names.
const OPTIONS: usize = 4;

/// All sentences.
pub(crate) fn of(findings: &Findings<'_>) -> Vec<String> {
    let all = templates(findings)
        .into_iter()
        .flat_map(|template| said(findings, &template).into_iter().take(MOST));
    all.map(|(sentence, _)| sentence).chain(worst_liar(findings)).chain(untried(findings)).collect()
}

/// Which liar the sentences are about, if several were tried.
fn worst_liar(findings: &Findings<'_>) -> Option<String> {
    templates(findings).first()?;
    let worst = liars::worst(findings.plan.points, findings.aggregates);
    let mut names =
        Vec::from_iter(worst.iter().filter_map(|it| it.strategy.as_deref().map(in_words)));
    names.sort_unstable();
    names.dedup();

    // A split violates safety, and so must be named even where another liar does more damage.
    let splits = |at: &usize| violations(findings, &[*at], AGREEMENT).filter(|(hits, _)| *hits > 0);
    let hidden = (0..findings.plan.points.len()).find_map(|at| splits(&at));
    let hidden = hidden.filter(|_| worst.iter().all(|it| splits(&it.point).is_none()));
    let other = hidden
        .map(|(hits, runs)| format!(" Another one splits the team in {hits} of {runs} runs."))
        .unwrap_or_default();
    match names[..] {
        _ if worst.is_empty() => None,
        [] => Some("No strategy of the liars does more harm than another.".to_owned()),
        _ => {
            Some(format!("That is with the worst liar, the {} one.{other}", names.join(" or the ")))
        }
    }
}

/// The attacks that no sentence covers.
fn untried(findings: &Findings<'_>) -> Option<String> {
    let mut attacks =
        Vec::from_iter((0..findings.aggregates.len()).filter_map(|at| findings.untried_attack(at)));
    attacks.sort();
    attacks.dedup();
    (!attacks.is_empty()).then(|| format!("No attacker tried {}.", attacks.join(" or ")))
}

/// The sentences of a first screen, which has the table too: of each, only its two extremes. Also returns the
/// metrics and properties that they tell.
pub(crate) fn brief(findings: &Findings<'_>) -> (Vec<String>, Vec<&'static str>) {
    let (mut sentences, mut told) = (Vec::new(), Vec::new());
    for template in templates(findings) {
        let mut all = said(findings, &template);
        let by_size = |one: &usize, other: &usize| all[*one].1.total_cmp(&all[*other].1);
        let Some(lowest) = (0..all.len()).min_by(by_size) else { continue };
        let highest = (0..all.len()).max_by(by_size).unwrap_or(lowest);
        // Among nearly equal figures, the extremes are chance.
        let are_alike = all[highest].1 <= 1.1 * all[lowest].1;
        let mut extremes = if are_alike {
            vec![0, all.len() - 1]
        } else {
            vec![lowest.min(highest), lowest.max(highest)]
        };
        extremes.dedup();
        sentences.extend(extremes.into_iter().map(|at| std::mem::take(&mut all[at].0)));
        for part in &template.0 {
            match part {
                Part::Metric(name) | Part::Property(name) => told.push(*name),
                Part::Informed | Part::Step => told.extend(part.metric()),
                Part::Outcome => told.extend([AGREEMENT, UNDECIDED, DECIDED_OPTION, "wrong_ratio"]),
                _ => {}
            }
        }
    }
    sentences.extend(worst_liar(findings));
    sentences.extend(untried(findings));
    (sentences, told)
}

/// A vote among agents with opinions has a sentence even if its scenario has none.
fn templates(findings: &Findings<'_>) -> Vec<Template> {
    let points = findings.plan.points;
    if findings.plan.scenarios.len() > 1 || points.len() > MOST_POINTS {
        return Vec::new();
    }
    let first = &points[0];
    let all_agree = !first.has_opinions()
        && first.derived.assumed.iter().any(|it| it.path == key::OPINIONS.path);
    let is_vote = first.is_vote() && first.answers.is_none() && !all_agree;
    let usual = (is_vote
        && first.sentences.is_empty()
        && (points.len() == 1
            || has_truth(first)
            || liars::worst(points, findings.aggregates).len() == 1))
        .then(|| {
            Template(vec![
                Part::Text("The agents ".to_owned()),
                Part::Outcome,
                Part::Text(".".to_owned()),
            ])
        });
    let of_protocol = match points {
        [only] if only.sentences.is_empty() => only.sentences_of_protocol(),
        _ => Vec::new(),
    };
    first.sentences.iter().cloned().chain(usual).chain(of_protocol).collect()
}

/// A sentence for each combination of the settings that it names, over the points that have all its values. Each
/// has the size of its first figure.
fn said(findings: &Findings<'_>, template: &Template) -> Vec<(String, f64)> {
    let mut groups: Vec<(Vec<Option<String>>, Vec<usize>)> = Vec::new();
    let worst = liars::worst(findings.plan.points, findings.aggregates);
    for (at, point) in findings.plan.points.iter().enumerate() {
        if !worst.is_empty() && worst.iter().all(|it| it.point != at) {
            continue;
        }
        if untested::of(point, &findings.aggregates[at]).is_some() {
            continue;
        }
        if template.metrics().any(|metric| is_missing(metric, &measured(findings, at, metric))) {
            continue;
        }
        // "All know it after more than 11 s" would be false. The outage of a service reads right either way.
        let is_unfinished = |metric| sample(findings, at, metric).iter().any(|seen| seen.censored);
        if !point.entry.about.is_service && template.metrics().any(is_unfinished) {
            continue;
        }
        let settings: Vec<Option<String>> =
            template.0.iter().map(|part| setting(point, part)).collect();
        // Different decisions of two configurations would read as chance.
        let is_apart = template.0.contains(&Part::Outcome) && point.is_vote() && !has_truth(point);
        match groups.iter_mut().find(|(known, _)| *known == settings && !is_apart) {
            Some((_, points)) => points.push(at),
            None => groups.push((settings, vec![at])),
        }
    }
    let named: Vec<_> = groups.iter().map(|(settings, _)| settings.clone()).collect();
    let sentence = |(settings, points): (Vec<Option<String>>, Vec<usize>)| {
        let is_ambiguous = named.iter().filter(|other| **other == settings).count() > 1;
        let words = template.0.iter().zip(settings).map(|(part, setting)| match part {
            Part::Text(text) => Some(clean(text)),
            Part::Metric(UNAVAILABLE) => outage(findings, &points),
            Part::Metric(metric) => range(findings, &points, metric),
            Part::Property(property) => {
                let (hits, runs) = violations(findings, &points, property)?;
                Some(format!("{hits} of {runs} runs"))
            }
            Part::Outcome => outcome(findings, &points),
            Part::Informed => informed(findings, &points),
            Part::Step => Some(setting? + &range(findings, &points, Metrics::LATENCY)?),
            Part::Agents | Part::Byzantine | Part::Remaining | Part::Tally | Part::Setting(_) => {
                setting
            }
        });
        let size = template.0.iter().find_map(|part| match part {
            Part::Metric(metric) => {
                let values = points.iter().filter_map(|at| measured(findings, *at, metric).value());
                // A time that did not end has no value.
                Some(values.reduce(f64::max).unwrap_or(f64::INFINITY))
            }
            Part::Property(name) => violations(findings, &points, name).map(|it| it.0 as f64),
            Part::Outcome => {
                let split = violations(findings, &points, AGREEMENT).map_or(0.0, |it| it.0 as f64);
                Some(split + measured(findings, points[0], UNDECIDED).value().unwrap_or_default())
            }
            _ => None,
        });
        let mut sentence = words.collect::<Option<String>>()?;
        if matches!(&template.0[..], [Part::Text(text), Part::Informed | Part::Remaining, ..] if text.is_empty())
        {
            sentence = capitalised(&sentence);
        }
        if is_ambiguous {
            sentence =
                format!("{}{}.", sentence.trim_end_matches('.'), findings.labels.at(points[0]));
        }
        Some((sentence, size.unwrap_or_default()))
    };
    groups.into_iter().filter_map(sentence).collect()
}

/// Whether a cell has nothing that a sentence could say. An outage has words for none, and for one without an end.
fn is_missing(metric: &str, cell: &Cell) -> bool {
    let has_words =
        *cell == NO_OUTAGE || metric == UNAVAILABLE && [NEVER_RECOVERS, UNFINISHED].contains(cell);
    matches!(cell, Cell::Absent(_)) && !has_words
}

fn setting(point: &Point, part: &Part) -> Option<String> {
    let setup = point.simulation.setup();
    match part {
        Part::Remaining if loses_agents(point) => Some("the remaining agents".to_owned()),
        Part::Remaining => Some(format!("all {} agents", setting(point, &Part::Agents)?)),
        Part::Tally => tally(point),
        Part::Step => {
            let can_wait = point.providers().can_refuse();
            let wait = if can_wait { ", any wait for the provider," } else { "" };
            Some(point.thinking().map_or_else(String::new, |it| {
                format!("{} of thinking{wait} and ", spoken_range(it))
            }))
        }
        Part::Agents | Part::Informed => {
            Some(setup.nodes.saturating_sub(services(point.entry)).to_string())
        }
        Part::Byzantine => {
            let counts = setup.faults.iter().map(|spec| match &spec.fault {
                Fault::Corrupt { target, .. } => size(target, point),
                _ => Some(0),
            });
            Some(counts.sum::<Option<u32>>()?.to_string())
        }
        Part::Setting(path) if path == key::OPINIONS.path && point.has(key::ALWAYS) => {
            Some(opinions::stated(point)?.join(", "))
        }
        Part::Setting(path) => {
            point.param(path).or_else(|| point.at(path)).map(|value| match value.as_array() {
                // Each run draws the opinions of agents that have none written.
                Some(items) if items.is_empty() && path == key::OPINIONS.path => {
                    "what they believe".to_owned()
                }
                Some(items) if items.is_empty() => "none".to_owned(),
                Some(items) => items.iter().map(text).collect::<Vec<_>>().join(", "),
                None => text(&value),
            })
        }
        _ => None,
    }
}

/// How many agents have each opinion, unless all have the same.
fn tally(point: &Point) -> Option<String> {
    let tally = opinions::tally(point).filter(|all| (2..=OPTIONS).contains(&all.len()))?;
    let agents = point.simulation.setup().nodes;
    let mut parts = Vec::new();
    for (option, count) in tally {
        let who = if parts.is_empty() {
            format!("{count} of {agents} agents")
        } else {
            count.to_string()
        };
        let verb = if count == 1 { "says" } else { "say" };
        parts.push(format!("{who} {verb} {}", clipped(&clean(&option), 40)));
    }
    Some(and(&parts))
}

/// Whether an agent may crash permanently.
fn loses_agents(point: &Point) -> bool {
    point.simulation.setup().faults.iter().any(|spec| match spec.fault {
        Fault::Crash { .. } => spec.lasts.is_none(),
        _ => false,
    })
}

/// The values of a metric in the runs of a point.
fn sample<'a>(findings: &'a Findings<'_>, at: usize, metric: &str) -> &'a [Observation] {
    samples::observations(&findings.aggregates[at], metric)
}

/// How many agents learned the rumour, from the worst run to the best. Those that crashed permanently are not
/// measured, and their number may differ between runs.
fn informed(findings: &Findings<'_>, points: &[usize]) -> Option<String> {
    let point = &findings.plan.points[points[0]];
    let mut shares = Vec::new();
    for at in points {
        let residues = sample(findings, *at, "residue_ratio");
        shares.extend(residues.iter().map(|it| 1.0 - it.value));
        // A rumour that was lost has no residue.
        shares.extend((findings.aggregates[*at].runs > residues.len() as u64).then_some(0.0));
    }
    shares.sort_by(f64::total_cmp);
    let (ends, nodes) = ([*shares.first()?, *shares.last()?], point.simulation.setup().nodes);
    let ([fewest, most], all, whole) = if loses_agents(point) {
        (ends.map(percent), "all remaining".to_owned(), "the remaining".to_owned())
    } else {
        let count = |share: f64| (share * f64::from(nodes)).round().to_string();
        (ends.map(count), format!("all {nodes}"), nodes.to_string())
    };
    Some(if ends[0] == 1.0 {
        all
    } else if ends == [0.0, 1.0] {
        let complete = shares.iter().filter(|share| **share == 1.0).count();
        format!("in {complete} of {} runs, {all}", shares.len())
    } else if fewest == most {
        format!("{most} of {whole}")
    } else {
        format!("{fewest} to {most} of {whole}")
    })
}

fn measured(findings: &Findings<'_>, at: usize, metric: &'static str) -> Cell {
    let point = &findings.plan.points[at];
    let declared = columns::declared(point).into_iter().find(|column| column.metric == metric);
    let mut column: Column = declared.unwrap_or_else(|| columns::of_metric(metric));
    column.absent = Some("not measured");
    cell(&column, point, &findings.aggregates[at], true)
}

/// The value of a metric, or its lowest and highest one.
fn range(findings: &Findings<'_>, points: &[usize], metric: &'static str) -> Option<String> {
    let mut values = Vec::new();
    for at in points {
        match measured(findings, *at, metric) {
            Cell::Value { middle, .. } => values.push((middle.value, observed(metric, middle))),
            other => values.extend(other.value().map(|value| (value, amount(metric, value)))),
        }
    }
    span(values)
}

/// The worth of a compromise, or its lowest and highest one. Runs without an agreement have none.
fn worth(findings: &Findings<'_>, points: &[usize], metric: &str) -> Option<String> {
    let mut values = Vec::new();
    for at in points {
        if let Some(mean) = mean_of_agreements(&findings.aggregates[*at], metric) {
            values.push((mean, amount(metric, mean)));
        }
    }
    span(values)
}

/// The texts of the lowest and the highest value.
fn span(mut values: Vec<(f64, String)>) -> Option<String> {
    values.sort_by(|one, other| one.0.total_cmp(&other.0));
    let ((_, lowest), (_, highest)) = (values.first()?, values.last()?);
    Some(if lowest == highest { lowest.clone() } else { format!("{lowest} to {highest}") })
}

/// The length of the outage in the median run.
fn outage(findings: &Findings<'_>, points: &[usize]) -> Option<String> {
    let runs = Runs { points: findings.plan.points, aggregates: findings.aggregates };
    if let Some((apart, _)) = runs.apart(points) {
        let length = match apart.outage {
            Observation { censored: true, .. } => "the rest of the run".to_owned(),
            outage => observed(UNAVAILABLE, outage),
        };
        return Some(format!("{length} at some agents"));
    }
    let mut outage = runs.outage(points)?;
    if let Outage::Usual(range) = &mut outage {
        range.worst = None;
    }
    Some(super::length(outage, &findings.labels))
}

fn violations(findings: &Findings<'_>, points: &[usize], property: &str) -> Option<(u64, u64)> {
    let tested = points.iter().filter_map(|at| findings.aggregates[*at].properties.get(property));
    let (hits, runs) =
        tested.fold((0, 0), |(hits, runs), it| (hits + it.broken, runs + it.broken + it.kept));
    (runs > 0).then_some((hits, runs))
}

/// What the agents decide, as the predicate of a sentence.
fn outcome(findings: &Findings<'_>, points: &[usize]) -> Option<String> {
    let point = &findings.plan.points[points[0]];
    if let Some((hits @ 1.., runs)) = violations(findings, points, AGREEMENT) {
        let shares = rightness(findings, points)
            .filter(|_| has_truth(point) && points.len() == 1 && hits < runs);
        let shares = shares.map(|words| format!(". They {words}")).unwrap_or_default();
        return Some(format!("disagree in {hits} of {runs} runs{shares}"));
    }
    if point.measures(AGREED_OUTCOME) {
        return compromise(findings, points);
    }
    if has_truth(point) {
        return rightness(findings, points);
    }
    let left_out = left_out(findings, points);
    let but = match left_out {
        Some([0, ..]) | None => String::new(),
        Some([hits, fewest, most]) => {
            let runs: u64 = points.iter().map(|at| findings.aggregates[*at].runs).sum();
            let bound = if fewest < most { "up to " } else { "" };
            let ending = if most == 1 { "s" } else { "" };
            let cause = if are_only_crashed_left_out(findings, points, most) {
                ", having crashed"
            } else {
                ""
            };
            format!(
                ", but {bound}{most} of them never decide{ending}{}{cause}",
                in_runs(hits, runs)
            )
        }
    };
    let mut shares: Vec<(String, f64)> = Vec::new();
    for at in points {
        let Cell::Options(options) = measured(findings, *at, DECIDED_OPTION) else { continue };
        for (name, share) in options {
            let (name, share) = (clipped(&clean(&name), 40), share / points.len() as f64);
            match shares.iter_mut().find(|(known, _)| *known == name) {
                Some((_, known)) => *known += share,
                None => shares.push((name, share)),
            }
        }
    }
    let open =
        points.iter().map(|at| measured(findings, *at, UNDECIDED).value()).sum::<Option<f64>>()?
            / points.len() as f64;
    if let Some((holder, option)) = opinions::veto(point).filter(|_| open == 1.0) {
        let option = clipped(&clean(&option), 40);
        return Some(match shares.first() {
            Some((default, _)) => format!("decide {default}, since {holder} vetoes {option}"),
            None => format!("do not decide {option}, since {holder} vetoes it"),
        });
    }
    let overruled = shares.iter().find_map(|(option, _)| opinions::veto_against(point, option));
    // After a fault or a failed call, the veto may never have been cast.
    let calls_fail = point.get(key::CALL_ERRORS).is_some()
        || point.get(key::CALL_HANGS).is_some()
        || point.get(key::CALL_BACKOFF).is_some();
    let is_fault_free = point.simulation.setup().faults.is_empty() && !calls_fail;
    let fate = if is_fault_free { "came too late" } else { "was not counted" };
    let awaited = opinions::awaited_veto(point)
        .filter(|_| open > 0.0 && !point.simulation.setup().faults.is_empty());
    let waits =
        awaited.map(|holder| format!("; nothing else passes without the ballot of {holder}"));
    let late = overruled.map_or_else(
        || waits.unwrap_or_default(),
        |holder| format!("; the veto of {holder} {fate}"),
    );
    let by_default = if has_default(point) && open > 0.0 {
        format!(", by default in {}", percent(open))
    } else {
        String::new()
    };
    shares.sort_by(|one, other| other.1.total_cmp(&one.1));
    let others: f64 = shares.iter().skip(OPTIONS).map(|(_, share)| share).sum();
    shares.truncate(OPTIONS);
    shares.extend((others > 0.0).then(|| ("something else".to_owned(), others)));
    shares.extend((open > 0.0 && by_default.is_empty()).then(|| ("nothing".to_owned(), open)));
    let decided = match &shares[..] {
        [_] if open == 1.0 && by_default.is_empty() => "reach no decision".to_owned(),
        [(name, _)] if open == 0.0 && matches!(left_out, Some([0, ..])) => {
            format!("all decide {name}")
        }
        [(name, _)] => format!("decide {name}{by_default}{but}"),
        all => {
            let mut each: Vec<String> =
                all.iter().map(|(name, share)| format!("{name} in {}", percent(*share))).collect();
            *each.first_mut()? += " of the runs";
            format!("decide {}{by_default}{but}", each.join(", "))
        }
    };
    Some(decided + &late)
}

/// Whether permanent crashes explain that up to so many agents did not decide: no survivor gave up or got stuck.
fn are_only_crashed_left_out(findings: &Findings<'_>, points: &[usize], most: u64) -> bool {
    points.iter().all(|at| {
        let (point, mut crashed) = (&findings.plan.points[*at], 0);
        for spec in &point.simulation.setup().faults {
            match &spec.fault {
                Fault::Crash { target, .. } if spec.lasts.is_none() => {
                    crashed += size(target, point).unwrap_or(0);
                }
                Fault::Corrupt { .. } => {}
                _ => return false,
            }
        }
        let gave_up = samples::largest(&findings.aggregates[*at], "undecided_nodes_count") > 0.0;
        most <= crashed.into() && !gave_up && findings.aggregates[*at].count(Verdict::Stalled) == 0
    })
}

/// The runs in which only some honest agents decided, and the fewest and the most that did not. Those that crashed
/// before they decided are among them.
fn left_out(findings: &Findings<'_>, points: &[usize]) -> Option<[u64; 3]> {
    let mut counts = Vec::new();
    for at in points {
        let point = &findings.plan.points[*at];
        let byzantine: u64 = setting(point, &Part::Byzantine)?.parse().ok()?;
        let honest = u64::from(point.simulation.setup().nodes).saturating_sub(byzantine);
        let decided =
            findings.aggregates[*at].samples.get(DECIDED_NODES)?.iter().map(|it| it.value as u64);
        counts.extend(decided.filter(|count| (1..honest).contains(count)).map(|it| honest - it));
    }
    let [fewest, most] =
        [counts.iter().min(), counts.iter().max()].map(|it| it.copied().unwrap_or(0));
    Some([counts.len() as u64, fewest, most])
}

/// What two parties agree on, as the predicate of a sentence about it. Outcomes that each run draws have no name.
fn compromise(findings: &Findings<'_>, points: &[usize]) -> Option<String> {
    let mut agreed = Vec::new();
    for at in points {
        let point = &findings.plan.points[*at];
        let (pie, outcomes) = (point.get(key::PIE), point.get(key::OUTCOMES).unwrap_or_default());
        for place in sample(findings, *at, AGREED_OUTCOME).iter().map(|it| it.value as u64) {
            let worths =
                match (pie, outcomes.get(place as usize).and_then(|worths| worths.as_array())) {
                    (Some(pieces), _) => format!("{}, {place}", pieces - place),
                    (_, Some(worths)) => worths.iter().map(text).collect::<Vec<_>>().join(", "),
                    _ => {
                        let [mean, least] = WELFARE.map(|metric| worth(findings, points, metric));
                        return Some(format!(
                            "is worth {} to the average party and {} to the one that gains less",
                            mean?, least?
                        ));
                    }
                };
            agreed.push((at, worths));
        }
    }
    let mut agreed = grouped(agreed);
    agreed.sort_by_key(|(hits, _)| std::cmp::Reverse(hits.len()));
    let runs: u64 = points.iter().map(|at| findings.aggregates[*at].runs).sum();
    let each: Vec<String> = agreed
        .iter()
        .take(OPTIONS)
        .map(|(hits, worths)| format!("({worths}){}", in_runs(hits.len() as u64, runs)))
        .collect();
    (!each.is_empty()).then(|| format!("is {}", each.join(", ")))
}

fn percent(share: f64) -> String {
    amount(RIGHT, share)
}

/// The two kinds of error of a team that approves or rejects, as a sentence that follows another.
fn errors(findings: &Findings<'_>, at: usize) -> Option<String> {
    let share = |metric: &str| samples::mean(&findings.aggregates[at], metric).map(percent);
    let kinds =
        [(FALSE_APPROVAL, "bad changes pass"), (FALSE_REJECTION, "good changes are refused")];

    let mut parts = Vec::new();
    for ((metric, words), of_best) in kinds.into_iter().zip(crate::findings::table::ERRORS_OF_BEST)
    {
        let alone = share(of_best).map(|it| format!(" (best one alone: {it})")).unwrap_or_default();
        parts.extend(share(metric).map(|it| format!("{it} of the {words}{alone}")));
    }
    (!parts.is_empty()).then(|| format!(". {}", parts.join(", and ")))
}

fn rightness(findings: &Findings<'_>, points: &[usize]) -> Option<String> {
    let share = |at: usize, metric| measured(findings, at, metric).value();
    let all = points.iter().rev().filter_map(|at| Some((*at, share(*at, RIGHT)?)));
    let (best, right) = all.max_by(|one, other| one.1.total_cmp(&other.1))?;
    let alone = share(best, "best_agent_right_ratio")
        .map(|it| format!("; the best one alone is right in {}", percent(it)));
    let (alone, right) =
        (alone.unwrap_or_default() + &errors(findings, best).unwrap_or_default(), percent(right));
    if points.len() > 1 {
        let values = |at: usize| Vec::from_iter(samples::values(&findings.aggregates[at], RIGHT));
        let is_behind = |at: usize| {
            Gain::of(&values(at), &values(best)).is_some_and(|gain| gain.interval[0] > Some(0.0))
        };
        let close = match points.iter().filter(|at| **at != best && !is_behind(**at)).count() {
            0 => String::new(),
            count => format!(
                " (not significantly more than in {count} other row{})",
                plural(count as u64)
            ),
        };
        return Some(format!(
            "are right most often with {}, in {right} of the runs{close}{alone}",
            findings.labels.get(best)
        ));
    }
    Some(format!(
        "are right in {right} of the runs and wrong in {}{alone}",
        percent(share(best, "wrong_ratio")?)
    ))
}
