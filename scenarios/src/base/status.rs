//! The status of some runs. It is the only source of their exit code, so no two commands can rank results differently.

use sim_core::outcome::Verdict;

/// From the best to the worst. Several results together have the highest status among them.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Status {
    Pass,
    /// There was harm that the guarantees permit, an overload, or a failure that was expected.
    Permitted,
    /// Runs are missing.
    Interrupted,
    /// The runs do not tell.
    Undecided,
    /// A limit is missed.
    Missed,
    Stalled,
    Unsafe,
    Panicked,
    Nondeterministic,
}

impl Status {
    const ALL: [Self; 9] = [
        Self::Pass,
        Self::Permitted,
        Self::Interrupted,
        Self::Undecided,
        Self::Missed,
        Self::Stalled,
        Self::Unsafe,
        Self::Panicked,
        Self::Nondeterministic,
    ];

    /// That of several results together. No result at all is no evidence.
    pub(crate) fn of_all(statuses: impl IntoIterator<Item = Self>) -> Self {
        statuses.into_iter().max().unwrap_or(Self::Undecided)
    }

    /// That of a run with this verdict, if nothing expects it.
    pub(crate) const fn of_verdict(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Pass => Self::Pass,
            Verdict::Inconclusive => Self::Undecided,
            Verdict::Stalled => Self::Stalled,
            Verdict::Unsafe => Self::Unsafe,
            Verdict::Panicked => Self::Panicked,
            Verdict::Nondeterministic => Self::Nondeterministic,
        }
    }

    /// The best status with this exit code. The codes of errors have none.
    pub(crate) fn of_code(code: u8) -> Option<Self> {
        Self::ALL.into_iter().find(|status| status.code() == code)
    }

    pub(crate) const fn code(self) -> u8 {
        match self {
            Self::Pass | Self::Permitted => 0,
            Self::Interrupted => 5,
            Self::Unsafe => 10,
            Self::Stalled => 11,
            Self::Missed => 12,
            Self::Undecided => 20,
            Self::Nondeterministic => 30,
            Self::Panicked => 70,
        }
    }

    pub(crate) const fn passes(self) -> bool {
        self.code() == 0
    }

    /// The value of the key `status` in JSON.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Pass => "pass",
            Self::Permitted => "permitted",
            Self::Interrupted => "interrupted",
            Self::Undecided => "undecided",
            Self::Missed => "missed",
            Self::Stalled => "stalled",
            Self::Unsafe => "unsafe",
            Self::Panicked => "panicked",
            Self::Nondeterministic => "nondeterministic",
        }
    }
}
