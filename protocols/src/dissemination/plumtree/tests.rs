//! Step-by-step tests of HyParView and Plumtree.

use sim_core::id::ClientId;
use sim_core::map::SortedSet;
use sim_core::test_cluster::TestCluster;

use super::*;

type Test = TestCluster<Plumtree>;

const fn op(sequence: u32) -> OpId {
    OpId { client: ClientId(0), sequence }
}

const fn copy(sequence: u32, hops: u32) -> Message {
    Message::Gossip(Name { rumour: op(sequence), hops })
}

fn names(sequence: u32, hops: u32) -> Message {
    Message::IHave(vec![Name { rumour: op(sequence), hops }])
}

fn neighbours(test: &Test, node: u32) -> Vec<u32> {
    let mut neighbours: Vec<u32> =
        test.state(node).views.neighbours().map(|neighbour| neighbour.0).collect();
    neighbours.sort_unstable();
    neighbours
}

/// Each node sends its heartbeats, which arrive with all that follows.
fn beat(test: &mut Test, nodes: &[u32]) {
    for node in nodes {
        test.fire(*node, Timer::Heartbeat);
        test.deliver_all(nodes);
        test.lose_all();
    }
}

/// Nodes that joined one after another.
fn overlay(n: u32, config: Config) -> (Test, Vec<u32>) {
    let mut test = Test::new(n, config);
    let nodes: Vec<u32> = (0..n).collect();
    beat(&mut test, &nodes);
    test.advance(Duration::from_secs(1));
    (test, nodes)
}

/// Shuffles, and the heartbeats after them.
fn settle(test: &mut Test, nodes: &[u32], periods: u32) {
    for _ in 0..periods {
        for node in nodes {
            test.fire(*node, Timer::Shuffle);
            test.deliver_all(nodes);
            test.lose_all();
        }
        beat(test, nodes);
    }
}

/// Both ends of each link know it, and links lead from each node to all others. Returns the number of
/// links that pass the filter.
fn links(test: &Test, nodes: &[u32], counts: impl Fn(&views::Link) -> bool) -> usize {
    let (mut reached, mut open, mut count) = (SortedSet::from([nodes[0]]), vec![nodes[0]], 0);
    while let Some(node) = open.pop() {
        for link in test.state(node).views.active.iter().filter(|link| counts(link)) {
            let back = test.state(link.node.0).views.link(NodeId(node)).map(|back| back.number);
            assert_eq!(back, Some(link.number), "n{node} has {}", link.node);
            count += 1;
            if reached.insert(link.node.0) {
                open.push(link.node.0);
            }
        }
    }
    assert_eq!(reached.len(), nodes.len(), "reached {reached:?}");
    assert_eq!(count % 2, 0, "each link counts at both ends");
    count / 2
}

/// Delivers everything in the order in which it was sent, and counts the copies of rumours.
fn copies(test: &mut Test) -> usize {
    let mut copies = 0;
    while let Some(letter) = test.in_flight().first() {
        copies += usize::from(matches!(letter.message, Message::Gossip(_)));
        let (from, to) = (letter.from.0, letter.to.0);
        test.deliver(from, to);
    }
    copies
}

#[test]
fn a_new_node_gets_its_contact_and_the_ends_of_random_walks_as_neighbours() {
    let (test, _) = overlay(3, Config::default());
    assert_eq!(neighbours(&test, 2), [0, 1]);
    let (test, nodes) = overlay(40, Config::default());
    let count = links(&test, &nodes, |_| true);
    assert!((80..=100).contains(&count), "{count} links for at most five each");
    assert_eq!(test.violations(), []);
}

