//! The result of reading a server's files. Each key is used, misplaced, deciding but not modelled, or else harmless.
//!
//! Only values that a parser has accepted get into it, so no password does.

use std::collections::{BTreeMap, BTreeSet};

use super::server_file::ServerFile;
use super::{SYSTEMS, System};
use crate::base::key;
use crate::base::lists::push_new;
use crate::formats::configuration::Node;

/// The names under which the size of the cluster is taken, like a flag.
pub(crate) const COPIES: &str = "copies";
pub(crate) const VOTERS: &str = "voters";

/// The arguments that give these two where no file does.
pub(crate) const NODES: &str = "nodes";
pub(crate) const GIVEN_VOTERS: &str = key::SERVER_FILE_VOTERS.path;

/// The key that stands for settings which are in none of the files.
pub(super) const INCLUDE: &str = "include";

/// Reads a value as a server does. Returns it as the flag takes it, or else what the server expects.
pub(super) type Parse = fn(&str) -> Result<String, &'static str>;

/// What the files say of one flag.
pub(crate) struct Stated {
    /// The value, or why the user must give it.
    pub(crate) value: Result<String, String>,
    pub(crate) node: Node,
    rank: u8,
}

pub(crate) struct Reading {
    pub(crate) system: &'static System,
    pub(crate) flags: BTreeMap<&'static str, Stated>,
    pub(crate) file: ServerFile,
    /// The values that the server would refuse, and the files that describe no such cluster.
    pub(crate) errors: Vec<(Node, String)>,
    /// The files that have something of this system, by their numbers.
    pub(crate) recognised: BTreeSet<usize>,
    /// The precedence of what is taken next. A higher one replaces a lower one.
    pub(super) rank: u8,
    names: Vec<String>,
    /// The file and the line of each key that has its class.
    classed: BTreeSet<(usize, usize)>,
}

/// A reading for each system that these documents have settings of. `names` are those of their files.
pub(crate) fn read(names: &[String], documents: &[Node]) -> Vec<Reading> {
    let mut all = Vec::new();
    for system in SYSTEMS {
        let Some(reader) = system.reader else { continue };
        let mut reading = Reading {
            system,
            flags: BTreeMap::new(),
            file: ServerFile::default(),
            errors: Vec::new(),
            recognised: BTreeSet::new(),
            rank: 1,
            names: names.to_vec(),
            classed: BTreeSet::new(),
        };
        reader(documents, &mut reading);
        if !reading.flags.contains_key(COPIES) {
            reading.unknown(NODES, "");
        }
        all.extend((!reading.recognised.is_empty()).then_some(reading));
    }
    all
}

/// The host of an address such as `1@c1:9093` or `https://[::1]:2379/path`; `None` if a template fills it in.
fn host_of(address: &str) -> Option<&str> {
    let rest = address.rsplit("://").next()?.rsplit('@').next()?.split('/').next()?;
    let has_port = |(_, port): &(&str, &str)| !port.contains(']');
    let host = rest.rsplit_once(':').filter(has_port).map_or(rest, |(host, _)| host);
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || ".-_:[]".contains(letter);
    match host {
        "localhost" | "[::1]" => Some("127.0.0.1"),
        _ => (!host.is_empty() && host.chars().all(is_plain)).then_some(host),
    }
}

pub(super) fn whole_number(text: &str) -> Result<String, &'static str> {
    text.parse::<u64>()
        .map(|number| number.to_string())
        .map_err(|_| "a whole number without a unit")
}

pub(super) fn machines(text: &str) -> Result<String, &'static str> {
    let count = text
        .parse::<u32>()
        .ok()
        .filter(|count| (1..=super::deployment::MOST_MACHINES).contains(count));
    count.map(|count| count.to_string()).ok_or("a number of machines, here from 1 to 500")
}

/// A key without its letter case and its separators, in which charts and containers differ from their servers.
pub(super) fn letters(key: &str) -> String {
    key.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_lowercase()).collect()
}

impl Reading {
    pub(super) fn place(&self, node: &Node) -> String {
        format!("{}:{}", self.names[node.file], node.line)
    }

    /// Notes that a key has no bearing on a failover, although its name suggests one.
    pub(super) fn harmless(&mut self, node: &Node) {
        self.classed.insert((node.file, node.line));
    }

    pub(super) fn is_classed(&self, node: &Node) -> bool {
        self.classed.contains(&(node.file, node.line))
    }

    pub(super) fn value(&self, flag: &str) -> Option<&str> {
        self.flags.get(flag)?.value.as_deref().ok()
    }

