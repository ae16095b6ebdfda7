//! Verdict matrix: one cell per protocol and fault script.
//!
//! A glyph says how the cell's runs were judged, a number how many, and a bound what so many runs
//! can show. The worst verdict decides the glyph: one unsafe run among a thousand is the news.

use super::glyph::Glyph;
use super::label;
use super::matrix::Matrix;
use super::palette::{INK, MUTED};
use super::series::{distinguishing, is_size, settings, subject};
use super::shares;
use super::sheet::{Anchor, Drawn, LINE, MARGIN, NARROW, Rect, SMALL, Sheet, Size, TOP, Told};
use super::{Chart, Drawing, Undrawn};
use crate::cell::{Cell, CsvText};
use crate::row::{Point, Run, Runs, Tables, VERDICTS, Verdict};
use crate::stats::Proportion;

pub(super) const CHART: Chart = Chart {
    name: "verdicts",
    question: "Which protocol tolerates which faults?",
    table: "runs.csv",
    feeds: &["verdict"],
    draw: |tables| Drawing::of(draw(tables)),
};

/// Room for the protocols' names; less of it in a narrow chart.
const ROW_LABELS: [f64; 2] = [140.0, 90.0];
/// The least width of a cell.
const CELL_WIDTH: f64 = 98.0;
/// The height of a cell: three lines.
const CELL_HEIGHT: f64 = 60.0;
/// The most lines of a column's name.
const HEADER_LINES: usize = 4;
/// More values of a setting than this do not get a row each.
const ROWS_MAX: usize = 12;
/// More columns than this are not drawn: the picture would be longer than anyone reads.
const COLUMNS_MAX: usize = 48;

/// The runs of one protocol in one column.
#[derive(Default)]
struct Tally {
    counts: [u64; VERDICTS.len()],
    unsafe_exceeded: u64,
    total: u64,
}

impl Tally {
    fn add(&mut self, runs: &Runs, point: &Point) {
        for verdict in VERDICTS {
            self.counts[verdict as usize] += runs.count(point, verdict);
        }
        let is_exceeded = |run: &&Run| run.verdict == Verdict::Unsafe && run.exceeded;
        self.unsafe_exceeded += point.runs.iter().filter(is_exceeded).count() as u64;
        self.unsafe_exceeded += runs.counted.get(&point.id).map_or(0, |counted| counted.exceeded);
        self.total += runs.total(point);
    }

    fn count(&self, verdict: Verdict) -> u64 {
        self.counts[verdict as usize]
    }

    /// The verdict that decides the glyph: the worst that occurred.
    fn headline(&self) -> (Glyph, Verdict) {
        let severity = [
            Verdict::Nondeterministic,
            Verdict::Panicked,
            Verdict::Unsafe,
            Verdict::Stalled,
            Verdict::Inconclusive,
        ];
        let worst = severity.into_iter().find(|&verdict| self.count(verdict) > 0);
        match worst {
            Some(Verdict::Unsafe) if self.unsafe_exceeded == self.count(Verdict::Unsafe) => {
                (Glyph::Exceeded, Verdict::Unsafe)
            }
            Some(Verdict::Stalled) => (Glyph::Stalled, Verdict::Stalled),
            Some(Verdict::Inconclusive) => (Glyph::Unknown, Verdict::Inconclusive),
            Some(verdict) => (Glyph::Fail, verdict),
            None => (Glyph::Pass, Verdict::Pass),
        }
    }

    /// The three lines of a cell.
    fn lines(&self) -> [String; 3] {
        let (_, verdict) = self.headline();
        let hits = Proportion { hits: self.count(verdict), total: self.total };
        // Where all passed, what matters is how many failures so many runs could have missed.
        let bound = if verdict == Verdict::Pass {
            format!("others {}", Proportion { hits: 0, total: self.total }.bound())
        } else {
            hits.bound()
        };
        let word = match verdict {
            Verdict::Nondeterministic => "irreproducible",
            other => other.word(),
        };
        [format!("{}/{}", hits.hits, hits.total), word.to_owned(), bound]
    }
}

