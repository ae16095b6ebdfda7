//! Charts with one picture per point: selection, titles and file names.

use super::series::{distinguishing, settings, subject};
use super::shown::Shown;
use super::{Drawing, Picture, Undrawn};
use crate::row::{Point, Runs, Tables};
use crate::size::Frame;
use std::collections::BTreeSet;

/// At most so many points have a picture of their own: nobody looks through a hundred.
const PICTURES_MAX: usize = 6;

/// A point that has a picture of its own.
pub(super) struct Pictured<'a> {
    pub(super) point: &'a Point,
    /// Which it is, with the parameters that tell it apart from the others.
    pub(super) subject: String,
    /// The picture's name, which is part of a file's.
    pub(super) name: String,
    pub(super) frame: Frame,
}

/// The names of the points that have pictures where all points could, or all of those `asked` for.
pub(crate) fn pictured<'a>(runs: &'a Runs, asked: Option<&BTreeSet<String>>) -> BTreeSet<&'a str> {
    let points = runs.points.iter().map(|point| point.id.as_str());
    let points = points.filter(|id| asked.is_none_or(|asked| asked.contains(*id))).collect();
    Shown::of(points, PICTURES_MAX, "points").things.into_iter().collect()
}

/// A picture of each of these points that has what is drawn, as many as anybody looks at.
pub(super) fn each_point<'a>(
    tables: &Tables,
    chart: &str,
    points: Vec<&'a Point>,
    picture: impl Fn(Pictured<'a>) -> Result<Picture, Undrawn>,
) -> Result<Drawing, Undrawn> {
    let (runs, frame) = (&tables.runs, tables.frame());
    let params = distinguishing(runs, &points, &[]);
    let shown = Shown::of(points, PICTURES_MAX, "points");
    let mut taken: Vec<String> = Vec::new();
    let (mut pictures, mut lacking) = (Vec::new(), Vec::new());
    for &point in &shown.things {
        let name = picture_name(chart, &point.id, &taken);
        taken.push(name.clone());
        let mut subject = subject(std::iter::once(point));
        if !params.is_empty() {
            subject = format!("{subject}, {}", settings(runs, point, &params));
        }
        match picture(Pictured { point, subject, name, frame }) {
            Ok(picture) => pictures.push(picture),
            Err(Undrawn::Lacking(reason)) => lacking.push(reason),
            Err(failed) => return Err(failed),
        }
    }
    let without = match lacking.first() {
        Some(reason) if pictures.is_empty() => return Err(Undrawn::lacking(reason)),
        Some(reason) => Some(format!("points without a picture: {} ({reason})", lacking.len())),
        None => None,
    };
    let left_out: Vec<String> = shown.left_out().into_iter().chain(without).collect();
    let left_out = (!left_out.is_empty()).then(|| left_out.join("; "));
    Ok(Drawing { pictures, left_out })
}

/// `<chart>-<point>`, safe as a part of a file name and different from those taken.
fn picture_name(chart: &str, point_id: &str, taken: &[String]) -> String {
    let safe = |letter: char| match letter {
        'a'..='z' | 'A'..='Z' | '0'..='9' | '-' | '_' => letter,
        _ => '_',
    };
    let safe: String = point_id.chars().map(safe).take(60).collect();
    let base = format!("{chart}-{safe}");
    let numbered = (2..).map(|number| format!("{base}-{number}"));
    let mut names = std::iter::once(base.clone()).chain(numbered);
    names.find(|name| !taken.contains(name)).unwrap_or(base)
}
