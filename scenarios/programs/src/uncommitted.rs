//! Read uncommitted (Adya's PL-1): any written value may be read, but transactions overwrite each other in one order.
//!
//! A list shows that order. Of a register it is known only where a transaction writes after it has read.

use sim_core::linearizability::CallOutcome;
use sim_core::map::{SortedMap, SortedSet};
use sim_core::transactions::{Anomaly, Step, Transaction};

fn anomaly(what: &'static str, transactions: Vec<usize>) -> Anomaly {
    Anomaly { what, transactions, reasons: Vec::new() }
}

/// Checks a history.
pub(crate) fn check(history: &[Transaction]) -> Result<(), Anomaly> {
    let mut writers = SortedMap::new();
    for (place, transaction) in history.iter().enumerate() {
        for step in &transaction.call {
            writers.extend(step.written().map(|value| ((step.key(), value), place)));
        }
    }
    // Each transaction with those that it overwrites.
    let mut overwritten = vec![SortedSet::new(); history.len()];
    let mut longest: SortedMap<u32, (usize, &[i64])> = SortedMap::new();
    let is_ok = |it: &(usize, &Transaction)| matches!(it.1.outcome, CallOutcome::Ok { .. });
    for (reader, transaction) in history.iter().enumerate().filter(is_ok) {
        for (at, step) in transaction.call.iter().enumerate() {
            let Step::Read(key, found) = step else { continue };
            let order = found.iter().map(|value| writers.get(&(*key, *value)).copied());
            let mut order: Vec<usize> = (order.collect::<Option<_>>())
                .ok_or_else(|| anomaly("a read found what nobody wrote", vec![reader]))?;
            if order.len() > found.iter().collect::<SortedSet<_>>().len() {
                return Err(anomaly("a read found a value twice", vec![reader]));
            }
            let appends = |it: &Step| matches!(it, Step::Append(other, _) if other == key);
            if order.first().is_some_and(|writer| history[*writer].call.iter().any(appends)) {
                let (other, known) = longest.entry(*key).or_insert((reader, found));
                if found.iter().zip(*known).any(|(one, other)| one != other) {
                    let what = "of two reads of a list, neither begins with the other";
                    return Err(anomaly(what, vec![*other, reader]));
                }
                if found.len() > known.len() {
                    (*other, *known) = (reader, found);
                }
            }
            if transaction.call[at..].iter().any(|it| it.key() == *key && it.written().is_some()) {
                order.push(reader);
            }
            order.retain(|it| history[*it].outcome != CallOutcome::Failed);
            for pair in order.windows(2).filter(|pair| pair[0] != pair[1]) {
                overwritten[pair[1]].insert(pair[0]);
            }
        }
    }
    match cycle(&overwritten) {
        Some(cycle) => Err(anomaly("transactions overwrite each other (G0)", cycle)),
        None => Ok(()),
    }
}

/// A cycle of the graph, by a depth-first search.
fn cycle(edges: &[SortedSet<usize>]) -> Option<Vec<usize>> {
    let (mut is_seen, mut is_on_path) = (vec![false; edges.len()], vec![false; edges.len()]);
    for root in 0..edges.len() {
        let mut path = vec![root];
        while let Some(&last) = path.last() {
            (is_seen[last], is_on_path[last]) = (true, true);
            match edges[last].iter().find(|next| is_on_path[**next] || !is_seen[**next]) {
                Some(next) if is_on_path[*next] => {
                    return Some(path.into_iter().skip_while(|it| it != next).collect());
                }
                Some(next) => path.push(*next),
                None => {
                    is_on_path[last] = false;
                    path.pop();
                }
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use Step::{Append, Read, Write};
    use sim_core::time::Time;

    use super::*;

    fn found(calls: &[&[Step]]) -> &'static str {
        let outcome = CallOutcome::Ok { at: Time::ZERO, result: () };
        let of = |call: &&[Step]| Transaction {
            invoked: Time::ZERO,
            call: call.to_vec(),
            outcome: outcome.clone(),
        };
        check(&Vec::from_iter(calls.iter().map(of))).err().map_or("", |it| it.what)
    }

    #[test]
    fn dirty_reads_pass_and_dirty_writes_do_not() {
        assert_eq!(found(&[&[Write(0, 1), Write(0, 2)], &[Read(0, vec![1])]]), "");
        let one = [Write(0, 1), Read(1, vec![4]), Write(1, 2)];
        assert_eq!(found(&[&one, &[Write(1, 4), Read(0, vec![1])]]), "");
        assert!(found(&[&one, &[Write(1, 4), Read(0, vec![1]), Write(0, 3)]]).contains("G0"));
        let [a, b] = [1, 2].map(|value| [Append(0, value), Append(1, value)]);
        assert_eq!(found(&[&a, &b, &[Read(0, vec![1, 2]), Read(1, vec![1])]]), "");
        assert!(found(&[&a, &b, &[Read(0, vec![1, 2]), Read(1, vec![2, 1])]]).contains("G0"));
        assert!(found(&[&a, &b, &[Read(0, vec![1])], &[Read(0, vec![2])]]).contains("neither"));
        assert!(found(&[&[Read(0, vec![7])]]).contains("nobody wrote"));
    }
}
