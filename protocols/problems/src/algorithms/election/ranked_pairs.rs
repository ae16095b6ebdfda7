//! Ranked pairs: victories are locked in by decreasing strength, unless they would close a cycle.
//!
//! Tideman, "Independence of clones as a criterion for voting rules" (Social Choice and Welfare 4,
//! 1987). Where victories are equally strong, he leaves their order to chance. Here each order is followed,
//! and who wins in one of them is a winner, so that no option and no ballot is preferred. To find all of
//! them is hard (Brill and Fischer, "The price of neutrality for the ranked pairs method", AAAI 2012): with
//! more than [`WAYS_MAX`] results on the way, no victory in a cycle of equals counts, and nobody wins alone.
//! The score of an option is the number of others that it stands above in each order.

use sim_core::map::SortedSet;
use sim_core::order::Order as _;

use super::options::{OPTIONS_MAX, Options};
use super::pairwise::{Pairwise, tiers};
use super::profile::{Outstanding, Profile};
use super::rule::{ElectionResult, Rule};

/// The rule.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub(crate) struct RankedPairs;

/// For each option, those that it stands above.
type Graph = [Options; OPTIONS_MAX];

/// The most results of locking in that are followed.
const WAYS_MAX: usize = 1 << 10;

/// The same with one option above another, and all that follows from it.
fn lock(mut graph: Graph, over: usize, under: usize) -> Graph {
    let below = graph[under].with(Options::only(under));
    for (option, reached) in graph.iter_mut().enumerate() {
        if option == over || reached.contains(over) {
            *reached = reached.with(below);
        }
    }
    graph
}

/// What equally strong victories can come to, in any order: each that is left in the end is implied by
/// others, or would close a cycle. If there are too many ways, what all of them have in common.
fn in_any_order(locked: Graph, alike: &[(usize, usize)]) -> Result<SortedSet<Graph>, Graph> {
    let is_open = |graph: &Graph, (over, under): (usize, usize)| {
        !graph[over].contains(under) && !graph[under].contains(over)
    };
    let all = alike.iter().fold(locked, |graph, &(over, under)| lock(graph, over, under));
    // What is on no cycle is locked in sooner or later, whatever the order.
    let (free, tied): (Vec<_>, Vec<_>) =
        alike.iter().copied().partition(|&(over, under)| !all[under].contains(over));
    let begin = free.iter().fold(locked, |graph, &(over, under)| lock(graph, over, under));
    let (mut seen, mut ends, mut ways) = (SortedSet::new(), SortedSet::new(), vec![begin]);
    while let Some(graph) = ways.pop() {
        if !seen.insert(graph) {
            continue;
        }
        if seen.len() > WAYS_MAX {
            return Err(begin);
        }
        let before = ways.len();
        let open = tied.iter().copied().filter(|edge| is_open(&graph, *edge));
        ways.extend(open.map(|(over, under)| lock(graph, over, under)));
        if ways.len() == before {
            ends.insert(graph);
        }
    }
    Ok(ends)
}

/// All that can be locked in, with what follows from it; and whether each order of ties was followed.
fn locked(options: usize, pairwise: &Pairwise) -> (SortedSet<Graph>, bool) {
    let mut victories: Vec<(i128, usize, usize)> = (0..options)
        .flat_map(|one| pairwise.rivals(one).map(move |other| (one, other)))
        .map(|(one, other)| (pairwise.strength(one, other), one, other))
        .filter(|(strength, ..)| *strength > 0)
        .collect();
    victories.order_by_key(|(strength, ..)| std::cmp::Reverse(*strength));
    let (mut graphs, mut is_whole) = (SortedSet::from([[Options::EMPTY; OPTIONS_MAX]]), true);
    for alike in victories.chunk_by(|one, other| one.0 == other.0) {
        let alike: Vec<_> = alike.iter().map(|&(_, one, other)| (one, other)).collect();
        let mut next = SortedSet::new();
        for graph in &graphs {
            match in_any_order(*graph, &alike) {
                Ok(ends) if next.len() + ends.len() <= WAYS_MAX => next.extend(ends),
                Ok(_) => is_whole = false,
                Err(common) => {
                    is_whole = false;
                    next.insert(common);
                }
            }
        }
        graphs = next;
    }
    (graphs, is_whole)
}

impl Rule for RankedPairs {
    fn outcome(&self, profile: &Profile) -> ElectionResult {
        let options = profile.options();
        let (graphs, is_whole) = locked(options, &Pairwise::of(profile));
        let always = |option: usize| {
            let below = graphs.iter().map(|graph| graph[option]);
            below.reduce(Options::common).unwrap_or_default()
        };
        let always: Vec<Options> = (0..options).map(always).collect();
        let scores = always.iter().map(|below| below.len() as i64).collect();
        let result = ElectionResult::ordered(profile, tiers(&always), scores);
        if profile.voting() == 0 {
            return result;
        }
        let first = |graph: &Graph| tiers(&graph[..options]).first().copied().unwrap_or_default();
        let winners = graphs.iter().map(first).fold(Options::EMPTY, Options::with);
        let order = if result.winners == winners { result.order } else { Vec::new() };
        let is_known = is_whole || winners.len() > 1;
        let winners = if is_known { winners } else { Options::EMPTY };
        ElectionResult { winners, order, scores: result.scores }
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        Pairwise::of(profile).is_winner_safe(profile, out.weight)
    }
}
