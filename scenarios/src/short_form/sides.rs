//! The protocols that a command line runs side by side.

use std::path::Path;

use sim_core::simulation::Entry;

use crate::load::catalog::PROTOCOL;
use crate::load::draft::compared::COMPARED;
use crate::load::point::{entry, inline};
use crate::load::systems;
use crate::load::variant::Variant;

/// The protocols of these names, and of a word `protocol=A,B`. Empty unless there are several sides, and each is a
/// protocol or a system: scenarios keep their workloads.
pub(super) fn protocols(names: &[&str], words: &[&str]) -> Vec<&'static Entry> {
    let protocol = |name: &&str| {
        let bare =
            Variant::of(name).map(|it| it.base).or(name.strip_prefix(PROTOCOL)).unwrap_or(name);
        if Path::new(name).exists() {
            None
        } else {
            entry(bare).or_else(|| systems::protocol(bare))
        }
    };
    let Some(mut sides) = names.iter().map(protocol).collect::<Option<Vec<_>>>() else {
        return Vec::new();
    };
    for (key, kinds) in words.iter().filter_map(|word| word.split_once('=')) {
        if ["protocol", "protocol.kind"].contains(&key) {
            sides = kinds.split(',').filter_map(entry).collect();
        }
    }
    if sides.len() > 1 { sides } else { Vec::new() }
}

/// The `--set` that names them.
pub(super) fn setting(sides: &[&Entry]) -> String {
    format!("{COMPARED}={}", inline(&sides.iter().map(|side| side.name).collect()))
}
