//! The order in which a case is made smaller, and the passes that only choose another seed.

use std::sync::atomic::AtomicU64;

use rayon::prelude::*;
use serde_json::json;

use super::document::{self, Step};
use super::{Allow, FailingCase, Shrinker, Shrunk};

impl Shrinker<'_> {
    /// All passes, from the coarse to the fine.
    ///
    /// While targets are still roles and draws, one seed fails as well as another and a smaller
    /// cluster as a large one; so strikes are thinned out first, and get their names in the end.
    pub(super) fn all(&mut self) {
        // The case of a job differs from its scenario only in its faults.
        if self.task.point.has_job() {
            self.pass(Self::leave_out_strikes);
            return self.pass(Self::hit_less_often);
        }

        if self.policy.shrinks_requests_first && self.has_listed_operations() {
            for pass in [
                Self::cut_tail,
                Self::thin_stalls,
                Self::cut_head,
                Self::thin_faults,
                Self::name_targets,
                Self::thin_operations,
            ] {
                self.pass(pass);
            }
        }
        self.pass(Self::thin_stalls);

        // Shorter runs make each later try of a program cheaper.
        while self.task.point.simulation.facts().slowness > 1 {
            let before = self.best.horizon;
            self.pass(Self::end_early);
            if self.best.horizon == before {
                break;
            }
        }

        // A test has a small budget, which goes first to what its reader gains most from.
        if self.policy.shrinks_requests_first {
            for pass in [
                Self::cut_short,
                Self::leave_out_strikes,
                Self::name_targets,
                Self::ask_little,
                Self::list_requests,
            ] {
                self.pass(pass);
            }
        }

        for pass in [
            Self::watch_no_longer,
            Self::cut_short,
            Self::leave_out_strikes,
            Self::leave_out_nodes,
            Self::insist,
            Self::take_the_shortest_run,
            Self::cut_short,
            Self::fix_times,
        ] {
            self.pass(pass);
        }
        self.settle(Self::insist);
        self.pass(Self::list_requests);
        self.settle(Self::name_targets);
        // A drop is bound to the time of its message, which any other pass would move.
        self.pass(Self::list_drops);
    }

    /// All passes that make anything smaller, until none gets anywhere, nor `last` after them.
    fn settle(&mut self, last: fn(&mut Self)) {
        loop {
            let before = (self.best.document.clone(), self.best.seed);
            for pass in [
                Self::leave_out_strikes,
                Self::leave_out_nodes,
                Self::ask_less,
                Self::leave_out_settings,
                Self::end_early,
                Self::strike_early,
                Self::take_simpler_values,
                Self::take_another_seed,
            ] {
                self.pass(pass);
            }
            if before == (self.best.document.clone(), self.best.seed) {
                self.pass(last);
            }
            if self.is_spent() || before == (self.best.document.clone(), self.best.seed) {
                return;
            }
        }
    }

    pub(super) fn result(&self, is_finished: bool) -> Shrunk {
        Shrunk {
            failure: self.failure.clone(),
            limit: self.limit.clone(),
            before: self.before.clone(),
            after: self.best.clone(),
            tries: self.tries,
            is_finished,
        }
    }

    /// One pass, and word of it if it got somewhere.
    fn pass(&mut self, pass: fn(&mut Self)) {
        let before = self.best.document.clone();
        if !self.is_spent() {
            pass(self);
        }
        if before != self.best.document {
            (self.rules.progress)(&self.result(false));
        }
    }

    /// A failure that comes before the end of the measurements shall not move behind it.
    fn watch_no_longer(&mut self) {
        let path = [Step::Key("linger".to_owned())];
        let without = document::with(&self.best.document, &path, json!("0s"));
        self.try_all(&[without], Allow::Any);
    }

    /// The same scenario under another seed that fails after fewer events.
    pub(super) fn take_another_seed(&mut self) {
        let same = |best: &FailingCase| [best.document.clone()];
        while self.try_all(&same(&self.best), Allow::Fewer).is_some() {}
    }

    /// The same scenario under the seed that fails after the fewest events, of all.
    fn take_the_shortest_run(&mut self) {
        let Some(point) = self.build(&self.best.document) else { return };
        let (seeds, work) = (Vec::from_iter(self.seeds(u64::MAX)), AtomicU64::new(0));
        let case = |seed: &u64| {
            // The seeds can be millions, and an interruption must not wait for them.
            let seed = (!(self.rules.is_stopped)()).then_some(*seed)?;
            self.case(&self.best.document, &point, seed, &work)
        };
        let mut cases: Vec<FailingCase> =
            seeds.par_iter().with_max_len(1).filter_map(case).collect();
        self.tries += 1;
        cases.sort_by_key(|case| case.events);
        // The shortest run of all may be one without any request.
        let shortest = cases
            .into_iter()
            .find(|case| self.is_its_doing(case) && self.can_be_judged(case, &work));
        self.spend(work.into_inner());
        if let Some(shortest) = shortest {
            self.best = shortest;
        }
    }
}
