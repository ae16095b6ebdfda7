//! Availability over time: requests answered in time, their latency, and the share of runs with a leader.
//!
//! Three panels share one time axis, so that a dip, its latency and its cause stand below each
//! other. Faults are hatched through all of them and named above.

use plotters::style::RGBColor;

use super::curves::{Panel, Y_NAME};
use super::fault_lanes::FaultLanes;
use super::legend::Legend;
use super::palette::{DASHES, INK, MUTED, Marker, SERIES, SERIES_MAX};
use super::pictured::{Pictured, each_point};
use super::scale::{Scale, number, rough};
use super::series::among;
use super::sheet::{Anchor, Drawn, MARGIN, Rect, SMALL, Sheet, TOP, Told, X_LABELS, Y_LABELS};
use super::shown::Shown;
use super::{Chart, Drawing, Picture, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::row::{ServiceRow, Tables, TimelineRow};
use crate::size::Frame;
use records::service::LEAST;

pub(super) const CHART: Chart = Chart {
    name: "availability",
    question: "How available is the service over time?",
    table: "timeline.csv",
    feeds: &["due_count", "ok_count", "leader_share"],
    draw: |tables| Drawing::of(draw(tables)),
};

/// The height of all panels together: usually, and at least.
const PANELS: [f64; 2] = [340.0, 90.0];
/// The panels' left edge.
const LEFT: f64 = MARGIN + Y_LABELS;
/// Between a panel and the name of the next.
const GAP: f64 = 6.0;
/// Where the 60th percentile is so many times the 40th, the median lies between two groups of requests.
const TWO_GROUPS: f64 = 3.0;

/// One point's picture in the making.
struct View<'a> {
    of: Pictured<'a>,
    /// The buckets of each region.
    regions: Shown<Vec<ServiceRow>>,
    slices: Vec<&'a TimelineRow>,
    /// Whether the folder has no `service.csv` for the point.
    is_pooled: bool,
    faults: FaultLanes,
    /// The end of the time axis in seconds.
    horizon: f64,
    /// Whether regions differ only by their dashes, because the colours have other meanings in the picture.
    is_plain: bool,
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    if tables.timeline.is_empty() {
        return Err(Undrawn::lacks_table("timeline.csv"));
    }
    let ids = tables.timeline.iter().map(|row| row.point_id.as_str());
    let points = among(&tables.runs, ids, "timeline.csv has no point of runs.csv")?;
    each_point(tables, CHART.name, points, |of| {
        let view = View::of(tables, of);
        if view.slices.iter().all(|slice| slice.due_count == 0) {
            let reason =
                "no operation is due: there is none whose client timeout ends within the run";
            return Err(Undrawn::lacking(reason));
        }
        Ok(view.picture()?)
    })
}

/// Buckets with enough requests from the slices of `timeline.csv`, whose percentiles cannot be joined.
fn pooled(slices: &[&TimelineRow]) -> Vec<ServiceRow> {
    let mut buckets: Vec<ServiceRow> = Vec::new();
    let mut left: u64 = slices.iter().map(|slice| slice.due_count).sum();
    for slice in slices.iter().filter(|slice| slice.due_count > 0) {
        match buckets.last_mut() {
            Some(last) if last.due_count.min(left) < LEAST => {
                last.bucket_ms = slice.t_ms + slice.bucket_ms - last.t_ms;
                last.due_count += slice.due_count;
                last.ok_count += slice.ok_count;
                last.latency_ms = [None; 6];
            }
            _ => buckets.push(ServiceRow {
                point_id: slice.point_id.clone(),
                region: String::new(),
                t_ms: slice.t_ms,
                bucket_ms: slice.bucket_ms,
                due_count: slice.due_count,
                ok_count: slice.ok_count,
                censored_from_pct: None,
                latency_ms: [None, None, slice.p50_ms, None, None, slice.p99_ms],
            }),
        }
        left -= slice.due_count;
    }
    buckets
}

