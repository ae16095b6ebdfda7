//! Makes the [record of service](crate::checking::service) from the requests of a run, and takes its metrics.
//!
//! Most runs read their requests only once: parts are followed only where they can have an outage of their own.

mod bound;
mod deadlines;
mod groups;

use self::bound::{OutageBound, UNBOUNDED};
use self::deadlines::Deadlines;
use self::groups::{Among, longest};
use crate::checking::gauge::Measure;
use crate::checking::service::outages::{Fate, FaultSpan, Wait};
use crate::checking::service::{Outage, RequestWait, ServiceRecord};
use crate::kernel::clients::{Clients, Recorded};
use crate::kernel::sides::Sides;
use crate::values::time::{Duration, Time};

/// The requests of a run that has ended.
pub(crate) struct Record<'a> {
    pub(crate) clients: &'a Clients,
    pub(crate) sides: &'a Sides,
    /// In the order of their starts.
    pub(crate) faults: &'a [FaultSpan],
    /// The number of regions.
    pub(crate) regions: usize,
    /// The time before this is start-up.
    pub(crate) first: Time,
    pub(crate) end: Time,
}

/// The metrics of service.
#[derive(Clone, Default)]
pub(crate) struct Served {
    /// The longest outage of the clients that can reach a quorum.
    pub(crate) outage: Option<Outage>,
    /// Their outage that lasts at the end.
    pub(crate) lasting: Option<Outage>,
    /// The longest outage of any client.
    pub(crate) of_any_client: Option<Outage>,
    /// Whether there was anything to serve.
    pub(crate) is_used: bool,
    pub(crate) availability: Measure,
    pub(crate) in_time: Measure,
    /// The longest time from a request that was not served to the next that was.
    pub(crate) missed_deadlines: Measure,
    /// The share in time and the longest outage of each region, in the order in which regions take clients.
    pub(crate) regions: Vec<[Measure; 2]>,
}

/// The length of an outage as a metric.
pub(crate) fn measure(outage: Option<Outage>) -> Measure {
    match outage {
        Some(outage) if outage.is_open => Measure::Censored(outage.length().as_millis_f64()),
        Some(outage) => Measure::Value(outage.length().as_millis_f64()),
        None => Measure::Value(0.0),
    }
}

impl Served {
    /// Takes the outage and the availability from a service that is a state, and no stream of answers.
    pub(crate) fn replace_by(&mut self, record: &ServiceRecord) {
        let outages = &record.connected.outages;
        self.outage = longest(outages.iter().copied());
        self.lasting = outages.last().copied().filter(|outage| outage.is_open);
        self.of_any_client = self.outage;

        let out = outages.iter().fold(Duration::ZERO, |sum, outage| sum + outage.length());
        let whole = record.span.map_or(Duration::ZERO, |[from, to]| to.since(from));
        self.availability =
            share(whole.saturating_sub(out).as_nanos().into(), whole.as_nanos().into());
    }
}

fn share(part: u128, whole: u128) -> Measure {
    if whole == 0 { Measure::None } else { Measure::Value(part as f64 / whole as f64) }
}

/// What became of the requests of some clients.
#[derive(Clone, Copy, Default)]
struct Tally {
    served: u128,
    due: u128,
    /// Whether some attempt got no answer. Without one, they have no outage beyond that of all clients.
    has_waited: bool,
}

impl Tally {
    /// `counted` is whether the request was served, and its weight.
    fn add(&mut self, request: &Recorded, counted: Option<(bool, u128)>) {
        self.has_waited |= request.wait.unanswered_attempts > 0;
        if let Some((is_served, weight)) = counted {
            self.due += weight;
            self.served += if is_served { weight } else { 0 };
        }
    }
}

