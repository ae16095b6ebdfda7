//! Builds the points of a scenario: one for each combination of its axes, and those that are drawn around it.

use std::sync::Arc;

use serde_json::Value as Json;
use sim_core::settings::{Origin, Settings, Value};

use crate::base::diagnostic::Diagnostic;
use crate::base::document::entry_mut;
use crate::base::document::splice;
use crate::base::lists::push_new;
use crate::base::pool::{all, in_order};
use crate::base::sources::Sources;
use crate::load::curve;
use crate::load::draw::Draw;
use crate::load::exclude::Exclusion;
use crate::load::grid::{self, Axis};
use crate::load::migrate;
use crate::load::panels;
use crate::load::point::{self, Document, Point, Swept, plain};

/// How often settings are drawn for each point that is wanted.
const TRIES: usize = 100;

/// What the points of a scenario are made of.
pub(super) struct Grid<'a> {
    pub(super) name: &'a str,
    pub(super) root: &'a Settings,
    pub(super) axes: &'a [Axis],
    pub(super) exclusions: &'a [Exclusion],
    /// How many more points are drawn for each combination.
    pub(super) draws: usize,
}

/// The points of a scenario.
pub(super) struct Points {
    pub(super) points: Vec<Point>,
    /// The settings of each excluded point, by the paths of the axes.
    pub(super) excluded: Vec<Json>,
    /// How many points have the settings of each entry of `exclude`.
    pub(super) counts: Vec<usize>,
}

/// What one combination of the axes gives.
struct Combination {
    /// Its point, and those that were drawn around it.
    points: Vec<Point>,
    /// Whether each entry of `exclude` leaves it out.
    covered: Vec<bool>,
    wrong: Vec<Diagnostic>,
}