#[test]
fn a_walk_leaves_the_new_node_in_a_passive_view_and_ends_in_an_active_one() {
    let (mut test, nodes) = overlay(12, Config { active_view: 3, ..Config::default() });
    let from = neighbours(&test, 0)[0];
    let knows = |test: &Test, node: u32| {
        neighbours(test, 0).contains(&node) || test.state(0).views.passive.contains(&NodeId(node))
    };
    let new = *nodes.iter().skip(1).find(|node| !knows(&test, **node)).expect("a contact");
    let walk = |hops| Message::ForwardJoin { node: NodeId(new), hops };
    for (hops, remembers) in [(4, false), (3, true)] {
        test.inject(from, 0, walk(hops));
        let forwarded = test.in_flight().last().expect("it goes on");
        assert_eq!(forwarded.message, walk(hops - 1));
        assert_ne!(forwarded.to, NodeId(from));
        assert_eq!(knows(&test, new), remembers);
    }
    test.lose_all();
    // At its end the node asks, and the new one must accept.
    test.inject(from, 0, walk(0));
    assert!(matches!(test.in_flight()[0].message, Message::Neighbour { high_priority: true, .. }));
    test.deliver_all(&nodes);
    assert!(neighbours(&test, 0).contains(&new) && neighbours(&test, new).contains(&0));
    assert_eq!(test.violations(), []);
}

#[test]
fn a_full_node_refuses_a_neighbour_but_must_take_one_that_has_none() {
    let (mut test, nodes) = overlay(12, Config { active_view: 3, ..Config::default() });
    let full = *nodes.iter().find(|node| neighbours(&test, **node).len() == 3).expect("a full one");
    let before = neighbours(&test, full);
    let contact = *nodes.iter().find(|it| **it != full && !before.contains(it)).expect("one");
    test.inject(contact, full, Message::Neighbour { link: 7, high_priority: false });
    assert_eq!(test.take(full, contact).message, Message::Refuse(7));
    assert_eq!(neighbours(&test, full), before);
    test.inject(contact, full, Message::Neighbour { link: 8, high_priority: true });
    assert_eq!(test.take(full, contact).message, Message::Accept(8));
    let after = neighbours(&test, full);
    assert!(after.len() == 3 && after.contains(&contact), "{after:?}");
    let dropped = before.into_iter().find(|it| !after.contains(it)).expect("one was dropped");
    assert!(matches!(test.take(full, dropped).message, Message::Disconnect(_)));
    assert!(test.state(full).views.passive.contains(&NodeId(dropped)));
}

#[test]
fn requests_that_cross_make_one_link() {
    let mut test = Test::new(2, Config::default());
    test.advance(Duration::from_secs(1));
    // Both have no neighbour and ask the other.
    test.fire(0, Timer::Heartbeat);
    test.fire(1, Timer::Heartbeat);
    for (from, to) in [(0, 1), (1, 0)] {
        let Message::Join(link) = test.take(from, to).message else { panic!("no join") };
        test.inject(from, to, Message::Neighbour { link, high_priority: true });
    }
    test.deliver_all(&[0, 1]);
    assert_eq!(links(&test, &[0, 1], |_| true), 1);
    assert_eq!(test.violations(), []);
}

#[test]
fn a_shuffle_exchanges_as_many_nodes_as_it_names() {
    let (mut test, nodes) = overlay(40, Config { passive_view: 4, ..Config::default() });
    settle(&mut test, &nodes, 3);
    test.fire(5, Timer::Shuffle);
    let letter = test.in_flight().first().expect("a shuffle").clone();
    let Message::Shuffle { origin, nodes: named, hops } = letter.message else { panic!("none") };
    assert_eq!((origin, named.len(), hops), (NodeId(5), 3 + 4, 6));
    test.lose_all();
    let end = (10..40).find(|it| !named.contains(&NodeId(*it))).expect("another node");
    test.inject(letter.to.0, end, Message::Shuffle { origin, nodes: named.clone(), hops: 1 });
    let answer = test.in_flight().first().expect("an answer").clone();
    let Message::ShuffleReply(given) = &answer.message else { panic!("{answer:?}") };
    assert_eq!((answer.to, given.len()), (origin, 4), "all that it knows");
    // What was named last is remembered, in the place of what was given.
    assert!(test.state(end).views.passive.iter().any(|node| named.contains(node)));
    assert_eq!(test.violations(), []);
}

