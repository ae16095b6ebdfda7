//! `synod compare`: compares protocols, scenarios or sweeps on the same seeds.

use std::fs;

use serde_json::json;
use sim_core::outcome::Metrics;

use crate::arguments::{CompareArgs, Format};
use crate::base::diagnostic::{clean, did_you_mean};
use crate::base::edit::Edits;
use crate::base::error::Error;
use crate::base::lists::push_new;
use crate::base::pool::pool;
use crate::base::status::Status;
use crate::base::terminal::{Terminal, Volume};
use crate::findings::budget::Budget;
use crate::findings::compared::Compared;
use crate::findings::comparison::{Threshold, Wanted, rows, stat_of};
use crate::findings::gate::Gate;
use crate::findings::sensitivity::Sensitivity;
use crate::findings::{caveat, equal_defaults, ignored};
use crate::load::expect::Stat;
use crate::load::grid::SIDES;
use crate::output::compare::{answer, brief, gate, print};
use crate::output::extra_runs::Checked;
use crate::output::screen::differences::SideSettings;
use crate::runs::results::ENGINE;

mod sides;
pub(crate) mod job;
#[cfg(feature = "charts")]
mod pictures;
mod running;

use self::running::{Planned, Ran};
use self::sides::{Prepared, Sides};
use super::screen;

/// Makes or reads the runs of every side and says how far each is from the first.
///
/// # Errors
/// When a side is wrong, the sides do not match, or a file cannot be read or written. What can be
/// found wrong before anything is run is.
pub(crate) fn compare(
    args: &CompareArgs,
    format: Format,
    terminal: &mut Terminal,
) -> Result<u8, Error> {
    args.moved.apply()?;
    args.extra.apply(terminal);
    if let Some(job) = job::asked(args) {
        return job::compare(job, args, format, terminal);
    }
    let thresholds = args.fail_on.iter().map(|text| Threshold::read(text).map_err(usage));
    let thresholds: Vec<Threshold> = thresholds.collect::<Result<_, _>>()?;
    let Sides { prepared, edits } = sides::prepare(args, terminal)?;
    let metrics = metrics(args, &thresholds, &prepared)?;
    if args.dry_run {
        let jobs = super::threads::jobs(args.threads.jobs, terminal);
        let estimate = Planned::of(prepared)?.estimate(jobs)?;
        return estimate.print(format == Format::Json, terminal).map(|()| 0);
    }
    let laid = args.laid.edits_with(&args.over);
    if let Some(file) = &args.keep.save {
        if args.faults.is_some() {
            return Err(usage("--save cannot be used with --faults".into()));
        }
        let mut laid = laid.clone();
        sides::axis_of_sides(args).iter().for_each(|by| laid.add(SIDES, &json!(by)));
        super::save::save(file, &sides::meant(args), &laid, args.seeds.as_ref(), terminal)?;
    }
    let labels = prepared[0].labels();
    let is_named = !args.metric.is_empty() || sides::has_limits(&prepared);
    let Ran { sides, mut statuses, plan, events, conclusions, observed, curves } =
        Planned::of(prepared)?.run(args, terminal)?;
    let rows = rows(&sides, &metrics);
    let named: Vec<&Wanted> = metrics.iter().filter(|it| it.is_asked && is_named).collect();
    let points = plan.as_ref().map_or(&[][..], |plan| &plan.points);
    let usual: Vec<&str> = metrics.iter().filter(|it| it.is_asked).map(|it| &*it.metric).collect();
    let mut compared = Compared::of(&sides, &rows, labels, &named, &usual, &observed);
    compared.curves = curves;
    compared.caveats.extend(caveat::of_models(points));
    for caveat in sides::of_versions(args) {
        push_new(&mut compared.caveats, caveat);
    }
    // The figures of an unsafe side meet no limit, even if its scenario expects the violation.
    for (status, standing) in statuses.iter_mut().zip(&compared.standings) {
        if standing.is_unsafe && !thresholds.is_empty() {
            *status = Status::Unsafe.max(*status);
        }
    }
    let jobs = super::threads::jobs(args.threads.jobs, &Terminal::new(Volume::Quiet));
    let of_all_sides = plan
        .as_ref()
        .filter(|plan| plan.scenarios.len() == sides.len() && compared.curves.is_empty());
    let with_budget = |runs| of_all_sides.and_then(|it| Some((it, Budget::of(runs, it, events)?)));
    if let Some((plan, mut budget)) = with_budget(terminal.deciding_runs()) {
        pool(jobs)?.install(|| equal_defaults::withdraw(&mut compared, plan, &mut budget));
    }
    let gate = Gate::of(&thresholds, &compared, statuses, &rows);
    let code = terminal.exit_code(gate.status().code());
    let mut extra = None;
    if let Some((plan, mut budget)) = with_budget(terminal.extra_runs()) {
        extra = Some(pool(jobs)?.install(|| Checked {
            ignored: ignored::find(plan, &edits, &mut budget),
            sensitivity: Sensitivity::of_ranking(&compared, plan, &mut budget),
        }));
    }
    let (has_extra, extra) = (extra.is_some(), extra.unwrap_or_default());
    let settings = SideSettings::of_comparison(&compared, plan.as_ref());
    let screen_of = |is_whole: bool| {
        brief::screen(&compared, &conclusions, &extra, plan.as_ref(), &gate, is_whole)
    };
    let mut screen = screen_of(terminal.is_verbose() || terminal.wants_markdown());
    if terminal.is_verbose() {
        screen.block(print::human(&compared, terminal.width()));
    }
    screen.assume_by_side(points.iter(), &settings);
    let again = again(args, &laid, terminal);
    let command = format!("{} {again}", crate::base::registry::program());
    if format != Format::Json {
        screen.show(&command, terminal)?;
    }
    // The answer does not depend on the files, so their errors come last.
    let table = args.out.as_ref().map(|dir| {
        fs::create_dir_all(dir).map_err(Error::io("create", dir))?;
        let file = dir.join("compare.csv");
        crate::base::text_file::write(
            &file,
            crate::base::overwrite::Output::Comparison,
            print::table(&rows),
        )?;
        terminal.wrote("table", &file)
    });
    let (page, pictures): (Option<std::path::PathBuf>, _) = match args.no_figures {
        #[cfg(feature = "charts")]
        false => {
            let mut screen = screen_of(true);
            screen.assume_by_side(points.iter(), &settings);
            pictures::write(args, &compared, plan.as_ref(), screen, &extra, &command, terminal)
        }
        _ => (None, Ok(())),
    };
    if format == Format::Json {
        let mut document = json!({
            "schema": "synod.compare/1",
            "engine": ENGINE,
            "sides": sides.iter().map(|side| &side.label).collect::<Vec<_>>(),
            "rows": rows.iter().map(|row| print::object(row, &gate)).collect::<Vec<_>>(),
            "exit_code": code,
            "page": page,
        });
        answer::add_to(&compared, &conclusions, &gate, &mut document);
        gate::add_to(&gate, &compared, &mut document);
        if has_extra {
            extra.add_to(&mut document);
        }
        terminal.document(&document)?;
    } else {
        page.iter().try_for_each(|page| terminal.wrote("report", page))?;
    }
    table.transpose()?;
    pictures.map(|()| code)
}

