//! A link as a TCP connection meets it. Loss and bandwidth then act on segments, and not on messages.

use super::link_rules::Rule;
use super::{Network, PacketInfo};
use crate::environment::link_fault::LinkFault;
use crate::environment::setup::InFlight;
use crate::interface::message::Kinds;
use crate::values::id::NodeId;
use crate::values::time::{Duration, Time};

/// The branch of the field in which lost segments are drawn, after that of the halves.
const SEGMENTS: u64 = (1 << 32) + 2;

/// The random bits of the median delay.
const MEDIAN: u64 = u64::MAX / 2;

/// One direction of a link at one moment.
pub(crate) struct Path {
    pub(crate) round_trip: Duration,
    /// The probability that a segment arrives and is acknowledged.
    pub(crate) passes: f64,
    /// The strikes that lower it.
    pub(crate) lossy: Vec<usize>,
    /// The lowest limit in bytes a second, with its strike.
    pub(crate) rate: Option<(u64, Option<usize>)>,
}

impl Rule {
    /// Whether a connection deals with it. A fault that picks kinds of message acts above the connection.
    pub(super) fn is_below_tcp(&self, checksums: bool) -> bool {
        self.kinds == Kinds::ALL
            && match self.link_fault {
                LinkFault::Loss { .. }
                | LinkFault::BurstLoss { .. }
                | LinkFault::Bandwidth { .. }
                | LinkFault::Duplicate { .. } => true,
                LinkFault::Corrupt { .. } => checksums,
                _ => false,
            }
    }
}

impl Network {
    /// From now on a message that has left its connection arrives, once and in order.
    pub(crate) fn carry_tcp(&mut self) {
        (self.has_tcp, self.fifo, self.in_flight) = (true, true, InFlight::Arrives);
        self.update_plain();
    }

    /// The round trip of a link on which nothing else happens, unless a fault strikes.
    pub(crate) fn steady_round_trip(&self, from: NodeId, to: NodeId) -> Option<Duration> {
        let mut round_trip = Duration::ZERO;
        for (from, to) in [(from, to), (to, from)] {
            let link = self.links.between(from, to);
            let is_harmless = |rule: &Rule| match rule.link_fault {
                LinkFault::Loss { probability } => probability.is_never(),
                LinkFault::Duplicate { .. } => true,
                _ => false,
            };
            if !link.rules.iter().all(is_harmless) {
                return None;
            }
            let detour =
                self.detour_of(&PacketInfo { from, to, kind: 0, bytes: 0, now: Time::ZERO });
            round_trip =
                round_trip.saturating_add(link.latency.sample(MEDIAN)).saturating_add(detour);
        }
        Some(round_trip.min(Duration::LONGEST))
    }

    /// The path of a link with that `steady` round trip. Most bursts need no look at any rule.
    #[inline]
    pub(crate) fn path_with(
        &self,
        steady: Option<Duration>,
        from: NodeId,
        to: NodeId,
        now: Time,
    ) -> Path {
        match steady {
            Some(round_trip) if self.link_rules.is_empty() && self.cuts.is_empty() => {
                Path { round_trip, passes: 1.0, lossy: Vec::new(), rate: None }
            }
            _ => self.path(from, to, now),
        }
    }

    pub(crate) fn path(&self, from: NodeId, to: NodeId, now: Time) -> Path {
        let mut path = self.one_way(from, to, now);
        let back = self.one_way(to, from, now);
        path.round_trip = path.round_trip.saturating_add(back.round_trip).min(Duration::LONGEST);

        // Each acknowledgement covers the earlier ones, so only the loss of all matters.
        if back.passes == 0.0 {
            path.passes = 0.0;
            path.lossy.extend(back.lossy);
        }
        path
    }

    /// The same with the median delay of one direction in place of the round trip.
    fn one_way(&self, from: NodeId, to: NodeId, now: Time) -> Path {
        let packet = &PacketInfo { from, to, kind: 0, bytes: 0, now };
        let link = self.links.between(from, to);
        let (mut delay, mut added) = (link.latency.sample(MEDIAN), self.detour_of(packet));
        let mut lossy = Vec::from_iter(self.stopped_by(from, to));
        let (mut passes, mut rate) = (if lossy.is_empty() { 1.0 } else { 0.0 }, None);

        let of_strikes = self.link_rules.iter().filter(|it| it.concerns(packet, true));
        for rule in link.rules.iter().chain(of_strikes.map(|it| &it.rule)) {
            let mut loss = 0.0;
            match &rule.link_fault {
                _ if rule.kinds != Kinds::ALL => {}
                LinkFault::Loss { probability } => loss = probability.as_f64(),
                LinkFault::Corrupt { probability } if self.checksums => loss = probability.as_f64(),
                LinkFault::BurstLoss { .. } if rule.is_bad(packet) => loss = 1.0,
                LinkFault::Bandwidth { bytes_per_second, .. } => {
                    rate = rate.into_iter().chain([(*bytes_per_second, rule.strike)]).min();
                }
                LinkFault::SlowDown { factor } => {
                    delay = Duration::from_nanos_f64(delay.as_nanos() as f64 * factor);
                }
                LinkFault::Delay { add } => added = added.saturating_add(add.sample(MEDIAN)),
                _ => {}
            }
            if loss > 0.0 {
                passes *= 1.0 - loss;
                lossy.extend(rule.strike);
            }
        }
        Path { round_trip: delay.saturating_add(added), passes, lossy, rate }
    }

    /// Draws how many segments pass before the next one is lost.
    pub(crate) fn segments_until_loss(
        &mut self,
        from: NodeId,
        to: NodeId,
        passes: f64,
        now: Time,
    ) -> u64 {
        if passes >= 1.0 {
            return u64::MAX;
        }
        let place = super::place(from, to);
        let bits =
            self.key.branch(SEGMENTS).at(place, now.as_nanos(), self.ordinals.next(place, now));
        let unit = ((bits >> 11) + 1) as f64 / (1_u64 << 53) as f64;
        (libm::log(unit) / libm::log(passes)) as u64
    }
}
