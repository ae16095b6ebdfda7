//! What the runs of a study showed.

use super::Study;
use super::run::Runs;
use crate::findings::sweep::Findings;

pub(crate) struct Results<'a> {
    /// Those of each scenario, as a sweep of it alone would have them.
    pub(crate) findings: Vec<Findings<'a>>,
}

impl Study {
    pub(crate) fn judge<'a>(&'a self, runs: &'a Runs) -> Results<'a> {
        let mut findings = Vec::new();
        for (index, range) in self.plan.ranges.iter().enumerate() {
            let section = self.plan.section(index..index + 1);
            findings.push(Findings::of(section, &runs.aggregates[range.clone()]));
        }
        Results { findings }
    }
}
