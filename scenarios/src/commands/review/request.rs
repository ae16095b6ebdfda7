//! The words that only a review has: its layouts, failures and limits.

use sim_core::time::Duration;

use super::layout::Layout;
use crate::base::diagnostic::{clean, quoted};
use crate::base::error::Error;
use crate::base::numbers::spoken;
use crate::load::expect::{as_written, limits};
use crate::load::limit;
use crate::load::open::outlasted_by;
use crate::output::progress::arguments;
use crate::systems::deployment::Deployment;

pub(super) const EXAMPLE: &str =
    "synod review etcd 'rto<30s' rpo=0 layouts='east:3;east:2,west:2,third:witness'";

const MOST_LAYOUTS: usize = 8;

/// A part of a deployment that can fail as a whole.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Level {
    Node,
    Zone,
    Region,
}

impl Level {
    pub(super) const fn word(self) -> &'static str {
        match self {
            Self::Node => "node",
            Self::Zone => "zone",
            Self::Region => "region",
        }
    }

    /// How many of these a deployment has.
    fn count(self, deployment: &Deployment) -> usize {
        match self {
            Self::Node => deployment.machines().count(),
            Self::Zone => deployment.zones().count(),
            Self::Region => deployment.regions.len(),
        }
    }
}

/// A row of the grid.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Failure {
    Lost(Level),
    /// Without a level, the largest of which a layout has several.
    Cut(Option<Level>),
}

impl Failure {
    /// The first four are the default.
    const ALL: [(&str, Self); 7] = [
        ("node", Self::Lost(Level::Node)),
        ("zone", Self::Lost(Level::Zone)),
        ("region", Self::Lost(Level::Region)),
        ("cut", Self::Cut(None)),
        ("node-cut", Self::Cut(Some(Level::Node))),
        ("zone-cut", Self::Cut(Some(Level::Zone))),
        ("region-cut", Self::Cut(Some(Level::Region))),
    ];

    pub(super) fn word(self) -> &'static str {
        Self::ALL.iter().find(|(_, it)| *it == self).expect("all are listed").0
    }

    pub(super) const fn is_cut(self) -> bool {
        matches!(self, Self::Cut(_))
    }

    /// What it hits in a deployment; `None` if a cut would have no other side.
    pub(super) fn level(self, deployment: &Deployment) -> Option<Level> {
        let has_several = |level: &Level| level.count(deployment) > 1;
        match self {
            Self::Lost(level) => Some(level),
            Self::Cut(Some(level)) => Some(level).filter(has_several),
            Self::Cut(None) => {
                [Level::Region, Level::Zone, Level::Node].into_iter().find(has_several)
            }
        }
    }
}

/// The line of `[expect]` for an upper limit on a time in milliseconds.
pub(super) fn phrase(statistic: &str, millis: f64) -> String {
    let (millis, is_strict) = as_written(millis);
    let time = Duration::from_nanos((millis * 1e6).round() as u64);
    format!("{statistic} {} {time}", if is_strict { "<" } else { "<=" })
}

#[derive(Clone, Default)]
pub(super) struct Request {
    /// The line that repeats it, for a shell.
    pub(super) command: String,
    /// Its own words, apart from the layouts.
    pub(super) words: Vec<String>,
    /// The plain words that change the system.
    pub(super) settings: Vec<String>,
    pub(super) layouts: Option<Vec<Layout>>,
    pub(super) failures: Vec<Failure>,
    pub(super) names_failures: bool,
    /// Whether only the cases that count are wanted.
    pub(super) is_for_test: bool,
    /// How long a cut lasts.
    pub(super) cut: Duration,
    pub(super) names_cut: bool,
    /// Whether the system spreads its copies over the zones, if the user has said.
    pub(super) racks: Option<bool>,
    /// The upper limits, in milliseconds.
    pub(super) rto: Option<f64>,
    pub(super) rpo: Option<f64>,
    /// On the median latency without a fault.
    pub(super) write: Option<f64>,
}

