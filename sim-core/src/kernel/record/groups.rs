//! The outages of all requests together, and those of their parts.
//!
//! Any answer ends an outage of the whole service, so that alone would miss a fault that stops only some requests. A
//! fault affects requests alike that come from one region and side, need the same replicas, and all read or all write.
//! Each such group is therefore followed by itself too. So is each client that has a connection of its own.

use super::Record;
use crate::checking::service::Outage;
use crate::checking::service::outages::{Fate, GroupOutages, KEEP_ASKING, Tracker, Wait, follow};
use crate::kernel::clients::{Kind, LONGEST_ATTEMPT, Recorded};
use crate::values::id::ClientId;
use crate::values::map::SortedMap;
use crate::values::time::{Duration, Time};

/// Whose requests are followed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Among {
    /// `None` for all regions.
    region: Option<usize>,
    clients: Clients,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Clients {
    All,
    /// While they can reach a quorum.
    Connected,
    /// Those at the places that are cut off at some time.
    CutOff,
}

impl Among {
    pub(super) const CONNECTED: Self = Self { region: None, clients: Clients::Connected };
    const CUT_OFF: Self = Self { region: None, clients: Clients::CutOff };

    pub(super) const fn region(region: usize) -> Self {
        Self { region: Some(region), clients: Clients::All }
    }
}

/// Requests that a fault affects alike. `None` stands for all keys, for all clients, or for reads and writes together.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Group {
    region: Option<usize>,
    side: u64,
    is_write: Option<bool>,
    replicas: Option<u32>,
    client: Option<ClientId>,
}

/// Of equal ones, the first.
pub(super) fn longest(outages: impl IntoIterator<Item = Outage>) -> Option<Outage> {
    outages.into_iter().reduce(|one, next| if next.length() > one.length() { next } else { one })
}

/// Of outages that overlap, the longest; in the order of their starts.
fn without_overlaps(mut outages: Vec<Outage>) -> Vec<Outage> {
    outages.sort_by_key(|outage| outage.from);
    let mut kept: Vec<Outage> = Vec::new();
    for outage in outages {
        match kept.last_mut() {
            Some(last) if outage.from < last.to && outage.length() > last.length() => {
                *last = outage;
            }
            Some(last) if outage.from < last.to => {}
            _ => kept.push(outage),
        }
    }
    kept
}