    /// Uses a key, if the file has it.
    pub(super) fn take(&mut self, flag: &'static str, node: Option<&Node>, parse: Parse) {
        let Some(node) = node else { return };
        if node.is_open() {
            let reason = if node.is_conditional {
                "the template has this line only under a condition"
            } else {
                "this is a placeholder"
            };
            return self.state(flag, node, Err(reason.to_owned()));
        }
        match parse(node.text.trim()) {
            Ok(value) => self.state(flag, node, Ok(value)),
            Err(expected) => self.refuse(node, &format!("{} takes {expected}", self.system.title)),
        }
    }

    /// Uses a value that holds unless a key says otherwise: the default of the server, or of the chart that `node` is a part of.
    pub(super) fn default(&mut self, flag: &'static str, node: &Node, value: &str) {
        let stated = Stated { value: Ok(value.to_owned()), node: node.with("", value), rank: 0 };
        self.flags.entry(flag).or_insert(stated);
    }

    /// Uses a number of machines that follows from a key.
    pub(super) fn count(&mut self, flag: &'static str, node: &Node, count: usize) {
        let counted = node.with(&node.key, &count.to_string());
        self.take(flag, Some(if count <= 1 && node.is_open() { node } else { &counted }), machines);
    }

    /// Uses the voters at these addresses. Those of one host fail together, so they count as the fewest voters that
    /// survive the loss of equally many hosts.
    pub(super) fn count_voters(&mut self, list: &Node, addresses: &[&str]) {
        let mut on_host: BTreeMap<String, usize> = BTreeMap::new();
        for (place, address) in addresses.iter().enumerate() {
            let host = host_of(address).map_or_else(|| place.to_string(), str::to_lowercase);
            *on_host.entry(host).or_default() += 1;
        }
        if on_host.len() == addresses.len() {
            return self.count(VOTERS, list, addresses.len());
        }

        let mut sizes = Vec::from_iter(on_host.into_values());
        sizes.sort_unstable();
        let (hosts, mut left, mut tolerated) = (sizes.len(), addresses.len(), 0);
        while let Some(most) = sizes.pop().filter(|most| 2 * (left - most) > addresses.len()) {
            (left, tolerated) = (left - most, tolerated + 1);
        }
        let voters = 2 * tolerated + 1;
        self.count(VOTERS, list, voters);
        self.report(format!(
            "{}: {} voters share {hosts} host{}, so they count as {voters}.",
            self.place(list),
            addresses.len(),
            if hosts == 1 { "" } else { "s" }
        ));
    }

    /// Notes whether the racks that a key gives the machines are zones.
    pub(super) fn take_racks(&mut self, node: &Node, are_zones: bool) {
        if are_zones && !node.is_conditional {
            self.file.racks = true;
        } else {
            let place = self.place(node);
            self.report(format!(
                "{place}: the racks are not known to be zones; racks=true says that they are."
            ));
        }
    }

    /// Uses the machines of several groups together.
    pub(super) fn sum(&mut self, flag: &'static str, groups: &[Node]) {
        let size = |group: &Node| group.text.parse::<u16>().ok().map(usize::from);
        match (groups.iter().find(|group| size(group).is_none()), groups.first()) {
            (None, Some(first)) => self.count(flag, first, groups.iter().filter_map(size).sum()),
            (unreadable, _) => self.take(flag, unreadable, machines),
        }
    }

    fn state(&mut self, flag: &'static str, node: &Node, mut value: Result<String, String>) {
        self.harmless(node);
        match self.flags.get(flag) {
            Some(known)
                if known.rank > self.rank || known.rank == self.rank && known.value.is_err() =>
            {
                return;
            }
            Some(known) if known.rank == self.rank && known.value != value => {
                value = Err(format!("{} has another value", self.place(&known.node)));
            }
            _ => {}
        }
        self.flags.insert(
            flag,
            Stated { value, node: node.with(&node.key, &node.text), rank: self.rank },
        );
    }

    pub(super) fn refuse(&mut self, node: &Node, reason: &str) {
        self.harmless(node);
        self.errors.push((node.with(&node.key, &node.text), reason.to_owned()));
    }

    /// Reports a key that the server ignores. `reason` follows "has no effect".
    pub(super) fn misplaced(&mut self, node: &Node, reason: &str) {
        self.harmless(node);
        self.report(format!("{}: `{}` has no effect {reason}.", self.place(node), node.key));
    }

    pub(super) fn report(&mut self, sentence: String) {
        const MOST: usize = 50;
        if self.file.findings.len() < MOST && !self.file.findings.contains(&sentence) {
            self.file.findings.push(sentence);
        }
    }

    /// Notes a key of the system's known differences.
    pub(super) fn lacks(&mut self, key: &str) {
        assert!(self.rule_of(key).is_some(), "no difference has `{key}`");
        push_new(&mut self.file.not_modelled, key.to_owned());
    }