impl ServiceRow {
    fn seconds(&self) -> [f64; 2] {
        [self.t_ms / 1000.0, (self.t_ms + self.bucket_ms) / 1000.0]
    }

    fn ok_percent(&self) -> f64 {
        self.ok_count as f64 / self.due_count.max(1) as f64 * 100.0
    }

    fn at(&self, percentile: u64) -> Option<f64> {
        self.latency_ms[Self::PERCENTILES.iter().position(|known| *known == percentile)?]
    }

    fn is_bound(&self, percentile: u64) -> bool {
        self.censored_from_pct.is_some_and(|from| from <= percentile as f64)
    }

    /// The median, if it is known and a few requests more would not move it far.
    fn median(&self) -> Option<f64> {
        let flips = self.at(40).zip(self.at(60)).is_some_and(|(low, high)| high > TWO_GROUPS * low);
        self.at(50).filter(|_| !flips && !self.is_bound(50))
    }

    fn told(&self) -> String {
        let [from, to] = self.seconds().map(rough);
        let latency = [10, 50, 90].into_iter().filter_map(|percentile| {
            let longer = if self.is_bound(percentile) { "longer than " } else { "" };
            Some(format!(", p{percentile} {longer}{} ms", rough(self.at(percentile)?)))
        });
        let (ok, due) = (self.ok_count, self.due_count);
        format!("{from}–{to} s: {ok} of {due} within the deadline{}", latency.collect::<String>())
    }
}

impl<'a> View<'a> {
    fn of(tables: &'a Tables, of: Pictured<'a>) -> Self {
        let id = &of.point.id;
        let mut slices: Vec<_> = tables.timeline.iter().filter(|row| row.point_id == *id).collect();
        slices.sort_by(|a, b| a.t_ms.total_cmp(&b.t_ms));
        let own: Vec<_> =
            tables.service.iter().filter(|row| row.point_id == *id).cloned().collect();
        let is_pooled = own.is_empty();
        let buckets = if is_pooled { pooled(&slices) } else { own };
        // A long time without requests would look like one without service.
        let horizon = buckets.iter().map(|row| row.seconds()[1]).fold(1e-9, f64::max);
        let mut regions: Vec<_> =
            buckets.chunk_by(|a, b| a.region == b.region).map(<[_]>::to_vec).collect();
        if regions.len() > SERIES_MAX {
            let missed = |rows: &Vec<ServiceRow>| {
                rows.iter().map(|it| it.due_count - it.ok_count).sum::<u64>()
            };
            regions.sort_by_key(|rows| std::cmp::Reverse(missed(rows)));
        }
        let faults = tables
            .faults
            .iter()
            .filter(|row| row.point_id == *id && row.from_ms <= horizon * 1000.0);
        let faults = FaultLanes::new(faults, horizon, (LEFT, of.frame.size.canvas() - MARGIN));
        Self {
            of,
            regions: Shown::of(regions, SERIES_MAX, "regions"),
            slices,
            is_pooled,
            faults,
            horizon,
            is_plain: false,
        }
    }

    fn color(&self, place: usize) -> RGBColor {
        if self.is_plain { INK } else { SERIES[place] }
    }

    fn buckets(&self) -> impl Iterator<Item = &ServiceRow> {
        self.regions.things.iter().flatten()
    }

    fn due(&self) -> u64 {
        self.buckets().map(|bucket| bucket.due_count).sum()
    }

    fn legend(&self) -> Legend {
        let name = |rows: &Vec<ServiceRow>| match rows[0].region.as_str() {
            "" if self.regions.things.len() > 1 => "no region".to_owned(),
            region => region.to_owned(),
        };
        let names: Vec<String> = self.regions.things.iter().map(name).collect();
        Legend::of(&names, self.of.frame.size.canvas())
    }

