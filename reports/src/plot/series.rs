//! Grouping of points into series, and their labels.
//!
//! A label says what tells the series apart and nothing else: with one protocol its name is in the
//! title, with one fault script nobody needs to read it six times.

use super::Undrawn;
use super::label::clean;
use super::scale::{number, rough};
use super::shown::Shown;
use crate::row::{Point, Runs, SeriesRow, Tables};
use crate::stats::Observation;
use std::collections::{BTreeMap, BTreeSet};

/// One curve, of a combination of settings.
pub(super) struct Series<'a, M> {
    /// The point by which it is named.
    pub(super) point: &'a Point,
    pub(super) name: String,
    /// What there is along it.
    pub(super) marks: Vec<M>,
}

/// The marks of all curves, each with its own.
pub(super) fn marks<'s, 'a, M>(
    all: &'s [Series<'a, M>],
) -> impl Iterator<Item = (&'s Series<'a, M>, &'s M)> + Clone {
    all.iter().flat_map(|series| series.marks.iter().map(move |mark| (series, mark)))
}

/// What a page tells of a mark: its value, and its runs, the failed and the highest first.
pub(super) fn runs_told(value: String, runs: &Runs, point: &Point, metric: &str) -> Vec<String> {
    // The page stays small where there are thousands of points.
    let most = (2_000 / runs.points.len().max(1)).clamp(1, 12);
    let column = runs.column(metric);
    let mut all: Vec<_> =
        point.runs.iter().map(|run| (run, column.and_then(|it| run.observation(it)))).collect();
    let height = |seen: Option<Observation>| seen.map_or(f64::NEG_INFINITY, |it| it.value);
    all.sort_by(|a, b| {
        (b.0.verdict as u8).cmp(&(a.0.verdict as u8)).then(height(b.1).total_cmp(&height(a.1)))
    });
    let each = all.iter().take(most).map(|(run, seen)| {
        let value = seen
            .map(|it| format!(", {}{}", if it.censored { "over " } else { "" }, rough(it.value)));
        format!("seed {}: {}{}", run.seed, run.verdict, value.unwrap_or_default())
    });
    let head = format!(
        "Point {} in runs.csv, {} of {} runs, failed and highest first:",
        point.id,
        each.len(),
        runs.total(point)
    );
    [value, head].into_iter().chain(each).collect()
}

/// What is so at the first and at the last mark of each curve, in words.
pub(super) fn trends<M>(
    all: &[Series<'_, M>],
    what: &str,
    told: impl Fn(&M) -> Option<String>,
) -> String {
    let trends = all.iter().filter_map(|series| {
        let (first, last) = (told(series.marks.first()?)?, told(series.marks.last()?)?);
        Some(format!("{}: {what}{first}, {last}", series.name))
    });
    trends.collect::<Vec<_>>().join("; ")
}

/// The points that differ in one parameter only, by its ascending value.
pub(super) type Line<'a> = Vec<(f64, &'a Point)>;

/// The points that differ in this parameter only, and perhaps in those `besides`; lines of one value
/// are left out.
pub(super) fn along<'a>(runs: &'a Runs, param: usize, besides: &[&str]) -> Vec<Line<'a>> {
    let mut others = distinguishing(runs, &runs.points.iter().collect::<Vec<_>>(), besides);
    others.retain(|other| *other != param);

    let mut lines: Vec<Line<'_>> = Vec::new();
    let mut places = BTreeMap::new();
    for point in &runs.points {
        let Ok(x) = point.params[param].parse::<f64>() else { continue };
        let settings: Vec<&str> = others.iter().map(|i| point.params[*i].as_str()).collect();
        let alike = (point.protocol.as_str(), point.fault_script.as_str(), settings);
        let place = *places.entry(alike).or_insert(lines.len());
        if place == lines.len() {
            lines.push(Vec::new());
        }
        lines[place].push((x, point));
    }
    for line in &mut lines {
        line.sort_by(|a, b| a.0.total_cmp(&b.0));
    }
    lines.retain(|line| line.len() > 1 && line[0].0 < line[line.len() - 1].0);
    lines
}

impl<T> Shown<T> {
    /// Each with the label of its point.
    pub(super) fn labelled<'a>(
        self,
        runs: &Runs,
        except: &[&str],
        point: impl Fn(&T) -> &'a Point,
    ) -> Shown<(T, String)> {
        let points: Vec<&Point> = self.things.iter().map(point).collect();
        let mut labels = labels(runs, &points, except).into_iter();
        self.map(|thing| (thing, labels.next().unwrap_or_default()))
    }
}

