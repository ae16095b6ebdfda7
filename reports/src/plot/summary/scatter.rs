//! A trade-off: one measure against another, with the Pareto front.

use super::{Band, Form, Measure, Summary, axis_name};
use crate::plot::curves::{Panel, Y_NAME};
use crate::plot::label;
use crate::plot::palette::{INK, MUTED, Marker};
use crate::plot::scale::Scale;
use crate::plot::sheet::{Anchor, Drawn, MARGIN, Rect, SMALL, Sheet, X_LABELS};

/// One axis: a measure in the unit that is drawn.
struct Axis<'a> {
    measure: &'a Measure,
    factor: f64,
    scale: Scale,
    name: String,
}

impl<'a> Axis<'a> {
    /// The axis of a metric, if every row has an exact value of it.
    fn of(summary: &'a Summary, metric: &str) -> Option<Self> {
        let measure = summary.measures.iter().find(|measure| measure.metric == metric)?;
        if measure.values.iter().any(|it| it.value.is_none() || it.is_censored) {
            return None;
        }
        let (least, most) =
            (measure.extent().reduce(f64::min)?, measure.extent().reduce(f64::max)?);
        let (factor, unit) = measure.unit(most);
        let (least, most) = (least * factor, most * factor);
        let pad = (most - least) * 0.15;
        let scale = match unit {
            _ if least > 0.0 && most >= 100.0 * least => {
                Scale::decades([least / 1.5, most * 1.5].into_iter(), 6)?
            }
            "%" => Scale::linear((least - pad).max(0.0), most + pad, 6),
            _ => Scale::linear(0.0, most * 1.15, 6),
        };
        let better = if measure.is_gain { "higher" } else { "lower" };
        let name =
            format!("{}: {better} is better", axis_name(&scale, &measure.heading(summary), unit));
        Some(Self { measure, factor, scale, name })
    }

    fn at(&self, row: usize) -> f64 {
        self.measure.values[row].value.unwrap_or_default() * self.factor
    }

    /// A number that grows as the row gets better.
    fn merit(&self, row: usize) -> f64 {
        if self.measure.is_gain { self.at(row) } else { -self.at(row) }
    }

    /// The highest merit that the interval of the row allows.
    fn best_merit(&self, row: usize) -> f64 {
        match self.measure.values[row].interval {
            Some([_, hi]) if self.measure.is_gain => hi * self.factor,
            Some([lo, _]) => -lo * self.factor,
            None => self.merit(row),
        }
    }
}

/// The rows that no other row matches in both measures and beats in one, from left to right. `own` gives the merit
/// with which a row defends its place.
fn front<'a>([x, y]: &[Axis<'a>; 2], own: fn(&Axis<'a>, usize) -> f64) -> Vec<usize> {
    let rows = 0..x.measure.values.len();
    let merit = |row: usize| (x.merit(row), y.merit(row));
    let best = |row: usize| (own(x, row), own(y, row));
    let beats =
        |one: (f64, f64), other: (f64, f64)| one.0 >= other.0 && one.1 >= other.1 && one != other;
    let is_beaten = |row: &usize| rows.clone().any(|other| beats(merit(other), best(*row)));
    let mut front: Vec<usize> = rows.clone().filter(|row| !is_beaten(row)).collect();
    front.sort_by(|one, next| x.at(*one).total_cmp(&x.at(*next)));
    front
}

/// The form, if two measures are traded against each other.
pub(super) fn form(summary: &Summary, canvas: f64) -> Option<Form<'_>> {
    let [x, y] = summary.trade_off.as_ref().filter(|_| (2..=24).contains(&summary.rows.len()))?;
    let axes = [Axis::of(summary, x)?, Axis::of(summary, y)?];
    let title = format!("{} against {}", axes[1].measure.name, axes[0].measure.name);
    let height = 300.0;
    let band = Band::new(Y_NAME + height + X_LABELS + 16.0, move |sheet, top| {
        let (left, top) = (MARGIN + axes[1].scale.room(), top + Y_NAME);
        paint(
            sheet,
            Rect { left, top, right: canvas - MARGIN - 8.0, bottom: top + height },
            summary,
            &axes,
        )
    });
    let caption = "Dashed line: the Pareto front of the estimates. Rings: configurations that may be on it, given \
                   their 95 % confidence intervals (whiskers).";
    Some(Form { title, caption: caption.to_owned(), bands: vec![band] })
}

