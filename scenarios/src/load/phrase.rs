//! A measurement with its limit in one line, such as `failover = "p99 < 2s"`, in files and on the command line.

use serde_json::{Value as Json, json};
use sim_core::outcome::{Metrics, Verdict};
use sim_core::settings::{Settings, Value};

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{entry_mut, splice, take, text_of};
use crate::base::registry;
use crate::base::sources::Sources;
use crate::load::data::settings_at;
use crate::load::form;
pub(crate) use records::outage::{OUTAGE, UNAVAILABLE};

/// The keys of the long form of an expectation.
const LONG: [&str; 16] = [
    "above",
    "below",
    "confidence",
    "fault",
    "holds",
    "invariant",
    "margin",
    "mark",
    "max",
    "metric",
    "min",
    "promises",
    "property",
    "share",
    "stat",
    "verdict",
];

/// The time to an answer. Its statistic is taken over the requests of a run.
pub(crate) const LATENCY: &str = "latency";

const STATS: [&str; 6] = ["min", "p50", "p90", "p99", "max", "mean"];

/// The name of the outage of the clients that can reach a quorum.
pub(crate) const RTO: &str = "rto";

/// The name of the time that the lost writes span.
pub(crate) const RPO: &str = "rpo";

pub(crate) const LONGEST_TAKEOVER: &str = "takeover_max_ms";

/// The units that the name of a metric may go without.
const UNITS: [&str; 5] = ["_ms", "_ratio", "_count", "_bytes", "_per_s"];

const EXAMPLES: &str =
    "write a limit such as \"p99 < 2s\", or \"holds\", \"breaks\", \"seen\" or \"never\"";

/// The metric that a name stands for among these: itself, or the only one that has it before its unit.
pub(crate) fn metric_among<'a>(name: &str, known: &[&'a str]) -> Option<&'a str> {
    let is_it = |metric: &&str| metric.strip_prefix(name).is_some_and(|it| UNITS.contains(&it));
    let mut alike = known.iter().copied().filter(is_it);
    let only = alike.next().filter(|first| alike.all(|other| other == *first));
    known.iter().copied().find(|metric| *metric == name).or(only)
}

/// The metric that a name stands for in this program, if any.
pub(crate) fn metric(name: &str) -> Option<&'static str> {
    let all: Vec<&str> = registry::metrics().iter().map(|(metric, _)| metric.name).collect();
    match name {
        LATENCY => Some(Metrics::LATENCY),
        OUTAGE | RTO => Some(UNAVAILABLE),
        name => metric_among(name, &all),
    }
}

/// The shortest name that stands for a metric and for no other.
pub(crate) fn short_name(name: &str) -> &str {
    let bare = UNITS.iter().find_map(|unit| name.strip_suffix(unit));
    bare.filter(|bare| is_free(bare) && metric(bare) == Some(name)).unwrap_or(name)
}

/// Whether a name has no meaning of its own in `[expect]`.
pub(crate) fn is_free(name: &str) -> bool {
    !LONG.contains(&name)
        && ![LATENCY, OUTAGE, RTO, RPO, "where"].contains(&name)
        && !is_verdict(name)
}

fn is_verdict(name: &str) -> bool {
    Verdict::ALL.iter().any(|verdict| verdict.word() == name)
}

/// An argument such as `latency=p99 +5%` as `metric:stat:rest`, which options also take.
pub(crate) fn with_colons(text: &str) -> String {
    if text.contains(':') {
        return text.to_owned();
    }
    let (name, rest) = text.split_once('=').unwrap_or((text, ""));
    let mut words: Vec<String> = rest.split_whitespace().map(str::to_owned).collect();
    let all: Vec<&str> = registry::metrics().iter().map(|(metric, _)| metric.name).collect();
    let of_heading = |name| super::limit::of_heading(name, &[], &all);
    let metric = match (name.trim(), words.first_mut()) {
        (LATENCY, Some(stat)) => format!("decide_{}_ms", std::mem::replace(stat, "mean".into())),
        (name, _) => metric(name).or_else(|| of_heading(name)).unwrap_or(name).to_owned(),
    };
    words.insert(0, metric);
    words.join(":")
}