impl Request {
    /// Takes its own words out of those of the command.
    pub(super) fn take_from(words: &mut Vec<String>) -> Result<Self, Error> {
        let typed = Vec::from_iter(arguments().iter().map(|word| quoted(word)));
        let mut request = Self {
            command: format!("{} {}", crate::base::registry::program(), typed.join(" ")),
            failures: Failure::ALL[..4].iter().map(|(_, failure)| *failure).collect(),
            cut: Duration::from_secs(60),
            ..Self::default()
        };

        let mut first_file: Option<usize> = None;
        for word in std::mem::take(words) {
            let invalid =
                |reason| Error::usage(format!("invalid `{}`: {reason}", clean(&word)), EXAMPLE);
            if std::path::Path::new(&word).is_file() {
                request.settings.push(clean(&word));
                // The files of one cluster are read together.
                if let Some(first) = first_file {
                    words[first] += &format!("{}{word}", crate::load::system_file::AND);
                    continue;
                }
                first_file = Some(words.len());
            } else if request.read(&word).map_err(invalid)? {
                request.words.extend(
                    (!word.trim_start().to_lowercase().starts_with("layout")).then_some(word),
                );
                continue;
            } else if word.contains(['=', '.']) && !word.starts_with("seeds=") {
                request.settings.push(clean(&word));
            }
            words.push(word);
        }
        if words.is_empty() {
            return Err(Error::usage("a review needs a system", EXAMPLE));
        }
        Ok(request)
    }

    /// Returns whether the word is one of its own.
    fn read(&mut self, word: &str) -> Result<bool, String> {
        if let Some((name, phrase)) = limit::word(word) {
            let own = match name.as_str() {
                "rto" => &mut self.rto,
                "rpo" => &mut self.rpo,
                "write" | "latency" => &mut self.write,
                _ => return Ok(false),
            };
            // Of two limits on one figure, both must hold.
            let millis = limit::upper_time(&phrase)?;
            *own = Some(own.map_or(millis, |known| known.min(millis)));
            return Ok(true);
        }

        let Some((key, value)) = word.split_once('=') else { return Ok(false) };
        match (key.trim().to_lowercase().as_str(), value) {
            ("for", time) => {
                let millis = limit::time(time).ok().filter(|millis| *millis > 0.0);
                let millis = millis.ok_or("write a time above 0, such as 60s")?;
                self.cut = Duration::from_nanos((millis * 1e6).round() as u64);
                self.names_cut = true;
            }
            ("layouts" | "layout", texts) => {
                let layouts = self.layouts.get_or_insert_default();
                for text in texts.trim_end_matches(';').split(';') {
                    let layout = Layout::read(text)?;
                    if layouts.len() == MOST_LAYOUTS
                        || layouts.iter().any(|it| it.name == layout.name)
                    {
                        return Err(format!(
                            "a review has up to {MOST_LAYOUTS} layouts, which must differ"
                        ));
                    }
                    layouts.push(layout);
                }
            }
            ("racks", switch) => {
                self.racks = Some(switch.parse().map_err(|_| "write true or false")?);
            }
            ("failures", names) => {
                let names = Vec::from_iter(names.split(',').map(str::trim));
                let named = Failure::ALL.into_iter().filter(|(word, _)| names.contains(word));
                (self.failures, self.names_failures) =
                    (named.map(|(_, failure)| failure).collect(), true);
                if self.failures.len() != names.len() {
                    return Err(format!(
                        "choose among {}",
                        Failure::ALL.map(|(word, _)| word).join(", ")
                    ));
                }
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    pub(super) fn heading(&self, failure: Failure) -> String {
        let time = spoken(self.cut.as_millis_f64());
        match failure {
            Failure::Lost(level) => format!("{} lost", level.word()),
            Failure::Cut(None) => format!("cut {time}"),
            Failure::Cut(Some(level)) => format!("{} cut {time}", level.word()),
        }
    }

    /// The limits on the outage and the loss under a failure. What lasts as long as a cut would also outlast a longer
    /// one, so a cut whose length is open is held to the limit that it can break.
    pub(super) fn limits_under(&self, failure: Failure) -> [Option<f64>; 2] {
        let is_open = failure.is_cut() && !self.names_cut;
        let most = if is_open { outlasted_by(self.cut) } else { f64::INFINITY };
        [self.rto, self.rpo].map(|limit| Some(limit?.min(most)))
    }

    /// The limits on the outage, the loss and the latency, in words.
    pub(super) fn limits(&self) -> [Option<String>; 3] {
        let all = [("RTO", self.rto), ("RPO", self.rpo), ("write", self.write)];
        let words = |(name, limit): (&str, Option<f64>)| match limit? {
            0.0 => Some(format!("{name} 0")),
            _ => Some(format!("{name}{}", limits([None, limit], spoken))),
        };
        all.map(words)
    }
}
