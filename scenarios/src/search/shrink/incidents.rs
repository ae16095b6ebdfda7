//! Shrinks the case of a job, which differs from its scenario only in its incidents.

use serde_json::{Value as Json, json};

use super::ddmin::minimise;
use super::{Allow, Shrinker};
use crate::base::key;
use crate::load::machines::{INCIDENT, incidents};

fn with_incidents(document: &Json, incidents: &[Json]) -> Json {
    let mut changed = document.clone();
    changed[key::PROTOCOL.path][INCIDENT] = json!(incidents);
    changed
}

impl Shrinker<'_> {
    pub(super) fn leave_out_incidents(&mut self) {
        let base = self.best.document.clone();
        minimise(incidents(&base).to_vec(), &mut |lists| {
            let candidates = Vec::from_iter(lists.iter().map(|list| with_incidents(&base, list)));
            self.try_on(&candidates, Allow::Any, 0)
        });
    }

    /// Lets each hit as few attempts as possible.
    pub(super) fn hit_less_often(&mut self) {
        for place in 0..incidents(&self.best.document).len() {
            let (base, mut candidates) = (self.best.document.clone(), Vec::new());
            for times in 1..incidents(&base)[place]["times"].as_u64().unwrap_or(1) {
                let mut fewer = incidents(&base).to_vec();
                fewer[place]["times"] = json!(times);
                candidates.push(with_incidents(&base, &fewer));
            }
            self.try_on(&candidates, Allow::Any, 0);
        }
    }
}
