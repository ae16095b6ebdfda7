//! The dependencies between transactions, and a short cycle of them that a level forbids.

use std::collections::VecDeque;

use super::versions::{Version, Versions};
use super::{Anomaly, Isolation, Transaction};
use crate::checking::linearizability::CallOutcome;
use crate::values::map::SortedSet;
use crate::values::order::Order as _;

/// From so many vertices of a cycle a shorter one is looked for.
const STARTS: usize = 32;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Edge {
    WriteWrite(u32),
    WriteRead(u32),
    ReadWrite(u32),
    RealTime,
    /// Leaves a junction, which stands for the edges from each of some transactions to each of others.
    Onward,
}

pub(super) struct Graph {
    /// The edges from each transaction, and then from each junction.
    edges: Vec<Vec<(usize, Edge)>>,
    level: Isolation,
}

impl Graph {
    pub(super) fn of(history: &[Transaction], versions: &Versions, level: Isolation) -> Self {
        let mut graph = Self { edges: vec![Vec::new(); history.len()], level };
        let nobody = SortedSet::new();
        for (name, key) in &versions.keys {
            let readers = |version: Version| key.readers.get(&version).unwrap_or(&nobody);
            let mut version = None;
            for next in &key.ordered {
                graph.version(*name, version, readers(version), &[*next].into());
                version = Some(*next);
            }
            graph.version(*name, version, readers(version), &key.later);
            for version in key.later.iter().copied().map(Some) {
                let both = readers(version).intersection(&key.later).copied().collect();
                graph.version(*name, version, readers(version), &both);
            }
        }
        if level == Isolation::StrictSerializable {
            graph.keep_time(history);
        }
        graph
    }

    fn link<'a>(&mut self, from: usize, to: impl IntoIterator<Item = &'a usize>, edge: Edge) {
        self.edges[from].extend(to.into_iter().filter(|to| **to != from).map(|to| (*to, edge)));
    }

    fn junction(&mut self) -> usize {
        self.edges.push(Vec::new());
        self.edges.len() - 1
    }

    /// Adds what follows from one version, its readers, and those that wrote after it.
    fn version(
        &mut self,
        key: u32,
        version: Version,
        readers: &SortedSet<usize>,
        later: &SortedSet<usize>,
    ) {
        if let Some(writer) = version {
            if self.level >= Isolation::ReadCommitted {
                self.link(writer, readers, Edge::WriteRead(key));
            }
            self.link(writer, later, Edge::WriteWrite(key));
        }
        if self.level <= Isolation::ReadCommitted {
            return;
        }
        let junction = self.junction();
        self.link(junction, later, Edge::Onward);
        readers
            .difference(later)
            .for_each(|reader| self.link(*reader, [&junction], Edge::ReadWrite(key)));
        // A reader that also writes must write next, so two of them are a cycle: a lost update.
        let is_snapshot = self.level == Isolation::SnapshotIsolation;
        let edge = if is_snapshot { Edge::WriteWrite(key) } else { Edge::ReadWrite(key) };
        readers.intersection(later).take(2).for_each(|reader| self.link(*reader, later, edge));
    }

    /// Leads from each transaction to all that began after its end, over a chain of junctions.
    fn keep_time(&mut self, history: &[Transaction]) {
        let mut moments = Vec::new();
        for (place, transaction) in history.iter().enumerate() {
            moments.push((transaction.invoked, false, place));
            if let CallOutcome::Ok { at, .. } = transaction.outcome {
                moments.push((at, true, place));
            }
        }
        moments.order();
        let mut now = self.junction();
        for (_, is_end, place) in moments {
            if is_end {
                let next = self.junction();
                self.link(now, [&next], Edge::Onward);
                self.link(place, [&next], Edge::RealTime);
                now = next;
            } else {
                self.link(now, [&place], Edge::Onward);
            }
        }
    }

    /// The edges from a vertex. Each transaction has two, and a read–write edge leads to the odd one: snapshot
    /// isolation allows the cycles with two such edges in a row (Cerone and Gotsman 2018).
    fn from(&self, vertex: usize) -> impl Iterator<Item = (usize, Edge)> {
        self.edges[vertex / 2].iter().filter_map(move |&(to, edge)| match edge {
            Edge::ReadWrite(_) if self.level == Isolation::SnapshotIsolation => {
                vertex.is_multiple_of(2).then_some((2 * to + 1, edge))
            }
            Edge::Onward => Some((2 * to + vertex % 2, edge)),
            _ => Some((2 * to, edge)),
        })
    }

    /// A vertex on a cycle, by depth-first search.
    fn on_cycle(&self) -> Option<usize> {
        let mut is_done = vec![None; 2 * self.edges.len()];
        for root in 0..is_done.len() {
            let mut path = Vec::from_iter(is_done[root].is_none().then(|| (root, self.from(root))));
            while let Some((vertex, onward)) = path.last_mut() {
                let next = onward.next();
                is_done[*vertex] = Some(next.is_none());
                match next.map(|(to, _)| (to, is_done[to])) {
                    None => _ = path.pop(),
                    Some((to, None)) => path.push((to, self.from(to))),
                    Some((to, Some(false))) => return Some(to),
                    Some(_) => {}
                }
            }
        }
        None
    }

    /// The cycle through a vertex with the fewest transactions, each with the edge that leaves it.
    fn shortest(&self, start: usize) -> Vec<(usize, Edge)> {
        let mut came = vec![None; 2 * self.edges.len()];
        let mut open = VecDeque::from([(start, None)]);
        while let Some((vertex, way)) = open.pop_front().filter(|_| came[start].is_none()) {
            if came[vertex].is_none() {
                came[vertex] = way;
                for (to, edge) in self.from(vertex) {
                    let next = (to, Some((vertex, edge)));
                    if edge == Edge::Onward { open.push_front(next) } else { open.push_back(next) }
                }
            }
        }
        let back = std::iter::successors(came[start], |(vertex, _)| {
            came[*vertex].filter(|_| *vertex != start)
        });
        let mut cycle: Vec<_> = back.filter(|(_, edge)| *edge != Edge::Onward).collect();
        cycle.reverse();
        cycle
    }

    pub(super) fn cycle(&self) -> Option<Anomaly> {
        let first = self.shortest(self.on_cycle()?);
        let mut cycle =
            first.iter().take(STARTS).map(|it| self.shortest(it.0)).min_by_key(Vec::len)?;
        let earliest = (0..cycle.len()).min_by_key(|at| cycle[*at].0)?;
        cycle.rotate_left(earliest);
        let reason = |&(_, edge): &(usize, Edge)| match edge {
            Edge::WriteWrite(key) => ("the next must have written after it", Some(key)),
            Edge::WriteRead(key) => ("the next read its write", Some(key)),
            Edge::ReadWrite(key) => ("it did not see the write of the next", Some(key)),
            Edge::RealTime | Edge::Onward => ("it ended before the next began", None),
        };
        Some(Anomaly {
            what: "each of these transactions must come before the next, and the last before the first",
            transactions: cycle.iter().map(|(vertex, _)| vertex / 2).collect(),
            reasons: cycle.iter().map(reason).collect(),
        })
    }
}