/// The runs by protocol, and by fault script or what else was varied.
fn matrix(runs: &Runs) -> Matrix<Tally> {
    let points = &runs.points;
    let scripts = points.windows(2).any(|pair| pair[0].fault_script != pair[1].fault_script);
    let all: Vec<&Point> = points.iter().collect();
    let varying = distinguishing(runs, &all, &[]);
    let column_of = |point: &Point| match (scripts, varying.is_empty()) {
        (false, false) => settings(runs, point, &varying),
        _ if point.fault_script.is_empty() => "no fault script".to_owned(),
        _ => point.fault_script.clone(),
    };
    let mut matrix = Matrix::<Tally>::default();
    for point in points {
        matrix.entry(super::label::protocol(&point.protocol), &column_of(point)).add(runs, point);
    }
    matrix
}

/// The runs by one setting and by another, numbers in ascending order; `None` unless these two were
/// varied and nothing else, in most combinations.
fn crossed(runs: &Runs) -> Option<Matrix<Tally>> {
    let points: Vec<&Point> = runs.points.iter().collect();
    let of_one = |pair: &[&Point]| {
        (&pair[0].protocol, &pair[0].fault_script) == (&pair[1].protocol, &pair[1].fault_script)
    };
    let varying = distinguishing(runs, &points, &[]).into_iter();
    let varying: Vec<usize> = varying.filter(|index| !is_size(&runs.params[*index])).collect();
    let axes: [usize; 2] = varying.try_into().ok().filter(|_| points.windows(2).all(of_one))?;
    let names = |axis: usize| {
        let value = |point: &Point| point.params[axis].parse().unwrap_or(f64::INFINITY);
        let mut points = points.clone();
        points.sort_by(|a, b| value(a).total_cmp(&value(b)));
        points.into_iter().map(|point| settings(runs, point, &[axis])).collect()
    };
    let mut matrix = Matrix::<Tally>::named(axes.map(names));
    let (rows, columns) = (matrix.rows.len(), matrix.columns.len());
    if rows > ROWS_MAX || columns > COLUMNS_MAX {
        return None;
    }
    for point in &points {
        let [row, column] = axes.map(|axis| settings(runs, point, &[axis]));
        matrix.entry(&row, &column).add(runs, point);
    }
    let cells = matrix.all().count();
    (cells == points.len() && 2 * cells > rows * columns).then_some(matrix)
}

fn slice(matrix: &Matrix<Tally>) -> String {
    let mut header = vec!["protocol", "column", "runs_count"];
    let words = VERDICTS.map(|verdict| format!("{verdict}_count"));
    header.extend(words.iter().map(String::as_str));
    header.extend(["unsafe_exceeded_count", "headline", "share", "ci_lo", "ci_hi"]);
    let mut csv = CsvText::new(&header);
    for (row, column, cell) in matrix.all() {
        let (_, headline) = cell.headline();
        let rate = Proportion { hits: cell.count(headline), total: cell.total };
        let (protocol, name) = (&matrix.rows[row], &matrix.columns[column]);
        let mut cells = vec![Cell::text(protocol), Cell::text(name), Cell::count(cell.total)];
        cells.extend(cell.counts.map(Cell::count));
        cells.extend([Cell::count(cell.unsafe_exceeded), Cell::text(headline.word())]);
        cells.extend(shares::cells(rate));
        csv.row(cells);
    }
    csv.finish()
}

/// What fails in so many columns.
fn description(matrix: &Matrix<Tally>, columns: usize) -> String {
    let mut failing = Vec::new();
    let mut passing = 0;
    for (row, column, cell) in matrix.all().filter(|(_, column, _)| *column < columns) {
        if cell.headline().1 == Verdict::Pass {
            passing += 1;
            continue;
        }
        let [count, word, bound] = cell.lines();
        let (protocol, name) = (&matrix.rows[row], &matrix.columns[column]);
        failing.push(format!("{protocol} at {name}: {count} {word} ({bound})"));
    }
    let mut text = format!("All runs pass in {passing} of {} cells.", passing + failing.len());
    let more = failing.len().saturating_sub(8);
    failing.truncate(8);
    if !failing.is_empty() {
        text = format!("{text} Not so: {}.", failing.join("; "));
    }
    if more > 0 {
        text = format!("{text} And {more} more.");
    }
    text
}