    fn picture(&self) -> Result<Picture, Error> {
        let told = Told {
            frame: self.of.frame,
            subject: self.of.subject.clone(),
            description: self.description(),
            caption: self.caption(),
            slice: self.slice(),
        };
        let legend = self.legend();
        let head = legend.height() + self.faults.height();
        let fixed = head + 3.0 * Y_NAME + 2.0 * GAP + X_LABELS;
        let panels = told.fitted(fixed, PANELS);
        told.picture([&self.of.name, "Availability"], fixed + panels, |sheet| {
            legend.paint(sheet, TOP, false)?;
            self.faults.paint_names(sheet, TOP + legend.height())?;
            let (mut bottom, strip) = (TOP + head - GAP, (panels * 0.1).max(15.0));
            let [ok, latency, leader] = [(panels - strip) * 0.42, (panels - strip) * 0.58, strip]
                .map(|height| {
                    let top = bottom + GAP + Y_NAME;
                    bottom = top + height;
                    Rect { left: LEFT, right: sheet.canvas - MARGIN, top, bottom }
                });
            let time = Scale::linear(0.0, self.horizon, 10);
            self.paint_ok(sheet, ok, &time, "requests within the deadline (%)")?;
            self.paint_latency(sheet, latency, (&time, None), "")?;
            self.paint_leader(sheet, leader, &time)
        })
    }

    fn description(&self) -> String {
        let ok: u64 = self.buckets().map(|bucket| bucket.ok_count).sum();
        let mut text =
            format!("{ok} of {} operations were answered within the deadline.", self.due());
        if let Some(worst) = self.buckets().min_by(|a, b| a.ok_percent().total_cmp(&b.ok_percent()))
        {
            let within = if worst.region.is_empty() { "" } else { " in " };
            let [from, share] = [worst.seconds()[0], worst.ok_percent()].map(rough);
            text += &format!(
                " The worst bucket begins at {from} s with {share} % within the deadline{within}{}.",
                worst.region
            );
        }
        let faults: Vec<&str> = self.faults.words().take(8).collect();
        if !faults.is_empty() {
            text.push_str(&format!(" Faults: {}.", faults.join("; ")));
        }
        text
    }

    fn caption(&self) -> String {
        let latency = match self.is_pooled {
            true => {
                "Without service.csv the median is that of the answered requests of all regions, and a \
                     leader may be cut off; a new sweep mends both. No interval."
            }
            false => {
                "Line: median, unless it lies between two groups of requests. Band: 10th to 90th \
                      percentile, no confidence interval."
            }
        };
        format!(
            "N = {} requests of {} runs by intended start, in buckets of at least {}; those whose deadline \
             is after the run are left out. {latency} {}{}",
            number(self.due() as f64),
            self.of.point.runs.len(),
            self.buckets().map(|bucket| bucket.due_count).min().unwrap_or(0),
            FaultLanes::caption(std::iter::once(&self.faults)),
            self.regions.note(),
        )
    }

    fn paint_ok(&self, sheet: &Sheet<'_>, rect: Rect, time: &Scale, name: &str) -> Drawn {
        self.faults.hatch(sheet, rect)?;
        let y = (&Scale::percent(), name);
        let mut panel = Panel::new(sheet, rect, (time, None), y)?;
        for (place, rows) in self.regions.things.iter().enumerate() {
            for steps in stretches(rows.iter().map(|row| (row.seconds(), Some(row.ok_percent())))) {
                panel.line(&steps, self.color(place), 1.8, DASHES[place])?;
            }
            for row in rows {
                let ends = row.seconds().map(|at| panel.pixel((at, row.ok_percent())));
                sheet.spot(SERIES[place], ends, &[row.told()]);
            }
        }
        Ok(())
    }

