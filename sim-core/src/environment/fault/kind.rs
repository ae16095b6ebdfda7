//! Fault kinds: name, keys, description and effect counter of each.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

macro_rules! kinds {
    ($($kind:ident $name:literal [$($knob:literal)*] $summary:literal, $counts:literal, $example:literal;)*) => {
        /// Kind of fault.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize, JsonSchema)]
        #[serde(rename_all = "kebab-case")]
        pub enum FaultKind {
            $(#[doc = $summary] $kind,)*
        }

        impl FaultKind {
            /// All kinds, with their descriptions.
            pub const ALL: &'static [KindInfo] = &[$(KindInfo {
                kind: Self::$kind,
                name: $name,
                knobs: &[$($knob),*],
                summary: $summary,
                counts: $counts,
                example: $example,
            }),*];
        }
    };
}

/// Description of a fault kind.
#[derive(Clone, Copy, Debug)]
pub struct KindInfo {
    /// The kind.
    pub kind: FaultKind,
    /// The name as scenario files write it.
    pub name: &'static str,
    /// The keys of this kind, beside those for its time.
    pub knobs: &'static [&'static str],
    /// The effect of the fault.
    pub summary: &'static str,
    /// The quantity that shows whether the fault had an effect.
    pub counts: &'static str,
    /// A `[[fault]]`, on one line.
    pub example: &'static str,
}

