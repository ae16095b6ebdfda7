//! A single request under churn. All nodes are up when churn begins, so it has to begin before the request.

use serde_json::json;
use sim_core::fault::FaultKind;
use sim_core::time::{Duration, DurationRange};

use super::{Derivation, OVERLAY_STANDS, spoken};
use crate::base::document::text_of;

impl Derivation<'_> {
    /// Starts churn a mean uptime before the request, which waits for it unless `start` is written.
    pub(super) fn churn_first(&mut self) {
        let leads = self.churn_leads();
        let Some(longest) = leads.iter().map(|(_, lead)| *lead).max() else { return };
        let Some(trial) = self.own_trial() else { return };
        let workload = trial.workload();
        let asks_once = workload.rate.is_none() && workload.requests.is_some();
        // Rounds by the clock begin at boot, and wait for no request.
        if !asks_once
            || self.has("workload.operations")
            || trial.facts().premises.asked_within.is_some()
        {
            return;
        }
        let ready = workload.ready_after.map_or(Duration::ZERO, |range| range.min);
        let mut start = workload.start;
        if !self.has("workload.start") {
            if self.entry.name == "plumtree" {
                start = OVERLAY_STANDS;
            }
            if start + ready < longest {
                start = longest.saturating_sub(ready);
                let words = format!("first request at {}", spoken(start.as_millis_f64()));
                self.assume("workload.start", json!(start), &words, "once nodes come and go");
            }
        }
        for (place, lead) in leads {
            let at = (start + ready).saturating_sub(lead);
            self.assume(&format!("fault[{place}].at"), json!(at), "", "from the uptime of nodes");
        }
    }

    /// The place of each churn without a time, and how long it takes until about half of its nodes have gone down.
    fn churn_leads(&self) -> Vec<(usize, Duration)> {
        let mut leads = Vec::new();
        for (place, fault) in self.faults().iter().enumerate() {
            let is_churn = fault.get("kind").and_then(text_of) == Some(FaultKind::Churn.name());
            if !is_churn || fault.get("at").is_some() || fault.get("on").is_some() {
                continue;
            }
            let range = |key: &str| fault.get(key)?.read::<DurationRange>().ok();
            let Some(up) = range("up") else { continue };
            let mut millis = u64::midpoint(up.min.as_nanos(), up.max.as_nanos()) / 1_000_000;
            // The work must also fit into the churn, and into the run.
            let ends =
                [range("for").map(|it| it.min), self.read("horizon"), self.read("workload.until")];
            for end in ends.into_iter().flatten() {
                millis = millis.min(end.as_nanos() / 2_000_000);
            }
            leads.push((place, Duration::from_millis(millis)));
        }
        leads
    }
}
