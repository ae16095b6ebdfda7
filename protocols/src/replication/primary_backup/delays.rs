//! The times that Patroni, etcd and Redis have in their code, and not in a setting.

use sim_core::time::Duration;

/// The longest wait for a replica to report its log: the timeout of Patroni's `fetch_node_status`.
pub(super) const LONGEST_POLL: Duration = Duration::from_secs(2);

/// From the shutdown of PostgreSQL until Patroni's key is free, by the logs in `benches/clusters/failover`. One second
/// of it is `STOP_POLLING_INTERVAL`.
pub(super) const HANDOVER: Duration = Duration::from_millis(1_310);

/// Two attempts of 2 s: Patroni's `call_failsafe_member`.
pub(super) const FAILSAFE_POLL: Duration = Duration::from_secs(4);

/// How often Patroni looks whether PostgreSQL is promoted: `_wait_promote`.
pub(super) const STATE_POLL: Duration = Duration::from_secs(1);

/// How often etcd looks for expired leases: `lessor.runLoop`.
pub(super) const EXPIRY_POLL: Duration = Duration::from_millis(500);

/// How often a Redis replica reports to its primary, or tries to reach it: `replicationCron`.
pub(super) const REPLICATION_PERIOD: Duration = Duration::from_secs(1);

/// The silence after which a Redis replica regards its link as down: the default of `repl-timeout`.
pub(super) const LINK_TIMEOUT: Duration = Duration::from_secs(60);

/// Redis compares the lag of a replica in whole seconds: `refreshGoodSlavesCount`.
pub(super) const LAG_RESOLUTION: Duration = Duration::from_secs(1);
