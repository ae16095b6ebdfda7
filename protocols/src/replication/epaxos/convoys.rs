//! Lets a large backlog of committed commands wait without being walked again for each outcome.
//!
//! Under many conflicts, thousands of commands wait for the same outcome, and then at once for the next. So those that depend
//! on one blocked command, directly or not, form a *convoy* behind it. Only that command, the front, is woken. If it depends
//! on another blocked command, so does its whole convoy, which joins that one's. Otherwise the convoy breaks up.

use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use super::execution::edges;
use super::instances::Instances;
use super::message::Instance;

/// A smaller backlog is cheap to walk.
const SMALLEST_BACKLOG: usize = 64;

#[derive(Clone, Debug, Hash)]
struct Convoy {
    front: Instance,
    /// With the front.
    members: Vec<Instance>,
}

/// All convoys of a replica. Each is named after one of its members.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct Convoys {
    names: BTreeMap<Instance, Instance>,
    by_name: BTreeMap<Instance, Convoy>,
}

impl Convoys {
    /// The command behind which this one waits, or else itself.
    pub(super) fn front(&self, instance: Instance) -> Instance {
        self.names.get(&instance).map_or(instance, |name| self.by_name[name].front)
    }

    /// Takes out the convoy of a command, which may be alone, with its name.
    fn take(&mut self, member: Instance) -> (Instance, Convoy) {
        let name = *self.names.entry(member).or_insert(member);
        let alone = || Convoy { front: member, members: vec![member] };
        (name, self.by_name.remove(&name).unwrap_or_else(alone))
    }

    /// Puts the convoy of one command behind that of another.
    fn join(&mut self, behind: Instance, ahead: Instance) {
        let mut both = [self.take(behind), self.take(ahead)];
        let front = both[1].1.front;

        // The larger one keeps its name, so that a command is renamed only a logarithmic number of times.
        both.sort_by_key(|(_, convoy)| convoy.members.len());
        let [(_, smaller), (name, Convoy { mut members, .. })] = both;
        for member in smaller.members {
            self.names.insert(member, name);
            members.push(member);
        }
        self.by_name.insert(name, Convoy { front, members });
    }

    fn break_up(&mut self, front: Instance) -> Vec<Instance> {
        if !self.names.contains_key(&front) {
            return vec![front];
        }
        let (_, Convoy { members, .. }) = self.take(front);
        for member in &members {
            self.names.remove(member);
        }
        members
    }
}

/// Lets those of these woken commands wait on that are still blocked. Returns the others, with their convoys.
pub(super) fn thin_out(instances: &mut Instances, mut woken: Vec<Instance>) -> Vec<Instance> {
    if instances.backlog() < SMALLEST_BACKLOG && instances.convoys.by_name.is_empty() {
        return woken;
    }

    // The latest commands are nearest to a missing outcome, and the earlier ones then find them.
    woken.sort_by_key(|it| std::cmp::Reverse(instances.sequence(*it)));
    let (mut free, mut complete) = (Vec::new(), BTreeSet::new());
    for front in woken {
        match find_blocked(instances, front, &mut complete) {
            Some((blocked, missing)) if blocked == front => instances.block(front, missing),
            Some((blocked, missing)) => {
                let ahead = instances.convoys.front(blocked);
                assert_ne!(ahead, front, "only the front of a convoy can lack an outcome itself");
                instances.block(ahead, missing);
                instances.convoys.join(front, ahead);
            }
            None => free.push(front),
        }
    }
    free.into_iter().flat_map(|front| instances.convoys.break_up(front)).collect()
}

/// A blocked command on which this one depends, and the outcome for which it waits. If there is none, all on which it
/// depends are added to `complete`.
fn find_blocked(
    instances: &Instances,
    start: Instance,
    complete: &mut BTreeSet<Instance>,
) -> Option<(Instance, Instance)> {
    let mut seen = BTreeSet::from([start]);
    let mut latest = BinaryHeap::from([(None, start)]);
    while let Some((_, instance)) = latest.pop() {
        let all = match edges(instances, instance, false) {
            Ok(all) => all,
            Err(missing) => return Some((instance, missing)),
        };
        for next in all.filter(|next| !complete.contains(next) && seen.insert(*next)) {
            latest.push((instances.sequence(next), next));
        }
    }
    complete.extend(seen);
    None
}
