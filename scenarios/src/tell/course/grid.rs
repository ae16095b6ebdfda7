//! Puts periods on a grid of cells, and groups nodes until their lanes are few enough.

use std::collections::BTreeMap;
use std::ops::Range;

use reports::lanes::{Lane, Span, State};

use super::period::Period;
use crate::team::names::Names;

/// A window of time in nanoseconds, in equal cells.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Grid {
    pub(crate) from: u64,
    pub(crate) to: u64,
    pub(crate) cells: usize,
}

/// A period on the grid.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Bar<'a> {
    state: State,
    label: &'a str,
    from: usize,
    to: usize,
}

/// The nodes of a lane in one cell.
#[derive(Clone, Copy, Default)]
struct Cell<'a> {
    /// The worst fault, the number of nodes that have it, and one of them.
    fault: Option<(State, &'a str, usize, usize)>,
    /// A node that leads, and the word for that.
    leader: Option<(usize, &'a str)>,
}

impl Grid {
    /// The border of cells that is nearest to a time.
    pub(crate) fn border(self, at: u64) -> usize {
        let length = u128::from(self.to - self.from).max(1);
        let offset = u128::from(at.clamp(self.from, self.to) - self.from);
        ((offset * self.cells as u128 + length / 2) / length) as usize
    }

    /// The cells of a period. A fault or an outage has at least one.
    fn cells_of(self, period: &Period) -> Range<usize> {
        let (from, to) = (self.border(period.from), self.border(period.to));
        let may_vanish = matches!(period.state, State::Leading | State::Progress(_));
        if from < to || may_vanish || period.to <= self.from || period.from >= self.to {
            return from..to;
        }
        let from = from.min(self.cells - 1);
        from..from + 1
    }

    pub(super) fn progress_lane(self, name: &str, periods: &[Period]) -> Lane {
        let mut cells = vec![None; self.cells];
        for period in periods {
            for cell in self.cells_of(period) {
                cells[cell] = Some((period.state, period.label.as_str()));
            }
        }
        let (mut spans, mut from) = (Vec::new(), 0);
        for run in cells.chunk_by(|one, next| one == next) {
            let to = from + run.len();
            if let Some((state, label)) = run[0] {
                spans.push(Span { from, to, state, label: label.to_owned() });
            }
            from = to;
        }
        Lane { name: name.to_owned(), spans }
    }

    /// At most `most` lanes for the periods of all nodes, those of one region together.
    pub(super) fn node_lanes(
        self,
        periods: &[Vec<Period>],
        most: usize,
        regions: &[Option<String>],
        names: &Names,
    ) -> Vec<Lane> {
        let mut bars: Vec<Vec<Bar<'_>>> = Vec::new();
        for own in periods {
            let mut visible = Vec::new();
            for period in own {
                let Range { start: from, end: to } = self.cells_of(period);
                if from < to {
                    visible.push(Bar { state: period.state, label: &period.label, from, to });
                }
            }
            visible.sort_unstable();
            bars.push(visible);
        }
        let groups = groups(&bars, most);
        let mut lanes = Vec::new();
        for (place, nodes) in groups.iter().enumerate() {
            let own = names.shown(&name(nodes, place > 0 && place + 1 == groups.len()));
            let region = regions
                .get(nodes[0])
                .cloned()
                .flatten()
                .filter(|_| nodes.iter().all(|node| regions[*node] == regions[nodes[0]]));
            let first = regions.iter().position(|other| region.is_some() && *other == region);
            let name = match region {
                Some(region)
                    if nodes.len() > 1
                        && nodes.len()
                            == regions.iter().flatten().filter(|it| **it == region).count() =>
                {
                    region
                }
                Some(region) => format!("{region} {own}"),
                None => own,
            };
            lanes.push((
                first.unwrap_or(usize::MAX),
                Lane { name, spans: self.spans(nodes, &bars) },
            ));
        }
        lanes.sort_by_key(|(first_of_region, _)| *first_of_region);
        lanes.into_iter().map(|(_, lane)| lane).collect()
    }

    fn spans(self, nodes: &[usize], bars: &[Vec<Bar<'_>>]) -> Vec<Span> {
        let mut cells = vec![Cell::default(); self.cells];
        for &node in nodes {
            for bar in &bars[node] {
                cells[bar.from..bar.to].iter_mut().for_each(|cell| cell.add(node, bar));
            }
        }
        let (mut spans, mut from) = (Vec::new(), 0);
        for run in cells.chunk_by(|one, next| one.look() == next.look()) {
            let state = run[0].look().0;
            spans.push(Span { from, to: from + run.len(), state, label: label(run, nodes.len()) });
            from += run.len();
        }
        spans
    }
}

impl<'a> Cell<'a> {
    fn add(&mut self, node: usize, bar: &Bar<'a>) {
        if bar.state == State::Leading {
            self.leader = Some((node, bar.label));
            return;
        }
        match &mut self.fault {
            Some((state, label, count, last)) if *state >= bar.state => {
                if (*state, *label) == (bar.state, bar.label) && *last != node {
                    (*count, *last) = (*count + 1, node);
                }
            }
            fault => *fault = Some((bar.state, bar.label, 1, node)),
        }
    }

    /// The state, the fault, and the leader unless the fault keeps it from leading.
    fn look(&self) -> (State, Option<&'a str>, Option<(usize, &'a str)>) {
        match (self.fault, self.leader) {
            (Some((state, label, ..)), _) if state >= State::CutOff => (state, Some(label), None),
            (Some((state, label, ..)), leader) => (state, Some(label), leader),
            (None, Some(leader)) => (State::Leading, None, Some(leader)),
            (None, None) => (State::Up, None, None),
        }
    }
}

/// The label of cells that look the same, in a lane of `size` nodes.
fn label(cells: &[Cell<'_>], size: usize) -> String {
    let (_, fault, leader) = cells[0].look();
    let mut parts = Vec::new();
    if let Some(fault) = fault {
        let faults = || cells.iter().filter_map(|cell| cell.fault);
        let least = faults().map(|(_, _, count, _)| count).min().unwrap_or(0);
        let most = faults().map(|(_, _, count, _)| count).max().unwrap_or(0);
        parts.push(match least {
            _ if least == size => fault.to_owned(),
            _ if least == most => format!("{least} {fault}"),
            _ => format!("{least} to {most} {fault}"),
        });
    }
    if let Some((node, verb)) = leader {
        parts.push(if size == 1 { verb.to_owned() } else { format!("n{node} {verb}") });
    }
    if parts.is_empty() { "up".to_owned() } else { parts.join(", ") }
}

/// Groups nodes: not at all, by equal lanes, or by the faults that they have, whichever first gives few enough.
fn groups(bars: &[Vec<Bar<'_>>], most: usize) -> Vec<Vec<usize>> {
    if bars.len() <= most {
        return (0..bars.len()).map(|node| vec![node]).collect();
    }
    let mut groups = group_by(bars, Clone::clone);
    if groups.len() > most {
        groups = group_by(bars, |own| {
            let mut labels: Vec<_> = own.iter().map(|bar| (bar.state, bar.label)).collect();
            // Among the nodes without a fault, leaders keep a lane apart.
            if labels.iter().any(|(state, _)| *state != State::Leading) {
                labels.retain(|(state, _)| *state != State::Leading);
            }
            labels.dedup();
            labels
        });
    }
    if groups.len() > most {
        let mut rest = groups.split_off(most - 1).concat();
        rest.sort_unstable();
        groups.push(rest);
    }
    // Spare lanes go to the first leaders of groups whose nodes differ.
    while groups.len() < most {
        let mut leaders = Vec::new();
        for (place, nodes) in groups.iter().enumerate() {
            if nodes.iter().any(|node| bars[*node] != bars[nodes[0]]) {
                for &node in nodes {
                    let leads = bars[node].iter().filter(|bar| bar.state == State::Leading);
                    leaders.extend(leads.map(|bar| (bar.from, place, node)));
                }
            }
        }
        let Some((_, place, leader)) = leaders.into_iter().min() else { break };
        groups[place].retain(|node| *node != leader);
        groups.insert(place, vec![leader]);
    }
    groups
}

/// Groups with the worst fault first; of equal ones, the one that has it earlier.
fn group_by<'a, K: Ord>(
    bars: &[Vec<Bar<'a>>],
    key: impl Fn(&Vec<Bar<'a>>) -> K,
) -> Vec<Vec<usize>> {
    let mut groups: BTreeMap<K, Vec<usize>> = BTreeMap::new();
    for (node, own) in bars.iter().enumerate() {
        groups.entry(key(own)).or_default().push(node);
    }
    let mut groups: Vec<Vec<usize>> = groups.into_values().collect();
    groups.sort_by_key(|nodes| {
        let own = &bars[nodes[0]];
        let worst = own.last().map(|bar| bar.state);
        (std::cmp::Reverse(worst), own.iter().map(|bar| bar.from).min(), nodes.len(), nodes[0])
    });
    groups
}

fn name(nodes: &[usize], is_rest: bool) -> String {
    match nodes {
        [one] => format!("n{one}"),
        [one, other] => format!("n{one}, n{other}"),
        _ if is_rest => format!("{} others", nodes.len()),
        _ => format!("{} nodes", nodes.len()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GRID: Grid = Grid { from: 0, to: 1_000, cells: 10 };

    fn labels(lanes: &[Lane]) -> Vec<String> {
        let lane = |lane: &Lane| {
            let spans = lane.spans.iter().map(|span| format!("{} {}", span.from, span.label));
            format!("{}: {}", lane.name, spans.collect::<Vec<_>>().join("; "))
        };
        lanes.iter().map(lane).collect()
    }

    #[test]
    fn short_fault_keeps_a_cell() {
        let periods = [vec![Period::new([998, 999], State::Paused, "paused")]];
        assert_eq!(
            labels(&GRID.node_lanes(&periods, 3, &[], &Names::default())),
            ["n0: 0 up; 9 paused"]
        );
    }

    #[test]
    fn nodes_with_the_same_fault_share_a_lane() {
        let mut periods = vec![Vec::new(); 50];
        for (node, own) in (0..3).zip(&mut periods) {
            own.push(Period::new([100 * node, 500], State::Down, "down"));
        }
        periods[7].push(Period::new([600, u64::MAX], State::Leading, "leads"));
        let expected = ["3 nodes: 0 1 to 3 down; 5 up", "n7: 0 up; 6 leads", "46 others: 0 up"];
        assert_eq!(labels(&GRID.node_lanes(&periods, 3, &[], &Names::default())), expected);
        assert_eq!(
            labels(&GRID.node_lanes(&periods, 2, &[], &Names::default()))[1],
            "47 others: 0 up; 6 n7 leads"
        );
    }
}
