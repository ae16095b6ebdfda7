//! The white-box checker: the tag that a node stores for a key never decreases.

use sim_core::checker::{Monitor, Violation};
use sim_core::id::{Incarnation, NodeId};
use sim_core::map::SortedMap;

use super::{Abd, Tag};

/// What a node keeps under a key gets newer, and never older.
pub(crate) const TAGS_RISE: &str = "tags_rise";

/// The white-box checker. It looks at one life at a time: what was not durable a crash may take back.
#[derive(Clone, Debug, Default)]
pub(crate) struct Invariants {
    seen: SortedMap<NodeId, (Incarnation, SortedMap<u32, Tag>)>,
}

impl Monitor<Abd> for Invariants {
    const INVARIANTS: &'static [&'static str] = &[TAGS_RISE];

    fn observe(&mut self, node: NodeId, life: Incarnation, state: &Abd) -> Option<Violation> {
        let (seen, tags) = self.seen.entry(node).or_default();
        if *seen != life {
            *seen = life;
            tags.clear();
        }
        for (key, held) in &state.held {
            let before = tags.insert(*key, held.tag);
            if let Some(before) = before.filter(|before| *before > held.tag) {
                let witness = format!(
                    "{node} replaced write {} of k{key} (by {}) with the older write {} (by {})",
                    before.number, before.writer, held.tag.number, held.tag.writer
                );
                return Some(Violation { property: TAGS_RISE, witness });
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::{ClientId, OpId};

    use super::super::TaggedValue;
    use super::*;
    use crate::problem::register::Value;

    #[test]
    fn a_tag_may_fall_over_a_reboot_and_never_in_one_life() {
        let keeping = |number| {
            let tag = Tag { number, writer: ClientId(0) };
            let held = TaggedValue { tag, value: Value(OpId::default()) };
            Abd { held: SortedMap::from([(7, held)]), ..Abd::default() }
        };
        let mut auditor = Invariants::default();
        let mut see = |life, number| {
            let found = auditor.observe(NodeId(1), life, &keeping(number));
            found.map(|violation| violation.property)
        };
        assert_eq!([see(0, 4), see(0, 4), see(0, 5), see(1, 2)], [None; 4]);
        assert_eq!(see(1, 1), Some(TAGS_RISE));
    }
}
