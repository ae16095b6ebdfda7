//! No key is accepted and ignored. The keys and most of their values come from the schema; `keys.toml` has the rest.

use std::collections::BTreeMap;

use rayon::prelude::*;
use scenarios::scenario::{Scenario, of_text, resolved_point, written};
use scenarios::{draw, registry, schema};
use serde_json::{Map, Value as Json, json};
use sim_core::outcome::Outcome;
use sim_core::providers::Providers;
use sim_core::section::keys_of;
use sim_core::simulation::Entry;
use sim_core::time::DurationRange;

use crate::driver::Desk;

/// A key of a protocol or of its workload.
struct Key {
    section: &'static str,
    name: String,
    /// The names that its need mentions.
    mentions: Vec<String>,
    values: Vec<Json>,
    /// What the scenario has beside it.
    with: Json,
    /// Whether its protocol is known to refuse it. Otherwise a wrong value would pass for a test.
    is_refused: bool,
}

impl Key {
    fn path(&self) -> String {
        format!("{}.{}", self.section, self.name)
    }

    fn set(&self, scenario: &Json, value: &Json) -> Json {
        merged(scenario, &json!({ self.section: { &self.name: value } }))
    }
}

fn merged(base: &Json, over: &Json) -> Json {
    match (base, over) {
        (Json::Object(_), Json::Object(keys)) => {
            let mut all = base.clone();
            for (key, value) in keys {
                all[key] = merged(&base[key], value);
            }
            all
        }
        (_, Json::Null) => base.clone(),
        _ => over.clone(),
    }
}

/// Values for a key: its words, or values on both sides of its default.
fn values(schema: &Json, definitions: &Map<String, Json>) -> Vec<Json> {
    let (default, mut words) = (&schema["default"], draw::words(schema, definitions));
    if words.len() > 1 {
        words.retain(|word| word != default);
        return words;
    }
    let is = |name: &str| schema.to_string().contains(&format!("{name}\""));
    if let Some(time) = default.as_str().and_then(|it| it.parse::<DurationRange>().ok())
        && !time.min.is_zero()
    {
        return vec![json!(time.min * 2), json!(format!("{}us", time.min.as_nanos() / 4_000))];
    }
    match default.as_u64() {
        Some(number) if number > 2 => vec![json!(number / 2), json!(1), json!(number * 2)],
        _ if is("\"integer") => vec![json!(2), json!(1), json!(3)],
        _ if is("/Duration") || is("/DurationRange") => vec![json!("20ms"), json!("300ms")],
        _ if is("/Ratio") => vec![json!("90%"), json!("5%")],
        _ => Vec::new(),
    }
}

/// The experiments with one protocol.
struct Bench {
    keys: Vec<Key>,
    /// Scenarios from calm to rough.
    worlds: Vec<Json>,
    /// Keys share their baselines.
    known: BTreeMap<String, Option<Baseline>>,
}

/// A scenario without the key, and its run.
struct Baseline {
    resolved: Json,
    outcome: Outcome,
    contents: u64,
}

/// What writing a value did.
enum Effect {
    Refused,
    /// It is the value that the key has anyway.
    Default,
    Warned {
        is_true: bool,
    },
    Accepted {
        changes_run: bool,
    },
}

fn load(scenario: &Json) -> Result<Scenario, String> {
    of_text("keys.toml", &written(scenario)).map_err(|error| error.to_string())
}

