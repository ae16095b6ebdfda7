//! The settings of a point with all defaults. They are what is really run, and their digest names the folder of the results.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value as Json, json};
use sim_core::simulation::{Entry, Simulation};

use super::Point;
use crate::base::key::{self, Key};
use crate::base::values::at;
use crate::load::data::DRAWN;
use crate::load::identity::RESOLVED_FROM;
use crate::load::variant;
use crate::systems::server_file::ServerFile;

impl Point {
    /// The value that a key has in its runs, be it written or a default.
    pub(crate) fn get<T: DeserializeOwned>(&self, key: Key<T>) -> Option<T> {
        self.at(key.path)
    }

    /// The value of a key that may also be a word, if it is a number.
    pub(crate) fn number(&self, key: Key<Json>) -> Option<u64> {
        self.get(key)?.as_u64()
    }

    /// The value at a path that a protocol or a problem declares.
    pub(crate) fn at<T: DeserializeOwned>(&self, path: &str) -> Option<T> {
        // A search asks for each of its cases, so only the section that has the key is written out.
        let (section, rest) = match path.split_once('.') {
            Some(("protocol", rest)) => (self.resolved_protocol(), rest),
            Some(("workload", rest)) => (workload(self.simulation.as_ref()), rest),
            _ => (self.resolved(), path),
        };
        T::deserialize(at(&section, rest)?).ok()
    }

    /// Some keys of `[workload]`, as the type that has them. Its other fields have their defaults.
    pub(crate) fn some_of_load<T: DeserializeOwned + Default>(&self, paths: &[&str]) -> T {
        let mut own = Map::new();
        for path in paths {
            let name = path.strip_prefix("workload.").expect("it is a key of the workload");
            own.extend(self.at(path).map(|value| (name.to_owned(), value)));
        }
        serde_json::from_value(own.into()).unwrap_or_default()
    }

    /// Everything that is run, as the sections of a scenario. It is worked out anew each time.
    pub fn resolved(&self) -> Json {
        let mut resolved = without_protocol(self.simulation.as_ref(), self.allow_unsafe);
        resolved[key::PROTOCOL.path] = self.resolved_protocol();
        // Its numbers have become nodes and voters, but a verdict still depends on the rest.
        let file = ServerFile { copies: None, voters: None, ..self.derived.server_file.clone() };
        if file != ServerFile::default() {
            resolved[ServerFile::KEY] = json!(file);
        }
        // Machines have their names from their own tables.
        if let agents @ [_, ..] = self.derived.names.agents(self.entry)
            && self.simulation.programs().is_none()
        {
            resolved["team"] = json!(agents);
        }
        resolved
    }

    fn resolved_protocol(&self) -> Json {
        let mut protocol = protocol(self.entry, self.simulation.as_ref());
        if let Some(label) = &self.derived.label {
            protocol[variant::LABEL] = json!(label);
        }
        if let Some(system) = self.derived.system {
            protocol[RESOLVED_FROM] = json!(system.name);
        }
        protocol
    }
}

/// The settings of a simulation that is no point yet.
pub(super) fn resolve(entry: &Entry, simulation: &dyn Simulation, allow_unsafe: bool) -> Json {
    let mut resolved = without_protocol(simulation, allow_unsafe);
    resolved[key::PROTOCOL.path] = protocol(entry, simulation);
    resolved
}

fn protocol(entry: &Entry, simulation: &dyn Simulation) -> Json {
    let setup = simulation.setup();
    let mut protocol = json!({ "kind": entry.name, "nodes": setup.nodes, "mutant": setup.mutant });
    merge(&mut protocol, to_json(simulation.config()));
    drop_nulls(&mut protocol);
    protocol
}

fn workload(simulation: &dyn Simulation) -> Json {
    let mut workload = to_json(simulation.workload());
    merge(&mut workload, to_json(simulation.load()));
    // What says when requests are drawn has no part in given ones, and a file may not have both.
    if let Json::Object(fields) = &mut workload
        && !simulation.workload().operations.is_empty()
    {
        fields.retain(|key, _| !DRAWN.contains(&key.as_str()));
    }
    drop_nulls(&mut workload);
    workload
}

fn without_protocol(simulation: &dyn Simulation, allow_unsafe: bool) -> Json {
    let setup = simulation.setup();
    let mut root = json!({
        "horizon": setup.horizon,
        "gst": setup.gst,
        "delta": setup.delta,
        "liveness_timeout": setup.liveness_timeout,
        "linger": setup.linger,
        "recovery": setup.recovery,
        "budget": match setup.excess {
            0 => json!(setup.budget),
            excess => json!(format!("+{excess}")),
        },
        "allow_unsafe": allow_unsafe,
        "stored": true,
        "network": setup.network,
        "disk": setup.disk,
        "clock": setup.clock,
        "cost": setup.cost,
        "fault": setup.faults,
        "adversary": setup.adversary,
        "limits": setup.limits,
    });
    if let Some(order) = &setup.order {
        root["order"] = json!(order);
    }
    if !setup.check.is_empty() {
        root["check"] = json!(setup.check);
    }
    drop_nulls(&mut root);
    root[key::WORKLOAD.path] = workload(simulation);
    root
}

fn to_json<T: serde::Serialize + ?Sized>(value: &T) -> Json {
    // Settings are plain data; what cannot be written down is nothing that was set.
    serde_json::to_value(value).unwrap_or(Json::Null)
}

fn merge(base: &mut Json, over: Json) {
    if let (Json::Object(base), Json::Object(over)) = (base, over) {
        base.extend(over);
    }
}

fn drop_nulls(value: &mut Json) {
    match value {
        Json::Object(fields) => {
            fields.retain(|_, value| !value.is_null());
            fields.values_mut().for_each(drop_nulls);
        }
        Json::Array(items) => items.iter_mut().for_each(drop_nulls),
        _ => {}
    }
}
