//! The plan of a sweep: the points of its scenarios, each with all seeds.
//!
//! Runs are numbered seed-major, so that more seeds renumber nothing.

use std::collections::BTreeSet;
use std::ops::Range;

use sim_core::fault::FaultKind;
use sim_core::outcome::Metric;
use sim_core::places::place_metrics;

use crate::base::error::Error;
use crate::base::pool::all;
use crate::base::seeds::{MOST_RUNS, Seeds};
use crate::load::column::{Parameter, point_cells};
use crate::load::point::Point;
use crate::load::scenario::Scenario;
use crate::runs::verify::Verify;

/// All that a sweep is going to do.
pub struct Plan {
    /// The scenarios; their points are in [`Plan::points`].
    pub scenarios: Vec<Scenario>,
    /// The points of each scenario.
    pub ranges: Vec<Range<usize>>,
    /// The points of all scenarios.
    pub points: Vec<Point>,
    /// The seeds.
    pub seeds: Seeds,
    /// What differs between the points by plan.
    pub parameters: Vec<Parameter>,
    /// The kinds of fault in any of the schedules.
    pub kinds: Vec<FaultKind>,
    /// The measurements that any of the problems takes beside those of every run.
    pub gauges: Vec<&'static Metric>,
    /// The marks of any of the protocols, by name.
    pub marks: Vec<&'static str>,
    /// The cells that all rows of a point share.
    pub cells: Vec<Vec<String>>,
    /// Which runs are made twice.
    pub verify: Verify,
}

/// Some neighbouring scenarios of a plan, seen as if they were a plan of their own: their points are numbered from 0.
#[derive(Clone, Copy)]
pub(crate) struct Section<'a> {
    pub(crate) scenarios: &'a [Scenario],
    pub(crate) points: &'a [Point],
    pub(crate) seeds: &'a Seeds,
    /// By the numbers that the points have in the whole plan.
    ranges: &'a [Range<usize>],
}

impl Section<'_> {
    /// The points of one of its scenarios.
    pub(crate) fn range(self, scenario: usize) -> Range<usize> {
        let (first, own) = (self.ranges[0].start, &self.ranges[scenario]);
        own.start - first..own.end - first
    }

    pub(crate) const fn runs(self) -> u64 {
        self.seeds.len() * self.points.len() as u64
    }

    /// The points of each curve, from the lowest load to the peak.
    #[cfg(feature = "command-line")]
    pub(crate) fn curves(self) -> Vec<Range<usize>> {
        let (mut ranges, mut start) = (Vec::new(), 0);
        for points in self.points.chunk_by(|one, next| one.derived.curve == next.derived.curve) {
            if points[0].derived.curve.is_some()
                && points[0].param(crate::load::curve::RATE).is_some()
            {
                ranges.push(start..start + points.len());
            }
            start += points.len();
        }
        ranges
    }
}

impl Plan {
    /// The scenarios, each with its points again.
    pub(crate) fn into_scenarios(self) -> Vec<Scenario> {
        let Self { mut scenarios, ranges, mut points, .. } = self;
        for (scenario, range) in scenarios.iter_mut().zip(ranges).rev() {
            scenario.points = points.split_off(range.start);
        }
        scenarios
    }

