//! Divergence of replicas over time: number of different states, one panel per point.
//!
//! The panels share their axes, so that what drifts apart further, or for longer, looks it. Faults
//! are hatched through them, and named above the first panel that has them.

use super::curves::{EndLabel, Panel, Y_NAME};
use super::fan::{self, Column, Course, Fan};
use super::fault_lanes::FaultLanes;
use super::label;
use super::palette::{INK, SERIES, SERIES_MAX};
use super::scale::{Scale, rough};
use super::series::{counts, named, subject, with_curve};
use super::sheet::{
    Anchor, Drawn, LINE, MARGIN, NARROW, Rect, SMALL, Sheet, Size, TOP, Told, X_LABELS, Y_LABELS,
};
use super::{Chart, Drawing, Undrawn};
use crate::row::{FaultRow, Point, Tables};
use crate::stats::is_supported;

pub(super) const CHART: Chart = Chart {
    name: "divergence",
    question: "How far do replicas diverge?",
    table: "series.csv",
    feeds: &[CURVE],
    draw: |tables| Drawing::of(draw(tables)),
};

const CURVE: &str = "distinct_states";
const PANEL: f64 = 104.0;
const GAP: f64 = 20.0;
const LABELS: f64 = 200.0;
/// The panels' left edge.
const LEFT: f64 = MARGIN + Y_LABELS;

/// Their right edge, and the room above each for its name where there is none beside it.
fn room(size: Size) -> (f64, f64) {
    let canvas = size.canvas();
    if canvas < NARROW {
        (canvas - MARGIN - 12.0, 2.0 * LINE + 8.0)
    } else {
        (canvas - MARGIN - LABELS, 0.0)
    }
}
/// At how many places of the time axis the runs are looked at.
const PLACES: u32 = 150;
/// The most ticks of a panel's vertical axis.
const TICKS: f64 = 4.0;

/// One panel.
struct View<'a> {
    point: &'a Point,
    name: String,
    /// By time in seconds.
    fan: Fan,
    faults: FaultLanes,
    /// Whether the panel above has the same faults, and so their names.
    named_above: bool,
}

impl View<'_> {
    /// Room above the panel.
    fn head(&self) -> f64 {
        if self.named_above { 0.0 } else { self.faults.height() }
    }

    /// How long the median run is apart, in seconds.
    fn apart(&self) -> f64 {
        let is_apart = |column: &Column| column.median().is_some_and(|states| states > 1.0);
        let pairs = self.fan.columns.windows(2);
        pairs.filter(|pair| is_apart(&pair[0])).map(|pair| pair[1].x - pair[0].x).sum()
    }

    fn remark(&self) -> String {
        if let Some(most) = self.fan.most_of_single_runs() {
            return format!("single runs: at most {most} states");
        }
        match self.fan.columns.iter().filter_map(Column::median).reduce(f64::max) {
            Some(most) if most > 1.0 => {
                format!("median: at most {} states, divergent for {} s", most, rough(self.apart()))
            }
            _ => "median: no divergence".to_owned(),
        }
    }
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let mut points = with_curve(tables, CURVE)?;
    let curves = fan::curves(tables, CURVE);
    points.retain(|point| is_supported(curves[point.id.as_str()].len(), 0.5));
    if points.is_empty() {
        return Err(Undrawn::lacking("no point has runs enough for a median of its states"));
    }
    let shown = named(&tables.runs, points, SERIES_MAX);
    let chosen: Vec<&Point> = shown.things.iter().map(|(point, _)| *point).collect();
    let runs = |point: &Point| &curves[point.id.as_str()];
    let all = || chosen.iter().flat_map(|point| runs(point).iter().flatten());
    let faults = |point: &Point| {
        let own = tables.faults.iter().filter(|fault| fault.point_id == point.id);
        own.collect::<Vec<&FaultRow>>()
    };
    let healed = chosen.iter().flat_map(|point| faults(point)).filter_map(|fault| fault.to_ms);
    let last_ms = all().map(|(at_ms, _)| *at_ms).chain(healed).fold(0.0, f64::max);
    let most = all().map(|(_, states)| *states).fold(1.0, f64::max);
    let horizon = if last_ms > 0.0 { last_ms / 1000.0 } else { 1.0 };
    let (right, above) = room(tables.size);
    let mut views: Vec<View<'_>> = Vec::new();
    for (place, (point, name)) in shown.things.iter().enumerate() {
        let own = faults(point);
        let above = place.checked_sub(1).map(|above| faults(chosen[above]));
        let seconds: Vec<fan::Steps> = runs(point)
            .iter()
            .map(|run| run.iter().map(|(at_ms, states)| (at_ms / 1000.0, *states)).collect())
            .collect();
        let places = (0..=PLACES).map(|place| horizon * f64::from(place) / f64::from(PLACES));
        views.push(View {
            point,
            name: name.clone(),
            fan: Fan::at(&seconds, places),
            faults: FaultLanes::new(own.iter().copied(), horizon, (LEFT, right)),
            named_above: above.is_some_and(|above| are_alike(&above, &own)),
        });
    }
    let (x, y) =
        (Scale::linear(0.0, horizon, 10), Scale::linear(0.0, most, most.min(TICKS) as usize));
    let (panels, heads) = (views.len() as f64, views.iter().map(View::head).sum::<f64>());
    let heads = heads + panels * above;
    let fixed = Y_NAME + heads + (panels - 1.0) * GAP + X_LABELS;
    let names = [CHART.name, "Divergence of replicas"];
    let told = told(&views, &shown.note(), tables.frame());
    let height = told.fitted(fixed, [panels * PANEL, panels * 30.0]);
    let picture = told.picture(names, fixed + height, |sheet| {
        paint(sheet, &views, (&x, &y), [right, above, height / panels])
    })?;
    Ok(Drawing { pictures: vec![picture], left_out: shown.left_out() })
}

