//! The sentence of each caveat.

use std::fmt;

use records::numbers::spoken;
use serde_json::{Value as Json, json};

use crate::base::terminal::painted;
use crate::findings::caveat::{self, Caveat};
use crate::findings::columns;
use crate::load::point::Point;
use crate::load::question::plain_words;
use crate::runs::results::ENGINE;

/// The name of a scenario before what is said of it, if it has one.
fn prefix(scenario: &str) -> String {
    if scenario.is_empty() { String::new() } else { format!("{scenario}: ") }
}

pub(crate) const INSTANT_COMPUTING: &str =
    "Computing takes no time here, so real boots and recoveries last longer.";

/// What each chart of these points must say, if some run real programs.
pub(crate) fn of_programs(points: &[Point]) -> Option<&'static str> {
    points.iter().any(|point| point.simulation.programs().is_some()).then_some(INSTANT_COMPUTING)
}

impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::UnsafeSetting { scenario, setting } => {
                write!(f, "{}unsafe, allowed by allow_unsafe: {setting}", prefix(scenario))
            }
            Self::PlantedBug { scenario, bug } => {
                write!(f, "{}planted bug: {bug}", prefix(scenario))
            }
            Self::OtherVersions { versions } => match &versions[..] {
                [only] => write!(f, "These runs were made by Synod {only}; this is {ENGINE}."),
                all => write!(
                    f,
                    "These runs were made by different versions of Synod: {}.",
                    all.join(", ")
                ),
            },
            Self::UnlikeVersions { sides } => {
                let each: Vec<_> =
                    sides.iter().map(|[side, versions]| format!("{side} by {versions}")).collect();
                write!(
                    f,
                    "The sides were made by different versions of Synod, so a difference may come from a fix: {}.",
                    each.join("; ")
                )
            }
            Self::NotGuaranteed { property, violated, runs } => {
                write!(f, "{property} is not guaranteed, violated in {violated} of {runs} runs.")
            }
            Self::ConstantTimeout { timeout } => write!(
                f,
                "election_timeout is the constant {timeout}, so votes can split again and again. Real systems draw it: \
                 write election_timeout={timeout}..{}.",
                timeout.max * 2
            ),
            Self::InstantComputing => f.write_str(INSTANT_COMPUTING),
            Self::StopIsKill { protocol } => {
                write!(f, "{protocol} hands nothing over, so stop acts as kill.")
            }
            Self::Measured { system, trials: None, .. } => {
                write!(
                    f,
                    "like={system}: never measured against a real cluster; these are only its settings."
                )
            }
            Self::Measured { system, trials: Some(trials), covered, points } => {
                match points - covered {
                    0 => write!(f, "like={system}: compared with {trials}."),
                    _ if *covered == 0 => {
                        write!(
                            f,
                            "like={system}: not validated for this case; compared only with {trials}."
                        )
                    }
                    others => write!(
                        f,
                        "like={system}: compared with {trials}. Not measured for {others} of {points} cases."
                    ),
                }
            }
            Self::RealSystem { difference, .. } => f.write_str(difference),
            Self::HarmlessBound { figure } => write!(
                f,
                "The limit on {} is on its harmless side, so no result is too bad for it.",
                plain_words(figure)
            ),
            Self::LoadTooShort => {
                write!(
                    f,
                    "The load is too short to tell whether it is sustained: raise workload.until."
                )
            }
            Self::RareTail { key, draws, met, longest } => write!(
                f,
                "A run is too short for the tail of {key}: its {draws} draws reach about {}, and the table {}. \
                 Raise duration.",
                spoken(met.as_millis_f64()),
                spoken(longest.as_millis_f64())
            ),
            Self::Unanswered { worst: (answered, unanswered, place), silent_runs: 0, .. } => {
                // Rounded down, since not all were.
                let share = (answered * 10_000 / (answered + unanswered)) as f64 / 100.0;
                write!(f, "{share} % of the requests were answered{place}.")
            }
            Self::Unanswered { silent_runs, runs, .. } => {
                write!(f, "No request was answered in {silent_runs} of {runs} runs.")
            }
            Self::EarlierDefaults { settings } => {
                let each = |[name, was, now]: &[String; 3]| format!("{name}={was} (today {now})");
                let all: Vec<String> = settings.iter().map(each).collect();
                write!(f, "These runs keep their stored settings: {}.", all.join(", "))
            }
            Self::LongWaits { wait, place } => write!(
                f,
                "Some requests waited {}{place}. The outage omits this, since others were answered.",
                crate::base::numbers::spoken(wait.as_millis_f64())
            ),
            Self::InstantDisks => write!(
                f,
                "nodes crash, but fsync takes no time, so answers that come before the write is durable \
                 go unnoticed: set disk.sync, such as \"2ms\""
            ),
            Self::UnsyncedWrites { window: Some(window) } => write!(
                f,
                "Writes are acknowledged up to {} before they are synced to disk, and a node that crashes \
                 loses those that it has not synced.",
                spoken(window.as_millis_f64())
            ),
            Self::UnsyncedWrites { window: None } => {
                write!(
                    f,
                    "Writes are never synced to disk, so a node that crashes loses all of them."
                )
            }
            Self::OutsideAssumptions => {
                write!(f, "no run stayed within the fault model")
            }
            Self::MayBeChance { metric } => write!(
                f,
                "The rows may differ in {} by chance alone: their 95 % intervals overlap.",
                plain_words(metric)
            ),
            Self::ImpreciseShares { metric, points, runs } => write!(
                f,
                "{runs} runs give {} to ±{points} points with 95 % confidence, so the order of close rows \
                 may be chance. Four times the seeds halve that.",
                columns::of_metric(metric).label
            ),
            Self::FewValues { column, count, runs, place } => {
                write!(
                    f,
                    "The {column} is that of only {count} of {runs} runs{place}; the others have none."
                )
            }
            Self::StalledByOverload { rate } => write!(
                f,
                "Overloaded: requests{} come faster than they are answered. This alone can violate liveness, \
                 without a bug in the protocol.",
                rate.as_ref().map(|rate| format!(" at {rate}")).unwrap_or_default()
            ),
            Self::UnlikeAnswers { sides: [one, other], answers: [first, second] } => {
                write!(
                    f,
                    "Latencies are not compared: {one} is about {first}, {other} about {second}."
                )
            }
            Self::UnlikeClients { remote, local } => write!(
                f,
                "This includes the way of the clients: those of {remote} reach it over the network, those of \
                 {local} sit at its nodes."
            ),
            Self::Overloaded { sides } => write!(f, "Overloaded: {}.", sides.join(", ")),
        }
    }
}

/// A caveat as a line in the terminal.
pub(crate) fn line(caveat: &Caveat) -> String {
    format!("{} {caveat}", painted("!"))
}

/// The lines that every result of a point must have: its unsafe settings and its planted bug.
pub(crate) fn stamps(point: &Point) -> Vec<String> {
    caveat::of_settings([point]).iter().map(line).collect()
}

/// Caveats for programs: the kind, the data and the sentence of each.
pub(crate) fn json(caveats: &[Caveat]) -> Json {
    let object = |caveat: &Caveat| {
        let mut object = json!(caveat);
        object["text"] = json!(caveat.to_string());
        object
    };
    caveats.iter().map(object).collect()
}
