//! Rewrites a scenario file in the short form, with its comments.

use toml_edit::{Array, ArrayOfTables, DocumentMut, Item, Key, Table, TableLike, Value, value};

use crate::base::setting_names::short_setting;
use crate::load::phrase::{is_free, short_name};

/// The keys at the top of a file that come first, in this order.
const FIRST: [&str; 9] =
    ["name", "title", "answer", "known", "extends", "protocol", "nodes", "regions", "duration"];

/// The text in the short form, with `defaults` if that is given; `None` if it is no TOML.
pub(crate) fn shortened(text: &str) -> Option<String> {
    let mut document: DocumentMut = text.parse().ok()?;
    let root = document.as_table_mut();
    let opening = opening(root);
    rename(root, "horizon", "duration");
    rename(root, "patience", "liveness_timeout");
    protocol(root);
    if root.get("network").and_then(|it| it.get("regions")).is_some_and(Item::is_array) {
        lift(root, "network", "regions");
    }
    matrix(root);
    lift(root, "sweep", "seeds");
    let faults = root.get_mut("fault").and_then(Item::as_array_of_tables_mut);
    // An axis or a condition may name the key.
    for fault in faults
        .into_iter()
        .flat_map(ArrayOfTables::iter_mut)
        .filter(|_| !text.contains("].restart_after"))
    {
        rename(fault, "restart_after", "for");
    }
    expectations(root);
    let rank = |key: &Key| FIRST.iter().position(|it| *it == key.get()).unwrap_or(FIRST.len());
    root.sort_values_by(|one, _, other, _| rank(one).cmp(&rank(other)));
    let place = root.iter().filter(|(key, _)| FIRST[..2].contains(key)).count();
    let next = root.iter_mut().filter(|(_, item)| item.is_value()).nth(place);
    let unplaced = match next {
        Some((mut key, _)) => {
            let own = comments(key.leaf_decor());
            key.leaf_decor_mut().set_prefix(opening[1].clone() + &own);
            ""
        }
        None => &opening[1],
    };
    let mut short = format!("{}{unplaced}{}", opening[0], document.to_string().trim_start());
    // No comment is lost with the line that it stood at.
    for comment in text.lines().filter_map(|line| Some(line[line.find('#')?..].trim_end())) {
        if !short.contains(comment) {
            short += &format!("{comment}\n");
        }
    }
    Some(short)
}

/// Takes out the comments about the whole file: those before its first key, and those after its title.
fn opening(root: &mut Table) -> [String; 2] {
    let mut found = [String::new(), String::new()];
    for (place, (mut key, _)) in root.iter_mut().filter(|(_, item)| item.is_value()).enumerate() {
        found[place.min(1)] += &comments(key.leaf_decor());
        key.leaf_decor_mut().set_prefix("");
        if !FIRST[..2].contains(&key.get()) {
            break;
        }
    }
    found
}

/// The lines of comments before a key or a heading.
fn comments(decor: &toml_edit::Decor) -> String {
    let text = decor.prefix().and_then(|it| it.as_str()).unwrap_or_default();
    text.lines()
        .filter(|line| line.contains('#'))
        .map(|line| format!("{}\n", line.trim()))
        .collect()
}

/// The comment behind a value, with the gap before it.
fn remark(item: &Item) -> &str {
    let text = item.as_value().and_then(|it| it.decor().suffix()?.as_str());
    text.filter(|text| text.contains('#')).unwrap_or_default()
}

/// Writes a line below these comments.
fn put(table: &mut Table, name: &str, mut item: Item, comments: &str) {
    let remark = remark(&item).to_owned();
    if let Some(value) = item.as_value_mut() {
        *value.decor_mut() = toml_edit::Decor::new(" ", remark);
    }
    table.insert_formatted(
        &Key::new(name).with_leaf_decor(toml_edit::Decor::new(comments, " ")),
        item,
    );
}

/// Takes a line out, with the comments above it.
fn take(table: &mut dyn TableLike, name: &str) -> Option<(Item, String)> {
    let above = comments(table.key(name)?.leaf_decor());
    Some((table.remove(name)?, above))
}

