//! What this process has used, on Linux.

use std::fs;

/// The processor seconds and the peak memory in megabytes of this process.
pub fn used() -> Option<[f64; 2]> {
    let (stat, status) = (
        fs::read_to_string("/proc/self/stat").ok()?,
        fs::read_to_string("/proc/self/status").ok()?,
    );
    let ticks = stat.rsplit_once(')')?.1.split_whitespace().skip(11).take(2);
    let ticks: f64 = ticks.map(|it| it.parse::<f64>().ok()).sum::<Option<f64>>()?;
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    Some([ticks / 100.0, peak.split_whitespace().next()?.parse::<f64>().ok()? * 1_024.0 / 1e6])
}
