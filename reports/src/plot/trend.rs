//! Draws a chart of one metric over one setting from its description, with a reference curve beside it.

use super::curves::{Curves, Panel, Sample};
use super::dots::{self, Dot, Height, Style};
use super::palette::{MARKERS, MUTED, SERIES, SERIES_MAX};
use super::scale::{Scale, rough};
use super::series::{Series, along, counts, marks, runs_told, subject};
use super::sheet::{Drawn, Told};
use super::shown::Shown;
use super::{Drawing, Undrawn, metric, param_ending};
use crate::cell::{Cell, CsvText};
use crate::error::Error;
use crate::row::{Point, Runs, Tables};
use crate::stats::{CensoredSample, Interval, Line, Proportion, normal_mean};

/// A chart of one metric over one setting.
pub(super) struct Trend {
    pub(super) plot: Curves,
    pub(super) over: Over,
    pub(super) metric: &'static str,
    pub(super) estimate: Estimate,
    /// Whether both axes are logarithmic; that of nodes always is.
    pub(super) is_logarithmic: bool,
    /// What the marks are.
    pub(super) caption: &'static str,
    pub(super) reference: Option<Reference>,
    /// What is said of the least-squares line over log₂ n, if one is fitted.
    pub(super) fit: Option<fn(Line, &[Mark<'_>]) -> String>,
    /// The columns of its data, after the point and the series.
    pub(super) columns: &'static [(&'static str, Field)],
}

