//! Finds the moments of a run at which a fault is likely to do harm, without any knowledge of the programs.
//!
//! Synod cannot see who leads, but a node that sends to several others at once usually does. Nor can it see a snapshot or a
//! vote, but those take steps on files that the ordinary appends do not.

use std::collections::BTreeMap;
use std::path::Path;

use sim_core::digest::Digest;
use sim_core::id::NodeId;
use sim_core::time::{Duration, Time};

/// Sends within this part of the timescale count as one broadcast.
const BROADCASTS_IN_A_TIMESCALE: u64 = 50;

/// So many first occurrences of a step are rare. After those, the 4th, the 8th and so on are.
const FIRST_STEPS: u64 = 3;

/// The last data that a machine has sent to another node.
#[derive(Debug, Default)]
pub(crate) struct Sends {
    last: Option<(NodeId, Time)>,
    next_broadcast: Time,
}

impl Sends {
    /// Returns whether this makes a broadcast.
    pub(crate) fn add(&mut self, to: NodeId, now: Time, timescale: Duration) -> bool {
        let span = Duration::from_nanos(timescale.as_nanos() / BROADCASTS_IN_A_TIMESCALE);
        let before = self.last.replace((to, now));
        let has_other = before.is_some_and(|(other, at)| other != to && now.since(at) <= span);
        if !has_other || now < self.next_broadcast {
            return false;
        }
        self.next_broadcast = now + span;
        true
    }
}

/// The steps that a disk has taken on its files. Each is known by what it does, and by what the step before it did.
#[derive(Default)]
pub(crate) struct FileSteps {
    last: u64,
    /// Those that the run has not counted yet.
    pub(crate) fresh: Vec<u64>,
    /// Those of them that change a name, in words.
    pub(crate) fresh_names: Vec<String>,
}

impl FileSteps {
    pub(crate) fn add(&mut self, verb: &str, path: &Path) {
        // The files of a series differ in their numbers, which may be hexadecimal.
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let mut words = Vec::from_iter(name.split(|letter: char| !letter.is_alphanumeric()));
        words.retain(|word| !word.contains(|letter: char| letter.is_ascii_digit()));

        let step = Digest::of(&(verb, words));
        self.fresh.push(Digest::of(&(std::mem::replace(&mut self.last, step), step)));
    }
}

/// How often the machines of a run have taken each of those steps.
#[derive(Default)]
pub(crate) struct StepCounts(BTreeMap<u64, u64>);

impl StepCounts {
    /// Returns whether this occurrence is rare.
    pub(crate) fn add(&mut self, step: u64) -> bool {
        let count = self.0.entry(step).or_default();
        *count += 1;
        *count <= FIRST_STEPS || count.is_power_of_two()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_sends_to_several_nodes_at_once_are_a_broadcast() {
        let mut sends = Sends::default();
        let all = [(1, 0), (1, 1), (2, 500), (1, 501), (2, 502), (2, 600), (1, 601)];
        let found = all.map(|(to, millis)| {
            sends.add(
                NodeId(to),
                Time::ZERO + Duration::from_millis(millis),
                Duration::from_secs(1),
            )
        });
        assert_eq!(found, [false, false, false, true, false, false, true]);
    }

    #[test]
    fn a_usual_step_is_rare_after_an_unusual_one() {
        let (mut steps, mut counts) = (FileSteps::default(), StepCounts::default());
        let mut is_rare = |name: &str| {
            steps.add("sync", Path::new(name));
            counts.add(steps.fresh.pop().unwrap())
        };
        let rare = (0..100).filter(|number| is_rare(&format!("wal/{number:04x}.log"))).count();
        assert_eq!(rare, 9);
        assert_eq!(["vote", "7.log", "8.log"].map(is_rare), [true, true, false]);
    }
}
