//! Detection time of attacks: share of runs without detection over time.
//!
//! Runs that ended before anybody noticed were watched for different times, since attacks begin when
//! they can. Each counts for as long as it was watched (Kaplan and Meier).

use super::curves::{Curves, Panel, Room};
use super::distribution::{self, Distribution};
use super::scale::{Scale, rough};
use super::series::{counts, subject};
use super::sheet::{Drawn, Told};
use super::{Chart, Drawing, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::row::Tables;
use crate::stats::{Proportion, Survival, percent};
use plotters::style::RGBColor;

pub(super) const CHART: Chart = Chart {
    name: "time-to-detect",
    question: "How fast are attacks detected?",
    table: "runs.csv",
    feeds: &[METRIC],
    draw: |tables| Drawing::of(draw(tables)),
};

const METRIC: &str = "detect_attack_ms";
const PLOT: Curves = Curves {
    chart: CHART.name,
    title: "Time to detect",
    x: ("time since the first attempt", "ms"),
    y: ("attacks not detected yet", "0–1"),
    room: Room { head: 0.0, height: 340.0, names: 250.0 },
};
/// Half the height of the mark of a run that was watched in vain, in pixels.
const TICK: f64 = 4.0;

/// One point of the sweep.
struct Series<'a> {
    of: Distribution<'a>,
    steps: Vec<Survival>,
}

impl Series<'_> {
    /// The share not noticed after so long.
    fn share_at(&self, ms: f64) -> f64 {
        let passed = self.steps.partition_point(|step| step.at <= ms);
        passed.checked_sub(1).map_or(1.0, |last| self.steps[last].share)
    }

    /// How long the curve is known.
    fn end(&self) -> f64 {
        let watched = self.of.sample.watched().last().copied().unwrap_or(0.0);
        self.steps.last().map_or(0.0, |step| step.at).max(watched)
    }

    fn remark(&self) -> String {
        if self.steps.is_empty() {
            let noticed = Proportion { hits: 0, total: self.of.sample.len() as u64 };
            return format!("detected: {}", noticed.text());
        }
        let median = self.steps.iter().find(|step| step.share <= 0.5);
        let left = self.share_at(self.end());
        match median {
            Some(step) if left > 0.0 => {
                let (half, left) = (rough(step.at), percent(left));
                format!("half in {half} ms, {left} % not by the end")
            }
            Some(step) => format!("half in {} ms", rough(step.at)),
            None => format!("{} % not detected by the end", percent(left)),
        }
    }
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let shown = distribution::of_metric(&tables.runs, METRIC)?;
    let shown = shown.map(|of| Series { steps: of.sample.survival(), of });
    let all = &shown.things;
    let times = all.iter().flat_map(|series| {
        series.steps.iter().map(|step| step.at).chain(series.of.sample.watched().iter().copied())
    });
    let Some(x) = Scale::decades(times, 10) else {
        let reason = format!("there was no attack: `{METRIC}` is empty throughout");
        return Err(Undrawn::Lacking(reason));
    };
    let remarks: Vec<String> =
        all.iter().map(|series| format!("{}: {}", series.of.name, series.remark())).collect();
    let in_vain: usize = all.iter().map(|series| series.of.sample.watched().len()).sum();
    let is_any_at_once = all.iter().any(|series| series.of.sample.ended().first() == Some(&0.0));
    let at_once =
        if is_any_at_once { " Attacks detected at once are at the left edge." } else { "" };
    let told = Told {
        frame: tables.frame(),
        subject: subject(all.iter().map(|series| series.of.point)),
        description: format!(
            "Time from the first attempt until an honest node raised an alarm about a corrupt one. \
             {}.",
            remarks.join("; ")
        ),
        caption: format!(
            "N = {} runs with an attack per curve. Kaplan–Meier estimate; band: pointwise 95 % \
             interval (Greenwood's variance, log-log). A bar across a curve: the end of a run \
             without detection ({in_vain} in all), which is censored there.{at_once}",
            counts(all.iter().map(|series| series.of.sample.len() as u64)),
        ),
        slice: slice(all),
    };
    PLOT.draw(&shown, told, (&x, &Scale::share()), |panel| paint(panel, all))
}

fn paint(panel: &mut Panel<'_, '_>, all: &[Series<'_>]) -> Drawn {
    let from = panel.x.from();
    for series in all {
        let Distribution { color, dash, .. } = series.of;
        let line = outline(series, from, |step| Some(step.share));
        // Of a share of nothing no interval is known: it reaches from there to where it was.
        let lower = outline(series, from, |step| step.interval.lo.or(Some(0.0)));
        let upper = outline(series, from, |step| step.interval.hi);
        panel.band([lower, upper], color, 0.1)?;
        panel.curve(&line, color, 2.0, dash)?;
        ticks(panel, series, color)?;
        panel.remark(line[line.len() - 1], color, series.of.name.clone(), series.remark());
    }
    Ok(())
}

/// The corners of a curve from 1 down; it stays where it was at steps without a value.
fn outline(
    series: &Series<'_>,
    from: f64,
    value: impl Fn(&Survival) -> Option<f64>,
) -> Vec<(f64, f64)> {
    let mut height = 1.0;
    let mut corners = vec![(from, height)];
    for step in &series.steps {
        let next = value(step).unwrap_or(height);
        corners.extend([(step.at, height), (step.at, next)]);
        height = next;
    }
    corners.push((series.end(), height));
    corners
}

/// Marks the runs that ended before anybody noticed.
fn ticks(panel: &Panel<'_, '_>, series: &Series<'_>, color: RGBColor) -> Drawn {
    let mut last = f64::NEG_INFINITY;
    for &ms in series.of.sample.watched() {
        let (x, y) = panel.pixel((ms, series.share_at(ms)));
        // Those that would lie on each other are one.
        if x - last >= 2.0 {
            panel.sheet.line(&[(x, y - TICK), (x, y + TICK)], color, 1.2)?;
            last = x;
        }
    }
    Ok(())
}

fn slice(all: &[Series<'_>]) -> String {
    CsvText::table(
        all.iter().flat_map(|series| series.steps.iter().map(move |step| (series, step))),
        &[
            ("point_id", |(series, _)| Cell::text(&series.of.point.id)),
            ("series", |(series, _)| Cell::text(&series.of.name)),
            (METRIC, |(_, step)| Cell::number(step.at)),
            ("at_risk_count", |(_, step)| Cell::count(step.at_risk)),
            ("noticed_count", |(_, step)| Cell::count(step.ended)),
            ("not_noticed_share", |(_, step)| Cell::number(step.share)),
            ("ci_lo", |(_, step)| Cell::number(step.interval.lo)),
            ("ci_hi", |(_, step)| Cell::number(step.interval.hi)),
        ],
    )
}
