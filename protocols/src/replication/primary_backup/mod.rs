//! Primary-backup replication with an in-sync set, as in PacificA (Lin et al., MSR-TR-2008-25) and Kafka.
//!
//! No quorum orders the data. A controller, which stands for a replicated service, stores who is the primary and which
//! replicas are in sync. The primary acknowledges a write once all of those have it, so any of them can take over.
//! Weaker settings acknowledge sooner or promote more replicas, and can lose acknowledged writes.

mod config;
mod seating;
mod delays;
mod presets;
mod eligible;
mod message;
mod marks;
mod log;
mod controller;
mod sentinel;
mod primary;
mod replica;
mod client;
mod monitor;
mod audits;
#[cfg(test)]
mod tests;

use sim_core::audit::{JUSTIFIED_STEPS, RestartCheck, SURVIVES_RESTART, StepCheck};
use sim_core::coverage::CoverageMark;
use sim_core::digest::Digest;
use sim_core::id::{Cluster, NodeId, NodeSet, OpId};
use sim_core::problem::Promise;
use sim_core::protocol::Notice;
use sim_core::protocol::{
    self, Assumptions, ClusterView, ConfigError, Contract, Description, DiskMark, Mutant, Preset,
    Protocol, QuorumGroup, Stored, Traits, Voters,
};
use sim_core::time::Duration;

use self::client::Client;
pub use self::config::{
    Acks, ClientKind, ClientsReach, Config, Detection, Flush, Interval, Manager, OnRestart,
    Promote, ReadFrom,
};
use self::controller::Controller;
pub(crate) use self::message::{Message, Record, Timer, View};
pub(crate) use self::monitor::{LOG_MATCHING, Logs};
use self::replica::Replica;
pub use self::seating::{Seating, SeatingRule};
use self::sentinel::Sentinel;
use crate::problem::kv::{Kv, LINEARIZABILITY, NO_LOST_WRITE, Request, TERMINATION, VALIDITY};

type Context<'a> = protocol::Context<'a, PrimaryBackup>;

/// One node: a replica, the controller, which is the last node of the cluster, or a client.
#[derive(Clone, Debug, Hash)]
pub(crate) struct PrimaryBackup(Role);

#[derive(Clone, Debug, Hash)]
enum Role {
    Replica(Box<Replica>),
    Controller(Box<Controller>),
    Sentinel(Box<Sentinel>),
    Client(Box<Client>),
    /// A machine with only a voter, or a controller whose Sentinels stand beside the nodes.
    Witness,
}

const fn replicas(cluster: Cluster) -> Cluster {
    Cluster { n: cluster.n.saturating_sub(1) }
}

const fn controller_of(cluster: Cluster) -> NodeId {
    NodeId(replicas(cluster).n)
}

impl PrimaryBackup {
    fn replica(&self) -> Option<&Replica> {
        if let Role::Replica(replica) = &self.0 { Some(replica) } else { None }
    }

    fn controller(&self) -> Option<&Controller> {
        if let Role::Controller(controller) = &self.0 { Some(controller) } else { None }
    }

    /// The replicas that could fill a vacancy, if this process knows of one from which some are barred.
    fn eligible(&self, config: &Config, cluster: Cluster) -> Option<NodeSet> {
        match &self.0 {
            Role::Controller(controller) => controller.eligible(config),
            Role::Sentinel(sentinel) if !sentinel.barred.is_empty() => Some(
                config
                    .copies(replicas(cluster))
                    .iter()
                    .filter(|it| !sentinel.barred.contains(*it))
                    .collect(),
            ),
            _ => None,
        }
    }

    /// The view, if this is the controller.
    fn view(&self) -> Option<&View> {
        self.controller().map(|controller| &controller.view)
    }
}

fn voters(config: &Config, cluster: Cluster) -> Option<Voters> {
    let seats = config.seats(replicas(cluster))?;
    let mut voters =
        Voters::new(seats, config.voter_quorum.unwrap_or(0), config.leading_voter.map(NodeId));
    if config.combined_voters {
        voters = voters.in_the_same_process();
    }
    if config.manager() == Manager::Monitors {
        voters = voters.only_for_failover();
    }
    if config.has_sentinels() {
        let timeout = Duration::from_nanos(config.session.as_nanos() / 2);
        voters = voters.as_processes(timeout, sentinel::DIAL_TIMEOUT);
    }
    Some(voters)
}

