//! Cast-vote records in the JSON of NIST's common data format (SP 1500-103).

use std::collections::BTreeMap;

use serde_json::Value as Json;

use super::marks::{self, Marked};
use super::{Election, Options};
use crate::formats::input::{Format, Input};
use crate::formats::sheet::Wrong;

pub(super) const FORMAT: Format<Election, Options> = Format {
    name: "cast-vote records in NIST's JSON",
    recognises: |it| it.first().starts_with('{') && it.text.contains("CastVoteRecordReport"),
    read,
};

fn each<'a>(of: &'a Json, key: &str) -> std::slice::Iter<'a, Json> {
    of[key].as_array().map_or([].iter(), |items| items.iter())
}

fn name(of: &Json) -> &str {
    ["Name", "Selection", "@id"].iter().find_map(|key| of[*key].as_str()).unwrap_or_default()
}

fn read(input: &Input<'_>, options: &Options) -> Result<Election, Wrong> {
    let report: Json =
        serde_json::from_str(input.text).map_err(|error| (error.line(), error.to_string()))?;
    let all =
        |key: &'static str| each(&report, "Election").flat_map(move |election| each(election, key));
    let (contests, names): (Vec<&Json>, Vec<&str>) =
        all("Contest").map(|it| (it, name(it))).unzip();
    let contest = contests[marks::contest(&names, input, options)?];
    let named = each(contest, "ContestSelection").map(|selection| {
        let candidate = all("Candidate").find(|it| it["@id"] == selection["CandidateIds"][0]);
        (selection["@id"].as_str(), name(candidate.unwrap_or(selection)))
    });
    let (named, mut ballots): (BTreeMap<_, _>, _) = (named.collect(), Vec::new());
    for (number, record) in (1..).zip(each(&report, "CVR")) {
        let wrong = |what: &str| (0, format!("record {number} {what}"));
        let current =
            each(record, "CVRSnapshot").find(|it| it["@id"] == record["CurrentSnapshotId"]);
        let current = current.ok_or_else(|| wrong("has no current snapshot"))?;
        let Some(voted) = each(current, "CVRContest").find(|it| it["ContestId"] == contest["@id"])
        else {
            input.note(0, "a ballot without this contest is left out");
            continue;
        };
        let mut marks = Vec::new();
        for selection in each(voted, "CVRContestSelection") {
            for mark in
                each(selection, "SelectionPosition").filter(|it| it["HasIndication"] != "no")
            {
                let name = named.get(&selection["ContestSelectionId"].as_str());
                let name =
                    name.ok_or_else(|| wrong("marks a selection that the contest does not have"))?;
                let rank = mark["Rank"].as_u64().or(selection["Rank"].as_u64()).unwrap_or(1);
                marks.push((rank as usize, *name));
            }
        }
        ballots.push(Marked { line: 0, count: 1, marks });
    }
    marks::election(ballots, input, options)
}