fn rename(table: &mut Table, old: &str, new: &str) {
    if let Some((item, above)) = take(table, old) {
        put(table, new, item, &above);
    }
}

/// Removes a section that has become empty, and returns the comments above it.
fn drop_empty(root: &mut Table, section: &str) -> String {
    if !root.get(section).and_then(Item::as_table_like).is_some_and(|it| it.is_empty()) {
        return String::new();
    }
    let (item, above) = take(root, section).unwrap_or_default();
    item.as_table().map_or(above, |table| comments(table.decor()))
}

/// Moves a key of a section to the top.
fn lift(root: &mut Table, section: &str, name: &str) {
    let table = root.get_mut(section).and_then(Item::as_table_like_mut);
    if let Some((item, above)) = table.and_then(|table| take(table, name)) {
        let above = drop_empty(root, section) + &above;
        put(root, name, item, &above);
        root.get_mut(section)
            .and_then(Item::as_inline_table_mut)
            .into_iter()
            .for_each(|it| it.fmt());
    }
}

fn protocol(root: &mut Table) {
    if let Some(several) = root.get_mut("protocol").and_then(Item::as_array_of_tables_mut) {
        let nodes = |table: &Table| table.get("nodes").and_then(Item::as_integer);
        let all: Vec<i64> = several.iter().map(nodes).collect::<Option<_>>().unwrap_or_default();
        let usual =
            all.iter().copied().max_by_key(|one| all.iter().filter(|it| *it == one).count());
        for table in several.iter_mut().filter(|it| usual.is_some() && nodes(it) == usual) {
            if remark(&table["nodes"]).is_empty() {
                table.remove("nodes");
            }
        }
        let bare = |table: &Table| {
            let is_bare = table.len() == 1
                && !table.to_string().contains('#')
                && comments(table.decor()).is_empty();
            table.get("kind")?.as_str().filter(|_| is_bare).map(str::to_owned)
        };
        if let Some(names) = several.iter().map(bare).collect::<Option<Array>>() {
            root.remove("protocol");
            put(root, "protocol", value(names), "");
        }
        return usual.into_iter().for_each(|nodes| put(root, "nodes", value(nodes), ""));
    }
    lift(root, "protocol", "nodes");
    if root.get("protocol").and_then(Item::as_table_like).is_some_and(|it| it.len() == 1) {
        lift(root, "protocol", "kind");
        rename(root, "kind", "protocol");
    }
}

fn matrix(root: &mut Table) {
    let position = root.get("sweep").and_then(Item::as_table).and_then(Table::position);
    let Some(sweep) = root.get_mut("sweep").and_then(Item::as_table_like_mut) else { return };
    let Some(over) = sweep.get_mut("over").and_then(Item::as_table_like_mut) else { return };
    if over.is_empty() || over.iter().any(|(_, axis)| axis.is_table_like() || !axis.is_value()) {
        return;
    }
    // Axes under `over` turn in the order of their paths, and those of a matrix as they are written.
    let mut paths: Vec<String> = over.iter().map(|(path, _)| path.to_owned()).collect();
    paths.sort();
    let mut matrix = Table::new();
    matrix.set_position(position);
    for path in paths {
        let (values, above) = take(over, &path).unwrap_or_default();
        put(&mut matrix, short_setting(&path), values, &above);
    }
    sweep.remove("over");
    if sweep.get("exclude").is_some_and(Item::is_array) {
        let (excluded, above) = take(sweep, "exclude").unwrap_or_default();
        put(&mut matrix, "exclude", excluded, &above);
    }
    if let Some(sweep) = root.get_mut("sweep").and_then(Item::as_table_mut) {
        *matrix.decor_mut() = std::mem::take(sweep.decor_mut());
    }
    drop_empty(root, "sweep");
    root.insert("matrix", Item::Table(matrix));
}

