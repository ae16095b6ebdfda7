//! Application of link faults to a message.

use super::link_rules::Rule;
use super::queues::Queues;
use super::{Lane, Network, PacketInfo};
use crate::environment::link_fault::LinkFault;
use crate::values::id::NodeId;
use crate::values::latency::Latency;
use crate::values::rng::{Draw, scale};
use crate::values::time::{Duration, Time};

/// Why a message does not arrive.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Dropped {
    /// Lost on the way.
    Lost,
    /// There was no room in the queue of its link.
    Overflowed,
    /// It was damaged, and a checksum found out.
    Damaged,
}

/// What became of a message.
#[derive(Debug, Default)]
pub(crate) struct Delivery {
    /// Why it does not arrive, if it does not.
    pub(crate) dropped: Option<Dropped>,
    /// How long it takes.
    pub(crate) delay: Duration,
    /// How long each copy takes.
    pub(crate) copies: Vec<Duration>,
    /// The draws of what it arrives as, if it was damaged.
    pub(crate) damage: Option<Draw>,
    /// Whether something made it slower.
    pub(crate) delayed: bool,
    /// Whether it was held back for others to overtake it.
    pub(crate) reordered: bool,
    /// The strike that holds it until it ends.
    pub(crate) clog: Option<usize>,
    /// The strikes that changed what becomes of it.
    pub(crate) strikes: Vec<usize>,
    /// `None` unless a strike limits the bandwidth of its link.
    pub(crate) throttle: Option<Throttle>,
}

/// How much of a message's delay is owed to strikes that limit the bandwidth.
#[derive(Clone, Debug)]
pub(crate) struct Throttle {
    /// When it leaves its sender.
    departs: Time,
    /// How long it then waits in the queue of each strike.
    waits: Vec<(usize, Duration)>,
    /// The rest of its delay.
    travels: Duration,
    /// When its predecessor on a FIFO link arrives.
    pub(crate) behind: Time,
}

impl Throttle {
    /// When the message arrives if a strike ends `now`, and nothing is ahead of it.
    pub(crate) fn arrival_without(&mut self, strike: usize, now: Time) -> Time {
        let mut delay = self.travels;
        for (cause, wait) in &mut self.waits {
            if *cause == strike {
                *wait = now.since(self.departs).min(*wait);
            }
            delay = delay.saturating_add(*wait);
        }
        self.departs.checked_add(delay).unwrap_or(Time::NEVER).max(now)
    }
}

/// What A link fault does to a message that it meets.
enum Act {
    /// Nothing.
    Spares,
    /// Something.
    Changes,
    /// It ends here.
    Drops(Dropped),
}

impl Act {
    const fn changes_if(changed: bool) -> Self {
        if changed { Self::Changes } else { Self::Spares }
    }

    const fn drops_if(dropped: bool, why: Dropped) -> Self {
        if dropped { Self::Drops(why) } else { Self::Spares }
    }
}

/// A message under way, and what has come together so far.
struct Transit<'a> {
    packet: &'a PacketInfo,
    ordinal: u64,
    /// What its link takes without link faults.
    latency: &'a Latency,
    /// The half of a paired latency that its direction draws from.
    half: Option<u64>,
    checksums: bool,
    factor: f64,
    add: Duration,
    /// How long the original alone is held back.
    back: Duration,
    /// The draws of the copies' delays.
    copies: Vec<u64>,
    /// See [`Throttle::waits`].
    waits: Vec<(usize, Duration)>,
    delivery: Delivery,
}

impl Transit<'_> {
    fn meet(&mut self, rule: &Rule, queues: &mut Queues) -> Act {
        let (packet, ordinal) = (self.packet, self.ordinal);
        let draw = |lane: Lane| rule.draw(packet, ordinal, lane);
        match &rule.link_fault {
            LinkFault::Bandwidth { bytes_per_second, queue } => {
                let name = (rule.name, packet.place());
                match queues.take(name, packet.now, packet.bytes, *bytes_per_second, *queue) {
                    Some(sent) => {
                        self.waits.extend(rule.strike.map(|strike| (strike, sent)));
                        self.delay(sent)
                    }
                    None => Act::Drops(Dropped::Overflowed),
                }
            }
            LinkFault::Loss { probability } => {
                Act::drops_if(probability.holds(draw(Lane::Chance)), Dropped::Lost)
            }
            LinkFault::BurstLoss { .. } => Act::drops_if(rule.is_bad(packet), Dropped::Lost),
            LinkFault::Corrupt { probability } => {
                if !probability.holds(draw(Lane::Chance)) {
                    return Act::Spares;
                }
                if self.checksums {
                    return Act::Drops(Dropped::Damaged);
                }
                self.delivery.damage = Some(rule.draws(draw(Lane::Amount)));
                Act::Changes
            }
            LinkFault::SlowDown { factor } => {
                self.factor *= factor;
                let changed = *factor != 1.0 && !self.latency.is_zero();
                self.delivery.delayed |= changed;
                Act::changes_if(changed)
            }
            LinkFault::Delay { add } => self.delay(add.sample(draw(Lane::Amount))),
            LinkFault::Reorder { probability, by } => {
                let held = probability.holds(draw(Lane::Chance));
                if held {
                    let by = 1 + scale(draw(Lane::Amount), by.as_nanos());
                    self.back = self.back + Duration::from_nanos(by);
                    self.delivery.reordered = true;
                }
                Act::changes_if(held)
            }
            LinkFault::Duplicate { probability, copies } => {
                let doubled = probability.holds(draw(Lane::Duplicate));
                if doubled {
                    let drawn = (0..*copies).map(|copy| rule.draw_copy(packet, ordinal, copy));
                    self.copies.extend(drawn);
                }
                Act::changes_if(doubled)
            }
            LinkFault::Clog => {
                let first = self.delivery.clog.is_none();
                self.delivery.clog = self.delivery.clog.or(rule.strike);
                Act::changes_if(first)
            }
        }
    }

    fn delay(&mut self, by: Duration) -> Act {
        self.add = self.add + by;
        self.delivery.delayed |= !by.is_zero();
        Act::changes_if(!by.is_zero())
    }

    /// How long a transmission takes with these draws.
    fn transmission(&self, bits: u64) -> Duration {
        let delay = self.latency.sample(self.half.map_or(bits, |half| half << 63 | bits >> 1));
        let delay = match self.factor {
            1.0 => delay,
            factor => Duration::from_nanos_f64(delay.as_nanos() as f64 * factor),
        };
        delay + self.add
    }
}

