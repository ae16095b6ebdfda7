//! The key `answer`: sentences in the user's words, with names in braces for what the runs show.

use sim_core::settings::Settings;

use crate::base::diagnostic::{Diagnostic, clean, did_you_mean};
use crate::base::document::text_of;
use crate::base::registry;
use crate::base::setting_names::path_of;
use crate::load::phrase;
use crate::load::regions::one_or_more;

/// A piece of a sentence.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Part {
    Text(String),
    /// The number of agents.
    Agents,
    /// The number of Byzantine nodes.
    Byzantine,
    /// "all 5 agents", or "the remaining agents" if some are lost.
    Remaining,
    /// The number of agents that learned a rumour: "all 12" or "9 of 12".
    Informed,
    /// The latency of a request, with the model call before it.
    Step,
    /// What the agents decide, as a predicate: "all decide React".
    Outcome,
    /// How many agents have each opinion: "3 of 4 agents say React, and 1 says Vue".
    Tally,
    /// The value of the setting with this path.
    Setting(String),
    /// The median or mean of a metric.
    Metric(&'static str),
    /// The number of runs that violate a property.
    Property(&'static str),
}

/// One sentence. It is said once for each combination of the settings that it names.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Template(pub(crate) Vec<Part>);

fn part(name: &str) -> Result<Part, String> {
    let properties = || registry::entries().iter().flat_map(|entry| entry.properties).copied();
    let setting = (name.contains('.') || path_of(name) != name)
        .then(|| Part::Setting(path_of(name).to_owned()));
    let known = match name {
        "agents" => Some(Part::Agents),
        "byzantine" => Some(Part::Byzantine),
        "remaining" => Some(Part::Remaining),
        "informed" => Some(Part::Informed),
        "step" => Some(Part::Step),
        "outcome" => Some(Part::Outcome),
        "tally" => Some(Part::Tally),
        _ => phrase::metric(name).map(Part::Metric).or(setting),
    };
    known.or_else(|| properties().find(|it| *it == name).map(Part::Property)).ok_or_else(|| {
        let names: Vec<&str> = registry::metrics().iter().map(|(it, _)| phrase::short_name(it.name)).collect();
        let near = did_you_mean(name, &names);
        format!("`{}` is no metric, property or path of a setting, nor agents, byzantine, remaining, informed, step, outcome or tally{near}", clean(name))
    })
}

impl Template {
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let (mut parts, mut rest) = (Vec::new(), text);
        while let Some((before, after)) = rest.split_once('{') {
            let (name, after) = after.split_once('}').ok_or("a `{` lacks its `}`")?;
            parts.extend([Part::Text(before.to_owned()), part(name.trim())?]);
            rest = after;
        }
        parts.push(Part::Text(rest.to_owned()));
        Ok(Self(parts))
    }

    /// The metrics that it names.
    #[cfg(feature = "command-line")]
    pub(crate) fn metrics(&self) -> impl Iterator<Item = &'static str> {
        self.0.iter().filter_map(Part::metric)
    }
}

impl Part {
    /// The metric that it shows.
    #[cfg(feature = "command-line")]
    pub(crate) const fn metric(&self) -> Option<&'static str> {
        match self {
            Self::Metric(metric) => Some(metric),
            Self::Informed => Some("residue_ratio"),
            Self::Step => Some(sim_core::outcome::Metrics::LATENCY),
            _ => None,
        }
    }
}

/// The sentences of a document.
pub(crate) fn read(root: &Settings, errors: &mut Vec<Diagnostic>) -> Vec<Template> {
    let Some(written) = root.get("answer") else { return Vec::new() };
    let mut all = Vec::new();
    for sentence in one_or_more(written) {
        let text = text_of(sentence)
            .ok_or_else(|| "a sentence such as \"The work stops for {outage}.\"".to_owned());
        match text.and_then(Template::parse) {
            Ok(template) => all.push(template),
            Err(label) => errors.push(
                Diagnostic::new("E0302", "invalid value for `answer`", sentence.origin)
                    .label(label),
            ),
        }
    }
    all
}

/// The sentences that a protocol declares in `x-answers`: each `answer` whose `where` matches the resolved settings.
#[cfg(feature = "command-line")]
pub(crate) fn of_protocol(
    entry: &sim_core::simulation::Entry,
    resolved: impl FnOnce() -> serde_json::Value,
) -> Vec<Template> {
    let serde_json::Value::Array(all) = registry::declared(entry, "x-answers") else {
        return Vec::new();
    };
    let settings = &resolved()["protocol"];
    let applying = all.iter().filter(|it| {
        it["where"].as_object().into_iter().flatten().all(|(key, value)| settings[key] == *value)
    });
    applying.filter_map(|it| Template::parse(it["answer"].as_str()?).ok()).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn text_stays_and_braces_become_parts(before in "[^{]{0,8}", after in "[^{]{0,8}", any in ".{0,12}") {
            let parts = vec![Part::Text(before.clone()), Part::Agents, Part::Text(after.clone())];
            prop_assert_eq!(Template::parse(&format!("{before}{{ agents }}{after}")), Ok(Template(parts)));
            prop_assert!(Template::parse(&any).is_ok() || any.contains('{'), "{}", any);
        }
    }
}
