//! Checks that a run repeats.

use records::guard::{counted, guarded, shielded};
use sim_core::outcome::Outcome;

use super::Search;
use crate::load::point::Point;
use crate::runs::divergence;

/// How a difference begins if the repetitions agree with each other.
pub(crate) const FIRST_RUN: &str = "the first run";

impl Search<'_> {
    /// Repeats the last run of a point, and says where the two differ.
    pub(super) fn difference(&self, point: &Point, first: &Outcome) -> Option<String> {
        // Traces are made only once something differs. They take ten times as long as a run of a model.
        let repeats = || match point.simulation.programs() {
            Some(programs) => {
                let contents = programs.last_evidence().contents;
                counted(point.simulation.as_ref(), first.seed).0.fingerprint == first.fingerprint
                    && programs.last_evidence().contents == contents
            }
            // A fingerprint omits the contents of messages, which a test has to compare.
            None if self.request.test.is_some() => false,
            None => guarded(point.simulation.as_ref(), first.seed).fingerprint == first.fingerprint,
        };
        self.watched(|| if repeats() { None } else { traced_difference(point, first) })?
    }
}

/// Repeats a run twice with a trace, and says where the three differ.
fn traced_difference(point: &Point, first: &Outcome) -> Option<String> {
    let seed = first.seed;
    // A panic outside the protocol leaves no trace to compare, and is a failure of its own.
    let (again, one) = shielded(|| point.simulation.trace(seed)).ok()?;
    let (_, other) = shielded(|| point.simulation.trace(seed)).ok()?;

    let Some(event) = divergence::first(&one, &other) else {
        // Code that initialises a static behaves differently only the first time.
        let differs = again.fingerprint != first.fingerprint;
        return differs
            .then(|| format!("{FIRST_RUN} of seed {seed} differs from its repetitions."));
    };

    let place = divergence::first_step(&one, &other, event);
    let [one, other] = [one, other].map(|trace| divergence::sentence(&trace, event, place));
    Some(format!("two runs of seed {seed} differ first in event {event}:\n  {one}\n  {other}"))
}

#[cfg(all(test, target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod tests {
    use records::guard::counted;
    use sim_core::progress::Probe;

    use crate::load::scenario::{Overrides, load};

    #[test]
    fn a_repetition_that_is_cut_short_leaves_the_evidence_of_its_run() {
        let text = "[[machine]]\nname = 'm'\ncommand = '/bin/sleep 999'\n\
                    [client]\nworkload = 'own'\ncommands.run = '/bin/true'\n";
        let file = std::env::temp_dir().join(format!("synod-cut-{}.toml", std::process::id()));
        std::fs::write(&file, text).unwrap();
        let loaded = load(&[file.display().to_string()], &Overrides::default(), false);
        std::fs::remove_file(file).unwrap();

        let (scenarios, _) = loaded.unwrap();
        let simulation = &scenarios[0].points[0].simulation;
        let programs = simulation.programs().unwrap();
        programs.admit().unwrap();
        counted(simulation.as_ref(), 0);
        let succeeded = programs.last_evidence().succeeded;

        let probe = Probe::default();
        probe.cancel();
        assert!(probe.watch(|| counted(simulation.as_ref(), 0)).is_none());
        assert!(succeeded > 0);
        assert_eq!(programs.last_evidence().succeeded, succeeded);
    }
}
