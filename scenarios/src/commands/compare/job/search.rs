//! The search for the designs that are right most often for their cost.
//!
//! Designs are chosen on one half of the questions and scored on the other, since among thousands some are merely lucky.

use std::collections::{BTreeMap, BTreeSet};

use protocols::problem::decision::AnswerPatterns;
use sim_core::id::NodeId;
use sim_core::providers::Providers;

use super::design::Design;
use super::lineup::Lineup;
use super::questions::{Fault, Questions, Score, cost_of_call};

/// Up to so many agents, all designs are tried. A larger team improves the best ones, one change at a time.
const EXHAUSTIVE: usize = 6;

/// The most groups and agents of a design, and the most designs that are tried.
const MOST_GROUPS: usize = 3;
const MOST_MEMBERS: usize = 9;
const MOST_DESIGNS: usize = 20_000;

/// The questions that are drawn for each half: for a small team, whose answers have few patterns, and for a large one.
const DRAWN: [usize; 2] = [20_000, 5_000];

/// A dearer design must be right so much more often. Less would be chance, or not worth an explanation.
const LEAST_GAIN: f64 = 0.0025;

/// The share of right decisions with which a design survives a fault, if it has this one without. It must keep half, and
/// stay better than a guess.
pub(super) fn least_right(lineup: &Lineup, usual: f64) -> f64 {
    let guess = 1.0 / lineup.options as f64;
    if lineup.has_truth() { guess.max(usual / 2.0) } else { usual / 2.0 }
}

/// What a design survives, each including the one before.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Survives {
    Nothing,
    /// The loss of any one agent.
    Crash,
    /// The outage of any one provider, if the team names any.
    Outage,
    Liar,
}

const LEVELS: [Survives; 4] =
    [Survives::Nothing, Survives::Crash, Survives::Outage, Survives::Liar];

/// A design on a frontier, with its score on the questions that had no part in its choice.
#[derive(Clone)]
pub(super) struct ScoredDesign {
    pub(super) design: Design,
    pub(super) score: Score,
    pub(super) survives: Survives,
    /// The agents whose loss and whose lies cost it the most right decisions.
    weakest: [NodeId; 2],
}

impl ScoredDesign {
    /// The agents that lie or are lost in its runs: the one that matters most, and one whose fault makes it ask the most.
    pub(super) fn victims(&self, lie: bool) -> Vec<NodeId> {
        let (weakest, first) = (self.weakest[usize::from(lie)], &self.design.groups[0]);
        let of_first = (!first.contains(&weakest.index())).then(|| NodeId(first[0] as u32));
        [weakest].into_iter().chain(of_first).collect()
    }
}

pub(super) struct Frontier {
    /// The best designs for their cost, also among those that survive each kind of fault. The cheapest comes first.
    pub(super) all: Vec<ScoredDesign>,
    /// Those of them that get a row.
    pub(super) picks: Vec<ScoredDesign>,
    /// By agent: the weight of its answer in a weighted design.
    pub(super) weights: Vec<u32>,
    pub(super) tried: usize,
    pub(super) is_exhaustive: bool,
    /// The questions on which designs are chosen and scored.
    pub(super) questions: [usize; 2],
}

struct Search<'a> {
    lineup: &'a Lineup,
    questions: Questions,
    weights: Vec<u32>,
    providers: Providers,
    scores: BTreeMap<Design, Score>,
    /// What the designs survive, as far as that was needed.
    survival: BTreeMap<Design, Survives>,
    /// The designs that were tried, with the first agent of its kind in the place of each.
    shapes: BTreeSet<Design>,
}