impl Network {
    /// What becomes of the next message, with all link faults. The scenario's own acts first, then
    /// what strikes brought, in the order in which it came; a message is dropped once.
    ///
    /// It leaves its sender after `wait`, and its delays count from then.
    pub(crate) fn pass_after(&mut self, packet: &PacketInfo, wait: Duration) -> Delivery {
        let ordinal = self.ordinals.next(packet.place(), packet.now);
        let link = self.links.between(packet.from, packet.to);
        let latency = link.latency_of(packet.kind);
        let mut transit = Transit {
            packet,
            ordinal,
            latency,
            half: latency.is_paired().then(|| self.half_of(packet)),
            checksums: self.checksums,
            factor: 1.0,
            add: self.detour_of(packet),
            back: Duration::ZERO,
            copies: Vec::new(),
            waits: Vec::new(),
            delivery: Delivery::default(),
        };
        let standing = link.rules.iter().filter(|rule| rule.kinds.contains(packet.kind));
        let link_rules = self.link_rules.iter().filter(|other| other.concerns(packet, self.fifo));
        for rule in standing.chain(link_rules.map(|other| &other.rule)) {
            if self.has_tcp && rule.is_below_tcp(self.checksums) {
                continue;
            }
            match transit.meet(rule, &mut self.queues) {
                Act::Spares => {}
                Act::Changes => {
                    let strikes = &mut transit.delivery.strikes;
                    strikes.extend(rule.strike.filter(|strike| !strikes.contains(strike)));
                }
                Act::Drops(why) => {
                    let strikes = rule.strike.into_iter().collect();
                    return Delivery { dropped: Some(why), strikes, ..Delivery::default() };
                }
            }
        }
        let lane = ordinal << 2 | Lane::Amount as u64;
        let own = self.key.at(packet.place(), packet.now.as_nanos(), lane);
        let delay = transit.transmission(own) + transit.back;
        let copies: Vec<Duration> =
            transit.copies.iter().map(|bits| transit.transmission(*bits)).collect();
        let mut delivery = transit.delivery;
        let packet =
            &PacketInfo { now: packet.now.checked_add(wait).unwrap_or(Time::NEVER), ..*packet };
        // On a FIFO link, other kinds of message wait behind those that are throttled.
        if self.link_rules.iter().any(|rule| rule.throttles(packet)) {
            let waits = transit.waits;
            let travels = waits.iter().fold(delay, |rest, (_, wait)| rest.saturating_sub(*wait));
            let behind = self.last_arrivals.get(&packet.place()).copied().unwrap_or(Time::ZERO);
            delivery.throttle = Some(Throttle { departs: packet.now, waits, travels, behind });
        }
        delivery.delay = self.arrival(packet, delay);
        delivery.copies = copies.into_iter().map(|copy| self.arrival(packet, copy)).collect();
        delivery
    }

    /// The last message on a FIFO link arrives earlier than was planned.
    pub(crate) fn set_last_arrival(&mut self, from: NodeId, to: NodeId, at: Time) {
        self.last_arrivals.insert(super::place(from, to), at);
    }

    #[cfg(test)]
    pub(crate) fn pass(&mut self, packet: &PacketInfo) -> Delivery {
        self.pass_after(packet, Duration::ZERO)
    }

    /// 1 for one direction of a link and 0 for the other; which is which is drawn for the run.
    fn half_of(&self, &PacketInfo { from, to, .. }: &PacketInfo) -> u64 {
        /// The branch of the field after that of the detours.
        const HALVES: u64 = (1 << 32) + 1;
        let drawn = self.key.branch(HALVES).at(super::place(from.min(to), from.max(to)), 0, 0);
        (drawn >> 63) ^ u64::from(from < to)
    }

    /// What the link of a message adds for the whole run.
    pub(super) fn detour_of(&self, packet: &PacketInfo) -> Duration {
        /// The branch of the field in which detours are drawn, beyond the sorts of link fault.
        const DETOURS: u64 = 1 << 32;
        match self.detour {
            Latency::Constant(detour) => detour,
            ref detour => detour.sample(self.key.branch(DETOURS).at(packet.place(), 0, 0)),
        }
    }

    /// The delay of a message within the bounds of the network: not beyond Δ, and where it is first
    /// in, first out, not before those sent earlier. The latter wins: what waits behind a message
    /// from before GST is as late as that.
    fn arrival(&mut self, packet: &PacketInfo, delay: Duration) -> Duration {
        let delay = self.delay_max.map_or(delay, |max| delay.min(max));
        if !self.fifo {
            return delay;
        }
        let Some(at) = packet.now.checked_add(delay) else { return delay };
        let last = self.last_arrivals.entry(packet.place()).or_insert(at);
        *last = at.max(*last);
        last.since(packet.now)
    }
}

#[cfg(test)]
mod tests;
