//! Scenarios as they are before any argument changes them.

use std::cell::RefCell;
use std::rc::Rc;

use crate::base::edit::{Edit, Edits};
use crate::load::catalog::PROTOCOL;
use crate::load::program::has_folder;
use crate::load::scenario::{self, Scenario};

/// Several stages of a translation look at the scenario. Loading it may read large tables, so they share one copy.
#[derive(Default)]
pub(crate) struct Baselines {
    loaded: RefCell<Vec<(String, Option<Rc<Scenario>>)>>,
}

impl Baselines {
    /// `None` if the scenario is invalid. Its errors are reported when it is run, since an argument may fix them.
    pub(crate) fn get(&self, reference: &str) -> Option<Rc<Scenario>> {
        for (known, scenario) in self.loaded.borrow().iter() {
            // `raft` and `protocol:raft` are the same scenario.
            if known == reference
                || scenario.as_ref().is_some_and(|scenario| scenario.shown == reference)
            {
                return scenario.clone();
            }
        }

        let scenario = load(reference, Vec::new()).map(Rc::new);
        self.loaded.borrow_mut().push((reference.to_owned(), scenario.clone()));
        scenario
    }

    /// Whether a protocol has a leader at the default time of a fault. Protocols announce leaders only as they run, so
    /// this takes one run with default settings. What cannot run so, such as a program, is taken to have one.
    pub(crate) fn has_leader(&self, protocol: &str) -> bool {
        if has_folder(Some(protocol)) {
            return true;
        }
        let scenario = self.get(&format!("{PROTOCOL}{protocol}"));
        let Some(point) = scenario.as_ref().and_then(|scenario| scenario.points.first()) else {
            return true;
        };

        // Where clients ask once, faults begin before anybody is elected.
        point.simulation.workload().requests.is_none() && point.simulation.run(0).has_leader
    }

    #[cfg(test)]
    pub(crate) fn loads(&self) -> usize {
        self.loaded.borrow().len()
    }
}

/// A scenario with these edits. Standard input can be read only once, so that is left to the command.
pub(crate) fn load(reference: &str, set: Vec<Edit>) -> Option<Scenario> {
    if reference == "-" {
        return None;
    }
    scenario::probe(reference, &Edits::of(set), false).ok()
}
