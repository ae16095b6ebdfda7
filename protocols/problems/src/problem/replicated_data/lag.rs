//! Replication lag: the time from an update until a replica first shows it.

use sim_core::gauge::Measure;
use sim_core::id::{Cluster, NodeId};
use sim_core::time::{Duration, Time};

use super::super::operation::place;
use super::{Dot, VersionVector};

pub(super) struct Lag {
    /// By maker: when it made each of its updates.
    made: Vec<Vec<Time>>,
    /// By replica: the longest lag of the updates that it has shown.
    longest: Vec<Duration>,
}

impl Lag {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self { made: Vec::new(), longest: vec![Duration::ZERO; cluster.n as usize] }
    }

    pub(super) fn made(&mut self, dot: Dot, at: Time) {
        place(&mut self.made, dot.node.index()).resize(dot.sequence as usize, at);
    }

    /// The age of the oldest update that is in `known` and not in `had`.
    fn behind(&self, had: &VersionVector, known: &VersionVector, now: Time) -> Option<Duration> {
        let new = known.last_dots().filter(|dot| !had.has(*dot));
        let made = |dot: Dot| self.made.get(dot.node.index())?.get(had.of(dot.node) as usize);
        new.filter_map(made).min().map(|at| now.since(*at))
    }

    /// A replica that had shown the updates in `had` shows those in `seen`.
    pub(super) fn show(
        &mut self,
        node: NodeId,
        had: &VersionVector,
        seen: &VersionVector,
        at: Time,
    ) {
        let lag = self.behind(had, seen, at).unwrap_or_default();
        self.longest[node.index()] = self.longest[node.index()].max(lag);
    }

    /// The longest lag of these replicas, each with all that it ever showed. An update that none of them made or
    /// showed is lost, not late.
    pub(super) fn longest(&self, replicas: &[(NodeId, &VersionVector)], end: Time) -> Measure {
        let mut known = VersionVector::EMPTY;
        for (node, had) in replicas {
            known.join(had);
            if let Some(own) = self.made.get(node.index()) {
                known.advance(Dot { node: *node, sequence: own.len() as u32 });
            }
        }
        let ended = replicas.iter().map(|(node, _)| self.longest[node.index()]).max();
        let open = replicas.iter().filter_map(|(_, had)| self.behind(had, &known, end)).max();
        match (ended, open) {
            (_, Some(open)) if Some(open) > ended => Measure::Censored(open.as_millis_f64()),
            (Some(ended), _) if known.total() > 0 => Measure::Value(ended.as_millis_f64()),
            _ => Measure::None,
        }
    }
}
