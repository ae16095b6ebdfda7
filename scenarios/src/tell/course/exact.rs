//! The data of the picture of a run: its states with the times of the run, which the cells of a picture round.

use reports::lanes::{Span, State, Stretch};

use super::period::Period;
use super::progress::EVICTED;
use super::{Course, Grid};
use crate::team::names::Names;

impl Course {
    /// The states within a window. Of more than `most` nodes, those to which nothing happens are left out.
    pub(super) fn stretches(&self, window: [u64; 2], most: usize) -> Vec<Stretch> {
        let mut all = Vec::new();
        for (node, periods) in self.nodes.periods.iter().enumerate() {
            if periods.is_empty() && self.nodes.periods.len() > most {
                continue;
            }
            let mut name = self.names.shown(&format!("n{node}"));
            if let Some(region) = &self.regions[node] {
                name = format!("{region} {name}");
            }
            all.extend(of_lane(&name, periods, window, node_spans));
        }
        all.extend(of_lane("lost", &self.losses, window, progress_spans));
        all.extend(of_lane("stale reads", &self.stale_reads, window, progress_spans));
        if let Some(cut_off) = &self.cut_off {
            all.extend(of_lane("cut-off side", &cut_off.periods, window, progress_spans));
        }
        all.extend(of_lane(self.progress.name, &self.progress.periods, window, progress_spans));

        for stretch in &mut all {
            // Other kinds of progress may have the user's options in their labels.
            if stretch.lane != self.progress.name || stretch.lane == EVICTED {
                stretch.label = self.names.shown(&stretch.label);
            }
        }
        all
    }
}

fn node_spans(grid: Grid, periods: &[Period]) -> Vec<Span> {
    grid.node_lanes(&[periods.to_vec()], 1, &[], &Names::default()).remove(0).spans
}

fn progress_spans(grid: Grid, periods: &[Period]) -> Vec<Span> {
    grid.progress_lane("", periods).spans
}

/// Lets `spans` decide which period covers which, as it does for the picture. Here its grid has a cell from each time at
/// which something changes to the next, so nothing is rounded.
fn of_lane(
    name: &str,
    periods: &[Period],
    [from, to]: [u64; 2],
    spans: fn(Grid, &[Period]) -> Vec<Span>,
) -> Vec<Stretch> {
    let mut changes = vec![from, to];
    for period in periods {
        changes.extend([period.from.clamp(from, to), period.to.clamp(from, to)]);
    }
    changes.sort_unstable();
    changes.dedup();
    let border = |at: u64| changes.partition_point(|change| *change < at.min(to)) as u64;

    let (mut on_grid, mut stretches) = (Vec::new(), Vec::new());
    for period in periods {
        let borders = [border(period.from), border(period.to)];
        let is_instant = period.from == period.to && (from..=to).contains(&period.from);
        if borders[0] < borders[1] {
            on_grid.push(Period::new(borders, period.state, &period.label));
        } else if is_instant && matches!(period.state, State::Harm(_)) {
            // A single lost write takes no time, and has no cell.
            let (times, label) = ([period.from, period.to], period.label.clone());
            stretches.push(Stretch { lane: name.to_owned(), times, label });
        }
    }

    let cells = changes.len() - 1;
    for span in spans(Grid { from: 0, to: cells as u64, cells }, &on_grid) {
        let times = [changes[span.from], changes[span.to]];
        stretches.push(Stretch { lane: name.to_owned(), times, label: span.label });
    }
    stretches.sort_by_key(|stretch| stretch.times);
    stretches
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(periods: &[Period], spans: fn(Grid, &[Period]) -> Vec<Span>) -> Vec<String> {
        let mut rows = Vec::new();
        for stretch in of_lane("", periods, [10, 1_000_000], spans) {
            rows.push(format!("{:?} {}", stretch.times, stretch.label));
        }
        rows
    }

    #[test]
    fn states_keep_their_nanoseconds() {
        let periods = [
            Period::new([0, u64::MAX], State::Leading, "leads"),
            Period::new([531, 533], State::Down, "down"),
        ];
        let expected = ["[10, 531] leads", "[531, 533] down", "[533, 1000000] leads"];
        assert_eq!(rows(&periods, node_spans), expected);
    }

    #[test]
    fn harm_at_one_instant_has_a_row() {
        let periods = [Period::new([77, 77], State::Harm(100), "1 write")];
        assert_eq!(rows(&periods, progress_spans), ["[77, 77] 1 write"]);
    }
}
