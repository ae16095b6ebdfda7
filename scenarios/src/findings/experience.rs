//! The outcome of some runs as data: what clients or agents experienced, whatever the protocol guarantees.

use records::aggregate::Aggregate;
use records::outage::UNAVAILABLE;
use reports::stats::Observation;
use sim_core::coverage::CoverageMark;
use sim_core::harm::{Count, Figure, Harm};
use sim_core::meaning::Described;
use sim_core::outcome::{Metrics, Outcome};
use sim_core::workload::Rate;

use super::columns::{self, Cell, NEVER_RECOVERS, NO_OUTAGE, UNFINISHED};
use super::estimate::is_cut_off;
use super::evaluate::watch::Watch;
use super::harm::{ABANDONED, Amount, MISSED_VETO, SPLIT_VIEWS, meant, of_settings, sizes};
use super::outage::{Apart, LostQuorum, Waits};
use super::overload::is_overloaded;
use super::samples::observations;
use super::table::{cell, needed};
use crate::base::key;
use crate::base::lists::grouped;
use crate::load::phrase::LONGEST_TAKEOVER;
use crate::load::point::Point;

/// The most harms that are named.
const NAMED: usize = 2;

/// The outcome over some configurations.
#[derive(Clone, Debug, Default)]
pub(crate) struct Experience {
    /// What happened, the worst first.
    pub(crate) harms: Vec<Fact>,
    /// What did not happen, or could not be checked.
    pub(crate) spared: Vec<Fact>,
    /// How long things took.
    pub(crate) figures: Vec<Fact>,
}

/// One statement of an outcome. `point` is the number of a configuration.
#[derive(Clone, Debug)]
pub(crate) enum Fact {
    Harm {
        harm: &'static Harm,
        extent: Extent,
        /// The values for its sentence, where it is worst.
        sizes: Vec<(&'static str, Observation)>,
    },
    /// A harm that is a share, where that is highest.
    Share {
        harm: &'static Harm,
        size: f64,
        point: usize,
        is_one_of_several: bool,
    },
    /// The violation of a property that no harm stands for.
    Violation {
        property: &'static str,
        extent: Extent,
    },
    Unserved {
        why: Unserved,
        point: usize,
    },
    /// A harm occurred in none of the `checked` runs.
    Absent {
        sentence: &'static str,
        checked: u64,
        runs: u64,
        is_guaranteed: bool,
    },
    Unchecked {
        sentence: &'static str,
    },
    /// Another configuration guarantees what this one does not.
    Weaker {
        property: &'static str,
        point: usize,
    },
    /// That of the clients who could reach a quorum.
    Outage {
        outage: Outage,
        /// The lowest and the highest share of the load that failed in it.
        failed: [f64; 2],
        /// The shares of the reads and of the writes, if they differ in the only configuration.
        failed_kinds: Option<[f64; 2]>,
        /// Whether reads may have been answered meanwhile.
        is_of_writes: bool,
        /// Whether a request may wait for its client, as for a program that makes one at a time. It then counts as failed too.
        has_queues: bool,
        /// The clients that were out for much longer, where that is worst.
        apart: Option<(Apart, usize)>,
        /// The milliseconds between two requests, if a whole outage may lie between them.
        long_pause: Option<f64>,
    },
    /// So many operations of real programs failed under faults, of `all`.
    Errors {
        failed: u64,
        all: u64,
    },
    Figure {
        figure: Figure,
        range: Range,
    },
}

/// In which runs something happened.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Extent {
    One { hits: u64, runs: u64, point: usize },
    Several { hits: u64, runs: u64, points: usize, all: usize },
}

/// What keeps clients from their answers.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Unserved {
    CutOff,
    /// `failed` is the share of the load that the missing quorum stops, and `nodes` is the word for its nodes.
    LostQuorum {
        lost: LostQuorum,
        runs: u64,
        failed: f64,
        failed_kinds: Option<[f64; 2]>,
        nodes: &'static str,
    },
    Overloaded {
        rate: Option<Rate>,
        refuses: bool,
    },
    Silent {
        hits: u64,
        runs: u64,
    },
    /// Operations of a real program failed, although there was no fault.
    Failed {
        share: f64,
    },
    /// A closed loop has no share: a client that waits asks nothing more.
    Unanswered {
        share: Option<f64>,
    },
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Outage {
    None,
    /// The median run of every configuration has none.
    Rare {
        longest: Observation,
        hits: u64,
        runs: u64,
    },
    Usual(Range),
    /// It lasted until the run ended.
    Endless {
        point: usize,
    },
}

