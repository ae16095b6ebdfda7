//! The picture of one run as data: lanes of nodes and a lane of progress, on a grid of time.
//!
//! The terminal and the chart draw the same type. A folder stores it, so a report needs no run.

use serde::{Deserialize, Serialize};

/// One run within a window of time.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Lanes {
    /// Which run it is, such as "typical seed 3".
    pub run: String,
    /// What the run shows, such as "No answers for 502 ms".
    pub finding: String,
    /// The start and the end of the window, in seconds.
    pub window: [f64; 2],
    /// The number of cells into which the window is divided.
    pub cells: usize,
    /// A lane for each node or group of nodes.
    pub nodes: Vec<Lane>,
    /// What clients or agents experienced.
    pub progress: Lane,
    /// The time of the first violation in seconds, and its property.
    pub violation: Option<(f64, String)>,
    /// Whether availability and latency describe the protocol.
    pub is_service: bool,
    /// The time within which a request is to be answered, such as "500 ms".
    pub deadline: String,
    /// The data of the picture. Spans are rounded to cells, so they are only for drawing. Earlier releases stored none.
    #[serde(default)]
    pub stretches: Vec<Stretch>,
}

/// One state of a node or of progress, with the times of the run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Stretch {
    /// The node, or the measure of progress.
    pub lane: String,
    /// Its start and its end within the window, in nanoseconds.
    pub times: [u64; 2],
    /// The state in words; may be empty.
    pub label: String,
}

/// A named row.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Lane {
    /// The nodes, or the measure of progress.
    pub name: String,
    /// In order of time, without overlap.
    pub spans: Vec<Span>,
}

/// Adjacent cells in one state.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Span {
    /// The first cell.
    pub from: usize,
    /// The cell after the last.
    pub to: usize,
    /// The state.
    pub state: State,
    /// The state in words; may be empty.
    pub label: String,
}

/// The state of nodes or of progress. Where a node is in several, the last of this list is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// The node runs, and does not lead.
    Up,
    /// The node leads.
    Leading,
    /// A fault affects its links, clock, disk or processor.
    Impaired,
    /// The adversary controls it.
    Byzantine,
    /// It cannot reach a majority.
    CutOff,
    /// Its process is paused.
    Paused,
    /// It has crashed.
    Down,
    /// Progress, in per cent of the lane's height.
    Progress(u8),
    /// Harm, in per cent of the lane's height.
    Harm(u8),
    /// Requests wait, and nothing progresses.
    Stalled,
}
