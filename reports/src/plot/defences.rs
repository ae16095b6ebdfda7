//! Success rate of each attack, by enabled defences.
//!
//! A matrix whose cells are filled by the share, and have it in figures: nothing seen is an empty
//! cell with a 0, and where nothing was attempted the cell is hatched.

use super::label;
use super::matrix::Matrix;
use super::palette::{INK, MUTED, SERIES};
use super::series::{counts, subject};
use super::sheet::{Anchor, Drawn, LINE, MARGIN, NARROW, Rect, SMALL, Sheet, Size, TOP, Told};
use super::{Chart, Drawing, Undrawn, metric};
use crate::cell::{Cell, CsvText};
use crate::row::{Point, Tables};
use crate::stats::{Interval, MeanShare, percent};

pub(super) const CHART: Chart = Chart {
    name: "defences",
    question: "Which defences stop which attacks?",
    table: "runs.csv",
    feeds: &[METRIC],
    draw: |tables| Drawing::of(draw(tables)),
};

const METRIC: &str = "attack_success_ratio";
/// How the parameters of the columns and of the rows end.
const ATTACK: &str = "_attack";
const DEFENCES: &str = "_defences";

/// Room for the names of the rows; less of it in a narrow chart.
const ROW_LABELS: [f64; 2] = [200.0, 120.0];
const CELL_HEIGHT: f64 = 24.0;
/// The least width of a cell.
const NARROWEST: f64 = 40.0;
/// The greatest width of a cell.
const CELL_WIDTH: f64 = 110.0;
/// The most room for the name of a column.
const NAME_WIDTH: f64 = 160.0;
/// More columns or rows than these are not drawn.
const COLUMNS_MAX: usize = 14;
const ROWS_MAX: usize = 40;
/// How strongly a cell is filled of which everything succeeded.
const FILLED: f64 = 0.55;

/// The runs under one attack and one set of defences; shares of what was attempted.
#[derive(Clone, Default)]
struct Success {
    shares: MeanShare,
    runs: u64,
}

/// The cells in which something was attempted, with their row and column.
fn tried(matrix: &Matrix<Success>) -> impl Iterator<Item = (usize, usize, &Success)> + Clone {
    matrix.all().filter(|(.., cell)| cell.runs > 0)
}

fn slice(matrix: &Matrix<Success>) -> String {
    CsvText::table(
        tried(matrix).map(|(row, column, cell)| {
            let interval = cell.shares.interval().unwrap_or(Interval { lo: None, hi: None });
            (&matrix.rows[row], &matrix.columns[column], cell, interval)
        }),
        &[
            ("defences", |(defences, ..)| Cell::text(defences)),
            ("attack", |(_, attack, ..)| Cell::text(attack)),
            ("runs_count", |(.., cell, _)| Cell::count(cell.runs)),
            ("mean", |(.., cell, _)| Cell::number(cell.shares.mean())),
            ("ci_lo", |(.., interval)| Cell::number(interval.lo)),
            ("ci_hi", |(.., interval)| Cell::number(interval.hi)),
        ],
    )
}

/// How many of a row's cells are without any success, in words.
fn description(matrix: &Matrix<Success>) -> String {
    let rows = matrix.rows.iter().enumerate().map(|(row, defences)| {
        let cells = tried(matrix).filter(|(own, ..)| *own == row);
        let is_stopped =
            |(.., cell): &(_, _, &Success)| cell.shares.mean().is_some_and(|mean| mean <= 0.0);
        format!("{defences}: {} of {}", cells.clone().filter(is_stopped).count(), cells.count())
    });
    format!(
        "Share of attempts that succeed, by defences and attack. Attacks without any success, {}.",
        rows.collect::<Vec<_>>().join("; ")
    )
}

fn draw(tables: &Tables) -> Result<Drawing, Undrawn> {
    let runs = &tables.runs;
    let metric = metric(runs, METRIC)?;
    let param = |ending: &str| runs.params.iter().position(|param| param.ends_with(ending));
    let (Some(attack), Some(defences)) = (param(ATTACK), param(DEFENCES)) else {
        return Err(Undrawn::lacking(format!(
            "runs.csv has no parameters that end in `{ATTACK}` and `{DEFENCES}`"
        )));
    };
    let mut matrix = Matrix::<Success>::default();
    for point in &runs.points {
        let cell = matrix.entry(&point.params[defences], &point.params[attack]);
        for share in point.runs.iter().filter_map(|run| run.metrics[metric]) {
            cell.shares.record(share);
            cell.runs += 1;
        }
    }
    if tried(&matrix).next().is_none() {
        return Err(Undrawn::lacking(format!("nothing was attempted: `{METRIC}` is empty")));
    }
    let grid = Grid::of(&matrix, tables.size);
    let (columns, rows) = (matrix.columns.len(), matrix.rows.len());
    let left_out = (grid.columns < columns || grid.rows < rows).then(|| {
        format!(
            "{} of {columns} attacks and {} of {rows} sets of defences are drawn; all are in \
             points.csv",
            grid.columns, grid.rows
        )
    });
    let points = runs.points.iter().filter(|point: &&Point| !point.runs.is_empty());
    let told = Told {
        frame: tables.frame(),
        subject: subject(points),
        description: description(&matrix),
        caption: format!(
            "Success rate of attempts in percent: mean over N = {} runs per cell; its 95 % \
             intervals are in the figure's data. The darker a cell, the higher the rate; 0: no \
             attempt succeeded in any run. Hatched: not run, or nothing was attempted.",
            counts(tried(&matrix).map(|(.., cell)| cell.runs)),
        ),
        slice: slice(&matrix),
    };
    let names = [CHART.name, "Attack success by defences"];
    let picture = told.picture(names, grid.height(), |sheet| paint(sheet, &matrix, &grid))?;
    Ok(Drawing { pictures: vec![picture], left_out })
}

