//! Load: the share of all operations that the busiest node takes part in.
//!
//! A strategy says how often each quorum is used. The load of a pair of systems is that of the best
//! strategy (Naor and Wool, "The Load, Capacity, and Availability of Quorum Systems", SIAM Journal
//! on Computing 27(2), 1998), here with a share of reads (Whittaker et al. 2021). Capacity, in
//! operations per unit of a node's own, is one over the load.
//!
//! The best strategy is found by a linear programme: each node takes part in one operation per unit
//! of time at most, and as many are done as that allows. There may be thousands of quorums but only
//! a few nodes, so the revised simplex method solves it, whose matrix is as large as the nodes are
//! many.

use sim_core::id::{NodeId, NodeSet};
use sim_core::map::SortedMap;

use super::minimal::{Refusal, Word, set};
use super::system::System;

/// How often each quorum is used.
#[derive(Clone, PartialEq, Debug)]
pub struct Strategy {
    /// Read quorums, and the share of the reads that each serves; together 1.
    pub reads: Vec<(NodeSet, f64)>,
    /// Write quorums, and the share of the writes that each serves; together 1.
    pub writes: Vec<(NodeSet, f64)>,
}

impl Strategy {
    /// The share of the operations that the busiest node takes part in when `read_share` of them,
    /// from 0 to 1, are reads.
    pub fn load(&self, read_share: f64) -> f64 {
        let mut busy: SortedMap<NodeId, f64> = SortedMap::new();
        for (quorums, share) in [(&self.reads, read_share), (&self.writes, 1.0 - read_share)] {
            for (quorum, often) in quorums {
                quorum.iter().for_each(|node| *busy.entry(node).or_default() += share * often);
            }
        }
        busy.into_values().fold(0.0, f64::max)
    }
}

/// A number nearer to 0 than this is 0 but for rounding.
const ROUNDING: f64 = 1e-10;
/// Steps after which a programme is given up; the largest take some hundreds.
const MOST_STEPS: usize = 20_000;

/// The strategy of least load when `read_share` of the operations, from 0 to 1, are reads.
///
/// # Errors
/// Too many minimal quorums, or a programme that is given up.
pub fn optimal(reads: &System, writes: &System, read_share: f64) -> Result<Strategy, Refusal> {
    let quorums = [reads.minimal_words()?, writes.minimal_words()?];
    let Solution { used, prices } = busiest(&quorums, [read_share, 1.0 - read_share])?;
    let total: f64 = used.iter().map(|(_, often)| often).sum();
    // Were rounding errors to add up, these two would differ.
    if (prices.iter().sum::<f64>() / total - 1.0).abs() > 1e-9 {
        return Err(Refusal::Programme);
    }
    let [reads, writes] = [0, 1].map(|side: usize| {
        let mut shares: SortedMap<usize, f64> = SortedMap::new();
        for (pair, often) in &used {
            *shares.entry(pair[side]).or_default() += often / total;
        }
        shares.into_iter().map(|(at, share)| (set(quorums[side][at]), share)).collect()
    });
    Ok(Strategy { reads, writes })
}

/// The places of a read and of a write quorum. The average operation, which is partly a read and
/// partly a write, uses both.
type Pair = [usize; 2];

/// The most operations per unit of time, if each node has time for one.
struct Solution {
    /// The pairs used, and how often.
    used: Vec<(Pair, f64)>,
    /// What each node's time is worth, in operations. No operation costs less than 1, and all time
    /// together is worth what is done, so more cannot be done.
    prices: Vec<f64>,
}

