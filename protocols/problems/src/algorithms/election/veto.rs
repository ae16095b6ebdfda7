//! Vetoes: an option cannot win if a voter with a veto rejects it.
//!
//! A voter rejects what it leaves unranked or unapproved. If it ranks everything, it rejects what is last,
//! unless all are tied.
//!
//! Nobody else moves up: if all winners of the rule beneath are vetoed, nobody wins, as in a council
//! whose motion fails. Who abstains vetoes nothing. Tsebelis, "Veto Players" (2002), has the theory:
//! the more there are, the harder the status quo is to change.

use super::ballot::Form;
use super::profile::{Outstanding, Profile};
use super::rule::{ElectionResult, Rule};

/// Another rule, subject to vetoes.
#[derive(Clone, Copy)]
pub(crate) struct Veto<'a> {
    /// The rule beneath.
    pub of: &'a dyn Rule,
}

impl Rule for Veto<'_> {
    fn form(&self) -> Form {
        self.of.form()
    }

    fn outcome(&self, profile: &Profile) -> ElectionResult {
        let outcome = self.of.outcome(profile);
        ElectionResult { winners: outcome.winners.without(profile.rejected()), ..outcome }
    }

    fn is_settled(&self, profile: &Profile, out: Outstanding) -> bool {
        let is_hopeless = profile.all().without(profile.rejected()).is_empty();
        let no_more = out.vetoes == 0 || self.outcome(profile).winners.is_empty();
        is_hopeless || no_more && self.of.is_settled(profile, out)
    }
}