/// The points that have rows of this curve.
pub(super) fn with_curve<'a>(tables: &'a Tables, curve: &str) -> Result<Vec<&'a Point>, Undrawn> {
    let rows = tables.series.iter().filter(|row| row.curve == curve);
    let lacking = format!("series.csv has no curve `{curve}`");
    among(&tables.runs, rows.map(|row| row.point_id.as_str()), &lacking)
}

/// The points with these names, or the reason why there is none.
pub(super) fn among<'a, 'b>(
    runs: &'a Runs,
    ids: impl Iterator<Item = &'b str>,
    lacking: &str,
) -> Result<Vec<&'a Point>, Undrawn> {
    let known: BTreeSet<&str> = ids.collect();
    let points = runs.points.iter().filter(|point| known.contains(point.id.as_str()));
    let points: Vec<&Point> = points.collect();
    if points.is_empty() { Err(Undrawn::lacking(lacking)) } else { Ok(points) }
}

/// What is made of the rows of these curves of a point, at each place where there are some.
pub(super) fn by_place<'a, T>(
    tables: &'a Tables,
    point: &Point,
    curves: &[&str],
    of: impl Fn(&[&'a SeriesRow]) -> Option<T>,
) -> Vec<T> {
    let own = |row: &&SeriesRow| row.point_id == point.id && curves.contains(&row.curve.as_str());
    let mut rows: Vec<&SeriesRow> = tables.series.iter().filter(own).collect();
    // The sort is stable: the runs stay in their order.
    rows.sort_by(|a, b| a.x.total_cmp(&b.x));
    rows.chunk_by(|a, b| a.x == b.x).filter_map(of).collect()
}

/// The points of which some run has this metric, ended or not, with their labels.
pub(super) fn with_metric<'a>(
    runs: &'a Runs,
    metric: &str,
    most: usize,
) -> Shown<(&'a Point, String)> {
    let has_metric = |point: &&Point| !runs.observations(point, metric).is_empty();
    named(runs, runs.points.iter().filter(has_metric).collect(), most)
}

/// Points with their labels, as many as `most`.
pub(super) fn named<'a>(
    runs: &Runs,
    points: Vec<&'a Point>,
    most: usize,
) -> Shown<(&'a Point, String)> {
    let names = if points.len() > most { labels(runs, &points, &[]) } else { Vec::new() };
    Shown::of(points, most, "points").among(names).labelled(runs, &[], |point| point)
}

/// The parameters that tell these points apart, but for those in `except`.
///
/// The sizes `n` and `f` mostly follow from the protocol and its settings. They count only
/// where they differ beside these. A parameter that is the name of the protocol tells nothing more.
pub(super) fn distinguishing(runs: &Runs, points: &[&Point], except: &[&str]) -> Vec<usize> {
    let tells_apart = |&index: &usize| {
        let is_cause = |other: &usize| *other != index && runs.params[*other] != "f";
        let causes: Vec<usize> = (0..runs.params.len()).filter(is_cause).collect();
        // The first value of each protocol with its settings, or of all together.
        let mut first = BTreeMap::new();
        points.iter().any(|point| {
            let size = || {
                (&*point.protocol, causes.iter().map(|it| &*point.params[*it]).collect::<Vec<_>>())
            };
            let group = is_size(&runs.params[index]).then(size);
            *first.entry(group).or_insert(&point.params[index]) != &point.params[index]
        })
    };
    (0..runs.params.len())
        .filter(|&index| !except.contains(&runs.params[index].as_str()))
        .filter(|&index| points.iter().any(|point| point.params[index] != point.protocol))
        .filter(tells_apart)
        .collect()
}

/// The settings that these points share and other points do not, for a reader.
pub(super) fn chosen(runs: &Runs, points: &[&Point]) -> String {
    let Some(first) = points.first() else { return String::new() };
    let mut params = distinguishing(runs, &runs.points.iter().collect::<Vec<_>>(), &[]);
    params.retain(|at| points.iter().all(|point| point.params[*at] == first.params[*at]));
    settings(runs, first, &params)
}

/// Whether it is a size that follows from other parameters.
pub(super) fn is_size(param: &str) -> bool {
    matches!(param, "n" | "f")
}

