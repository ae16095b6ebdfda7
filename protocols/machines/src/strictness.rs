//! Finds out whether a failure depends on a strict rule of the disk, by running its case under milder ones.

use crate::System;
use crate::config::Tearing;
use crate::disk::{Guarantee, Rules};

/// Under other rules a power failure draws other losses, so one run that passes may only have been lucky.
const DRAWS: u64 = 8;

/// Runs the case again, and returns the reason of whatever failure that has.
type Rerun<'a> = &'a dyn Fn() -> Option<String>;

/// What a failure says about that. It must follow a run of the case, which has failed for `first_reason`.
pub fn explain(first_reason: &str, case: Rerun<'_>) -> Option<String> {
    let system = System::current();
    let strict = system.run().lossy_rules?;
    let can_be_milder = strict.guarantees.is_empty() || strict.tearing == Tearing::Bytes;
    if let Some(announce) =
        system.announce.filter(|_| can_be_milder && system.programs().next().is_some())
    {
        announce("running the case under a milder disk, which takes up to some dozen runs");
    }

    let common = system.setting("file_system", "common");
    let passes = |rules: Rules| failure_under(case, rules).is_none();
    let depends = |rule: &str, setting: &str| {
        format!(
            "This failure depends on a strict rule of the disk: {rule}. Without it, the case passes with each of {DRAWS} \
             draws of the losses. If your system need not survive that, add {setting}, and search again."
        )
    };

    if strict.tearing == Tearing::Bytes && passes(Rules { tearing: Tearing::Sectors, ..strict }) {
        return Some(depends("a sector can be torn", &system.setting("tearing", "sectors")));
    }
    if !strict.guarantees.is_empty() {
        return None;
    }
    if let Some(reason) = failure_under(case, Rules { guarantees: Guarantee::ALL, ..strict }) {
        let disk = format!("the milder disk of {common}");
        return Some(match reason == first_reason {
            true => format!("The case also fails with {disk}."),
            false => format!(
                "With {disk}, the case fails in another way ({reason}), so this failure may depend on the strict disk."
            ),
        });
    }

    let alone = Guarantee::ALL.chunks(1).find(|guarantees| passes(Rules { guarantees, ..strict }));
    let rule = alone
        .map_or("it gives none of the guarantees of ext4 beyond POSIX", |it| it[0].strict_rule());
    Some(depends(rule, &common))
}

/// The first draw is that of the case itself, and the second loses all that it may.
fn failure_under(case: Rerun<'_>, rules: Rules) -> Option<String> {
    let system = System::current();
    let failure = (0..DRAWS).find_map(|draw| {
        let loses_all = if draw == 0 { rules.loses_all } else { draw == 1 && !rules.loses_all };
        system.seen().trial_rules = Some(Rules { loses_all, draw, ..rules });
        case()
    });
    system.seen().trial_rules = None;
    failure
}
