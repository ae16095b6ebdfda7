//! Experiment: a protocol with its configuration, workload and set-up; everything but the seed.

use crate::environment::fault::Fault;
use crate::environment::setup::Setup;
use crate::interface::problem::Problem;
use crate::interface::protocol::{ClusterView, QuorumGroup};
use crate::interface::protocol::{Contract, Load, Protocol};
use crate::interface::workload::Workload;
use crate::values::id::NodeSet;

/// An experiment with protocol `P`.
pub struct Experiment<P: Protocol> {
    /// The protocol's configuration.
    pub config: P::Config,
    /// Request rate, retries and number of the clients.
    pub workload: Workload,
    /// The problem's own settings of the workload.
    pub load: <P::Problem as Problem>::Load,
    /// The set-up: network, faults, disks, clocks and limits.
    pub setup: Setup,
}

impl<P: Protocol> Experiment<P> {
    /// Returns an experiment with the problem's default workload.
    pub fn new(config: P::Config, setup: Setup) -> Self {
        let workload = P::Problem::workload(setup.cluster());
        Self { config, workload, load: Default::default(), setup }
    }

    /// Returns the protocol's contract: the properties that it guarantees, and its assumptions.
    pub fn contract(&self) -> Contract {
        let given = given::<P::Problem>(&self.load, &self.workload);
        P::contract_for(&self.config, self.setup.cluster(), &self.load, &given)
    }

    /// The groups that each need a quorum, while these nodes run under the load of their run.
    pub(crate) fn quorum_groups(
        &self,
        running: &NodeSet,
        nodes: &[&P],
        load: &Load<P>,
    ) -> Vec<QuorumGroup> {
        let Self { config, workload, setup, .. } = self;
        P::quorum_groups(&ClusterView {
            config,
            cluster: setup.cluster(),
            regions: &setup.network.regions,
            changes_members: P::describe(config, setup.cluster()).leaves_on_stop
                || setup.faults.iter().any(|spec| matches!(spec.fault, Fault::Members { .. })),
            load,
            given: &given::<P::Problem>(load, workload),
            nodes,
            running,
        })
    }
}

/// The requests that a scenario lists.
#[inline(never)]
fn given<Pr: Problem>(load: &Pr::Load, workload: &Workload) -> Vec<Pr::Request> {
    let all = Pr::all_given(load, &workload.in_order().1);
    all.iter().filter_map(|given| given.as_ref().ok()?.clone()).collect()
}
