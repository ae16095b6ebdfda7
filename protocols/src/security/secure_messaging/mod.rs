//! Secure messaging between agents: signed messages through an untrusted broker, certificates of a
//! trusted authority, capabilities, and an audit log whose keeper can be convicted.
//!
//! The parts are of the literature: letters sign all that they say, with receiver, kind and term
//! (Abadi and Needham, "Prudent Engineering Practice for Cryptographic Protocols", 1996), and name
//! the operation, which is accepted once; certificates expire, and a dated list of the revoked
//! spreads by gossip, without which a verifier trusts nobody (RFC 5280); rights are chains of
//! narrowing capabilities (`capability`); the log is a Merkle tree whose heads are gossiped
//! (`audit`; Crosby and Wallach 2009; Laurie, Langley and Käsper, RFC 6962), and evidence of two logs
//! convicts its keeper (`evidence`). Each defence can be left out, to see what it is worth.
//!
//! Attacks are programs (`attack`) that corrupt nodes run under the strategy `program`: what the
//! broker, the keeper or an agent can do with what it has, and no more, since a signature cannot be
//! made without the key and a sealed letter cannot be opened by another.

mod marks;
mod defence;
mod config;
mod keys;
mod statement;
mod evidence;
mod message;
mod delivery;
mod replay_window;
mod statements;
mod rulebook;
mod watch;
mod recording;
mod agent;
mod silence;
mod theft;
mod equivocation;
mod policy_log;
mod receiving;
mod effects;
mod ledger;
mod attack;
mod misuse;
mod offices;
#[cfg(test)]
mod mutants;
#[cfg(test)]
mod tests;

pub use config::{Attack, Config, Theft};
pub use defence::{Defence, Defences};
pub use evidence::{Evidence, SignedHead};
pub use message::{Body, Envelope, Message, News, Record, Sealed, Seen, Warning};
pub use statement::Statement;

use sim_core::audit::RestartCheck;
use sim_core::checker::NoInvariants;
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, OpId};
use sim_core::problem::Promise;
use sim_core::protocol::{
    self, Assumptions, ConfigError, Contract, Description, Mutant, Premises, Protocol, Stored,
    Traits,
};
use sim_core::rising::{Readings, RisingNumber, Scope};

use crate::problem::secure_messaging::{
    AUTHENTICITY, AUTHORITY, CONFIDENTIALITY, Cause, Indication, LOG_CONSISTENCY,
    NO_FALSE_ACCUSATION, Office, RECORDING, REVOCATION_FRESHNESS, Request,
    SecureMessaging as Problem, TERMINATION, policy,
};
use agent::Agent;
use attack::{Loot, Program};
use ledger::Ledger;
use offices::Registry;

/// What a handler has at hand.
type Context<'a> = protocol::Context<'a, SecureMessaging>;

/// The time at which the list of revoked keys was issued that an agent goes by.
const REVOCATION_LIST: RisingNumber = RisingNumber {
    name: "revocation_list_rises",
    summary: "the time of the revocation list",
    scope: Scope::Life,
};

/// What a node does honestly.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
enum Part {
    Agent(Box<Agent>),
    Authority(Registry),
    Keeper(Ledger),
    Broker,
}

/// One node.
#[derive(Clone, PartialEq, Eq, Debug, Hash)]
pub struct SecureMessaging {
    part: Part,
    /// What the adversary does through it.
    program: Option<Program>,
    /// What thieves brought.
    loot: Option<Loot>,
}

/// The timers of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub enum Timer {
    /// The authority issues the next list.
    Refresh,
    /// An agent tells another what it knows.
    Gossip,
    /// An agent sends again what was not answered.
    Retransmit,
    /// An agent gets its next key.
    Rotate,
    /// A key of this agent is stolen.
    Theft,
    /// This agent notices.
    Notice,
    /// The hostile program does the next thing.
    Attack,
}

