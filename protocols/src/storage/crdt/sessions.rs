//! Editing sessions that people recorded, character by character, end at every replica in the text
//! that their editor had, whatever the network does.
//!
//! The sessions (github.com/josephg/editing-traces, CC BY 4.0) are read where they lie beside the
//! project; where they do not, the tests say so and end.

use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};

use flate2::read::GzDecoder;
use serde::Deserialize;
use sim_core::id::{ClientId, NodeId, OpId};
use sim_core::rng::{ChaCha, Random as _, Stream, Streams};

use super::data_type::Origin;
use super::delta::Delta;
use super::exchange::Broadcast;
use super::planted::Planted;
use super::replica::Replica;
use super::{Data, Type};
use crate::problem::replicated_data::{Patch, Update, Updated, Value};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Session {
    end_content: String,
    txns: Vec<Transaction>,
}

#[derive(Deserialize)]
struct Transaction {
    /// On which others it was made; only in sessions of several agents.
    #[serde(default)]
    parents: Vec<usize>,
    #[serde(default)]
    agent: usize,
    /// Position, deleted characters, inserted text.
    patches: Vec<(u32, u32, String)>,
}

fn session(name: &str) -> Session {
    // Two packages compile this test, at different depths of the workspace.
    let package = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    let open =
        |root: &Path| File::open(root.join(format!("../shared/data/crdt/{name}.json.gz"))).ok();
    let file = package.ancestors().find_map(open);
    let unpacked = GzDecoder::new(file.expect("this test needs ../shared/data/crdt"));
    serde_json::from_reader(BufReader::new(unpacked)).expect("a recorded session")
}

struct Site {
    node: NodeId,
    replica: Replica,
    broadcast: Broadcast,
}

impl Site {
    fn new(node: u32) -> Self {
        let replica = Replica::new(Type::Rga.bottom());
        Self { node: NodeId(node), replica, broadcast: Broadcast::default() }
    }

    fn edit(&mut self, transaction: &Transaction) -> Delta {
        let patch = |(at, delete, insert): &(u32, u32, String)| Patch {
            at: *at,
            delete: *delete,
            insert: insert.clone(),
        };
        let update = Update::Edit(transaction.patches.iter().map(patch).collect());
        let rests_on = self.replica.seen.clone();
        let origin = Origin { dot: rests_on.next(self.node), time: 0 };
        let (operation, action) = self.replica.data.prepare(&update, origin).expect("an edit");
        let op = OpId { client: ClientId(self.node.0), sequence: origin.dot.sequence };
        let updated = Updated { dot: origin.dot, seen: rests_on.clone(), action };
        self.replica.make(op, &updated, &operation, Planted::Nothing);
        Delta { dot: origin.dot, rests_on, operation }
    }

    /// Takes an operation, perhaps once more, perhaps before its turn.
    fn hear(&mut self, delta: &Delta) {
        if !self.replica.seen.has(delta.dot) {
            self.broadcast.hold(delta.clone());
        }
        while let Some(delta) = self.broadcast.next_for(&self.replica) {
            self.replica.apply(&delta, Planted::Nothing);
            // Nobody asks these replicas again.
            self.replica.log.clear();
        }
    }

    fn text(&self) -> String {
        match self.replica.data.value() {
            Value::Text(text) => text.into_iter().map(|(_, character)| character).collect(),
            other => panic!("{other:?} is no text"),
        }
    }

    #[track_caller]
    fn ends_in(&self, expected: &str) {
        let text = self.text();
        let first = text.chars().zip(expected.chars()).position(|(one, other)| one != other);
        assert!(text == expected, "{} differs from character {first:?} on", self.node);
    }
}

fn rng() -> ChaCha {
    Streams::new(7).chacha(Stream::Application, 0)
}

/// Lets `site` hear these, in any order: first each with a chance of two thirds and some twice, and
/// then, as after a digest, all of them.
fn storm(site: &mut Site, deltas: &[Delta], rng: &mut ChaCha) {
    let mut flying: Vec<&Delta> = Vec::new();
    for delta in deltas {
        (0..rng.below(3)).for_each(|_| flying.push(delta));
    }
    rng.shuffle(&mut flying);
    let mut again: Vec<&Delta> = deltas.iter().collect();
    rng.shuffle(&mut again);
    flying.into_iter().chain(again).for_each(|delta| site.hear(delta));
}

/// One user types; two other replicas hear of it through a bad network.
#[track_caller]
fn one_user(name: &str) {
    let session = session(name);
    let (mut writer, mut readers, mut rng) = (Site::new(0), [Site::new(1), Site::new(2)], rng());
    for some in session.txns.chunks(64) {
        let deltas: Vec<_> = some.iter().map(|transaction| writer.edit(transaction)).collect();
        readers.iter_mut().for_each(|reader| storm(reader, &deltas, &mut rng));
    }
    writer.ends_in(&session.end_content);
    for reader in readers {
        reader.ends_in(&session.end_content);
        assert_eq!(reader.replica.data, writer.replica.data);
    }
}

#[test]
#[ignore = "needs ../shared/data/crdt"]
fn a_component_written_by_one_user_ends_as_it_did() {
    one_user("sveltecomponent");
}

#[test]
#[ignore = "needs ../shared/data/crdt"]
fn a_paper_of_260_thousand_edits_ends_as_it_did() {
    one_user("automerge-paper");
}

#[test]
#[ignore = "needs ../shared/data/crdt"]
fn two_friends_who_type_at_once_end_as_they_did() {
    let session = session("friendsforever");
    let (mut friends, mut observer) = ([Site::new(0), Site::new(1)], Site::new(2));
    let mut rng = rng();
    let mut deltas: Vec<Delta> = Vec::new();
    // Of each friend's operations, in their order: where they are, and how many the other heard.
    let mut made: [Vec<usize>; 2] = Default::default();
    let mut heard = [0; 2];
    for transaction in &session.txns {
        let (writer, other) = (transaction.agent, 1 - transaction.agent);
        let needed = transaction.parents.iter().filter(|at| session.txns[**at].agent == other);
        if let Some(last) = needed.max() {
            let through = made[other].partition_point(|at| at <= last);
            let news = made[other].get(heard[other]..through).unwrap_or_default();
            let news: Vec<_> = news.iter().map(|at| deltas[*at].clone()).collect();
            storm(&mut friends[writer], &news, &mut rng);
            heard[other] = through.max(heard[other]);
        }
        made[writer].push(deltas.len());
        deltas.push(friends[writer].edit(transaction));
    }
    for some in deltas.chunks(500) {
        storm(&mut observer, some, &mut rng);
    }
    friends.iter_mut().for_each(|friend| storm(friend, &deltas, &mut rng));
    observer.ends_in(&session.end_content);
    for friend in friends {
        friend.ends_in(&session.end_content);
        assert_eq!(friend.replica.data, observer.replica.data);
    }
}

#[test]
#[ignore = "needs ../shared/data/crdt"]
fn a_session_of_edits_keeps_its_text_below_a_few_bytes_a_character() {
    let session = session("sveltecomponent");
    let mut writer = Site::new(0);
    session.txns.iter().for_each(|transaction| _ = writer.edit(transaction));
    let Data::Rga(text) = &writer.replica.data else { panic!("a text") };
    let characters = f64::from(text.len() + text.tombstones());
    assert!(f64::from(writer.replica.data.bytes()) < 16.0 * characters);
}
