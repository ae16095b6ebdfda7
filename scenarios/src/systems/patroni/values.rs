//! Values as Patroni and PostgreSQL read them (`parse_bool` and `parse_int` in patroni/utils.py).

type Parsed = Result<String, &'static str>;

pub(super) fn is_on(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "on" | "true" | "yes" | "1" => Some(true),
        "off" | "false" | "no" | "0" | "" => Some(false),
        _ => None,
    }
}

pub(super) fn switch(text: &str) -> Parsed {
    is_on(text).map(|it| it.to_string()).ok_or("true or false")
}

pub(super) fn mode(text: &str) -> Parsed {
    if text.eq_ignore_ascii_case("quorum") {
        Ok("quorum".to_owned())
    } else {
        switch(text).or(Err("true, false or quorum"))
    }
}

pub(super) fn number(text: &str) -> Parsed {
    let number = text.replace('_', "").parse::<f64>().ok().filter(|it| it.is_finite());
    number.map(|it| (it as u64).to_string()).ok_or("a number without a unit")
}

/// YAML turns an unquoted `on` into `true`, which `patronictl show-config` then prints.
pub(super) fn commit(text: &str) -> Parsed {
    match (text.to_lowercase().as_str(), is_on(text)) {
        (_, Some(is_on)) => Ok(if is_on || text.is_empty() { "on" } else { "off" }.to_owned()),
        (word @ ("local" | "remote_write" | "remote_apply"), _) => Ok(word.to_owned()),
        _ => Err("on, off, local, remote_write or remote_apply"),
    }
}

/// A time of PostgreSQL, in milliseconds.
pub(super) fn millis(text: &str) -> Parsed {
    const UNITS: [(&str, f64); 7] =
        [("us", 1e-3), ("", 1.0), ("ms", 1.0), ("s", 1e3), ("min", 6e4), ("h", 36e5), ("d", 864e5)];
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    match (number.trim().parse::<f64>(), UNITS.iter().find(|(name, _)| *name == unit)) {
        (Ok(number), Some((_, factor))) => Ok(((number * factor).round() as u64).to_string()),
        _ => Err("milliseconds, or a time in us, ms, s, min, h or d"),
    }
}