impl Protocol for SecureMessaging {
    const NAME: &'static str = "secure-messaging";
    const SUMMARY: &'static str = "secure messaging: signatures, capabilities and an audit log";
    const MARKS: &'static [CoverageMark] = marks::MARKS;
    const RISING: &'static [RisingNumber] = &[REVOCATION_LIST];
    const TRAITS: Traits =
        Traits { needs_true_time: true, event_cost: 2, most_nodes: 1_000, ..Traits::USUAL };
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "S01",
            summary: "a crash erases the replay window, so that old messages are accepted again",
            breaks: &[AUTHENTICITY],
        },
        Mutant {
            id: "S02",
            summary: "a key that was once valid is accepted for ever",
            breaks: &[REVOCATION_FRESHNESS],
        },
        Mutant {
            id: "S03",
            summary: "the signature does not cover receiver, kind and term",
            breaks: &[AUTHENTICITY],
        },
        Mutant {
            id: "S04",
            summary: "a log is verified by itself, not against the log heads seen before",
            breaks: &[LOG_CONSISTENCY],
        },
        Mutant {
            id: "S06",
            summary: "a deputy uses its own capability for a request, not the requester's",
            breaks: &[AUTHORITY],
        },
        Mutant {
            id: "S07",
            summary: "the terms of a delegated capability are not compared with those before",
            breaks: &[AUTHORITY],
        },
        Mutant {
            id: "S08",
            summary: "a capability is accepted from anybody, not only from its holder",
            breaks: &[AUTHORITY],
        },
        Mutant { id: "S09", summary: "an expired capability is accepted", breaks: &[AUTHORITY] },
    ];
    type Problem = Problem;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = NoInvariants;

    /// What is promised depends on the defences that stand. Anybody may be corrupt but whoever
    /// vouches for keys at the authority (an insider may edit its rules); requests are answered as
    /// long as whoever carries them does so, and those who do not answer are given up.
    fn contract(config: &Config, cluster: Cluster) -> Contract {
        use Defence::{
            AccessControl, Audit, Encryption, PolicyLog, ReplayWindow, Revocation, Signatures,
            Silence,
        };
        let promises: [(&'static str, &[Defence]); 8] = [
            (AUTHENTICITY, &[Signatures, ReplayWindow]),
            (AUTHORITY, &[Signatures, AccessControl, PolicyLog]),
            (CONFIDENTIALITY, &[Encryption, AccessControl]),
            (REVOCATION_FRESHNESS, &[Signatures, Revocation]),
            (LOG_CONSISTENCY, &[Audit]),
            (NO_FALSE_ACCUSATION, &[]),
            // After a crash, only the replay window tells what the log has yet to record.
            (RECORDING, &[ReplayWindow]),
            (TERMINATION, &[Silence]),
        ];
        let kept = promises.into_iter().filter(|(_, needed)| config.defences.have(needed));
        let assumed =
            Assumptions { byzantine: cluster.n.saturating_sub(1), ..Assumptions::CRASH_RECOVERY };
        Contract {
            promise: Promise(kept.map(|(name, _)| name).collect()),
            safety: assumed,
            liveness: assumed,
        }
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.config_errors(cluster)
    }

    fn describe(config: &Config, _: Cluster) -> Description<Self> {
        let mut description = Description::default();
        description.premises = Premises { clock_offset: Some(config.skew), ..Premises::default() };
        description
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let part = match policy::office(ctx.cluster(), ctx.me()) {
            Office::Agent => Part::Agent(Box::new(Agent::boot(disk, ctx))),
            Office::Authority => Part::Authority(Registry::boot(disk, ctx)),
            Office::Keeper => Part::Keeper(Ledger::boot(disk)),
            Office::Broker => Part::Broker,
        };
        Self { part, program: None, loot: None }
    }

    fn on_request(&mut self, op: OpId, request: Request, ctx: &mut Context<'_>) {
        match &mut self.part {
            Part::Agent(agent) => agent.asked(op, request, ctx),
            Part::Authority(_) | Part::Keeper(_) | Part::Broker => {
                ctx.answer(op, Indication::Declined(Cause::Unknown));
            }
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        if let Message::Loot { key, certificate } = message {
            self.loot = Some(Loot { key, certificate });
            return;
        }
        if let (Some(program), Message::Enrolled { certificate, .. }) =
            (&mut self.program, &message)
        {
            program.collect(*certificate, ctx);
        }
        if let Some(program) = &mut self.program {
            program.covet(&message, ctx);
        }
        let mut program = self.program.as_mut();
        if let (Some(program), Part::Agent(_)) = (&mut program, &self.part)
            && program.ignores(&message, ctx)
        {
            return;
        }
        match &mut self.part {
            Part::Agent(agent) => agent.hear(from, message, ctx),
            Part::Authority(registry) => registry.hear(from, message, ctx),
            Part::Keeper(ledger) => ledger.hear(from, message, program, ctx),
            Part::Broker => {
                let Message::Letter(letter) = message else { return };
                match program {
                    Some(program) => program.carry(*letter, ctx),
                    None => delivery::deliver(*letter, ctx),
                }
            }
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match (&mut self.part, timer) {
            (part, Timer::Attack) => {
                let Some(program) = &mut self.program else { return };
                let loot = self.loot.as_ref();
                match part {
                    Part::Authority(registry) if program.edits_rules(ctx) => registry.be_edited(),
                    Part::Agent(agent) => program.act(Some(agent), loot, ctx),
                    _ => program.act(None, loot, ctx),
                }
            }
            (Part::Agent(agent), timer) => agent.wake(timer, ctx),
            (Part::Authority(registry), Timer::Refresh) => registry.refresh(ctx),
            _ => {}
        }
    }

    fn on_durable(&mut self, mark: sim_core::protocol::DiskMark, ctx: &mut Context<'_>) {
        if let Part::Agent(agent) = &mut self.part {
            agent.take_effects(mark, ctx);
        }
    }

    fn on_corrupted(&mut self, ctx: &mut Context<'_>) {
        if let Part::Agent(agent) = &mut self.part {
            agent.is_guilty = ctx.config().attack == Attack::Equivocation;
        }
        self.program = Some(Program::new(ctx));
        ctx.repeat_timer(Timer::Attack, ctx.config().attack_every);
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    #[inline]
    fn rising(&self, readings: &mut Readings<'_>) {
        if let Part::Agent(agent) = &self.part
            && let Some(list) = &agent.list
        {
            readings.read(&REVOCATION_LIST, 0, list.issued().as_nanos());
        }
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        match (&self.part, &check.restarted().part) {
            (Part::Agent(agent), Part::Agent(after)) => {
                check.keeps(
                    "record of accepted requests",
                    agent.taken.is_within(&after.taken, check.config().window),
                );
            }
            (Part::Authority(registry), Part::Authority(after)) => {
                registry.check_restart(after, check);
            }
            (Part::Keeper(ledger), Part::Keeper(after)) => {
                check.keeps("audit log", ledger.entries == after.entries);
            }
            _ => {}
        }
    }

    fn monitor(_: &Config, _: Cluster) -> NoInvariants {
        NoInvariants
    }
}