/// Writes each line of `[expect]` as a table of the long form, in the order of the file.
pub(crate) fn expand(root: &mut Settings, sources: &Sources, wrong: &mut Vec<Diagnostic>) {
    let Some(Value::List(entries)) = entry_mut(root, "expect").map(|it| &mut it.value) else {
        return;
    };
    for mut entry in std::mem::take(entries) {
        entry_mut(&mut entry, "where").into_iter().for_each(form::by_paths);
        let condition = entry.field("where").cloned();
        let is_long = LONG.iter().any(|key| entry.get(key).is_some());
        let mut lines: Vec<_> = match &entry.value {
            Value::Table(fields) => fields.clone().into_iter().collect(),
            _ => Vec::new(),
        };
        lines.retain(|(key, _)| key != "where" && !LONG.contains(&key.as_str()));
        lines.sort_by_key(|(_, field)| sources.find(field.key).map(|(_, span)| span.start));
        for (name, field) in &lines {
            let text = text_of(&field.settings).ok_or_else(|| EXAMPLES.to_owned());
            match text.and_then(|text| read(name, text)) {
                Ok(tables) => {
                    take(&mut entry, name);
                    entries.extend(tables.iter().map(|table| {
                        let mut table = settings_at(table, field.key);
                        if let Some(condition) = condition.clone() {
                            let _ = splice(&mut table, "where", condition.key, condition.settings);
                        }
                        table
                    }));
                }
                // Beside keys of the long form it is one of them that is misspelt.
                Err(_) if is_long => {}
                Err(label) => {
                    let title = format!("invalid expectation of `{}`", clean(name));
                    wrong.push(Diagnostic::new("E0401", title, field.settings.origin).label(label));
                }
            }
        }
        if is_long || lines.is_empty() {
            entries.push(entry);
        }
    }
}

/// The tables that one line stands for; commas stand between its clauses.
fn read(name: &str, text: &str) -> Result<Vec<Json>, String> {
    let clauses: Result<Vec<_>, _> = text.split(',').map(|it| clause(name, it.trim())).collect();
    Ok(clauses?.concat())
}

fn clause(name: &str, text: &str) -> Result<Vec<Json>, String> {
    let of_runs = if is_verdict(name) { "verdict" } else { "mark" };
    let mut table = match text {
        "holds" => json!({ "property": name }),
        "breaks" => json!({ "property": name, "holds": false }),
        "has an effect" => json!({ "fault": name }),
        "never" => json!({ of_runs: name, "max": "0%" }),
        "always" if is_verdict(name) => json!({ "verdict": name }),
        "always" => json!({ "mark": name, "min": "100%" }),
        "seen" if is_verdict(name) => json!({ "verdict": name, "above": "0%" }),
        "seen" => json!({ "mark": name }),
        _ => match comparison(text).ok_or(EXAMPLES)? {
            ("seen", mut limits) => {
                limits[of_runs] = json!(name);
                limits
            }
            (stat, mut limits) => {
                (limits["metric"], limits["stat"]) = (json!(name), json!(stat));
                limits
            }
        },
    };
    let has = |table: &Json, keys: [&str; 2]| keys.iter().any(|key| !table[key].is_null());
    let (has_lower, has_upper) = (has(&table, ["min", "above"]), has(&table, ["max", "below"]));
    let with = |key: &str, value: &str, table: &Json| {
        let mut table = table.clone();
        table[key] = json!(value);
        table
    };
    Ok(match (name, table["stat"].as_str()) {
        (LATENCY, Some("min" | "p90")) => {
            return Err("of the latency, p50, p99, max and mean are measured".to_owned());
        }
        // It holds in each run, and so for all requests together.
        (LATENCY, Some(stat)) => {
            table["metric"] = json!(format!("decide_{stat}_ms"));
            let ends = [("min", has_lower), ("max", has_upper)].into_iter().filter(|it| it.1);
            ends.map(|(stat, _)| with("stat", stat, &table)).collect()
        }
        // "In no run" asks about each takeover, and `takeover_ms` is the mean of a run's.
        ("takeover", Some("max")) if !has_lower => vec![with("metric", LONGEST_TAKEOVER, &table)],
        // Zero needs no unit.
        (RPO, Some(_)) if table["max"].as_f64() == Some(0.0) => vec![with("max", "0s", &table)],
        (OUTAGE, Some(_)) if has_lower => vec![with("metric", UNAVAILABLE, &table)],
        _ => vec![table],
    })
}