kinds! {
    Partition "partition" ["groups" "target" "shape" "for"]
        "network partition into groups, or partial partition of a given shape",
        "messages lost at the partition",
        r#"kind = "partition", target = "minority", at = "5s", for = "3s""#;
    OneWay "one-way" ["from" "to" "for"]
        "one-way partition: messages from `from` to `to` are lost",
        "messages lost at the partition",
        r#"kind = "one-way", from = "leader", to = "followers", at = "5s", for = "3s""#;
    Heal "heal" [] "end of all partitions", "partitions ended", r#"kind = "heal", at = "9s""#;
    Loss "loss" ["probability" "from" "to" "messages" "for"]
        "random message loss", "messages lost",
        r#"kind = "loss", probability = "10%", from = "leader", at = "5s", for = "3s""#;
    BurstLoss "burst-loss" ["share" "mean" "from" "to" "messages" "for"]
        "burst loss: links alternate between good periods and periods of total loss",
        "messages lost",
        r#"kind = "burst-loss", share = "10%", mean = "200ms", at = "5s", for = "5s""#;
    Delay "delay" ["add" "from" "to" "messages" "for"]
        "additional message delay", "delayed messages",
        r#"kind = "delay", add = "20ms..80ms", to = "leader", at = "5s", for = "3s""#;
    SlowLink "slow-link" ["factor" "from" "to" "messages" "for"]
        "message delay multiplied by a factor", "delayed messages",
        r#"kind = "slow-link", factor = 10, from = "random", at = "5s", for = "3s""#;
    Duplicate "duplicate" ["probability" "copies" "from" "to" "messages" "for"]
        "duplicated messages", "messages copied",
        r#"kind = "duplicate", probability = "20%", copies = 2, at = "5s", for = "3s""#;
    Reorder "reorder" ["probability" "by" "from" "to" "messages" "for"]
        "reordering: messages are held back, so that later ones overtake them",
        "messages held back",
        r#"kind = "reorder", probability = "20%", by = "50ms", at = "5s", for = "3s""#;
    Garble "garble" ["probability" "from" "to" "messages" "for"]
        "messages corrupted in transit: dropped, or delivered altered if checksums = false",
        "corrupted messages",
        r#"kind = "garble", probability = "5%", at = "5s", for = "3s""#;
    Bandwidth "bandwidth" ["bytes_per_second" "queue" "from" "to" "messages" "for"]
        "limited bandwidth of links; messages that do not fit into the queue are lost",
        "messages that queued or were lost",
        r#"kind = "bandwidth", bytes_per_second = 200, queue = 400, at = "5s", for = "3s""#;
    Clog "clog" ["from" "to" "messages" "for"]
        "messages are held, and all released when the fault ends", "messages held",
        r#"kind = "clog", from = "leader", at = "5s", for = "500ms""#;
    SwizzleClog "swizzle-clog" ["target" "for"]
        "the messages of nodes are held node by node, then released node by node", "nodes clogged",
        r#"kind = "swizzle-clog", target = "half", at = "5s", for = "2s""#;
    Crash "crash" ["target" "each" "restart_after" "keeps" "after_sends" "how"]
        "crash: memory and pending output are lost, the disk is kept",
        "nodes crashed",
        r#"kind = "crash", target = "leader", at = "5s", restart_after = "1s""#;
    Wipe "wipe" ["target" "restart_after" "after_sends"]
        "crash with loss of the disk", "nodes crashed",
        r#"kind = "wipe", target = "random", at = "5s", restart_after = "1s""#;
    Rollback "rollback" ["target" "restart_after" "records"]
        "crash with loss of the last durable records", "nodes crashed",
        r#"kind = "rollback", target = "random", records = 3, at = "5s", restart_after = "1s""#;
    Restart "restart" ["target"]
        "restart of nodes that are down", "nodes restarted",
        r#"kind = "restart", target = "all", at = "9s""#;
    Pause "pause" ["target" "for"]
        "process pause; clocks go on", "delayed inputs",
        r#"kind = "pause", target = "leader", at = "5s", for = "800ms""#;
    SlowNode "slow-node" ["target" "work" "for"]
        "slow nodes: additional processing time for each input", "slowed inputs",
        r#"kind = "slow-node", target = "random", work = "5ms", at = "5s", for = "3s""#;
    Churn "churn" ["target" "up" "down" "for"]
        "churn: nodes crash and restart independently, again and again", "nodes crashed",
        r#"kind = "churn", target = "all", up = "2s..9s", down = "100ms..1s", at = "1s", for = "9s""#;
    Deploy "deploy" ["target" "down" "pause" "set"]
        "deployment: nodes restart one after the other, with other settings if `set` has any",
        "nodes restarted",
        r#"kind = "deploy", down = "2s", pause = "5s", set = { "heartbeat" = "40ms" }, at = "5s""#;
    ClockStep "clock-step" ["target" "by" "for"]
        "step of wall clocks, forward or back", "clocks affected",
        r#"kind = "clock-step", target = "random", by = "-3s", at = "5s""#;
    ClockJump "clock-jump" ["target" "by"]
        "forward jump of clocks; timers that are due fire", "clocks affected",
        r#"kind = "clock-jump", target = "all", by = "+2s", at = "5s""#;
    ClockDrift "clock-drift" ["target" "ppm" "for"]
        "clock drift: clocks run fast or slow", "clocks affected",
        r#"kind = "clock-drift", target = "random", ppm = 200000, at = "5s", for = "5s""#;
    ClockStrobe "clock-strobe" ["target" "by" "period" "for"]
        "wall clocks alternate between the right time and an offset", "clocks affected",
        r#"kind = "clock-strobe", target = "random", by = "200ms", period = "10ms", at = "5s", for = "5s""#;
    ClockWave "clock-wave" ["target" "by" "period" "for"]
        "the offset of wall clocks oscillates", "clocks affected",
        r#"kind = "clock-wave", target = "random", by = "200ms", period = "2s", at = "5s", for = "5s""#;
    DiskStall "disk-stall" ["target" "for"]
        "disk stall: no sync completes", "delayed syncs",
        r#"kind = "disk-stall", target = "leader", at = "5s", for = "1s""#;
    DiskSlow "disk-slow" ["target" "factor" "for"]
        "slow disk: the latency of syncs is multiplied by a factor", "slowed syncs",
        r#"kind = "disk-slow", target = "random", factor = 20, at = "5s", for = "5s""#;
    DiskFull "disk-full" ["target" "for"]
        "full disk: a node that must write crashes", "nodes crashed",
        r#"kind = "disk-full", target = "random", at = "5s", for = "3s""#;
    DiskFail "disk-fail" ["target" "restart_after"]
        "failed sync: the node crashes", "nodes crashed",
        r#"kind = "disk-fail", target = "random", at = "5s", restart_after = "1s""#;
    DiskLie "disk-lie" ["target" "for"]
        "lying disk: syncs are reported complete and are not", "records lost in a crash",
        r#"kind = "disk-lie", target = "random", at = "5s", for = "5s""#;
    DiskCorrupt "disk-corrupt" ["target" "records"]
        "corrupted records on disk, detected at the next boot", "corrupted records",
        r#"kind = "disk-corrupt", target = "random", records = 1, at = "5s""#;
    Corrupt "corrupt" ["target" "strategy" "messages" "probability" "against" "by" "copies"]
        "Byzantine nodes: the adversary controls them until the end of the run",
        "messages withheld, altered or forged",
        r#"kind = "corrupt", target = "n0", strategy = "equivocate", at = "0s""#;
    Surge "surge" ["factor" "for"]
        "load surge: the request rate is multiplied by a factor", "additional requests",
        r#"kind = "surge", factor = 5, at = "5s", for = "2s""#;
    RequestTwice "request-twice" ["probability" "for"]
        "duplicated client requests", "duplicated requests",
        r#"kind = "request-twice", probability = "20%", at = "5s", for = "5s""#;
    ClientCrash "client-crash" ["clients"]
        "permanent client crash", "clients crashed",
        r#"kind = "client-crash", clients = 2, at = "5s""#;
    Remove "remove" ["target"]
        "an operator takes members out of the cluster; the protocol must have member changes",
        "members to remove", r#"kind = "remove", target = "n2", at = "5s""#;
    Add "add" ["target"]
        "an operator takes nodes into the cluster; the protocol must have member changes",
        "members to add", r#"kind = "add", target = "n3", at = "5s""#;
    Incident "incident" ["incident" "host" "nth" "times" "for"]
        "an incident hits a request of a job, by its number `nth` and not by a time", "requests hit",
        r#"kind = "incident", incident = "overload", nth = 2, times = 3"#;
    Operate "operate" ["target" "command"]
        "an operator runs a command on machines, such as a compaction or a backup", "commands given",
        r#"kind = "operate", target = "random", command = "compact", at = "5s""#;
}

impl FaultKind {
    /// Returns the description of the kind.
    pub const fn info(self) -> &'static KindInfo {
        &Self::ALL[self as usize]
    }

    /// The name as scenario files write it.
    pub const fn name(self) -> &'static str {
        self.info().name
    }

    /// Whether the fault has a duration, so that `for` or GST ends it.
    pub fn lasts(self) -> bool {
        self.info().knobs.contains(&"for")
    }
}