/// The verdicts of a sweep of one point, which need no picture.
pub(crate) fn sentence(runs: &Runs) -> Option<String> {
    let [point] = &runs.points[..] else { return None };
    let mut tally = Tally::default();
    tally.add(runs, point);
    let ([_, word, bound], count) = (tally.lines(), tally.count(tally.headline().1));
    // A run with the verdict "pass" may still miss a limit.
    let opening = match tally.headline().1 {
        Verdict::Pass => "The guarantees held".to_owned(),
        _ => format!("The worst verdict is “{word}”,"),
    };
    Some(format!("{opening} in {count} of {} runs (95 % confidence: {bound}).", tally.total))
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    if tables.runs.points.is_empty() {
        return Err(Undrawn::lacking("runs.csv has no rows"));
    }
    let (matrix, crossed) = (matrix(&tables.runs), crossed(&tables.runs));
    let columns = match crossed {
        Some(_) => matrix.columns.len(),
        None => matrix.columns.len().min(COLUMNS_MAX),
    };
    let left_out = (columns < matrix.columns.len()).then(|| {
        format!("{columns} of {} columns are drawn; all are in points.csv", matrix.columns.len())
    });
    let drawn = crossed.as_ref().unwrap_or(&matrix);
    let grid = Grid::of(drawn, columns.min(drawn.columns.len()), tables.size);
    let told = Told {
        frame: tables.frame(),
        subject: subject(tables.runs.points.iter()),
        description: description(&matrix, columns),
        caption: "Each cell: the worst verdict that occurred, in how many of the runs, and the \
                  exact 95 % interval of its rate; where all runs passed, the upper bound of the \
                  rate of all other verdicts. Hatched: not run."
            .to_owned(),
        slice: slice(&matrix),
    };
    let (names, body) = ([CHART.name, "Verdicts"], grid.height(drawn.rows.len()));
    let picture = told.picture(names, body, |sheet| paint(sheet, drawn, &grid))?;
    Ok(Drawing { pictures: vec![picture], left_out })
}

/// Where the cells are. Columns that do not fit side by side continue in a further band below.
struct Grid {
    columns: usize,
    per_band: usize,
    cell_width: f64,
    row_labels: f64,
    header: Vec<Vec<String>>,
    /// Where the entries of the legend begin, from its top left corner.
    legend: Vec<(f64, f64)>,
}

impl Grid {
    fn of(matrix: &Matrix<Tally>, columns: usize, size: Size) -> Self {
        let row_labels = ROW_LABELS[usize::from(size.canvas() < NARROW)];
        let room = size.canvas() - 2.0 * MARGIN - row_labels;
        let fitting = ((room / CELL_WIDTH).floor() as usize).max(1);
        let bands = columns.div_ceil(fitting);
        let per_band = columns.div_ceil(bands);
        let cell_width = (room / per_band as f64).min(180.0);
        let wrap =
            |name: &String| label::wrap(&label::clean(name), SMALL, cell_width - 8.0, HEADER_LINES);
        let header = matrix.columns.iter().take(columns).map(wrap).collect();
        let (mut legend, mut at) = (Vec::new(), (10.0, 0.0));
        for (_, text) in LEGEND {
            let wide = 14.0 + label::width(text, SMALL);
            if at.0 > 10.0 && at.0 + wide > size.canvas() - 2.0 * MARGIN {
                at = (10.0, at.1 + LINE + 2.0);
            }
            legend.push(at);
            at.0 += wide + 26.0;
        }
        Self { columns, per_band, cell_width, row_labels, header, legend }
    }

