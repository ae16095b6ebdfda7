//! What is known of the leader election of Kubernetes.

use serde_json::{Value as Json, json};
use sim_core::fault::{Exit, FaultKind as Kind};
use sim_core::time::{Duration, DurationRange};

use super::System;
use super::case::Circumstance::{Clocks, Ends, Of};
use super::difference::Bound::{By, Unknown};
use super::difference::Figure::{Metric, Recovery};
use super::difference::{Difference, differs, minor};
use super::flag::Form::Time;
use super::flag::{Flag, Given, REMOVE, flag, missing, time};
use super::rules::{Breaches, Followers, Meaning, part, shortest};

pub(super) const SYSTEM: System = System {
    name: "kubernetes",
    title: "Kubernetes",
    versions: "the leader election of kubernetes/client-go at b4217e1",
    flags: FLAGS,
    differences: DIFFERENCES,
    checked: "claim",
    not_applicable: "acknowledge attempts takes workers",
    followers,
    bounds: Some(bounds),
    ..System::PLAIN
};

const DIFFERENCES: &[Difference] = &[
differs("the retries of a woken holder", Of(&[Kind::Pause]), "lets a holder that wakes retry for its whole renew deadline (10 s), so two lead that much longer").worse(&[(Metric("two_holders_ms"), By(10_000.0))]),
differs("ReleaseOnCancel", Ends(Exit::Stop), "hands over at the next poll if the holder has ReleaseOnCancel"),
differs("the candidates' clocks", Clocks, "measures the lease on each candidate's own clock").worse(&[(Recovery, Unknown)]).better(&[(Recovery, Unknown)]),
minor("lets a holder renew an expired lease that nobody took"),
];

const FLAGS: &[Flag] = &[
    flag("leader-elect-lease-duration LeaseDuration leaseDuration", Time, "15s", "lease"),
    flag("leader-elect-retry-period RetryPeriod retryPeriod", Time, "2s", "renew"),
    flag("leader-elect-renew-deadline RenewDeadline renewDeadline", Time, "10s", "give_up_after")
        .by(renew_deadline),
    missing("ReleaseOnCancel", REMOVE),
];

/// The `RenewDeadline` of the components of Kubernetes. It starts one retry period after a renewal.
const RENEW_DEADLINE: Duration = Duration::from_secs(10);

/// How long before the end of its lease a holder stops at the latest: the protocol takes no later deadline.
const LAST_MOMENT: Duration = Duration::from_millis(1);

/// The deadline starts one retry period after a renewal (`NewLeaderElector` in client-go has the bound).
fn renew_deadline(value: &Json, given: &Given) -> Meaning {
    let [lease, retry] = ["leader-elect-lease-duration", "leader-elect-retry-period"]
        .map(|name| time(&given.get(name)));
    if time(value) >= lease {
        return Err(format!("client-go takes a deadline below the lease duration, {lease}"));
    }
    Ok(
        json!({ "give_up_after": retry.saturating_add(time(value)).min(lease.saturating_sub(LAST_MOMENT)) }),
    )
}

fn followers(written: &Json, all: &mut Followers<'_>) {
    let reason = "from `renew`, as in Kubernetes";
    let deadline = |renew: Duration, lease: Duration| {
        json!(renew.saturating_add(RENEW_DEADLINE).min(lease.saturating_sub(LAST_MOMENT)))
    };
    let Some(lease) = all.effective("lease") else { return };
    if let Some(renew) = shortest(&written["renew"]).filter(|renew| !renew.is_zero()) {
        all.follow("give_up_after", deadline(renew, lease), reason);
        all.follow("retransmit", json!(renew), reason);
        // `JitterFactor` is 1.2.
        let max = renew.saturating_add(renew).saturating_add(part(renew, 5));
        all.follow("poll", json!(DurationRange { min: renew, max }), reason);
    }
    if written.get("give_up_after").is_none() {
        for (worker, own) in written["workers"].as_object().into_iter().flatten() {
            let Some(renew) = shortest(&own["renew"]) else { continue };
            let value = deadline(renew, shortest(&own["lease"]).unwrap_or(lease));
            all.follow(&format!("workers.{worker}.give_up_after"), value, reason);
        }
    }
}

/// `NewLeaderElector` in client-go.
fn bounds(protocol: &Json, all: &mut Breaches) {
    let Some(lease) = shortest(&protocol["lease"]) else { return };
    let Some(renew) = shortest(&protocol["renew"]) else { return };
    let Some(give_up) = shortest(&protocol["give_up_after"]) else { return };
    let is_cut = give_up == lease.saturating_sub(LAST_MOMENT);
    let deadline = if is_cut { RENEW_DEADLINE } else { give_up.saturating_sub(renew) };
    let bound = format!("client-go needs a renew deadline, here {deadline}, above 1.2 times that");
    all.require(deadline > renew.saturating_add(part(renew, 5)), "renew", bound);
    let real = renew.saturating_add(deadline);
    let bound = format!(
        "a real holder goes on for {real}, beyond its lease, so two can lead; give_up_after=refusal \
                 shows that"
    );
    all.require(!is_cut || real <= lease, "give_up_after", bound);
}
