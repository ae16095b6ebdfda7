//! Topologies: the links of a physical network, and what the quickest path between two places is like.

mod graph;
mod gml;
mod graphml;
mod table;
mod links;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;
use sim_core::time::Duration;

pub(crate) use self::graph::Field;
use crate::formats::input::Input;
use crate::formats::sheet::Wrong;

/// Links between places, in CSV, GraphML or GML; the first places are the nodes.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Options {
    /// Delay of the links that have none, and whose ends have no coordinates.
    pub(crate) delay: Option<Duration>,
    /// Whether each link has one direction; default: as the file says.
    pub(crate) directed: Option<bool>,
    /// How many of the first places are nodes; default: all.
    #[serde(skip)]
    pub(crate) nodes: Option<usize>,
}

/// One direction of a link, or of several in a row.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Path {
    /// The mean, in nanoseconds.
    pub(crate) delay: u64,
    /// The square of the jitter.
    pub(crate) variance: f64,
    pub(crate) loss: f64,
    pub(crate) bytes_per_second: Option<u64>,
}

impl Path {
    fn then(self, next: Self) -> Self {
        Self {
            delay: self.delay.saturating_add(next.delay),
            variance: self.variance + next.variance,
            loss: self.loss + next.loss * (1.0 - self.loss),
            bytes_per_second: self.bytes_per_second.into_iter().chain(next.bytes_per_second).min(),
        }
    }
}

/// The quickest path between two nodes.
#[derive(Clone, Copy, Debug, PartialEq)]
#[cfg(test)]
pub(crate) struct Route {
    /// The delay of all its links, in nanoseconds.
    pub delay: f64,
    /// The bandwidth of its narrowest link.
    pub bytes_per_second: Option<u64>,
}

/// Places and the links between them. The first places are the nodes of the cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Topology {
    places: Vec<String>,
    /// The links from each place, with where they lead.
    links: Vec<Vec<(usize, Path)>>,
    /// Whether some link has one direction.
    pub(crate) is_directed: bool,
}

/// Reads a topology. The format follows from the text.
///
/// # Errors
/// The first place that is none of the format.
#[cfg(test)]
pub(crate) fn parse(text: &str) -> Result<Topology, Wrong> {
    read(&Input::new(text), &Options { nodes: Some(0), ..Options::default() })
}

pub(crate) fn read(input: &Input<'_>, options: &Options) -> Result<Topology, Wrong> {
    let graph = input.read("topology", &[graphml::FORMAT, gml::FORMAT, table::FORMAT], &())?;
    links::topology(graph, input, options)
}

impl Topology {
    /// The number of places.
    pub(crate) fn len(&self) -> usize {
        self.places.len()
    }

    /// The quickest paths from a place to all others; `None` where there is none.
    #[cfg(test)]
    pub(crate) fn routes(&self, from: usize) -> Vec<Option<Route>> {
        let route = |path: Path| Route {
            delay: path.delay as f64,
            bytes_per_second: path.bytes_per_second,
        };
        self.paths(from).into_iter().map(|path| path.map(route)).collect()
    }

    /// The same with their loss and jitter.
    pub(crate) fn paths(&self, from: usize) -> Vec<Option<Path>> {
        let mut found: Vec<Option<Path>> = vec![None; self.len()];
        found[from] = Some(Path::default());
        let mut open = BTreeMap::from([((0, from), Path::default())]);
        while let Some(((_, place), path)) = open.pop_first() {
            for (next, link) in &self.links[place] {
                if found[*next]
                    .is_none_or(|known| path.delay.saturating_add(link.delay) < known.delay)
                {
                    let longer = path.then(*link);
                    found[*next].replace(longer).and_then(|old| open.remove(&(old.delay, *next)));
                    open.insert((longer.delay, *next), longer);
                }
            }
        }
        found
    }