/// The experiment of HyParView's paper: the overlay heals from the passive views.
#[test]
fn an_overlay_that_loses_most_of_its_nodes_is_connected_and_symmetric_again() {
    for (each, least) in sampling::sample(1, [(5, 90), (2, 240), (10, 40)]) {
        let (mut test, nodes) = overlay(200, Config::default());
        settle(&mut test, &nodes, 5);
        let (left, lost): (Vec<u32>, Vec<u32>) = nodes.iter().partition(|node| *node % each == 0);
        lost.iter().for_each(|node| test.crash(*node));
        settle(&mut test, &left, 20);
        let count = links(&test, &left, |_| true);
        assert!(count >= least, "{count} links among {} nodes", left.len());
        assert_eq!(test.violations(), []);
    }
}

#[test]
fn the_first_rumour_floods_the_overlay_and_the_next_goes_along_a_tree() {
    let (mut test, nodes) = overlay(40, Config::default());
    settle(&mut test, &nodes, 2);
    let all = links(&test, &nodes, |link| link.is_eager);
    test.request(0, op(0), Tell);
    // Each node sends it over all its links but one.
    assert_eq!(copies(&mut test), 2 * all - 39);
    assert_eq!(links(&test, &nodes, |link| link.is_eager), 39, "a tree");
    test.request(0, op(1), Tell);
    assert_eq!(copies(&mut test), 39);
    test.request(17, op(2), Tell);
    assert_eq!(copies(&mut test), 39, "from any node");
    assert!(nodes.iter().all(|node| test.state(*node).known.len() == 3));
    assert!(nodes.iter().all(|node| test.state(*node).missing.is_empty()));
    assert_eq!(test.violations(), []);
}

#[test]
fn eager_push_floods_with_every_rumour() {
    let (mut test, nodes) = overlay(40, Config { push: Push::Eager, ..Config::default() });
    settle(&mut test, &nodes, 2);
    let all = links(&test, &nodes, |_| true);
    for sequence in 0..3 {
        test.request(0, op(sequence), Tell);
        assert_eq!(copies(&mut test), 2 * all - 39);
    }
    // There is no tree, so no link leaves it for a shorter path.
    let [near, far, ..] = neighbours(&test, 7)[..] else { panic!("few neighbours") };
    test.inject(near, 7, names(9, 1));
    test.inject(far, 7, copy(9, 8));
    assert!(test.state(7).views.active.iter().all(|link| link.is_eager));
}

/// Three nodes, of which n2 gets rumours of n0 through n1.
fn line() -> Test {
    let (mut test, _) = overlay(3, Config { threshold: 2, ..Config::default() });
    test.inject(2, 0, Message::Prune);
    test.inject(0, 2, Message::Prune);
    test
}

fn is_eager(test: &Test, node: u32, neighbour: u32) -> bool {
    test.state(node).views.link(NodeId(neighbour)).expect("a neighbour").is_eager
}

#[test]
fn a_rumour_that_does_not_come_is_asked_for_and_the_link_belongs_to_the_tree_again() {
    let mut test = line();
    test.request(0, op(0), Tell);
    test.deliver(0, 2);
    assert_eq!(test.state(2).known.len(), 0, "it has only the name");
    let missing = Timer::Missing(op(0));
    assert!(test.timers(2).contains(&missing));
    // The copy is lost on its way.
    test.lose_all();
    test.fire(2, missing);
    assert_eq!(test.in_flight()[0].message, Message::Graft(Some(op(0))));
    test.deliver(2, 0);
    test.deliver(0, 2);
    assert_eq!(test.state(2).known.len(), 1);
    assert!(is_eager(&test, 0, 2) && is_eager(&test, 2, 0));
    assert!(!test.timers(2).contains(&missing));
}

#[test]
fn a_node_asks_all_that_have_a_rumour_in_turn() {
    let mut test = line();
    test.inject(0, 2, names(9, 1));
    test.inject(1, 2, names(9, 2));
    let mut asked = Vec::new();
    for _ in 0..3 {
        test.fire(2, Timer::Missing(op(9)));
        asked.push(test.in_flight().last().expect("a question").to.0);
    }
    assert_eq!(asked, [0, 1, 0]);
}

#[test]
fn a_second_copy_prunes_its_link_unless_the_network_made_it() {
    let (mut test, _) = overlay(3, Config::default());
    test.request(0, op(0), Tell);
    test.deliver(0, 1);
    test.lose_all();
    test.inject(0, 1, copy(0, 1));
    assert!(is_eager(&test, 1, 0) && test.in_flight().is_empty());
    test.inject(2, 1, copy(0, 2));
    assert_eq!(test.take(1, 2).message, Message::Prune);
    assert!(!is_eager(&test, 1, 2));
}