/// The figures of the table for one metric.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Range {
    /// `None` if some configuration has no value.
    pub(crate) lowest: Option<Observation>,
    pub(crate) highest: Observation,
    pub(crate) worst: Option<Observation>,
}

impl Fact {
    /// Whether a metric or a property counts it.
    pub(crate) fn is_counted_by(&self, name: &str) -> bool {
        match self {
            Self::Harm { harm, .. } | Self::Share { harm, .. } => match harm.count {
                Count::Violations(properties) => properties.contains(&name),
                _ => harm.metric == Some(name),
            },
            Self::Violation { property, .. } => *property == name,
            _ => false,
        }
    }

    /// Whether it is a time that did not end.
    pub(crate) const fn is_unfinished(&self) -> bool {
        matches!(self, Self::Harm { harm: Harm { count: Count::Unfinished(_), .. }, .. })
    }

    /// Whether it is a harm of normal operation.
    pub(crate) const fn is_minor(&self) -> bool {
        matches!(self, Self::Harm { harm: Harm { if_abnormal: Some(_), .. }, .. })
    }
}

/// Some configurations, each with its runs.
#[derive(Clone, Copy)]
pub(crate) struct Runs<'a> {
    pub(crate) points: &'a [Point],
    pub(crate) aggregates: &'a [Aggregate],
}

/// One run, with all the values that its outcome needs.
pub(crate) fn aggregate_of(point: &Point, outcome: &Outcome) -> Aggregate {
    let setup = point.simulation.setup();
    let mut aggregate = Aggregate::new(setup, point.entry.metrics, needed(point));
    aggregate.add(outcome, setup);
    aggregate
}

fn by_value(one: &Observation, other: &Observation) -> std::cmp::Ordering {
    one.value.total_cmp(&other.value)
}

impl Experience {
    pub(crate) fn of_point(point: &Point, aggregate: &Aggregate) -> Self {
        Self::of(std::slice::from_ref(point), std::slice::from_ref(aggregate))
    }

    pub(crate) fn of(points: &[Point], aggregates: &[Aggregate]) -> Self {
        let (runs, mut experience) = (Runs { points, aggregates }, Self::default());
        let all: Vec<usize> = (0..aggregates.len()).collect();
        let problems = grouped(all.iter().map(|&at| (at, points[at].simulation.facts().harms)));
        for (own, harms) in &problems {
            // Beside the measured size of a harm, the absence of its vaguer forms would only confuse.
            let mut spared = usize::MAX;
            for harm in *harms {
                let before = experience.harms.len() + experience.spared.len();
                if !harm.is_fallback || experience.harms.is_empty() {
                    experience.add_harm(runs, own, harm);
                }
                if matches!(harm.count, Count::Sizes(_))
                    && experience.harms.len() + experience.spared.len() > before
                {
                    spared = spared.min(experience.spared.len());
                }
            }
            experience.spared.truncate(spared);
        }
        if experience.harms.is_empty() {
            experience.harms.extend(runs.violation());
        }
        for harm in [&MISSED_VETO, &ABANDONED, &SPLIT_VIEWS] {
            if !harm.is_fallback || experience.harms.is_empty() {
                let mut own = all.clone();
                own.retain(|at| of_settings(&points[*at]) == Some(harm));
                experience.add_harm(runs, &own, harm);
            }
        }
        experience.harms.sort_by_key(Fact::is_minor);
        experience.harms.truncate(NAMED);
        let unserved = |&point: &usize| Some(Fact::Unserved { why: runs.unserved(point)?, point });
        experience.harms.extend(all.iter().find_map(unserved));
        let is_luck = |fact: &Fact| matches!(fact, Fact::Absent { is_guaranteed: false, .. });
        if !experience.spared.iter().any(is_luck) {
            experience.spared.extend(runs.weaker());
        }
        let mut figures = points[0].simulation.facts().figures;
        // What holds for the points of one problem says nothing of the others.
        if problems.len() > 1 {
            experience.spared.clear();
            figures = &[];
        }
        experience.add_figures(runs, &all, figures);
        experience
    }

