//! What a replica knows of who gave leaders up, and its own timer.

use sim_core::id::{Cluster, NodeId};
use sim_core::order::Order as _;
use sim_core::time::Time;

use super::Context;
use super::Timer;
use super::message::View;

/// What a replica knows of who gave up.
#[derive(Clone, Debug, Hash)]
pub(super) struct Timeouts {
    /// By replica: the last view that it gave up, 0 for none.
    pub(super) given_up: Vec<View>,
    /// How often the timer expired.
    pub(super) expired: u32,
    /// When the time in the view is over, if it runs. A slow node can hear of a timer that was stopped.
    pub(super) due: Option<Time>,
}

impl Timeouts {
    pub(super) fn new(cluster: Cluster) -> Self {
        Self { given_up: vec![0; cluster.n as usize], expired: 0, due: None }
    }

    /// Whether a replica gave up this view or a later one.
    pub(super) fn has_given_up(&self, node: NodeId, view: View) -> bool {
        self.given_up[node.index()] >= view
    }

    /// A view began: its time starts anew, if there is something to commit.
    pub(super) fn restart(&mut self, ctx: &mut Context<'_, '_>) {
        if self.due.take().is_some() {
            ctx.cancel_timer(Timer::View);
        }
    }

    /// The view that at least `count` replicas gave up.
    pub(super) fn given_up_by(&self, count: u32) -> View {
        let mut views = self.given_up.clone();
        views.order_by(|one, other| other.cmp(one));
        views.get((count as usize).saturating_sub(1)).copied().unwrap_or_default()
    }

    pub(super) fn give_up(&mut self, node: NodeId, view: View) {
        let last = &mut self.given_up[node.index()];
        *last = view.max(*last);
    }
}
