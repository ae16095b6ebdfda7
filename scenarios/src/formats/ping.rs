//! The output of `ping` on Linux (iputils, BusyBox), macOS and Windows.

use std::collections::BTreeSet;

use crate::diagnostic::{clean, clipped};
use crate::input::{Input, MOST_LINES};
use crate::sheet::Wrong;

/// Round trips, and how many packets got no reply.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Pings {
    pub(crate) millis: Vec<f64>,
    pub(crate) lost: usize,
}

/// Whether a line is a reply. Windows writes `TTL` in all languages, but not for IPv6.
fn is_reply(line: &str) -> bool {
    let lower = line.to_lowercase();
    let is_error = ["unreachable", "exceeded", "expired"].iter().any(|word| lower.contains(word));
    !is_error && ["bytes from", "ttl=", "time=", "time<"].iter().any(|mark| lower.contains(mark))
}

/// Whether a line stands for a packet without a reply.
fn is_loss(line: &str) -> bool {
    let lower = line.to_lowercase();
    ["timed out", "timeout", "unreachable", "no answer yet", "general failure", "transmit failed"]
        .iter()
        .any(|words| lower.contains(words))
}

pub(crate) fn recognises(input: &Input<'_>) -> bool {
    input.opening().any(|line| {
        line.starts_with("PING ")
            || line.starts_with("Pinging ")
            || is_reply(line) && time(line).is_some()
    })
}

/// The last time of a line in milliseconds, and whether it is only an upper bound, as in `time<1ms`.
fn time(line: &str) -> Option<(f64, bool)> {
    line.rmatch_indices("ms").find_map(|(end, _)| {
        let start = line[..end].rfind(['=', '<'])?;
        let millis: f64 = line[start + 1..end].trim().replace(',', ".").parse().ok()?;
        (millis.is_finite() && millis >= 0.0).then_some((millis, line[start..].starts_with('<')))
    })
}

/// The number that follows a mark.
fn number_after(line: &str, mark: &str) -> Option<usize> {
    let rest = line.split_once(mark)?.1.trim_start_matches([' ', '=']);
    rest.split(|letter: char| !letter.is_ascii_digit()).next()?.parse().ok()
}

/// How many packets a summary says were sent.
fn sent(line: &str) -> Option<usize> {
    let unix = line.split_once(" packets transmitted").and_then(|(count, _)| count.parse().ok());
    unix.or_else(|| number_after(line, "Packets: Sent"))
}

/// What is known of the packets of one call of `ping`.
#[derive(Default)]
struct Call {
    replies: usize,
    /// Lines that report a loss, where packets have no numbers.
    losses: usize,
    numbers: BTreeSet<usize>,
}

impl Call {
    /// Without a summary, numbers tell best: a late reply may follow the report of its timeout, and Linux reports none.
    fn lost(&self, sent: Option<usize>) -> usize {
        let span = self
            .numbers
            .last()
            .zip(self.numbers.first())
            .map(|(last, first)| (last - first).saturating_add(1));
        sent.or(span).map_or(self.losses, |sent| sent.saturating_sub(self.replies))
    }
}

