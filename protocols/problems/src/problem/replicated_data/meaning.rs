//! Expected value of a set of updates, computed from the history for each data type.
//!
//! A counter is the sum of what was counted. An item is there if some addition of it is that no
//! removal had seen (add wins). A register holds its latest write, or all writes that no other had
//! seen. A text holds what was typed and not deleted.

use std::collections::{BTreeMap, BTreeSet};

use sim_core::map::SortedMap;
use sim_core::order::Order as _;

use super::text::word;
use super::{Action, CharacterId, Dot, Item, Text, Updated, Value, VersionVector};

/// One addition of an item, and who removed it.
struct Addition {
    dot: Dot,
    /// The first removals that had seen it: no two of them had seen each other.
    removals: Vec<Dot>,
}

/// All updates that were made so far.
#[derive(Default)]
pub(super) struct Meaning {
    /// Of each node, its updates in order.
    made: SortedMap<u32, Vec<Updated>>,
    /// Of each node, the sums of its first so many updates.
    sums: SortedMap<u32, Vec<i64>>,
    /// Of each node, the greatest timestamp and value among its first so many updates. That need not be its last
    /// write, as a wall clock may step back.
    latest: SortedMap<u32, Vec<Option<(u64, u64)>>>,
    /// Of each item, the additions of each node in order. A removal that has seen one has seen those before it.
    additions: BTreeMap<Item, SortedMap<u32, Vec<Addition>>>,
}

impl Meaning {
    /// Takes note of an update; says what is wrong if it is not the next of its maker, and `false`
    /// if it was told before.
    pub(super) fn add(&mut self, updated: &Updated) -> Result<bool, String> {
        let Dot { node, sequence } = updated.dot;
        let made = self.made.entry(node.0).or_default();
        match (sequence as usize).checked_sub(1 + made.len()) {
            Some(0) => made.push(updated.clone()),
            Some(_) => {
                return Err(format!("{} was made after only {} others", updated.dot, made.len()));
            }
            None => {
                let before = &made[sequence as usize - 1];
                return match before == updated {
                    true => Ok(false),
                    false => {
                        Err(format!("one update has two contents: number {sequence} of {node}"))
                    }
                };
            }
        }
        let sums = self.sums.entry(node.0).or_default();
        let by = if let Action::Count(by) = updated.action { by } else { 0 };
        sums.push(sums.last().unwrap_or(&0) + by);
        if let Action::Write { value, time } = updated.action {
            let latest = self.latest.entry(node.0).or_default();
            let before = latest.last().copied().flatten();
            latest.resize(sequence as usize - 1, before);
            latest.push(before.max(Some((time, value))));
        }
        self.file(updated);
        Ok(true)
    }

    fn file(&mut self, updated: &Updated) {
        match updated.action {
            Action::Add(item) => {
                let addition = Addition { dot: updated.dot, removals: Vec::new() };
                self.additions
                    .entry(item)
                    .or_default()
                    .entry(updated.dot.node.0)
                    .or_default()
                    .push(addition);
            }
            Action::Remove(item) => {
                self.additions
                    .entry(item)
                    .or_default()
                    .iter_mut()
                    .for_each(|(_, of_node)| remove(of_node, updated));
            }
            Action::RemoveKey(key) => {
                let all = Item { key, element: 0 }..=Item { key, element: u32::MAX };
                let additions = self.additions.range_mut(all).flat_map(|(_, all)| all.iter_mut());
                additions.for_each(|(_, of_node)| remove(of_node, updated));
            }
            Action::Count(_) | Action::Write { .. } | Action::Edit(_) => {}
        }
    }

    /// The update of this name, if it was made.
    pub(super) fn update(&self, dot: Dot) -> Option<&Updated> {
        self.made.get(&dot.node.0)?.get(dot.sequence as usize - 1)
    }

    /// Of each node the last update that was seen.
    fn last<'a>(&'a self, seen: &'a VersionVector) -> impl Iterator<Item = &'a Updated> {
        seen.last_dots().filter_map(|dot| self.update(dot))
    }

    fn all<'a>(&'a self, seen: &'a VersionVector) -> impl Iterator<Item = &'a Updated> {
        seen.last_dots().flat_map(|dot| {
            let made = self.made.get(&dot.node.0).map_or(&[][..], Vec::as_slice);
            &made[..made.len().min(dot.sequence as usize)]
        })
    }

    fn items(&self, seen: &VersionVector) -> impl Iterator<Item = Item> {
        let there = |of_node: &Vec<Addition>| {
            of_node[..known(of_node, seen)]
                .last()
                .is_some_and(|addition| !addition.is_removed(seen))
        };
        let items = self.additions.iter();
        items.filter(move |(_, all)| all.values().any(there)).map(|(item, _)| *item)
    }

    /// What is wrong with showing `value` after having seen `seen`.
    pub(super) fn error(&self, seen: &VersionVector, value: &Value) -> Option<String> {
        let expected = match value {
            Value::Count(_) => Value::Count(self.sum(seen)),
            Value::Set(_) => Value::Set(self.items(seen).map(|item| item.element).collect()),
            Value::Map(_) => {
                let mut map = BTreeMap::<u32, BTreeSet<u32>>::new();
                for Item { key, element } in self.items(seen) {
                    map.entry(key).or_default().insert(element);
                }
                Value::Map(map)
            }
            Value::Latest(_) => Value::Latest(self.latest(seen)),
            Value::Siblings(_) => Value::Siblings(self.siblings(seen)),
            Value::Text(text) => return self.text_error(seen, text),
        };
        (expected != *value).then(|| format!("shows {value} instead of {expected}"))
    }

