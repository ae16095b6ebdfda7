//! Makes a template of Jinja, Go, ERB, Terraform or the shell readable, without evaluating it. Every line keeps its number.

/// Stands for a value that the template fills in. It is a character for private use, which YAML takes as a letter.
pub(super) const PLACEHOLDER: char = '\u{e000}';

/// How tags begin and end, and whether they give a value unless their first word says otherwise.
const TAGS: [(&str, &str, bool); 7] = [
    ("{{", "}}", true),
    ("${", "}", true),
    ("<%=", "%>", true),
    ("{%", "%}", false),
    ("{#", "#}", false),
    ("<%", "%>", false),
    ("%{", "}", false),
];

/// The most bytes of a tag.
const LONGEST_TAG: usize = 2_000;

#[derive(Default)]
pub(super) struct Template {
    pub(super) text: String,
    /// The lines that had only a placeholder, which may stand for any settings.
    pub(super) insertions: Vec<usize>,
    /// For each line, within how many conditions and loops it stands.
    depths: Vec<usize>,
    /// So many enclose the whole file, and only say whether there is one.
    outer_depth: usize,
}

#[derive(PartialEq, Eq)]
enum Tag {
    Value,
    Opens,
    Closes,
    Other,
}

/// The tag with which a text begins, and its length. Only the first one of a line may go on in the next: elsewhere, the
/// same signs may be a part of a password.
fn tag(text: &str, is_first: bool) -> Option<(Tag, usize)> {
    let (start, end, is_value) = TAGS.into_iter().find(|(start, ..)| text.starts_with(start))?;
    let rest = &text[start.len()..];
    let mut places =
        rest.char_indices().take_while(|(at, c)| *at < LONGEST_TAG && (is_first || *c != '\n'));
    let (length, _) = places.find(|(at, _)| rest[*at..].starts_with(end))?;

    let body = rest[..length].trim_matches(|c: char| c.is_whitespace() || "-+~".contains(c));
    let kind = match body.split([' ', '(']).next().unwrap_or_default() {
        _ if start == "{#" || body.starts_with("/*") => Tag::Other,
        "if" | "for" | "range" | "with" | "unless" | "define" => Tag::Opens,
        "end" | "endif" | "endfor" | "endwith" => Tag::Closes,
        "else" => Tag::Other,
        "include" => Tag::Value,
        _ if body.contains(" do |") => Tag::Opens,
        _ if is_value && !body.contains(" := ") => Tag::Value,
        _ => Tag::Other,
    };
    Some((kind, start.len() + length + end.len()))
}

impl Template {
    pub(super) fn of(text: &str) -> Self {
        let mut template = Self { outer_depth: usize::MAX, ..Self::default() };
        let (mut rest, mut line, mut first) = (text, String::new(), None);
        let (mut depth, mut deepest) = (0_usize, 0);

        while let Some(next) = rest.chars().next() {
            let found = if first == Some('#') { None } else { tag(rest, first.is_none()) };
            let (kind, length) =
                found.map_or((None, next.len_utf8()), |(kind, length)| (Some(kind), length));
            match kind {
                Some(Tag::Opens) => depth += 1,
                Some(Tag::Closes) => depth = depth.saturating_sub(1),
                Some(Tag::Other) => {}
                Some(Tag::Value) | None => {
                    let shown = if kind.is_some() { PLACEHOLDER } else { next };
                    line.push(shown);
                    if !shown.is_whitespace() {
                        (first, deepest) = (first.or(Some(shown)), deepest.max(depth));
                    }
                }
            }

            for _ in rest[..length].matches('\n') {
                template.add(&std::mem::take(&mut line), std::mem::take(&mut deepest));
                first = None;
            }
            rest = &rest[length..];
        }
        template.add(&line, deepest);
        template
    }

    fn add(&mut self, line: &str, depth: usize) {
        self.depths.push(depth);
        let content = line.trim();
        if !content.is_empty() && content.chars().all(|c| c == PLACEHOLDER || c == ' ') {
            self.insertions.push(self.depths.len());
        } else {
            self.text += line.trim_end();
            if !content.is_empty() && !content.starts_with('#') && content != "---" {
                self.outer_depth = self.outer_depth.min(depth);
            }
        }
        self.text.push('\n');
    }

    /// Takes a line for unknown settings.
    pub(super) fn hide(&mut self, line: usize) {
        let lines = (1..).zip(self.text.split_inclusive('\n'));
        self.text = lines.map(|(number, text)| if number == line { "\n" } else { text }).collect();
        self.insertions.push(line);
    }

    pub(super) fn is_conditional(&self, line: usize) -> bool {
        line.checked_sub(1)
            .and_then(|at| self.depths.get(at))
            .is_some_and(|depth| *depth > self.outer_depth)
    }
}
