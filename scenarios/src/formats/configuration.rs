//! The syntax of the configuration files of servers: YAML, Java's properties, and the directives of Redis.
//!
//! All become one kind of tree. A file within a file, as in a `ConfigMap`, becomes a part of that tree.

mod template;
mod yaml;

use self::template::{PLACEHOLDER, Template};
use super::sheet::Wrong;

/// How deep files may stand within files.
const MOST_FILES: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Syntax {
    #[default]
    Yaml,
    Properties,
    Directives,
}

/// A setting, a section or a whole document. The items of a list have no key.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Node {
    pub(crate) key: String,
    pub(crate) text: String,
    pub(crate) children: Vec<Self>,
    /// The number of its file among those that are read together, and its line there.
    pub(crate) file: usize,
    pub(crate) line: usize,
    pub(crate) syntax: Syntax,
    pub(crate) is_quoted: bool,
    /// Whether a template has it only under some condition.
    pub(crate) is_conditional: bool,
}

impl Node {
    /// In all three syntaxes, the last one of a key counts.
    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        self.children.iter().rfind(|child| child.key == key)
    }

    /// Follows keys that have dots between them.
    pub(crate) fn at(&self, path: &str) -> Option<&Self> {
        path.split('.').try_fold(self, |node, key| node.get(key))
    }

    pub(crate) fn text_at(&self, path: &str) -> &str {
        self.at(path).map_or("", |node| &node.text)
    }

    pub(crate) fn children_at(&self, path: &str) -> &[Self] {
        self.at(path).map_or(&[], |node| &node.children)
    }

    /// The last child with one of these keys, which have spaces between them.
    pub(crate) fn any(&self, keys: &str) -> Option<&Self> {
        self.children.iter().rfind(|child| child.is(keys))
    }

    pub(crate) fn is(&self, keys: &str) -> bool {
        keys.split_whitespace().any(|key| key == self.key)
    }

    /// Itself and all that it contains, from the top.
    pub(crate) fn walk(&self) -> Vec<&Self> {
        let (mut all, mut open) = (Vec::new(), vec![self]);
        while let Some(node) = open.pop() {
            all.push(node);
            open.extend(node.children.iter().rev());
        }
        all
    }

    /// Another setting at the same place.
    pub(crate) fn with(&self, key: &str, text: &str) -> Self {
        Self { key: key.to_owned(), text: text.to_owned(), children: Vec::new(), ..*self }
    }

    /// Whether a template or a script is still to fill its value in.
    pub(crate) fn is_open(&self) -> bool {
        let text = &self.text;
        let is_variable =
            text.contains('_') && text.chars().all(|c| c.is_ascii_uppercase() || c == '_');
        self.is_conditional
            || is_variable
            || text.contains([PLACEHOLDER, '$'])
            || text.starts_with(['<', '%', '@', '_'])
    }

    /// Whether a template puts unknown settings here.
    pub(crate) fn is_insertion(&self) -> bool {
        self.key.starts_with(PLACEHOLDER) || self.key == "<<"
    }

    /// The items of a list, or of a text with commas.
    pub(crate) fn items(&self) -> Vec<&str> {
        let texts = self.children.iter().chain([self]).flat_map(|node| node.text.split(','));
        texts.map(str::trim).filter(|item| !item.is_empty()).collect()
    }
}

/// The documents of the file with this number and name.
pub(crate) fn read(file: usize, name: &str, text: &str) -> Result<Vec<Node>, Wrong> {
    const MOST_REPAIRS: usize = 20;
    let mut template = Template::of(text);
    let mut parsed = parse(name, &template.text);

    // The branches of a condition need not be valid together.
    for _ in 0..MOST_REPAIRS {
        match parsed {
            Err((line, _)) if template.is_conditional(line) => template.hide(line),
            _ => break,
        }
        parsed = parse(name, &template.text);
    }
    let documents = parsed.map_err(|(line, reason)| {
        let advice =
            if template.text.contains(PLACEHOLDER) { "; render this template first" } else { "" };
        (line, reason + advice)
    })?;

    let mut root = Node { children: documents, ..Node::default() };
    open_files(&mut root, MOST_FILES);
    for &line in &template.insertions {
        insert(&mut root, line);
    }
    for_each(&mut root, &mut |node| {
        (node.file, node.is_conditional) = (file, template.is_conditional(node.line));
    });
    Ok(root.children)
}

