//! The sizes of the quorums.

use sim_core::id::Cluster;

/// How many replicas must answer.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Quorums {
    /// On the slow path, and in a recovery.
    pub majority: u32,
    /// On the fast path, with the coordinator.
    pub fast: u32,
    /// How many may be missing from a fast quorum.
    pub absent: u32,
}

impl Quorums {
    /// The smallest quorums that tolerate a crashed minority: with f crashes in all, e replicas may be
    /// missing on the fast path if n ≥ 2e + f − 1 (Ryabinin, Gotsman and Sutra 2025). For n = 2f + 1 the
    /// fast quorum is f + ⌊(f + 1) / 2⌋, as in the paper of 2013.
    pub(crate) fn of(cluster: Cluster) -> Self {
        let (n, crashes) = (cluster.n, cluster.minority());
        let absent = crashes.min((n - crashes).div_ceil(2));
        Self { majority: cluster.majority(), fast: n - absent, absent }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fast_quorums_are_as_small_as_published() {
        for (n, fast) in [(1, 1), (2, 2), (3, 2), (5, 3), (7, 5), (9, 6), (11, 8)] {
            assert_eq!(Quorums::of(Cluster { n }).fast, fast, "n = {n}");
        }
    }

    #[test]
    fn quorums_of_any_size_keep_to_the_bound() {
        for n in 1..100 {
            let Quorums { majority, fast, absent } = Quorums::of(Cluster { n });
            let crashes = n - majority;
            assert!(n + 1 >= 2 * absent + crashes && absent <= crashes && fast >= majority, "{n}");
            assert!(majority + fast > n, "a recovery misses the fast path of {n}");
        }
    }
}
