//! Maelstrom's own `seq-kv` and `lww-kv` (`service.clj` there).

use serde_json::Value;
use sim_core::id::NodeId;
use sim_core::map::SortedMap;
use sim_core::rng::{Draw, Random as _};

use crate::exact;
use crate::store::{Store, apply};

/// The states of `seq-kv` that a request can still see.
const STATES: u64 = 32;

/// A request that changes nothing in an earlier state is answered from it, be it a `write` or a `cas`.
pub(crate) fn sequential(
    store: &mut Store,
    from: NodeId,
    request: &Value,
    random: &mut Draw,
) -> Value {
    let (viewer, key) = (u64::from(from.0), exact::text(&request["key"]));
    let seen = store.seen.get(&viewer).copied().unwrap_or(0);
    let oldest = seen.max(store.writes.saturating_sub(STATES - 1));
    let state = oldest + random.below(store.writes - oldest + 1);
    let found = store.at(&key, state);
    let (answer, new) = apply(found, request, true);
    if new.is_none() || new == found {
        store.seen.insert(viewer, state);
        return answer;
    }
    let (answer, new) = apply(store.at(&key, store.writes), request, true);
    store.writes += 1;
    store.seen.insert(viewer, store.writes);
    store.values.entry(key).or_default().extend(new.map(|it| (store.writes, it.clone())));
    answer
}

/// A replica of `lww-kv`: a Lamport clock, and each value with the time of its write.
#[derive(Clone, Default)]
pub(crate) struct Replica {
    clock: u64,
    values: SortedMap<String, (u64, Value)>,
}

/// One replica learns from another, and then one answers.
pub(crate) fn last_write_wins(
    replicas: &mut [Replica; 2],
    request: &Value,
    random: &mut Draw,
) -> Value {
    let [from, to, asked] = [(); 3].map(|()| random.below(2) as usize);
    if let Ok([from, to]) = replicas.get_disjoint_mut([from, to]) {
        to.clock = to.clock.max(from.clock);
        for (key, theirs) in &from.values {
            if to.values.get(key).is_none_or(|ours| ours.0 <= theirs.0) {
                to.values.insert(key.clone(), theirs.clone());
            }
        }
    }
    let (replica, key) = (&mut replicas[asked], exact::text(&request["key"]));
    let (answer, new) = apply(replica.values.get(&key).map(|it| &it.1), request, false);
    if let Some(new) = new {
        replica.values.insert(key, (replica.clock, new.clone()));
        replica.clock += 1;
    }
    answer
}
