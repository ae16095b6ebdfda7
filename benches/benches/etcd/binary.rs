//! Runs three real members under a steady load of writes.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use serde_json::json;
use servers::etcd::{Client, load, member};
use synod_test::{TaskResult, Test, random};
use tokio::time::{Instant, sleep, sleep_until};

pub(super) const RATE: u32 = 50;
const RUNS: u64 = 32;

/// Members that started at the same instant would tick together, and split more votes than real ones.
const STAGGERED: &str =
    "kill=n0 at=0s for=1ms..100ms kill=n1 at=0s for=1ms..100ms kill=n2 at=0s for=1ms..100ms";

const LOAD_AT: Duration = Duration::from_secs(7);
const FAULT_AT: Duration = Duration::from_secs(8);

/// Answers that were under way at the fault have come by then, and no election has ended yet.
const SILENT_AT: Duration = Duration::from_millis(8_800);

/// The longest time without an answer in each run, sorted. It is infinite if the run ends first.
pub(super) fn outages(settings: &str, fault: &str, folder: &Path) -> TaskResult<Vec<f64>> {
    // A search repeats some runs, so each has a key that follows from its seed.
    let by_run = Arc::new(Mutex::new(BTreeMap::new()));
    let shared = Arc::clone(&by_run);
    let clients = async move |_| {
        let (start, run) = (Instant::now(), random());
        let note = |outage: f64| shared.lock().expect("nothing panics").insert(run, outage);
        while !is_first_leading().await.unwrap_or(false) {
            sleep(Duration::from_millis(200)).await;
        }
        // Without answers before the fault, a run has no outage to measure.
        if start.elapsed() > LOAD_AT {
            return Ok(());
        }

        note(f64::INFINITY);
        sleep_until(start + LOAD_AT).await;
        let (mut answers, mut last) = (load(RATE), Instant::now());
        let mut longest = Duration::ZERO;
        while last < start + SILENT_AT
            && let Some(answer) = answers.recv().await
        {
            (longest, last) = (longest.max(answer - last), answer);
        }
        note(longest.as_secs_f64());
        Ok(())
    };

    let test = Test::new().programs(3, member).nodes(1, clients).runs(RUNS).keep_in(folder);
    let test = test.faults(&format!("{STAGGERED} {fault}=n0 at={FAULT_AT:?}"));
    test.set(settings).set("workload.until=14s linger=0s").try_run()?;

    let mut outages = Vec::from_iter(by_run.lock().expect("nothing panics").values().copied());
    outages.sort_by(f64::total_cmp);
    Ok(outages)
}

/// A fault cannot aim at the leader of a program. So if `n0` does not lead, this asks the others to hand over to it.
async fn is_first_leading() -> TaskResult<bool> {
    let client = |member| Client { member, timeout: Duration::from_millis(500) };
    let status = client(0).post("maintenance/status", json!({})).await?;
    let id = &status["header"]["member_id"];
    if status["leader"] != *id {
        for member in [1, 2] {
            _ = client(member)
                .post("maintenance/transfer-leadership", json!({ "targetID": id }))
                .await;
        }
    }
    Ok(status["leader"] == *id)
}