/// These parameters of a point for a reader: "network loss 5 %, n = 5".
pub(super) fn settings(runs: &Runs, point: &Point, params: &[usize]) -> String {
    let is_target = |name: &str| name.starts_with("fault_") && name.ends_with("_target");
    let targets = runs.params.iter().filter(|name| is_target(name)).count();
    let setting = |&index: &usize| {
        if let Some(label) = runs.label(point, index) {
            return clean(label);
        }
        // Where one target is varied, it goes without saying of which fault it is.
        let name = match &*runs.params[index] {
            name if targets == 1 && is_target(name) => "target",
            name => name,
        };
        setting(name, &point.params[index])
    };
    params.iter().map(setting).collect::<Vec<_>>().join(separator(runs, point))
}

/// What stands between the parts of a label: settings as people type them need no comma.
pub(super) fn separator(runs: &Runs, point: &Point) -> &'static str {
    if (0..runs.params.len()).any(|index| runs.label(point, index).is_some()) { " " } else { ", " }
}

/// The label of each point: protocol, fault script and parameters, as far as they differ between
/// the points given. Parameters in `except` are never named.
pub(crate) fn labels(runs: &Runs, points: &[&Point], except: &[&str]) -> Vec<String> {
    let protocols = points.windows(2).any(|pair| pair[0].protocol != pair[1].protocol);
    let scripts = points.windows(2).any(|pair| pair[0].fault_script != pair[1].fault_script)
        && points.iter().any(|point| point.fault_script != point.protocol);
    let params = distinguishing(runs, points, except);
    let label = |point: &&Point| {
        let mut parts = Vec::new();
        if protocols || (!scripts && params.is_empty()) {
            parts.push(clean(super::label::protocol(&point.protocol)));
        }
        if scripts {
            parts.push(clean(&point.fault_script));
        }
        if !params.is_empty() {
            parts.push(settings(runs, point, &params));
        }
        parts.join(separator(runs, point))
    };
    points.iter().map(label).collect()
}

/// Cells for a reader: schedules of faults by their kinds, if that tells them apart.
pub(super) fn readable(cells: Vec<String>) -> Vec<String> {
    let kinds = |cell: &String| {
        let kinds = cell.split("\"kind\":\"").skip(1).filter_map(|rest| rest.split('"').next());
        let kinds = kinds.collect::<Vec<_>>().join(" + ");
        if cell.starts_with("[{") && !kinds.is_empty() { kinds } else { cell.clone() }
    };
    let told: Vec<String> = cells.iter().map(kinds).collect();
    let apart: BTreeSet<&String> = told.iter().collect();
    if apart.len() == cells.len() { told } else { cells }
}

/// A parameter with its value for a reader: `network_loss_pct` = 5 is "network loss 5 %".
fn setting(name: &str, value: &str) -> String {
    let value = if value.is_empty() { "n/a".to_owned() } else { listed(value) };
    // Most settings are the protocol's; that goes without saying.
    let name = name.strip_prefix("protocol_").unwrap_or(name);
    let units =
        [("_pct", " %"), ("_ms", " ms"), ("_us", " µs"), ("_s", " s"), ("_bytes", " bytes")];
    for (suffix, unit) in units {
        if let Some(bare) = name.strip_suffix(suffix) {
            return clean(&format!("{} {value}{unit}", bare.replace('_', " ")));
        }
    }
    // Letters are symbols ("n = 5"), words read on ("batch size 5").
    let equals = if name.chars().count() == 1 { " =" } else { "" };
    clean(&format!("{}{equals} {value}", name.replace('_', " ")))
}

/// A list for a reader: `["n2","n3"]` is "n2, n3". Any other value stays.
fn listed(value: &str) -> String {
    let items = value.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    let Some(items) = items.filter(|items| !items.is_empty()) else {
        return value.to_owned();
    };
    // Every other piece was in quotes.
    let pieces = items.split('"').enumerate();
    let piece = |(place, piece): (usize, &str)| match place % 2 {
        0 => piece.replace(',', ", "),
        _ => piece.to_owned(),
    };
    pieces.map(piece).collect()
}

/// The protocols and the fault script of these points, for a title: "raft, pbft under crash".
pub(super) fn subject<'a>(points: impl Iterator<Item = &'a Point> + Clone) -> String {
    let protocols =
        few(points.clone().map(|point| super::label::protocol(&point.protocol)), "protocols");
    let named = points.filter(|point| point.fault_script != point.protocol);
    let scripts = named.map(|point| &*point.fault_script).filter(|name| !name.is_empty());
    match few(scripts, "fault scripts").as_str() {
        "" => clean(&protocols),
        scripts => clean(&format!("{protocols} under {scripts}")),
    }
}

