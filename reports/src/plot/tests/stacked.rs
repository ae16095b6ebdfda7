//! Stacked bars in the chart of a table.

use roxmltree::Document;

use super::{assert_legible, rows, texts};
use crate::plot::summary::{Measure, Row, Summary, Value};
use crate::plot::{Frame, Picture, pdf, png, themed};

const COORDINATORS: [&str; 6] =
    ["single agent", "leader", "vote", "debate", "Byzantine agreement", "consensus builder"];
const CONDITIONS: [&str; 3] = ["no fault", "crash, partition", "liar"];
const PARTS: [&str; 4] = ["right", "wrong", "undecided", "split"];
const SHARES: [[f64; 4]; 3] =
    [[0.82, 0.176, 0.0, 0.004], [0.4, 0.3, 0.2, 0.1], [0.0, 0.0, 0.0, 1.0]];

/// Every coordinator has these shares under the three conditions, but the last row has no figures.
fn decisions(shares: [[f64; 4]; 3]) -> Summary {
    let mut summary = Summary { subtitle: "1000 seeds".to_owned(), ..Summary::default() };
    let [mut outcome, mut time, mut cost] = ["outcome", "time", "cost"]
        .map(|name| Measure { name: name.to_owned(), ..Measure::default() });
    outcome.parts = PARTS.map(str::to_owned).to_vec();
    let value = |number: f64, text: &str| Value {
        value: Some(number),
        text: text.to_owned(),
        ..Value::default()
    };
    for coordinator in COORDINATORS {
        for (condition, parts) in CONDITIONS.into_iter().zip(shares) {
            let (tick, series) = (coordinator.to_owned(), condition.to_owned());
            summary.rows.push(Row { tick, series, ..Row::default() });
            let text = format!("{:.0} ±2 %", 100.0 * parts[0]);
            outcome.values.push(Value { parts: parts.to_vec(), ..value(parts[0], &text) });
            time.values.push(value(15.5, "15.5 s"));
            cost.values.push(value(0.16, "0.16"));
        }
    }
    *outcome.values.last_mut().expect("a row") =
        Value { text: "too few agents".to_owned(), ..Value::default() };
    summary.measures = vec![outcome, time, cost];
    summary
}

fn draw(summary: &Summary, frame: Frame) -> Picture {
    summary.picture("decision", frame).expect("a drawing").expect("a picture")
}

/// The left and right edge of every filled rectangle in pixels, in the order of drawing.
fn edges(svg: &str) -> Vec<[f64; 2]> {
    let document = Document::parse(svg).expect("well-formed XML");
    let mut edges = Vec::new();
    for node in document.descendants().filter(|node| node.has_tag_name("polygon")) {
        let points = node.attribute("points").expect("present");
        let numbers: Vec<&str> = points.split([' ', ',']).collect();
        edges.push([numbers[0], numbers[2]].map(|x| x.parse::<f64>().expect("a number") / 10.0));
    }
    edges
}

#[test]
fn segments_are_proportional_to_shares() {
    let summary = decisions(SHARES);
    let edges = edges(&draw(&summary, Frame::default()).svg);
    // The samples of the legend come first, then the three segments of the first row.
    let edges = &edges[PARTS.len()..];
    let (start, width) = (edges[0][0], edges[2][1] - edges[0][0]);
    let mut remaining = edges.iter().copied();
    for value in &summary.measures[0].values {
        let mut expected = start;
        for share in value.parts.iter().filter(|share| **share > 0.0) {
            let [left, right] = remaining.next().expect("a segment");
            assert!((left - expected).abs() < 0.2, "{share}: starts at {left}, not {expected}");
            expected += share * width;
            assert!((right - expected).abs() < 0.2, "{share}: ends at {right}, not {expected}");
        }
    }
    assert_eq!(remaining.len(), 2 * summary.rows.len());
    assert!(remaining.all(|[left, right]| left > start + width && right - left < width / 2.0));
}

#[test]
fn rows_and_parts_are_named() {
    let picture = draw(&decisions(SHARES), Frame::default());
    let texts = texts(&picture.svg);
    let count = |wanted: &str| texts.iter().filter(|(text, _)| text == wanted).count();
    assert_eq!(COORDINATORS.map(count), [1; 6]);
    assert_eq!(CONDITIONS.map(count), [6; 3]);
    assert_eq!(PARTS.map(count), [1; 4]);
    assert_eq!(["right 82 ±2 %", "20 %", "too few agents"].map(count), [6, 6, 1]);

    // A segment that is too narrow for a label is still in the description and in the data.
    assert_eq!(count("<1 %"), 0);
    assert!(picture.description.contains("split <1 %"), "{}", picture.description);
    assert!(rows(&picture.slice).iter().any(|row| &row[1] == "split" && &row[6] == "0.004"));
}

#[test]
fn labels_are_legible_in_every_frame() {
    let summary = decisions(SHARES);
    assert_legible(&draw(&summary, Frame::default()));
    for (_, frame) in Frame::PRESETS {
        assert_legible(&draw(&summary, frame));
    }
}

#[test]
fn every_format_is_drawn() {
    let svg = draw(&decisions(SHARES), Frame::default()).svg;
    png(&svg).expect("a PNG");
    pdf(&svg).expect("a PDF");
    assert!(!themed(&svg).contains("=\"#"), "a plain colour is left");
}

#[test]
fn first_part_may_be_zero_in_all_rows() {
    let picture = draw(&decisions([[0.0, 1.0, 0.0, 0.0]; 3]), Frame::default());
    assert!(texts(&picture.svg).iter().any(|(text, _)| text == "wrong 100 %"));
}