fn for_each(node: &mut Node, change: &mut dyn FnMut(&mut Node)) {
    change(node);
    for child in &mut node.children {
        for_each(child, change);
    }
}

fn parse(name: &str, text: &str) -> Result<Vec<Node>, Wrong> {
    let syntax = syntax_of(name, text);
    let children = match syntax {
        Syntax::Yaml => return yaml::read(text),
        Syntax::Properties => properties(text),
        Syntax::Directives => directives(text),
    };
    Ok(vec![Node { children, line: 1, syntax, ..Node::default() }])
}

/// Properties may look like either of the others, so their ending counts. Otherwise most lines decide.
fn syntax_of(name: &str, text: &str) -> Syntax {
    let has_ending =
        |endings: [&str; 2]| name.to_lowercase().split('.').skip(1).any(|it| endings.contains(&it));
    if has_ending(["yml", "yaml"]) {
        return Syntax::Yaml;
    }
    if has_ending(["properties", "sh"]) {
        return Syntax::Properties;
    }

    // Indented lines may be those of a file within it.
    let mut votes = [(0, Syntax::Directives), (0, Syntax::Properties), (0, Syntax::Yaml)];
    for line in text.lines().filter(|line| !line.starts_with([' ', '\t', '#']) && !line.is_empty())
    {
        let (first, rest) = line.split_once(' ').unwrap_or((line, ""));
        let is_yaml = first.ends_with(':') || first.starts_with(['-', '{', '}']);
        let is_property = first.contains('=') || rest.trim_start().starts_with('=');
        votes[if is_yaml { 2 } else { usize::from(is_property) }].0 += 1;
    }
    votes.into_iter().max_by_key(|(count, _)| *count).map_or(Syntax::Yaml, |(_, syntax)| syntax)
}

/// Reads each text of several lines as a file, and each list of a container's variables as a table.
fn open_files(node: &mut Node, mut depth: usize) {
    if node.is("env environment extraEnv extraEnvVars") {
        for item in node.children.iter_mut().filter(|item| item.key.is_empty()) {
            *item = match (item.get("name"), item.get("value"), item.text.split_once('=')) {
                (Some(name), Some(value), _) => value.with(&name.text, &value.text),
                (Some(name), None, _) => name.with(&name.text, &PLACEHOLDER.to_string()),
                (None, _, Some((key, text))) => item.with(key, text),
                (None, _, None) => item.with(&item.text, &PLACEHOLDER.to_string()),
            };
        }
    }

    if depth > 0 && node.text.contains('\n') {
        depth -= 1;
        // Most such texts are scripts, certificates or prose.
        for mut document in parse(&node.key, &node.text).unwrap_or_default() {
            // In quotes, all of it stands on one line.
            for_each(&mut document, &mut |inner| {
                inner.line = node.line + if node.is_quoted { 0 } else { inner.line }
            });
            node.syntax = document.syntax;
            node.children.extend(document.children);
        }
    }
    for child in &mut node.children {
        open_files(child, depth);
    }
}

/// Notes unknown settings in the innermost section that is open at this line.
fn insert(node: &mut Node, line: usize) {
    let before = node.children.partition_point(|child| child.line <= line);
    let is_section = |it: &&mut Node| {
        !it.children.is_empty() || it.syntax == Syntax::Yaml && it.text.trim().is_empty()
    };
    match node.children[..before].last_mut().filter(is_section) {
        Some(section) => insert(section, line),
        None => {
            let unknown = PLACEHOLDER.to_string();
            node.children.insert(before, Node { line, ..node.with(&unknown, &unknown) });
        }
    }
}