impl Protocol for PrimaryBackup {
    const NAME: &'static str = "primary-backup";
    const SUMMARY: &'static str =
        "a primary with an in-sync set of backups, and a controller that replaces it";
    const MUTANTS: &'static [Mutant] = &[
        Mutant {
            id: "PB1",
            summary: "a restarted replica truncates to its high watermark (KIP-101)",
            breaks: &[NO_LOST_WRITE, LINEARIZABILITY, SURVIVES_RESTART],
        },
        Mutant {
            id: "PB2",
            summary: "a backup keeps entries of an epoch that the primary never had (KIP-279)",
            breaks: &[LOG_MATCHING, JUSTIFIED_STEPS],
        },
        Mutant {
            id: "PB3",
            summary: "a backup joins the in-sync set before it reaches the current epoch (kafka#5557)",
            breaks: &[NO_LOST_WRITE, LINEARIZABILITY, JUSTIFIED_STEPS],
        },
        Mutant {
            id: "PB4",
            summary: "a backup does not truncate if the same primary returns in a later epoch (kafka#5436)",
            breaks: &[LOG_MATCHING, JUSTIFIED_STEPS],
        },
        Mutant {
            id: "PB5",
            summary: "the primary still waits for a backup that has left the in-sync set (after patroni#3468)",
            breaks: &[TERMINATION],
        },
    ];
    const MARKS: &'static [CoverageMark] = marks::ALL;
    const TRAITS: Traits = Traits {
        clients_on_network: true,
        has_controller: true,
        has_processes: true,
        hands_over: true,
        most_nodes: 500,
        term: "epoch",
        ..Traits::USUAL
    };
    const PRESETS: &'static [Preset] = presets::ALL;
    const HAS_COMMIT_MARKERS: bool = true;
    const PAYLOADS: Option<fn(&Message) -> usize> = Some(Message::payloads);
    type Problem = Kv;
    type Config = Config;
    type Message = Message;
    type Timer = Timer;
    type Record = Record;
    type Monitor = Logs;

    fn contract(config: &Config, cluster: Cluster) -> Contract {
        let guarantees = [
            (LINEARIZABILITY, config.is_durable() && config.read_from == ReadFrom::Log),
            (VALIDITY, true),
            (TERMINATION, true),
            (NO_LOST_WRITE, config.is_durable()),
        ];
        let promised = guarantees.into_iter().filter_map(|(name, holds)| holds.then_some(name));
        let mut faulty =
            config.copies(replicas(cluster)).len().saturating_sub(config.copies_needed());
        if let Some(seats) = config.seats(replicas(cluster)) {
            faulty = faulty.min(seats.len().saturating_sub(1) / 2);
        }
        Contract {
            promise: Promise(promised.collect()),
            safety: Assumptions::CRASH_RECOVERY,
            liveness: Assumptions { faulty, ..Assumptions::CRASH_RECOVERY },
        }
    }

    fn quorum_groups(now: &ClusterView<'_, Self>) -> Vec<QuorumGroup> {
        let mut groups = vec![
            QuorumGroup::new("controllers", NodeSet::from_iter([controller_of(now.cluster)]), 1),
            QuorumGroup::new(
                "replicas",
                now.config.copies(replicas(now.cluster)),
                now.config.copies_needed(),
            ),
        ];
        let controller = now.nodes.iter().find_map(|node| node.controller());
        match (now.config.promote, controller) {
            (Promote::InSync, Some(controller)) => {
                groups.push(QuorumGroup::new("in-sync replicas", controller.complete(), 1));
            }
            (Promote::Quorum, Some(Controller { view, .. })) if view.primary.is_none() => {
                let needed = now.config.reports_needed(&view.in_sync);
                groups.push(QuorumGroup::new("in-sync replicas", view.in_sync.clone(), needed));
            }
            (Promote::Never, _) => groups.push(QuorumGroup::new(
                "primaries",
                NodeSet::from_iter([now.config.first_primary()]),
                1,
            )),
            _ => {}
        }
        if let Some(eligible) = now.nodes.iter().find_map(|it| it.eligible(now.config, now.cluster))
        {
            groups.push(QuorumGroup::any_of("replicas that may be promoted", eligible));
        }
        groups
    }

    fn on_notice(&mut self, notice: Notice, ctx: &mut Context<'_>) {
        if let (Role::Controller(controller), Notice::Voters(change)) = (&mut self.0, notice) {
            controller.on_voters(change, ctx);
        }
    }

    fn config_errors(config: &Config, cluster: Cluster) -> Vec<ConfigError> {
        config.errors(replicas(cluster).n)
    }

    fn describe(config: &Config, cluster: Cluster) -> Description<Self> {
        let mut description = Description::<Self>::default();
        description.has_write = Some(|node, op| {
            node.replica().is_some_and(|replica| replica.log.position(op).is_some())
        });
        description.is_for_voter = |message| matches!(message, Message::ToSentinel(_));
        description.voters = voters(config, cluster);

        // The longest lag stands for no limit, which no run waits for.
        let lag = if config.max_lag < Duration::LONGEST { config.max_lag } else { Duration::ZERO };
        let of_client =
            config.client_policy().map(|it| it.request_timeout.max(it.connect_timeout.max));
        let longest =
            lag.max(of_client.unwrap_or_default()).max(config.full_copy_delay.unwrap_or_default());
        let of_retry =
            if config.has_sentinels() { config.failover_timeout() } else { Duration::ZERO };
        let longest = longest.max(config.replay_time());
        description.implied_timeout =
            Some(longest.max(of_retry).max(config.session.saturating_add(config.promotion)));

        description.clients_keep_connections = config.client_policy().is_some();

        description.clients_reach_both_sides = config.clients_reach == ClientsReach::BothSides;

        description.deploys_gracefully = true;

        description
    }

    fn boot(disk: &[Stored<Record>], ctx: &mut Context<'_>) -> Self {
        let (config, is_controller) = (ctx.config(), ctx.me() == controller_of(ctx.cluster()));
        Self(if ctx.client().is_some() {
            Role::Client(Box::new(Client::boot(ctx)))
        } else if is_controller && !config.has_sentinels() {
            Role::Controller(Box::new(Controller::boot(disk, ctx)))
        } else if ctx.is_voter()
            || is_controller && config.sentinels(ctx.cluster()).contains(ctx.me())
        {
            Role::Sentinel(Box::new(Sentinel::boot(disk, ctx)))
        } else if is_controller || config.without_data.contains(&ctx.me()) {
            Role::Witness
        } else {
            Role::Replica(Box::new(Replica::boot(disk, ctx)))
        })
    }

    fn on_request(&mut self, op: OpId, request: Request, ctx: &mut Context<'_>) {
        if let Role::Client(client) = &mut self.0 {
            client.request(op, request, ctx);
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_>) {
        match &mut self.0 {
            Role::Replica(replica) => replica.step(ctx, |it, ctx| it.receive(from, message, ctx)),
            Role::Controller(controller) => controller.receive(from, message, ctx),
            Role::Sentinel(sentinel) => sentinel.receive(from, &message, ctx),
            Role::Client(client) => client.receive(from, &message, ctx),
            Role::Witness => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_>) {
        match &mut self.0 {
            Role::Replica(replica) => replica.step(ctx, |it, ctx| it.on_timer(timer, ctx)),
            Role::Controller(controller) => controller.on_timer(timer, ctx),
            Role::Sentinel(sentinel) => sentinel.tick(ctx),
            Role::Client(client) => client.on_timer(timer, ctx),
            Role::Witness => {}
        }
    }

    fn on_durable(&mut self, mark: DiskMark, ctx: &mut Context<'_>) {
        if let Role::Replica(replica) = &mut self.0 {
            replica.step(ctx, |it, ctx| it.on_durable(mark, ctx));
        }
    }

    fn on_refused(&mut self, peer: NodeId, ctx: &mut Context<'_>) {
        match &mut self.0 {
            Role::Replica(replica) => replica.on_refused(peer, ctx),
            Role::Controller(controller) => controller.on_refused(peer, ctx),
            Role::Sentinel(sentinel) => sentinel.on_refused(peer),
            Role::Client(client) => client.on_refused(peer, ctx),
            Role::Witness => {}
        }
    }

    fn on_stop(&mut self, ctx: &mut Context<'_>) {
        match &mut self.0 {
            Role::Replica(replica) => replica.step(ctx, Replica::stop),
            _ => ctx.exit(),
        }
    }

    fn state_digest(&self) -> Option<u64> {
        Some(Digest::of(self))
    }

    fn check_restart(&self, check: &mut RestartCheck<'_, Self>) {
        audits::restart(self, check);
    }

    fn check_step(&self, step: &mut StepCheck<'_, Self>) {
        audits::step(self, step);
    }

    fn monitor(_: &Config, _: Cluster) -> Logs {
        Logs::default()
    }
}
