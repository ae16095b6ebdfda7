//! Measures over a numeric setting: a panel for each, with a line for each series.

use super::{Band, Form, Measure, Summary, axis_name};
use crate::plot::curves::Panel;
use crate::plot::dots::{self, Dot, Height, Style};
use crate::plot::label;
use crate::plot::legend::Legend;
use crate::plot::palette::{ALARM, INK, SERIES_MAX};
use crate::plot::scale::{Scale, number};
use crate::plot::sheet::{Anchor, Drawn, MARGIN, NARROW, Rect, SMALL, Sheet, X_LABELS};

/// The room of the heading of a panel.
const HEAD: f64 = 26.0;

/// Whether values span two decades and have no zero.
fn is_logarithmic(values: impl Iterator<Item = f64> + Clone) -> bool {
    let (least, most) = (values.clone().fold(f64::INFINITY, f64::min), values.fold(0.0, f64::max));
    least > 0.0 && most >= 100.0 * least
}

/// The form, if the axis has at least three numbers and each series at least two of them.
pub(super) fn form(summary: &Summary, canvas: f64) -> Option<Form<'_>> {
    let mut places: Vec<f64> = summary.rows.iter().map(|row| row.x).collect::<Option<_>>()?;
    places.sort_by(f64::total_cmp);
    places.dedup();
    let series = summary.series();
    let mut measures = summary.plain();
    measures.retain(|it| !it.is_zero());
    let is_line =
        |name: &&String| summary.rows.iter().filter(|row| row.series == **name).count() > 1;
    // A line cannot say that a configuration misses its limit without a value, as one that never recovers does.
    let has_gap = |it: &&Measure| {
        !it.limits.is_empty() && it.values.iter().any(|value| value.value.is_none())
    };
    let has_whiskers = measures.iter().flat_map(|it| &it.values).any(|it| it.interval.is_some());
    if places.len() < 3
        || measures.iter().any(has_gap)
        || series.len() > SERIES_MAX
        || !series.iter().all(is_line)
        || measures.is_empty()
    {
        return None;
    }
    let fitting = if canvas < NARROW { 1 } else { 3 };
    let per_band = measures.len().div_ceil(measures.len().div_ceil(fitting));
    let width = (canvas - MARGIN) / per_band as f64;
    let height = if measures.len() <= fitting && canvas >= NARROW { 280.0 } else { 140.0 };
    let x = match is_logarithmic(places.iter().copied()) {
        true => Scale::at(places),
        false => Scale::marked(&places, |place| {
            (label::width(&number(place), SMALL) + 8.0) / (width - 70.0)
        }),
    };
    let names: Vec<String> = series.iter().map(|name| label::clean(name)).collect();
    let legend = Legend::of(&names, canvas);
    let mut bands =
        vec![Band::new(legend.height() + 8.0, move |sheet, top| legend.paint(sheet, top, true))];
    for own in measures.chunks(per_band).map(<[_]>::to_vec) {
        let x = x.clone();
        bands.push(Band::new(HEAD + height + X_LABELS + 6.0, move |sheet, top| {
            for (at, measure) in own.iter().enumerate() {
                let corner = (MARGIN + at as f64 * width, top);
                let room = Rect::within(corner, (width - MARGIN - 6.0, HEAD + height), 0.0);
                paint(sheet, room, summary, measure, &x)?;
            }
            Ok(())
        }));
    }
    let whiskers = "Whiskers: 95 % confidence intervals, where the runs differ.";
    let caption = if has_whiskers { whiskers.to_owned() } else { String::new() };
    Some(Form { title: format!("{} by {}", Summary::names(&measures), summary.by), caption, bands })
}

fn paint(sheet: &Sheet<'_>, room: Rect, summary: &Summary, measure: &Measure, x: &Scale) -> Drawn {
    let limits = measure.limits.iter().map(|(limit, _)| *limit);
    let most = measure.extent().chain(limits.clone()).fold(0.0, f64::max);
    let (factor, unit) = measure.unit(most);
    let values = measure.values.iter().filter_map(|it| it.value).chain(limits);
    let values = values.map(|value| value * factor);
    let y = match Scale::decades(values.clone().chain([most * factor]), 6)
        .filter(|_| is_logarithmic(values))
    {
        Some(scale) => scale,
        None => Scale::linear(0.0, most * factor * 1.08, 5),
    };
    let heading = label::shorten(
        &axis_name(&y, &measure.heading(summary), unit),
        13.0,
        room.right - room.left + MARGIN,
    );
    sheet.text((room.left, room.top + 9.0), &heading, 13.0, INK, Anchor::Start)?;
    let rect = Rect { left: room.left + y.room(), top: room.top + HEAD, ..room };
    let by = summary.by.replace('_', " ");
    let mut panel =
        Panel::new(sheet, rect, (x, Some(&axis_name(x, &by, &summary.x_unit))), (&y, ""))?;
    for (limit, words) in &measure.limits {
        let ends = [x.from(), x.to()].map(|end| (end, limit * factor));
        panel.line(&ends, ALARM, 1.5, Some((5.0, 3.0)))?;
        let (left, height) = panel.pixel(ends[0]);
        sheet.text((left + 6.0, height - 9.0), words, SMALL, ALARM, Anchor::Start)?;
    }
    for (place, name) in summary.series().into_iter().enumerate() {
        let own = summary.rows.iter().zip(&measure.values).filter(|(row, _)| row.series == *name);
        let mut own: Vec<_> = own.filter_map(|(row, value)| Some((row.x?, value))).collect();
        own.sort_by(|one, next| one.0.total_cmp(&next.0));
        let mut all = Vec::new();
        for (x, value) in own {
            let height = if value.is_censored { Height::AtLeast } else { Height::Known };
            all.push(Dot {
                x,
                height: value.value.map_or(Height::Unknown, |y| height(y * factor)),
                interval: value.interval.map(|ends| ends.map(|end| end * factor)),
                told: vec![format!(
                    "{} at {} {}: {}",
                    measure.name,
                    summary.by,
                    number(x),
                    value.text
                )],
            });
        }
        dots::paint(&mut panel, place, &all, Style::Line { aside: 0.0 })?;
    }
    Ok(())
}
