//! `network.topology`: the link between any two nodes.

use serde_json::{Value as Json, json};
use sim_core::settings::{Settings, Value};

use super::files::{Files, wrong};
use super::measured::median;
use super::{forget_nodes, protocols, set_nodes, settings_at};
use crate::base::diagnostic::{Diagnostic, clean};
use crate::base::document::{entry_mut, items_mut, splice, take};
use crate::base::numbers::{short, spoken};
use crate::formats::input::at;
use crate::formats::topology::{self, Options, Path, Topology};

/// The most nodes of a cluster on a topology: there is a link for every two of them.
const MOST_NODES: usize = 200;

/// The links of the scenario come after those of the topology, and so override them.
pub(super) fn read(root: &mut Settings, files: &mut Files<'_>) -> Result<(), Diagnostic> {
    let Some(network) = entry_mut(root, "network") else { return Ok(()) };
    let Some(field) = take(network, "topology") else { return Ok(()) };
    let origin = field.settings.origin;
    let mut own = entry_mut(network, "link").map_or_else(Vec::new, |it| items_mut(it).to_vec());
    // The links of a topology that this one replaces have all their keys at one place.
    let is_made =
        |link: &Settings| link.field("both").is_some_and(|it| it.key == it.settings.origin);
    own.iter().filter(|it| is_made(it)).take(1).for_each(|it| forget_nodes(root, it.origin));
    own.retain(|link| !is_made(link));
    let sizes: Option<Vec<usize>> =
        protocols(root).iter().map(|it| it.get("nodes")?.read().ok()).collect();
    // The links are made here, so the nodes must be known here.
    if protocols(root).is_empty()
        || root.at("sweep.over").is_some_and(|over| over.get("protocol.nodes").is_some())
    {
        return Err(wrong(
            "`topology` needs one number of `protocol.nodes` in the same file",
            origin,
        ));
    }
    let nodes = sizes.and_then(|it| it.into_iter().max());
    let (topology, found) = files.read("the topology", &field.settings, |input, options| {
        topology::read(input, &Options { nodes, ..options })
    })?;
    set_nodes(root, topology.len(), origin);
    let nodes =
        protocols(root).iter().filter_map(|it| it.get("nodes")?.read().ok()).max().unwrap_or(0);
    let most = topology.len().min(MOST_NODES);
    if nodes > most {
        let title = format!("the cluster has {nodes} nodes, but the topology room for {most}");
        return Err(wrong(title, origin).label(format!("write nodes = {most} or fewer")));
    }
    let (links, paths) = links(&topology, nodes).map_err(|title| wrong(clean(&title), origin))?;
    if !paths.is_empty() {
        files.sources.notes.push(at(&found.shown, (0, understood(&topology, nodes, &paths))));
    }
    let value =
        Value::List(links.iter().map(|link| settings_at(link, origin)).chain(own).collect());
    // A `link` that is no list stays, to be refused where it is read.
    if root.at("network.link").is_none_or(|it| matches!(it.value, Value::List(_))) {
        splice(root, "network.link", field.key, Settings { value, origin })
            .map_err(|it| wrong(it, origin))?;
    }
    Ok(())
}

/// The line that says what a topology was read as, from the paths between its nodes.
fn understood(topology: &Topology, nodes: usize, paths: &[Path]) -> String {
    let mut millis: Vec<f64> = paths.iter().map(|path| path.delay as f64 / 1e6).collect();
    millis.sort_by(f64::total_cmp);
    let worst = paths.iter().map(|path| path.loss).fold(0.0, f64::max);
    let loss = if worst > 0.0 {
        format!("loss up to {} %", short(worst * 100.0))
    } else {
        "no loss".into()
    };
    let bandwidth = match paths.iter().filter_map(|path| path.bytes_per_second).min() {
        Some(bytes) => format!("; lowest bandwidth {} Mbit/s", short(bytes as f64 * 8.0 / 1e6)),
        None => String::new(),
    };
    format!(
        "{nodes} of {} places are nodes; one-way delays between them: median {}, at most {}; {loss}{bandwidth}",
        topology.len(),
        spoken(median(&millis)),
        spoken(millis[millis.len() - 1]),
    )
}

/// The links between the nodes, and the path of each direction.
fn links(topology: &Topology, nodes: usize) -> Result<(Vec<Json>, Vec<Path>), String> {
    let paths: Vec<_> = (0..nodes).map(|from| topology.paths(from)).collect();
    let path = |from: usize, to: usize| {
        paths[from][to].ok_or_else(|| match (topology.name(from), topology.name(to)) {
            (from, to) if topology.is_directed => format!(
                "there is no path from {from} to {to}; topology = {{ file = \"…\", directed = false }} uses each link both ways"
            ),
            (from, to) => format!("there is no path between {from} and {to}"),
        })
    };
    let (mut links, mut used) = (Vec::new(), Vec::new());
    for (from, to) in (0..nodes).flat_map(|from| (from + 1..nodes).map(move |to| (from, to))) {
        let (there, back) = (path(from, to)?, path(to, from)?);
        let both = !topology.is_directed || there == back;
        links.push(link([from, to], both, there));
        links.extend((!both).then(|| link([to, from], both, back)));
        used.extend([there, back]);
    }
    Ok((links, used))
}

fn link([from, to]: [usize; 2], both: bool, path: Path) -> Json {
    let delay = format!("{}ns", path.delay);
    let mut link = json!({ "from": [format!("n{from}")], "to": [format!("n{to}")], "both": both, "latency": delay });
    if path.variance > 0.0 {
        link["latency"] = json!({ "dist": "normal", "mean": delay, "sd": format!("{:.0}ns", libm::sqrt(path.variance)) });
    }
    if path.loss > 0.0 {
        link["loss"] = json!(format!("{:.6}%", path.loss * 100.0));
    }
    if let Some(width) = path.bytes_per_second {
        // What is sent in a tenth of a second, and at least a packet.
        link["bandwidth"] = json!({ "bytes_per_second": width, "queue": (width / 10).max(1_500) });
    }
    link
}
