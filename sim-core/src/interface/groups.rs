//! The groups of keys of `[workload]` that the kernel acts on, but that only some problems have.

use super::benchmark::Benchmark;
use super::call_failures::CallFailures;
use super::giving_up::GivingUp;
use super::model_calls::ModelCalls;
use super::placement::Placement;
use super::providers::Providers;
use crate::values::section::Part;

/// A field of [`Groups`], as a [problem](crate::problem::Problem::GROUPS) names it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Group {
    /// [`Benchmark`].
    Benchmark,
    /// [`ModelCalls`].
    Calls,
    /// [`CallFailures`].
    Failures,
    /// [`Providers`].
    Providers,
    /// [`GivingUp`].
    GivingUp,
}

/// The settings of all groups. Those that a problem lacks keep their defaults, which have no effect.
#[derive(Clone, Default, Debug)]
pub struct Groups {
    /// The sizes of requests, and the resources that they use.
    pub benchmark: Benchmark,
    /// The calls that agents make to their models.
    pub calls: ModelCalls,
    /// How those fail.
    pub failures: CallFailures,
    /// The limits and outages of those who answer them.
    pub providers: Providers,
    /// When clients fail a request.
    pub giving_up: GivingUp,
    /// Where clients stand in a partition. Every problem has this.
    pub placement: Placement,
}

impl Groups {
    /// The parts of `[workload]` for a problem with these groups.
    pub(crate) fn parts(&mut self, named: &[Group]) -> Vec<&mut dyn Part> {
        let optional: [(Group, &mut dyn Part); 5] = [
            (Group::Calls, &mut self.calls),
            (Group::Benchmark, &mut self.benchmark),
            (Group::GivingUp, &mut self.giving_up),
            (Group::Failures, &mut self.failures),
            (Group::Providers, &mut self.providers),
        ];
        let mut parts: Vec<&mut dyn Part> = vec![&mut self.placement];
        for (group, part) in optional {
            if named.contains(&group) {
                parts.push(part);
            }
        }
        parts
    }
}
