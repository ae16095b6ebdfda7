//! Finishes a sweep: checks the expectations, draws the charts, prints the summary.

use serde_json::{Value as Json, json};
use sim_core::settings::{Settings, Value};

use crate::arguments::{EndingArgs, Format};
use crate::base::error::Error;
use crate::base::numbers::short;
use crate::base::pool::pool;
use crate::base::terminal::{ExtraRuns, Terminal, plural, wrapped};
use crate::findings::budget::Budget;
use crate::findings::panels;
use crate::findings::saturation;
use crate::findings::sensitivity::Sensitivity;
use crate::findings::sweep::Findings;
use crate::findings::{caveat, ignored, recorded};
use crate::load::grid::{Axis, PROTOCOL_AXES, TOLERATES};
use crate::load::scenario::Overrides;
use crate::output::answer::Summary;
use crate::output::extra_runs::Checked;
use crate::runs::plan::Plan;
use crate::runs::plan_file::PlanFile;
use crate::runs::results::{self, Folder};
use crate::study::open_cases;

use super::failures::{self, FailureReport, FailureStore, Shrinks};
use super::gather::SweepResult;
use super::manifest::{Ending, Manifest};
use super::screen::{self, Screen, sweep::Details};
use super::summary;
use super::threads::{dispensable, interruption};
use crate::runs::precision::{Adaptive, Attained};

/// A sweep whose runs were gathered.
pub(crate) struct Finished<'a> {
    /// The plan of the runs that were to be made.
    pub plan: &'a Plan,
    /// What it was made from.
    pub recipe: &'a PlanFile,
    /// Where it lies.
    pub folder: &'a Folder,
    /// What was gathered.
    pub gathered: &'a SweepResult,
    /// On how many threads.
    pub jobs: usize,
}

/// A sweep that was judged, and is still to be drawn.
pub(crate) struct Judged {
    code: u8,
    /// What is printed for programs once it is drawn.
    document: Option<Json>,
    /// What people may type next.
    next: Option<String>,
    /// On how many threads.
    #[cfg_attr(not(feature = "charts"), expect(dead_code, reason = "nothing is drawn"))]
    jobs: usize,
    /// The plan of the folder, where it need not be built again.
    planned: Option<(PlanFile, Plan)>,
}

