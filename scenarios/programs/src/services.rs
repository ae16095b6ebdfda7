//! Maelstrom's services (`doc/services.md` there): three key–value stores, and a source of time stamps.

use serde_json::{Value, json};
use sim_core::id::NodeId;
use sim_core::map::SortedMap;
use sim_core::rng::{Draw, Random as _};

pub(crate) const NAMES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

/// The replicas of `lww-kv`.
const REPLICAS: u64 = 5;

/// A store with all its earlier states. The three kinds differ in which of them a request sees.
#[derive(Default)]
struct Store {
    /// The values of each key, with the number of the write.
    values: SortedMap<String, Vec<(u64, Value)>>,
    writes: u64,
    /// How many writes each client of `seq-kv`, or each replica of `lww-kv`, has seen.
    seen: SortedMap<u64, u64>,
}

#[derive(Default)]
pub(crate) struct Services {
    stores: SortedMap<&'static str, Store>,
    stamps: u64,
}

fn error(code: u32, text: &str) -> Value {
    json!({ "type": "error", "code": code, "text": text })
}

impl Services {
    pub(crate) fn answer(
        &mut self,
        name: &'static str,
        from: NodeId,
        request: &Value,
        random: &mut Draw,
    ) -> Value {
        let mut answer = match (name, request["type"].as_str().unwrap_or_default()) {
            ("lin-tso", "ts") => {
                self.stamps += 1;
                json!({ "type": "ts_ok", "ts": self.stamps })
            }
            (_, kind @ ("read" | "write" | "cas")) if name != "lin-tso" => {
                let store = self.stores.entry(name).or_default();
                let viewer = if name == "lww-kv" { random.below(REPLICAS) } else { from.0.into() };
                let lags = name == "lww-kv" || name == "seq-kv" && kind == "read";
                let seen = store.seen.entry(viewer).or_default();
                *seen = if lags {
                    *seen + random.below(store.writes - *seen + 1)
                } else {
                    store.writes
                };
                store.answer(viewer, kind, request)
            }
            _ => error(10, "not supported"),
        };
        answer["in_reply_to"] = request["msg_id"].clone();
        answer
    }
}

impl Store {
    fn answer(&mut self, viewer: u64, kind: &str, request: &Value) -> Value {
        let values = self.values.entry(request["key"].to_string()).or_default();
        let found = values.iter().rfind(|(write, _)| *write <= self.seen[&viewer]).map(|it| &it.1);
        let new = match (kind, found) {
            ("read", Some(value)) => return json!({ "type": "read_ok", "value": value }),
            ("write", _) => &request["value"],
            ("cas", None) if request["create_if_not_exists"] == true => &request["to"],
            (_, None) => return error(20, "key does not exist"),
            (_, Some(value)) if *value == request["from"] => &request["to"],
            _ => return error(22, "the value is another one"),
        };
        self.writes += 1;
        values.push((self.writes, new.clone()));
        self.seen.insert(viewer, self.writes);
        json!({ "type": format!("{kind}_ok") })
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::{Stream, Streams};

    use super::*;

    #[test]
    fn each_store_is_as_weak_as_its_name_says_and_no_weaker() {
        let mut random = Streams::new(0).key(Stream::Adversary).member(0);
        // Whether a read is ever stale for the writer, ever stale for another, and ever goes back.
        for (name, expected) in
            [("lin-kv", [false; 3]), ("seq-kv", [false, true, false]), ("lww-kv", [true; 3])]
        {
            let (mut services, mut found, mut last) = (Services::default(), [false; 3], None);
            let mut ask =
                |node, request: Value| services.answer(name, NodeId(node), &request, &mut random);
            for value in 0..100 {
                ask(0, json!({ "type": "write", "key": 1, "value": value }));
                let [own, other] = [0, 1]
                    .map(|node| ask(node, json!({ "type": "read", "key": 1 }))["value"].as_u64());
                found = [
                    found[0] || own != Some(value),
                    found[1] || other != Some(value),
                    found[2] || other < last,
                ];
                last = other;
            }
            assert_eq!(found, expected, "{name}");
            assert_eq!(ask(0, json!({ "type": "cas", "key": 2, "from": 1, "to": 2 }))["code"], 20);
        }
    }
}