/// A cell of a chart's data.
pub(super) type Field = fn(&Mark<'_>) -> Option<f64>;

/// What is on the horizontal axis.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Over {
    /// The setting whose column ends so.
    Setting(&'static str),
    /// The mean of a ratio in per cent, along the values of a setting.
    Ratio {
        metric: &'static str,
        along: &'static str,
    },
    Nodes,
}

/// How the runs of a point become a mark.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Estimate {
    /// The share of the runs in which the metric has this value.
    RunsWith(f64),
    /// The sum of the metric as a share of the sum of this one.
    ShareOf(&'static str),
    Median,
    Mean,
    GeometricMean,
}

/// What the marks are compared with.
pub(super) struct Reference {
    pub(super) name: &'static str,
    /// Its value at a mark; the points are the first of each curve.
    pub(super) at: fn(&Tables, &Mark<'_>, &[&Point]) -> Option<f64>,
    /// Whether the intervals are expected to hold it.
    pub(super) is_exact: bool,
}

/// One place of a curve.
pub(super) struct Mark<'a> {
    pub(super) point: &'a Point,
    pub(super) x: f64,
    /// How much was looked at, and for a share how much of it was so.
    pub(super) seen: Proportion,
    pub(super) value: Option<f64>,
    pub(super) interval: Interval,
    pub(super) expected: Option<f64>,
}

/// The mean of a metric over the runs of a point that have it.
pub(super) fn mean(runs: &Runs, point: &Point, metric: &str) -> Option<f64> {
    let seen = runs.observations(point, metric);
    (!seen.is_empty()).then(|| seen.iter().map(|it| it.value).sum::<f64>() / seen.len() as f64)
}

impl Trend {
    pub(super) fn draw(&self, tables: &Tables) -> Result<Drawing, Error> {
        Drawing::of(self.curves(tables).and_then(|shown| {
            let all = &shown.things;
            let (x, y) =
                self.axes(all).ok_or_else(|| Undrawn::lacking("no point has a value above 0"))?;
            self.plot.draw(&shown, self.told(tables, all), (&x, &y), |panel| {
                self.paint(panel, all, &tables.runs)
            })
        }))
    }

    fn curves<'a>(&self, tables: &'a Tables) -> Result<Shown<Series<'a, Mark<'a>>>, Undrawn> {
        let runs = &tables.runs;
        let param = match self.over {
            Over::Setting(along) | Over::Ratio { along, .. } => param_ending(runs, along)?,
            Over::Nodes => runs.param("n").ok_or_else(|| Undrawn::lacks_column("n"))?,
        };
        metric(runs, self.metric)?;
        let name = runs.params[param].as_str();
        let besides =
            if self.over == Over::Nodes { vec![name, "f", "protocol_nodes"] } else { vec![name] };
        let lines = along(runs, param, &besides);
        let firsts: Vec<&Point> = lines.iter().take(SERIES_MAX).map(|line| line[0].1).collect();
        let curves = lines.into_iter().map(|line| {
            let mut marks: Vec<_> =
                line.into_iter().filter_map(|(x, point)| self.mark(runs, x, point)).collect();
            marks.sort_by(|a, b| a.x.total_cmp(&b.x));
            for mark in &mut marks {
                mark.expected =
                    self.reference.as_ref().and_then(|it| (it.at)(tables, mark, &firsts));
            }
            marks
        });
        let least = if self.fit.is_some() { 3 } else { 1 };
        let curves =
            curves.filter(|marks| marks.chunk_by(|a, b| a.x == b.x).count() >= least).collect();
        let shown = Shown::of(curves, SERIES_MAX, "curves")
            .labelled(runs, &besides, |marks| marks[0].point);
        let mut shown = shown.map(|(marks, name)| Series { point: marks[0].point, name, marks });
        name_by_quorums(tables, &mut shown.things);
        shown.or_lacking(&format!(
            "a curve needs `{}` at {} values of `{name}`",
            self.metric,
            least.max(2)
        ))
    }

    fn mark<'a>(&self, runs: &Runs, x: f64, point: &'a Point) -> Option<Mark<'a>> {
        let x = match self.over {
            Over::Ratio { metric, .. } => mean(runs, point, metric)? * 100.0,
            _ => x,
        };
        let sample = CensoredSample::new(runs.observations(point, self.metric));
        let mut seen = Proportion { hits: 0, total: sample.len() as u64 };
        let sum =
            |name| runs.observations(point, name).iter().map(|it| it.value).sum::<f64>() as u64;
        let (value, interval) = match self.estimate {
            Estimate::RunsWith(value) => {
                seen.hits = sample.ended().iter().filter(|it| **it == value).count() as u64;
                (seen.share(), seen.interval()?)
            }
            Estimate::ShareOf(all) => {
                seen = Proportion { hits: sum(self.metric), total: sum(all) };
                (seen.share(), seen.interval()?)
            }
            Estimate::Median => (sample.quantile(0.5).ok()?, sample.quantile_interval(0.5)),
            Estimate::Mean | Estimate::GeometricMean => {
                let [to, back] = self.scaling();
                let values: Vec<f64> =
                    sample.ended().iter().map(|it| to(*it)).filter(|it| it.is_finite()).collect();
                // Where a run was only watched, no mean is known.
                let (mean, slack) = normal_mean(&values).filter(|_| sample.watched().is_empty())?;
                seen.total = values.len() as u64;
                (
                    Some(back(mean)),
                    Interval { lo: Some(back(mean - slack)), hi: Some(back(mean + slack)) },
                )
            }
        };
        Some(Mark { point, x, seen, value, interval, expected: None })
    }

    /// To the scale on which means are taken and lines fitted, and back.
    fn scaling(&self) -> [fn(f64) -> f64; 2] {
        match self.estimate {
            Estimate::GeometricMean => [libm::log2, libm::exp2],
            _ => [std::convert::identity; 2],
        }
    }

    const fn is_share(&self) -> bool {
        matches!(self.estimate, Estimate::RunsWith(_) | Estimate::ShareOf(_))
    }

    fn remark(&self, marks: &[Mark<'_>]) -> Option<String> {
        let (fit, [to, _]) = (self.fit?, self.scaling());
        let place = |it: &Mark<'_>| {
            Some((libm::log2(it.x), to(it.value?), to(it.interval.hi?) - to(it.value?)))
        };
        Some(fit(Line::through(&marks.iter().filter_map(place).collect::<Vec<_>>()), marks))
    }

    fn axes(&self, all: &[Series<'_, Mark<'_>>]) -> Option<(Scale, Scale)> {
        let mut places: Vec<f64> =
            marks(all).map(|(_, mark)| mark.x).filter(|x| self.has_place(*x)).collect();
        places.sort_by(f64::total_cmp);
        places.dedup();
        let last = *places.last()?;
        let x = match self.is_logarithmic || self.over == Over::Nodes {
            true => Scale::at(places),
            false => Scale::linear(-last / 30.0, last * 1.03, 8),
        };
        let heights = marks(all)
            .flat_map(|(_, it)| [it.value, it.interval.lo, it.interval.hi, it.expected])
            .flatten();
        let y = match (self.is_logarithmic, self.is_share()) {
            (true, _) => Scale::decades(heights, 8)?,
            (false, true) => Scale::share(),
            (false, false) => Scale::linear(0.0, heights.fold(0.0, f64::max) * 1.05, 8),
        };
        Some((x, y))
    }

    /// A logarithmic axis has no place for 0.
    fn has_place(&self, value: f64) -> bool {
        !self.is_logarithmic || value > 0.0
    }

    fn mark_told(&self, mark: &Mark<'_>) -> String {
        let value = match mark.value {
            _ if self.is_share() => mark.seen.text(),
            Some(value) => format!("{} {}", rough(value), self.plot.y.1),
            None => "no end in half of the runs".to_owned(),
        };
        format!("{} at {} {}", value.trim_end(), rough(mark.x), self.plot.x.1).trim_end().to_owned()
    }

    fn told(&self, tables: &Tables, all: &[Series<'_, Mark<'_>>]) -> Told {
        let each = all.iter().map(|Series { name, marks, .. }| {
            let ends =
                [marks.first(), marks.last()].into_iter().flatten().map(|it| self.mark_told(it));
            format!("{name}: {}", ends.chain(self.remark(marks)).collect::<Vec<_>>().join(", "))
        });
        let count =
            |is_so: &dyn Fn(&Mark<'_>) -> bool| marks(all).filter(|(_, it)| is_so(it)).count();
        let mut caption =
            format!("N = {} {}", counts(marks(all).map(|(_, it)| it.seen.total)), self.caption);
        let known = count(&|it| it.expected.is_some());
        if let Some(Reference { name, is_exact, .. }) =
            self.reference.as_ref().filter(|_| known > 0)
        {
            let held = || count(&|it| it.expected.is_some_and(|share| it.seen.holds(share)));
            let held = if *is_exact {
                format!("; {} of {known} intervals hold it", held())
            } else {
                String::new()
            };
            caption += &format!(" Dotted: {name}{held}.");
        }
        if let endless @ 1.. = count(&|it| it.value.is_none()) {
            caption += &format!(" Without a mark: {endless} where half of the runs ended before.");
        }
        if count(&|it| it.value.is_some_and(|value| !self.has_place(value))) > 0 {
            caption += " Open mark: 0 seen, at the upper bound.";
        }
        let header = ["point_id", "series"].into_iter().chain(self.columns.iter().map(|it| it.0));
        let mut csv = CsvText::new(&header.collect::<Vec<_>>());
        for (series, mark) in marks(all) {
            let cells = self.columns.iter().map(|(_, field)| Cell::number(field(mark)));
            csv.row(
                [Cell::text(&mark.point.id), Cell::text(&series.name)].into_iter().chain(cells),
            );
        }
        Told {
            frame: tables.frame(),
            subject: subject(all.iter().map(|series| series.point)),
            description: format!("{}. {}.", self.plot.title, each.collect::<Vec<_>>().join("; ")),
            caption,
            slice: csv.finish(),
        }
    }

    fn paint(&self, panel: &mut Panel<'_, '_>, all: &[Series<'_, Mark<'_>>], runs: &Runs) -> Drawn {
        let line = |series: &Series<'_, Mark<'_>>, field: Field| -> Vec<Option<(f64, f64)>> {
            let places = series.marks.iter().map(|mark| Some((mark.x, field(mark)?)));
            places.map(|at| at.filter(|at| self.has_place(at.0.min(at.1)))).collect()
        };
        let references: Vec<_> = all.iter().map(|series| line(series, |it| it.expected)).collect();
        let is_shared = references.iter().all(|it| *it == references[0]);
        for (place, series) in all.iter().enumerate() {
            let color = SERIES[place];
            panel.broken(
                &references[place],
                if is_shared { MUTED } else { color },
                1.2,
                Some((1.5, 3.0)),
            )?;
            let (mut own, mut end) = (Vec::new(), None);
            for mark in series.marks.iter().filter(|mark| self.has_place(mark.x)) {
                let ends =
                    [mark.interval.lo.unwrap_or(0.0), mark.interval.hi.unwrap_or(f64::INFINITY)];
                let height = match mark.value {
                    Some(value) if self.has_place(value) => Height::Known(value),
                    Some(_) => Height::AtMost(ends[1]),
                    None => Height::Unknown,
                };
                if let Height::Known(y) | Height::AtMost(y) = height {
                    end = Some((mark.x, y));
                }
                let told = runs_told(self.mark_told(mark), runs, mark.point, self.metric);
                own.push(Dot { x: mark.x, height, interval: Some(ends), told });
            }
            dots::paint(panel, place, &own, Style::Line { aside: 0.0 })?;
            let end = end.unwrap_or((panel.x.to(), panel.y.to()));
            panel.remark(
                end,
                color,
                series.name.clone(),
                self.remark(&series.marks).unwrap_or_default(),
            );
            panel.add_sample(Sample::Marker(MARKERS[place]));
        }
        if let Some((reference, end)) =
            self.reference.as_ref().zip(references[0].iter().flatten().last())
        {
            panel.name(*end, MUTED, format!("dotted: {}", reference.name));
        }
        Ok(())
    }
}

/// Names the curves by their quorum systems as they were written, if that tells them apart.
fn name_by_quorums(tables: &Tables, all: &mut [Series<'_, Mark<'_>>]) {
    let row = |point: &Point| tables.quorums.iter().find(|row| row.point_id == point.id);
    let names: Vec<&String> = all.iter().filter_map(|it| Some(&row(it.point)?.system)).collect();
    if names.iter().collect::<std::collections::BTreeSet<_>>().len() == all.len() {
        for (series, name) in all.iter_mut().zip(names) {
            series.name = super::label::clean(name);
        }
    }
}