impl Bench {
    fn new(entry: &'static Entry, samples: &Json) -> Self {
        let owners = ["all", entry.problem, entry.name.trim_end_matches("-kv"), entry.name];
        let own = owners.iter().fold(json!({}), |all, owner| merged(&all, &samples[owner]));
        let base = merged(&own["base"], &json!({ "protocol": { "kind": entry.name } }));
        let worlds = samples["world"].as_array().expect("a list of worlds");
        let ([protocol, workload], mut definitions) = schema::own_keys(entry);
        let (pace, more) = schema::pace();
        definitions.extend(more);
        let mut keys = Vec::new();
        for (section, schemas) in
            [("protocol", protocol), ("workload", workload), ("workload", pace)]
        {
            for (name, schema) in schemas {
                if own["needs_nodes"].as_array().is_some_and(|all| all.contains(&json!(name))) {
                    continue;
                }
                let sample = &own[section][&name];
                let need = schema["x-needs"].as_str().unwrap_or_default();
                let conditions = need.split(' ').filter(|it| !["", "and", "or", "no"].contains(it));
                let mut mentions: Vec<String> = conditions
                    .flat_map(|it| it.split(['=', '!']).next())
                    .map(str::to_owned)
                    .collect();
                mentions.sort();
                mentions.dedup();
                let values = match sample["values"].as_array() {
                    Some(values) => values.clone(),
                    None => values(&schema, &definitions),
                };
                let is_refused = sample["refused"] == true
                    || own["refuses"].as_array().is_some_and(|all| all.contains(&json!(name)));
                let with = sample["with"].clone();
                keys.push(Key { section, name, mentions, values, with, is_refused });
            }
        }
        let worlds = worlds.iter().map(|world| merged(world, &base)).collect();
        Self { keys, worlds, known: BTreeMap::new() }
    }

    /// The settings under which a key is tried: each combination of the keys that its need mentions.
    fn variants(&self, key: &Key) -> Vec<Json> {
        let mut variants = vec![merged(&json!({}), &key.with)];
        for name in
            key.mentions.iter().filter(|name| !["fault", "protocol"].contains(&name.as_str()))
        {
            let named = self.keys.iter().filter(|other| other.name == *name);
            let other = named.max_by_key(|other| other.section == key.section);
            // The keys of calls have one schema for all problems, also for those without providers or recorded answers.
            if other.is_none()
                && (keys_of::<Providers>().contains(&name.as_str()) || name == "answers")
            {
                continue;
            }
            let other =
                other.unwrap_or_else(|| panic!("{} needs the unknown `{name}`", key.path()));
            for variant in variants.clone() {
                let variant = merged(&other.with, &variant);
                variants.extend(other.values.iter().map(|value| other.set(&variant, value)));
            }
        }
        variants
    }

    /// Writes a value of the key at this place into a scenario.
    fn effect(&mut self, place: usize, before: &Json, value: &Json) -> Effect {
        let key = &self.keys[place];
        let baseline = self.known.entry(before.to_string()).or_insert_with(|| {
            let point = load(before).ok()?.points.remove(0);
            let (outcome, contents) = point.simulation.run_with_contents(0);
            Some(Baseline { resolved: point.resolved(), outcome, contents })
        });
        if baseline.as_ref().is_some_and(|it| it.resolved[key.section][&key.name] == *value) {
            return Effect::Default;
        }
        let Ok(scenario) = load(&key.set(before, value)) else { return Effect::Refused };
        // A scenario may be refused without the key.
        let Some(baseline) = baseline else { return Effect::Accepted { changes_run: true } };
        let (outcome, contents) = scenario.points[0].simulation.run_with_contents(0);
        let warning = format!("`{}` has no effect", key.path());
        if scenario.notes.iter().any(|note| note.starts_with(&warning)) {
            // Contents also have the parts of a request that the protocol ignores.
            return Effect::Warned { is_true: outcome == baseline.outcome };
        }
        Effect::Accepted {
            changes_run: outcome != baseline.outcome || contents != baseline.contents,
        }
    }

    /// The first effect that settles the question for a key under these settings, or else the strongest.
    fn search(&mut self, place: usize, variant: &Json) -> Effect {
        let mut found = Effect::Default;
        for world in self.worlds.clone() {
            let before = merged(&world, variant);
            for value in self.keys[place].values.clone() {
                match self.effect(place, &before, &value) {
                    Effect::Default => {}
                    Effect::Refused if matches!(found, Effect::Accepted { .. }) => {}
                    open @ (Effect::Refused | Effect::Accepted { changes_run: false }) => {
                        found = open;
                    }
                    settled => return settled,
                }
            }
        }
        found
    }

