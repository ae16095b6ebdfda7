//! Detection time of crashes, by the first node and by all: distribution over runs, in protocol
//! periods.
//!
//! A crash that nobody noticed before the end took longer than all others, not until the end: the
//! curve stops below it and the share is printed.

use super::curves::{Curves, Room};
use super::distribution::{self, Distribution, Look, durations};
use super::palette::{DASHES, MUTED, SERIES};
use super::scale::{Scale, rough};
use super::series::{counts, subject, with_metric};
use super::sheet::{Anchor, SMALL, Told};
use super::{Chart, Drawing, Undrawn, metric};
use crate::row::Tables;
use crate::stats::CensoredSample;

pub(super) const CHART: Chart = Chart {
    name: "detection-time",
    question: "How fast are crashes detected?",
    table: "runs.csv",
    feeds: &[STAGES[0].1, STAGES[1].1],
    draw: |tables| Drawing::of(draw(tables)),
};

/// Who has noticed, the column that tells when, and which of a point's two dashes shows it.
const STAGES: [(&str, &str, usize); 2] =
    [("first node", "detect_first_periods", 0), ("all nodes", "detect_all_periods", 1)];
/// More points than this, at two curves each, cannot be told apart.
const POINTS_MAX: usize = 3;
/// Probes at random among very many: periods until the first member suspects, on average; e/(e−1).
const LIMIT: f64 = std::f64::consts::E / (std::f64::consts::E - 1.0);
const PLOT: Curves = Curves {
    chart: CHART.name,
    title: "Detection time",
    x: ("time since the crash", "protocol periods"),
    y: ("runs with detection within x", "0–1"),
    // Above the panel stands the name of the limit.
    room: Room { head: 20.0, height: 330.0, names: 250.0 },
};
const LOOK: Look = Look { waiting: "unnoticed", band_opacity: Some(0.12), named_at_edge: true };

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let runs = &tables.runs;
    for (_, name, _) in STAGES {
        metric(runs, name)?;
    }
    let mut places = 0..;
    let shown = with_metric(runs, STAGES[0].1, POINTS_MAX).flat_map(|(point, name)| {
        let place: usize = places.next().unwrap_or(0);
        STAGES.map(|(who, metric, stage)| {
            let (color, dash) = (SERIES[place], DASHES[STAGES.len() * place + stage]);
            let sample = CensoredSample::new(runs.observations(point, metric));
            Distribution { point, name: format!("{name}, {who}"), sample, color, dash }
        })
    });
    let shown = shown.or_lacking("no member crashed: `detect_first_periods` is empty")?;
    let all = &shown.things;
    let censoring = match all.iter().any(|one| one.sample.censored().hits > 0) {
        true => {
            "A crash not detected before the node restarted or the run ended (▷) counts as slower \
             than all others."
        }
        false => "Every crash was detected by all nodes.",
    };
    let periods = |count: f64| format!("{} periods", rough(count));
    let told: Vec<String> = all.iter().map(|one| one.told(LOOK.waiting, periods)).collect();
    let told = Told {
        frame: tables.frame(),
        subject: subject(all.iter().map(|one| one.point)),
        description: format!("Time from a crash until it was detected. {}.", told.join("; ")),
        caption: format!(
            "N = {} runs per curve, the first crash of each. Detection by the first node, \
             and by all members. Band: exact pointwise 95 % interval. {censoring} Thin line: \
             e/(e − 1), the expected time to first detection with random probing in a large group.",
            counts(all.iter().map(|one| one.sample.len() as u64)),
        ),
        slice: distribution::slice(all, "periods", "noticed_count"),
    };
    // The axis begins at the crash.
    let x = Scale::linear(0.0, durations(all).fold(LIMIT, f64::max).ceil(), 10);
    PLOT.draw(&shown, told, (&x, &Scale::share()), |panel| {
        panel.curve(&[(LIMIT, 0.0), (LIMIT, 1.0)], MUTED, 1.0, Some((3.0, 3.0)))?;
        let (middle, _) = panel.pixel((LIMIT, 1.0));
        let at = (middle, panel.rect.top - 9.0);
        panel.sheet.text(at, "e/(e − 1) = 1.582", SMALL, MUTED, Anchor::Start)?;
        distribution::paint(panel, all, LOOK)
    })
}