    fn sum(&self, seen: &VersionVector) -> i64 {
        let sums = seen.last_dots().filter_map(|dot| {
            let sums = self.sums.get(&dot.node.0)?;
            sums.get(dot.sequence as usize - 1)
        });
        sums.sum()
    }

    fn latest(&self, seen: &VersionVector) -> Option<u64> {
        let writes = seen.last_dots().filter_map(|dot| {
            let (time, value) = (*self.latest.get(&dot.node.0)?.get(dot.sequence as usize - 1)?)?;
            Some((time, dot.node, value))
        });
        writes.max().map(|(.., value)| value)
    }

    fn siblings(&self, seen: &VersionVector) -> Vec<u64> {
        let last: Vec<_> = self.last(seen).collect();
        let is_overwritten =
            |dot: Dot| last.iter().any(|other| other.dot != dot && other.seen.has(dot));
        let mut values: Vec<u64> = last
            .iter()
            .filter(|updated| !is_overwritten(updated.dot))
            .filter_map(|updated| match updated.action {
                Action::Write { value, .. } => Some(value),
                _ => None,
            })
            .collect();
        values.order();
        values
    }

    fn text_error(&self, seen: &VersionVector, text: &Text) -> Option<String> {
        let edits = || {
            self.all(seen).flat_map(|updated| match &updated.action {
                Action::Edit(edits) => edits.as_slice(),
                _ => &[],
            })
        };
        let mut expected: BTreeMap<CharacterId, char> =
            edits().flat_map(|edit| &edit.inserted).copied().collect();
        for id in edits().flat_map(|edit| &edit.deleted) {
            expected.remove(id);
        }
        for (id, character) in text.iter() {
            match expected.remove(id) {
                Some(same) if same == *character => {}
                Some(other) => return Some(format!("shows {character:?} instead of {other:?}")),
                None => {
                    return Some(format!(
                        "shows {character:?}, typed at {}, twice or without reason",
                        id.node
                    ));
                }
            }
        }
        let (id, character) = expected.first_key_value()?;
        Some(format!("does not show {character:?}, typed at {}", id.node))
    }
}

/// What a text has to show after what one node has seen, followed from view to view: so a view costs
/// as much as the updates that are new in it.
#[derive(Default)]
pub(super) struct ExpectedText {
    seen: VersionVector,
    /// What was inserted and not deleted.
    characters: BTreeMap<CharacterId, char>,
    deleted: BTreeSet<CharacterId>,
    /// The sum of the words of the characters.
    words: u64,
    /// Whether one name was given to two characters.
    is_ambiguous: bool,
}

impl ExpectedText {
    /// Whether a text shows what it has to. If it may not, [`Meaning::error`] says what is wrong.
    pub(super) fn is_shown(
        &mut self,
        meaning: &Meaning,
        seen: &VersionVector,
        text: &Text,
    ) -> bool {
        if !self.seen.is_within(seen) {
            // It came up again, and has lost what was not durable.
            *self = Self::default();
        }
        for last in seen.last_dots() {
            for sequence in self.seen.next(last.node).sequence..=last.sequence {
                let dot = Dot { sequence, ..last };
                if let Some(Action::Edit(edits)) = meaning.update(dot).map(|made| &made.action) {
                    edits.iter().flat_map(|edit| &edit.inserted).for_each(|one| self.insert(*one));
                    edits.iter().flat_map(|edit| &edit.deleted).for_each(|id| self.delete(*id));
                }
            }
            self.seen.advance(last);
        }
        !self.is_ambiguous && self.characters.len() == text.len() && self.words == text.words()
    }

    fn insert(&mut self, (id, character): (CharacterId, char)) {
        if self.deleted.contains(&id) {
            return;
        }
        match self.characters.insert(id, character) {
            None => self.words = self.words.wrapping_add(word(&(id, character))),
            Some(_) => self.is_ambiguous = true,
        }
    }

    fn delete(&mut self, id: CharacterId) {
        self.deleted.insert(id);
        if let Some(character) = self.characters.remove(&id) {
            self.words = self.words.wrapping_sub(word(&(id, character)));
        }
    }
}

impl Addition {
    fn is_removed(&self, seen: &VersionVector) -> bool {
        self.removals.iter().any(|dot| seen.has(*dot))
    }
}

/// How many additions of one node were seen: mostly all.
fn known(additions: &[Addition], seen: &VersionVector) -> usize {
    if additions.last().is_some_and(|last| seen.has(last.dot)) {
        return additions.len();
    }
    additions.partition_point(|addition| seen.has(addition.dot))
}

fn remove(additions: &mut [Addition], removal: &Updated) {
    let count = known(additions, &removal.seen);
    for addition in
        additions[..count].iter_mut().rev().take_while(|it| !it.is_removed(&removal.seen))
    {
        addition.removals.push(removal.dot);
    }
}