/// Each of these names once, or how many there are of `what` if they are many.
fn few<'a>(names: impl Iterator<Item = &'a str>, what: &str) -> String {
    let mut unique = Vec::new();
    for name in names {
        if !unique.contains(&name) {
            unique.push(name);
        }
    }
    if unique.len() > 3 { format!("{} {what}", unique.len()) } else { unique.join(", ") }
}

/// "200" or "150–200", for a caption's N.
pub(super) fn counts(values: impl Iterator<Item = u64> + Clone) -> String {
    let min = number(values.clone().min().unwrap_or(0) as f64);
    let max = number(values.max().unwrap_or(0) as f64);
    if min == max { min } else { format!("{min}–{max}") }
}

/// The place of a point's colour. It is the same in all charts if every point of the sweep can have its own, and
/// otherwise the `place` of the point among those that are drawn.
pub(super) fn colour_of(runs: &Runs, point: &Point, place: usize) -> usize {
    let own = || runs.points.iter().position(|known| known.id == point.id);
    (runs.points.len() <= super::palette::SERIES_MAX).then(own).flatten().unwrap_or(place)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn point(protocol: &str, script: &str, params: &[&str]) -> Point {
        Point {
            id: "p".to_owned(),
            protocol: protocol.to_owned(),
            fault_script: script.to_owned(),
            params: params.iter().map(|&cell| cell.to_owned()).collect(),
            runs: Vec::new(),
        }
    }

    fn check(points: &[Point], expected: &[&str]) {
        let runs = Runs {
            params: ["network_loss_pct", "n", "protocol_batch_size"].map(str::to_owned).to_vec(),
            ..Runs::default()
        };
        assert_eq!(labels(&runs, &points.iter().collect::<Vec<_>>(), &[]), expected);
    }

    #[test]
    fn sizes_that_follow_from_the_number_of_nodes_are_not_told_and_lists_have_no_brackets() {
        let named = |params: [&str; 4], cells: [[&str; 4]; 2]| {
            let runs = Runs { params: params.map(str::to_owned).to_vec(), ..Runs::default() };
            let points = cells.map(|cells| point("raft", "crash", &cells));
            labels(&runs, &points.iter().collect::<Vec<_>>(), &[])
        };
        let sizes = ["protocol_nodes", "fault_0_target", "n", "f"];
        let one = [r#"["n2","n3"]"#, r#"["n2"]"#];
        let grown = [["3", one[0], "3", "1"], ["5", one[0], "5", "2"]];
        assert_eq!(named(sizes, grown), ["nodes 3", "nodes 5"]);
        let other = [["5", one[0], "5", "1"], ["5", one[1], "5", "2"]];
        assert_eq!(named(sizes, other), ["target n2, n3", "target n2"]);
        let two = ["fault_0_target", "fault_1_target", "protocol_weights", "n"];
        let cells = [[one[0], "random", "[1,0]", "5"], [one[1], "random", "[1,2]", "5"]];
        let expected = ["fault 0 target n2, n3, weights 1, 0", "fault 0 target n2, weights 1, 2"];
        assert_eq!(named(two, cells), expected);
    }

    #[test]
    fn labels_name_what_differs_and_nothing_else() {
        let named = ["raft", "epaxos"].map(|name| point(name, "calm", &["5", "0"]));
        assert_eq!(subject(named.iter()), "raft, EPaxos* under calm");
        check(&[point("raft", "crash", &["0", "5", "1"])], &["raft"]);
        check(
            &[point("raft", "crash", &["0", "5", "1"]), point("pbft", "crash", &["0", "4", "1"])],
            &["raft", "pbft"],
        );
        check(
            &[point("raft", "crash", &["0", "5", "1"]), point("raft", "crash", &["2.5", "5", "8"])],
            &["network loss 0 %, batch size 1", "network loss 2.5 %, batch size 8"],
        );
        check(
            &[point("raft", "crash", &["0", "5", "1"]), point("raft", "crash", &["0", "7", "1"])],
            &["n = 5", "n = 7"],
        );
        check(
            &[point("raft", "crash", &["0", "5", "1"]), point("raft", "none", &["0", "5", "1"])],
            &["crash", "none"],
        );
        // Which protocol it is was swept.
        check(
            &[point("raft", "", &["0", "5", "raft"]), point("pbft", "", &["0", "5", "pbft"])],
            &["raft", "pbft"],
        );
    }
}
