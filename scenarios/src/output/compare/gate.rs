//! The verdict of a comparison, in words and as JSON.

use reports::stats::Interval;
use serde_json::{Value as Json, json};

use crate::base::diagnostic::clean;
use crate::base::numbers::{amount, short};
use crate::base::status::Status;
use crate::findings::compared::Compared;
use crate::findings::gate::{Gate, Held};
use crate::output::outcome::Mark;

/// The sentence that explains the exit code.
pub(super) fn verdict(gate: &Gate<'_>, compared: &Compared<'_>) -> (Mark, String) {
    let status = gate.status();
    let of_side = gate.sides.iter().rposition(|own| *own == status);
    let of_limit = gate.limits.iter().find(|held| held.status == status);

    let text = match (of_side, of_limit) {
        _ if status.passes() => "PASS: no limit of --fail-on is exceeded".to_owned(),
        (None, Some(held)) => {
            let (side, limit) = (&compared.names[held.side], clean(&held.threshold.written));
            match status {
                Status::Missed => format!("FAIL: {side} exceeds the limit {limit}"),
                _ => format!(
                    "UNDECIDED: these runs do not tell whether {side} keeps the limit {limit}"
                ),
            }
        }
        (side, _) => {
            let side = &compared.names[side.expect("the status is that of a side or of a limit")];
            match status {
                Status::Interrupted => format!("UNDECIDED: runs of {side} are missing"),
                Status::Undecided => format!("UNDECIDED: the runs of {side} decide nothing"),
                Status::Missed => format!("FAIL: {side} misses an expectation of its own"),
                Status::Panicked => format!("FAIL: runs of {side} panicked"),
                status => format!("FAIL: runs of {side} are {}", status.word()),
            }
        }
    };
    (Mark::of_status(status), text + ".")
}

/// A line for each limit, side and point.
pub(crate) fn lines(gate: &Gate<'_>, compared: &Compared<'_>) -> Vec<String> {
    let mut lines = Vec::new();
    for held in &gate.limits {
        let word = match held.status {
            Status::Pass => "limit not exceeded",
            Status::Missed => "limit exceeded",
            _ => "inconclusive",
        };
        let place = format!("{} {}", compared.sides[held.side].label, compared.labels[held.point]);
        let (mark, limit) = (Mark::of_status(held.status).symbol(), clean(&held.threshold.written));
        lines.push(format!("{mark} {limit}  {}: {word}: {}", place.trim_end(), found(held)));
    }
    lines
}

/// What the runs show of a limit.
fn found(held: &Held<'_>) -> String {
    let Some(row) = held.row else { return "no seed has a value on both sides".to_owned() };
    let pairs = &row.pairs;
    let difference = match &row.found {
        _ if !row.is_comparable => {
            return "the metric means something else on each side".to_owned();
        }
        Ok(difference) => difference,
        Err(too_few) if pairs.censored() == 0 && held.lacking == 0 => {
            return format!("{too_few}; run more seeds");
        }
        Err(_) => return "too few seeds have a finished value on both sides".to_owned(),
    };

    let ((change, Interval { lo, hi }), is_relative) = held.threshold.change(difference);
    let signed = |value: f64| {
        let size = match is_relative {
            true => format!("{} %", short(value.abs() * 100.0)),
            false => amount(&row.metric, value.abs()),
        };
        format!("{}{size}", if value < 0.0 { '-' } else { '+' })
    };
    let mut text = signed(change);
    if let Some((lo, hi)) = lo.zip(hi).filter(|(lo, hi)| lo < hi) {
        text += &format!(" ({} to {})", signed(lo), signed(hi));
    }

    if held.status != Status::Undecided {
        text
    } else if let Some(doubt) = &held.doubt {
        format!("{text}, but {doubt}")
    } else if held.lacking > 0 {
        format!("{text}, but {} seeds have no value there", held.lacking)
    } else if pairs.censored_other > pairs.censored_base {
        format!("{text}, but {} runs did not finish there", pairs.censored_other)
    } else {
        format!("{text}; run more seeds")
    }
}

/// Adds `status` and `limits` to the document of a comparison.
pub(crate) fn add_to(gate: &Gate<'_>, compared: &Compared<'_>, document: &mut Json) {
    let limit = |held: &Held<'_>| {
        json!({
            "limit": held.threshold.written,
            "side": compared.sides[held.side].label,
            "label": compared.labels[held.point],
            "status": held.status.word(),
            "found": found(held),
        })
    };
    document["status"] = json!(gate.status().word());
    document["limits"] = gate.limits.iter().map(limit).collect();
}