/// `None` if the team has no accuracy by which designs could be chosen.
pub(super) fn frontier(lineup: &Lineup) -> Option<Frontier> {
    let pool = pool(lineup);
    let is_exhaustive = lineup.team.agents.len() <= EXHAUSTIVE;
    let drawn = DRAWN[usize::from(!is_exhaustive)];
    let [choosing, scoring] = match &lineup.halves {
        _ if !lineup.can_be_searched() => return None,
        Some(halves) => halves.clone(),
        None => [0, drawn].map(|first| Vec::from_iter(first..first + drawn)),
    };

    let mut search = Search {
        lineup,
        questions: Questions::of(lineup, &pool, &choosing),
        weights: weights(lineup),
        providers: lineup.point.providers(),
        scores: BTreeMap::new(),
        survival: BTreeMap::new(),
        shapes: BTreeSet::new(),
    };
    let fronts = if is_exhaustive { search.exhaust(&pool) } else { search.climb(&pool) };

    let held_out = Questions::of(lineup, &pool, &scoring);
    let mut report = |design: &Design| ScoredDesign {
        design: design.clone(),
        score: held_out.score(design, &search.weights, &Fault::None),
        survives: search.survives(design),
        weakest: weakest(design, &held_out, &search.weights),
    };
    let mut all =
        Vec::from_iter(BTreeSet::from_iter(fronts.iter().flatten()).into_iter().map(&mut report));
    all.sort_by(|one, other| one.score.cost.total_cmp(&other.score.cost));

    let picks = search.picks(&fronts);
    Some(Frontier {
        picks: all.iter().filter(|it| picks.contains(&it.design)).cloned().collect(),
        all,
        tried: search.scores.len(),
        weights: search.weights,
        is_exhaustive,
        questions: [choosing.len(), scoring.len()],
    })
}

fn accuracy(lineup: &Lineup, agent: usize) -> f64 {
    lineup.team.agents[agent].competence.map_or(0.0, |it| it.as_f64())
}

/// The agents of which designs are built, from the best. Of a large team, those that few others beat in both accuracy and
/// cost, and the best of each provider.
fn pool(lineup: &Lineup) -> Vec<usize> {
    let mut pool = Vec::from_iter(lineup.team.by_rank().into_iter().map(NodeId::index));
    let cost = |agent: usize| {
        let Some(table) = lineup.team.answers.as_ref().map(|it| it.table()) else {
            return cost_of_call(lineup, agent, None);
        };
        let calls = (0..table.questions.len())
            .map(|it| table.call(it, lineup.point.derived.seats.agents[agent]));
        calls.map(|call| cost_of_call(lineup, agent, Some((table, call)))).sum()
    };
    let costs = Vec::from_iter(pool.iter().map(|agent| cost(*agent)));

    let mut places = Vec::from_iter(0..pool.len());
    places.sort_by_cached_key(|&place| {
        let provider = |place: usize| &lineup.team.agents[pool[place]].provider;
        let leads_provider = (0..place).all(|better| provider(better) != provider(place));
        let beaten_by = costs[..place].iter().filter(|cost| **cost <= costs[place]).count();
        // Reversed bits spread the choice among equals evenly over the ranks.
        (!leads_provider, beaten_by, place.reverse_bits())
    });
    let kept = Vec::from_iter(
        places.into_iter().take(AnswerPatterns::MOST_AGENTS).map(|place| pool[place]),
    );
    pool.retain(|agent| kept.contains(agent));
    pool
}

/// The logarithm of an agent's odds, which is its best weight if agents err independently (Nitzan and Paroush, 1982).
fn weights(lineup: &Lineup) -> Vec<u32> {
    let wrong_options = lineup.options.saturating_sub(1).max(1) as f64;
    let weight = |agent: usize| {
        let right = accuracy(lineup, agent).clamp(0.01, 0.99);
        (10.0 * libm::log(wrong_options * right / (1.0 - right))).round().max(1.0) as u32
    };
    (0..lineup.team.agents.len()).map(weight).collect()
}

/// The frontier of each of the `LEVELS`.
type Fronts = [Vec<Design>; LEVELS.len()];