/// Reads one or several calls.
pub(crate) fn read(input: &Input<'_>) -> Result<Pings, Wrong> {
    input.at_most(MOST_LINES)?;
    let (mut pings, mut call) = (Pings::default(), Call::default());
    for (at, line) in input.lines() {
        let number = number_after(line, "seq");
        if line.starts_with("PING ") || line.starts_with("Pinging ") || sent(line).is_some() {
            pings.lost = pings.lost.saturating_add(std::mem::take(&mut call).lost(sent(line)));
        } else if line.contains("DUP!") {
            input.note(at, "a duplicate reply is left out");
        } else if is_reply(line) {
            let wrong =
                || (at, format!("`{}` has no time such as time=1.5 ms", clean(&clipped(line, 60))));
            let (millis, is_bound) = time(line).ok_or_else(wrong)?;
            if is_bound {
                input
                    .note(at, "a time that is only known to be below a bound counts as half of it");
            }
            pings.millis.push(if is_bound { millis / 2.0 } else { millis });
            call.replies += 1;
            call.numbers.extend(number);
        } else if is_loss(line) {
            call.losses += 1;
            call.numbers.extend(number);
        }
    }
    pings.lost = pings.lost.saturating_add(call.lost(None));
    if pings.millis.is_empty() {
        return Err((1, "no packet got a reply, so there is no round trip".to_owned()));
    }
    Ok(pings)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The output of Linux, macOS, Windows or a German Windows, in which `None` is a lost packet.
    fn output(system: usize, trips: &[Option<u32>], has_summary: bool) -> String {
        let line = |(at, trip): (usize, &Option<u32>)| match (system, trip) {
            (0, Some(ms)) => format!(
                "[17.5] 64 bytes from ms.example (192.0.2.1): icmp_seq={} ttl=64 time={ms}.0 ms\n",
                at + 1
            ),
            (0, None) => String::new(),
            (1, Some(ms)) => {
                format!("64 bytes from 192.0.2.1: icmp_seq={at} ttl=64 time={ms}.000 ms\n")
            }
            (1, None) => format!("Request timeout for icmp_seq {at}\n"),
            (2, Some(ms)) => format!("Reply from 192.0.2.1: bytes=32 time={ms}ms TTL=128\r\n"),
            (_, Some(ms)) => format!("Antwort von 192.0.2.1: Bytes=32 Zeit={ms}ms TTL=128\r\n"),
            (_, None) => "Request timed out.\r\n".to_owned(),
        };
        let summary = match system {
            _ if !has_summary => String::new(),
            0 | 1 => format!(
                "{} packets transmitted, 1 received, time 9ms\nrtt min/avg/max = 1/2/3 ms\n",
                trips.len()
            ),
            _ => format!(
                "    Packets: Sent = {}, Received = 1\r\n    Minimum = 1ms, Maximum = 3ms\r\n",
                trips.len()
            ),
        };
        trips.iter().enumerate().map(line).collect::<String>() + &summary
    }

    #[test]
    fn bounds_duplicates_and_errors() {
        let text =
            "Reply from ::1: time<1ms\nReply from 192.0.2.9: Destination host unreachable.\n";
        assert_eq!(read(&Input::new(text)), Ok(Pings { millis: vec![0.5], lost: 1 }));
        let text = "64 bytes from a: seq=0 ttl=6 time=2 ms\n64 bytes from a: seq=0 ttl=6 time=3 ms (DUP!)\n";
        assert_eq!(read(&Input::new(text)), Ok(Pings { millis: vec![2.0], lost: 0 }));
        assert_eq!(
            read(&Input::new("PING a\n64 bytes from a: time=x ms\n")).map_err(|it| it.0),
            Err(2)
        );
        assert!(read(&Input::new("PING a\nRequest timeout for icmp_seq 0\n")).is_err());
    }

    proptest! {
        #![proptest_config(crate::input::seeded())]

        #[test]
        fn every_system_gives_the_same(
            inner in prop::collection::vec(prop::option::of(1_u32..900), 0..12), system in 0_usize..4, has_summary: bool,
        ) {
            let trips = [&[Some(7)], &inner[..], &[Some(9)]].concat();
            let text = output(system, &trips, has_summary);
            let millis: Vec<f64> = trips.iter().flatten().map(|ms| f64::from(*ms)).collect();
            prop_assert!(recognises(&Input::new(&text)));
            prop_assert_eq!(read(&Input::new(&text)), Ok(Pings { lost: trips.len() - millis.len(), millis }));
        }

        #[test]
        fn any_text_is_read_or_refused(text in "(time|ms|seq|ttl|[=<é 0-9.\n]){0,40}") {
            let _ = read(&Input::new(&text));
        }
    }
}
