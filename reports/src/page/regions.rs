//! The table of points by regions: what the clients of each region got.

use super::escaped;
use crate::plot::Statistic;
use crate::plot::series::labels;
use crate::row::{Point, Runs};
use crate::stats::CensoredSample;
use records::numbers::observed;
use sim_core::places::{OfPlace, Place, of_place};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// Points that have a row.
const MOST_POINTS: usize = 40;

/// The table with its heading; empty where there are no regions.
pub(super) fn html(runs: &Runs) -> String {
    let mut regions: BTreeMap<&str, Vec<&OfPlace>> = BTreeMap::new();
    for place in runs.metrics.iter().filter_map(|metric| of_place(metric)) {
        regions.entry(place.region).or_default().push(place);
    }
    if regions.len() < 2 {
        return String::new();
    }
    let mut text =
        "<h2>What did each region get?</h2>\n<p>What the clients of each region got: the mean share over runs, \
        and the median of the times.</p>\n<div class=\"wide\" tabindex=\"0\" role=\"region\" \
        aria-label=\"By region\"><table id=\"regions\">\n<thead><tr><th scope=\"col\">configuration</th>"
            .to_owned();
    for region in regions.keys() {
        _ = write!(text, "<th scope=\"col\" class=\"region\">{}</th>", escaped(region));
    }
    text.push_str("</tr></thead>\n<tbody>\n");
    let points: Vec<&Point> = runs.points.iter().take(MOST_POINTS).collect();
    for (point, label) in points.iter().zip(labels(runs, &points, &[])) {
        _ = write!(text, "<tr><th scope=\"row\">{}</th>", escaped(&label));
        for places in regions.values() {
            let lines: Vec<String> =
                places.iter().filter_map(|place| told(runs, point, place)).collect();
            let cell = if lines.is_empty() { "no requests".to_owned() } else { lines.join("<br>") };
            _ = write!(text, "<td>{cell}</td>");
        }
        text.push_str("</tr>\n");
    }
    text.push_str("</tbody></table></div>\n");
    if let more @ 1.. = runs.points.len() - points.len() {
        _ = writeln!(text, "<p>{more} more points are in points.csv.</p>");
    }
    text
}

fn told(runs: &Runs, point: &Point, place: &OfPlace) -> Option<String> {
    let metric = place.described.metric.name;
    let sample = Some(runs.observations(point, metric)).filter(|sample| !sample.is_empty())?;
    let name = match place.what {
        Place::InTime => {
            // Rounded down, since 100 % says that none was late.
            let share = (Statistic::Mean.of(metric, &sample).0? * 1000.0 + 1e-9).floor() / 10.0;
            return Some(format!("within deadline {share}\u{a0}%"));
        }
        Place::Outage => "outage",
        Place::Latency => "latency",
    };
    let median = CensoredSample::new(sample).median()?;
    Some(format!("{name} {}", escaped(&observed(metric, median)).replace(' ', "\u{a0}")))
}