/// Reads properties: `=`, `:` or a space follows a key, and a backslash at the end continues a line.
fn properties(text: &str) -> Vec<Node> {
    let mut settings = Vec::new();
    let mut lines = (1..).zip(text.lines().map(str::trim));
    while let Some((line, mut part)) = lines.next() {
        if part.is_empty() || part.starts_with(['#', '!']) {
            continue;
        }
        let mut whole = String::new();
        while (part.len() - part.trim_end_matches('\\').len()) % 2 == 1 {
            whole += &part[..part.len() - 1];
            part = lines.next().map_or("", |(_, next)| next);
        }
        whole += part;

        let (key, rest) = whole.split_at(whole.find(['=', ':', ' ', '\t']).unwrap_or(whole.len()));
        let value = rest.trim_start().strip_prefix(['=', ':']).unwrap_or(rest).trim();
        settings.push(Node {
            line,
            syntax: Syntax::Properties,
            ..Node::default().with(key, value)
        });
    }
    settings
}

/// Reads the directives of Redis, whose names have any letter case.
fn directives(text: &str) -> Vec<Node> {
    let mut settings = Vec::new();
    for (line, text) in (1..).zip(text.lines()) {
        let words =
            Vec::from_iter(text.split_whitespace().map(|word| word.trim_matches(['"', '\''])));
        if let [key, values @ ..] = &words[..]
            && !key.starts_with('#')
        {
            settings.push(Node {
                line,
                syntax: Syntax::Directives,
                ..Node::default().with(&key.to_lowercase(), &values.join(" "))
            });
        }
    }
    settings
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn a_setting_is_found_on_its_line(key in "k[a-z_-]{1,9}", value in "[a-z0-9]{1,9}", comments in 0..4_usize, end in "\r?\n", sign in " ?[=: ] ?") {
            for (name, text, line) in [
                ("a.properties", format!("{key}{sign}\\\n  {value}\n"), 1),
                ("a", format!("{} \"{value}\"\n", key.to_uppercase()), 1),
                ("a", format!("a:\n  {key}: '{value}' # x\n"), 2),
                ("a.yml", format!("a: &a\n  {key}: {value}\nb:\n  <<: *a\n"), 2),
                ("a.yml", format!("data:\n  b: |-\n\n    x=1\n    {key}={value}\n"), 5),
                ("a.yml", format!("data:\n  b: |-\n    {key} {value}\n"), 3),
                ("a.j2", format!("a: {{{{ b }}}}\n{{% if c %}}\nd: 1\n{{% endif %}}\n{key}: {value}\n"), 5),
            ] {
                let text = (format!("# {key} 1\n").repeat(comments) + &text).replace('\n', &end);
                let documents = read(0, name, &text).unwrap();
                let found = documents[0].walk().into_iter().rfind(|node| node.key == key).expect(&text);
                prop_assert_eq!((found.line, &found.text, found.is_open()), (comments + line, &value, false), "{}", text);
            }
        }

        #[test]
        fn any_text_is_read_or_refused_at_a_line(text in "([-a:=#&*|$%\\\\'\"{}\\[\\]é \n]|\\{\\{|\\}\\}|\\{% if %\\}|\\{\\{ end \\}\\}|<<: |env: ){0,40}") {
            for name in ["a", "a.yml", "a.properties"] {
                let lines = read(0, name, &text).map_or_else(|(line, _)| vec![line], |all| all.iter().flat_map(Node::walk).map(|it| it.line).collect());
                prop_assert!(lines.iter().all(|line| (1..=text.lines().count() + 3).contains(line)));
            }
        }
    }

    #[test]
    fn aliases_cannot_multiply_without_bound() {
        let levels: String =
            (1..20).map(|it| format!("a{it}: &a{it} [*a{0}, *a{0}, *a{0}]\n", it - 1)).collect();
        assert!(
            read(0, "a.yml", &format!("a0: &a0 x\n{levels}")).unwrap_err().1.contains("aliases")
        );
    }
}