impl Record<'_> {
    pub(crate) fn served(&self) -> Served {
        let mut deadlines = Deadlines::new(self.first, self.clients);
        let (mut load, mut of_regions) = (Tally::default(), vec![Tally::default(); self.regions]);
        let (mut is_used, mut bound) = (false, OutageBound::new(self.clients.keep_connections));
        let requests = self.requests(None).inspect(|request| {
            is_used = true;
            deadlines.add(request);
            bound.add(request, self.end);
            load.add(request, request.is_served.zip(self.weight(request)));
            if let Some(region) = request.region {
                of_regions[region].add(request, request.is_done_in_time().zip(Some(1)));
            }
        });
        let mut connected = self.together(requests, Among::CONNECTED, false);

        let has_groups = self.clients.has_groups && load.has_waited;
        let mut of_any_client = connected.longest;
        if has_groups {
            self.add_parts(&mut connected, Among::CONNECTED, bound.length(), false);
            of_any_client = self.with_cut_off(connected.longest);
        }

        let mut regions = Vec::new();
        for (region, tally) in of_regions.into_iter().enumerate() {
            let mut outage = if tally.due == 0 { Measure::None } else { Measure::Value(0.0) };
            if tally.has_waited {
                let among = Among::region(region);
                let mut found = self.together(self.requests(Some(region)), among, false);
                if has_groups {
                    self.add_parts(&mut found, among, bound.length(), false);
                }
                outage = measure(found.longest);
            }
            regions.push([share(tally.served, tally.due), outage]);
        }

        let [in_time, missed_deadlines] = deadlines.measures(self.end);
        Served {
            outage: connected.longest,
            lasting: connected.lasting,
            of_any_client,
            is_used,
            availability: share(load.served, load.due),
            in_time,
            missed_deadlines,
            regions,
        }
    }

    /// The whole record, with every outage and request.
    pub(crate) fn in_detail(&self) -> ServiceRecord {
        let mut record = ServiceRecord::default();
        for request in self.requests(None) {
            let Wait { asked, over, fate, .. } = request.wait;
            let [_, last] = record.span.get_or_insert([asked; 2]);
            *last = over.unwrap_or(asked).max(*last);
            record.is_of_writes |= fate == Fate::ReadLocally;
            let (from, to) = (request.wait.measured, over.or(request.left).unwrap_or(self.end));
            record.waits.push(RequestWait { from, to, outcome: request.outcome });
            if let Some(is_served) = request.is_served.filter(|_| self.weight(&request).is_some()) {
                let side = if self.is_cut_off(&request) {
                    &mut record.cut_off
                } else {
                    &mut record.connected
                };
                side.requests.push((asked, is_served));
            }
        }

        let mut connected = self.together(self.requests(None), Among::CONNECTED, true);
        if self.clients.has_groups {
            self.add_parts(&mut connected, Among::CONNECTED, UNBOUNDED, true);
            record.cut_off.outages = self.of_cut_off();
        }
        record.connected.outages = connected.all;
        record
    }

    /// The requests of all clients or of one region. The attempt of a client that is cut off is in vain, however long
    /// its deadline.
    fn requests(&self, region: Option<usize>) -> impl Iterator<Item = Recorded> {
        self.clients.recorded(self.end, region).map(|mut request| {
            if self.is_cut_off(&request) {
                request.wait.unanswered_attempts = request.wait.unanswered_attempts.max(1);
            }
            request
        })
    }

    /// Whether its client could not reach a quorum at some time of its wait, while others could.
    fn is_cut_off(&self, request: &Recorded) -> bool {
        self.clients.has_groups
            && self
                .sides
                .was_cut_off(request.place, [request.wait.asked, request.left.unwrap_or(self.end)])
    }

    /// How much of the load a request stands for; `None` for one of the start-up.
    ///
    /// A client of a closed loop sends nothing while it waits, so by a count of requests it could not fail for long.
    fn weight(&self, request: &Recorded) -> Option<u128> {
        let waited_on = request.left.unwrap_or(self.end).since(self.first);
        if request.wait.asked < self.first && waited_on <= self.clients.deadline() {
            return None;
        }
        let turn = request.turn.saturating_sub(self.first.since(request.wait.asked));
        Some(if self.clients.is_closed_loop() { turn.as_nanos().max(1).into() } else { 1 })
    }
}
