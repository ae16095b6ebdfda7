//! What extra runs found, as sentences, a chart and JSON.

#[cfg(feature = "charts")]
use reports::plot::sensitivity::{self as chart, Bar};
use serde_json::{Value as Json, json};

use crate::base::numbers::{amount, capitalised};
use crate::base::terminal::plural;
use crate::findings::ignored::Ignored;
use crate::findings::sensitivity::{Change, Sensitivity, Varied};

/// What the extra runs of a command found.
#[derive(Default)]
pub(crate) struct Checked {
    pub(crate) ignored: Vec<Ignored>,
    pub(crate) sensitivity: Option<Sensitivity>,
}

/// The name of the figure.
fn figure(found: &Sensitivity) -> String {
    let name = if sim_core::places::of_place(found.metric).is_some() {
        super::check::name(found.metric)
    } else {
        found.label.to_owned()
    };
    name + &found.place
}

impl Checked {
    /// A sentence for each setting that made no difference.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = String> {
        self.ignored.iter().map(|Ignored { setting, runs, is_derived }| {
            let end = if *is_derived { " It may equal the default, which is derived." } else { "" };
            format!("{setting} made no difference in {runs} run{}.{end}", plural(*runs))
        })
    }

    /// A sentence for each deciding default.
    pub(crate) fn deciding(&self) -> Vec<String> {
        let Some(found) = &self.sensitivity else { return Vec::new() };
        let (seeds, reference) = &found.confirmed;
        let figures = |figures: &[f64]| match (figures, &found.sides[..]) {
            ([one, other], [first, second]) => {
                let [one, other] = [one, other].map(|value| amount(found.metric, *value));
                format!("{second} {other} against {first} {one}")
            }
            _ => amount(found.metric, figures[0]),
        };
        let change = |Change { value, figures: own }: &Change| {
            Some(format!("{} at {value}", figures(own.as_ref().ok()?)))
        };
        let sentence = |Varied { name, default, changes, .. }: &Varied| {
            let changes = changes.iter().filter_map(change).collect::<Vec<_>>().join(", ");
            if found.sides.is_empty() {
                let (what, unchanged) = (capitalised(&figure(found)), figures(reference));
                // The first seeds may have another figure than the table.
                let paired = match found.is_typical() {
                    true => String::new(),
                    false => format!(", against {unchanged} on the same {seeds} seeds"),
                };
                format!("{what} follows {name} ({default}): {changes}{paired}.")
            } else {
                let what = figure(found);
                let claim = match found.reverses() {
                    true => format!("The ranking in {what} reverses with"),
                    false => format!("The lead in {what} depends on"),
                };
                format!("{claim} {name} ({default}): {changes}, on {seeds} seeds.")
            }
        };
        found.deciding.iter().map(sentence).collect()
    }

    /// Adds `extra_runs` to a document.
    pub(crate) fn add_to(&self, document: &mut Json) {
        let mut sensitivity = Json::Null;
        if let Some(found) = &self.sensitivity {
            let varied = |all: &[Varied]| -> Vec<Json> {
                let change = |Change { value, figures }: &Change| json!({ "value": value, "figures": figures.as_ref().ok(), "reason": figures.as_ref().err() });
                let setting = |Varied { path, default, changes, .. }: &Varied| {
                    let changes: Vec<Json> = changes.iter().map(change).collect();
                    json!({ "setting": path, "default": default, "changes": changes })
                };
                all.iter().map(setting).collect()
            };
            sensitivity = json!({
                "metric": found.metric,
                "statistic": super::answer::middle(found.is_mean),
                "sides": found.sides,
                "seeds": found.seeds,
                "figures": found.reference,
                "varied": varied(&found.varied),
                "deciding": varied(&found.deciding),
                "idle": found.idle,
                "untried": found.untried,
            });
        }
        document["extra_runs"] = json!({ "no_difference": self.ignored, "defaults": sensitivity });
    }

    /// The chart of all defaults that were varied.
    #[cfg(feature = "charts")]
    pub(crate) fn chart(&self) -> chart::Sensitivity {
        let mut chart = chart::Sensitivity::default();
        let Some(found) = &self.sensitivity else { return chart };
        let bar = |figures: Result<&Vec<f64>, &&str>, end: &str| {
            let mut bar = Bar::default();
            bar.value = figures.ok().map(|figures| found.score(figures));
            bar.text = match (bar.value, figures) {
                (Some(value), _) => amount(found.metric, value) + end,
                (None, figures) => figures.err().map_or("", |reason| *reason).to_owned() + end,
            };
            bar
        };
        chart.reference = bar(Ok(&found.reference), "");
        for Varied { name, default, changes, .. } in &found.varied {
            let bars = [&changes[0], &changes[1]]
                .map(|change| bar(change.figures.as_ref(), &format!(" at {}", change.value)));
            let name = name.strip_prefix("the ").unwrap_or(name);
            chart.settings.push((format!("{name}, {default}"), bars));
        }
        let names: Vec<&str> = found.deciding.iter().map(|it| it.name.as_str()).collect();
        let (what, names) = (figure(found), names.join(" and "));
        let statistic = super::answer::middle(found.is_mean);
        let of_seeds = format!("{statistic} of the first {} seeds", found.seeds);
        if let [first, second] = &found.sides[..] {
            chart.title = if names.is_empty() {
                format!("The lead of {first} under other defaults")
            } else if found.reverses() {
                format!("The ranking reverses with {names}")
            } else {
                format!("The lead of {first} depends on {names}")
            };
            chart.subtitle = format!("Lead of {first} over {second} in {what}, {of_seeds}.");
            chart.zero = Some("tie".to_owned());
        } else {
            let what = capitalised(&what);
            chart.title = if names.is_empty() {
                format!("{what} under other defaults")
            } else {
                format!("{what} follows {names}")
            };
            chart.subtitle = format!("{what}, {of_seeds}.");
        }
        chart.subtitle += " Each default is changed alone.";
        chart.caption = "Short bars may be chance.".to_owned();
        for (words, paths) in [
            ("No change in the first run", &found.idle),
            ("Not tried, for lack of events (--all-extra-runs tries them)", &found.untried),
        ] {
            if !paths.is_empty() {
                chart.caption += &format!(" {words}: {}.", paths.join(", "));
            }
        }
        chart
    }
}
