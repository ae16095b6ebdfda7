//! Lines of several points in one frame, under a legend.

use super::curves::{Panel, Y_NAME};
use super::legend::Legend;
use super::scale::{Axis, Scale};
use super::sheet::{Drawn, MARGIN, Rect, TOP, Told, X_LABELS};
use super::shown::Shown;
use super::{Drawing, Undrawn};

pub(super) struct Overlay<'a> {
    /// The name of the chart, and its title.
    pub(super) chart: [&'static str; 2],
    /// The names of the lines, in the order of the palette.
    pub(super) names: Vec<String>,
    /// The horizontal and the vertical axis, each with its usual name.
    pub(super) scales: [(Scale, String); 2],
    pub(super) axes: &'a [Axis; 2],
    /// The room below the name of the horizontal axis, in pixels.
    pub(super) foot: f64,
}

impl Overlay<'_> {
    pub(super) fn draw<T>(
        &self,
        shown: &Shown<T>,
        mut told: Told,
        paint: impl Fn(&mut Panel<'_, '_>) -> Drawn,
    ) -> Result<Drawing, Undrawn> {
        told.caption.push_str(&shown.note());
        let [x, y] = [0, 1].map(|at| {
            (&self.scales[at].0, self.axes[at].label.as_deref().unwrap_or(&self.scales[at].1))
        });
        let canvas = told.frame.size.canvas();
        let legend = Legend::of(&self.names, canvas);
        let (left, right, top) =
            (MARGIN + y.0.room(), canvas - MARGIN - 8.0, TOP + legend.height() + Y_NAME + 4.0);
        let fixed = top - TOP + X_LABELS + self.foot;
        let height = told.fitted(fixed, [((right - left) * 0.62).min(330.0).round(), 60.0]);
        let picture = told.picture(self.chart, fixed + height, |sheet| {
            legend.paint(sheet, TOP, false)?;
            let rect = Rect { left, right, top, bottom: top + height };
            paint(&mut Panel::labelled(sheet, rect, (x.0, Some(x.1)), y)?)
        })?;
        Ok(Drawing { pictures: vec![picture], left_out: shown.left_out() })
    }
}
