//! Combinations of axes that a sweep leaves out: `exclude` in `[sweep]`.

use serde_json::Value as Json;
use sim_core::settings::{Origin, Settings, Value};

use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::sources::Sources;
use crate::load::point::{plain, text};

/// An entry of `exclude`: the settings of the points that are left out.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct Exclusion {
    /// The settings, by path; a list means any of its values.
    pub settings: Vec<(String, Json)>,
    /// Why they are left out, if the scenario says so.
    pub reason: Option<String>,
    /// Where the entry was written.
    pub origin: Origin,
}

/// The key that says why, beside the paths of settings.
const REASON: &str = "reason";

/// How many entries are described; the others are counted.
const DESCRIBED: usize = 3;

/// Reads `exclude`, and notes what is wrong with it.
pub(crate) fn read(exclude: &Settings, wrong: &mut Vec<Diagnostic>) -> Vec<Exclusion> {
    let mut refuse = |origin: Origin, label: &str| {
        wrong.push(Diagnostic::new("E0305", "invalid `exclude` in [sweep]", origin).label(label));
    };
    let example = "write exclude = [{ \"protocol.nodes\" = 3, \"network.loss\" = \"5%\" }]";
    let Value::List(entries) = &exclude.value else {
        refuse(exclude.origin, example);
        return Vec::new();
    };
    let mut exclusions = Vec::new();
    for entry in entries {
        let Value::Table(fields) = &entry.value else {
            refuse(entry.origin, example);
            continue;
        };
        let reason = fields.get(REASON).map(|field| &field.settings);
        let reason = match reason.map(|reason| (&reason.value, reason.origin)) {
            None => None,
            Some((Value::Text(reason), _)) => Some(reason.clone()),
            Some((_, origin)) => {
                refuse(origin, "the reason is a text, in quotes");
                continue;
            }
        };
        let settings = fields.iter().filter(|(key, _)| *key != REASON);
        let settings: Vec<_> =
            settings.map(|(path, field)| (path.clone(), plain(&field.settings))).collect();
        if settings.is_empty() {
            refuse(entry.origin, "name at least one setting; without any, all points are meant");
            continue;
        }
        exclusions.push(Exclusion { settings, reason, origin: entry.origin });
    }
    exclusions
}

impl Exclusion {
    /// Whether a point is left out that has these settings, and these values on the axes.
    pub(crate) fn covers(&self, document: &Settings, params: &[(String, Settings)]) -> bool {
        self.settings.iter().all(|(path, wanted)| {
            // `tolerates` is an axis, and no setting of a document.
            let on_axis = || params.iter().find(|(axis, _)| axis == path).map(|(_, value)| value);
            let Some(found) = document.at(path).or_else(on_axis) else { return false };
            let found = text(&plain(found));
            let mut any = wanted.as_array().into_iter().flatten();
            found == text(wanted) || any.any(|wanted| found == text(wanted))
        })
    }

    /// That no point has these settings.
    pub(crate) fn without_effect(&self) -> Diagnostic {
        let title = "this entry of `exclude` leaves out nothing";
        let label = "no combination of the axes has these settings";
        Diagnostic::new("E0305", title, self.origin).label(label)
    }

    fn describe(&self, sources: &Sources) -> String {
        let words = self.settings.iter().map(|(path, value)| format!("{path}={}", text(value)));
        let words = words.collect::<Vec<_>>().join(" ");
        let reason = self.reason.as_deref().map(clean);
        format!("{words} ({})", reason.unwrap_or_else(|| sources.describe(self.origin)))
    }
}

/// One line on the points that were left out, of all; `counts` has how many each entry covers.
pub(crate) fn summary(
    exclusions: &[Exclusion],
    counts: &[usize],
    out: usize,
    all: usize,
    sources: &Sources,
) -> String {
    let effective = exclusions.iter().zip(counts).filter(|(_, count)| **count > 0);
    let described: Vec<String> = effective.map(|(entry, _)| entry.describe(sources)).collect();
    let shown = described.iter().take(DESCRIBED).cloned().collect::<Vec<_>>().join("; ");
    let more = match described.len().saturating_sub(DESCRIBED) {
        0 => String::new(),
        more => format!("; and {more} more entries of `exclude`"),
    };
    format!("left out {out} of {all} points: {shown}{more}")
}
