//! A string that has the format, the pattern and the length that a schema asks for.

use regex_syntax::ParserBuilder;
use regex_syntax::hir::{Class, Hir, HirKind};
use serde_json::Value as Json;

/// No example has more bytes.
const LONGEST: usize = 10_000;

const FORMATS: [(&str, &str); 10] = [
    ("date-time", "2030-01-02T03:04:05Z"),
    ("date", "2030-01-02"),
    ("time", "03:04:05Z"),
    ("duration", "P1D"),
    ("email", "someone@example.com"),
    ("hostname", "example.com"),
    ("uri", "https://example.com/"),
    ("ipv4", "192.0.2.1"),
    ("ipv6", "2001:db8::1"),
    ("uuid", "00000000-0000-4000-8000-000000000001"),
];

/// The error is the keyword that it cannot meet.
pub(super) fn of(schema: &Json) -> Result<String, &'static str> {
    let length = |key: &str| schema[key].as_u64().map(|it| it.min(LONGEST as u64 + 1) as usize);
    let (least, most) = (length("minLength").unwrap_or(0), length("maxLength").unwrap_or(LONGEST));
    let pattern = schema["pattern"].as_str();
    let regex = pattern.map(regex_lite::Regex::new).transpose().map_err(|_| "pattern")?;
    let fits = |text: &str| {
        (least..=most).contains(&text.chars().count())
            && regex.as_ref().is_none_or(|it| it.is_match(text))
    };

    if let Some(format) = schema["format"].as_str() {
        let known = FORMATS.iter().find(|(name, text)| *name == format && fits(text));
        return known.map(|(_, text)| (*text).to_owned()).ok_or("format");
    }
    let usual = String::from_iter("example".chars().cycle().take(least.max(7).min(most)));
    if fits(&usual) {
        return Ok(usual);
    }

    let mut parser = ParserBuilder::new().unicode(false).utf8(false).build();
    let parsed = parser.parse(pattern.ok_or("minLength")?).map_err(|_| "pattern")?;
    for mut extra in [least, 1, 0].into_iter().chain(2..least.min(100)) {
        let mut bytes = Vec::new();
        write(&parsed, &mut extra, &mut bytes);
        if let Some(text) = String::from_utf8(bytes).ok().filter(|it| fits(it)) {
            return Ok(text);
        }
    }
    Err("pattern")
}

/// Adds a match of a pattern, in which parts are repeated up to `extra` times more than they must be.
fn write(pattern: &Hir, extra: &mut usize, bytes: &mut Vec<u8>) {
    match pattern.kind() {
        HirKind::Empty | HirKind::Look(_) => {}
        HirKind::Literal(literal) => bytes.extend_from_slice(&literal.0),
        HirKind::Class(Class::Bytes(class)) => {
            let mut plain = (b'a'..=b'z').chain(b'1'..=b'~').chain(b' '..=b'0').chain(0..b' ');
            bytes.extend(
                plain.find(|byte| class.iter().any(|it| (it.start()..=it.end()).contains(byte))),
            );
        }
        HirKind::Class(Class::Unicode(class)) => {
            bytes.extend(String::from_iter(class.iter().next().map(|it| it.start())).bytes());
        }
        HirKind::Capture(group) => write(&group.sub, extra, bytes),
        HirKind::Alternation(choices) => write(&choices[0], extra, bytes),
        HirKind::Concat(parts) => parts.iter().for_each(|part| write(part, extra, bytes)),
        HirKind::Repetition(repeated) => {
            let more =
                (*extra).min(repeated.max.map_or(LONGEST, |most| (most - repeated.min) as usize));
            *extra -= more;
            for _ in 0..repeated.min as usize + more {
                let before = bytes.len();
                write(&repeated.sub, extra, bytes);
                if bytes.len() == before || bytes.len() > LONGEST {
                    break;
                }
            }
        }
    }
}