fn paint(sheet: &Sheet<'_>, rect: Rect, summary: &Summary, axes: &[Axis<'_>; 2]) -> Drawn {
    let [x, y] = axes;
    let mut panel = Panel::new(sheet, rect, (&x.scale, Some(&x.name)), (&y.scale, &y.name))?;
    let (place, front) = (|row: usize| (x.at(row), y.at(row)), front(axes, Axis::merit));
    let candidates = self::front(axes, Axis::best_merit);
    panel.line(
        &front.iter().copied().map(place).collect::<Vec<_>>(),
        MUTED,
        1.2,
        Some((5.0, 4.0)),
    )?;
    let pixels: Vec<(f64, f64)> =
        (0..summary.rows.len()).map(|row| panel.pixel(place(row))).collect();
    let mut taken: Vec<Rect> =
        pixels.iter().map(|(x, y)| Rect::within((x - 8.0, y - 8.0), (16.0, 16.0), 0.0)).collect();
    for (row, &at) in pixels.iter().enumerate() {
        let (colour, [across, up]) =
            (summary.colour(row), [x, y].map(|axis| &axis.measure.values[row]));
        if let Some(ends) = across.interval {
            panel.bar(ends.map(|end| (end * x.factor, y.at(row))), colour, 1.0)?;
        }
        if let Some(ends) = up.interval {
            panel.bar(ends.map(|end| (x.at(row), end * y.factor)), colour, 1.0)?;
        }
        sheet.marker(Marker::Circle, at, colour)?;
        if candidates.contains(&row) {
            sheet.line(&crate::plot::sheet::circle(at, 8.0), INK, 1.3)?;
        }
        let name = label::clean(&summary.rows[row].label);
        sheet.spot(colour, [at; 2], &[format!("{name}: {}, {}", up.text, across.text)]);
        let name = label::shorten(&name, SMALL + 1.0, (rect.right - rect.left) * 0.6);
        let room = free_room(at, label::width(&name, SMALL + 1.0), rect, &taken);
        if (room.middle().1 - at.1).abs() > 16.0 {
            sheet.line(&[at, (at.0.clamp(room.left, room.right), room.middle().1)], MUTED, 0.6)?;
        }
        sheet.text((room.left, room.middle().1), &name, SMALL + 1.0, INK, Anchor::Start)?;
        taken.push(room);
    }
    Ok(())
}

/// The place nearest to a point at which a label of this width covers nothing else. The front rises, so places
/// below come first.
fn free_room((x, y): (f64, f64), width: f64, rect: Rect, taken: &[Rect]) -> Rect {
    let shifts =
        (1..8).flat_map(|step| [1.0, -1.0].map(|side| side * (f64::from(step) * 16.0 - 2.0)));
    let places =
        shifts.flat_map(|down| [x + 10.0, x - 10.0 - width].map(|left| (left, y + down - 7.5)));
    let mut rooms = places.map(|(left, top)| {
        Rect::within((left.min(rect.right - width).max(rect.left + 2.0), top), (width, 15.0), 0.0)
    });
    let first = rooms.clone().next().unwrap_or(rect);
    let covers = |room: &Rect, other: &Rect| {
        room.left < other.right
            && other.left < room.right
            && room.top < other.bottom
            && other.top < room.bottom
    };
    let is_free = |room: &Rect| {
        room.top >= rect.top
            && room.bottom <= rect.bottom
            && !taken.iter().any(|other| covers(room, other))
    };
    rooms.find(is_free).unwrap_or(first)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plot::summary::Value;

    #[test]
    fn the_front_has_the_rows_that_nothing_dominates() {
        let measure = |metric: &str, is_gain: bool, values: [f64; 5]| Measure {
            metric: metric.to_owned(),
            is_gain,
            values: values.map(|value| Value { value: Some(value), ..Value::default() }).into(),
            ..Measure::default()
        };
        let measures = vec![
            measure("tokens_count", false, [30.0, 10.0, 20.0, 30.0, 10.0]),
            measure("right_ratio", true, [0.9, 0.6, 0.5, 0.8, 0.4]),
        ];
        let summary = Summary { measures, ..Summary::default() };
        let axes =
            ["tokens_count", "right_ratio"].map(|it| Axis::of(&summary, it).expect("values"));
        assert_eq!(front(&axes, Axis::best_merit), [1, 0]);

        let mut noisy = summary.clone();
        noisy.measures[1].values[2].interval = Some([0.35, 0.65]);
        let axes = ["tokens_count", "right_ratio"].map(|it| Axis::of(&noisy, it).expect("values"));
        assert_eq!(front(&axes, Axis::merit), [1, 0]);
        assert_eq!(front(&axes, Axis::best_merit), [1, 2, 0]);
    }
}