/// The words of the same comparison.
fn again(args: &CompareArgs, edits: &Edits, terminal: &Terminal) -> String {
    let stored = || screen::typed(args.sides.iter(), edits);
    let mut words =
        format!("compare {}", terminal.plain_words().map_or_else(stored, str::to_owned));
    let seeds = args.seeds.as_ref().map(ToString::to_string);
    let options = [("faults", &args.faults), ("by", &args.by), ("seeds", &seeds)];
    let given = options.into_iter().filter_map(|(name, value)| Some((name, value.as_ref()?)));
    let metrics = args.metric.iter().map(|metric| ("metric", metric));
    let limits = args.fail_on.iter().map(|limit| ("fail-on", limit));
    for (name, value) in given.chain(metrics).chain(limits) {
        words += &format!(" --{name} {}", super::quoted(value));
    }
    words + if args.quick { " --quick" } else { "" }
}

fn usage(message: String) -> Error {
    Error::usage(message, "synod compare --help")
}

/// What is compared: what was asked for and what thresholds name, or else what the scenarios ask and
/// the headlines.
fn metrics(
    args: &CompareArgs,
    thresholds: &[Threshold],
    prepared: &[Prepared],
) -> Result<Vec<Wanted>, Error> {
    let known = &prepared[0].metrics();
    let asked = sides::asked(prepared);
    let mut metrics: Vec<Wanted> = Vec::new();
    let mut add = |metric: &str, stat: Stat, is_asked: bool| {
        if !metrics.iter().any(|known| known.metric == metric && known.stat == stat) {
            let same = asked.iter().find(|it| it.metric.name == metric && it.stat == stat);
            let margin = same.and_then(|it| it.margin);
            metrics.push(Wanted { metric: metric.to_owned(), stat, margin, is_asked });
        }
    };
    for asked in &args.metric {
        let asked = &crate::load::phrase::with_colons(asked);
        match asked.split_once(':') {
            None => add(asked, Stat::Mean, true),
            Some((metric, stat)) => add(metric, stat_of(stat).map_err(usage)?, true),
        }
    }
    if args.metric.is_empty() {
        asked.iter().for_each(|it| add(it.metric.name, it.stat, true));
        Metrics::HEADLINES.iter().for_each(|metric| add(metric, Stat::Mean, false));
    }
    thresholds.iter().for_each(|limit| add(&limit.metric, limit.stat, false));
    for Wanted { metric, .. } in &metrics {
        // A folder of tables need not have every headline.
        let is_usual = asked.iter().any(|it| it.metric.name == metric);
        let is_default =
            args.metric.is_empty() && (is_usual || Metrics::HEADLINES.contains(&metric.as_str()));
        if !(is_default || known.contains(&metric.as_str())) {
            let exists = crate::base::registry::metrics().iter().any(|(it, _)| it.name == metric);
            let message = if exists {
                format!(
                    "the first side has no metric `{metric}`: its problem lacks it, or an earlier \
                     version stored its runs"
                )
            } else {
                format!("unknown metric `{}`{}", clean(metric), did_you_mean(metric, known))
            };
            return Err(Error::usage(message, "synod list metrics"));
        }
    }
    Ok(metrics)
}
