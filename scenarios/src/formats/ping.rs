//! The output of `ping` on Linux (iputils, BusyBox), BSD, macOS and Windows.
//!
//! Windows and iputils translate their words, so most lines are recognised by their form.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use sim_core::time::Duration;

use crate::base::diagnostic::{clean, clipped};
use crate::formats::input::{Input, MOST_LINES};
use crate::formats::sheet::Wrong;

/// Sequence numbers have 16 bits.
const NUMBERS: i64 = 1 << 16;

/// The most packets by which a late reply lags behind the newest one.
const MOST_LATE: i64 = 1_000;

/// The round trips that a file lists, and the counts of all packets, which a summary may know more of.
#[derive(Debug, Default)]
pub(crate) struct Pings {
    pub(crate) millis: Vec<f64>,
    pub(crate) answered: usize,
    pub(crate) lost: usize,
}

/// The counts at the end of a call.
#[derive(Clone, Copy)]
struct Summary {
    sent: usize,
    received: usize,
    /// Windows counts a router's error, such as "Destination host unreachable", as received.
    counts_errors: bool,
}

fn has_any(line: &str, words: &[&str]) -> bool {
    let lower = line.to_lowercase();
    words.iter().any(|word| lower.contains(word))
}

fn is_header(line: &str) -> bool {
    ["PING ", "PING6(", "Pinging "].iter().any(|word| line.starts_with(word))
}

/// All languages write `TTL`, but Windows does not for IPv6.
fn has_ttl(line: &str) -> bool {
    has_any(line, &["ttl=", "ttl =", "hlim="])
}

fn is_reply(line: &str) -> bool {
    if has_ttl(line) || has_any(line, &["time=", "time<"]) {
        return time(line).is_some() || !has_any(line, &["unreachable", "exceeded", "expired"]);
    }
    let is_ipv6 = |word: &str| word.contains("::") || word.matches(':').count() >= 7;
    (line.contains("bytes from") || line.split(' ').any(is_ipv6)) && time(line).is_some()
}

/// Whether a router or the host reports an error: text follows an address and a colon.
fn is_error(line: &str) -> bool {
    let Some((sender, text)) = line.rsplit_once(':') else { return false };
    let mut words = sender.split(' ');
    has_any(text, &["unreachable", "expired"])
        || !text.is_empty() && words.any(|word| word.parse::<Ipv4Addr>().is_ok())
}

/// Whether a line reports a packet without a reply in English.
fn is_loss(line: &str) -> bool {
    has_any(
        line,
        &[
            "timed out",
            "timeout",
            "unreachable",
            "no answer yet",
            "general failure",
            "transmit failed",
        ],
    )
}

pub(crate) fn recognises(input: &Input<'_>) -> bool {
    input.opening().any(|line| {
        is_header(line)
            || line.contains(" packets transmitted")
            || is_reply(line) && time(line).is_some()
    })
}

/// The last time of a line in milliseconds, and whether it is only an upper bound, as in `time<1ms`.
fn time(line: &str) -> Option<(f64, bool)> {
    for (start, sign) in line.rmatch_indices(['=', '<']) {
        let field = line[start + 1..].trim_start();
        let end = field.find(|it: char| !it.is_ascii_digit() && !".,".contains(it));
        let (number, rest) = field.split_at(end.unwrap_or(field.len()));
        let unit = rest.split_whitespace().next().unwrap_or_default();
        // Spanish has `<1m`. Other scripts have their own unit, which a console's code page may garble.
        let is_translated = unit == "m"
            || unit.starts_with(|it: char| !it.is_ascii() && !"µμ".contains(it))
                && !unit.contains(['=', '<']);
        if (unit.starts_with("ms") || unit == "мс" || is_translated && has_ttl(line))
            && let Ok(millis) = number.replace(',', ".").parse::<f64>()
            && millis <= Duration::LONGEST.as_millis_f64()
        {
            return Some((millis, sign == "<"));
        }
    }
    None
}