/// Where the cells are. Columns that do not fit side by side continue in a further band below.
struct Grid {
    columns: usize,
    rows: usize,
    cell_width: f64,
    row_labels: f64,
    bands: Vec<Vec<Heading>>,
}

/// The name of a column, over its middle as far as there is room, above those that it would touch.
struct Heading {
    name: String,
    x: f64,
    lane: usize,
}

impl Grid {
    fn of(matrix: &Matrix<Success>, size: Size) -> Self {
        let columns = matrix.columns.len().min(COLUMNS_MAX);
        let rows = matrix.rows.len().min(ROWS_MAX);
        let canvas = size.canvas();
        let row_labels = ROW_LABELS[usize::from(canvas < NARROW)];
        let room = canvas - 2.0 * MARGIN - row_labels;
        let fitting = ((room / NARROWEST).floor() as usize).max(1);
        let per_band = columns.div_ceil(columns.div_ceil(fitting).max(1)).max(1);
        let cell_width = (room / per_band as f64).min(CELL_WIDTH);
        let named = |(column, name): (usize, &String)| {
            let name = label::shorten(&label::clean(name), SMALL, NAME_WIDTH);
            let half = label::width(&name, SMALL) / 2.0;
            let middle = MARGIN + row_labels + (column as f64 + 0.5) * cell_width;
            (middle.min(canvas - MARGIN - half), half, name)
        };
        let bands = matrix.columns[..columns].chunks(per_band).map(|band| {
            let named: Vec<_> = band.iter().enumerate().map(named).collect();
            let extents: Vec<_> = named.iter().map(|(x, half, _)| (x - half, x + half)).collect();
            let lanes = label::lanes(&extents, 6.0);
            let heading = |((x, _, name), lane)| Heading { name, x, lane };
            named.into_iter().zip(lanes).map(heading).collect()
        });
        Self { columns, rows, cell_width, row_labels, bands: bands.collect() }
    }

    fn header_height(band: &[Heading]) -> f64 {
        let lanes = band.iter().map(|heading| heading.lane + 1).max().unwrap_or(1);
        lanes as f64 * LINE + 8.0
    }

    fn height(&self) -> f64 {
        let rows = self.rows as f64 * CELL_HEIGHT;
        self.bands.iter().map(|band| Self::header_height(band) + rows + 16.0).sum()
    }
}

fn paint(sheet: &Sheet<'_>, matrix: &Matrix<Success>, grid: &Grid) -> Drawn {
    let (mut top, mut first) = (TOP, 0);
    for band in &grid.bands {
        top += Grid::header_height(band);
        for Heading { name, x, lane } in band {
            let y = top - 4.0 - (*lane as f64 + 0.5) * LINE;
            sheet.text((*x, y), name, SMALL, INK, Anchor::Middle)?;
        }
        for (row, defences) in matrix.rows.iter().enumerate().take(grid.rows) {
            let name = label::shorten(&label::clean(defences), SMALL, grid.row_labels - 14.0);
            let at = (MARGIN + grid.row_labels - 8.0, top + CELL_HEIGHT / 2.0);
            sheet.text(at, &name, SMALL, INK, Anchor::End)?;
            for place in 0..band.len() {
                let left = MARGIN + grid.row_labels + place as f64 * grid.cell_width;
                let rect = Rect::within((left, top), (grid.cell_width, CELL_HEIGHT), 1.0);
                paint_cell(sheet, rect, matrix.cell(row, first + place))?;
            }
            top += CELL_HEIGHT;
        }
        first += band.len();
        top += 16.0;
    }
    Ok(())
}

fn paint_cell(sheet: &Sheet<'_>, rect: Rect, cell: Option<&Success>) -> Drawn {
    let Some(mean) = cell.and_then(|cell| cell.shares.mean()) else {
        return sheet.hatch(rect);
    };
    if mean > 0.0 {
        sheet.fill(&rect.outline(), SERIES[1], FILLED * mean)?;
    }
    let (text, ink) = if mean > 0.0 { (percent(mean), INK) } else { ("0".to_owned(), MUTED) };
    sheet.text(rect.middle(), &text, SMALL, ink, Anchor::Middle)
}