    fn paint_latency(
        &self,
        sheet: &Sheet<'_>,
        rect: Rect,
        time: (&Scale, Option<&str>),
        prefix: &str,
    ) -> Drawn {
        self.faults.hatch(sheet, rect)?;
        let values = || self.buckets().flat_map(|row| [10, 50, 90].map(|it| row.at(it))).flatten();
        let scale = match values().any(|value| value <= 0.0) {
            // A logarithmic axis has no place for 0.
            true => Scale::linear(0.0, values().fold(0.0, f64::max), 4),
            false => Scale::decades(values(), 6).unwrap_or_else(|| Scale::linear(0.0, 1.0, 1)),
        };
        let mut name = scale
            .name(if self.is_pooled { "median latency" } else { "latency, p10–p50–p90" }, "ms");
        name.insert_str(0, prefix);
        if self.buckets().any(|row| row.is_bound(90)) {
            name.push_str("; ▲ longer than");
        }
        let mut panel = Panel::new(sheet, rect, time, (&scale, &name))?;
        if values().next().is_none() {
            return note(sheet, rect, "no data: too few requests");
        }
        for (place, rows) in self.regions.things.iter().enumerate() {
            let color = self.color(place);
            let edge =
                |percentile| stretches(rows.iter().map(|row| (row.seconds(), row.at(percentile))));
            for edges in edge(10).into_iter().zip(edge(90)) {
                panel.band(edges.into(), color, if self.is_plain { 0.1 } else { 0.2 })?;
            }
            for steps in stretches(rows.iter().map(|row| (row.seconds(), row.median()))) {
                panel.line(&steps, color, 1.8, DASHES[place])?;
            }
            let mut marked = f64::NEG_INFINITY;
            for row in rows {
                let Some(median) = row.at(50) else { continue };
                let [from, to] = row.seconds();
                sheet.spot(
                    SERIES[place],
                    [from, to].map(|at| panel.pixel((at, median))),
                    &[row.told()],
                );
                let bound =
                    [50, 90].into_iter().find(|it| row.is_bound(*it)).and_then(|it| row.at(it));
                let at = bound.map(|bound| panel.pixel((f64::midpoint(from, to), bound)));
                if let Some(at) = at.filter(|at| at.0 > marked + 12.0) {
                    sheet.marker(Marker::Triangle, at, color)?;
                    marked = at.0;
                }
            }
        }
        Ok(())
    }

    fn paint_leader(&self, sheet: &Sheet<'_>, rect: Rect, time: &Scale) -> Drawn {
        let name = if self.is_pooled {
            "runs with a leader (%)"
        } else {
            "runs whose leader reaches a majority (%)"
        };
        let y = (&Scale::linear(0.0, 100.0, 1), name);
        let mut panel = Panel::new(sheet, rect, (time, Some("simulated time (s)")), y)?;
        if self.slices.iter().all(|slice| slice.leader_share.is_none()) {
            return note(sheet, rect, "n/a: no leader was reported");
        }
        let seconds = |row: &TimelineRow| [row.t_ms / 1000.0, (row.t_ms + row.bucket_ms) / 1000.0];
        let shown = self.slices.iter().filter(|row| seconds(row)[0] < self.horizon);
        for steps in
            stretches(shown.map(|row| (seconds(row), row.leader_share.map(|it| it * 100.0))))
        {
            let floor = vec![(steps[0].0, 0.0), (steps[steps.len() - 1].0, 0.0)];
            panel.band([steps, floor], MUTED, 0.5)?;
        }
        Ok(())
    }

    fn slice(&self) -> String {
        let led = |row: &ServiceRow| {
            let is_within = |it: &&&TimelineRow| {
                (0.0..row.bucket_ms).contains(&(it.t_ms + it.bucket_ms / 2.0 - row.t_ms))
            };
            let shares: Vec<f64> =
                self.slices.iter().filter(is_within).filter_map(|it| it.leader_share).collect();
            (!shares.is_empty()).then(|| shares.iter().sum::<f64>() / shares.len() as f64)
        };
        CsvText::table(
            self.buckets().map(|row| (row, led(row))),
            &[
                ("point_id", |(row, _)| Cell::text(&row.point_id)),
                ("t_s", |(row, _)| Cell::number(row.seconds()[0])),
                ("due_count", |(row, _)| Cell::count(row.due_count)),
                ("ok_count", |(row, _)| Cell::count(row.ok_count)),
                ("ok_pct", |(row, _)| Cell::number(row.ok_percent())),
                ("p50_ms", |(row, _)| Cell::number(row.at(50))),
                ("p99_ms", |(row, _)| Cell::number(row.at(99))),
                ("leader_share", |(_, led)| Cell::number(*led)),
                ("region", |(row, _)| Cell::text(&row.region)),
                ("until_s", |(row, _)| Cell::number(row.seconds()[1])),
                ("p10_ms", |(row, _)| Cell::number(row.at(10))),
                ("p90_ms", |(row, _)| Cell::number(row.at(90))),
                ("censored_from_pct", |(row, _)| Cell::number(row.censored_from_pct)),
            ],
        )
    }
}

