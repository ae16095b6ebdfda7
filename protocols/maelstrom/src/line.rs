//! One line between Synod and a program.

use std::fmt;
use std::sync::Arc;

use serde_json::Value;
use sim_core::id::{ClientId, NodeId};
use sim_core::message::Message;
use sim_core::time::Time;

use crate::exact;

/// A message between nodes.
#[derive(Clone, Hash)]
pub(crate) struct Letter {
    /// Whom it names as its sender: a node that passes a request on keeps the client there.
    pub(crate) src: Arc<str>,
    pub(crate) body: Arc<str>,
}

impl fmt::Debug for Letter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.body)
    }
}

impl Message for Letter {
    fn bytes(&self) -> u32 {
        self.body.len() as u32
    }
}

/// The receiver of a line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Dest {
    Synod,
    Observer,
    Node(NodeId),
    Client(ClientId),
    Other(String),
}

/// What a program wrote.
#[derive(Debug)]
pub(crate) struct Line {
    pub(crate) src: Option<String>,
    pub(crate) dest: Dest,
    pub(crate) body: Value,
}

/// The beginning of a text, for messages.
pub(crate) fn clipped(text: &str) -> String {
    text.trim().chars().take(200).map(|c| if c.is_control() { ' ' } else { c }).collect()
}

impl Line {
    /// Reads a line, whose long numbers stay exact.
    pub(crate) fn read(text: &str) -> Result<Self, String> {
        let wrong = |what: &str| {
            format!("wrote a line {what} (logs belong on standard error): {}", clipped(text))
        };
        let mut line: Value = exact::parse(text).ok_or_else(|| wrong("that is no JSON"))?;
        let name = line["dest"].as_str().filter(|_| line["body"].is_object());
        let name = name.ok_or_else(|| wrong("without `dest` and `body`"))?;
        let number = |prefix| name.strip_prefix(prefix).and_then(|it| it.parse().ok());
        let dest = match (name, number('n'), number('c')) {
            ("synod", ..) => Dest::Synod,
            ("observer", ..) => Dest::Observer,
            (_, Some(node), _) => Dest::Node(NodeId(node)),
            (.., Some(client)) => Dest::Client(ClientId(client)),
            _ => Dest::Other(name.to_owned()),
        };
        Ok(Self { src: line["src"].as_str().map(str::to_owned), dest, body: line["body"].take() })
    }
}

/// The fields for a node whose clocks show these times. They come first, so that a shim finds them without a parser.
pub(crate) fn clocks(clocks: [Time; 2]) -> String {
    let [time, wall] = clocks.map(|it| {
        format!("{}.{:09}", it.as_nanos() / 1_000_000_000, it.as_nanos() % 1_000_000_000)
    });
    format!("\"time\":{time},\"wall\":{wall},")
}

/// A line that begins with these fields.
pub(crate) fn written(fields: &str, src: &str, dest: NodeId, body: &str) -> String {
    format!("{{{fields}\"src\":{},\"dest\":\"{dest}\",\"body\":{body}}}\n", Value::from(src))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::{Config, RngSeed};

    use super::*;

    proptest! {
        #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), ..Config::default() })]

        #[test]
        fn a_line_is_read_as_it_was_written_and_a_part_is_refused(src in ".*", text in ".*", node in 0..99_u32, cut in 0..40_usize) {
            let body = serde_json::json!({ "type": text });
            let whole = written(&clocks([Time::ZERO; 2]), &src, NodeId(node), &body.to_string());
            let line = Line::read(&whole).expect("a line");
            prop_assert_eq!((line.src, line.dest, line.body), (Some(src), Dest::Node(NodeId(node)), body));
            prop_assert_eq!(whole.matches('\n').count(), 1);
            prop_assert!(Line::read(&whole[..cut]).is_err());
        }
    }
}
