//! The page of a comparison.

use std::path::{Path, PathBuf};

use records::guard::guarded;
use sim_core::outcome::Verdict;

use super::difference;
use crate::base::error::Error;
use crate::findings::compared::{Compared, FIXED};
use crate::findings::comparison::{Meaning, Row};
use crate::load::point::Point;
use crate::output::brief::{Brief, Story};
use crate::output::outcome::Mark;
use crate::output::page::REPORT;
use crate::output::screen::Block;
use crate::output::{deployment, effect, views};
use crate::runs::plan::Plan;

/// The first run with the worst verdict, among the sides that were run: its side, point and seed.
fn first_failure<'a>(compared: &Compared<'a>, plan: &'a Plan) -> Option<(&'a str, &'a Point, u64)> {
    let with = |verdict: Verdict| {
        compared.sides.iter().find_map(|side| {
            let first =
                plan.ranges[plan.scenarios.iter().position(|it| it.name == side.label)?].start;
            side.points.iter().enumerate().find_map(|(at, (_, runs))| {
                let (seed, _) = runs.iter().find(|(_, run)| run.verdict == verdict.word())?;
                Some((side.label.as_str(), &plan.points[first + at], *seed))
            })
        })
    };
    with(Verdict::Unsafe).or_else(|| with(Verdict::Stalled))
}

/// By how much the sides differ, where the answer only says which is better.
fn size_of_difference(compared: &Compared<'_>) -> Option<String> {
    let headline = compared.headline?;
    // The differences are those to the first side, and an unsafe side is not ranked.
    let is_ranked = compared.curves.is_empty() && !compared.standings[0].is_unsafe;
    if !is_ranked || effect::significant(compared, FIXED).is_none() {
        return None;
    }
    let is_different = |row: &Row| {
        row.metric == headline.metric && matches!(row.meaning, Meaning::Better | Meaning::Worse)
    };
    compared.rows.iter().any(is_different).then(|| difference::sentence(compared, headline))
}

/// Writes the page and its pictures into `dir`; returns where it is.
pub(crate) fn write(
    dir: &Path,
    mut brief: Brief,
    compared: &Compared<'_>,
    plan: Option<&Plan>,
) -> Result<PathBuf, Error> {
    if let Some(sentence) = size_of_difference(compared) {
        brief.screen.say_below(Mark::Figures.symbol(), sentence);
    }
    let mut failures = Vec::new();
    let failure = plan.and_then(|plan| first_failure(compared, plan));
    if let Some((side, point, seed)) =
        failure.filter(|(_, point, _)| point.simulation.facts().is_repeatable)
    {
        if let Some(breach) = guarded(point.simulation.as_ref(), seed).first_violation() {
            let witness = crate::findings::outcome::with_options(&breach.witness, point, seed);
            let text = format!("{side} violates {}: {witness} (seed {seed}).", breach.property);
            brief.screen.add(Block::Cause(" ".to_owned(), text));
        }
        failures.extend(views::failure(point, seed, side)?);
    }
    let points = plan.map_or(&[][..], |plan| &plan.points);
    let sides: Vec<String> = compared.sides.iter().map(|side| side.label.clone()).collect();
    let mut page = brief.page(&Story {
        question: &deployment::comparing(&sides, points),
        points,
        pictures: &brief.draw(dir, points)?,
        caveats: &[],
        failures: &failures,
        worst: None,
    })?;
    let method = "All sides ran the same seeds. A side is called better only if the 95 % confidence interval of the \
                  difference, paired by seed, excludes zero after Holm's correction for the number of comparisons. \
                  Whiskers in the chart are intervals of each side alone. With -v the command prints every difference.";
    page.fold("How were the figures computed?", |page| page.sentence("", method));
    let path = dir.join(REPORT);
    crate::base::text_file::write(&path, crate::base::overwrite::Output::Page, page.finish())?;
    Ok(path)
}
