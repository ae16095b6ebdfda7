//! The JSON Schema of a scenario file, for completion, descriptions and checks in editors.
//!
//! It is made of what is read: the sections' own types, and of each protocol its keys. A file may
//! extend another, so nothing is required; what cannot be said in a schema (that a fault needs a
//! target that there is) is found when the scenario is read.

use schemars::generate::SchemaSettings;
use schemars::transform::{RemoveRefSiblings, Transform as _};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde_json::{Map, Value as Json, json};
use sim_core::fault::{FaultKind, FaultSpec, ProfileSpec};
use sim_core::simulation::Entry;
use sim_core::workload::Workload;

use crate::base::key::{self, Declared};
use crate::base::setting_names::{SHORT, SHORT_IN_FILES};
use crate::load::expect;
use crate::load::flags;
use crate::load::machines;
use crate::load::need::{NEEDS, PACE_NEEDS};
use crate::systems::server_file::ServerFile;

/// The schema, in draft 7, which editors understand.
pub(crate) fn of_scenarios(entries: &[Entry]) -> Json {
    let mut generator = SchemaSettings::draft07().into_generator();
    let mut definitions = Map::new();
    for entry in entries {
        let [config, load] = (entry.keys)(&mut generator);
        definitions.insert(protocol(entry), with_common_keys(config, entry));
        // Programs come last, and take only some of the keys of their problem.
        definitions.entry(workload(entry)).or_insert_with(|| with_pace(load, &mut generator));
    }
    let mut properties = properties(&mut generator, entries);
    definitions.extend(generator.take_definitions(true));
    allow_files(&mut definitions);
    name_keys(&mut definitions);
    allow_short_form(&mut properties, &mut definitions, entries);
    if let Some(protocol) = definitions.get(&format!("protocol {}", machines::MACHINES)) {
        for key in machines::KEYS {
            properties[key] = protocol["properties"][key].clone();
        }
    }
    let workloads = entries.iter().map(|entry| {
        when(
            &json!({ "protocol": of_kind(entry) }),
            &json!({ "workload": place(&workload(entry)) }),
        )
    });
    let mut whole = json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "title": "A scenario",
        "description": "A protocol, its environment, the faults, and the expected results.",
        "type": "object",
        "properties": properties,
        "additionalProperties": false,
        "allOf": workloads.collect::<Vec<_>>(),
        "definitions": definitions,
    });
    let mut schema = Schema::try_from(whole.take()).expect("an object is a schema");
    RemoveRefSiblings::default().transform(&mut schema);
    schema.to_value()
}

/// Adds what only the short form of a file has.
fn allow_short_form(top: &mut Json, definitions: &mut Map<String, Json>, entries: &[Entry]) {
    fn or(schema: &mut Json, other: &Json) {
        let description = schema["description"].as_str().unwrap_or_default().to_owned();
        *schema = json!({ "description": description, "anyOf": [schema.take(), other] });
    }
    for (name, path) in SHORT.into_iter().chain(SHORT_IN_FILES) {
        top[name] = json!({ "description": format!("Short for `{path}`.") });
    }
    top["nodes"] = nodes();
    top["duration"] = top["horizon"].clone();
    top["horizon"]["description"] = "Another name of `duration`.".into();
    let name = json!({ "enum": entries.iter().map(|entry| entry.name).collect::<Vec<_>>() });
    or(&mut top["protocol"], &json!({ "anyOf": [name, { "type": "array", "items": name }] }));
    let lines = top["expect"]["items"].clone();
    or(&mut top["expect"], &lines);
    or(&mut top["append"]["properties"]["expect"], &lines);
    let named = {
        let region = json!({ "type": "string", "pattern": "^([A-Za-z0-9_.-]+( [A-Za-z][A-Za-z0-9_. -]*)?|f\\+1)$" });
        json!({ "anyOf": [region, { "type": "integer" }, { "type": "array", "items": region }] })
    };
    let more = [
        ("FaultSpec", "kind", json!({ "enum": [crate::load::form::LIE, "kill", "stop"] })),
        ("FaultSpec", "target", named.clone()),
        ("FaultSpec", "from", named.clone()),
        ("FaultSpec", "to", named),
        ("FaultSpec", "strategy", json!({ "const": crate::team::liars::WRONG })),
        ("AdversarySpec", "strategy", json!({ "const": crate::team::liars::WRONG })),
        ("FaultSpec", "groups", json!({ "const": "each" })),
        ("NetworkSpec", "round_trip", json!({ "type": "string" })),
    ];
    for (definition, key, other) in more {
        let schema =
            definitions.get_mut(definition).and_then(|it| it.get_mut("properties")?.get_mut(key));
        schema.into_iter().for_each(|schema| or(schema, &other));
    }
}