/// The subject of `p99 < 2s` or `1 <= mean <= 2`, and its limits as keys.
pub(super) fn comparison(text: &str) -> Option<(&'static str, Json)> {
    let text = text.replace('≤', "<=").replace('≥', ">=").replace("median", "p50");
    let signs: Vec<&str> = text.matches(['<', '>']).collect();
    let parts: Vec<&str> = text.split(['<', '>']).collect();
    let bare = |at: usize| parts[at].strip_prefix('=').unwrap_or(parts[at]).trim();
    let subjects = || STATS.into_iter().chain(["seen"]);
    let (place, subject) =
        (0..parts.len()).find_map(|at| Some((at, subjects().find(|it| *it == bare(at))?)))?;
    let mut limits = json!({});
    for (at, sign) in signs.iter().enumerate() {
        let other = if at == place { at + 1 } else { at };
        if other.abs_diff(place) != 1 || at > place || *sign != signs[0] || bare(other).is_empty() {
            return None;
        }
        let key = match ((*sign == "<") == (other > place), parts[at + 1].starts_with('=')) {
            (true, true) => "max",
            (true, false) => "below",
            (false, true) => "min",
            (false, false) => "above",
        };
        let number = bare(other).parse::<f64>().ok().filter(|it| it.is_finite());
        limits[key] = number.map_or_else(|| json!(bare(other)), Json::from);
    }
    (!signs.is_empty()).then_some((subject, limits))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    use super::*;

    #[test]
    fn a_line_stands_for_tables_of_the_long_form() {
        let tables = |name, text| Json::from(read(name, text).expect("a phrase"));
        assert_eq!(
            tables("failover", "median <= 500ms, p99<2s"),
            json!([
                { "metric": "failover", "stat": "p50", "max": "500ms" },
                { "metric": "failover", "stat": "p99", "below": "2s" },
            ])
        );
        assert_eq!(
            tables("latency", "p99 < 50ms"),
            json!([{ "metric": "decide_p99_ms", "stat": "max", "below": "50ms" }])
        );
        assert_eq!(tables("stalled", "seen ≤ 5%"), json!([{ "verdict": "stalled", "max": "5%" }]));
        for wrong in
            ["", "p99", "< 2s", "p99 <", "p95 < 2s", "1 < mean > 2", "mean < 1 < 2", "p99 = 2s"]
        {
            assert!(read("failover", wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn an_option_takes_the_same_words() {
        assert_eq!(with_colons("failover=p99 +5%"), "failover_ms:p99:+5%");
        assert_eq!(with_colons("latency=p99"), "decide_p99_ms:mean");
        assert_eq!(with_colons("latency_p99=mean +5%"), "decide_p99_ms:mean:+5%");
        assert_eq!(with_colons("outage"), "unavailable_ms");
    }

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), ..Config::default() })]

        #[test]
        fn limits_are_read_from_either_side(low in 0..1_000, high in 0..1_000, gap in " {0,2}") {
            let limits = Some(("mean", json!({ "above": f64::from(low), "max": f64::from(high) })));
            prop_assert_eq!(&comparison(&format!("{low}{gap}<{gap}mean{gap}<={gap}{high}")), &limits);
            prop_assert_eq!(&comparison(&format!("{high}{gap}≥{gap}mean{gap}>{gap}{low}")), &limits);
        }

        #[test]
        fn no_sign_is_passed_over(text in "(p99|seen|<|>|=|≤| |2s|1|ä){0,7}") {
            if let Some((_, limits)) = comparison(&text) {
                let keys = limits.as_object().map(serde_json::Map::len);
                prop_assert_eq!(keys, Some(text.matches(['<', '>', '≤']).count()));
            }
        }
    }
}
