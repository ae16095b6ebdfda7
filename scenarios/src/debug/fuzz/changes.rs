//! What has changed in a scenario since one of its cases was kept. The last line of the case records its settings.

use serde_json::{Map, Value as Json, json};
use sim_core::digest::Digest;
use sim_core::settings::{Origin, Value};

use crate::debug::shrink::of_system;
use crate::load::data::DRAWN;
use crate::load::point::{Edit, Point, at, settings};

const RECORD: &str = "# Settings of the scenario: ";

/// A longer value is recorded by its digest.
const LONGEST: usize = 40;

/// What says where a program is, and which version.
const OF_CODE: [&str; 2] = ["protocol.files", "protocol.folder"];

/// The settings that a scenario has written, but for the pace of its load, which a case has replaced.
pub(crate) fn written(point: &Point) -> Map<String, Json> {
    let (document, resolved) = (point.document(), point.resolved());
    let mut paths = of_system(point, true);
    paths.extend(
        document.get("patience").filter(|it| it.origin != Origin(0)).map(|_| "patience".to_owned()),
    );
    for section in ["workload", "network", "disk", "clock", "cost"] {
        let Some(Value::Table(fields)) = document.get(section).map(|it| &it.value) else {
            continue;
        };
        for (key, field) in fields {
            if field.settings.origin != Origin(0) && !DRAWN.contains(&key.as_str()) {
                paths.push(format!("{section}.{key}"));
            }
        }
    }
    let mut all = Map::new();
    for path in paths.into_iter().filter(|path| !OF_CODE.contains(&path.as_str())) {
        let Some(value) = at(&resolved, &path) else { continue };
        let text = value.to_string();
        let is_plain = text.len() <= LONGEST && !text.contains(char::is_control);
        all.insert(
            path,
            if is_plain { value.clone() } else { json!(format!("{:016x}", Digest::of(&text))) },
        );
    }
    all
}

/// The last line of a case that was found around this point.
pub(crate) fn record(point: &Point) -> String {
    format!("\n{RECORD}{}\n", Json::Object(written(point)))
}

/// The edits that give a kept case the settings which the scenario has changed, added or removed since. A file without
/// a record gets all those of the protocol.
pub(super) fn since(text: &str, kept: &Point, current: &Point) -> Vec<Edit> {
    let line = text.lines().find_map(|line| line.strip_prefix(RECORD));
    let mut paths = match line.and_then(|line| serde_json::from_str::<Map<String, Json>>(line).ok())
    {
        Some(then) => {
            let now = written(current);
            then.keys()
                .chain(now.keys())
                .filter(|path| then.get(*path) != now.get(*path))
                .cloned()
                .collect()
        }
        None => of_system(current, false),
    };
    let (kept, current) = (kept.resolved(), current.resolved());
    paths.retain(|path| at(&kept, path) != at(&current, path) && !OF_CODE.contains(&path.as_str()));
    paths.sort();
    paths.dedup();
    paths.iter().map(|path| (path.clone(), at(&current, path).map(settings))).collect()
}