/// Lets keys of given operations have names.
fn name_keys(definitions: &mut Map<String, Json>) {
    let path = "/properties/key";
    let given = definitions.get_mut("GivenOperation");
    if let Some(key) = given.and_then(|operation| operation.pointer_mut(path)) {
        *key = json!({ "type": ["integer", "string"], "minimum": 0, "description": "Key: a number or a name." });
    }
}

/// A table that names a data file, with the options `O` of its reader.
fn file<O: schemars::JsonSchema>() -> Json {
    let settings =
        schemars::generate::SchemaSettings::draft07().with(|it| it.inline_subschemas = true);
    let mut table = O::json_schema(&mut settings.into_generator()).to_value();
    table["properties"]["file"] =
        json!({ "type": "string", "description": "Data file, relative to the scenario." });
    table["required"] = table["required"]
        .as_array()
        .into_iter()
        .flatten()
        .cloned()
        .chain([json!("file")])
        .collect();
    table
}

/// Lets data files stand for a latency, round trips, links and opinions.
fn allow_files(definitions: &mut Map<String, Json>) {
    use crate::load::data::delays::Delays;
    use crate::load::data::measured::Trips;
    let or_name = |table: Json| json!({ "description": table["description"], "anyOf": [{ "type": "string" }, table] });
    let widen = |own: &mut Json, table: Json| {
        *own = json!({ "description": own["description"], "anyOf": [own, table] });
    };
    if let Some(voting) = definitions.get_mut("workload decision") {
        voting["properties"]["ballots"] = or_name(file::<crate::formats::ballots::Options>());
    }
    if let Some(store) = definitions.get_mut("protocol quorum-store") {
        for key in crate::load::derived::sizes::COUNTS {
            widen(&mut store["properties"][key], json!({ "enum": ["majority", "all"] }));
        }
    }
    if let Some(network) = definitions.get_mut("NetworkSpec") {
        widen(&mut network["properties"]["round_trip"], file::<Trips>());
        network["properties"]["topology"] = or_name(file::<crate::formats::topology::Options>());
        network["properties"]["zones"] = json!({
            "description": "Number or names of the zones of one region. They act as regions with a round trip of 2 ms.",
            "type": ["integer", "array"],
        });
        network["properties"]["layout"] = json!({
            "description": "Machines of each region or zone, as in `east:2` or `third:witness`. It replaces `nodes`, `regions` and `witness`.",
            "type": ["string", "array"],
        });
        network["properties"]["witness"] = json!({
            "description": "Regions or nodes that vote and have no clients. Beside a controller they keep no copy.",
            "type": ["string", "array"],
        });
    }
    definitions.get_mut("Latency").into_iter().for_each(|latency| widen(latency, file::<Delays>()));
}

/// What a protocol reads of `[protocol]` and its problem of `[workload]`, beside the keys that all
/// have: the schema of each key; and the definitions to which they refer.
pub fn own_keys(entry: &Entry) -> ([Map<String, Json>; 2], Map<String, Json>) {
    let mut generator = SchemaSettings::draft07().into_generator();
    let own = (entry.keys)(&mut generator).map(|schema| keys(schema).1);
    (own, generator.take_definitions(true))
}

/// The keys that every `[workload]` may have, and the definitions to which they refer.
pub fn pace() -> (Map<String, Json>, Map<String, Json>) {
    let mut generator = SchemaSettings::draft07().into_generator();
    (pace_keys(&mut generator), generator.take_definitions(true))
}

fn pace_keys(generator: &mut SchemaGenerator) -> Map<String, Json> {
    let (_, mut own) = keys(Workload::json_schema(generator));
    for (key, need) in PACE_NEEDS {
        own[key][NEEDS] = need.into();
    }
    own
}