    /// The name of a place.
    pub(crate) fn name(&self, place: usize) -> &str {
        &self.places[place]
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_quickest_path_has_the_sum_of_the_delays_and_the_narrowest_bandwidth() {
        for text in [
            "from,to,delay_ms,bandwidth_mbps\na,b,5,100\nb,c,2.5,8\na,c,20,\n",
            "Our sites\n\nSource;Target;Latency (ms);Bandwidth (Mbps)\na;b;5;100\nb;c;2,5;8\na;c;20;\n",
            "from\tto\tdelay\tbandwidth\na\tb\t5ms\t100 Mbit/s\nb\tc\t2500us\t8Mbps\na\tc\t20 ms\n",
        ] {
            let topology = parse(text).expect("a topology");
            let route = topology.routes(0)[2].expect("a path");
            assert_eq!(route, Route { delay: 7.5e6, bytes_per_second: Some(1_000_000) }, "{text}");
        }
        let parts = parse("from,to,delay_ms\na,b,1\nc,d,1\n").expect("two parts");
        assert_eq!((parts.routes(0)[3], parts.len()), (None, 4));
        for (text, line) in [("a,b\n", 1), ("from,to,delay_ms\na,b,far\n", 2), ("<graphml>", 1)] {
            assert_eq!(parse(text).map_err(|error| error.0), Err(line), "{text}");
        }
    }

    #[test]
    fn delays_of_graphml_follow_from_the_places_on_the_globe() {
        let text = r#"<graphml xmlns="http://graphml.graphdrawing.org/xmlns">
            <key id="d0" for="node" attr.name="Latitude" attr.type="double"/>
            <key id="d1" for="node" attr.name="Longitude" attr.type="double"/>
            <key id="d2" for="edge" attr.name="LinkSpeedRaw" attr.type="double"/>
            <graph edgedefault="undirected">
              <node id="0"><data key="d0">52.52</data><data key="d1">13.405</data></node>
              <node id="1"><data key="d0">48.857</data><data key="d1">2.352</data></node>
              <edge source="0" target="1"><data key="d2">1000000000.0</data></edge>
            </graph></graphml>"#;
        // Berlin and Paris are 878 km apart.
        let route = parse(text).expect("a topology").routes(1)[0].expect("a path");
        assert!((4.3e6..4.5e6).contains(&route.delay), "{route:?}");
        assert_eq!(route.bytes_per_second, Some(125_000_000));
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn any_text_is_read_or_refused(text in "[a-c,;\t\"\n0-9.<>=é]{0,60}") {
            let _ = parse(&format!("from,to,delay_ms\n{text}"));
            let _ = parse(&text);
            let _ = parse(&format!("graph [ {}", text.replace('<', " node [").replace('>', "]").replace('=', "#")));
        }

        #[test]
        fn a_ring_of_one_direction_is_the_same_in_every_format(links in prop::collection::vec((1_u32..50, 0_u32..50), 3..7)) {
            let keys = ["delay", "jitter", "loss"].map(|it| format!("<key id='{it}' attr.name='{it}'/>")).concat();
            let mut table = "from,to,delay_ms,jitter_ms,loss %,directed\n".to_owned();
            let (mut gml, mut xml) = ("graph [ directed 1".to_owned(), format!("<graphml>{keys}<graph edgedefault='directed'>"));
            for (from, (ms, loss)) in links.iter().enumerate() {
                let (to, share) = ((from + 1) % links.len(), f64::from(*loss) / 100.0);
                table += &format!("{from},{to},{ms},1,{loss},yes\n");
                gml += &format!(" node [ id {from} ] edge [ source {from} target {to} latency \"{ms} ms\" ");
                gml += &format!("jitter_us 1000 packet_loss {share} ] # remark\n");
                xml += &format!("<node id='{from}'/><edge source='{from}' target='{to}'><data key='delay'>{ms}ms</data>");
                xml += &format!("<data key='jitter'>1ms</data><data key='loss'>{loss}%</data></edge>");
            }
            let ring = parse(&table);
            prop_assert_eq!(&parse(&(gml + "]")), &ring);
            prop_assert_eq!(&parse(&(xml + "</graph></graphml>")), &ring);
            let (back, rest) = (ring.expect("a ring").paths(1)[0].expect("a path"), &links[1..]);
            prop_assert_eq!(back.delay, rest.iter().map(|it| u64::from(it.0) * 1_000_000).sum::<u64>());
            prop_assert_eq!(back.variance, 1e12 * rest.len() as f64);
            let arrives: f64 = rest.iter().map(|it| 1.0 - f64::from(it.1) / 100.0).product();
            prop_assert!((back.loss + arrives - 1.0).abs() < 1e-9);
        }

        #[test]
        fn paths_are_the_same_in_both_directions(
            edges in prop::collection::vec((0_u8..6, 1_u8..6, 1_u32..50), 1..15),
        ) {
            let rows: String = edges.iter().map(|(a, b, ms)| format!("p{a},p{},{ms}\n", a + b)).collect();
            let topology = parse(&format!("from,to,delay_ms\n{rows}")).expect("a topology");
            for (one, other) in (0..topology.len()).flat_map(|one| (0..one).map(move |it| (one, it))) {
                let delay = |from: usize, to: usize| topology.routes(from)[to].map(|it| it.delay);
                prop_assert_eq!(delay(one, other), delay(other, one));
            }
        }
    }
}