impl Record<'_> {
    fn is_among(&self, request: &Recorded, among: Among) -> bool {
        match among.clients {
            Clients::All => true,
            Clients::Connected => !self.is_cut_off(request),
            Clients::CutOff => self.sides.was_ever_cut_off(request.place),
        }
    }

    /// The outages of those of these requests together that are `among` the wanted ones.
    pub(super) fn together(
        &self,
        requests: impl Iterator<Item = Recorded>,
        among: Among,
        keeps_all: bool,
    ) -> GroupOutages {
        // Distant clients have longer waits, which are no outage of their region while they meet the deadline.
        let least_attempts = u32::from(among.region.is_some());
        let mut tracker = [Tracker::new(self.first, least_attempts, keeps_all)];
        let mut last_request = Time::ZERO;
        let waits = requests.filter(|request| self.is_among(request, among)).map(|request| {
            last_request = request.wait.asked;
            (0, request.wait)
        });
        follow(&mut tracker, waits);
        let [tracker] = tracker;
        tracker.finish(last_request, self.end)
    }

    /// Adds the outages of the regions and groups within some requests to those that they have together. No group has
    /// an outage of its own that is longer than `bound`.
    pub(super) fn add_parts(
        &self,
        whole: &mut GroupOutages,
        among: Among,
        bound: Duration,
        keeps_all: bool,
    ) {
        let total = whole.longest.map_or(Duration::ZERO, |outage| outage.length());
        let shortest_partial = self.shortest_partial(whole.longest);

        // A region's part of a total outage counts however little longer it is: its distance makes it so in every run.
        let mut parts = Vec::new();
        for region in (0..self.regions).filter(|_| among.region.is_none()) {
            let among = Among { region: Some(region), ..among };
            parts.push((self.together(self.requests(Some(region)), among, keeps_all), total));
        }
        // A group that is answered again within one attempt only had a request that was stuck.
        let shortest = shortest_partial.max(self.attempt());
        if bound > shortest {
            parts.extend(
                self.of_groups(among, keeps_all).into_iter().map(|found| (found, shortest)),
            );
        }

        let mut longer = Vec::new();
        for (found, shortest) in parts {
            whole.lasting = whole.lasting.or(found.lasting);
            longer.extend(
                found
                    .longest
                    .into_iter()
                    .chain(found.all)
                    .filter(|outage| outage.length() > shortest),
            );
        }
        let with_share = |outage: Outage| {
            if outage.length() > shortest_partial { self.with_share(outage, among) } else { outage }
        };

        whole.longest = longest(longer.iter().copied()).map(with_share).or(whole.longest);
        if keeps_all {
            // What a part has in addition takes the place of the same outage of the whole.
            let longer: Vec<Outage> =
                without_overlaps(longer).into_iter().map(with_share).collect();
            whole.all.retain(|own| {
                longer.iter().all(|it| it.failed < 1.0 || own.to <= it.from || it.to <= own.from)
            });
            whole.all.extend(longer);
            whole.all.sort_by_key(|outage| outage.from);
        }
    }

    /// The longest outage of any client, given that of the connected ones.
    pub(super) fn with_cut_off(&self, connected: Option<Outage>) -> Option<Outage> {
        let own =
            longest(self.of_groups(Among::CUT_OFF, false).iter().filter_map(|found| found.longest));
        own.filter(|outage| outage.length() > self.shortest_partial(connected)).or(connected)
    }

    /// The outages at the places that are cut off at some time.
    pub(super) fn of_cut_off(&self) -> Vec<Outage> {
        let groups = self.of_groups(Among::CUT_OFF, true);
        let mut outages =
            without_overlaps(groups.into_iter().flat_map(|found| found.all).collect());

        // Their side may have replicas of some keys. Shorter outages have too few attempts for a share.
        for outage in &mut outages {
            if self.clients.has_replica_groups
                && outage.length() > self.attempt() * u64::from(KEEP_ASKING)
            {
                *outage = self.with_share(*outage, Among::CUT_OFF);
            }
        }
        outages
    }

    /// Each client notices a recovery at its next retry, so a group's part of a total outage lasts up to a timeout
    /// longer by chance. Only what is longer still is an outage of its own.
    fn shortest_partial(&self, total: Option<Outage>) -> Duration {
        let total = total.map_or(Duration::ZERO, |outage| outage.length());
        total.saturating_add(total.min(self.attempt()))
    }

    /// How long one attempt lasts.
    fn attempt(&self) -> Duration {
        self.clients.patience().min(LONGEST_ATTEMPT)
    }

    /// The outages of each group of some requests.
    fn of_groups(&self, among: Among, keeps_all: bool) -> Vec<GroupOutages> {
        if among == Among::CUT_OFF && !self.sides.was_ever_split() {
            return Vec::new();
        }
        let requests = || self.requests(among.region).filter(|it| self.is_among(it, among));

        let mut numbers: SortedMap<Group, usize> = SortedMap::new();
        let (mut trackers, mut last_request) = (Vec::new(), Time::ZERO);
        for request in requests() {
            last_request = request.wait.asked;
            for group in self.groups(&request) {
                numbers.entry(group).or_insert_with(|| {
                    // A cut explains the first attempt that fails behind it.
                    let is_explained = among == Among::CUT_OFF && group.replicas.is_none();
                    let least_attempts = if is_explained { 1 } else { KEEP_ASKING };
                    trackers.push(
                        Tracker::new(self.first, least_attempts, keeps_all)
                            .with_faults(self.faults),
                    );
                    trackers.len() - 1
                });
            }
        }

        let waits = requests().flat_map(|request| {
            // A group may have too few requests for a later one to overtake that of a client that has left.
            let mut wait = Wait { over: request.left, ..request.wait };
            if request.left != request.wait.over {
                wait.fate = Fate::Failed;
            }
            let numbers = &numbers;
            self.groups(&request).map(move |group| {
                let is_progress = group.is_write.is_some() && wait.fate == Fate::ReadLocally;
                (
                    numbers[&group],
                    if is_progress { Wait { fate: Fate::Answered, ..wait } } else { wait },
                )
            })
        });
        follow(&mut trackers, waits);
        trackers.into_iter().map(|tracker| tracker.finish(last_request, self.end)).collect()
    }

    /// The groups of a request. A larger one has more requests, and so shows more exactly when its outage began.
    fn groups(&self, request: &Recorded) -> impl Iterator<Item = Group> + use<> {
        let Kind { replicas, is_write } = request.kind;
        let (region, side) = (request.region, self.sides.side(request.place));
        let keys =
            std::iter::once(None).chain(self.clients.has_replica_groups.then_some(Some(replicas)));
        let all = Group { region, side, is_write: None, replicas: None, client: None };
        let own = Group { client: Some(request.client), ..all };
        let groups = keys.map(move |replicas| Group { replicas, ..all });
        let groups = groups.chain(self.clients.keep_connections.then_some(own));
        groups.flat_map(move |group| [group, Group { is_write: Some(is_write), ..group }])
    }

    /// The outage of a part, with the share of the load that failed during it.
    fn with_share(&self, outage: Outage, among: Among) -> Outage {
        let share = |is_write| self.failed_share(outage, among, is_write);
        let failed_by_kind = [share(Some(false)), share(Some(true))];
        Outage { failed: share(None).unwrap_or(1.0), failed_by_kind, ..outage }
    }

    /// The share of the writes, of the reads or of both that failed during an outage; `None` if there were none.
    fn failed_share(&self, outage: Outage, among: Among, is_write: Option<bool>) -> Option<f64> {
        // Clients that give up go on asking, so their requests can be counted.
        let is_by_time = self.clients.is_closed_loop() && self.clients.fail_after.is_none();
        // In a closed loop, each client has its own share: one that fails asks less often than the others.
        let mut tallies: SortedMap<Option<ClientId>, (u128, u128)> = SortedMap::new();
        let requests = self.requests(among.region).take_while(|it| it.wait.asked < outage.to);
        for request in requests.filter(|it| self.is_among(it, among)) {
            if is_write.is_some_and(|is_write| is_write != request.kind.is_write) {
                continue;
            }
            let Wait { asked, over, fate, unanswered_attempts, .. } = request.wait;
            let weight = if is_by_time {
                let turn_ends = asked.checked_add(request.turn).unwrap_or(Time::NEVER);
                turn_ends.min(outage.to).since(asked.max(outage.from)).as_nanos().into()
            } else {
                u128::from(asked >= outage.from)
            };

            // A request that a retry got through to a working node is late, and no part of the outage. One whose client
            // had left by then has failed.
            let is_until_end = over.is_none_or(|over| outage.to.since(over) < self.attempt());
            let has_failed = match unanswered_attempts {
                0 => false,
                KEEP_ASKING.. => true,
                _ => fate == Fate::Failed || is_until_end || request.left != over,
            };
            let client = self.clients.is_closed_loop().then_some(request.client);
            let (failed, all) = tallies.entry(client).or_default();
            *all += weight;
            *failed += if has_failed { weight } else { 0 };
        }

        let (mut sum, mut count) = (0.0, 0.0);
        for &(failed, all) in tallies.values().filter(|(_, all)| *all > 0) {
            sum += failed as f64 / all as f64;
            count += 1.0;
        }
        (count > 0.0).then(|| sum / count)
    }
}
