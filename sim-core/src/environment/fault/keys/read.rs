//! Parsing of a `[[fault]]`: from keys to a fault.

use super::super::{
    ClockTrouble, DiskTrouble, Exit, Fault, FaultKind, FaultSpec, Incident, Loss, When,
};
use super::{Keys, WHEN};
use crate::environment::adversary::AttackSpec;
use crate::environment::link_fault::LinkFault;
use crate::environment::target::{Target, Targets};
use crate::interface::protocol_event::ProtocolEventKind;
use crate::values::clock::DRIFT_PPM;
use crate::values::rng::Ratio;
use crate::values::time::Duration;

impl Keys {
    fn name(&self) -> &'static str {
        self.kind.name()
    }

    /// A key that was given and means nothing as things stand.
    fn stray(&self) -> Option<&'static str> {
        let knobs = self.kind.info().knobs;
        let momentary = !self.kind.lasts() && !knobs.contains(&"restart_after");
        let stray = |key: &&str| match *key {
            key if self.kind == FaultKind::Incident => !knobs.contains(&key),
            "nth" | "since" | "after" => self.on.is_none(),
            "matches" => self.on != Some(ProtocolEventKind::Line),
            "every" => self.on.is_some() || self.rate.is_some(),
            "rate" => self.on.is_some(),
            "permanent" => momentary,
            key => !knobs.contains(&key) && !WHEN.contains(&key),
        };
        self.given().find(stray)
    }

    fn need<T>(&self, key: &str, value: Option<T>, such: &str) -> Result<T, String> {
        value.ok_or_else(|| format!("{} needs `{key}`, e.g. {key} = {such}", self.name()))
    }

    fn targets(&self, key: &str, targets: &Option<Targets>) -> Result<Targets, String> {
        let named = targets.clone().filter(|targets| !targets.0.is_empty());
        self.need(key, named, "\"leader\"")
    }

    fn target(&self) -> Result<Targets, String> {
        self.targets("target", &self.target)
    }

    /// A count that changes something.
    fn at_least(&self, key: &str, value: Option<u32>, least: u32) -> Result<u32, String> {
        let value = self.need(key, value, &least.to_string())?;
        match value >= least {
            true => Ok(value),
            false => Err(format!("`{key}` is {value}, but {} needs at least {least}", self.name())),
        }
    }

    fn span(&self, key: &str, value: Option<Duration>) -> Result<Duration, String> {
        let value = self.need(key, value, "\"5ms\"")?;
        match value.is_zero() {
            true => Err(format!("`{key}` must be greater than 0, e.g. \"5ms\"")),
            false => Ok(value),
        }
    }

    /// A shift that goes one way only.
    fn ahead(&self) -> Result<Duration, String> {
        let by = self.need("by", self.by, "\"200ms\"")?;
        match by.back || by.by.is_zero() {
            true => Err(format!("{} needs `by` greater than 0, not {by}", self.name())),
            false => Ok(by.by),
        }
    }

    fn partition(&self) -> Result<Fault, String> {
        match (&self.groups, &self.target, self.shape) {
            (None, first, Some(shape)) => Ok(Fault::Reshape { shape, first: first.clone() }),
            (Some(groups), None, None) if !groups.is_empty() => {
                Ok(Fault::Partition { groups: groups.clone() })
            }
            (None, Some(target), None) => Ok(Fault::Partition { groups: vec![target.clone()] }),
            _ => Err("partition needs exactly one of `groups`, `target` and `shape`".into()),
        }
    }

    fn link(&self) -> Result<Fault, String> {
        let probability = || self.need("probability", self.probability, "\"10%\"");
        let trouble = match self.kind {
            FaultKind::Loss => LinkFault::Loss { probability: probability()? },
            FaultKind::BurstLoss => LinkFault::BurstLoss {
                share: self.need("share", self.share, "\"10%\"")?,
                mean: self.span("mean", self.mean)?,
            },
            FaultKind::Delay => {
                LinkFault::Delay { add: self.need("add", self.add.clone(), "\"20ms..80ms\"")? }
            }
            FaultKind::SlowLink => {
                LinkFault::SlowDown { factor: self.at_least("factor", self.factor, 2)?.into() }
            }
            FaultKind::Duplicate => {
                let copies = self.at_least("copies", self.copies.or(Some(1)), 1)?;
                LinkFault::Duplicate { probability: probability()?, copies }
            }
            FaultKind::Reorder => {
                LinkFault::Reorder { probability: probability()?, by: self.ahead()? }
            }
            FaultKind::Garble => LinkFault::Corrupt { probability: probability()? },
            FaultKind::Bandwidth => LinkFault::Bandwidth {
                bytes_per_second: self.need("bytes_per_second", self.bytes_per_second, "1000")?,
                queue: self.need("queue", self.queue, "2000")?,
            },
            _ => LinkFault::Clog,
        };
        match trouble.error() {
            Some((key, reason)) => Err(format!("`{key}`: {reason}")),
            None => Ok(Fault::Link {
                trouble,
                from: self.from.clone(),
                to: self.to.clone(),
                messages: self.messages.clone().unwrap_or_default(),
            }),
        }
    }

    fn crash(&self, loss: Loss) -> Result<Fault, String> {
        let after_sends = match self.after_sends {
            Some(_) => Some(self.at_least("after_sends", self.after_sends, 1)?),
            None => None,
        };
        let how = self.how.unwrap_or(Exit::Silent);
        if how != Exit::Silent && after_sends.is_some() {
            return Err("`after_sends` applies only to a silent crash, not to kill or stop".into());
        }
        Ok(Fault::Crash { target: self.target()?, how, loss, keeps: self.keeps, after_sends })
    }

    fn clock(&self) -> Result<Fault, String> {
        let trouble = match self.kind {
            FaultKind::ClockStep => ClockTrouble::Step(self.need("by", self.by, "\"-3s\"")?),
            FaultKind::ClockJump => ClockTrouble::Jump(self.ahead()?),
            FaultKind::ClockDrift => {
                let ppm = self.need("ppm", self.ppm, "200000")?;
                if !DRIFT_PPM.contains(&ppm) {
                    let (least, most) = DRIFT_PPM.into_inner();
                    return Err(format!("`ppm` is {ppm}, but must be from {least} to {most}"));
                }
                ClockTrouble::Drift(ppm)
            }
            kind => {
                let (by, period) = (self.ahead()?, self.span("period", self.period)?);
                match kind {
                    FaultKind::ClockStrobe => ClockTrouble::Strobe { by, period },
                    _ => ClockTrouble::Wave { by, period },
                }
            }
        };
        Ok(Fault::Clock { target: self.target()?, trouble })
    }

    fn disk(&self) -> Result<Fault, String> {
        let trouble = match self.kind {
            FaultKind::DiskStall => DiskTrouble::Stall,
            FaultKind::DiskSlow => DiskTrouble::Slow(self.at_least("factor", self.factor, 2)?),
            FaultKind::DiskFull => DiskTrouble::Full,
            FaultKind::DiskFail => DiskTrouble::Fail,
            FaultKind::DiskLie => DiskTrouble::Lie,
            _ => DiskTrouble::Corrupt(self.at_least("records", self.records.or(Some(1)), 1)?),
        };
        Ok(Fault::Disk { target: self.target()?, trouble })
    }

    fn corrupt(&self) -> Result<Fault, String> {
        let conduct = match self.strategy {
            Some(strategy) => Some(AttackSpec {
                messages: self.messages.clone().unwrap_or_default(),
                probability: self.probability.unwrap_or(Ratio::ALWAYS),
                against: self.against.clone(),
                by: self.by.map(|_| self.ahead()).transpose()?,
                copies: self.copies,
                ..AttackSpec::of(strategy)
            }),
            None => match self
                .given()
                .find(|key| ["messages", "probability", "against", "by", "copies"].contains(key))
            {
                Some(key) => {
                    return Err(format!(
                        "`{key}` needs `strategy`; without it, set `{key}` in [adversary]"
                    ));
                }
                None => None,
            },
        };
        Ok(Fault::Corrupt { target: self.target()?, conduct })
    }

    fn incident(&self) -> Result<Fault, String> {
        if self.lasts.is_some_and(|lasts| lasts.min != lasts.max) {
            return Err("the `for` of an incident is one duration, and no range".into());
        }
        Ok(Fault::Request(Incident {
            kind: self.need("incident", self.incident, "\"overload\"")?,
            at: self.host.clone(),
            request: self.nth.unwrap_or(1),
            times: self.times,
            lasts: self.lasts.map(|lasts| lasts.min),
        }))
    }

    fn fault(&self) -> Result<Fault, String> {
        Ok(match self.kind {
            FaultKind::Partition => self.partition()?,
            FaultKind::OneWay => Fault::OneWay {
                from: self.targets("from", &self.from)?,
                to: self.targets("to", &self.to)?,
            },
            FaultKind::Heal => Fault::Heal,
            FaultKind::Loss
            | FaultKind::BurstLoss
            | FaultKind::Delay
            | FaultKind::SlowLink
            | FaultKind::Duplicate
            | FaultKind::Reorder
            | FaultKind::Garble
            | FaultKind::Bandwidth
            | FaultKind::Clog => self.link()?,
            FaultKind::SwizzleClog => Fault::SwizzleClog { target: self.target()? },
            FaultKind::Crash => self.crash(Loss::Nothing)?,
            FaultKind::Wipe => self.crash(Loss::Everything)?,
            FaultKind::Rollback => {
                self.crash(Loss::Records(self.at_least("records", self.records, 1)?))?
            }
            FaultKind::Restart => Fault::Restart { target: self.target()? },
            FaultKind::Pause => Fault::Pause { target: self.target()? },
            FaultKind::SlowNode => {
                Fault::SlowNode { target: self.target()?, work: self.span("work", self.work)? }
            }
            FaultKind::Churn => Fault::Churn {
                target: self.target()?,
                up: self.need("up", self.up, "\"2s..9s\"")?,
                down: self.need("down", self.down, "\"100ms..1s\"")?,
            },
            FaultKind::Deploy => Fault::Deploy {
                target: self.target.clone().unwrap_or_else(|| Target::All.into()),
                down: self.need("down", self.down, "\"2s\"")?,
                pause: self.pause.unwrap_or_default(),
                set: self.set.clone().unwrap_or_else(|| serde_json::json!({})),
            },
            FaultKind::ClockStep
            | FaultKind::ClockJump
            | FaultKind::ClockDrift
            | FaultKind::ClockStrobe
            | FaultKind::ClockWave => self.clock()?,
            FaultKind::DiskStall
            | FaultKind::DiskSlow
            | FaultKind::DiskFull
            | FaultKind::DiskFail
            | FaultKind::DiskLie
            | FaultKind::DiskCorrupt => self.disk()?,
            FaultKind::Corrupt => self.corrupt()?,
            FaultKind::Surge => Fault::Surge { factor: self.at_least("factor", self.factor, 2)? },
            FaultKind::RequestTwice => {
                let probability = self.need("probability", self.probability, "\"20%\"")?;
                Fault::RequestTwice { probability }
            }
            FaultKind::ClientCrash => {
                let clients = self.at_least("clients", self.clients.or(Some(1)), 1)?;
                Fault::ClientCrash { clients }
            }
            FaultKind::Remove => Fault::Members { target: self.target()?, joins: false },
            FaultKind::Add => Fault::Members { target: self.target()?, joins: true },
            FaultKind::Incident => self.incident()?,
            FaultKind::Operate => Fault::Operate {
                target: self.target()?,
                command: self.need("command", self.command.clone(), "\"compact\"")?,
            },
        })
    }

    fn when(&self) -> Result<When, String> {
        match (self.at, self.on) {
            (Some(at), None) => Ok(When::At(at)),
            (None, Some(landmark)) => Ok(When::On {
                landmark,
                nth: self.nth.unwrap_or(1).max(1),
                after: self.after.unwrap_or(Duration::ZERO),
                since: self.since.unwrap_or(Duration::ZERO),
            }),
            _ => Err("a fault needs either `at` (a time) or `on` (a protocol event)".into()),
        }
    }
}