fn protocol(entry: &Entry) -> String {
    format!("protocol {}", entry.name)
}

fn workload(entry: &Entry) -> String {
    format!("workload {}", entry.problem)
}

fn place(definition: &str) -> Json {
    json!({ "$ref": format!("#/definitions/{}", definition.replace(' ', "%20")) })
}

fn of_kind(entry: &Entry) -> Json {
    // Of several protocols the workload is that of none, and an array has no properties to differ in.
    let kind = json!({ "kind": { "const": entry.name } });
    json!({ "type": "object", "properties": kind, "required": ["kind"] })
}

fn when(these: &Json, then: &Json) -> Json {
    let names: Vec<_> = these.as_object().into_iter().flat_map(Map::keys).collect();
    json!({ "if": { "properties": these, "required": names }, "then": { "properties": then } })
}

/// The keys of a section without those that it must have: another file may give them.
fn keys(schema: Schema) -> (Json, Map<String, Json>) {
    let mut schema = schema.to_value();
    let object = schema.as_object_mut();
    let properties = object.and_then(|object| {
        object.remove("required");
        object.remove("properties")
    });
    let Some(Json::Object(properties)) = properties else { return (schema, Map::new()) };
    (schema, properties)
}

/// `[protocol]`: the protocol's own keys, and those that every protocol has.
fn with_common_keys(config: Schema, entry: &Entry) -> Json {
    let (mut schema, mut properties) = keys(config);
    let mutants: Vec<&str> = entry.mutants.iter().map(|mutant| mutant.id).collect();
    properties.insert("kind".into(), json!({ "const": entry.name }));
    properties.insert("nodes".into(), nodes());
    let what = "Name in tables and charts; two [[protocol]] tables of one kind need it.";
    properties.entry("label").or_insert(json!({ "type": "string", "description": what }));
    let what =
        "Settings of other sections that hold for this protocol alone, by short name or path.";
    properties.entry("set").or_insert(json!({ "type": "object", "description": what }));
    if !mutants.is_empty() {
        let what = "Planted bug (mutant); needs a build with the feature `mutants`.";
        properties.insert("mutant".into(), json!({ "enum": mutants, "description": what }));
    }
    if !entry.presets.is_empty() {
        let presets: Vec<&str> = entry.presets.iter().map(|preset| preset.name).collect();
        let what = "System whose settings hold where the scenario has none.";
        properties.insert("like".into(), json!({ "enum": presets, "description": what }));
        let what = "Preset that the settings were written out from. It names the configuration, and sets nothing.";
        properties.insert("resolved_from".into(), json!({ "enum": presets, "description": what }));
    }
    schema["type"] = "object".into();
    schema["description"] = entry.summary.into();
    schema["properties"] = properties.into();
    schema["additionalProperties"] = false.into();
    schema
}

/// `[workload]`: the problem's own keys, and the pace.
fn with_pace(load: Schema, generator: &mut SchemaGenerator) -> Json {
    let (mut schema, own) = keys(load);
    let mut properties = pace_keys(generator);
    properties.extend(own);
    if let Some(rate) = properties.get_mut("rate") {
        *rate =
            json!({ "description": rate["description"], "anyOf": [rate, { "enum": ["none"] }] });
    }
    if let Some(operations) = properties.get_mut("operations") {
        let description = operations["description"].clone();
        let session = json!({
            "type": "object",
            "required": ["file", "every"],
            "additionalProperties": false,
            "properties": {
                "file": { "type": "string", "description": "Recorded session of an editor." },
                "every": { "type": "string", "description": "Time between an edit and those that follow it." },
            },
        });
        *operations = json!({
            "description": description, "anyOf": [operations.take(), { "type": "string" }, session],
        });
    }
    schema["type"] = "object".into();
    schema["properties"] = properties.into();
    schema["additionalProperties"] = false.into();
    schema
}

fn nodes() -> Json {
    json!({ "type": "integer", "minimum": 1, "description": "Number of nodes." })
}