/// Judges what was gathered, and says what it shows.
///
/// # Errors
/// When the results cannot be written.
pub(crate) fn conclude(
    finished: &Finished<'_>,
    args: EndingArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<Judged, Error> {
    let Finished { plan, recipe: plan_file, folder, gathered: result, jobs } = *finished;
    let stopped = interruption();
    let cases = pool(jobs)?.install(|| open_cases::run(plan, &result.folds, &stopped));
    let mut findings = Findings::seeking(plan.whole(), &result.folds, &cases, &[]);
    findings.caveats.splice(0..0, caveat::of_versions(&plan_file.engines));
    let (summary, code) = (Summary::of(&findings), terminal.exit_code(findings.status.code()));
    let ending = Ending {
        recipe: plan_file,
        shard: None,
        adaptive: result.adaptive.as_ref(),
        made: result.made,
        folds: &result.folds,
        judgements: &findings.evaluations,
        code: Some(code),
    };
    let manifest = Manifest::with(plan, &ending, Some(&findings), jobs);
    let cause = findings.cause(&result.failures.first);
    let held_out = pool(jobs)?.install(|| panels::held_out(&findings));
    let command = screen::command(plan_file, &plan.seeds, terminal.plain_words());
    // An interrupted sweep should end at once.
    let curves = saturation::curves(plan.whole(), &result.folds);
    let wanted = if result.made == plan.runs() && curves.is_empty() {
        terminal.extra_runs()
    } else {
        ExtraRuns::None
    };
    let budget = Budget::of(wanted, plan, result.failures.events);
    let mut extra = Checked::default();
    if let Some(mut budget) = budget {
        let overrides = vec![plan_file.edits(); plan.scenarios.len()];
        pool(jobs)?.install(|| {
            extra.ignored = ignored::find(plan, &overrides, &mut budget);
            extra.sensitivity = Sensitivity::of_sweep(&findings, &mut budget);
        });
    }
    let details = Details { cause, held_out: held_out.as_ref(), budget, extra: &extra };
    let (written, screen) = pool(jobs)?.join(
        || manifest.write(folder),
        || first_screen(&findings, &summary, details, folder, &command),
    );
    let screen = written.and(screen)?;
    // An interrupted sweep should end at once, and an expected failure needs no fix.
    let is_unexpected = !args.no_figures && findings.unmet().is_some();
    let shrinks = match (result.made == plan.runs(), args.shrink) {
        (true, true) => Shrinks::Fully,
        (true, false) if is_unexpected => Shrinks::Briefly,
        _ => Shrinks::Never,
    };
    let events = result.failures.events_each();
    let store = FailureStore { plan, folder, shrinks, events, jobs };
    let kept = dispensable(|| result.failures.keep(&store, terminal));
    if format == Format::Json {
        let mut document = json!(manifest);
        document["failures"] = failures::json(&kept);
        document["verified"] = json!(result.verified);
        if budget.is_some() {
            extra.add_to(&mut document);
        }
        if !curves.is_empty() {
            document["curves"] = json!(curves);
        }
        if let Some(held_out) = held_out {
            document["held_out"] = json!(held_out);
        }
        if let Some(agreement) = recorded::agreement(plan.whole()) {
            document["agreement"] = json!(agreement);
        }
        let by_samples = pool(jobs)?.install(|| recorded::by_samples(plan.whole()));
        if !by_samples.is_empty() {
            document["by_samples"] = json!(by_samples);
        }
        return Ok(Judged { code, document: Some(document), next: None, jobs, planned: None });
    }
    screen.show(&command, terminal)?;
    let dir = super::quoted(&folder.dir().to_string_lossy());
    let is_complete = result.made == plan.runs();
    // A pass leaves nothing to do.
    let has_next = terminal.is_verbose()
        || cause.is_some()
        || summary.kind == "undecided"
        || !findings.status.passes();
    let next = (is_complete && has_next).then(|| {
        screen::sweep::testing(&findings, terminal.plain_words())
            .unwrap_or_else(|| screen::sweep::next(&findings, cause, &dir, &plan_file.edits()))
    });
    if terminal.is_verbose() {
        let lines = lines(finished, &findings, &kept, terminal.width());
        lines.iter().try_for_each(|line| terminal.line(line))?;
        terminal.line("")?;
        comparison(plan, plan_file).map_or(Ok(()), |command| terminal.exact(&command))?;
    } else {
        let stopped = result.adaptive.iter().flat_map(|adaptive| adapted(plan, adaptive));
        stopped
            .flat_map(|it| wrapped(&it, "  ", screen::WIDTH))
            .try_for_each(|line| terminal.line(&line))?;
        if let Some(file) = failures::smallest(&kept) {
            terminal.exact(&format!("minimal  {}", file.display()))?;
        }
    }
    if plan.points.iter().any(|point| point.answers.is_some()) {
        let file = folder.dir().join(crate::runs::decisions::FILE);
        terminal.exact(&format!("table    {}", file.display()))?;
    }
    if terminal.is_verbose() || args.no_figures || !cfg!(feature = "charts") {
        terminal.exact(&format!("results  {}", folder.dir().display()))?;
    }
    Ok(Judged { code, document: None, next, jobs, planned: None })
}

/// The first screen of a sweep, which its folder keeps for the page.
#[cfg(feature = "charts")]
pub(super) fn first_screen(
    findings: &Findings<'_>,
    summary: &Summary,
    details: Details<'_>,
    folder: &Folder,
    command: &str,
) -> Result<Screen, Error> {
    let (screen, table) = screen::sweep::screen(findings, summary, details);
    let highest = findings.headline.filter(|_| findings.failed.is_empty()).and_then(|it| it.run);
    let failed = details.cause.map(|failure| failure.run);
    let brief = crate::output::brief::Brief {
        screen,
        chart: crate::output::table_chart::of_sweep(findings, &table),
        sensitivity: details.extra.chart(),
        command: command.to_owned(),
        worst_run: failed.or_else(|| findings.worst_run()).or(highest),
    };
    brief.write(folder.dir()).map(|()| brief.screen)
}

#[cfg(not(feature = "charts"))]
pub(super) fn first_screen(
    findings: &Findings<'_>,
    summary: &Summary,
    details: Details<'_>,
    _: &Folder,
    _: &str,
) -> Result<Screen, Error> {
    Ok(screen::sweep::screen(findings, summary, details).0)
}

impl Judged {
    /// Keeps the plan for the charts.
    pub(super) fn with(mut self, recipe: PlanFile, plan: Plan) -> Self {
        self.planned = Some((recipe, plan));
        self
    }

    /// Draws the charts and says so; returns the exit code. This takes all rows into memory, which the sweep
    /// itself never does: by then, nothing but the plan should be there.
    ///
    /// # Errors
    /// When the charts cannot be drawn.
    pub(crate) fn finish(
        mut self,
        args: EndingArgs,
        folder: &Folder,
        terminal: &mut Terminal,
    ) -> Result<u8, Error> {
        let drawn = self.charts(args, folder, terminal);
        if let Some(mut document) = self.document {
            document["folder"] = json!(folder.dir());
            terminal.document(&document)?;
        }
        drawn?;
        self.next.map_or(Ok(()), |next| screen::next(&next, terminal))?;
        Ok(self.code)
    }

    #[cfg(not(feature = "charts"))]
    fn charts(&mut self, _: EndingArgs, _: &Folder, _: &mut Terminal) -> Result<(), Error> {
        Ok(())
    }

    #[cfg(feature = "charts")]
    fn charts(
        &mut self,
        args: EndingArgs,
        folder: &Folder,
        terminal: &mut Terminal,
    ) -> Result<(), Error> {
        let dir = folder.dir();
        if let Some(document) = &mut self.document {
            (document["figures"], document["page"]) = (json!([]), Json::Null);
        } else if args.no_figures && terminal.is_verbose() {
            let (program, dir) =
                (crate::base::registry::program(), super::quoted(&dir.to_string_lossy()));
            terminal.exact(&format!("charts   {program} report {dir}"))?;
        }
        if args.no_figures {
            return Ok(());
        }
        let (threads, planned) = (pool(self.jobs)?, self.planned.take());
        let write = || threads.install(|| super::report::write(dir, planned, &[]));
        let (rendered, page) = dispensable(write)?;
        if let Some(document) = &mut self.document {
            document["figures"] = rendered.figures.iter().map(|figure| json!(figure.svg)).collect();
            document["page"] = json!(page);
            return Ok(());
        }
        if terminal.is_verbose() {
            terminal.exact(super::report::drawn(&rendered, dir).trim_start())?;
        }
        rendered.warnings.iter().for_each(|warning| terminal.detail(warning));
        page.map_or(Ok(()), |page| terminal.exact(&format!("report   {}", page.display())))
    }
}

/// The details that `-v` adds.
fn lines(
    finished: &Finished<'_>,
    findings: &Findings<'_>,
    kept: &[FailureReport<'_>],
    width: usize,
) -> Vec<String> {
    let Finished { plan, recipe, folder, gathered: result, .. } = *finished;
    let mut lines = vec![String::new(), title(plan)];
    let wrap = |lines: Vec<String>| -> Vec<String> {
        lines.iter().flat_map(|line| wrapped(line, "      ", width)).collect()
    };
    let sections = [
        summary::tables(findings, width),
        if plan.points.len() > 1 { screen::table::regions(findings) } else { Vec::new() },
        summary::checks(findings),
        wrap(
            findings
                .caveats
                .iter()
                .map(|it| format!("  {}", crate::output::caveat::line(it)))
                .collect(),
        ),
        wrap(super::judged::untested(plan, &result.folds)),
        wrap(super::marks::lines(&result.folds)),
        result.adaptive.as_ref().map_or_else(Vec::new, |adaptive| adapted(plan, adaptive)),
        failures::lines(&result.failures, kept, plan, folder, &recipe.edits()),
    ];
    for section in sections.into_iter().filter(|section| !section.is_empty()) {
        lines.push(String::new());
        lines.extend(section);
    }
    if result.verified > 0 {
        let fresh = result.made - result.kept;
        lines.push(format!("\n  {}", summary::verified(result.verified, fresh, &result.folds)));
    }
    lines
}

/// The command that tells whether the points of a sweep differ, which its table alone does not.
fn comparison(plan: &Plan, recipe: &PlanFile) -> Option<String> {
    let Overrides { set, over, profile } = &recipe.overrides;
    let ([scenario], true) =
        (&plan.scenarios[..], set.is_empty() && over.is_empty() && profile.is_none())
    else {
        return None;
    };
    let command = format!(
        "{} compare {}",
        crate::base::registry::program(),
        super::quoted(&scenario.reference)
    );
    let has_several = |axis: &&Axis| axis.values.len() > 1;
    let axes = || scenario.axes.iter().filter(has_several);
    if axes().any(|axis| PROTOCOL_AXES.contains(&axis.path.as_str())) {
        return Some(format!("compare  {command}"));
    }
    // Names rather than numbers: what is chosen and not what is endured.
    let is_name = |value: &Settings| match &value.value {
        Value::Text(text) => text.starts_with(char::is_alphabetic),
        _ => false,
    };
    let names = axes().find(|axis| axis.values.iter().all(is_name));
    let axis = names.or_else(|| axes().find(|axis| axis.path != TOLERATES))?;
    Some(format!("compare  {command} --by {}", super::quoted(&axis.path)))
}

fn adapted(plan: &Plan, adaptive: &Adaptive) -> Vec<String> {
    let (until, most, seeds) = (&adaptive.until, adaptive.most, plan.seeds.len());
    let reached = if adaptive.reached {
        format!("  {until} was reached at every point after {seeds} of at most {most} seeds")
    } else {
        format!("  ! {until} was not reached at every point in {seeds} seeds")
    };
    const POINTS: usize = 6;
    let found = adaptive.found.iter().enumerate().take(POINTS).map(|(point, found)| match found {
        Some(Attained { value, lo, hi }) => {
            let [value, lo, hi] = [value, lo, hi].map(|number| short(*number));
            format!("p{point} {value} ({lo}–{hi})")
        }
        None => format!("p{point} unknown"),
    });
    let found: Vec<String> = found.collect();
    let more = if adaptive.found.len() > POINTS { ", …" } else { "" };
    vec![reached, format!("  {}{more}", found.join(", ")), format!("  {}", Adaptive::NOTE)]
}

/// One line on what is run.
pub(crate) fn title(plan: &Plan) -> String {
    let names: Vec<_> = plan
        .scenarios
        .iter()
        .map(|scenario| crate::base::diagnostic::clean(&scenario.name))
        .collect();
    let (points, seeds) = (plan.points.len(), plan.seeds.len());
    format!(
        "{}  {points} point{} × {seeds} seed{}  engine {}",
        names.join(" "),
        plural(points as u64),
        plural(seeds),
        results::ENGINE
    )
}

/// Says what the parts had to say of themselves.
pub(crate) fn tell_kept(result: &SweepResult, folder: &Folder, terminal: &Terminal) {
    let (kept, dir) = (result.kept, folder.dir().display());
    if kept > 0 {
        terminal.note(&format!("  {kept} of {} runs were already stored", result.made));
    }
    if result.damaged > 0 {
        let damaged = result.damaged;
        terminal.warn(&format!("  {damaged} damaged lines in {dir}/parts were dropped"));
    }
}
