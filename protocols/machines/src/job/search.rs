//! Draws the faults of a job for a search: incidents at its requests, and kills and power failures between them.

use std::collections::BTreeMap;

use sim_core::digest::Digest;
use sim_core::fault::{FaultKind, Incident, IncidentKind as Kind};
use sim_core::machine::JobFault;
use sim_core::protocol_event::ProtocolEventKind as Event;
use sim_core::rng::{Draw, Random as _};
use sim_core::time::Duration;

use super::incidents::is_repeated;
use super::{Job, PROVIDER, RESTART};
use crate::machine::draw;

/// The most faults of a drawn case.
const MOST_DRAWN: usize = 3;

/// What a fault could have hit in a run.
#[derive(Clone, Default)]
pub(crate) struct Targets {
    /// For each kind of incident at each host, the numbers of the requests.
    requests: BTreeMap<(Kind, String), Vec<u32>>,
    /// The changes of a disk, and the effects at tools.
    pub(crate) disk_events: u32,
    pub(crate) effects: u32,
}

impl Targets {
    pub(super) fn add(&mut self, host: &str, number: u32, kinds: &[Kind]) {
        for kind in kinds {
            self.requests.entry((*kind, host.to_owned())).or_default().push(number);
        }
    }

    pub(crate) fn has_requests(&self) -> bool {
        !self.requests.is_empty()
    }

    /// Each blow, with the numbers of the requests or the events at which it can come.
    fn blows(&self, only: Option<&[&str]>) -> Vec<(Blow<'_>, Vec<u32>)> {
        // No program can be right with a liar as its only model.
        let is_wanted =
            |name: &str| only.map_or(name != Kind::Lie.name(), |names| names.contains(&name));
        let mut all = Vec::new();
        for (wanted, _) in Kind::ALL.into_iter().filter(|(_, name)| is_wanted(name)) {
            for ((kind, host), numbers) in self.requests.iter().filter(|it| it.0.0 == wanted) {
                all.push((Blow::Incident(*kind, host), numbers.clone()));
            }
        }

        // A job that starts again knows only its disk. So a kill between two requests is new only after a change of that,
        // and a power failure also after an effect that the disk may then forget.
        for (is_kill, event, count) in [
            (true, Event::Marked, self.disk_events),
            (false, Event::Marked, self.disk_events),
            (false, Event::Learned, self.effects),
        ] {
            let name = if is_kill { Kind::Kill.name() } else { FaultKind::Crash.name() };
            if is_wanted(name) && self.disk_events > 0 && count > 0 {
                all.push((Blow::Crash { is_kill, event }, Vec::from_iter(1..=count)));
            }
        }
        all
    }
}

#[derive(Clone, Copy)]
enum Blow<'a> {
    /// At this host.
    Incident(Kind, &'a str),
    Crash {
        is_kill: bool,
        event: Event,
    },
}

impl Blow<'_> {
    /// Also returns the number of failures that it causes, which is at most `times`.
    fn fault(self, number: u32, times: u64, is_worst: bool, random: &mut Draw) -> (JobFault, u64) {
        let (kind, host) = match self {
            Self::Incident(kind, host) => (kind, host),
            Self::Crash { is_kill, event } => {
                return (JobFault::Crash { is_kill, after: (event, number), down: RESTART }, 1);
            }
        };

        let lengths = [None, Some(Duration::from_secs(20)), Some(Duration::from_secs(240))];
        let length = if is_worst { None } else { lengths[random.below(3) as usize] };
        // Each kill costs a whole start of the program.
        let repeats = times > 1
            && is_repeated(kind)
            && ![Kind::Kill, Kind::Lie, Kind::Closed].contains(&kind);
        let incident = Incident {
            kind,
            at: (host != PROVIDER).then(|| host.to_owned()),
            request: number,
            times: repeats.then_some(times as u32),
            lasts: length.filter(|_| [Kind::Outage, Kind::Slow].contains(&kind)),
        };
        (JobFault::Incident(incident), if repeats { times } else { 1 })
    }
}

impl Job {
    /// The faults of the case with this number, from 0, for a job that has these targets without any.
    ///
    /// The cases take each kind at each host in turn. Each lap moves on to another request, and later laps add further
    /// faults. All together stay within what the job tolerates, except for an outage.
    pub(crate) fn draw(
        &self,
        number: u64,
        targets: &Targets,
        only: Option<&[&str]>,
    ) -> Vec<JobFault> {
        let blows = targets.blows(only);
        let Some(lap) = number.checked_div(blows.len() as u64) else { return Vec::new() };
        let random = &mut draw(Digest::of(&(number, "incidents")));

        let (blow, numbers) = &blows[(number % blows.len() as u64) as usize];
        let count = numbers.len() as u64;
        let place = match lap {
            0 => 0,
            1 => count - 1,
            _ if count <= 2 * lap => (lap - 1) % count,
            _ => random.below(count),
        };
        let mut left = u64::from(self.keys.tolerates.max(1));
        // With a single request, a second lap alone would repeat the first.
        let is_alone = lap < count.min(2) || lap > 1 && random.below(2) == 0;
        let times = if is_alone { left } else { 1 + random.below(left) };
        let (first, failures) = blow.fault(numbers[place as usize], times, lap == 0, random);
        left -= failures;

        let mut all = vec![first];
        while !is_alone && left > 0 && all.len() < MOST_DRAWN {
            let (blow, numbers) = &blows[random.below(blows.len() as u64) as usize];
            // The first fault may have added a request.
            let place = random.below(numbers.len() as u64 + 1) as usize;
            let number = numbers.get(place).copied().unwrap_or_else(|| numbers[place - 1] + 1);
            all.push(blow.fault(number, 1, false, random).0);
            left -= 1;
        }
        all
    }
}