impl Grid<'_> {
    /// Builds every point. All that is wrong is gathered; the same mistake at many points is one.
    pub(super) fn points(&self, sources: &Sources, wrong: &mut Vec<Diagnostic>) -> Points {
        let counts = vec![0; self.exclusions.len()];
        let mut made = Points { points: Vec::new(), excluded: Vec::new(), counts };
        let combinations = grid::count(self.axes);
        let count = combinations.saturating_mul(self.draws + 1);
        if count > grid::MOST_POINTS {
            let most = grid::MOST_POINTS;
            let title = format!("the sweep has {count} points; the maximum is {most}");
            let origin = self.axes.last().map_or(Origin(0), |axis| axis.origin);
            wrong.push(Diagnostic::new("E0304", title, origin).label("this is its last axis"));
            return made;
        }
        let sweep = Arc::new(Swept { root: self.root.clone(), axes: self.axes.to_vec() });
        let make = |index| (index, self.combination(index, &sweep, sources));
        let take = |(index, Combination { points, covered, wrong: own })| {
            made.points.extend(points);
            own.into_iter().for_each(|error| push_new(wrong, error));
            made.counts.iter_mut().zip(&covered).for_each(|(count, is)| *count += usize::from(*is));
            if covered.contains(&true) {
                made.excluded.push(self.swept(index));
                return Ok(());
            }
            if wrong.len() > 20 { Err(()) } else { Ok(()) }
        };
        // An error says only that enough mistakes were found.
        let _ = in_order(combinations, make, take);
        if made.points.is_empty() && wrong.is_empty() {
            let origin = self.exclusions.first().map_or(Origin(0), |exclusion| exclusion.origin);
            let title = "`exclude` leaves out every point of the sweep";
            wrong.push(Diagnostic::new("E0305", title, origin).label("nothing is left to run"));
        }
        made
    }

    /// Builds the points of one combination of the axes.
    fn combination(&self, index: usize, sweep: &Arc<Swept>, sources: &Sources) -> Combination {
        let (mut points, mut wrong) = (Vec::new(), Vec::new());
        let (document, params, misplaced) = self.document(index, sources, &mut wrong);
        let covered: Vec<bool> =
            self.exclusions.iter().map(|it| it.covers(&document, &params)).collect();
        let mut values = self.axes.iter().zip(grid::combination(self.axes, index));
        let is_repeated = values.any(|(axis, value)| {
            !std::ptr::eq(value, &axis.values[0]) && panels::ignores(&document, &axis.path)
        });
        if covered.contains(&true) || is_repeated {
            return Combination { points, covered, wrong };
        }
        if curve::is_asked(&document) && !misplaced {
            let points = self.curve(index, document, params).map_err(|errors| wrong.extend(errors));
            return Combination { points: points.unwrap_or_default(), covered, wrong };
        }
        let drawn_from = (self.draws > 0).then(|| (document.clone(), params.clone()));
        // How many nodes survive so many faults follows from the whole document.
        let shares = self.axes.iter().all(|axis| axis.path != grid::TOLERATES);
        let written = (!shares).then(|| Document::Whole(Arc::new(document.clone())));
        match (point::build(self.name, document, params), written) {
            (Ok(point), Some(written)) => points.push(point.with_document(written)),
            (Ok(point), None) => {
                points.push(point.with_document(Document::Swept(Arc::clone(sweep), index)));
                if let Some(from) = &drawn_from {
                    self.draw(from, &mut points, &mut wrong);
                }
            }
            (Err(_), _) if misplaced => {}
            (Err(errors), _) => wrong.extend(errors),
        }
        Combination { points, covered, wrong }
    }

    /// The points of a combination at each load of its curve; before the search, the one that it starts from.
    fn curve(
        &self,
        index: usize,
        mut document: Settings,
        params: Vec<(String, Settings)>,
    ) -> Result<Vec<Point>, Vec<Diagnostic>> {
        if let Some(axis) = self.axes.iter().find(|axis| axis.path == curve::RATE) {
            let error = Diagnostic::new("E0301", "a curve chooses its own rates", axis.origin);
            return Err(vec![error.label("remove this axis, or leave out `curve`")]);
        }
        let name = format!("{} {index}", self.name);
        let mut points = Vec::new();
        let search = curve::Search::of(document.get(curve::CURVE).and_then(|all| all.get(&name)));
        if let Some(all) = entry_mut(&mut document, curve::CURVE)
            && let Some(own) = all.get(&name).cloned()
        {
            *all = own;
        }
        for rate in search.rates() {
            let (mut document, mut params) = (document.clone(), params.clone());
            let rate = point::settings(&format!("{rate}/s").into());
            // A workload that is no table is reported where it is read.
            let _ = splice(&mut document, curve::RATE, Origin(0), rate.clone());
            params.push((curve::RATE.to_owned(), rate));
            points.push(point::build(self.name, document, params)?);
        }
        if points.is_empty() {
            points.push(point::build(self.name, document, params)?);
        }
        for point in &mut points {
            point.derived.curve = Some(name.clone());
        }
        Ok(points)
    }

    /// Adds points with drawn settings to the last one, which has those of the scenario. Settings that the
    /// protocol refuses are drawn again.
    fn draw(
        &self,
        (document, params): &(Settings, Vec<(String, Settings)>),
        points: &mut Vec<Point>,
        wrong: &mut Vec<Diagnostic>,
    ) {
        let Some(first) = points.pop() else { return };
        let is_set = |path: &str| document.at(path).is_some();
        let draw = Draw::around(first.entry, &first.resolved(), is_set);
        let build = |settings: Vec<(String, Json)>| {
            let (mut document, mut params) = (document.clone(), params.clone());
            for (path, value) in settings {
                let value = point::settings(&value);
                if splice(&mut document, &path, Origin(0), value.clone()).is_ok() {
                    params.retain(|(known, _)| *known != path);
                    params.push((path, value));
                }
            }
            point::build(self.name, document, params).ok()
        };
        points.extend(build(draw.own()));
        let (mut left, mut tried) = (self.draws, 0);
        while left > 0 && tried < TRIES * self.draws {
            let count = left.min(TRIES * self.draws - tried);
            let drawn = all(tried..tried + count, |at| build(draw.settings(at as u64)));
            let known = points.len();
            points.extend(drawn.into_iter().flatten());
            (left, tried) = (left - (points.len() - known), tried + count);
        }
        if left == 0 {
            return;
        }
        let title = "too few combinations can be drawn for `sweep.draw`";
        let origin = self.root.at("sweep.draw").map_or(Origin(0), |it| it.origin);
        let label = format!("{} of {} found", self.draws - left, self.draws);
        push_new(wrong, Diagnostic::new("E0302", title, origin).label(label));
    }

    /// The document of a point, its swept settings, and whether one of these has no place in it.
    fn document(
        &self,
        index: usize,
        sources: &Sources,
        wrong: &mut Vec<Diagnostic>,
    ) -> (Settings, Vec<(String, Settings)>, bool) {
        let (mut document, mut params, mut misplaced) = (self.root.clone(), Vec::new(), false);
        let mut faults = None;
        for (axis, value) in self.axes.iter().zip(grid::combination(self.axes, index)) {
            if axis.path == grid::TOLERATES {
                faults = Some((axis, value));
                params.push((axis.path.clone(), value.clone()));
                continue;
            }
            if let Err(reason) = splice(&mut document, &axis.path, axis.origin, value.clone()) {
                let error = Diagnostic::new("E0301", "invalid path of an axis", axis.origin);
                push_new(wrong, error.label(reason));
                misplaced = true;
            }
            // The protocol has a column of its own.
            if axis.path != "protocol" {
                params.push((axis.path.clone(), value.clone()));
            }
        }
        // Last, as a contract may depend on any other setting.
        if let Some((axis, value)) = faults {
            let nodes = point::fewest_nodes(&document, value).and_then(|nodes| {
                let Some(nodes) = nodes else { return Ok(()) };
                let nodes = Settings { value: Value::Integer(nodes.into()), origin: value.origin };
                splice(&mut document, "protocol.nodes", axis.origin, nodes)
            });
            if let Err(reason) = nodes {
                let title = "no number of nodes follows from `tolerates`";
                push_new(wrong, Diagnostic::new("E0301", title, value.origin).label(reason));
                misplaced = true;
            }
        }
        // An axis may have whole tables as its values.
        let mut twice = Vec::new();
        migrate::names::rename(&mut document, sources, &mut twice);
        twice.into_iter().for_each(|error| push_new(wrong, error));
        (document, params, misplaced)
    }

    /// The swept settings of a point, as an entry of `exclude`.
    fn swept(&self, index: usize) -> Json {
        let values = self.axes.iter().zip(grid::combination(self.axes, index));
        let setting = |(axis, value): (&Axis, &Settings)| match axis.path.as_str() {
            "protocol" => Some(("protocol.kind".to_owned(), plain(value.get("kind")?))),
            path => Some((path.to_owned(), plain(value))),
        };
        Json::Object(values.filter_map(setting).collect())
    }
}