    /// What is wrong with a key, if anything.
    fn check(&mut self, place: usize) -> Result<(), String> {
        let is_for_others = self.keys[place].mentions.iter().any(|name| name == "protocol");
        let (mut has_effect, mut is_ignored, mut is_refused) = (false, false, false);
        for variant in self.variants(&self.keys[place]) {
            match self.search(place, &variant) {
                Effect::Default => return Err("no value to try; add one to keys.toml".to_owned()),
                Effect::Warned { is_true: false } => {
                    return Err(format!("changes a run with {variant}, despite the warning"));
                }
                Effect::Warned { is_true: true } => {}
                Effect::Refused => is_refused = true,
                Effect::Accepted { changes_run: true } => has_effect = true,
                Effect::Accepted { changes_run: false } => is_ignored = true,
            }
        }
        if has_effect {
            Ok(())
        } else if is_ignored {
            Err("is accepted and changes no run".to_owned())
        } else if is_refused && !self.keys[place].is_refused {
            Err("is always refused; give it better values in keys.toml, or list it in `refuses`"
                .to_owned())
        } else if is_refused || is_for_others {
            Ok(())
        } else {
            Err("its need is never met".to_owned())
        }
    }
}

/// Changing a key changes a run or is refused. If the key states a need, it changes a run when that is met, and the
/// loader warns only where it changes none.
#[test]
#[ignore = "long: a sweep of many scenarios"]
fn every_key_has_an_effect() {
    let samples: Json = toml::from_str(include_str!("keys.toml")).expect("TOML");
    let check = |entry: &'static Entry| {
        let mut bench = Bench::new(entry, &samples);
        let mut errors = Vec::new();
        for world in &bench.worlds {
            errors.extend(load(world).err());
        }
        for place in 0..bench.keys.len() {
            if let Err(error) = bench.check(place) {
                errors.push(format!("{} {}: {error}", entry.name, bench.keys[place].path()));
            }
        }
        errors
    };
    let errors: Vec<String> = registry::entries().par_iter().flat_map_iter(check).collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

fn notes(text: &str) -> Vec<String> {
    of_text("notes.toml", text).unwrap_or_else(|error| panic!("{error}")).notes
}

#[test]
fn unmet_need_is_reported() {
    let desk = Desk::new("unmet_need");
    let warning =
        "`protocol.rewired` has no effect here: it applies only with `topology=small-world`";
    desk.says("run gossip rewired=50%", 0, warning);
    desk.put("ring.toml", "protocol = { kind = \"gossip\", rewired = \"50%\" }");
    desk.says("run ring.toml", 0, warning);
    desk.says("explain ring.toml", 0, "; only with `topology=small-world`");
    desk.says("explain rewired", 0, "Applies only with `topology=small-world`.");
}

#[test]
fn end_of_a_single_fault_is_reported() {
    let fault =
        "protocol = \"crdt\"\n[[fault]]\nkind = \"crash\"\ntarget = \"n0\"\nuntil = \"4s\"\n";
    assert!(notes(fault)[0].contains("`workload.until` ends the load"));
    assert_eq!(notes(&format!("{fault}every = \"1s\"\nrestart_after = \"100ms\"")), [""; 0]);
}

#[test]
fn no_warning_where_a_key_may_apply() {
    let gossip = "protocol = { kind = \"gossip\", k = 3 }\n";
    assert_eq!(notes(gossip).len(), 1);
    let swept = "sweep.over.\"protocol.interest\" = [\"once\", \"coin\"]";
    let deployed =
        "fault = [{ kind = \"deploy\", at = \"1s\", down = \"1s\", set.interest = \"coin\" }]";
    for more in [swept, deployed] {
        assert_eq!(notes(&format!("{gossip}{more}")), [""; 0]);
    }
    let both =
        "protocol = [{ kind = \"raft\" }, { kind = \"pbft\" }]\nworkload.followers = \"forward\"";
    assert_eq!(notes(both), [""; 0]);
}