/// An expectation as one line, if it has such a form.
fn line_of(table: &Table) -> Option<(String, String)> {
    let text = |key: &str| match table.get(key)?.as_value()? {
        Value::String(text) => Some(text.value().clone()),
        other => Some(other.clone().decorated("", "").to_string().replace('_', "")),
    };
    let limited = |subject: &str| {
        let end =
            |closed, open| text(closed).map(|it| ("=", it)).or_else(|| Some(("", text(open)?)));
        Some(match (end("min", "above"), end("max", "below")) {
            (Some((from, min)), Some((to, max))) => format!("{min} <{from} {subject} <{to} {max}"),
            (Some(("", min)), None)
                if subject == "seen" && min == "0%" && table.contains_key("verdict") =>
            {
                "seen".to_owned()
            }
            (Some((from, min)), None) => format!("{subject} >{from} {min}"),
            (None, Some(("=", max))) if subject == "seen" && max == "0%" => "never".to_owned(),
            (None, Some((to, max))) => format!("{subject} <{to} {max}"),
            (None, None) => return None,
        })
    };
    let holds = text("holds").is_none_or(|it| it == "true");
    if let Some(verdict) = text("verdict") {
        let share = if text("share").as_deref() == Some("0%") { "never" } else { "always" };
        return holds.then(|| (verdict, limited("seen").unwrap_or(share.to_owned())));
    }
    let line = if let Some(metric) = text("metric").filter(|_| !table.contains_key("margin")) {
        (short_name(&metric).to_owned(), limited(&text("stat")?)?)
    } else if let Some(mark) = text("mark") {
        (mark, limited("seen").unwrap_or("seen".to_owned()))
    } else if let Some(fault) = text("fault") {
        (fault, "has an effect".to_owned())
    } else {
        (
            text("property").or_else(|| text("invariant"))?,
            if holds { "holds" } else { "breaks" }.to_owned(),
        )
    };
    is_free(&line.0).then_some(line)
}

/// Writes expectations as lines, those of the same points in one table.
fn expectations(root: &mut Table) {
    let Some(long) = root.get("expect").and_then(Item::as_array_of_tables).cloned() else { return };
    // That all runs pass is the default, unless another expectation waives a part of it.
    let waives =
        |it: &&Table| ["verdict", "holds", "promises"].iter().any(|key| it.contains_key(key));
    let is_implied = long.iter().filter(waives).count() == 1 && !root.contains_key("extends");
    let position = long.get(0).and_then(Table::position);
    let mut groups: Vec<(Option<String>, Table)> = Vec::new();
    for table in &long {
        let Some((name, mut phrase)) = line_of(table) else {
            groups.push((None, table.clone()));
            continue;
        };
        let mut above = comments(table.decor());
        for (key, item) in table.iter().filter(|(key, _)| *key != "where") {
            above += &table.key(key).map(|it| comments(it.leaf_decor())).unwrap_or_default();
            above.extend(remark(item).lines().map(|it| format!("{}\n", it.trim())));
        }
        if is_implied && table.len() == 1 && name == "pass" && above.is_empty() {
            continue;
        }
        let condition = Some(table.get("where").map(Item::to_string).unwrap_or_default());
        let is_last = |group: &Table| group.iter().last().is_some_and(|(key, _)| key == name);
        let fits = |(known, group): &(Option<String>, Table)| {
            *known == condition && (!group.contains_key(&name) || is_last(group))
        };
        if !groups.last().is_some_and(fits) {
            let mut group = Table::new();
            group.extend(table.get("where").map(|it| ("where", it.clone())));
            groups.push((condition, group));
        }
        let Some((_, group)) = groups.last_mut() else { continue };
        if let Some((earlier, comments)) = take(group, &name) {
            phrase = format!("{}, {phrase}", earlier.as_str().unwrap_or_default());
            above = comments + &above;
        }
        put(group, &name, value(phrase), &above);
    }
    groups.iter_mut().for_each(|(_, table)| table.set_position(position));
    match groups.len() {
        0 => root.remove("expect"),
        1 => root.insert("expect", Item::Table(groups.remove(0).1)),
        _ => {
            root.insert("expect", Item::ArrayOfTables(groups.into_iter().map(|it| it.1).collect()))
        }
    };
}