impl TryFrom<Keys> for FaultSpec {
    type Error = String;

    fn try_from(keys: Keys) -> Result<Self, String> {
        if let Some(key) = keys.stray() {
            return Err(format!("`{key}` does not apply to this {} fault", keys.name()));
        }
        let fault = match keys.fault()? {
            Fault::Request(incident) => return Ok(incident.into()),
            other => other,
        };
        let when = keys.when()?;
        let has_source = fault.targets().iter().any(|it| matches!(it, Target::Source(_)));
        if has_source && keys.on.is_none() {
            return Err("`source` is the node that has an event, so the fault needs `on`".into());
        }
        if keys.on == Some(ProtocolEventKind::Line) && keys.matches.is_none() {
            return Err("on = \"line\" needs `matches`, e.g. matches = \"saved snapshot\"".into());
        }
        if keys.every.is_some_and(|every| every.min.is_zero()) {
            return Err("`every` must be greater than 0".into());
        }
        if let Fault::Churn { up, down, .. } = &fault
            && (up.min.is_zero() || down.min.is_zero())
        {
            return Err("`up` and `down` must be greater than 0".into());
        }
        if let Fault::Deploy { down, set, .. } = &fault {
            if down.min.is_zero() {
                return Err("`down` must be greater than 0".into());
            }
            if !set.is_object() {
                return Err("`set` must be a table, such as { heartbeat = \"40ms\" }".into());
            }
        }
        if keys.kind == FaultKind::SwizzleClog && keys.lasts.is_none() {
            return Err("swizzle-clog needs `for`, e.g. for = \"2s\"".into());
        }
        Ok(Self {
            matches: keys.matches,
            every: keys.every,
            rate: keys.rate,
            until: keys.until,
            lasts: keys.lasts.or(keys.restart_after),
            permanent: keys.permanent.unwrap_or(false),
            tolerated: keys.tolerated.unwrap_or(false),
            chance: keys.chance.unwrap_or(Ratio::ALWAYS),
            each: keys.each.unwrap_or(Ratio::ALWAYS),
            ..Self::when(when, fault)
        })
    }
}