    /// All of it, as a section.
    pub(crate) fn whole(&self) -> Section<'_> {
        self.section(0..self.scenarios.len())
    }

    /// The section with these scenarios.
    pub(crate) fn section(&self, scenarios: Range<usize>) -> Section<'_> {
        let ranges = &self.ranges[scenarios.clone()];
        let points = ranges[0].start..ranges[ranges.len() - 1].end;
        Section {
            scenarios: &self.scenarios[scenarios],
            points: &self.points[points],
            seeds: &self.seeds,
            ranges,
        }
    }

    /// The points of each curve, from the lowest load to the peak.
    #[cfg(feature = "command-line")]
    pub(crate) fn curves(&self) -> Vec<Range<usize>> {
        self.whole().curves()
    }

    /// The plan of these scenarios, under the seeds given or those that they agree on.
    ///
    /// # Errors
    /// When they do not agree, when there is nothing to run, or far too much.
    pub fn new(mut scenarios: Vec<Scenario>, seeds: Option<Seeds>) -> Result<Self, Error> {
        let Some(first) = scenarios.first() else {
            return Err(Error::usage("no scenario was named", "synod list scenarios"));
        };
        let agreed = first.seeds.clone();
        if let (None, Some(other)) = (&seeds, scenarios.iter().find(|other| other.seeds != agreed))
        {
            let message = format!(
                "these are separate scenarios, and {} has seeds {agreed}, but {} has seeds {}; a sweep needs \
                 one set of seeds",
                first.name, other.name, other.seeds
            );
            return Err(Error::usage(
                message,
                "add --seeds 0..1000 to run both; or write a fault of the first as a word, such as crash=leader",
            ));
        }
        for (index, scenario) in scenarios.iter().enumerate() {
            if scenarios[..index].iter().any(|other| other.name == scenario.name) {
                let message = format!("two scenarios are called `{}`", scenario.name);
                let next = "sweep each by itself, or give each its own `name`";
                return Err(Error::usage(message, next));
            }
        }
        let seeds = seeds.unwrap_or(agreed);
        let (mut points, mut ranges) = (Vec::new(), Vec::new());
        for scenario in &mut scenarios {
            let start = points.len();
            points.append(&mut scenario.points);
            ranges.push(start..points.len());
        }
        let questions = points
            .iter()
            .filter_map(|point| Some(point.answers.as_ref()?.table().questions.len() as u64));
        if let Some(count) = questions.min()
            && (0..seeds.len()).any(|at| seeds.get(at) >= count)
        {
            let message = format!(
                "each seed is one of {count} recorded questions, so the seeds {seeds} would repeat some"
            );
            return Err(Error::usage(message, format!("use --seeds 0..{count}")));
        }
        crate::load::identity::tell_apart(&mut points);
        let parameters = Parameter::of(&points);
        let cells = all(0..points.len(), |at| point_cells(&points[at], &parameters));
        let faults = points.iter().flat_map(|point| &point.simulation.setup().faults);
        let kinds: BTreeSet<FaultKind> = faults.map(|spec| spec.fault.kind()).collect();
        let kinds = kinds.into_iter().collect();
        let gauges = gauges(&points);
        let marks: BTreeSet<&str> =
            points.iter().flat_map(|point| point.entry.marks).map(|mark| mark.name).collect();
        let marks = marks.into_iter().collect();
        let plan = Self {
            scenarios,
            ranges,
            points,
            seeds,
            parameters,
            kinds,
            gauges,
            marks,
            cells,
            verify: Verify::default(),
        };
        if plan.seeds.is_empty() {
            let message = format!("the range of seeds {} is empty", plan.seeds);
            return Err(Error::nothing(message, "add --seeds 0..100"));
        }
        match plan.seeds.len().checked_mul(plan.points.len() as u64) {
            Some(runs) if runs <= MOST_RUNS => Ok(plan),
            _ => Err(Error::usage(
                format!(
                    "{} points × {} seeds exceed the maximum of {MOST_RUNS} runs",
                    plan.points.len(),
                    plan.seeds.len()
                ),
                "give fewer --seeds",
            )),
        }
    }

    /// How many runs there are.
    pub const fn runs(&self) -> u64 {
        self.seeds.len() * self.points.len() as u64
    }

    /// The point and the seed of a run.
    pub fn locate(&self, run: u64) -> (usize, u64) {
        let points = self.points.len() as u64;
        ((run % points) as usize, self.seeds.get(run / points))
    }

    /// The cells of the parameters of a point, in their order.
    pub(crate) fn parameter_cells(&self, point: usize) -> &[String] {
        // Protocol and scenario stand before them; see `point_cells`.
        &self.cells[point][2..2 + self.parameters.len()]
    }

    /// The scenario of a point.
    pub(crate) fn scenario_of(&self, point: usize) -> &Scenario {
        let index = self.ranges.iter().position(|range| range.contains(&point));
        &self.scenarios[index.expect("every point belongs to a scenario")]
    }
}

/// The measurements of the problems of these points, and of the clients in each region, each once.
fn gauges(points: &[Point]) -> Vec<&'static Metric> {
    let mut gauges: Vec<&'static Metric> = Vec::new();
    let own = points.iter().flat_map(|point| point.entry.metrics);
    let of_places = points.iter().flat_map(|point| place_metrics(point.simulation.setup()));
    for metric in own.chain(of_places) {
        if gauges.iter().all(|known| known.name != metric.name) {
            gauges.push(metric);
        }
    }
    gauges
}

/// The point with this id in `runs.csv`.
#[cfg(feature = "command-line")]
pub(crate) fn point_of_id<'a>(plan: &'a Plan, id: &str) -> Option<&'a Point> {
    plan.points.get(id.strip_prefix('p')?.parse::<usize>().ok()?)
}

/// The label of a swept setting, given the id of a point and a column of `runs.csv`.
#[cfg(feature = "command-line")]
pub(crate) fn setting_of_column(plan: &Plan, id: &str, column: &str) -> Option<String> {
    let point = point_of_id(plan, id)?;
    let parameter = plan.parameters.iter().find(|parameter| parameter.column == column)?;
    crate::load::label::setting(point, &parameter.path)
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::load::scenario::of_text;

    /// Three nodes vote, at two points.
    pub(crate) fn plan(seeds: Seeds) -> Plan {
        let text = "horizon = \"2s\"\n[protocol]\nkind = \"voting\"\nnodes = 3\n[sweep]\n\
                    over.\"network.loss\" = [\"0%\", \"20%\"]\n";
        let scenario = of_text("vote.toml", text).expect("a scenario");
        Plan::new(vec![scenario], Some(seeds)).expect("a plan")
    }

    #[test]
    fn runs_are_numbered_seed_major_so_that_more_seeds_renumber_nothing() {
        let short = plan(Seeds::Range(5, 10));
        assert_eq!([0, 1, 2].map(|run| short.locate(run)), [(0, 5), (1, 5), (0, 6)]);
        let long = plan(Seeds::Range(5, 50));
        assert!((0..short.runs()).all(|run| short.locate(run) == long.locate(run)));
    }
}
