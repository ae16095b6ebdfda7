//! `synod report`: redraws the charts of a stored sweep.

use std::path::{Path, PathBuf};

use reports::plot::Asked;
use serde_json::json;

use super::{charts, figure};
use crate::arguments::{Format, ReportArgs, picture};
use crate::base::error::Error;
use crate::base::pool::pool;
use crate::base::terminal::Terminal;
use crate::findings::caveat;
use crate::output::listed_chart;
use crate::runs::plan::Plan;
use crate::runs::plan_file::{self, PlanFile};
use crate::runs::results;

/// Draws the folder and lists what was drawn and what was not.
///
/// # Errors
/// When a table is missing or broken, or the folder takes nothing.
pub(crate) fn report(
    args: &ReportArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    args.moved.apply()?;
    let only = &args.selection.only;
    let mut dir = results::meant(&args.dir);
    let jobs = super::threads::jobs(None, terminal);
    if !only.is_empty() {
        dir = super::selected::folder(&dir, only, jobs, terminal)?;
    }
    let is_file = |text: &String| picture(text).is_ok();
    let (files, keys): (Vec<String>, Vec<String>) = args.chart.iter().cloned().partition(is_file);
    if !files.is_empty() {
        let plan = PlanFile::read(&dir)?.plan_in(&dir, None)?;
        for file in &files {
            write_file(Path::new(file), &plan, &dir, jobs, terminal)?;
        }
        if keys.is_empty() && !args.contact_sheet && format != Format::Json {
            return Ok(0);
        }
    }
    let (mut rendered, page) = pool(jobs)?.install(|| write(&dir, None, &keys))?;
    let versions = caveat::of_versions(&plan_file::check(&dir)?);
    let mut sheets = Vec::new();
    if args.contact_sheet {
        let asked = match page {
            Some(_) => Folder::read(&dir, &PlanFile::read(&dir)?.plan_in(&dir, None)?)?.charts,
            None => Vec::new(),
        };
        (sheets, rendered.skipped) = reports::contact_sheets(&dir, &asked)?;
    }
    if format == Format::Json {
        let figures: Vec<_> = rendered
            .figures
            .iter()
            .map(|figure| {
                json!({
                    "name": figure.name, "chart": figure.chart, "title": figure.title,
                    "note": figure.caption,
                    "svg": figure.svg, "png": figure.png, "csv": figure.csv,
                })
            })
            .collect();
        let skipped: Vec<_> = rendered
            .skipped
            .iter()
            .map(|skipped| json!({ "chart": skipped.chart, "reason": skipped.reason }))
            .collect();
        let document = json!({
            "schema": "synod.report/1", "figures": figures, "skipped": skipped,
            "warnings": rendered.warnings, "page": page, "contact_sheets": sheets,
            "caveats": crate::output::caveat::json(versions.as_slice()),
        });
        terminal.document(&document)?;
        return Ok(0);
    }
    let note = |figure: &reports::Figure| {
        (!keys.is_empty()).then(|| format!("  note     {}", figure.caption))
    };
    let lines =
        rendered.figures.iter().flat_map(|it| [figure_line(it)].into_iter().chain(note(it)));
    let lines = lines.chain(sheets.iter().map(|sheet| format!("  sheet    {}", sheet.display())));
    for line in lines.chain(rendered.skipped.iter().map(skipped_line)) {
        terminal.line(&line)?;
    }
    for warning in &rendered.warnings {
        terminal.detail(warning);
    }
    if let Some(versions) = &versions {
        terminal.line(&crate::output::caveat::line(versions))?;
    }
    if let Some(page) = page {
        terminal.exact(&format!("  report   {}", page.display()))?;
    }
    Ok(0)
}

/// Writes the file of `--chart FILE` for a sweep whose tables are in `dir`.
pub(super) fn write_file(
    file: &Path,
    plan: &Plan,
    dir: &Path,
    jobs: usize,
    terminal: &mut Terminal,
) -> Result<(), Error> {
    let note = pool(jobs)?.install(|| match listed_chart::named(file, plan) {
        Some(chart) => listed_chart::write(file, &chart, plan, dir),
        None => figure::of_sweep(file, plan, dir).map(|()| None),
    })?;
    note.iter().for_each(|note| terminal.note(note));
    terminal.wrote("chart", file)
}

