//! The opinions of a vote that are the same in every run.

use serde_json::{Value as Json, json};
use sim_core::id::NodeId;

use crate::base::values::text;
use crate::load::point::Point;

/// What each agent says: the answer that it always gives, or else its opinion.
pub(crate) fn stated(point: &Point) -> Option<Vec<String>> {
    let load = point.resolved()["workload"].take();
    let is_unset = |key: &&str| [Json::Null, json!(false), json!([])].contains(&load[*key]);
    if !["truth", "impartial", "worth", "answers", "ballots"].iter().all(is_unset) {
        return None;
    }
    let mut stated = Vec::new();
    for (node, opinion) in
        (0..point.simulation.setup().nodes).zip(load["opinions"].as_array()?.iter().cycle())
    {
        stated.push(text(load["always"].get(NodeId(node).to_string()).unwrap_or(opinion)));
    }
    Some(stated)
}

/// Whether a key or the file of a team gives the opinions.
#[cfg(feature = "command-line")]
pub(crate) fn are_written(point: &Point) -> bool {
    stated(point).is_some() && point.derived.assumed.iter().all(|it| it.path != "workload.opinions")
}

/// The agent whose veto is against the option of the majority, and that option. Under faults it may never be cast.
pub(crate) fn veto(point: &Point) -> Option<(String, String)> {
    let (resolved, stated) = (point.resolved(), stated(point)?);
    let voters = &resolved["protocol"]["voters"];
    let is_heeded = resolved["protocol"]["rule"].as_str()?.contains("veto(");
    let weight = |node: usize| voters["weights"][node].as_u64().unwrap_or(1);
    let whole: u64 = (0..stated.len()).map(weight).sum();
    let has_majority = |option: &String| {
        let supporters = (0..stated.len()).filter(|node| stated[*node] == *option);
        2 * supporters.map(weight).sum::<u64>() > whole
    };
    let option = resolved["workload"]["options"].as_array()?.iter().map(text).find(has_majority)?;
    // The default is the status quo, which no veto changes.
    if !is_heeded
        || resolved["workload"]["default"] == option
        || !point.simulation.setup().faults.is_empty()
    {
        return None;
    }
    let mut holders = voters["veto"].as_array()?.iter().filter_map(Json::as_u64);
    let holder = holders.find(|node| stated.get(*node as usize) != Some(&option))?;
    Some((point.names().of_node(NodeId(holder as u32)), option))
}

/// An agent whose veto is against an option, so that it cannot have been counted if the option was decided.
pub(crate) fn veto_against(point: &Point, option: &str) -> Option<String> {
    let (resolved, stated) = (point.resolved(), stated(point)?);
    if !resolved["protocol"]["rule"].as_str()?.contains("veto(")
        || resolved["workload"]["default"] == option
    {
        return None;
    }
    let mut holders =
        resolved["protocol"]["voters"]["veto"].as_array()?.iter().filter_map(Json::as_u64);
    // An opinion that is no single option, such as a ranking, may support several.
    let options = resolved["workload"]["options"].as_array()?;
    let is_against = |own: &String| own != option && options.iter().any(|it| text(it) == *own);
    let holder = holders.find(|node| stated.get(*node as usize).is_some_and(is_against))?;
    Some(point.names().of_node(NodeId(holder as u32)))
}

/// The places of the options that a veto is against.
pub(crate) fn vetoed_options(point: &Point) -> Vec<usize> {
    let options = point.resolved()["workload"]["options"].take();
    let mut vetoed = Vec::new();
    for (place, option) in options.as_array().into_iter().flatten().enumerate() {
        if veto_against(point, &text(option)).is_some() {
            vetoed.push(place);
        }
    }
    vetoed
}

/// The only holder of a veto, if no deadline lets a vote end without its ballot.
pub(crate) fn awaited_veto(point: &Point) -> Option<String> {
    let protocol = point.resolved()["protocol"].take();
    let is_awaited = protocol["rule"].as_str()?.contains("veto(") && protocol["deadline"].is_null();
    match &protocol["voters"]["veto"].as_array()?[..] {
        [holder] if is_awaited => Some(point.names().of_node(NodeId(holder.as_u64()? as u32))),
        _ => None,
    }
}

/// Each option that agents say, with their number; the most frequent first.
pub(crate) fn tally(point: &Point) -> Option<Vec<(String, usize)>> {
    let mut stated = stated(point).filter(|all| !all.is_empty())?;
    stated.sort();
    let mut tally: Vec<(String, usize)> =
        stated.chunk_by(String::eq).map(|same| (same[0].clone(), same.len())).collect();
    tally.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    Some(tally)
}
