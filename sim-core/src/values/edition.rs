//! Editions: under which release's rules a run is made.
//!
//! Editions are frozen: a wrong result is fixed for every run, and a different model gets a key. The branches
//! that remain keep the meaning of what the first three releases stored. Those before the third also differ by
//! their [`Correction`](super::corrections::Correction)s.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The rules of a release.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, JsonSchema,
)]
#[serde(try_from = "u8")]
#[schemars(inline, !try_from)]
pub struct Edition(#[schemars(range(min = 3, max = 4))] u8);

impl Edition {
    /// The third release, and those before it.
    pub const V3: Self = Self(3);
    /// The fourth release.
    pub const V4: Self = Self(4);
    /// The edition of new runs.
    pub const LATEST: Self = Self::V4;
}

impl TryFrom<u8> for Edition {
    type Error = String;

    fn try_from(number: u8) -> Result<Self, String> {
        let (first, latest) = (Self::V3, Self::LATEST);
        if (first..=latest).contains(&Self(number)) {
            return Ok(Self(number));
        }
        Err(format!("an edition from {first} to {latest}; a later one needs a later release"))
    }
}

impl fmt::Display for Edition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