    fn add_harm(&mut self, runs: Runs<'_>, points: &[usize], harm: &'static Harm) {
        let amount =
            |&at: &usize| Some((at, Amount::of(harm, &runs.points[at], &runs.aggregates[at])?));
        let amounts: Vec<(usize, Amount)> = points.iter().filter_map(amount).collect();
        let worst = amounts.iter().rev().max_by(|one, other| one.1.size.total_cmp(&other.1.size));
        let Some(&(point, Amount { hits, size, .. })) = worst else { return };
        if hits > 0 {
            let hit = amounts.iter().filter(|(_, amount)| amount.hits > 0);
            let mut meanings = hit.map(|(at, _)| meant(harm, &runs.points[*at]));
            let harm = meanings.find(|it| it.if_abnormal.is_none()).unwrap_or(harm);
            self.harms.push(match harm.count {
                Count::Share(_) => {
                    Fact::Share { harm, size, point, is_one_of_several: points.len() > 1 }
                }
                _ => {
                    let of_point = |at: &usize| {
                        sizes(harm, |metric| observations(&runs.aggregates[*at], metric).to_vec())
                    };
                    let all = points.iter().map(of_point).filter(|sizes| !sizes.is_empty());
                    let sizes = all
                        .max_by(|one, other| by_value(&one[0].1, &other[0].1))
                        .unwrap_or_default();
                    Fact::Harm { harm, extent: runs.extent(&amounts), sizes }
                }
            });
            return;
        }
        let checked: u64 = amounts.iter().map(|(_, amount)| amount.checked).sum();
        let is_guaranteed = points.iter().all(|at| {
            let properties = &runs.aggregates[*at].properties;
            harm.properties.iter().filter_map(|name| properties.get(name)).all(|it| it.promised)
        });
        let cut: u64 = points.iter().map(|at| runs.aggregates[*at].cut).sum();
        let runs = points.iter().map(|at| runs.aggregates[*at].runs).sum();
        self.spared.extend(match checked {
            // The sentence would give another cause, such as a lost rumour.
            0 if cut == runs => None,
            0 => harm.unchecked.map(|sentence| Fact::Unchecked { sentence }),
            _ => {
                harm.absent.map(|sentence| Fact::Absent { sentence, checked, runs, is_guaranteed })
            }
        });
    }

    fn add_figures(&mut self, runs: Runs<'_>, all: &[usize], mut figures: &[Figure]) {
        if runs.points.iter().all(|point| point.entry.about.is_service) {
            let has_faults = runs.points.iter().any(|it| !it.simulation.setup().faults.is_empty());
            let apart = runs.apart(all);
            let is_told = self.harms.iter().any(|harm| {
                matches!(harm, Fact::Unserved { why: Unserved::LostQuorum { .. }, .. })
            });
            let has_failed_program = self
                .harms
                .iter()
                .any(|harm| matches!(harm, Fact::Violation { property: "no panic", .. }));
            match runs.outage(all) {
                Some(Outage::Endless { .. }) if is_told => return,
                // The failure has ended the run, so no client could wait for long.
                None | Some(Outage::None) if has_failed_program && apart.is_none() => return,
                Some(Outage::None) if !has_faults && apart.is_none() => {}
                Some(outage) => {
                    let is_quiet = matches!(outage, Outage::None) && apart.is_none();
                    let is_of_writes = runs
                        .points
                        .iter()
                        .any(|it| it.entry.marks.contains(&CoverageMark::LOCAL_READ));
                    self.figures.push(Fact::Outage {
                        outage,
                        failed: runs.failed(all),
                        failed_kinds: Waits::of(&runs.points[0], &runs.aggregates[0])
                            .failed_kinds
                            .filter(|_| all.len() == 1),
                        is_of_writes,
                        has_queues: runs.points.iter().all(|it| it.simulation.programs().is_some()),
                        apart,
                        long_pause: runs.points.iter().find_map(|it| Watch::of(it).long_pause()),
                    });
                    self.figures.extend(runs.errors());
                    if !is_quiet {
                        return;
                    }
                }
                None => {}
            }
            if figures.is_empty() {
                figures = &[
                    (Metrics::LATENCY, "A request took {}"),
                    (Described::BLOCK_INTERVAL.metric.name, "Blocks came every {}"),
                ];
            }
        }
        if runs.points.iter().all(Point::is_lock)
            && runs.points.iter().any(|it| !it.simulation.setup().faults.is_empty())
        {
            let has_takeover = |it: &Aggregate| {
                it.samples.get(LONGEST_TAKEOVER).is_some_and(|all| all.len() as u64 == it.runs)
            };
            figures = match runs.aggregates.iter().all(has_takeover) {
                true => &[(LONGEST_TAKEOVER, "A takeover took {}")],
                false => &[(UNAVAILABLE, "The lock had no running holder for {}")],
            };
        }
        // A vote has two times, of which its table shows one.
        let first = &runs.points[0];
        let is_shown = |it: &&Figure| {
            !first.is_vote()
                || super::columns::declared(first).iter().any(|column| column.metric == it.0)
        };
        for &figure @ (metric, _) in figures.iter().filter(is_shown) {
            // The configurations without a value may be the worst ones. Beside a harm, a time that did not end would
            // only be the length of the run.
            if let Some(range @ Range { lowest: Some(lowest), .. }) = runs.range(all, metric)
                && (self.harms.is_empty() || !lowest.censored)
                && !self.harms.iter().any(|harm| harm.is_counted_by(metric))
            {
                self.figures.push(Fact::Figure { figure, range });
            }
        }
    }
}

