//! Finds out whether a failure depends on a strict rule of the disk, by running its case under milder ones.

use scenarios::testing::Counterexample;

use super::System;
use super::config::Tearing;
use super::disk::{Guarantee, Rules};

/// Under other rules a power failure draws other losses, so one run that passes may only have been lucky.
const DRAWS: u64 = 8;

const COMMON: &str = r#".set("file_system=common")"#;

/// What a failure says about that. It must follow a run of the case.
pub(crate) fn explain(case: &Counterexample) -> Option<String> {
    let strict = System::current().run().lossy_rules?;
    let passes = |rules: Rules| passes_under(case, rules);
    let depends = |rule: &str, setting: &str| {
        format!(
            "This failure depends on a strict rule of the disk: {rule}. Without it, the case passes with each of {DRAWS} \
             draws of the losses. If your system need not survive that, add {setting}, and search again."
        )
    };

    if strict.tearing == Tearing::Bytes && passes(Rules { tearing: Tearing::Sectors, ..strict }) {
        return Some(depends("a sector can be torn", r#".set("tearing=sectors")"#));
    }
    if !strict.guarantees.is_empty() {
        return None;
    }
    if !passes(Rules { guarantees: Guarantee::ALL, ..strict }) {
        return Some(format!("The case also fails with the milder disk of {COMMON}."));
    }

    let alone = Guarantee::ALL.chunks(1).find(|guarantees| passes(Rules { guarantees, ..strict }));
    let rule = alone
        .map_or("it gives none of the guarantees of ext4 beyond POSIX", |it| it[0].strict_rule());
    Some(depends(rule, COMMON))
}

/// The first draw is that of the case itself, and the second loses all that it may.
fn passes_under(case: &Counterexample, rules: Rules) -> bool {
    let system = System::current();
    let passes = (0..DRAWS).all(|draw| {
        let loses_all = if draw == 0 { rules.loses_all } else { draw == 1 && !rules.loses_all };
        system.seen().trial_rules = Some(Rules { loses_all, draw, ..rules });
        !case.fails_again()
    });
    system.seen().trial_rules = None;
    passes
}
