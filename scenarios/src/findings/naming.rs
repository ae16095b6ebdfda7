//! What points are called in sentences and tables.

use sim_core::settings::{Settings, Value};

use crate::diagnostic::clipped;
use crate::point::{Point, plain, text};

/// The name of a protocol as a side: with a planted bug it is another one.
pub fn protocol_name(point: &Point) -> String {
    match &point.simulation.setup().mutant {
        Some(mutant) => format!("{}+{mutant}", point.entry.name),
        None => point.entry.name.to_owned(),
    }
}

/// A point by its protocol and what was varied.
pub(crate) fn whose(point: &Point) -> String {
    whose_but(point, "")
}

/// The same without the settings whose path begins so.
pub(crate) fn whose_but(point: &Point, except: &str) -> String {
    let label = label_but(point, except);
    let gap = if label.is_empty() { "" } else { " " };
    protocol_name(point) + gap + &label
}

/// The swept settings of a point by their last names: `loss=1% nodes=5`.
pub fn label(point: &Point) -> String {
    label_but(point, "")
}

fn label_but(point: &Point, except: &str) -> String {
    let is_told = |path: &str| except.is_empty() || !path.starts_with(except);
    let told = point.params.iter().filter(|(path, _)| is_told(path));
    let words = told.map(|(path, written)| {
        format!("{}={}", path.rsplit('.').next().unwrap_or(path), value(point, (path, written), 32))
    });
    words.collect::<Vec<_>>().join(" ")
}

/// The value of a swept setting, as it was written; of a schedule of faults, what they do.
pub(crate) fn value(point: &Point, (path, written): (&str, &Settings), most: usize) -> String {
    if path != "fault" || !matches!(written.value, Value::List(_)) {
        return clipped(&text(&plain(written)), most);
    }
    let faults = point.simulation.setup().faults.iter();
    let mut all: Vec<String> = faults.map(|spec| spec.fault.to_string()).collect();
    all.dedup();
    if all.is_empty() { "none".to_owned() } else { clipped(&all.join(" + "), most) }
}
