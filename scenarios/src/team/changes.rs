//! What a vote with a correct option assumes: how the errors of its agents go together, and how many changes are bad.

use protocols::problem::decision::PASSING;
use serde_json::json;
use sim_core::rng::Ratio;

use super::TeamDraft;
use crate::base::diagnostic::clean;
use crate::base::key;
use crate::base::numbers::short;

pub(super) fn describe(case: &mut TeamDraft<'_>) {
    if !case.has("workload.truth") {
        return;
    }
    name_correlation(case);

    let options: Vec<String> = case.read("workload.options").unwrap_or_default();
    if matches!(&options[..], [only] if only.parse::<u32>().is_ok()) {
        let title = "`options` has a single option, on which no agent can be wrong";
        return case.refuse("workload.options", title, "name each option, as in options=a,b,c,d");
    }
    let is_usual = |name: &str| PASSING.iter().any(|usual| name.eq_ignore_ascii_case(usual));
    let approval = case.text("protocol.approval").map(str::to_owned);
    if let Some(name) = approval.filter(|name| !is_usual(name) && options.contains(name)) {
        case.set_default(key::PASSING.path, &json!(name));
    }

    let written = case.text(key::PASSING.path);
    let passing = written.or(options.iter().map(String::as_str).find(|name| is_usual(name)));
    let is_open =
        ["bad_changes", "truth.option"].iter().all(|it| !case.has(&format!("workload.{it}")));
    if let Some(name) = passing.filter(|_| is_open && options.len() > 1) {
        let share = short(100.0 - 100.0 / options.len() as f64);
        let words = format!("bad_changes={share}%, for which {} is wrong", clean(name));
        case.remark("workload.bad_changes", words);
    }
}

/// Other models with the same correlation give a large team another accuracy.
fn name_correlation(case: &mut TeamDraft<'_>) {
    let words = match case.read::<Ratio>(key::TRUTH_CORRELATION.path) {
        Some(share) if !share.is_never() => {
            "correlated agents copy one shared source, which limits what a large team gains"
        }
        Some(_) => return,
        None => "agents err independently (correlation=0%)",
    };
    case.remark(super::ABOUT_TRUTH, words);
}
