//! What the limits among some arguments mean for each other, and for the faults beside them.

use serde_json::json;
use sim_core::time::Duration;

use crate::base::error::Error;
use crate::load::limit::upper_time;
use crate::load::open::{limits_on_harm, outlasting};
use crate::load::phrase::{LATENCY, OUTAGE, RPO, RTO};
use crate::load::point::Point;
use crate::load::word::Word;

/// The longest limit on an outage, a takeover or a loss, in milliseconds, among the words and in their scenario.
pub(super) fn longest(words: &[Word], first: Option<&Point>) -> Option<f64> {
    let mut all = Vec::new();
    for word in words {
        if let Word::Expectation { name, phrase } = word
            && [RTO, OUTAGE, RPO, "takeover"].contains(&name.as_str())
        {
            all.extend(upper_time(phrase).ok());
        }
    }
    let is_users = |point: &&Point| point.derived.written.iter().any(|key| key == "expect");
    if let Some(point) = first.filter(is_users) {
        all.extend(limits_on_harm(&point.document()).into_iter().map(|(_, millis)| millis));
    }
    all.into_iter().reduce(f64::max)
}

/// Lengthens a fault whose default length could not break the `limit`. Returns the note that says so.
pub(super) fn outlast(word: &mut Word, limit: f64) -> Option<String> {
    let Word::Fault { keys, .. } = word else { return None };
    let usual: Duration = keys.get("for")?.as_str()?.parse().ok()?;
    let length = Some(outlasting(limit)).filter(|length| *length > usual)?;

    keys.insert("for".to_owned(), json!(length));
    let kind = keys.get("kind")?.as_str()?;
    Some(format!("{kind} lasts {length}, so that it could break the limit; for= sets its length"))
}

/// Refuses a limit such as `availability<99.9%`, which is how an alert is written, and which any outage would meet.
/// `texts` are the words as they were typed.
pub(super) fn refuse_harmless(words: &[Word], texts: &[&str]) -> Result<(), Error> {
    for (word, text) in words.iter().zip(texts) {
        let Word::Expectation { name, .. } = word else { continue };
        let is_time = [RTO, OUTAGE, RPO, "failover", "takeover"].contains(&name.as_str())
            || name.starts_with(LATENCY);
        let [wrong, right] = match name.as_str() {
            "availability" => ['<', '>'],
            _ if is_time => ['>', '<'],
            _ => continue,
        };

        // With a statistic, as in `outage=min>1s`, it describes a harm on purpose.
        let is_plain = text.find(wrong).is_some_and(|sign| !text[..sign].contains('='));
        let is_bounded = |other: &Word| matches!(other, Word::Expectation { name: own, phrase } if own == name && phrase.contains(right));
        if is_plain && !words.iter().any(is_bounded) {
            let (_, bound) = text.split_at(text.find(wrong).unwrap_or_default());
            let statistic = if wrong == '<' { "max" } else { "min" };
            let message = format!("no result is too bad for `{text}`: a limit says what must hold");
            let next = format!(
                "write '{}'; or '{name}={statistic}{bound}', to expect that harm",
                text.replacen(wrong, &right.to_string(), 1)
            );
            return Err(Error::usage(message, next));
        }
    }
    Ok(())
}
