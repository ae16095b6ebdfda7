//! Validation of message kinds, record kinds and mutants against the protocol.
//!
//! Apart from [`Experiment`](crate::environment::experiment::Experiment), so that it is compiled once and not for
//! each protocol.

use crate::environment::adversary::AttackSpec;
use crate::environment::fault::Fault;
use crate::environment::setup::Setup;
use crate::interface::message::ProofAttack;
use crate::interface::protocol::Mutant;
use crate::values::settings::ConfigError;

/// What may be named of a protocol.
pub(crate) struct Known {
    pub(crate) protocol: &'static str,
    pub(crate) messages: &'static [&'static str],
    pub(crate) records: &'static [&'static str],
    pub(crate) mutants: &'static [Mutant],
    pub(crate) changes_members: bool,
    pub(crate) is_machine: bool,
}

/// What a set-up names that the protocol does not have.
pub(crate) fn unknown_names(setup: &Setup, known: &Known) -> Vec<ConfigError> {
    let mut config_errors = unknown_kinds(setup, known);
    config_errors.extend(wrong_mutant(setup, known));
    config_errors.extend(wrong_faults(setup, known));
    config_errors
}

/// What names a kind of message or of record that the protocol does not have.
fn unknown_kinds(setup: &Setup, known: &Known) -> Vec<ConfigError> {
    let faults = setup.faults.iter().enumerate().map(|(at, spec)| match &spec.fault {
        Fault::Corrupt { conduct: Some(attack), .. }
            if ProofAttack::named(&attack.messages).is_some() =>
        {
            (String::new(), &[][..])
        }
        Fault::Corrupt { conduct: Some(AttackSpec { messages, .. }), .. }
        | Fault::Link { messages, .. } => (format!("fault[{at}]"), &messages[..]),
        _ => (String::new(), &[][..]),
    });
    let links = setup.network.links.iter().enumerate();
    let links = links.map(|(at, link)| (format!("network.link[{at}]"), &link.messages[..]));
    let lists = [("adversary".to_owned(), &setup.adversary.messages[..])];
    let listed = lists.into_iter().chain(faults).chain(links).flat_map(|(path, kinds)| {
        let place = move |index| format!("{path}.messages[{index}]");
        kinds.iter().enumerate().map(move |(index, kind)| (place(index), kind))
    });
    let costs = setup.cost.messages.keys().map(|kind| (format!("cost.messages.{kind}"), kind));
    let tokens = setup.cost.tokens.iter().flat_map(|tokens| tokens.messages.keys());
    let tokens = tokens.map(|kind| (format!("cost.tokens.messages.{kind}"), kind));
    let messages = listed.chain(costs).chain(tokens);
    let records = setup.disk.kinds.keys().map(|kind| (format!("disk.kinds.{kind}"), kind));
    let unknown = |(path, kind): (String, &String), known: &[&str]| {
        let reason = || format!("kind `{kind}` does not exist (kinds: {})", known.join(", "));
        let is_unknown = !known.contains(&kind.as_str());
        is_unknown.then(|| ConfigError { path, reason: reason(), runnable: false })
    };
    let messages = messages.filter_map(|named| unknown(named, known.messages));
    let records = records.filter_map(|named| unknown(named, known.records));
    messages.chain(records).collect()
}

/// The faults that need what a protocol does not have.
fn wrong_faults(setup: &Setup, known: &Known) -> Vec<ConfigError> {
    let mut errors = Vec::new();
    for (at, spec) in setup.faults.iter().enumerate() {
        let reason = match spec.fault {
            Fault::Members { .. } if !known.changes_members => {
                format!("the members of {} cannot change; those of raft can", known.protocol)
            }
            Fault::Request(_) if !known.is_machine => {
                format!("an incident hits a request of a [job], and {} has none", known.protocol)
            }
            Fault::Operate { .. } if !known.is_machine => {
                format!(
                    "an operator runs commands on a [[machine]], and {} has none",
                    known.protocol
                )
            }
            _ if spec.matches.is_some() && !known.is_machine => {
                format!(
                    "only the programs of a [[machine]] print lines, and {} has none",
                    known.protocol
                )
            }
            _ => continue,
        };
        errors.push(ConfigError { path: format!("fault[{at}]"), reason, runnable: false });
    }
    errors
}

/// What is wrong with the bug that is to be planted.
fn wrong_mutant(setup: &Setup, known: &Known) -> Option<ConfigError> {
    let id = setup.mutant.as_deref()?;
    let ids: Vec<_> = known.mutants.iter().map(|mutant| mutant.id).collect();
    let reason = if !ids.contains(&id) {
        format!("mutant `{id}` does not exist in {} (mutants: {})", known.protocol, ids.join(", "))
    } else if cfg!(not(feature = "mutants")) {
        "mutants need a build with `--features mutants`".to_owned()
    } else {
        return None;
    };
    Some(ConfigError { path: "protocol.mutant".into(), reason, runnable: false })
}