fn one_protocol(entries: &[Entry]) -> Json {
    let names: Vec<_> = entries.iter().map(|entry| entry.name).collect();
    let own = entries.iter().map(|entry| {
        let kind = json!({ "kind": { "const": entry.name } });
        let mut rule = when(&kind, &json!({}));
        rule["then"] = place(&protocol(entry));
        rule
    });
    json!({
        "type": "object",
        "properties": {
            "kind": { "enum": names, "description": "Name of the protocol: synod list protocols." },
            "nodes": nodes(),
        },
        "allOf": own.collect::<Vec<_>>(),
    })
}

/// What stands at the top of a file.
fn properties(generator: &mut SchemaGenerator, entries: &[Entry]) -> Json {
    let said = |of: &Json, what: &str| json!({ "allOf": [of], "description": what });
    let section = |schema: Schema, what: &str| said(&schema.to_value(), what);
    let fault = generator.subschema_for::<FaultSpec>().to_value();
    let profile = generator.subschema_for::<ProfileSpec>().to_value();
    let entry = json!({ "if": { "required": ["profile"] }, "then": profile, "else": fault });
    let one = one_protocol(entries);
    let expectation = expect::schema(generator).to_value();
    let mut keys = json!({
        "answer": {
            "type": ["string", "array"],
            "items": { "type": "string" },
            "description": "Sentences that answer the title, with metrics, properties, settings, {agents}, {byzantine}, {remaining}, {informed}, {step} or {outcome} in braces.",
        },
        "append": {
            "type": "object",
            "description": "Lists that are added to those of the extended scenario: [[append.fault]].",
            "properties": {
                "fault": { "type": "array", "items": entry },
                "expect": { "type": "array", "items": expectation },
            },
        },
        "budget": {
            "anyOf": [{ "type": "integer", "minimum": 0 }, { "type": "string", "pattern": "^(\\+[0-9]+|none)$" }],
            "description": "Maximum of nodes down or corrupt at once; what the protocol tolerates by default, or so many more: \"+1\". \"none\" lifts an inherited one.",
        },
        "fault": {
            "anyOf": [{ "type": "array", "items": entry }, { "type": "string" }],
            "description": "Fault schedule: single faults, or profiles; or the name of a file with it.",
        },
        "protocol": {
            "description": "Protocol; several [[protocol]] tables are an axis of the sweep.",
            "anyOf": [one, { "type": "array", "items": one }],
        },
        "workload": { "type": "object", "description": "Requests of the clients and their times." },
        "sweep": sweep(),
        "matrix": {
            "type": "object",
            "description": "Settings with the values that they take in turn; `exclude` lists combinations that are left out.",
        },
        "timing": section(generator.subschema_for::<crate::load::derived::Timing>(), "Least values from which open times follow; a command gives all its points the same."),
        "per_year": {
            "type": "object",
            "description": "How often each kind of fault happens in a year, by which the answer tells the minutes without an answer within the deadline.",
            "additionalProperties": false,
            "properties": FaultKind::ALL
                .iter()
                .map(|it| (it.name.to_owned(), json!({ "type": "number", "minimum": 0 })))
                .collect::<Map<String, Json>>(),
        },
        "chart": {
            "type": "array",
            "items": chart(generator),
            "description": "Charts of the sweep, in place of those that are chosen for it.",
        },
        "expect": {
            "type": "array",
            "items": expectation,
            "description": "Expectations that are checked after the runs.",
        },
        "profile": {
            "type": "object",
            "description": "Settings applied by --profile NAME; `seeds` means `sweep.seeds`.",
            "additionalProperties": { "type": "object" },
        },
    });
    let agent = generator.subschema_for::<crate::team::Agent>().to_value();
    keys["team"] = json!({
        "description": "The agents: their names, a table for each, or a file with [[agent]] tables.",
        "anyOf": [{ "type": "string" }, { "type": "array", "items": { "anyOf": [{ "type": "string" }, agent] } }],
    });
    keys["format"] = json!({
        "description": "Format of a file that Synod has written. A release refuses a newer one.",
        "type": "integer",
        "minimum": 1,
    });
    keys["found"] = json!({
        "type": "object",
        "description": "Written by a search: the scenario, the failure and the settings that this case was saved for. It does not change the run.",
    });
    keys["curve"] = json!({
        "type": ["boolean", "object"],
        "description": "With true, a sweep searches for the peak load of each configuration, and runs loads up to it.",
    });
    keys[crate::load::mechanism::KEY] =
        generator.subschema_for::<crate::load::mechanism::Mechanism>().to_value();
    keys["adapt"] = json!({
        "type": "array",
        "items": generator.subschema_for::<crate::load::draft::example::Part>(),
        "description": "The parts of a built-in use case that give way to your settings; `example = false` means all.",
    });
    keys["template"] = json!({
        "type": "object",
        "description": "Settings of a built-in use case that hold for any number of agents.",
    });
    keys[ServerFile::KEY] = generator.subschema_for::<ServerFile>().to_value();
    for Declared { path, description, schema, .. } in
        key::ALL.iter().filter(|it| !it.description.is_empty())
    {
        let (mut schema, description) = (schema(generator).to_value(), description.trim());
        schema["description"] = json!(description);
        keys[path] = if let Some(own) = schema.get("$ref") {
            said(&json!({ "$ref": own }), description)
        } else {
            schema
        };
    }
    for (system, schema) in flags::sections() {
        keys[system] = schema;
    }
    keys
}

