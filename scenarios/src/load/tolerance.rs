//! How many faults a protocol survives, and of which kind: from its contract.

use std::fmt;

use sim_core::protocol::Contract;

/// The largest numbers of faulty nodes under which a protocol keeps all its promises.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Tolerance {
    /// Byzantine nodes.
    pub byzantine: u32,
    /// Nodes that crash for good or stay cut off; `u32::MAX` for any number.
    pub crashed: u32,
}

impl Tolerance {
    /// What a contract says, for safety and liveness together.
    pub(crate) fn of(contract: &Contract) -> Self {
        let (safety, liveness) = (contract.safety, contract.liveness);
        Self {
            byzantine: safety.byzantine.min(liveness.byzantine),
            crashed: safety.faulty.min(liveness.faulty),
        }
    }

    /// Whether the protocol survives so many faults of its kind: Byzantine nodes where it is made for
    /// them, which are among the faulty ones, else crashed nodes.
    pub(crate) const fn covers(self, faults: u32) -> bool {
        self.crashed >= faults && (self.byzantine == 0 || self.byzantine >= faults)
    }
}

impl fmt::Display for Tolerance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ending = |count: u32| if count == 1 { "" } else { "s" };
        match (self.crashed, self.byzantine) {
            (0, 0) => f.write_str("no faulty node"),
            (u32::MAX, 0) => f.write_str("any number of crashed nodes, no Byzantine node"),
            (u32::MAX, lying) => {
                write!(f, "{lying} Byzantine node{}, any number of crashed ones", ending(lying))
            }
            (crashed, 0) => {
                write!(f, "{crashed} crashed node{}, no Byzantine node", ending(crashed))
            }
            (crashed, lying) if crashed == lying => {
                write!(f, "{lying} faulty node{}, Byzantine or crashed", ending(lying))
            }
            (crashed, lying) => {
                write!(f, "{crashed} faulty node{}, {lying} of them Byzantine", ending(crashed))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_kind_of_fault_is_told_with_its_number() {
        for (crashed, byzantine, told) in [
            (0, 0, "no faulty node"),
            (2, 0, "2 crashed nodes, no Byzantine node"),
            (1, 1, "1 faulty node, Byzantine or crashed"),
            (3, 1, "3 faulty nodes, 1 of them Byzantine"),
            (u32::MAX, 0, "any number of crashed nodes, no Byzantine node"),
        ] {
            assert_eq!(Tolerance { byzantine, crashed }.to_string(), told);
        }
    }
}
