//! Makes the places and links of a topology from the nodes and edges of a file.

use std::collections::{BTreeMap, BTreeSet};

use super::graph::{Element, Field, Graph};
use super::{Options, Path, Topology};
use crate::formats::input::{Input, listed};
use crate::formats::sheet::Wrong;

/// Kilometres that light travels in glass in a millisecond.
const KILOMETRES_PER_MS: f64 = 200.0;

/// The time that light takes in glass between two nodes, by the haversine formula, in nanoseconds.
fn by_distance(ends: [&Element; 2]) -> Option<f64> {
    let [one, other] = ends.map(|node| {
        let angle = |name| {
            node.get(name)?.parse().ok().filter(|it: &f64| it.is_finite()).map(f64::to_radians)
        };
        Some([angle("latitude")?, angle("longitude")?])
    });
    let (one, other) = (one?, other?);
    let half = |at: usize| {
        let sine = libm::sin((other[at] - one[at]) / 2.0);
        sine * sine
    };
    let share = half(0) + libm::cos(one[0]) * libm::cos(other[0]) * half(1);
    let kilometres = 2.0 * 6_371.0 * libm::asin(libm::sqrt(share.clamp(0.0, 1.0)));
    Some((kilometres / KILOMETRES_PER_MS * 1e3).round() * 1e3)
}

fn link(
    edge: &mut Element,
    ends: [&Element; 2],
    input: &Input<'_>,
    options: &Options,
) -> Result<Path, Wrong> {
    let line = edge.line;
    let mut number = |field| edge.number(field);
    let told = match number(Field::Delay)? {
        None => number(Field::RoundTrip)?.map(|it| it / 2.0),
        told => told,
    };
    let delay = told
        .or_else(|| {
            by_distance(ends)
                .inspect(|_| input.note(line, "a link without a delay gets that of light in glass"))
        })
        .or_else(|| {
            input.note(line, &format!("a link without a delay gets {}", options.delay?));
            Some(options.delay?.as_nanos() as f64)
        });
    let lacks = "this link has no delay; give one to all such links with topology = { file = \"…\", delay = \"5ms\" }";
    Ok(Path {
        delay: delay.ok_or((line, lacks.to_owned()))?.round() as u64,
        variance: number(Field::Jitter)?.map_or(0.0, |it| it * it),
        loss: number(Field::Loss)?.unwrap_or(0.0),
        bytes_per_second: number(Field::Bandwidth)?.map(|it| it as u64),
    })
}

/// Whether an edge says that it has one direction.
fn is_directed(edge: &mut Element) -> Result<Option<bool>, Wrong> {
    match edge.take(Field::Directed).map(|it| it.1.to_lowercase()).as_deref() {
        None => Ok(None),
        Some("true" | "yes" | "1") => Ok(Some(true)),
        Some("false" | "no" | "0") => Ok(Some(false)),
        Some(other) => {
            Err((edge.line, format!("`directed` is `{other}`, but must be true or false")))
        }
    }
}

pub(super) fn topology(
    mut graph: Graph,
    input: &Input<'_>,
    options: &Options,
) -> Result<Topology, Wrong> {
    let (mut places, mut by_id) = (Vec::new(), BTreeMap::new());
    for node in &graph.nodes {
        let id = node.get("id").ok_or((node.line, "a node has no id".to_owned()))?;
        if by_id.insert(id, places.len()).is_some() {
            return Err((node.line, format!("two nodes have the id `{id}`")));
        }
        places.push(node.get("label").unwrap_or(id).to_owned());
    }
    let mut edges = Vec::new();
    for edge in &mut graph.edges {
        let [Some(from), Some(to)] =
            [Field::From, Field::To].map(|end| by_id.get(&*edge.take(end)?.1).copied())
        else {
            return Err((edge.line, "the source or the target of an edge is no node".into()));
        };
        if from == to {
            input.note(edge.line, "a link from a place to itself is left out");
            edge.fields.clear();
            continue;
        }
        let link = link(edge, [&graph.nodes[from], &graph.nodes[to]], input, options)?;
        edges.push(([from, to], link, is_directed(edge)?));
    }
    if edges.is_empty() {
        return Err((1, "there is no link".into()));
    }
    let written: BTreeSet<[usize; 2]> = edges.iter().map(|edge| edge.0).collect();
    let mut topology =
        Topology { links: vec![Vec::new(); places.len()], places, is_directed: false };
    for ([from, to], link, own) in edges {
        let usual = graph.is_directed || graph.is_table && written.contains(&[to, from]);
        let is_directed = options.directed.or(own).unwrap_or(usual);
        topology.is_directed |= is_directed;
        topology.links[from].push((to, link));
        topology.links[to].extend((!is_directed).then_some((from, link)));
    }
    let is_used = |name: &&str| {
        ["id", "label", "latitude", "longitude"].iter().any(|it| it.eq_ignore_ascii_case(name))
    };
    let fields =
        graph.nodes.iter().chain(&graph.edges).flat_map(|it| &it.fields).map(|it| it.0.as_str());
    input.unused("fields", fields.filter(|name| !is_used(name)).collect::<BTreeSet<_>>());
    // Maps have islands; in a table an island is rather a typing error.
    if !graph.is_table && !topology.is_directed && !topology.connects(options.nodes) {
        let apart = listed(topology.keep_largest_part());
        input.note(0, &format!("places without a path to the largest part are left out: {apart}"));
    }
    Ok(topology)
}

impl Topology {
    fn reached(&self, from: usize) -> Vec<usize> {
        self.paths(from)
            .iter()
            .enumerate()
            .filter_map(|(place, path)| path.and(Some(place)))
            .collect()
    }

    /// Whether there are paths between the first places, or between all.
    fn connects(&self, count: Option<usize>) -> bool {
        self.paths(0).iter().take(count.unwrap_or(usize::MAX)).all(Option::is_some)
    }

    /// Returns the names of the other places.
    fn keep_largest_part(&mut self) -> Vec<String> {
        let (mut open, mut largest) = ((0..self.len()).collect::<BTreeSet<_>>(), Vec::new());
        while let Some(part) = open.first().map(|first| self.reached(*first)) {
            part.iter().for_each(|place| _ = open.remove(place));
            largest = std::cmp::max_by_key(part, largest, Vec::len);
        }
        let kept = |place: usize| largest.binary_search(&place).ok();
        let apart = (0..self.len())
            .filter(|it| kept(*it).is_none())
            .map(|it| self.places[it].clone())
            .collect();
        let links = |from: &usize| {
            self.links[*from].iter().filter_map(|(to, link)| Some((kept(*to)?, *link))).collect()
        };
        self.links = largest.iter().map(links).collect();
        self.places = largest.iter().map(|place| self.places[*place].clone()).collect();
        apart
    }
}