/// Whether two points have the same faults at the same times.
fn are_alike(one: &[&FaultRow], other: &[&FaultRow]) -> bool {
    let told =
        |fault: &&FaultRow| (fault.kind.clone(), fault.label.clone(), fault.from_ms, fault.to_ms);
    one.iter().map(told).eq(other.iter().map(told))
}

fn told(views: &[View<'_>], note: &str, frame: crate::size::Frame) -> Told {
    let told: Vec<String> =
        views.iter().map(|view| format!("{}: {}", view.name, view.remark())).collect();
    let named = views.iter().filter(|view| !view.named_above).map(|view| &view.faults);
    Told {
        frame,
        subject: subject(views.iter().map(|view| view.point)),
        description: format!("Different states that replicas are in. {}.", told.join("; ")),
        caption: format!(
            "N = {} runs per panel. {} Replicas with the same updates and the same value are in \
             the same state. Ended runs keep their last value. {}{note}",
            counts(views.iter().map(|view| view.fan.runs)),
            fan::caption(views.iter().map(|view| &view.fan)),
            FaultLanes::caption(named),
        ),
        slice: fan::slice("t_s", views.iter().map(|view| (view.point, &view.fan))),
    }
}

fn paint(
    sheet: &Sheet<'_>,
    views: &[View<'_>],
    (x, y): (&Scale, &Scale),
    [right, above, height]: [f64; 3],
) -> Drawn {
    sheet.text(
        (MARGIN, TOP + 8.0),
        "Different states of the replicas",
        SMALL,
        INK,
        Anchor::Start,
    )?;
    let mut top = TOP + Y_NAME;
    for (index, view) in views.iter().enumerate() {
        let (name, remark) = (view.name.clone(), view.remark());
        if above > 0.0 {
            let lines = [(&name, SERIES[index]), (&remark, INK)];
            for (row, (line, ink)) in lines.into_iter().enumerate() {
                let line = label::shorten(line, SMALL, right - MARGIN);
                let at = (MARGIN, top + (row as f64 + 0.5) * LINE);
                sheet.text(at, &line, SMALL, ink, Anchor::Start)?;
            }
            top += above;
        }
        if !view.named_above {
            view.faults.paint_names(sheet, top)?;
        }
        top += view.head();
        let rect = Rect { left: LEFT, right, top, bottom: top + height };
        view.faults.hatch(sheet, rect)?;
        let x_name = (index + 1 == views.len()).then_some("simulated time (s)");
        let mut panel = Panel::new(sheet, rect, (x, x_name), (y, ""))?;
        let color = SERIES[index];
        let end = view.fan.paint(&mut panel, (1.0, Course::Stepped), color)?;
        let end = end.map_or((rect.right, rect.bottom), |end| panel.pixel(end));
        if above == 0.0 {
            panel.names.push(EndLabel { end, color, name, remark, sample: None });
        }
        panel.finish()?;
        top = rect.bottom + GAP;
    }
    Ok(())
}
