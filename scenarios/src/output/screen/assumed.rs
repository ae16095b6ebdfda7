//! The line under an answer that names what the scenario left open.

use super::WIDTH;
use crate::derived::Assumed;
use crate::point::Point;
use crate::terminal::wrapped;

const INDENT: &str = "         ";

/// The most values that are named of a setting that differs between points.
const VALUES: usize = 2;

/// What these points assume.
pub(super) fn words<'a>(points: impl Iterator<Item = &'a Point>) -> Vec<String> {
    let mut named: Vec<&Assumed> = Vec::new();
    for point in points {
        for it in point.derived.assumed.iter().filter(|it| !it.words.is_empty()) {
            if named.iter().all(|known| known.words != it.words)
                && named.iter().filter(|known| known.path == it.path).count() < VALUES
            {
                named.push(it);
            }
        }
    }
    named.iter().map(|it| it.words.clone()).collect()
}

/// The same in the terminal.
pub(super) fn lines(assumed: &[String]) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for words in assumed {
        match lines.last_mut() {
            Some(last) if last.chars().count() + words.chars().count() + 3 <= WIDTH => {
                *last += &format!(" · {words}");
            }
            Some(_) => lines.extend(wrapped(&format!("{INDENT}{words}"), INDENT, WIDTH)),
            None => lines.extend(wrapped(&format!("assumed  {words}"), INDENT, WIDTH)),
        }
    }
    lines
}
