//! Checkers of membership.

use sim_core::checker::{Checker, Witness};
use sim_core::history::{Entry, Event};
use sim_core::id::{NodeId, NodeSet};
use sim_core::map::NodeMap;
use sim_core::obligations::Obligations;
use sim_core::time::Time;

use super::super::operation::rarely;
use super::standing::{NodeRecord, SharedStandings, Standings};
use super::{Belief, Indication, Request, Status};

type Seen = Entry<Request, Indication>;

/// Keeps what each life of a node believed last.
#[derive(Default)]
pub(super) struct NoResurrection {
    believed: NodeMap<NodeMap<(Belief, Time)>>,
}

impl Checker<Request, Indication> for NoResurrection {
    fn observe(&mut self, entry: &Seen) -> Option<Witness> {
        let (node, at) = (entry.node, entry.at);
        match entry.event {
            Event::Booted | Event::Indicated { indication: Indication::Left, .. } => {
                self.believed.remove(&node);
                None
            }
            Event::Indicated { indication: Indication::Changed { member, belief }, .. } => {
                let (before, when) = self
                    .believed
                    .get_or_insert_with(node, NodeMap::new)
                    .insert(member, (belief, at))?;
                (belief < before).then(move || {
                    rarely(move || {
                        format!(
                            "{node} saw {member} as {before} at {when} s, but as {belief} at {at} s"
                        )
                    })
                })
            }
            _ => None,
        }
    }
}

/// Keeps the last incarnation of each node.
#[derive(Default)]
pub(super) struct RisingIncarnation {
    last: NodeMap<(u64, Time)>,
}

impl Checker<Request, Indication> for RisingIncarnation {
    fn observe(&mut self, entry: &Seen) -> Option<Witness> {
        let Event::Indicated { indication, .. } = entry.event else {
            return None;
        };
        let (Indication::Joined { incarnation, .. } | Indication::Refuted { incarnation }) =
            indication
        else {
            return None;
        };
        let (node, at) = (entry.node, entry.at);
        let (before, when) = self.last.insert(node, (incarnation, at))?;
        (incarnation <= before).then(|| {
            format!("{node} had incarnation {before} at {when} s, but {incarnation} at {at} s")
        })
    }
}

/// Knows who is a member.
pub(super) struct StrongAccuracy(pub(super) SharedStandings);

impl Checker<Request, Indication> for StrongAccuracy {
    fn observe(&mut self, entry: &Seen) -> Option<Witness> {
        self.0.observe(entry);
        let Event::Indicated { indication: Indication::Changed { member, belief }, .. } =
            entry.event
        else {
            return None;
        };
        let is_false = belief.status == Status::Dead
            && self.0.with(|standings| standings.slanders(member, belief.incarnation));
        let (node, at) = (entry.node, entry.at);
        is_false.then(|| format!("{node} saw {member} as {belief} at {at} s, but it was alive"))
    }
}

/// Knows what each node believes.
pub(super) struct CountAgrees(pub(super) SharedStandings);

impl Checker<Request, Indication> for CountAgrees {
    fn observe(&mut self, entry: &Seen) -> Option<Witness> {
        self.0.observe(entry);
        let Event::Indicated { indication: Indication::Counted(told), .. } = entry.event else {
            return None;
        };
        let (node, at) = (entry.node, entry.at);
        let seen = self.0.with(|standings| standings.of(node).map_or(0, NodeRecord::count));
        (told != seen).then(|| {
            format!("{node} told of {told} members at {at} s, but saw {seen}, itself included")
        })
    }
}

/// The members of the core.
fn core<'a>(
    standings: &'a Standings,
    owing: &'a NodeSet,
) -> impl Iterator<Item = (NodeId, &'a NodeRecord)> + Clone {
    standings.members().filter(|(node, _)| owing.contains(*node))
}

/// Knows who is a member and what each believes, and reports what is wrong with it.
pub(super) struct Views {
    pub(super) standings: SharedStandings,
    pub(super) report: fn(&Standings, &mut Obligations<'_>),
}

impl Checker<Request, Indication> for Views {
    fn observe(&mut self, entry: &Seen) -> Option<Witness> {
        self.standings.observe(entry);
        None
    }

    fn report(&self, obligations: &mut Obligations<'_>) -> bool {
        self.standings.with(|standings| (self.report)(standings, obligations));
        true
    }

