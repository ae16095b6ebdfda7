//! Checkers of secure messaging: each reports the breaches of one property.

use sim_core::checker::{Checker, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{Cluster, NodeId, NodeSet, OpId};
use sim_core::map::SortedMap;
use sim_core::obligations::Obligations;
use sim_core::time::Time;

use super::policy;
use super::truth::{Breach, Truth};
use super::{
    AUTHENTICITY, AUTHORITY, CONFIDENTIALITY, Indication, LOG_CONSISTENCY, NO_FALSE_ACCUSATION,
    REVOCATION_FRESHNESS, Request,
};

/// The properties of safety, and what breaks each.
pub(super) const OF_SAFETY: [(&str, &[Breach]); 6] = [
    (AUTHENTICITY, &[Breach::Forged, Breach::Repeated]),
    (AUTHORITY, &[Breach::Unauthorised]),
    (CONFIDENTIALITY, &[Breach::Leaked]),
    (REVOCATION_FRESHNESS, &[Breach::StaleKey]),
    (LOG_CONSISTENCY, &[Breach::Blind]),
    (NO_FALSE_ACCUSATION, &[Breach::Slandered]),
];

/// Tells one property's breaches.
pub(super) struct Truthful {
    truth: Truth,
    breaks: &'static [Breach],
}

impl Truthful {
    pub(super) const fn new(cluster: Cluster, breaks: &'static [Breach]) -> Self {
        Self { truth: Truth::new(cluster), breaks }
    }
}

/// What a node did, as the predicate of a sentence.
fn action(indication: &Indication) -> String {
    match indication {
        Indication::Accepted { claim, .. } => format!("accepted a message from {}", claim.from),
        // Attackers count the clients of the requests that they make up from the top.
        Indication::Acted { op, presenter, .. } if op.client.0 > u32::MAX / 2 => {
            format!("carried out an invented request for {presenter}")
        }
        Indication::Acted { op, presenter, .. } => format!("carried out {op} for {presenter}"),
        Indication::Learned { content, .. } => format!("learned the content of {content}"),
        Indication::Misused { op } => format!("was made to carry out {op}"),
        Indication::Audited { .. } => "accepted an audit log".to_owned(),
        Indication::Convicted { whom } => format!("convicted {whom}"),
        Indication::Alarmed { whom } => format!("raised an alarm about {whom}"),
        _ => "handled a message".to_owned(),
    }
}

const fn story(breach: Breach) -> &'static str {
    match breach {
        Breach::Forged => "which no user requested in this form",
        Breach::Repeated => "which was accepted before",
        Breach::Stolen => "which was signed with a stolen key",
        Breach::Absorbed => "which a corrupt agent invented",
        Breach::Unauthorised => "for which its requester has no permission",
        Breach::Leaked => "for which this agent has no clearance",
        Breach::StaleKey => "under a key that had been invalid for longer than the grace period",
        Breach::Blind => "which lacks acknowledged entries",
        Breach::Slandered => "who is honest",
    }
}

impl Checker<Request, Indication> for Truthful {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        // An audit changes no truth, and its whole log need be read only once.
        if let Event::Indicated { indication: Indication::Audited { .. }, .. } = entry.event
            && !self.breaks.contains(&Breach::Blind)
        {
            return None;
        }
        let found = self.truth.observe(entry);
        let breach = found.into_iter().find(|breach| self.breaks.contains(breach))?;
        let Event::Indicated { indication, .. } = &entry.event else { return None };
        let (node, at) = (entry.node, entry.at);
        Some(format!("at {at} s {node} {}, {}", action(indication), story(breach)))
    }

    /// Another attack may come at any time, so the run goes on to its end.
    fn is_settled(&self, _: &NodeSet) -> bool {
        false
    }
}

/// Waits until the log has acknowledged what agents accepted and did, also if they restart.
pub(super) struct Recording {
    cluster: Cluster,
    waiting: SortedMap<(NodeId, OpId), Time>,
    recorded: u64,
}

impl Recording {
    pub(super) const fn new(cluster: Cluster) -> Self {
        Self { cluster, waiting: SortedMap::new(), recorded: 0 }
    }
}

impl Checker<Request, Indication> for Recording {
    fn observe(&mut self, entry: &Entry<Request, Indication>) -> Option<Witness> {
        let Entry { node, at, .. } = *entry;
        if let Event::Indicated { indication, .. } = &entry.event {
            match indication {
                Indication::Accepted { claim, .. } => {
                    self.waiting.insert((node, claim.content), at);
                }
                Indication::Acted { op, .. } => _ = self.waiting.insert((node, *op), at),
                Indication::Recorded { entry, .. } => {
                    self.recorded += 1;
                    self.waiting.remove(&(entry.by, entry.about));
                }
                _ => {}
            }
        }
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        obligations.fulfilled(self.recorded);
        let (at, keeper) = (obligations.now(), policy::keeper(self.cluster));
        // An agent that is gone for good asks for nothing.
        let owing = obligations.owing().clone();
        for ((node, op), since) in
            self.waiting.iter().filter(|((node, _), _)| owing.contains(*node))
        {
            obligations.owed(keeper, *since, || {
                format!(
                    "{node} acted on {op} at {since} s, and the log has not recorded it by {at} s"
                )
            });
        }
        true
    }

    fn is_settled(&self, _: &NodeSet) -> bool {
        self.waiting.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use sim_core::id::ClientId;

    use super::super::super::bench::{Bench, Happening, end};
    use super::super::{Claim, Kind, Label, LogEntry, RECORDING, SecureMessaging};
    use super::*;

    #[test]
    fn what_an_agent_accepted_is_recorded_whether_it_restarts_or_not() {
        let op = OpId { client: ClientId(0), sequence: 0 };
        let says = |indication| -> Happening<SecureMessaging> {
            (1, 0, Event::Indicated { answers: None, indication })
        };
        let (from, to) = (NodeId(0), NodeId(1));
        let (kind, label) = (Kind::Note, Label::Public);
        let claim = Claim { from, to, kind, label, term: 0, content: op };
        let accepted = says(Indication::Accepted { claim, key: None });
        let entry = LogEntry { by: to, about: op };
        let recorded = says(Indication::Recorded { entry, bytes: 0 });
        let is_broken = |history: &[Happening<SecureMessaging>], at, core: &[u32]| {
            let mut found = Bench::<SecureMessaging>::after(history.iter().cloned());
            let found = found.conclude(&end(at, Some(0), core));
            found.iter().any(|(name, _)| *name == RECORDING)
        };
        let keeper = policy::keeper(end(0, None, &[]).cluster).0;
        let waits = std::slice::from_ref(&accepted);
        assert!(is_broken(waits, 10, &[1, keeper]));
        assert!(!is_broken(waits, 9, &[1, keeper]), "it may still come");
        assert!(!is_broken(waits, 10, &[1]), "nobody keeps the log");
        assert!(!is_broken(&[accepted.clone(), recorded], 99, &[1, keeper]));
        assert!(is_broken(&[accepted, (1, 1, Event::Booted)], 99, &[1, keeper]));
    }
}
