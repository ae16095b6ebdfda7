//! What is known of SQS.

use serde_json::Value as Json;
use sim_core::fault::FaultKind as Kind;
use sim_core::time::Duration;

use super::System;
use super::case::Circumstance::Of;
use super::difference::{Difference, differs, minor};
use super::flag::Form::{Count, Seconds};
use super::flag::{Flag, REMOVE, flag, missing};
use super::rules::{Breaches, shortest};

pub(super) const SYSTEM: System = System {
    name: "sqs",
    title: "SQS",
    versions: "Amazon SQS with API version 2012-11-05, and consumers that do not extend their timeout",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "acknowledge attempts claim lock",
    not_applicable: "poll takes workers",
    bounds: Some(bounds),
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
    differs(
        "a replicated queue",
        Of(&[Kind::Crash, Kind::Wipe, Kind::Pause, Kind::Churn]),
        "is replicated and does not fail like n0, the queue here; n1 and above are the consumers",
    ),
    minor(
        "may fail to delete with an old receipt handle, delivers rare duplicates, and has a retention period",
    ),
];

const FLAGS: &[Flag] = &[
    flag("VisibilityTimeout", Seconds, "30", "lease"),
    flag("maxReceiveCount RedrivePolicy.maxReceiveCount", Count, "", "attempts"),
    missing(
        "ReceiveMessageWaitTimeSeconds",
        "consumers get a message at once; retransmit repeats a lost offer",
    ),
    missing("DelaySeconds MessageRetentionPeriod", REMOVE),
];

/// The longest visibility timeout of SQS.
const LONGEST_VISIBILITY: Duration = Duration::from_secs(12 * 3_600);

fn bounds(protocol: &Json, all: &mut Breaches) {
    let Some(lease) = shortest(&protocol["lease"]) else { return };
    let bound = "SQS takes a visibility timeout of at most 12 hours";
    all.require(lease <= LONGEST_VISIBILITY, "lease", bound.to_owned());
}