    fn bands(&self) -> impl Iterator<Item = std::ops::Range<usize>> + '_ {
        (0..self.columns)
            .step_by(self.per_band)
            .map(|first| first..(first + self.per_band).min(self.columns))
    }

    fn header_height(&self, band: &std::ops::Range<usize>) -> f64 {
        let lines = band.clone().map(|column| self.header[column].len()).max().unwrap_or(1);
        lines as f64 * LINE + 6.0
    }

    fn height(&self, rows: usize) -> f64 {
        let band = |band: std::ops::Range<usize>| {
            self.header_height(&band) + rows as f64 * CELL_HEIGHT + 14.0
        };
        self.bands().map(band).sum::<f64>() + 30.0 + self.legend.last().map_or(0.0, |at| at.1)
    }
}

fn paint(sheet: &Sheet<'_>, matrix: &Matrix<Tally>, grid: &Grid) -> Drawn {
    let mut y = TOP;
    for band in grid.bands() {
        let header = grid.header_height(&band);
        for (place, column) in band.clone().enumerate() {
            let x = MARGIN + grid.row_labels + (place as f64 + 0.5) * grid.cell_width;
            let lines = &grid.header[column];
            for (index, line) in lines.iter().enumerate() {
                let up = (lines.len() - index) as f64 - 0.5;
                let at = (x, y + header - 4.0 - up * LINE);
                sheet.text(at, line, SMALL, INK, Anchor::Middle)?;
            }
        }
        y += header;
        for (row, protocol) in matrix.rows.iter().enumerate() {
            let name = label::wrap(&label::clean(protocol), 13.0, grid.row_labels - 12.0, 3);
            for (index, line) in name.iter().enumerate() {
                let middle = y + CELL_HEIGHT / 2.0;
                let down = index as f64 - (name.len() as f64 - 1.0) / 2.0;
                let at = (MARGIN + grid.row_labels - 10.0, middle + down * LINE);
                sheet.text(at, line, 13.0, INK, Anchor::End)?;
            }
            for (place, column) in band.clone().enumerate() {
                let left = MARGIN + grid.row_labels + place as f64 * grid.cell_width;
                let rect = Rect::within((left, y), (grid.cell_width, CELL_HEIGHT), 1.5);
                paint_cell(sheet, rect, matrix.cell(row, column))?;
            }
            y += CELL_HEIGHT;
        }
        y += 14.0;
    }
    legend(sheet, grid, y + 6.0)
}

fn paint_cell(sheet: &Sheet<'_>, rect: Rect, cell: Option<&Tally>) -> Drawn {
    let Some(cell) = cell else {
        sheet.hatch(rect)?;
        return sheet.text(rect.middle(), "not run", SMALL, MUTED, Anchor::Middle);
    };
    let (glyph, _) = cell.headline();
    let (_, middle) = rect.middle();
    let [first, second] = glyph.cell(sheet, rect)?;
    let x = rect.left + 26.0;
    let [count, word, bound] = cell.lines();
    let room = rect.right - x - 2.0;
    for (index, (line, size, ink)) in
        [(count, 13.0, first), (word, 11.0, first), (bound, 11.0, second)].into_iter().enumerate()
    {
        let at = (x, middle + (index as f64 - 1.0) * 15.5);
        sheet.text(at, &label::shorten(&line, size, room), size, ink, Anchor::Start)?;
    }
    Ok(())
}

/// What the glyphs mean.
const LEGEND: [(Glyph, &str); 5] = [
    (Glyph::Pass, "all runs pass"),
    (Glyph::Fail, "unsafe, panicked or irreproducible"),
    (Glyph::Exceeded, "unsafe only outside the fault model"),
    (Glyph::Stalled, "stalled"),
    (Glyph::Unknown, "inconclusive"),
];

fn legend(sheet: &Sheet<'_>, grid: &Grid, top: f64) -> Drawn {
    for ((glyph, text), (x, y)) in LEGEND.into_iter().zip(&grid.legend) {
        let (x, y) = (MARGIN + x, top + y);
        glyph.paint(sheet, (x, y))?;
        sheet.text((x + 14.0, y), text, SMALL, INK, Anchor::Start)?;
    }
    Ok(())
}