/// The number at the start of a text, after spaces and `=`.
fn leading_number(text: &str) -> Option<usize> {
    let text = text.trim_start_matches([' ', '=']);
    text.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

/// The sequence number of a line. Old iputils writes `icmp_req`, and its Czech translation `pořadí`.
fn sequence_number(line: &str) -> Option<i64> {
    let number = ["seq", "icmp_req", "pořadí"]
        .iter()
        .find_map(|mark| leading_number(line.rsplit_once(mark)?.1))?;
    Some((number % NUMBERS as usize) as i64)
}

/// The summary of a call, if the line is one. On Unix it follows a title between dashes.
fn summary(line: &str, previous: &str) -> Option<Summary> {
    let integers = |text: &str| -> Vec<usize> {
        text.split(|it: char| !it.is_ascii_digit()).filter_map(|it| it.parse().ok()).collect()
    };
    let unix = |sent, received| Some(Summary { sent, received, counts_errors: false });
    if let Some((before, after)) = line.split_once(" packets transmitted") {
        return unix(*integers(before).last()?, *integers(after).first()?);
    }
    if previous.ends_with("---") && line.contains('%') {
        let [sent, received, _, ..] = integers(line)[..] else { return None };
        return unix(sent, received);
    }
    let counts: Option<Vec<usize>> = line.split('=').skip(1).map(leading_number).collect();
    let [sent, received, lost] = counts?[..] else { return None };
    // The line of the minimum, maximum and mean has this form too, and this sum only if all are 0.
    let is_sum = sent > 0 && received.checked_add(lost) == Some(sent);
    is_sum.then_some(Summary { sent, received, counts_errors: true })
}

/// What is known of the packets of one call of `ping`.
#[derive(Default)]
struct Call {
    has_header: bool,
    replies: usize,
    /// Lines that report a loss, errors included.
    losses: usize,
    errors: usize,
    /// The lowest and highest sequence number, counted on past 65,535.
    span: Option<(i64, i64)>,
    answered: BTreeSet<i64>,
    summary: Option<Summary>,
}

impl Call {
    /// A sequence number as `span` counts it; `None` if it must belong to a new call.
    fn position(&self, number: i64) -> Option<i64> {
        let Some((_, last)) = self.span else { return Some(number) };
        let ahead = (number - last).rem_euclid(NUMBERS);
        if NUMBERS - ahead <= MOST_LATE {
            return Some(last + ahead - NUMBERS);
        }
        // A call starts at 0 or 1, and a wrap is the likelier reading only of a short gap.
        let longest_gap = if number <= 1 { MOST_LATE } else { NUMBERS / 2 };
        (number >= last.rem_euclid(NUMBERS) || ahead <= longest_gap).then_some(last + ahead)
    }

    fn include(&mut self, position: i64) {
        let (first, last) = self.span.unwrap_or((position, position));
        self.span = Some((first.min(position), last.max(position)));
    }

    /// Adds its packets to the counts, and starts a new call.
    fn end(&mut self, pings: &mut Pings) {
        let call = std::mem::take(self);
        let summary = call.summary.filter(|it| (call.replies..=it.sent).contains(&it.received));
        let (sent, answered) = match (summary, call.span) {
            (Some(Summary { sent, received, counts_errors }), _) => {
                let errors = if counts_errors { call.errors } else { 0 };
                (sent, received.saturating_sub(errors).max(call.replies))
            }
            // Numbers tell better than lines: a late reply may follow its timeout, and Linux reports no timeout.
            (None, Some((first, last))) => ((last - first + 1) as usize, call.replies),
            // Remarks around the output may read like losses.
            (None, None) if call.replies == 0 && !call.has_header => return,
            (None, None) => (call.replies + call.losses, call.replies),
        };
        pings.answered = pings.answered.saturating_add(answered);
        pings.lost = pings.lost.saturating_add(sent.saturating_sub(answered));
    }
}

/// Reads one or several calls.
pub(crate) fn read(input: &Input<'_>) -> Result<Pings, Wrong> {
    input.at_most(MOST_LINES)?;
    let (mut pings, mut call) = (Pings::default(), Call::default());
    let mut last_line = "";
    for (at, line) in input.lines() {
        let previous = std::mem::replace(&mut last_line, line);
        // Windows prints a summary at this key and goes on counting.
        if line == "Control-Break" {
            call.summary = None;
        } else if is_header(line) {
            call.end(&mut pings);
            call.has_header = true;
        } else if is_reply(line) {
            add_reply(input, at, line, &mut call, &mut pings)?;
        } else if let Some(summary) = summary(line, previous) {
            if call.summary.is_some() {
                call.end(&mut pings);
            }
            call.summary = Some(summary);
        } else {
            // Between its replies, Windows writes a sentence for each loss and nothing else.
            let is_among_packets = call.replies + call.losses > 0 && call.summary.is_none();
            let follows_header = previous.ends_with(':') && previous.contains(char::is_numeric);
            let is_sentence = line.ends_with(['.', '。']) && (is_among_packets || follows_header);
            if is_sentence || is_loss(line) || is_error(line) {
                if call.summary.is_some() {
                    call.end(&mut pings);
                }
                call.losses += 1;
                call.errors += usize::from(is_error(line));
                if let Some(position) = sequence_number(line).and_then(|it| call.position(it)) {
                    call.include(position);
                }
            }
        }
    }
    call.end(&mut pings);
    match (pings.millis.len(), pings.answered) {
        (0, 0) => Err((1, "no packet got a reply, so there is no round trip".to_owned())),
        (0, answered) => Err((
            0,
            format!(
                "the summary counts {answered} replies, but their times are not listed; run ping without -q"
            ),
        )),
        _ => Ok(pings),
    }
}

fn add_reply(
    input: &Input<'_>,
    at: usize,
    line: &str,
    call: &mut Call,
    pings: &mut Pings,
) -> Result<(), Wrong> {
    if call.summary.is_some() {
        call.end(pings);
    }
    let number = sequence_number(line);
    let mut position = number.and_then(|number| call.position(number));
    let is_repeated = position.is_some_and(|position| call.answered.contains(&position));
    if line.contains("DUP!") || is_repeated && line.ends_with("!)") {
        input.note(at, "a duplicate reply is left out");
        return Ok(());
    }
    if number.is_some() && (position.is_none() || is_repeated) {
        input.note(at, "the sequence numbers start again, which counts as a new call of ping");
        call.end(pings);
        position = number;
    }
    let Some((millis, is_bound)) = time(line) else {
        let line = clean(&clipped(line, 60));
        return Err((at, format!("`{line}` has no time such as time=1.5 ms")));
    };
    if is_bound {
        input.note(at, "a time that is only known to be below a bound counts as half of it");
    }
    pings.millis.push(if is_bound { millis / 2.0 } else { millis });
    call.replies += 1;
    if let Some(position) = position {
        call.include(position);
        call.answered.insert(position);
    }
    Ok(())
}
