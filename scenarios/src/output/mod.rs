//! Formats findings for the terminal, JSON, the page, charts, JUnit and GitHub.

pub(crate) mod estimate;
pub(crate) mod dry_run;
pub(crate) mod progress;
pub(crate) mod caveat;
pub(crate) mod check;
pub(crate) mod outcome;
pub(crate) mod verdict;
pub(crate) mod panels;
mod stages;
pub(crate) mod answer;
pub(crate) mod extra_runs;
pub(crate) mod markdown;
pub(crate) mod suite;
pub(crate) mod manifest;
pub(crate) mod screen;
pub(crate) mod summary;
pub(crate) mod effect;
#[cfg(feature = "charts")]
pub(crate) mod charts;
#[cfg(feature = "charts")]
mod chart_title;
#[cfg(feature = "charts")]
mod limit_chart;
#[cfg(feature = "charts")]
pub(crate) mod table_chart;
#[cfg(feature = "charts")]
pub(crate) mod deployment;
#[cfg(feature = "charts")]
pub(crate) mod brief;
#[cfg(feature = "charts")]
pub(crate) mod figure;
#[cfg(feature = "charts")]
pub(crate) mod listed_chart;
#[cfg(feature = "charts")]
pub(crate) mod views;
#[cfg(feature = "charts")]
pub(crate) mod page;
#[cfg(feature = "charts")]
pub(crate) mod run_page;
pub(crate) mod compare;