#[test]
fn a_node_moves_to_a_path_that_is_shorter_by_the_threshold() {
    for (hops, moves) in [(2, false), (3, true)] {
        let mut test = line();
        test.inject(0, 1, copy(0, 0));
        test.lose_all();
        test.inject(0, 2, names(1, 1));
        test.inject(1, 2, copy(1, hops));
        assert_eq!((is_eager(&test, 2, 0), is_eager(&test, 2, 1)), (moves, !moves), "{hops} hops");
        let sent: Vec<_> = test.in_flight().iter().map(|letter| &letter.message).collect();
        assert_eq!(sent.contains(&&Message::Graft(None)), moves);
        assert_eq!(sent.contains(&&Message::Prune), moves);
    }
}

#[test]
fn heartbeats_repeat_a_name_until_the_neighbour_has_confirmed_it() {
    let (mut test, nodes) = overlay(2, Config::default());
    test.request(0, op(0), Tell);
    test.lose_all();
    let named = |test: &mut Test| {
        test.fire(0, Timer::Heartbeat);
        match &test.in_flight().last().expect("a heartbeat").message {
            Message::Heartbeat { names, .. } => names.len(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!(named(&mut test), 1);
    test.lose_all();
    assert_eq!(named(&mut test), 1);
    test.deliver_all(&nodes);
    test.fire(1, Timer::Heartbeat);
    test.deliver_all(&nodes);
    assert_eq!(named(&mut test), 0);
    assert!(test.timers(1).contains(&Timer::Missing(op(0))));
}

#[test]
fn a_node_that_restarts_joins_again_and_learns_what_it_forgot() {
    let (mut test, nodes) = overlay(6, Config::default());
    test.request(0, op(0), Tell);
    test.deliver_all(&nodes);
    test.restart(3);
    test.restart(0);
    assert_eq!((test.state(0).known.len(), test.state(3).known.len()), (1, 0));
    (0..3).for_each(|_| beat(&mut test, &nodes));
    test.fire(3, Timer::Missing(op(0)));
    test.deliver_all(&nodes);
    assert_eq!(test.state(3).known.len(), 1);
    links(&test, &nodes, |_| true);
    assert_eq!(test.violations(), []);
}

#[test]
fn parts_without_a_link_find_each_other_by_a_rumour_that_one_lacks() {
    let mut test = Test::new(8, Config { active_view: 3, ..Config::default() });
    let (one, other) = ([0, 1, 2, 3], [4, 5, 6, 7]);
    for part in [one, other] {
        for node in part {
            let others = part.into_iter().filter(|it| *it != node).map(NodeId).collect();
            test.inject(part[0], node, Message::ShuffleReply(others));
        }
        (0..4).for_each(|_| beat(&mut test, &part));
        assert_eq!(links(&test, &part, |_| true), 6, "all views are full");
    }
    test.request(0, op(0), Tell);
    test.deliver_all(&[one, other].concat());
    assert_eq!(test.state(5).known.len(), 0);
    // n1 sends the name to n5, which asks for a link, and then for the rumour.
    test.inject(1, 5, names(0, 2));
    for neighbour in [false, true] {
        assert_eq!(neighbours(&test, 5).contains(&1), neighbour);
        test.fire(5, Timer::Missing(op(0)));
        test.deliver_all(&[one, other].concat());
    }
    assert!(other.into_iter().all(|node| test.state(node).known.len() == 1));
    assert_eq!(test.violations(), []);
}

#[test]
fn settings_out_of_range_are_refused() {
    let errors = |config: Config| {
        let errors = Plumtree::config_errors(&config, Cluster { n: 9 });
        errors.into_iter().map(|error| error.path).collect::<Vec<_>>()
    };
    assert_eq!(errors(Config::default()), [""; 0]);
    let config = Config { active_view: 2, passive_walk: 7, threshold: 0, ..Config::default() };
    assert_eq!(errors(config), ["active_view", "threshold", "passive_walk"]);
}
