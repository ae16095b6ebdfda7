//! Series can be told apart without colour.

use std::collections::BTreeSet;

use roxmltree::{Document, Node};

use super::fixtures::fixture;
use crate::plot::hatching::STROKE;
use crate::plot::palette::SERIES_MAX;
use crate::plot::sheet::units;
use crate::plot::summary::{Measure, Row, Summary, Value};
use crate::plot::{Asked, ChartSpec, Frame, Size, detection_time, pdf, png};

/// The directions of the lines in a bar, as the signs of their steps in x and y.
type Pattern = BTreeSet<(i32, i32)>;

fn coordinates(node: Node<'_, '_>) -> Vec<i32> {
    let points = node.attribute("points").unwrap_or_default();
    points.split([' ', ',']).filter_map(|number| number.parse().ok()).collect()
}

/// The pattern of the lines that are drawn right after a bar. They must stay within it.
fn pattern(bar: Node<'_, '_>) -> Pattern {
    let [left, top, _, _, right, bottom, _, _] = coordinates(bar)[..] else { panic!("{bar:?}") };
    let is_inside =
        |x: i32, y: i32| (left - 1..=right + 1).contains(&x) && (top - 1..=bottom + 1).contains(&y);
    let width = units(STROKE).to_string();

    let mut pattern = Pattern::new();
    for line in bar.next_siblings().skip(1).filter(|node| node.is_element()) {
        if line.attribute("stroke-width") != Some(width.as_str()) {
            break;
        }
        let [x1, y1, x2, y2] = coordinates(line)[..] else { panic!("{line:?}") };
        assert!(is_inside(x1, y1) && is_inside(x2, y2), "{line:?} leaves {bar:?}");
        // Rounding decides the direction of a stub in a corner.
        if (x2 - x1).abs() + (y2 - y1).abs() > 10 {
            pattern.insert(((x2 - x1).signum(), (y2 - y1).signum()));
        }
    }
    pattern
}

/// Each colour has one pattern in its bars and in the legend, and no other colour has that pattern.
fn assert_distinct_bars(svg: &str) {
    let document = Document::parse(svg).expect("well-formed XML");
    let mut looks: BTreeSet<(String, Pattern)> = BTreeSet::new();
    for bar in document.descendants().filter(|node| node.has_tag_name("polygon")) {
        looks.insert((bar.attribute("fill").expect("present").to_owned(), pattern(bar)));
    }
    let patterns: BTreeSet<&Pattern> = looks.iter().map(|look| &look.1).collect();
    assert_eq!([looks.len(), patterns.len()], [SERIES_MAX; 2], "{looks:?}");

    // The other formats draw those lines too.
    let stroke = format!("stroke-width=\"{}\"", units(STROKE));
    let plain: String = svg.split_inclusive('\n').filter(|line| !line.contains(&stroke)).collect();
    assert!(png(svg).expect("a PNG") != png(&plain).expect("a PNG"));
    assert!(pdf(svg).expect("a PDF") != pdf(&plain).expect("a PDF"));
}

#[test]
fn grouped_bars_differ_in_hatching() {
    let mut summary = Summary::default();
    for place in 0..SERIES_MAX {
        summary.rows.push(Row { label: format!("candidate {place}"), ..Row::default() });
    }
    for region in ["east", "west"] {
        let value = Value { value: Some(40.0), text: "40 ms".to_owned(), ..Value::default() };
        summary.measures.push(Measure {
            name: region.to_owned(),
            group: "latency".to_owned(),
            values: vec![value; SERIES_MAX],
            ..Measure::default()
        });
    }

    let picture = summary.picture("bars", Frame::default()).expect("a drawing");
    assert_distinct_bars(&picture.expect("a picture").svg);
}

#[test]
fn upright_bars_differ_in_hatching() {
    let spec = ChartSpec { x: "protocol".to_owned(), ..super::asked(Size::SCREEN) };
    let mut asked = Asked::from(spec);
    asked.is_by_metric = true;
    assert_distinct_bars(&asked.draw(&fixture()).expect("a drawing").pictures[0].svg);
}

#[test]
fn names_of_curves_have_distinct_samples() {
    let drawing = (detection_time::CHART.draw)(&fixture()).expect("a drawing");
    let document = Document::parse(&drawing.pictures[0].svg).expect("well-formed XML");

    // The first dash of a sample begins where the name does, right of the axes.
    let is_name = |node: &Node<'_, '_>| {
        node.has_tag_name("text") && node.text().is_some_and(|text| text.contains("network loss"))
    };
    let name = document.descendants().find(is_name).expect("a name");
    let left: i32 = name.attribute("x").expect("present").parse().expect("a number");
    let mut lengths = BTreeSet::new();
    for node in document.descendants() {
        if let [from, _, to, _] = coordinates(node)[..]
            && from == left
        {
            lengths.insert(to - from);
        }
    }
    assert_eq!(lengths.len(), SERIES_MAX, "{lengths:?}");
}
