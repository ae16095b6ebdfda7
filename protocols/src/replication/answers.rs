//! Answers of replicas to a client, which believes what f+1 of them say: one of these is honest.

use sim_core::id::{NodeId, OpId};
use sim_core::map::SortedMap;

use crate::problem::kv::Response;

/// What one replica said of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Answer {
    /// Who said it.
    pub replica: NodeId,
    /// The view that the replica was in.
    pub view: u64,
    /// Where the operation was delivered.
    pub position: u64,
    /// What the state machine answered.
    pub response: Response,
}

/// The answers to the operations of one client.
#[derive(Clone, Debug, Hash, Default)]
pub(crate) struct Answers {
    /// By operation that has no answer to believe.
    open: SortedMap<OpId, Vec<Answer>>,
}

impl Answers {
    /// Expects answers to an operation. Returns whether it was requested before.
    pub(crate) fn expect(&mut self, op: OpId) -> bool {
        let is_known = self.open.contains_key(&op);
        self.open.entry(op).or_default();
        is_known
    }

    /// Counts an answer; of each replica the last one counts. Once more than `liars` replicas agree,
    /// returns the lowest view that they were in.
    pub(crate) fn hear(&mut self, op: OpId, answer: Answer, liars: u32) -> Option<u64> {
        let answers = self.open.get_mut(&op)?;
        answers.retain(|known| known.replica != answer.replica);
        answers.push(answer);
        let is_same = |known: &&Answer| {
            (known.position, known.response) == (answer.position, answer.response)
        };
        let same = answers.iter().filter(is_same);
        if same.clone().count() <= liars as usize {
            return None;
        }
        let view = same.map(|known| known.view).min();
        self.open.remove(&op);
        view
    }
}