impl Runs<'_> {
    fn extent(self, amounts: &[(usize, Amount)]) -> Extent {
        let hit: Vec<&(usize, Amount)> = amounts.iter().filter(|(_, it)| it.hits > 0).collect();
        let hits = hit.iter().map(|(_, amount)| amount.hits).sum();
        if let [&(point, _)] = hit[..] {
            return Extent::One { hits, runs: self.aggregates[point].runs, point };
        }
        let runs = self.aggregates.iter().map(|aggregate| aggregate.runs).sum();
        Extent::Several { hits, runs, points: hit.len(), all: self.aggregates.len() }
    }

    /// The first violated property. A problem with harms leaves the guarantees that clients do not notice to the verdict.
    fn violation(self) -> Option<Fact> {
        let (&property, _) =
            self.points.iter().zip(self.aggregates).find_map(|(point, runs)| {
                let has_harms = !point.simulation.facts().harms.is_empty();
                runs.properties.iter().find(|(_, it)| it.broken > 0 && !(has_harms && it.promised))
            })?;
        let amount = |(at, runs)| Some((at, Amount::of_properties(&[property], runs)?));
        let amounts: Vec<_> = self.aggregates.iter().enumerate().filter_map(amount).collect();
        Some(Fact::Violation { property, extent: self.extent(&amounts) })
    }

    /// The first property that one configuration guarantees and another does not, which the figures do not show.
    fn weaker(self) -> Option<Fact> {
        let all = super::judged::properties(self.aggregates);
        let is_promised = |name: &str| all.iter().any(|(known, it)| *known == name && it.promised);
        self.aggregates.iter().enumerate().find_map(|(point, runs)| {
            let mut own = runs.properties.iter();
            let (property, _) = own.find(|(name, it)| !it.promised && is_promised(name))?;
            Some(Fact::Weaker { property, point })
        })
    }

    fn unserved(self, at: usize) -> Option<Unserved> {
        let (point, aggregate) = (&self.points[at], &self.aggregates[at]);
        let (requests, workload) = (aggregate.requests, point.simulation.workload());
        let waits = Waits::of(point, aggregate);
        if let Some(lost) = waits.lost_quorum {
            let nodes = lost.members(point);
            return Some(Unserved::LostQuorum {
                lost,
                runs: aggregate.runs,
                failed: waits.failed,
                failed_kinds: waits.failed_kinds,
                nodes,
            });
        }
        if is_cut_off(point, aggregate) {
            return Some(Unserved::CutOff);
        }
        if is_overloaded(point, aggregate) {
            // A rate that is varied stands in the label.
            let rate = workload.rate.filter(|_| point.param(key::RATE.path).is_none());
            return Some(Unserved::Overloaded {
                rate,
                refuses: crate::runs::backlog::are_many(requests.refused, requests.answered),
            });
        }
        // Other problems have harms of their own, and need not answer at a node that is faulty.
        if !point.entry.about.is_service && !point.simulation.facts().harms.is_empty() {
            return None;
        }
        if requests.silent_runs > 0 && point.entry.about.is_service {
            return Some(Unserved::Silent { hits: requests.silent_runs, runs: aggregate.runs });
        }
        let failed = requests.refused as f64 / requests.answered.max(1) as f64;
        let is_calm = point.simulation.setup().faults.is_empty();
        if point.simulation.programs().is_some() && is_calm && failed > 0.01 {
            return Some(Unserved::Failed { share: failed });
        }
        let share =
            requests.unanswered as f64 / (requests.answered + requests.unanswered).max(1) as f64;
        // The sentence of a partial outage says which share failed, and for how long.
        if waits.failed < 1.0 {
            return None;
        }
        let is_open_loop = workload.rate.is_some() || !workload.operations.is_empty();
        (share > 0.01).then_some(Unserved::Unanswered { share: is_open_loop.then_some(share) })
    }

    /// An outage does not show failures that alternate with successes.
    fn errors(self) -> Option<Fact> {
        let (mut failed, mut all) = (0, 0);
        for Aggregate { requests, .. } in self.aggregates {
            failed += requests.refused + requests.unanswered;
            all += requests.answered + requests.unanswered;
        }
        let has_programs = self.points.iter().all(|point| point.simulation.programs().is_some());
        (has_programs && failed > 0).then_some(Fact::Errors { failed, all })
    }

    /// The outage of some configurations; `None` if it was not measured.
    pub(crate) fn outage(self, points: &[usize]) -> Option<Outage> {
        let (mut outages, mut is_measured) = (Vec::new(), true);
        for &at in points {
            let (point, aggregate) = (&self.points[at], &self.aggregates[at]);
            match self.cell(at, UNAVAILABLE) {
                cell if cell == NEVER_RECOVERS || cell == UNFINISHED => {
                    return Some(Outage::Endless { point: at });
                }
                Cell::Value { .. } => {
                    let ordinary = Waits::of(point, aggregate).ordinary;
                    let waits = aggregate.samples.get(UNAVAILABLE).into_iter().flatten();
                    outages.extend(waits.filter(|wait| wait.value > ordinary).copied());
                }
                cell => is_measured &= cell == NO_OUTAGE,
            }
        }
        if let Some(range) = self.range(points, UNAVAILABLE).filter(|it| it.highest.value > 0.0) {
            return Some(Outage::Usual(Range {
                lowest: range.lowest.filter(|it| it.value > 0.0),
                ..range
            }));
        }
        let (hits, runs) =
            (outages.len() as u64, points.iter().map(|at| self.aggregates[*at].runs).sum());
        let rare = outages.into_iter().max_by(by_value).map(|longest| Outage::Rare {
            longest,
            hits,
            runs,
        });
        is_measured.then_some(rare.unwrap_or(Outage::None))
    }

    /// The clients with the longest outage of their own in these configurations, and where that is.
    pub(crate) fn apart(self, points: &[usize]) -> Option<(Apart, usize)> {
        let of_point =
            |&at: &usize| Some((Waits::of(&self.points[at], &self.aggregates[at]).apart?, at));
        points
            .iter()
            .filter_map(of_point)
            .max_by(|one, other| by_value(&one.0.outage, &other.0.outage))
    }

    /// The lowest and the highest share that failed, over the configurations with an outage.
    fn failed(self, points: &[usize]) -> [f64; 2] {
        let out = points.iter().filter(|at| self.cell(**at, UNAVAILABLE) != NO_OUTAGE);
        let mut shares: Vec<f64> =
            out.map(|at| Waits::of(&self.points[*at], &self.aggregates[*at]).failed).collect();
        shares.sort_by(f64::total_cmp);
        [shares.first(), shares.last()].map(|share| share.copied().unwrap_or(1.0))
    }

    fn cell(self, at: usize, metric: &'static str) -> Cell {
        let declared = columns::declared(&self.points[at]);
        let mut column = columns::merged([metric].into_iter(), &declared)[0];
        // The table has the worst run of only some times, and a sentence must not have other figures than the table.
        column.has_worst &= declared.iter().any(|it| it.metric == metric);
        cell(&column, &self.points[at], &self.aggregates[at], false)
    }

    fn range(self, points: &[usize], metric: &'static str) -> Option<Range> {
        let (mut middles, mut worsts) = (Vec::new(), Vec::new());
        for &at in points {
            if let Cell::Value { middle, worst } = self.cell(at, metric) {
                middles.push(middle);
                // That a run never recovers has a sentence of its own.
                worsts.extend(worst.filter(|it| it.value.is_finite()));
            }
        }
        middles.sort_by(by_value);
        Some(Range {
            highest: *middles.last()?,
            lowest: (middles.len() == points.len()).then(|| middles[0]),
            worst: worsts.into_iter().max_by(by_value),
        })
    }
}