impl Search<'_> {
    fn exhaust(&mut self, pool: &[usize]) -> Fronts {
        let mut all = vec![vec![Vec::new(); MOST_GROUPS]];
        for agent in pool {
            let mut next = Vec::new();
            for groups in all {
                for place in 0..MOST_GROUPS {
                    let mut with = groups.clone();
                    with[place].push(*agent);
                    next.push(with);
                }
                next.push(groups);
            }
            all = next;
        }
        self.try_all(all);
        self.fronts()
    }

    fn climb(&mut self, pool: &[usize]) -> Fronts {
        let mut expanded = BTreeSet::new();
        let mut next = Vec::from_iter(pool.iter().map(|agent| vec![vec![*agent]]));
        loop {
            self.try_all(next);
            let fronts = self.fronts();
            let new = fronts.iter().flatten().filter(|design| expanded.insert((*design).clone()));
            next = new.flat_map(|design| neighbours(design, pool)).collect();
            if next.is_empty() || self.scores.len() >= MOST_DESIGNS {
                return fronts;
            }
        }
    }

    /// Scores the designs with these groups, with and without weights, unless one like them was scored.
    fn try_all(&mut self, all: Vec<Vec<Vec<usize>>>) {
        let kinds = self.lineup.equals();
        let mut new = Vec::new();
        for groups in all {
            let design = Design::new(groups, false);
            if design.groups.is_empty() || !self.fits_limits(&design) {
                continue;
            }
            let shape =
                design.groups.iter().map(|group| group.iter().map(|it| kinds[*it]).collect());
            if self.shapes.insert(Design::new(shape.collect(), false)) {
                let weights = BTreeSet::from_iter(design.agents().map(|it| self.weights[it]));
                let can_differ =
                    weights.len() > 1 && design.agents().count() > 2 && design.groups[0].len() > 1;
                new.extend(can_differ.then(|| Design { is_weighted: true, ..design.clone() }));
                new.push(design);
            }
        }

        for design in new {
            let score = self.questions.score(&design, &self.weights, &Fault::None);
            self.scores.insert(design, score);
        }
    }

    /// Whether the providers admit all its calls at once. What refusals do to a design, only runs can show.
    fn fits_limits(&self, design: &Design) -> bool {
        let agents = &self.lineup.team.agents;
        design.agents().all(|agent| {
            let fellows =
                design.agents().filter(|it| agents[*it].provider == agents[agent].provider);
            let used =
                [fellows.clone().count() as u64, fellows.filter_map(|it| agents[it].tokens).sum()];
            let mut limits = self.providers.limits_of(agent).into_iter().zip(used);
            limits.all(|(limit, used)| limit.is_none_or(|it| used <= it.burst()))
        })
    }

    fn fronts(&mut self) -> Fronts {
        let mut all =
            Vec::from_iter(self.scores.iter().map(|(design, score)| (design.clone(), *score)));
        all.sort_by(|(one, own), (other, its)| {
            own.cost.total_cmp(&its.cost).then_with(|| one.complexity().cmp(&other.complexity()))
        });

        LEVELS.map(|level| {
            let mut front: Vec<&(Design, Score)> = Vec::new();
            for next in &all {
                let best = front.last().map_or(0.0, |(_, score)| score.right);
                if next.1.right >= best + LEAST_GAIN
                    && (level == Survives::Nothing || self.survives(&next.0) >= level)
                {
                    // A design that costs hardly less than a better one is no choice.
                    front.retain(|(_, score)| score.cost < 0.995 * next.1.cost);
                    front.push(next);
                }
            }
            front.into_iter().map(|(design, _)| design.clone()).collect()
        })
    }

    fn survives(&mut self, design: &Design) -> Survives {
        if let Some(known) = self.survival.get(design) {
            return *known;
        }
        let least = least_right(self.lineup, self.scores[design].right);
        let holds =
            |fault: Fault| self.questions.score(design, &self.weights, &fault).right >= least;
        let agents = &self.lineup.team.agents;
        let with = |provider: &str| {
            design.agents().filter(|it| agents[*it].provider.as_deref() == Some(provider)).collect()
        };

        // With one provider no design survives its outage, which must not hide what else they survive.
        let providers = self.lineup.team.providers();
        let level = if !design.agents().all(|agent| holds(Fault::Lost(vec![agent]))) {
            Survives::Nothing
        } else if providers.len() > 1 && !providers.iter().all(|it| holds(Fault::Lost(with(it)))) {
            Survives::Crash
        } else if !design.agents().all(|agent| holds(Fault::Liar(agent))) {
            Survives::Outage
        } else {
            Survives::Liar
        };
        self.survival.insert(design.clone(), level);
        level
    }

    /// The cheapest design that survives losses. Of those that survive the most: the cheapest, the most accurate, and the
    /// one that lies furthest above the line between these two.
    fn picks(&self, fronts: &Fronts) -> Vec<Design> {
        let Some(safest) = fronts.iter().rfind(|front| !front.is_empty()) else {
            return Vec::new();
        };
        let [first, last] = [&safest[0], &safest[safest.len() - 1]];
        let [cheap, dear] = [first, last].map(|design| self.scores[design]);
        let height = |design: &&Design| {
            let Score { right, cost } = self.scores[*design];
            (right - cheap.right) * (dear.cost - cheap.cost)
                - (cost - cheap.cost) * (dear.right - cheap.right)
        };
        let knee = safest.iter().max_by(|one, other| height(one).total_cmp(&height(other)));

        let lossless =
            fronts[Survives::Outage as usize].first().or(fronts[Survives::Crash as usize].first());
        [Some(first), Some(last), knee, lossless].into_iter().flatten().cloned().collect()
    }
}

