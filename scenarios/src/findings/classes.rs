//! Safety and liveness over some runs, each with its own verdict.

use records::aggregate::{Aggregate, Tested};
use sim_core::durability::NO_LOST_WRITE;
use sim_core::outcome::Verdict;

use super::judged::properties;

/// What runs show of one class of properties.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Standing {
    /// No such property is guaranteed.
    NotGuaranteed,
    Pass,
    /// So many runs violated it.
    Fail(u64),
    /// A property was checked in only so many runs, fewer than half.
    Undecided(&'static str, u64),
}

/// The verdict of each class, and what it rests on.
#[derive(Clone, Debug)]
pub(crate) struct Classes {
    pub(crate) safety: Standing,
    pub(crate) liveness: Standing,
    pub(crate) runs: u64,
    /// The guaranteed properties that some run checked.
    pub(crate) checked: Vec<&'static str>,
    /// The runs outside the fault model, and all runs; where some failed, both among those.
    pub(crate) outside: (u64, u64),
}

impl Classes {
    pub(crate) fn of(aggregates: &[Aggregate]) -> Self {
        let sum = |of: &dyn Fn(&Aggregate) -> u64| aggregates.iter().map(of).sum::<u64>();
        let [violated, stalled] =
            [Verdict::Unsafe, Verdict::Stalled].map(|verdict| sum(&|it| it.count(verdict)));
        let mut guaranteed = properties(aggregates);
        guaranteed.retain(|(_, tested)| tested.promised);
        let of_class = |is_liveness: bool| {
            guaranteed.iter().filter(move |(_, it)| it.is_liveness == is_liveness)
        };
        let checked = |tested: &Tested| tested.kept + tested.broken;
        let standing = |(name, tested): &(&'static str, Tested)| {
            if checked(tested) < tested.not_judged {
                Standing::Undecided(name, checked(tested))
            } else {
                Standing::Pass
            }
        };
        // Some safety properties have nothing to check in most runs, such as those of keys that expire.
        let most_checked = of_class(false).max_by_key(|(_, tested)| checked(tested));
        // A service that never answers again may have lost all its data.
        let unread = of_class(false)
            .find(|(name, tested)| stalled > 0 && *name == NO_LOST_WRITE && checked(tested) == 0);
        let safety = unread.or(most_checked).map(standing);
        let liveness = of_class(true)
            .map(standing)
            .reduce(|one, next| if one == Standing::Pass { next } else { one });
        // An unsafe run may have stalled too.
        let stalled = of_class(true).map(|(_, tested)| tested.broken).fold(stalled, u64::max);
        let or_failed = |standing: Option<Standing>, failed: u64| match failed {
            0 => standing.unwrap_or(Standing::NotGuaranteed),
            failed => Standing::Fail(failed),
        };
        let (runs, failed) =
            (sum(&|it| it.runs), sum(&|it| it.count(Verdict::Unsafe) + it.count(Verdict::Stalled)));
        Self {
            safety: or_failed(safety, violated),
            liveness: or_failed(liveness, stalled),
            runs,
            checked: guaranteed
                .iter()
                .filter(|(_, tested)| checked(tested) > 0)
                .map(|(name, _)| *name)
                .collect(),
            outside: match failed {
                0 => (sum(&|it| it.exceeded), runs),
                failed => (failed - sum(&|it| it.broken_within.iter().sum()), failed),
            },
        }
    }
}
