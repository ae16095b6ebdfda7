//! What the adapters of replicated logs share.
#![allow(dead_code, reason = "each feature uses a part")]

use protocols::problem::log::{Command, Indication, Log};
use sim_core::foreign::Positions;
use sim_core::id::{ClientId, Cluster, NodeId, OpId};
use sim_core::problem::{Problem as _, Promise};
use sim_core::protocol::{Assumptions, Context, Contract, Protocol};
use sim_core::protocol_event::ProtocolEvent;
use sim_core::time::Duration;

/// The time between two ticks of a crate that counts them.
pub const TICK: Duration = Duration::from_millis(5);

pub fn ticks(time: Duration) -> u64 {
    time.as_nanos().div_ceil(TICK.as_nanos()).max(1)
}

/// The number of a node in a crate that counts from 1.
pub fn number(node: NodeId) -> u64 {
    u64::from(node.0) + 1
}

pub fn node(number: u64) -> NodeId {
    NodeId(number as u32 - 1)
}

pub fn contract(cluster: Cluster) -> Contract {
    let safety = Assumptions::CRASH_RECOVERY;
    let liveness = Assumptions { faulty: cluster.minority(), ..safety };
    Contract { promise: Promise(Log::PROPERTIES.to_vec()), safety, liveness }
}

pub fn encode(op: OpId, command: Command) -> Vec<u8> {
    [u64::from(op.client.0), u64::from(op.sequence), command.0].map(u64::to_le_bytes).concat()
}

/// `None` for an entry that the crate made itself.
pub fn decode(bytes: &[u8]) -> Option<(OpId, Command)> {
    let words: [[u8; 8]; 3] = bytes.as_chunks().0.try_into().ok()?;
    let [client, sequence, command] = words.map(u64::from_le_bytes);
    Some((OpId { client: ClientId(client as u32), sequence: sequence as u32 }, Command(command)))
}

/// The side of a server that clients and checkers see.
#[derive(Debug, Default)]
pub struct Service {
    positions: Positions,
    leads: bool,
}

impl Service {
    /// Answers a request that is done already or belongs to another node. Returns whether it is left to propose.
    pub fn accepts<P: Protocol<Problem = Log>>(
        &mut self,
        op: OpId,
        leader: Option<NodeId>,
        ctx: &mut Context<'_, P>,
    ) -> bool {
        if leader != Some(ctx.me()) {
            ctx.answer(op, Indication::Redirect { leader });
            return false;
        }
        self.positions
            .ask(op)
            .map(|position| ctx.answer(op, Indication::Acknowledged { position }))
            .is_none()
    }

    pub fn apply<P: Protocol<Problem = Log>>(
        &mut self,
        (op, command): (OpId, Command),
        ctx: &mut Context<'_, P>,
    ) {
        let Some((position, waits)) = self.positions.apply(op) else { return };
        ctx.indicate(Indication::Delivered { position, op, command });
        ctx.announce(ProtocolEvent::Committed { index: position });
        if waits {
            ctx.answer(op, Indication::Acknowledged { position });
        }
    }

    /// Announces a change of role, by which faults find the leader.
    pub fn role<P: Protocol>(&mut self, leads: bool, term: u64, ctx: &mut Context<'_, P>) {
        match (std::mem::replace(&mut self.leads, leads), leads) {
            (false, true) => ctx.announce(ProtocolEvent::Leader { term }),
            (true, false) => ctx.announce(ProtocolEvent::Follower { term }),
            _ => {}
        }
    }
}