fn busiest(quorums: &[Vec<Word>; 2], shares: [f64; 2]) -> Result<Solution, Refusal> {
    let union = quorums.iter().flatten().fold(0, |union, word| union | word);
    let nodes = (Word::BITS - union.leading_zeros()) as usize;
    let one = |node: usize| (0..nodes).map(move |other| f64::from(u8::from(node == other)));
    // As many columns as there are nodes: each is a pair in use, or the time that a node has left.
    // At first all nodes have all of it.
    let mut basis: Vec<Option<Pair>> = vec![None; nodes];
    // For each column how much of it is used, then its row of the inverse of the basis.
    let mut rows: Vec<Vec<f64>> =
        (0..nodes).map(|node| [1.0].into_iter().chain(one(node)).collect()).collect();
    // How many operations that makes, then the price of each node's time.
    let mut worth = vec![0.0; 1 + nodes];
    for _ in 0..MOST_STEPS {
        let prices = &worth[1..];
        // The pair that gains most is that of the cheapest quorums.
        let pair = [0, 1].map(|side: usize| cheapest(&quorums[side], prices));
        let takes = |node: usize| -> f64 {
            let part = |side: usize| f64::from((quorums[side][pair[side]] >> node & 1) as u8);
            part(0) * shares[0] + part(1) * shares[1]
        };
        let (mut entering, mut column) = (Some(pair), (0..nodes).map(takes).collect::<Vec<_>>());
        let mut gain = 1.0 - product(prices, &column);
        // Time with a negative price is better left.
        let cheap = (0..nodes).min_by(|a, b| prices[*a].total_cmp(&prices[*b]));
        if let Some(node) = cheap.filter(|node| -prices[*node] > gain) {
            (entering, column, gain) = (None, one(node).collect(), -prices[node]);
        }
        if gain < ROUNDING {
            let used = basis.into_iter().zip(rows).filter_map(|(pair, row)| Some((pair?, row[0])));
            let used = used.filter(|(_, often)| *often > ROUNDING).collect();
            return Ok(Solution { used, prices: prices.to_vec() });
        }
        // The column that is used up first leaves. Many are used up at once here; of those, the one
        // whose row is first in lexicographic order, for then no basis comes back.
        let spent: Vec<f64> = rows.iter().map(|row| product(&row[1..], &column)).collect();
        let is_before = |a: usize, b: usize| {
            let apart = rows[a].iter().zip(&rows[b]).map(|(x, y)| x / spent[a] - y / spent[b]);
            apart.into_iter().find(|apart| apart.abs() > ROUNDING).is_some_and(|apart| apart < 0.0)
        };
        let leaving = (0..nodes)
            .filter(|row| spent[*row] > ROUNDING)
            .reduce(|first, row| if is_before(row, first) { row } else { first })
            .ok_or(Refusal::Programme)?;
        let mut pivot = std::mem::take(&mut rows[leaving]);
        pivot.iter_mut().for_each(|value| *value /= spent[leaving]);
        let add = |row: &mut [f64], times: f64| {
            row.iter_mut().zip(&pivot).for_each(|(value, other)| *value += times * other);
        };
        rows.iter_mut().zip(&spent).for_each(|(row, spent)| add(row, -spent));
        add(&mut worth, gain);
        (basis[leaving], rows[leaving]) = (entering, pivot);
    }
    Err(Refusal::Programme)
}

fn product(a: &[f64], b: &[f64]) -> f64 {
    a.iter().zip(b).map(|(a, b)| a * b).sum()
}

/// The place of the quorum whose nodes cost least together, of several the first.
fn cheapest(quorums: &[Word], prices: &[f64]) -> usize {
    let cost = |mut word: Word| {
        let mut cost = 0.0;
        while word != 0 {
            cost += prices[word.trailing_zeros() as usize];
            word &= word - 1;
        }
        cost
    };
    let costs = quorums.iter().map(|word| cost(*word)).enumerate();
    costs.min_by(|(_, a), (_, b)| a.total_cmp(b)).map_or(0, |(at, _)| at)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    const NODES: u32 = 9;

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: sampling::size(600, 2_000),
            failure_persistence: None,
            rng_seed: RngSeed::Fixed(1998),
            ..ProptestConfig::default()
        })]

        #[test]
        fn the_prices_prove_that_no_more_can_be_done(
            reads in prop::collection::vec(1_u128..1 << NODES, 1..20),
            writes in prop::collection::vec(1_u128..1 << NODES, 1..20),
            share in 0..=4_u32,
        ) {
            let (quorums, share) = ([reads, writes], f64::from(share) / 4.0);
            let shares = [share, 1.0 - share];
            let Solution { used, prices } = busiest(&quorums, shares).expect("few quorums");
            for node in 0..NODES {
                let part = |side: usize, pair: &Pair| {
                    shares[side] * (quorums[side][pair[side]] >> node & 1) as f64
                };
                let busy = |(pair, often): &(Pair, f64)| often * (part(0, pair) + part(1, pair));
                prop_assert!(used.iter().map(busy).sum::<f64>() < 1.0 + 1e-9);
            }
            let cost = |side: usize| {
                let cost = |word: &Word| -> f64 {
                    let priced = prices.iter().enumerate();
                    priced.map(|(node, price)| (word >> node & 1) as f64 * price).sum()
                };
                shares[side] * quorums[side].iter().map(cost).fold(f64::INFINITY, f64::min)
            };
            prop_assert!(cost(0) + cost(1) > 1.0 - 1e-9);
            prop_assert!(prices.iter().all(|price| *price > -1e-9));
            let done: f64 = used.iter().map(|(_, often)| often).sum();
            prop_assert!((prices.iter().sum::<f64>() - done).abs() < 1e-9);
        }
    }
}
