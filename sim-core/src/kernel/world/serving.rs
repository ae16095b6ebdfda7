//! Closes the record of service when a run ends, and names its metrics.

use super::World;
use crate::checking::checker::End;
use crate::checking::meaning::Described;
use crate::checking::service::outages::FaultSpan;
use crate::interface::quorum_group::Shortfall;
use crate::kernel::record::{Record, Served, measure};
use crate::results::outcome::{Measure, Metric, Metrics};
use crate::results::places::of_region;
use crate::values::time::Time;

/// The metrics of the record of service.
pub(super) struct ServiceMeasures {
    unavailable: Measure,
    in_time: Measure,
    missed_deadlines: Measure,
    /// Those that a problem may list, and those of the regions.
    pub(super) optional: Vec<(Metric, Measure)>,
}

impl ServiceMeasures {
    pub(super) const fn enter(&self, metrics: &mut Metrics) {
        metrics.unavailable_ms = self.unavailable;
        metrics.in_time_ratio = self.in_time;
        metrics.outage_ms = self.missed_deadlines;
    }
}

impl World<'_> {
    /// `shortfall` is the quorum that the faults have taken for good, if any.
    pub(super) fn close_record(
        &mut self,
        end: &End,
        shortfall: Option<&Shortfall>,
    ) -> ServiceMeasures {
        self.leave_out_gone(end);
        let strikes = self.nemesis.active_faults.iter();
        let faults: Vec<FaultSpan> = strikes.map(|it| (it.record.at, it.record.ended)).collect();
        let first_fault = faults.first().map_or(Time::ZERO, |(at, _)| *at);
        self.clients.lose(self.durability.iter().flat_map(|it| it.lost()).collect(), first_fault);
        let of_state = self.protocol.application().service(end.at);
        let reads = self.protocol.application().take_reads();
        let regions = self.setup.regions_in_turn();
        let record = Record {
            faults: &faults,
            regions: regions.len(),
            clients: &self.clients,
            sides: &self.sides,
            first: self.ledger.start_up_ended(),
            end: end.at,
        };

        let mut served = record.served();
        if let Some(state) = &of_state {
            served.replace_by(state);
        }
        if let Some(sink) = &mut self.recording.sink {
            sink.service(&|| {
                let mut whole = of_state.clone().unwrap_or_else(|| record.in_detail());
                whole.reads.clone_from(&reads);
                whole
            });
        }

        let is_service = self.facts.is_service || of_state.is_some();
        let lost_quorum = shortfall.filter(|_| is_service && served.lasting.is_some());
        let mut optional = self.optional_measures(&served, lost_quorum);
        for ((name, _), [in_time, outage]) in regions.iter().zip(&served.regions) {
            let [of_in_time, of_outage, _] = of_region(name);
            optional.extend([(*of_in_time, *in_time), (*of_outage, *outage)]);
        }
        ServiceMeasures {
            unavailable: self.unavailable(&served, lost_quorum.is_some()),
            in_time: served.in_time,
            missed_deadlines: served.missed_deadlines,
            optional,
        }
    }

    fn unavailable(&self, served: &Served, is_for_good: bool) -> Measure {
        // Where one client takes the turns of all agents, no request shows that the work waits for one that is down.
        let stop = self.clients.calls.as_ref().and_then(|calls| calls.longest_stop);
        let stop = stop.map(|stop| stop.as_millis_f64());
        match measure(served.outage) {
            _ if !served.is_used => stop.map_or(Measure::None, Measure::Censored),
            Measure::Value(millis) if !is_for_good => {
                Measure::Value(millis.max(stop.unwrap_or(0.0)))
            }
            Measure::Value(millis) | Measure::Censored(millis) => {
                Measure::Censored(millis.max(stop.unwrap_or(0.0)))
            }
            Measure::None => Measure::None,
        }
    }

    fn optional_measures(
        &self,
        served: &Served,
        lost_quorum: Option<&Shortfall>,
    ) -> Vec<(Metric, Measure)> {
        let mut all = vec![(Described::AVAILABILITY.metric, served.availability)];
        if served.is_used && self.clients.can_be_split {
            all.push((Described::CLIENT_OUTAGE.metric, measure(served.of_any_client)));
        }
        if let Some(outage) = served.outage {
            all.push((Described::OUTAGE_SHARE.metric, Measure::Value(outage.failed)));
            for (kind, share) in [Described::OUTAGE_READS, Described::OUTAGE_WRITES]
                .iter()
                .zip(outage.failed_by_kind)
            {
                all.extend(share.map(|share| (kind.metric, Measure::Value(share))));
            }
        }
        if let Some([left, size]) = lost_quorum.map(Shortfall::left_of_all) {
            all.push((Described::VOTERS_LEFT.metric, Measure::Value(left.into())));
            all.push((Described::VOTERS.metric, Measure::Value(size.into())));
        }
        all
    }
}
