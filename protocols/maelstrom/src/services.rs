//! Maelstrom's services (`doc/services.md` there): three key–value stores, and a source of time stamps.

use serde_json::{Value, json};
use sim_core::id::NodeId;
use sim_core::map::SortedMap;
use sim_core::rng::{Draw, Random as _};

use crate::replicas::{Replica, last_write_wins, sequential};
use crate::store::{Store, error};

pub(crate) const NAMES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

/// The replicas of `lww-kv`.
const REPLICAS: u64 = 5;

#[derive(Default)]
pub(crate) struct Services {
    /// Whether they behave in every detail as Maelstrom's own.
    pub(crate) is_maelstrom: bool,
    stores: SortedMap<&'static str, Store>,
    replicas: [Replica; 2],
    stamps: u64,
}

impl Services {
    pub(crate) fn answer(
        &mut self,
        name: &'static str,
        from: NodeId,
        request: &Value,
        random: &mut Draw,
    ) -> Value {
        let kind = request["type"].as_str().unwrap_or_default();
        let store = self.stores.entry(name).or_default();
        let mut answer = match name {
            "lin-tso" if kind == "ts" => {
                self.stamps += 1;
                json!({ "type": "ts_ok", "ts": self.stamps - u64::from(self.is_maelstrom) })
            }
            _ if name == "lin-tso" || !["read", "write", "cas"].contains(&kind) => {
                error(10, "not supported")
            }
            "seq-kv" if self.is_maelstrom => sequential(store, from, request, random),
            "lww-kv" if self.is_maelstrom => last_write_wins(&mut self.replicas, request, random),
            _ => {
                let viewer = if name == "lww-kv" { random.below(REPLICAS) } else { from.0.into() };
                let lags = name == "lww-kv" || name == "seq-kv" && kind == "read";
                let seen = store.seen.entry(viewer).or_default();
                *seen = if lags {
                    *seen + random.below(store.writes - *seen + 1)
                } else {
                    store.writes
                };
                store.answer(viewer, request)
            }
        };
        answer["in_reply_to"] = request["msg_id"].clone();
        answer
    }
}

#[cfg(test)]
mod tests {
    use sim_core::rng::{Stream, Streams};

    use super::*;

    #[test]
    fn maelstrom_services_have_its_peculiarities() {
        let mut random = Streams::new(0).key(Stream::Adversary).member(0);
        let mut services = Services { is_maelstrom: true, ..Services::default() };
        let mut ask =
            |name, node, request: Value| services.answer(name, NodeId(node), &request, &mut random);
        assert_eq!(ask("lin-tso", 0, json!({ "type": "ts" }))["ts"], 0);
        let create = json!({ "type": "cas", "key": 0, "to": 1, "create_if_not_exists": true });
        assert_eq!(ask("lww-kv", 0, create.clone())["code"], 20);
        assert_eq!(ask("seq-kv", 0, create)["type"], "cas_ok");
        // A `cas` that changes nothing may succeed on an old value; one that changes something never does.
        let mut succeeds = [false; 2];
        for key in 1..50 {
            for value in [1, 2] {
                ask("seq-kv", 0, json!({ "type": "write", "key": key, "value": value }));
            }
            for (place, to) in [1, 3].into_iter().enumerate() {
                let request = json!({ "type": "cas", "key": key, "from": 1, "to": to });
                succeeds[place] |= ask("seq-kv", 1 + place as u32, request)["type"] == "cas_ok";
            }
        }
        assert_eq!(succeeds, [true, false]);
    }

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