    /// A view never ends, so this waits for the end of the run.
    fn is_settled(&self, _: &NodeSet) -> bool {
        false
    }
}

// Each belief is looked at once and in order, observer by observer: of a thousand members there are a
// million. What is told is the first node of which something is wrong, and the first observer of it.

/// Reports nodes that are gone, and members that list them.
pub(super) fn listed_though_gone(standings: &Standings, obligations: &mut Obligations<'_>) {
    let (at, owing) = (obligations.now(), obligations.owing().clone());
    let is_gone = |(_, it): &(NodeId, &NodeRecord)| it.joined.is_none() && !it.is_corrupt;
    let gone: Vec<(NodeId, Time)> =
        standings.iter().filter(is_gone).map(|(member, it)| (member, it.since)).collect();
    for (node, observer) in core(standings, &owing) {
        let seen = observer.sees_each(gone.iter().map(|(member, _)| *member));
        for ((member, (is_present, listed)), (_, since)) in seen.zip(&gone) {
            if !is_present {
                obligations.fulfilled(1);
                continue;
            }
            obligations.owed(node, listed.max(*since), || {
                format!("{member} is gone since {since} s, but {node} lists it at {at} s")
            });
        }
    }
    // Where nobody left, nobody is listed wrongly.
    if gone.is_empty() {
        obligations.fulfilled(core(standings, &owing).count() as u64);
    }
}

/// Reports members that do not list others.
pub(super) fn missing_though_there(standings: &Standings, obligations: &mut Obligations<'_>) {
    if obligations.has_lasting_loss() {
        return;
    }
    let (at, owing) = (obligations.now(), obligations.owing().clone());
    let there: Vec<(NodeId, Time)> =
        core(standings, &owing).map(|(member, standing)| (member, standing.since)).collect();
    for (node, observer) in core(standings, &owing) {
        let seen = observer.sees_each(there.iter().map(|(member, _)| *member));
        for ((member, (is_present, since)), (_, joined)) in seen.zip(&there) {
            if is_present || node == member {
                obligations.fulfilled(1);
                continue;
            }
            obligations.owed(node, since.max(*joined), || {
                format!("{member} is alive, but {node} does not list it from {since} s to {at} s")
            });
        }
    }
}

/// Reports nodes that one member lists and another does not.
pub(super) fn listed_by_some(standings: &Standings, obligations: &mut Obligations<'_>) {
    if obligations.has_lasting_loss() {
        return;
    }
    let (at, owing) = (obligations.now(), obligations.owing().clone());
    let count = owing.iter().last().map_or(0, |node| node.index() + 1);
    let all = || (0..count.max(standings.count()) as u32).map(NodeId);
    // Of each node, the member that does not list it for longest, and the one that does.
    let mut first: Vec<[Option<(Time, NodeId)>; 2]> = vec![[None; 2]; all().count()];
    for (node, observer) in core(standings, &owing) {
        let seen = observer.sees_each(all());
        for ((member, (is_present, since)), first) in seen.zip(&mut first) {
            if node != member {
                let known = &mut first[usize::from(is_present)];
                *known = Some(known.map_or((since, node), |known| known.min((since, node))));
            }
        }
    }
    for (member, [no, yes]) in all().zip(first) {
        let (Some((from, no)), Some((to, yes))) = (no, yes) else {
            obligations.fulfilled(1);
            continue;
        };
        obligations.owed(no, from.max(to), || {
            format!("{yes} lists {member} at {at} s, but {no} does not")
        });
    }
}

#[cfg(test)]
mod tests {
    use sim_core::time::Duration;

    use super::super::super::bench::{Bench, Happening, end};
    use super::super::{
        ACCURACY, COMPLETENESS, COUNT_AGREES, Membership, NO_RESURRECTION, RISING_INCARNATION,
        STRONG_ACCURACY, VIEWS_AGREE,
    };
    use super::*;

    const fn says(node: u32, indication: Indication) -> Happening<Membership> {
        (node, 0, Event::Indicated { answers: None, indication })
    }

    const fn joins(node: u32, incarnation: u64) -> Happening<Membership> {
        says(node, Indication::Joined { incarnation, period: Duration::from_secs(1) })
    }

    /// `node` holds `of` for this, under an incarnation of `of`.
    const fn holds(node: u32, of: u32, status: Status, incarnation: u64) -> Happening<Membership> {
        let belief = Belief { incarnation, status };
        says(node, Indication::Changed { member: NodeId(of), belief })
    }

    const fn knows(node: u32, of: u32) -> Happening<Membership> {
        holds(node, of, Status::Alive, 0)
    }

    const fn crashes(node: u32) -> Happening<Membership> {
        (node, 0, Event::Crashed)
    }

