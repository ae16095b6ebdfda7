//! Fits the values that remain of an example to the agents, options and times of one point.

use serde_json::{Value as Json, json};
use sim_core::settings::{Origin, Settings, Value};
use sim_core::simulation::Entry;
use sim_core::time::{Duration, DurationRange};

use super::{ADAPT, Part, TEMPLATE, has_own, inherited};
use crate::base::assumed::Assumed;
use crate::base::document::{at_mut, entry_mut, items, items_mut, take, take_at, text_of};
use crate::base::key;
use crate::base::numbers::times;
use crate::base::values::{plain, set};
use crate::load::dropped::Dropped;
use crate::team::calls::slowest_call;
use crate::team::{BY_AGENT, is_open, options_for};

/// The model calls that an agent makes during the load of an example, at least.
const CALLS: u64 = 6;

/// The end of the load of an example that does not state it.
const USUAL_END: Duration = Duration::from_secs(3);

/// The most requests of an example that remain if each takes a model call.
const MOST_CALLS: u64 = 20;

/// Returns what still acts of the example.
pub(in crate::load::draft) fn fit_example(
    root: &mut Settings,
    entry: &Entry,
    dropped: &mut Vec<Dropped>,
) -> Vec<Assumed> {
    // Without the key, a document that is read again is not fitted twice.
    let Some(parts) = take(root, ADAPT) else { return Vec::new() };
    let Some(template) = take(root, TEMPLATE) else { return Vec::new() };
    let parts: Vec<Part> = parts.settings.read().unwrap_or_default();
    let mut case = Fitting(root, dropped);
    if parts.contains(&Part::Times) {
        case.fit_duration();
        match entry.problem {
            // Their only request comes first, and all else counts from there.
            "decision" | "rumour" => {}
            "bargain" if slowest_call(case.0).is_zero() => {}
            "bargain" => case.remove("protocol.deadline"),
            _ => case.stretch(&parts),
        }
    }
    if case.is_own("workload.outcomes") || case.is_own("workload.pie") {
        case.remove("workload.drawn");
    }
    if entry.problem != "decision" {
        case.share_turns();
    } else if parts.contains(&Part::Agents) || parts.contains(&Part::Size) {
        case.fit_options(template.settings.get("options").and_then(|it| it.read().ok()));
        case.fit_views();
        case.fit_size();
    }
    inherited::of(root, entry)
}

/// The document of a point, in which the example's values have no place, and what was removed from it.
struct Fitting<'a>(&'a mut Settings, &'a mut Vec<Dropped>);