    fn rule_of(&self, key: &str) -> Option<&'static str> {
        self.system
            .differences
            .iter()
            .find_map(|difference| difference.rule_of(key))
            .filter(|_| !key.is_empty())
    }

    /// Notes an argument that no file establishes, and the value to assume; an empty one is the default.
    pub(super) fn unknown(&mut self, argument: &'static str, assumed: &str) {
        let is_it = |it: &super::Difference| it.is_unknown && it.name == argument;
        assert!(self.system.differences.iter().any(is_it), "nothing depends on `{argument}`");
        self.file.unknown.insert(argument.to_owned(), assumed.to_owned());
    }

    /// Notes that settings come from elsewhere.
    pub(super) fn hides(&mut self, node: &Node) {
        self.lacks(INCLUDE);
        self.report(format!("{} brings in settings that were not read.", self.place(node)));
    }

    /// Classifies a key that the model does not use, in a section where the server reads it.
    pub(super) fn other(&mut self, node: &Node) {
        if node.is_insertion() {
            return self.hides(node);
        }
        let Some(rule) = self.rule_of(&node.key) else { return self.misspelt(node) };

        let (sign, usual) = rule.split_at(rule.len().min(1));
        let numbers = node.text.parse::<i64>().ok().zip(usual.parse::<i64>().ok());
        let decides = match (sign, numbers) {
            (">", Some((own, usual))) => own > usual,
            ("<", Some((own, usual))) => own < usual,
            _ => !node.text.eq_ignore_ascii_case(usual),
        };
        if decides {
            self.lacks(&node.key);
        }
    }

    /// Servers ignore a key that they do not know.
    fn misspelt(&mut self, node: &Node) {
        let mut names = self.system.flags.iter().flat_map(super::flag::Flag::names);
        if node.key.len() > 64 || names.clone().any(|name| name == node.key) {
            return;
        }
        let is_near = |name: &&str| {
            strsim::osa_distance(&letters(name), &letters(&node.key)) <= usize::from(name.len() > 8)
        };
        if let Some(name) = names.find(is_near) {
            self.misplaced(
                node,
                &format!("in this spelling; {} reads `{name}`", self.system.title),
            );
        }
    }

    /// Asks about keys that end like one of these flags, where no known chart or image would read them. Some script may
    /// well pass them on. Each entry has the flag and such an ending.
    pub(super) fn ask_about_strays(&mut self, documents: &[Node], flags: &[(&'static str, &str)]) {
        self.rank = 1;
        for node in documents.iter().flat_map(Node::walk) {
            if node.text.is_empty() || self.is_classed(node) {
                continue;
            }
            let key = letters(&node.key);
            for (flag, _) in flags.iter().filter(|(_, ending)| key.ends_with(ending)) {
                if self
                    .flags
                    .get(flag)
                    .is_none_or(|known| known.rank == 0 && known.value.as_ref() != Ok(&node.text))
                {
                    self.state(
                        flag,
                        node,
                        Err(format!("it is not known whether {} gets this key", self.system.title)),
                    );
                }
            }
        }
    }
}

/// The `replicas` of the only set of pods whose containers mention one of these words.
pub(super) fn pods<'a>(documents: &'a [Node], words: &[&str]) -> Option<&'a Node> {
    let mentions = |node: &Node| {
        words
            .iter()
            .any(|word| [&node.key, &node.text].iter().any(|it| it.to_lowercase().contains(word)))
    };
    let is_it = |set: &&Node| {
        let containers = set.children_at("spec.template.spec.containers");
        set.text_at("kind") == "StatefulSet" && containers.iter().flat_map(Node::walk).any(mentions)
    };
    match Vec::from_iter(documents.iter().filter(is_it))[..] {
        [only] => only.at("spec.replicas"),
        _ => None,
    }
}

/// The containers that have a variable with this prefix, each with its variables and the number of its instances.
pub(super) fn containers<'a>(
    documents: &'a [Node],
    prefix: &str,
) -> Vec<(&'a Node, &'a Node, Node)> {
    let mut all = Vec::new();
    for document in documents {
        for container in document.walk() {
            let Some(variables) = container.any("env environment") else { continue };
            if variables.children.iter().any(|it| it.key.starts_with(prefix)) {
                let own = container.at("deploy.replicas").or_else(|| container.get("scale"));
                let count = own.or_else(|| document.at("spec.replicas")).cloned();
                all.push((
                    container,
                    variables,
                    count.unwrap_or_else(|| container.with("replicas", "1")),
                ));
            }
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::host_of;

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn every_form_of_an_address_has_its_host(
            before in "(|1@|https://)",
            host in r"h[a-z0-9.-]{0,9}|\[fe80::[0-9]\]",
            after in "(|:2379|:2181/kafka)",
        ) {
            let address = format!("{before}{host}{after}");
            prop_assert_eq!(host_of(&address), Some(&*host));
        }
    }
}
