//! States of nodes as `Debug` writes them. They can have megabytes, so this is in a crate that is optimised.

/// The characters of a value that are shown around its first difference.
const AROUND: usize = 90;

/// The fields of a value as `Debug` writes it, with their values; one without a name if it has no
/// fields.
pub fn fields(state: &str) -> Vec<(&str, &str)> {
    let inner = state.find(['{', '(']).and_then(|open| {
        let rest = &state[open + 1..];
        rest.strip_suffix('}').or_else(|| rest.strip_suffix(')'))
    });
    let Some(inner) = inner else { return vec![("", state)] };
    let (mut depth, mut quoted, mut escaped, mut start) = (0_u32, false, false, 0);
    let mut fields = Vec::new();
    for (at, byte) in inner.bytes().enumerate() {
        match char::from(byte) {
            _ if escaped => escaped = false,
            '\\' if quoted => escaped = true,
            '"' => quoted = !quoted,
            _ if quoted => {}
            '{' | '(' | '[' => depth += 1,
            '}' | ')' | ']' => depth = depth.saturating_sub(1),
            ',' if depth == 0 => {
                fields.push(&inner[start..at]);
                start = at + 1;
            }
            _ => {}
        }
    }
    fields.push(&inner[start..]);
    let is_name = |text: &str| text.chars().all(|c| c.is_alphanumeric() || c == '_');
    let named = |field: &'_ str| field.find(": ").filter(|end| is_name(&field[..*end]));
    let fields = fields.into_iter().map(str::trim).filter(|field| !field.is_empty());
    fields
        .map(|field| named(field).map_or(("", field), |end| (&field[..end], &field[end + 2..])))
        .collect()
}

/// Two values around their first difference.
pub fn differing(before: &str, after: &str) -> (String, String) {
    const BLOCK: usize = 256;
    let blocks = before
        .as_bytes()
        .as_chunks::<BLOCK>()
        .0
        .iter()
        .zip(after.as_bytes().as_chunks::<BLOCK>().0);
    let skipped = before.floor_char_boundary(
        BLOCK * blocks.take_while(|(one, other)| one == other).count().saturating_sub(1),
    );
    let (before, after) = (&before[skipped..], &after[skipped..]);
    let same = before.chars().zip(after.chars()).take_while(|(one, other)| one == other).count();
    let from = same.saturating_sub(AROUND / 3);
    let part = |text: &str| {
        let start = if from > 0 { "…" } else { "" };
        let mut part: String = text.chars().skip(from).take(AROUND).collect();
        if text.chars().nth(from + AROUND).is_some() {
            part.push('…');
        }
        format!("{start}{part}")
    };
    (part(before), part(after))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_fields_of_a_state_are_told_apart_whatever_is_in_them() {
        let state = r#"Node { term: 3, log: [Entry { at: 1, what: "a, } b" }, Entry { at: 2 }], last: (1, 2) }"#;
        let log = r#"[Entry { at: 1, what: "a, } b" }, Entry { at: 2 }]"#;
        assert_eq!(fields(state), [("term", "3"), ("log", log), ("last", "(1, 2)")]);
        assert_eq!(fields("Idle"), [("", "Idle")]);
        assert_eq!(fields("Node(3, true)"), [("", "3"), ("", "true")]);
    }

    #[test]
    fn values_are_cut_around_their_first_difference() {
        let long = |end: &str| format!("[{}{end}", "entry, ".repeat(50));
        let (before, after) = differing(&long("]"), &long("last]"));
        assert!(
            before.ends_with("entry, ]") && after.ends_with("entry, last]"),
            "{before} {after}"
        );
        assert!(before.starts_with('…') && after.chars().count() < AROUND + 3);
        assert_eq!(differing("3", "4"), ("3".to_owned(), "4".to_owned()));
    }
}
