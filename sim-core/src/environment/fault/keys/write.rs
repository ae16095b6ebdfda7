//! Serialization of a fault as a `[[fault]]`.

use super::super::{ClockTrouble, DiskTrouble, Exit, Fault, FaultSpec, Loss, When};
use super::Keys;
use crate::environment::link_fault::LinkFault;
use crate::values::time::{DurationRange, Shift};

impl From<FaultSpec> for Keys {
    fn from(spec: FaultSpec) -> Self {
        let mut keys = Self::of(spec.fault.kind());
        match spec.when {
            When::At(at) => keys.at = Some(at),
            When::Requested => {}
            When::On { landmark, nth, after, since } => {
                keys.since = (!since.is_zero()).then_some(since);
                (keys.on, keys.nth, keys.after) = (Some(landmark), Some(nth), Some(after));
            }
        }
        (keys.every, keys.rate, keys.until) = (spec.every, spec.rate, spec.until);
        keys.matches = spec.matches;
        keys.permanent = spec.permanent.then_some(true);
        keys.tolerated = spec.tolerated.then_some(true);
        keys.chance = (!spec.chance.is_always()).then_some(spec.chance);
        keys.each = (!spec.each.is_always()).then_some(spec.each);
        match keys.kind.lasts() {
            true => keys.lasts = spec.lasts,
            false => keys.restart_after = spec.lasts,
        }
        match spec.fault {
            Fault::Partition { groups } => keys.groups = Some(groups),
            Fault::Reshape { shape, first } => (keys.shape, keys.target) = (Some(shape), first),
            Fault::OneWay { from, to } => (keys.from, keys.to) = (Some(from), Some(to)),
            Fault::Heal => {}
            Fault::Link { trouble, from, to, messages } => {
                (keys.from, keys.to) = (from, to);
                keys.messages = (!messages.is_empty()).then_some(messages);
                keys.tell(trouble);
            }
            Fault::SwizzleClog { target } => keys.target = Some(target),
            Fault::Crash { target, how, loss, keeps, after_sends } => {
                keys.how = (how != Exit::Silent).then_some(how);
                (keys.target, keys.keeps, keys.after_sends) = (Some(target), keeps, after_sends);
                if let Loss::Records(records) = loss {
                    keys.records = Some(records);
                }
            }
            Fault::Restart { target } | Fault::Pause { target } | Fault::Members { target, .. } => {
                keys.target = Some(target);
            }
            Fault::SlowNode { target, work } => {
                (keys.target, keys.work) = (Some(target), Some(work));
            }
            Fault::Churn { target, up, down } => {
                (keys.target, keys.up, keys.down) = (Some(target), Some(up), Some(down));
            }
            Fault::Deploy { target, down, pause, set } => {
                (keys.target, keys.down) = (Some(target), Some(down));
                keys.pause = (!pause.is_zero()).then_some(pause);
                keys.set = Some(set).filter(|set| set.as_object().is_some_and(|it| !it.is_empty()));
            }
            Fault::Clock { target, trouble } => {
                keys.target = Some(target);
                let ahead = |by| Some(Shift { back: false, by });
                match trouble {
                    ClockTrouble::Step(by) => keys.by = Some(by),
                    ClockTrouble::Jump(by) => keys.by = ahead(by),
                    ClockTrouble::Drift(ppm) => keys.ppm = Some(ppm),
                    ClockTrouble::Strobe { by, period } | ClockTrouble::Wave { by, period } => {
                        (keys.by, keys.period) = (ahead(by), Some(period));
                    }
                }
            }
            Fault::Disk { target, trouble } => {
                keys.target = Some(target);
                match trouble {
                    DiskTrouble::Slow(factor) => keys.factor = Some(factor),
                    DiskTrouble::Corrupt(records) => keys.records = Some(records),
                    DiskTrouble::Stall
                    | DiskTrouble::Full
                    | DiskTrouble::Fail
                    | DiskTrouble::Lie => {}
                }
            }
            Fault::Corrupt { target, conduct } => {
                keys.target = Some(target);
                if let Some(conduct) = conduct {
                    keys.strategy = Some(conduct.strategy);
                    keys.messages = (!conduct.messages.is_empty()).then_some(conduct.messages);
                    let sometimes = !conduct.probability.is_always();
                    keys.probability = sometimes.then_some(conduct.probability);
                    keys.against = conduct.against;
                    keys.by = conduct.by.map(|by| Shift { back: false, by });
                    keys.copies = conduct.copies;
                }
            }
            Fault::Surge { factor } => keys.factor = Some(factor),
            Fault::RequestTwice { probability } => keys.probability = Some(probability),
            Fault::ClientCrash { clients } => keys.clients = Some(clients),
            Fault::Operate { target, command } => {
                (keys.target, keys.command) = (Some(target), Some(command));
            }
            Fault::Request(incident) => {
                (keys.incident, keys.host) = (Some(incident.kind), incident.at);
                (keys.nth, keys.times) = (Some(incident.request), incident.times);
                keys.lasts = incident.lasts.map(DurationRange::exactly);
            }
        }
        keys
    }
}

impl Keys {
    /// Writes down what A link fault is.
    fn tell(&mut self, trouble: LinkFault) {
        match trouble {
            LinkFault::Loss { probability } | LinkFault::Corrupt { probability } => {
                self.probability = Some(probability);
            }
            LinkFault::BurstLoss { share, mean } => {
                (self.share, self.mean) = (Some(share), Some(mean));
            }
            LinkFault::Delay { add } => self.add = Some(add),
            LinkFault::SlowDown { factor } => self.factor = Some(factor as u32),
            LinkFault::Duplicate { probability, copies } => {
                (self.probability, self.copies) = (Some(probability), Some(copies));
            }
            LinkFault::Reorder { probability, by } => {
                (self.probability, self.by) = (Some(probability), Some(Shift { back: false, by }));
            }
            LinkFault::Bandwidth { bytes_per_second, queue } => {
                (self.bytes_per_second, self.queue) = (Some(bytes_per_second), Some(queue));
            }
            LinkFault::Clog => {}
        }
    }
}