impl Fitting<'_> {
    fn read<T: serde::de::DeserializeOwned>(&self, path: &str) -> Option<T> {
        self.0.at(path)?.read().ok()
    }

    /// Whether the user wrote a setting, or a part of it.
    fn is_own(&self, path: &str) -> bool {
        self.0.at(path).is_some_and(|it| has_own(it, &|part| part.origin != Origin(0)))
    }

    /// The value of the example.
    fn inherited<T: serde::de::DeserializeOwned>(&self, path: &str) -> Option<T> {
        self.read(path).filter(|_| !self.is_own(path))
    }

    fn set(&mut self, path: &str, value: &Json) {
        set(self.0, path, value, Origin(0));
    }

    /// Removes a value, if it is the example's.
    fn remove(&mut self, path: &str) {
        if !self.is_own(path)
            && let Some(old) = take_at(self.0, path)
        {
            self.1.push(Dropped::new(path, &old.settings));
        }
    }

    /// The load lasts as long as the user's faults, requests or duration need, and faults begin within the duration.
    fn fit_duration(&mut self) {
        if self.is_own("fault")
            || self.is_own("horizon")
            || self.0.at("workload.requests").is_some()
        {
            self.remove("workload.until");
            self.remove("gst");
        }
        let Some(horizon) = self.read::<Duration>("horizon") else { return };
        for fault in entry_mut(self.0, "fault").map(items_mut).unwrap_or_default() {
            for key in ["at", "until"] {
                let time = fault.get(key).and_then(|it| it.read::<DurationRange>().ok());
                if is_open(fault, key) && time.is_some_and(|time| time.max >= horizon) {
                    take(fault, key);
                }
            }
        }
    }

    /// Slows the load and the faults of the example down, until each agent has the time for some model calls.
    fn stretch(&mut self, parts: &[Part]) {
        let call = slowest_call(self.0);
        if call.is_zero() {
            return;
        }
        self.remove("workload.rate");
        // Among so few requests, each one that a lost message delays would count as an outage. A test keeps its loss.
        if parts.contains(&Part::Expectations) {
            self.remove("network.loss");
        }
        if let Some(requests) = self.inherited::<u64>("workload.requests") {
            self.set("workload.requests", &json!(requests.min(MOST_CALLS)));
        }
        let end = self.inherited("workload.until").unwrap_or(USUAL_END);
        let factor = call.as_nanos().saturating_mul(CALLS).div_ceil(end.as_nanos().max(1));
        let mut paths = vec!["workload.until".to_owned()];
        for place in 0..self.0.get("fault").map_or(0, |it| items(it).len()) {
            let mut keys = vec!["at", "every", "until"];
            // A single fault must last until the next call ends. Of many short ones, some meet a request.
            if self.0.at(&format!("fault[{place}].every")).is_none() {
                keys.extend(["for", "restart_after"]);
            }
            paths.extend(keys.iter().map(|key| format!("fault[{place}].{key}")));
        }
        let longer = |time| times(time, factor);
        for path in paths {
            if let Some(DurationRange { min, max }) = self.inherited(&path) {
                self.set(&path, &json!(DurationRange { min: longer(min), max: longer(max) }));
            }
        }
    }

    /// Where the example has fewer clients than agents, all agents take turns. That needs a time for each of them.
    fn share_turns(&mut self) {
        if self.inherited::<u32>("workload.clients").is_some()
            && let Some(nodes) = self.read::<u16>("protocol.nodes").map(usize::from)
            && let Some(Value::List(times)) =
                at_mut(self.0, "workload.thinking").map(|it| &mut it.value)
        {
            *times = times.iter().cycle().take(nodes.max(times.len())).cloned().collect();
        }
    }

    /// The options follow from the user's opinions. An opinion for the example's k-th option is one for the user's.
    fn fit_options(&mut self, of_example: Option<Vec<String>>) {
        let usual = || protocols::problem::decision::Load::default().options;
        let before: Vec<String> = of_example.unwrap_or_else(usual);
        if !self.is_own(key::OPTIONS.path) && self.is_own("workload.opinions") {
            let opinions = self.read("workload.opinions").unwrap_or_default();
            if let Some(options) = options_for(opinions, &before) {
                self.set(key::OPTIONS.path, &json!(options));
            }
        }
        let options: Vec<String> = self.read(key::OPTIONS.path).unwrap_or_default();
        if options.is_empty() || options == before {
            return;
        }
        let renamed = |name: &String| {
            let place = before.iter().position(|it| it == name).unwrap_or(0);
            if options.contains(name) {
                name.clone()
            } else {
                options[place % options.len()].clone()
            }
        };
        if let Some(opinions) = self.inherited::<Vec<String>>("workload.opinions") {
            self.set("workload.opinions", &opinions.iter().map(renamed).collect());
        }
        // Nothing says which of the user's options keeps things as they are.
        if self.inherited("workload.default").is_some_and(|it| !options.contains(&it)) {
            self.remove("workload.default");
        }
        // What the example's options are worth says nothing of others.
        if self.inherited::<Json>("workload.worth").is_some() {
            self.remove("workload.worth");
            self.set("workload.impartial", &json!(true));
        }
    }

    /// What the user says of the agents' views replaces what the example says.
    fn fit_views(&mut self) {
        const SOURCES: [&str; 4] = ["opinions", "truth", "impartial", "worth"];
        let is_own = |key: &&str| self.is_own(&format!("workload.{key}"));
        if SOURCES.iter().any(is_own) || self.is_own("workload.answers") {
            SOURCES.iter().for_each(|key| self.remove(&format!("workload.{key}")));
        }
        // The user says who dissents, so the example's dissenters agree with its first agent.
        if self.is_own("workload.always")
            && let Some(opinions) = self.inherited::<Vec<String>>("workload.opinions")
        {
            self.set("workload.opinions", &opinions.into_iter().take(1).collect());
        }
        if self.is_own("protocol.nodes") || self.0.at("workload.truth").is_none() {
            self.remove("workload.conduct");
        }
        // Its agents are as sure as they are competent.
        if self.inherited::<Json>("workload.confidence").is_some() {
            match self.0.at("workload.truth.competence").map(plain) {
                Some(competence) => self.set("workload.confidence", &competence),
                None => self.remove("workload.confidence"),
            }
        }
        let names_opinions =
            |it: &Settings| text_of(it).is_some_and(|it| it.contains("{workload.opinions}"));
        if self.0.at("workload.opinions").is_none()
            && self.0.get("answer").is_some_and(names_opinions)
        {
            self.remove("answer");
        }
    }

    /// The example has as many agents as the user describes, and its lists have an entry for each.
    fn fit_size(&mut self) {
        let own = BY_AGENT.iter().filter(|path| self.is_own(path));
        let longest = own.filter_map(|path| Some(items(self.0.at(path)?).len())).max().unwrap_or(0);
        // One or two opinions are a pattern that repeats. More are those of a team.
        let is_team = self.is_own("workload.opinions")
            && self.0.at("workload.opinions").is_some_and(|it| items(it).len() > 2);
        if self
            .inherited::<usize>("protocol.nodes")
            .is_some_and(|nodes| nodes < longest || is_team && nodes > longest)
        {
            self.set("protocol.nodes", &json!(longest));
            self.remove("workload.conduct");
        }
        let Some(nodes) = self.read::<u16>("protocol.nodes").map(usize::from) else { return };
        for path in ["workload.opinions", "workload.worth"] {
            if let Some(list) = self.inherited::<Vec<Json>>(path).filter(|it| it.len() > 1) {
                self.set(path, &list.into_iter().cycle().take(nodes).collect());
            }
        }
        if let Some(quorum) = self.inherited::<String>("protocol.quorum") {
            let list = |part: std::ops::Range<usize>| {
                part.map(|node| format!("n{node}")).collect::<Vec<_>>().join(", ")
            };
            let middle = nodes.div_ceil(2);
            let quorum = quorum.replace("first half", &list(0..middle));
            self.set(
                "protocol.quorum",
                &json!(quorum.replace("second half", &list(middle..nodes))),
            );
        }
    }
}
