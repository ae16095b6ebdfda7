//! The last operations of a run, which the first client makes after the faults and the load.
//!
//! The load need not reach every host, and reads nothing back. So this round asks each host for a write, and for all that was
//! written. Each of its operations is repeated until it succeeds.

use std::collections::VecDeque;

use sim_core::id::NodeId;
use sim_core::time::Time;

use super::Cluster;
use super::keys::Workload;
use super::subscriber::FROM_THE_START;
use super::workload::Request;

#[derive(Clone, Debug)]
pub(super) struct Task {
    /// `None` if any host may do it.
    pub(super) host: Option<NodeId>,
    /// `None` for a write of a new value.
    pub(super) request: Option<Request>,
}

#[derive(Debug)]
pub(super) struct LastRound {
    pub(super) tasks: VecDeque<Task>,
    /// When it began, or when one of its operations last succeeded.
    pub(super) since: Time,
    /// When a host first lacked an acknowledged write.
    pub(super) lags_since: Option<Time>,
}

impl LastRound {
    pub(super) fn new(cluster: &Cluster, since: Time) -> Self {
        let client = cluster.client();
        let keys = 0..client.key_count();
        let (write, only) = (vec![None], |request| vec![Some(request)]);
        let reads = Vec::from_iter(keys.clone().map(|key| Some(Request::Read(key))));
        let phases = match client.workload {
            // A write would hide the loss of an earlier one, so it comes second.
            Workload::Register | Workload::Keys => vec![reads.clone(), write, reads],
            Workload::Set => vec![write, only(Request::ReadAll)],
            Workload::Queue => vec![write, only(Request::Dequeue)],
            // A subscription gets old events and new ones in different ways, so a write follows it too.
            Workload::Stream => {
                let (subscribe, poll) = (Request::Subscribe(FROM_THE_START), Some(Request::Poll));
                vec![write, vec![Some(subscribe), poll.clone(), None, poll]]
            }
            Workload::Append => {
                vec![write, only(Request::Transaction(keys.map(|key| (key, None)).collect()))]
            }
            Workload::Own => vec![write],
        };

        let hosts = match cluster.keys.all_serve {
            true => cluster.asked.iter().copied().map(Some).collect(),
            false => vec![None],
        };
        let mut tasks = VecDeque::new();
        for phase in phases {
            for &host in &hosts {
                tasks.extend(phase.iter().cloned().map(|request| Task { host, request }));
            }
        }
        Self { tasks, since, lags_since: None }
    }
}
