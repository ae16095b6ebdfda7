//! Draws both distributions of the outage for each case.

use std::path::Path;

use plotters::prelude::*;
use synod_test::TaskResult;

use crate::Comparison;

const LONGEST: f64 = 4.0;
const FONT: (&str, u32) = ("sans-serif", 16);
const ORANGE: RGBColor = RGBColor(230, 159, 0);

pub(super) fn draw(comparisons: &[Comparison], columns: usize, file: &Path) -> TaskResult {
    let sheet = SVGBackend::new(file, (960, 540)).into_drawing_area();
    sheet.fill(&WHITE)?;

    let panels = sheet.split_evenly((comparisons.len() / columns, columns));
    for (panel, Comparison { title, binary, preset }) in panels.iter().zip(comparisons) {
        let mut builder = ChartBuilder::on(panel);
        builder.caption(title, FONT).margin(12).x_label_area_size(42).y_label_area_size(50);
        let mut chart = builder.build_cartesian_2d(0.0..LONGEST, 0.0..1.0)?;
        chart
            .configure_mesh()
            .disable_mesh()
            .label_style(FONT)
            .x_labels(5)
            .y_labels(3)
            .x_desc("outage (s)")
            .y_desc("share of runs")
            .draw()?;

        for (name, outages, style) in
            [("preset", preset, ORANGE.stroke_width(4)), ("binary", binary, BLACK.stroke_width(1))]
        {
            let series = chart.draw_series([PathElement::new(steps(outages), style)])?;
            series.label(name).legend(move |(x, y)| PathElement::new([(x, y), (x + 20, y)], style));
        }
        chart
            .configure_series_labels()
            .label_font(FONT)
            .position(SeriesLabelPosition::LowerRight)
            .draw()?;
    }
    Ok(sheet.present()?)
}

/// The share of the runs up to each outage.
fn steps(sorted: &[f64]) -> Vec<(f64, f64)> {
    let (mut points, mut share) = (Vec::new(), 0.0);
    for &outage in sorted.iter().filter(|outage| **outage < LONGEST) {
        points.push((outage, share));
        share += 1.0 / sorted.len() as f64;
        points.push((outage, share));
    }
    points.push((LONGEST, share));
    points
}
