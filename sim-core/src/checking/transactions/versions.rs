//! Who wrote and who read each version of a key, and the anomalies that single reads show.

use super::{Anomaly, Isolation, Step, Transaction};
use crate::checking::linearizability::CallOutcome;
use crate::values::map::{SortedMap, SortedSet};
use crate::values::order::Order as _;
use crate::values::time::Time;

/// A version, by the transaction that wrote it; `None` is the empty one at the start.
pub(super) type Version = Option<usize>;

#[derive(Default)]
pub(super) struct Key {
    pub(super) is_register: bool,
    /// The writers of the first versions, in order.
    pub(super) ordered: Vec<usize>,
    /// The other committed writers, which come later.
    pub(super) later: SortedSet<usize>,
    pub(super) readers: SortedMap<Version, SortedSet<usize>>,
    /// The transaction whose read has shown all of `ordered`.
    witness: usize,
}

pub(super) struct Versions {
    pub(super) keys: SortedMap<u32, Key>,
}

const UNWRITTEN: &str = "a read found what nobody wrote";
const INTERNAL: &str = "a transaction does not see its own steps in their order";
const INTERMEDIATE: &str = "a read saw a part of the writes of a transaction, or some twice (G1b)";

fn written(steps: &[Step], key: u32) -> Vec<i64> {
    steps.iter().filter(|step| step.key() == key).filter_map(Step::written).collect()
}

/// The transaction that writes each value of each key.
pub(super) fn writers(history: &[Transaction]) -> SortedMap<(u32, i64), usize> {
    let steps = history
        .iter()
        .enumerate()
        .flat_map(|(place, it)| it.call.iter().map(move |step| (place, step)));
    steps.filter_map(|(place, step)| Some(((step.key(), step.written()?), place))).collect()
}

impl Versions {
    pub(super) fn of(history: &[Transaction], level: Isolation) -> Result<Self, Anomaly> {
        let mut keys: SortedMap<u32, Key> = SortedMap::new();
        for step in history.iter().flat_map(|it| &it.call) {
            keys.entry(step.key()).or_default().is_register |= matches!(step, Step::Write(..));
        }
        let writers = writers(history);
        let is_ok = |place: &usize| matches!(history[*place].outcome, CallOutcome::Ok { .. });
        let mut committed: SortedSet<usize> = (0..history.len()).filter(is_ok).collect();
        for reader in (0..history.len()).filter(is_ok) {
            for (at, step) in history[reader].call.iter().enumerate() {
                let Step::Read(name, found) = step else { continue };
                let key = keys.entry(*name).or_default();
                let own = written(&history[reader].call[..at], *name);
                let of_others = match own.last() {
                    Some(last) if key.is_register && found == &[*last] => continue,
                    Some(_) if key.is_register => None,
                    _ => found.strip_suffix(&own[..]),
                };
                let seen = if level == Isolation::ReadUncommitted {
                    let of_others = of_others.unwrap_or(found);
                    dirty_writers(*name, of_others, reader, history, &writers)?
                } else {
                    let of_others = of_others.ok_or_else(|| Anomaly::of(INTERNAL, &[reader]))?;
                    key.writers_of(*name, of_others, reader, history, &writers)?
                };
                committed.extend(&seen);
                let has_own = !key.is_register && !own.is_empty() && of_others.is_some();
                key.read(reader, seen, has_own)?;
            }
        }
        for ((name, _), writer) in writers.iter().filter(|(_, it)| committed.contains(it)) {
            keys.entry(*name).or_default().later.insert(*writer);
        }
        for Key { ordered, later, .. } in keys.values_mut() {
            ordered.iter().for_each(|writer| _ = later.remove(writer));
        }
        Ok(Self { keys })
    }

    /// Orders the versions whose order no read shows.
    pub(super) fn order_by(&mut self, time: impl Fn(usize) -> Time) {
        for key in self.keys.values_mut() {
            let known = key.ordered.len();
            key.ordered.extend(std::mem::take(&mut key.later));
            key.ordered[known..].order_by_key(|writer| time(*writer));
        }
    }
}

/// The transactions whose writes a reader has found, whole or in part. Those that failed have no place in any order.
fn dirty_writers(
    name: u32,
    found: &[i64],
    reader: usize,
    history: &[Transaction],
    writers: &SortedMap<(u32, i64), usize>,
) -> Result<Vec<usize>, Anomaly> {
    let (mut seen, mut values, mut earlier) = (Vec::new(), SortedSet::new(), SortedSet::new());
    for value in found {
        let writer =
            *writers.get(&(name, *value)).ok_or_else(|| Anomaly::of(UNWRITTEN, &[reader]))?;
        if !values.insert(*value) {
            return Err(Anomaly::of("a read found a value twice", &[reader]));
        }
        if history[writer].outcome == CallOutcome::Failed || seen.last() == Some(&writer) {
            continue;
        }
        if !earlier.insert(writer) {
            let between = *seen.last().expect("it has been seen before");
            return Err(Anomaly::of(
                "transactions overwrite each other (G0)",
                &[writer, between, reader],
            ));
        }
        seen.push(writer);
    }
    Ok(seen)
}

impl Key {
    /// The transactions whose writes make up what a reader found.
    fn writers_of(
        &self,
        name: u32,
        mut found: &[i64],
        reader: usize,
        history: &[Transaction],
        writers: &SortedMap<(u32, i64), usize>,
    ) -> Result<Vec<usize>, Anomaly> {
        let mut seen = Vec::new();
        while let Some(value) = found.first() {
            let writer =
                writers.get(&(name, *value)).filter(|_| !self.is_register || found.len() == 1);
            let writer = *writer.ok_or_else(|| Anomaly::of(UNWRITTEN, &[reader]))?;
            let wrong = |what| Anomaly::of(what, &[writer, reader]);
            if writer == reader {
                return Err(wrong(INTERNAL));
            }
            if history[writer].outcome == CallOutcome::Failed {
                return Err(wrong("a read saw a transaction that failed (G1a)"));
            }
            let all = written(&history[writer].call, name);
            let whole = if self.is_register { &all[all.len() - 1..] } else { &all };
            let rest = found.strip_prefix(whole).filter(|_| seen.last() != Some(&writer));
            found = rest.ok_or_else(|| wrong(INTERMEDIATE))?;
            seen.push(writer);
        }
        Ok(seen)
    }

    /// A reader that `has_own` appends after those that it has `seen` is the next in the order of the list.
    fn read(&mut self, reader: usize, mut seen: Vec<usize>, has_own: bool) -> Result<(), Anomaly> {
        self.readers.entry(seen.last().copied()).or_default().insert(reader);
        seen.extend((has_own && seen.last() != Some(&reader)).then_some(reader));
        if seen.iter().zip(&self.ordered).any(|(one, other)| one != other) {
            let what = "of two reads of a list, neither begins with the other";
            return Err(Anomaly::of(what, &[self.witness, reader]));
        }
        if !self.is_register && seen.len() > self.ordered.len() {
            (self.ordered, self.witness) = (seen, reader);
        }
        Ok(())
    }
}
