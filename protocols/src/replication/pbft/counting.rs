//! Reports the batches of Byzantine logs, for `full_batches_ratio` and `finality_ms`.

use sim_core::protocol::{Context, Protocol};

use super::message::Batch;

impl Batch {
    pub(crate) fn count_proposal<P: Protocol>(&self, is_full: bool, ctx: &mut Context<'_, P>) {
        ctx.count_batch(is_full);
        if !self.as_slice().is_empty() {
            ctx.count_proposal(self.digest());
        }
    }

    pub(crate) fn count_commit<P: Protocol>(&self, ctx: &mut Context<'_, P>) {
        if !self.as_slice().is_empty() {
            ctx.count_commit(self.digest());
        }
    }
}