/// The agents whose loss and whose lies cost a design the most of these questions.
fn weakest(design: &Design, questions: &Questions, weights: &[u32]) -> [NodeId; 2] {
    let faults: [fn(usize) -> Fault; 2] = [|agent| Fault::Lost(vec![agent]), Fault::Liar];
    faults.map(|fault| {
        let right = |agent: usize| (questions.score(design, weights, &fault(agent)).right, agent);
        let worst = design.agents().map(right).min_by(|one, other| one.0.total_cmp(&other.0));
        NodeId(worst.expect("a design has an agent").1 as u32)
    })
}

/// The groups of the designs that differ from this one by an agent or two.
fn neighbours(design: &Design, pool: &[usize]) -> Vec<Vec<Vec<usize>>> {
    let mut groups = design.groups.clone();
    groups.resize((groups.len() + 1).min(MOST_GROUPS), Vec::new());
    let others =
        Vec::from_iter(pool.iter().copied().filter(|it| design.agents().all(|own| own != *it)));
    let room = MOST_MEMBERS - design.agents().count();

    let mut all = Vec::new();
    let mut change = |apply: &dyn Fn(&mut Vec<Vec<usize>>)| {
        let mut changed = groups.clone();
        apply(&mut changed);
        all.push(changed);
    };
    for (place, group) in groups.iter().enumerate() {
        for (at, &new) in others.iter().enumerate().filter(|_| room > 0) {
            change(&|groups| groups[place].push(new));
            // One more answer often only makes ties, so agents also join in pairs of similar rank.
            for &partner in others.get(at + 1).filter(|_| room > 1).into_iter() {
                change(&|groups| groups[place].extend([new, partner]));
                change(&|groups| {
                    groups[0].push(new);
                    groups[place].push(partner);
                });
            }
        }
        for (seat, &member) in group.iter().enumerate() {
            change(&|groups| _ = groups[place].remove(seat));
            for &new in &others {
                change(&|groups| groups[place][seat] = new);
            }
            for target in (0..groups.len()).filter(|it| *it != place) {
                change(&|groups| {
                    groups[place].remove(seat);
                    groups[target].push(member);
                });
            }
        }
    }
    all
}