/// Availability and latency of the only point of a sweep, below the picture of one of its runs.
pub(super) struct Below<'a>(View<'a>);

impl<'a> Below<'a> {
    /// The height of each panel.
    const PANEL: f64 = 80.0;

    /// Returns the panels for a window in seconds; `None` if no request was due in it.
    pub(super) fn of(tables: &'a Tables, [from, to]: [f64; 2], frame: Frame) -> Option<Self> {
        let point = tables.runs.points.first()?;
        let of = Pictured { point, subject: String::new(), name: String::new(), frame };
        let mut view = View { is_plain: true, ..View::of(tables, of) };
        // The lanes show the faults, at the times of their own run.
        view.faults = FaultLanes::new(std::iter::empty(), to, (0.0, 1.0));
        for rows in &mut view.regions.things {
            for row in rows.iter_mut() {
                let [start, end] = row.seconds().map(|at| at.max(from).min(to) * 1000.0);
                (row.t_ms, row.bucket_ms) = (start, end - start);
            }
            rows.retain(|row| row.bucket_ms > 0.0);
        }
        view.regions.things.retain(|rows| !rows.is_empty());
        (view.due() > 0).then_some(Self(view))
    }

    pub(super) fn height(&self) -> f64 {
        self.0.legend().height() + 2.0 * (GAP + Y_NAME + Self::PANEL) + X_LABELS
    }

    pub(super) fn caption(&self) -> String {
        format!(
            "Lower panels: N = {} requests of {} runs, by intended start, aligned at the first fault. Line: \
             median latency. Band: 10th to 90th percentile.{}",
            number(self.0.due() as f64),
            self.0.of.point.runs.len(),
            self.0.regions.note(),
        )
    }

    pub(super) fn paint(
        &self,
        sheet: &Sheet<'_>,
        (left, top): (f64, f64),
        time: &Scale,
        deadline: &str,
    ) -> Drawn {
        let Self(view) = self;
        let [ok, latency] = [1.0, 2.0].map(|count| {
            let bottom = top + count * (GAP + Y_NAME + Self::PANEL);
            Rect { left, right: sheet.canvas - MARGIN, top: bottom - Self::PANEL, bottom }
        });
        view.paint_ok(
            sheet,
            ok,
            time,
            &format!("all seeds: requests served within {deadline} (%)"),
        )?;
        view.paint_latency(sheet, latency, (time, Some("simulated time (s)")), "all seeds: ")?;
        view.legend().paint_dashes(sheet, latency.bottom + X_LABELS)
    }
}

/// Values from one time to another as step lines; a time without a value is a gap.
fn stretches(steps: impl Iterator<Item = ([f64; 2], Option<f64>)>) -> Vec<Vec<(f64, f64)>> {
    let mut stretches: Vec<Vec<(f64, f64)>> = Vec::new();
    for ([from, to], value) in steps {
        let Some(value) = value else { continue };
        match stretches.last_mut() {
            Some(line) if (line[line.len() - 1].0 - from).abs() < 1e-7 => {
                line.extend([(from, value), (to, value)]);
            }
            _ => stretches.push(vec![(from, value), (to, value)]),
        }
    }
    stretches
}

/// What stands in a panel that has nothing to show.
fn note(sheet: &Sheet<'_>, rect: Rect, text: &str) -> Drawn {
    sheet.text(rect.middle(), text, SMALL, MUTED, Anchor::Middle)
}