/// The keys of `[sweep]`.
#[cfg(feature = "charts")]
fn chart(generator: &mut SchemaGenerator) -> Json {
    crate::load::chart::schema(generator).to_value()
}

/// A program without charts reads scenarios that ask for some.
#[cfg(not(feature = "charts"))]
fn chart(_: &mut SchemaGenerator) -> Json {
    json!({ "type": "object" })
}

fn sweep() -> Json {
    json!({
        "type": "object",
        "additionalProperties": false,
        "description": "Seeds and axes of the sweep.",
        "properties": {
            "seeds": {
                "type": "string",
                "description": "Seeds that are run at each point.",
                "examples": ["0..1000", "17,42"],
            },
            "only": {
                "type": ["string", "array"],
                "items": { "type": "string" },
                "description": "Configurations that are run, by label, preset or protocol, as with --only.",
            },
            "sides": {
                "type": "string",
                "description": "Axis whose values `compare` takes as its sides, as with --by.",
            },
            "draw": {
                "type": "integer",
                "minimum": 0,
                "description": "So many more points for each combination of the axes, with settings of the protocol drawn at random.",
            },
            "exclude": {
                "type": "array",
                "items": { "type": "object", "minProperties": 1 },
                "description": "Points that are left out: settings by path (a list means any of its values), and `reason`.",
                "examples": [[{ "protocol.nodes": 3, "network.loss": "5%" }]],
            },
            "point": {
                "type": "array",
                "items": {
                    "type": "object",
                    "additionalProperties": false,
                    "properties": {
                        "where": { "type": "object" },
                        "set": { "type": "object" },
                        "unset": { "type": "array", "items": { "type": "string" } },
                    },
                },
                "description": "The points one by one, as in scenario.resolved.toml: `where` names a point, and `set` and `unset` change settings by path.",
            },
            "over": {
                "type": "object",
                "description": "Axes of the sweep: values for the settings at these paths.",
                "additionalProperties": true,
            },
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_schema_has_the_keys_that_are_read() {
        let schema = of_scenarios(protocols::REGISTRY);
        let mut keys: Vec<_> = schema["properties"].as_object().unwrap().keys().collect();
        keys.sort();
        let mut read: Vec<&str> = crate::systems::scenario_keys()
            .chain(SHORT.into_iter().chain(SHORT_IN_FILES).map(|it| it.0))
            .chain([crate::load::draft::file::FORMAT_KEY])
            .collect();
        read.sort_unstable();
        assert_eq!(keys, read);
    }

    #[test]
    fn what_can_be_written_in_a_section_is_all_that_can_be() {
        let schema = of_scenarios(protocols::REGISTRY);
        for entry in protocols::REGISTRY {
            for (definition, keys) in [(protocol(entry), "nodes"), (workload(entry), "clients")] {
                let section = &schema["definitions"][&definition];
                assert_eq!(section["additionalProperties"], false, "{definition}");
                assert!(section["properties"][keys].is_object(), "{definition}");
                for (key, property) in section["properties"].as_object().unwrap() {
                    let text = property.to_string();
                    let explained = text.contains("description") || text.contains("const");
                    assert!(explained, "{definition}: `{key}` is not explained");
                }
            }
        }
    }
}
