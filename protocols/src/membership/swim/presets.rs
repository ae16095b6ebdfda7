//! Settings of systems that run SWIM: their own defaults, where this protocol has the mechanism.

use sim_core::protocol::Preset;

/// Those of `DefaultLANConfig`, which Serf takes over. Its health score ends at 7, so probes slow down eightfold.
const LAN: &str = "period = \"1s\"\nprobe_timeout = \"500ms\"\nproxies = 3\nretransmit = 4\npiggyback = 1400\n\
    suspicion = 4\nsuspicion_factor = 6\nlocal_health = 7\nsync = \"30s\"\nincarnation = \"volatile\"\n\
    confirmations = 2\nretransmit_scale = \"log10\"\ngossip_interval = \"200ms\"";

pub(super) const PRESETS: &[Preset] = &[
    Preset { name: "memberlist", source: "hashicorp/memberlist 0.5.3, config.go", settings: LAN },
    Preset { name: "serf", source: "hashicorp/serf 0.10, serf/config.go", settings: LAN },
];
