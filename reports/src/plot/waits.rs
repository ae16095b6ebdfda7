//! Distribution over runs of a duration that may be censored.
//!
//! A run that waited in vain is a run that took longer, not one that took until the horizon: its
//! curve stops below 1 and the share is printed.

use super::curves::{Curves, Room};
use super::distribution::{self, Distribution, Look, durations};
use super::scale::{Scale, rough};
use super::series::{counts, subject};
use super::sheet::Told;
use super::{Chart, Drawing, Undrawn};
use crate::error::Error;
use crate::row::Tables;

/// What is waited for, in words.
pub(super) struct Wait {
    pub(super) curves: Curves,
    pub(super) question: &'static str,
    /// The column of milliseconds.
    pub(super) metric: &'static str,
    /// What is measured, in a sentence.
    pub(super) measured: &'static str,
    /// Why the column may be empty throughout.
    pub(super) absent: &'static str,
    /// What sets the runs with a value apart, after "N runs per curve": empty, or it begins with a
    /// space.
    pub(super) runs: &'static str,
    /// How the curves are drawn; many of them without bands.
    pub(super) look: Look,
}

/// Time without a leader. The form is that of the figure by which Raft's authors chose their election
/// timeout, so the two can be laid side by side.
pub(super) const ELECTION_DOWNTIME: Chart =
    DOWNTIME.chart(|tables| Drawing::of(DOWNTIME.draw(tables)));
const DOWNTIME: Wait = Wait {
    curves: Curves {
        chart: "election-downtime",
        title: "Election downtime",
        x: ("time without a leader", "ms"),
        y: ("runs with a leader again within x", "0–1"),
        room: Room { head: 0.0, height: 330.0, names: 250.0 },
    },
    question: "How long is the cluster without a leader?",
    metric: "failover_ms",
    measured: "Time without a leader after losing one",
    absent: "no run lost its leader",
    runs: " that lost their leader",
    look: Look { waiting: "leaderless", band_opacity: Some(0.14), named_at_edge: false },
};

/// Time until replicas are equal after the last update or fault. A lost update counts as "never converged".
pub(super) const CONVERGENCE: Chart = EQUALITY.chart(|tables| Drawing::of(EQUALITY.draw(tables)));
const EQUALITY: Wait = Wait {
    curves: Curves {
        chart: "convergence",
        title: "Convergence",
        x: ("time since the last update or the heal", "ms"),
        y: ("runs with all replicas equal within x", "0–1"),
        room: Room { head: 0.0, height: 330.0, names: 250.0 },
    },
    question: "How fast do replicas converge?",
    metric: "convergence_ms",
    measured: "Time from the last update, or the end of the faults if later, until all replicas \
               stay equal",
    absent: "no run made an update",
    runs: "",
    look: Look { waiting: "apart", band_opacity: Some(0.14), named_at_edge: true },
};

/// With more curves than this their bands hide each other and are not drawn.
const BANDS_MAX: usize = 3;

impl Wait {
    /// The chart's line in the list.
    pub(super) const fn chart(&'static self, draw: fn(&Tables) -> Result<Drawing, Error>) -> Chart {
        let feeds = std::slice::from_ref(&self.metric);
        Chart { name: self.curves.chart, question: self.question, table: "runs.csv", feeds, draw }
    }

    pub(super) fn draw(&self, tables: &Tables) -> Result<Drawing, Undrawn> {
        let shown = distribution::of_metric(&tables.runs, self.metric)?;
        let all = &shown.things;
        let Some(x) = Scale::decades(durations(all), 10) else {
            let (absent, metric) = (self.absent, self.metric);
            let reason = format!("{absent}: `{metric}` is empty throughout");
            return Err(Undrawn::Lacking(reason));
        };
        let has_bands = all.len() <= BANDS_MAX;
        let told = self.told(all, has_bands, tables.frame());
        self.curves.draw(&shown, told, (&x, &Scale::share()), |panel| {
            let band_opacity = self.look.band_opacity.filter(|_| has_bands);
            distribution::paint(panel, all, Look { band_opacity, ..self.look })
        })
    }

    fn told(&self, all: &[Distribution<'_>], has_bands: bool, frame: crate::size::Frame) -> Told {
        let bands = match has_bands {
            true => "Band: exact pointwise 95 % interval.",
            false => "Intervals are in the figure's CSV.",
        };
        let is_any_at_once = durations(all).any(|ms| ms == 0.0);
        let at_once =
            if is_any_at_once { " Runs with a duration of 0 are at the left edge." } else { "" };
        let told: Vec<String> =
            all.iter().map(|one| one.told(self.look.waiting, duration)).collect();
        Told {
            frame,
            subject: subject(all.iter().map(|one| one.point)),
            description: format!("{}. {}.", self.measured, told.join("; ")),
            caption: format!(
                "N = {} runs per curve{}. {bands} {}{at_once}",
                counts(all.iter().map(|one| one.sample.len() as u64)),
                self.runs,
                self.censoring(all),
            ),
            slice: distribution::slice(all, self.metric, "ended_count"),
        }
    }

    fn censoring(&self, all: &[Distribution<'_>]) -> String {
        let waiting = self.look.waiting;
        let watched = || all.iter().flat_map(|one| one.sample.watched().iter().copied());
        let (shortest, longest) =
            (watched().fold(f64::INFINITY, f64::min), watched().fold(0.0, f64::max));
        if watched().next().is_none() {
            return format!("No run was still {waiting} at the horizon.");
        }
        let range = match shortest == longest {
            true => duration(shortest),
            false => format!("{} to {}", duration(shortest), duration(longest)),
        };
        format!(
            "Runs still {waiting} at the horizon (▷, watched for {range}) count as slower than \
             all others."
        )
    }
}

/// Milliseconds for a label: from a second on in seconds.
fn duration(ms: f64) -> String {
    if ms < 1000.0 { format!("{} ms", rough(ms)) } else { format!("{} s", rough(ms / 1000.0)) }
}