/// The file that has the keys of the charts that were added to a folder.
const ADDED: &str = "figures/added.json";

/// The charts of a folder.
struct Folder {
    charts: Vec<Asked>,
    with_usual: bool,
    /// The keys of those that were added, in their order, with the names that they got.
    added: Vec<(String, Vec<String>)>,
}

impl Folder {
    fn read(dir: &Path, plan: &Plan) -> Result<Self, Error> {
        let (charts, are_wanted) = charts::specs(plan, &[]);
        let mut folder = Self { charts, with_usual: !are_wanted, added: Vec::new() };
        let path = dir.join(ADDED);
        if path.exists() {
            let texts: Vec<String> = serde_json::from_str(&crate::base::text_file::read(&path)?)
                .map_err(|error| Error::io("read", &path)(error.into()))?;
            for text in &texts {
                folder.add(text, plan)?;
            }
        }
        Ok(folder)
    }

    /// Adds a chart, in the place of one with its name; returns the names.
    fn add(&mut self, text: &str, plan: &Plan) -> Result<Vec<String>, Error> {
        let chart = charts::argument(text, &plan.points)?;
        let is_named = chart.kind.is_some() || chart.keys.name.is_some();
        if let Some((_, names)) = self.added.iter().find(|it| !is_named && it.0 == text) {
            return Ok(names.clone());
        }
        let mut names = Vec::new();
        for mut asked in charts::specs(plan, &[chart]).0 {
            if !is_named {
                asked.spec.name = charts::free(charts::UNNAMED, &self.charts);
            }
            names.push(asked.spec.name.clone());
            self.charts.retain(|known| known.spec.name != asked.spec.name);
            self.charts.push(asked);
        }
        self.added.push((text.to_owned(), names.clone()));
        Ok(names)
    }
}

/// Draws the charts of a folder and writes its page. Those `wanted` are added, and then only they are returned.
/// The folder's plan is built unless it is `known`.
pub(super) fn write(
    dir: &Path,
    known: Option<(PlanFile, Plan)>,
    wanted: &[String],
) -> Result<(reports::Rendered, Option<PathBuf>), Error> {
    // Tables of other programs have no manifest, and no runs that could be made again.
    if !dir.join(results::MANIFEST).exists() {
        return Ok((reports::render(dir)?, None));
    }
    let read = || {
        PlanFile::read(dir).and_then(|recipe| recipe.plan_in(dir, None).map(|plan| (recipe, plan)))
    };
    let (recipe, plan) = known.map_or_else(read, Ok)?;
    let (mut folder, mut names) = (Folder::read(dir, &plan)?, Vec::new());
    for text in wanted {
        names.extend(folder.add(text, &plan)?);
    }
    let charts = charts::read_tables(dir, &plan, &folder.charts, folder.with_usual)?;
    let (rendered, page) = super::page::write_with(dir, &recipe, &plan, charts)?;
    if wanted.is_empty() {
        return Ok((rendered, Some(page)));
    }
    let texts: Vec<&String> = folder.added.iter().map(|(text, _)| text).collect();
    crate::base::text_file::store(&dir.join(ADDED), format!("{:#}\n", json!(texts)))?;
    folder.charts.retain(|asked| names.contains(&asked.spec.name));
    Ok((charts::read_tables(dir, &plan, &folder.charts, false)?.write()?, Some(page)))
}

/// What was drawn and what was skipped, in one line.
pub(crate) fn drawn(rendered: &reports::Rendered, dir: &Path) -> String {
    let figures = rendered.figures.len();
    format!(
        "  charts   {figures} drawn, {} without data: {} report {}",
        rendered.skipped.len(),
        crate::base::registry::program(),
        super::quoted(&dir.to_string_lossy())
    )
}

fn figure_line(figure: &reports::Figure) -> String {
    format!("  drawn    {}  {}", figure.svg.display(), figure.title)
}

fn skipped_line(skipped: &reports::Skipped) -> String {
    match skipped.chart {
        "height" => format!("  warning  {}", skipped.reason),
        chart => format!("  skipped  {chart}: {}", skipped.reason),
    }
}