    /// What is broken by a history that begins with n0 and n1 as members who know each other, seen
    /// at this second.
    fn broken_at(second: u64, then: &[Happening<Membership>], core: &[u32]) -> Vec<&'static str> {
        let begins = [joins(0, 0), joins(1, 0), knows(0, 1), knows(1, 0)];
        let history = begins.into_iter().chain(then.iter().cloned());
        let found = Bench::<Membership>::after(history).conclude(&end(second, Some(0), core));
        found.into_iter().map(|(name, _)| name).collect()
    }

    fn broken(then: &[Happening<Membership>], core: &[u32]) -> Vec<&'static str> {
        broken_at(60, then, core)
    }

    #[test]
    fn members_who_know_each_other_and_learn_of_a_crash_are_accepted() {
        assert_eq!(broken(&[], &[0, 1]), [""; 0]);
        assert_eq!(broken(&[holds(0, 1, Status::Suspect, 0)], &[0, 1]), [""; 0]);
        assert_eq!(broken(&[crashes(1), holds(0, 1, Status::Dead, 0)], &[0]), [""; 0]);
    }

    #[test]
    fn a_belief_falls_only_with_the_memory_of_who_holds_it() {
        let dead = [crashes(1), holds(0, 1, Status::Dead, 0)];
        let checked = |then: &[_]| broken(&[&dead[..], then].concat(), &[]);
        assert_eq!(checked(&[knows(0, 1)]), [NO_RESURRECTION]);
        assert_eq!(checked(&[holds(0, 1, Status::Alive, 1)]), [""; 0]);
        assert_eq!(checked(&[(0, 0, Event::Booted), knows(0, 1)]), [""; 0]);
        assert_eq!(checked(&[says(0, Indication::Left), knows(0, 1)]), [""; 0]);
    }

    #[test]
    fn a_node_counts_whom_it_sees_and_itself() {
        let tells = |count| says(0, Indication::Counted(count));
        assert_eq!(broken(&[tells(2)], &[]), [""; 0]);
        assert_eq!(broken(&[tells(3)], &[]), [COUNT_AGREES]);
        let gone = [crashes(1), holds(0, 1, Status::Dead, 0), tells(1)];
        assert_eq!(broken(&gone, &[]), [""; 0]);
        assert_eq!(broken(&[says(0, Indication::Left), tells(0)], &[]), [""; 0]);
    }

    #[test]
    fn a_node_joins_and_refutes_each_time_under_a_later_incarnation() {
        let refutes = |incarnation| says(0, Indication::Refuted { incarnation });
        assert_eq!(broken(&[refutes(1), refutes(4)], &[]), [""; 0]);
        assert_eq!(broken(&[refutes(0)], &[]), [RISING_INCARNATION]);
        let again = [refutes(3), crashes(0), (0, 1, Event::Booted), joins(0, 2)];
        assert_eq!(broken(&again, &[]), [RISING_INCARNATION]);
    }

    #[test]
    fn who_is_declared_dead_though_it_is_there_is_missed_if_it_stays_so() {
        let slander = holds(0, 1, Status::Dead, 0);
        let amends = holds(0, 1, Status::Alive, 1);
        assert_eq!(broken(&[slander.clone(), amends], &[0, 1]), [STRONG_ACCURACY]);
        assert_eq!(broken(&[(1, 0, Event::Corrupted), slander.clone()], &[0]), [""; 0]);
        assert_eq!(broken(&[slander], &[0, 1]), [STRONG_ACCURACY, ACCURACY]);
        let anew = [crashes(1), joins(1, 5), holds(0, 1, Status::Dead, 0)];
        assert_eq!(broken(&anew, &[]), [""; 0], "that was another membership of it");
    }

    #[test]
    fn the_gone_are_seen_no_longer_than_patience_lasts() {
        // It crashes at 4 s, and patience is 10 s.
        assert_eq!(broken_at(14, &[crashes(1)], &[0]), [COMPLETENESS]);
        assert_eq!(broken_at(13, &[crashes(1)], &[0]), [""; 0]);
        assert_eq!(broken(&[crashes(1)], &[]), [""; 0], "nobody of the core sees it");
    }

    #[test]
    fn members_of_the_core_see_the_same() {
        let third = [joins(2, 0), knows(2, 0), knows(2, 1), knows(0, 2), knows(1, 2)];
        let checked = |then: &[_]| broken(&[&third[..], then].concat(), &[0, 1]);
        let gone = [crashes(2), holds(0, 2, Status::Dead, 0)];
        assert_eq!(checked(&gone), [COMPLETENESS, VIEWS_AGREE]);
        assert_eq!(checked(&[&gone[..], &[holds(1, 2, Status::Dead, 0)]].concat()), [""; 0]);
    }
}