/// Kept files write all defaults out.
#[test]
fn defaults_get_no_warning() {
    for entry in registry::entries() {
        let short = load(&json!({ "protocol": { "kind": entry.name } })).expect("a protocol");
        let kept = resolved_point(&short, &short.points[0], 0, false);
        assert_eq!(notes(&kept), [""; 0], "{}", entry.name);
    }
}

/// A schema with those that it refers to or chooses among.
fn forms<'a>(schema: &'a Json, definitions: &'a Json) -> Vec<&'a Json> {
    let name = schema["$ref"].as_str().and_then(|it| it.rsplit('/').next());
    let named = name.map(|name| &definitions[name.replace("%20", " ")]);
    let listed =
        ["anyOf", "oneOf", "allOf"].into_iter().filter_map(|it| schema[it].as_array()).flatten();
    let inner = named.into_iter().chain(listed).flat_map(|it| forms(it, definitions));
    [schema].into_iter().chain(inner).collect()
}

/// What is wrong with a line of `base/key.rs`, if anything.
fn flaw(whole: &Json, path: &str, declared: &str) -> Option<String> {
    let (definitions, mut steps) = (&whole["definitions"], path.split('.'));
    let section = steps.next()?;
    let mut found = Vec::from_iter(whole["properties"].get(section));
    for (name, schema) in definitions.as_object()? {
        found.extend(
            (path != section && name.starts_with(&format!("{section} "))).then_some(schema),
        );
    }
    for step in steps {
        let all = found.iter().flat_map(|it| forms(it, definitions));
        found = all.filter_map(|it| it["properties"].get(step)).collect();
    }
    if found.is_empty() {
        return Some(format!("there is no key {path}"));
    }

    let all = Vec::from_iter(found.iter().flat_map(|it| forms(it, definitions)));
    let types = all.iter().flat_map(|it| {
        it["type"].as_array().map_or(std::slice::from_ref(&it["type"]), Vec::as_slice)
    });
    let has_only =
        |wanted: &str| types.filter_map(Json::as_str).all(|it| it == wanted || it == "null");
    let fits = match declared.split('<').next()? {
        "Json" => true,
        "u64" => has_only("integer"),
        "bool" => has_only("boolean"),
        "String" => has_only("string"),
        "Vec" => has_only("array"),
        name => all.iter().any(|it| it["$ref"] == format!("#/definitions/{name}")),
    };
    (!fits).then(|| format!("{path} is no {declared}"))
}

#[test]
fn each_declared_key_has_its_type_in_the_schema() {
    let whole: Json =
        serde_json::from_str(&Desk::new("declared-keys").synod(&["schema"]).out).unwrap();
    let (_, table) = include_str!("../../src/base/key.rs").split_once("\nkeys! {").unwrap();
    let declared = Vec::from_iter(table.lines().filter_map(|line| {
        let (path, rest) = line.split_once(" = \"")?.1.split_once("\": ")?;
        Some((path, rest.split([',', ';']).next()?))
    }));
    assert!(declared.len() > 150, "only {} keys", declared.len());
    assert_eq!(
        Vec::from_iter(declared.iter().filter_map(|(path, it)| flaw(&whole, path, it))),
        [""; 0]
    );

    assert_eq!(flaw(&whole, "protocol.nodez", "u64").unwrap(), "there is no key protocol.nodez");
    assert_eq!(flaw(&whole, "protocol.heartbeat", "u64").unwrap(), "protocol.heartbeat is no u64");
    assert_eq!(
        flaw(&whole, "protocol.nodes", "Duration").unwrap(),
        "protocol.nodes is no Duration"
    );
}
