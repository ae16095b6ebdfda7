//! The secrets that this process knows, and how they are kept out of what it writes.
//!
//! The settings of a run never hold a secret, only the name of a variable that has it. So whatever stores or shows
//! settings is safe. What remains is the output of the programs, which is masked once a run has been judged.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};

use sim_core::outcome::{Outcome, Verdict};
use sim_core::service::ServiceRecord;
use sim_core::trace::{Link, Step, StepSink};

/// What stands in a text in place of a secret.
pub const MASK: &str = "***";

/// A shorter value is a switch or a count, and to mask it would garble every line.
const SHORTEST: usize = 4;

/// These turn a secret on or off, as in `initdb --auth trust`.
const SWITCHES: [&str; 4] = ["true", "false", "none", "trust"];

/// How the name of a placeholder begins that stands for a variable of the caller, as in `{{env.TOKEN}}`.
pub const OF_CALLER: &str = "env.";

/// Any part of a secret with so many bytes is masked, because packets, lines and quotations cut it.
const PART: usize = 8;

/// A name with one of these words marks a secret.
const WORDS: [&str; 8] = ["key", "pass", "pwd", "auth", "authorization", "cookie", "dsn", "pgpass"];

/// So does a word with one of these endings, as in `PGPASSWORD`.
const ENDINGS: [&str; 9] = [
    "secret",
    "secrets",
    "token",
    "password",
    "passwd",
    "passphrase",
    "apikey",
    "credential",
    "credentials",
];

/// A name that ends in one of these words tells something about a secret, as in `KEY_FILE`.
const ABOUT: [&str; 14] = [
    "file", "path", "dir", "count", "limit", "size", "length", "ttl", "type", "mode", "method",
    "enabled", "prefix", "name",
];

struct Known {
    /// The values that were written out in a file or a command, by the variables that now stand for them.
    set_aside: BTreeMap<String, String>,
    /// The variables that a user has named. They always mean the environment.
    reserved: BTreeSet<String>,
    /// The parts of all secrets, by their lengths.
    parts: BTreeMap<usize, BTreeSet<Vec<u8>>>,
}

static KNOWN: RwLock<Known> = RwLock::new(Known {
    set_aside: BTreeMap::new(),
    reserved: BTreeSet::new(),
    parts: BTreeMap::new(),
});

fn known() -> RwLockReadGuard<'static, Known> {
    KNOWN.read().unwrap_or_else(PoisonError::into_inner)
}

fn known_mut() -> RwLockWriteGuard<'static, Known> {
    KNOWN.write().unwrap_or_else(PoisonError::into_inner)
}

/// The words of a name such as `API_KEY`, `apiKey` or `server.key`, in small letters.
fn words_of(name: &str) -> Vec<String> {
    let (mut spaced, mut before) = (String::new(), ' ');
    for letter in name.chars() {
        if letter.is_uppercase() && before.is_lowercase() {
            spaced.push(' ');
        }
        spaced.push(if letter.is_alphabetic() { letter.to_ascii_lowercase() } else { ' ' });
        before = letter;
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}

/// Whether a variable or a file with this name and this value is a secret.
pub fn is_secret(name: &str, value: &str) -> bool {
    let words = words_of(name);
    let marks = |word: &String| {
        WORDS.contains(&word.as_str())
            || ENDINGS.iter().any(|ending| word.ends_with(ending) || is_slip_for(word, ending))
    };
    let is_about = words.last().is_some_and(|last| ABOUT.contains(&last.as_str()));
    words.iter().any(marks)
        && !is_about
        && !["PWD", "/etc/passwd"].contains(&name)
        && can_be_masked(value)
}

/// Whether a letter is missing, or has changed places with the next. The error for such a name would quote its value.
fn is_slip_for(word: &str, meant: &str) -> bool {
    (1..meant.len()).any(|place| {
        let (mut shorter, mut swapped) = (Vec::from(meant), Vec::from(meant));
        shorter.remove(place);
        swapped.swap(place - 1, place);
        word.as_bytes() == shorter || word.as_bytes() == swapped
    })
}

fn can_be_masked(value: &str) -> bool {
    value.len() >= SHORTEST && !SWITCHES.contains(&value)
}

/// Notes that a user refers to this variable of the environment.
pub fn reserve(variable: &str) {
    known_mut().reserved.insert(variable.to_owned());
}

/// Keeps the secret with this name in memory, and returns the variable that stands for it. Another process has to be
/// given that variable.
pub fn set_aside(name: &str, value: &str) -> String {
    let plain = |letter: char| if letter.is_ascii_alphanumeric() { letter } else { '_' };
    let stem = String::from_iter(name.chars().map(plain)).trim_matches('_').to_ascii_uppercase();

    let mut known = known_mut();
    let is_free = |variable: &String| match (known.set_aside.get(variable), std::env::var(variable))
    {
        (Some(other), _) => other == value,
        (None, Ok(other)) => other == value,
        (None, Err(_)) => !known.reserved.contains(variable),
    };
    let (mut variable, mut number) = (stem.clone(), 1);
    while !is_free(&variable) {
        number += 1;
        variable = format!("{stem}_{number}");
    }
    known.set_aside.insert(variable.clone(), value.to_owned());
    variable
}

/// The value of a variable, which is masked from now on. `None` if it is not set.
pub fn value(variable: &str) -> Option<String> {
    let mut known = known_mut();
    let value = known.set_aside.get(variable).cloned().or_else(|| std::env::var(variable).ok())?;
    if can_be_masked(&value) {
        let length = value.len().min(PART);
        let parts = value.as_bytes().windows(length).map(<[u8]>::to_vec);
        known.parts.entry(length).or_default().extend(parts);
    }
    Some(value)
}

/// What to say of the variables for which [`value`] finds nothing.
pub fn unset(variables: &[&str]) -> String {
    format!(
        "the environment lacks {}. Synod stores no secret, so repeat the command after: export {}=…",
        variables.join(", "),
        variables.join("=… ")
    )
}

/// For each byte, whether it belongs to a secret. Empty if none does.
fn find(bytes: &[u8]) -> Vec<bool> {
    let mut is_hidden = Vec::new();
    for (length, parts) in &known().parts {
        for (start, window) in bytes.windows(*length).enumerate() {
            if parts.contains(window) {
                is_hidden.resize(bytes.len(), false);
                is_hidden[start..start + length].fill(true);
            }
        }
    }
    is_hidden
}

/// The text with [`MASK`] in place of each secret.
pub fn masked(text: &str) -> String {
    let is_hidden = find(text.as_bytes());
    if is_hidden.is_empty() {
        return text.to_owned();
    }

    let (mut shown, mut is_in_mask) = (String::new(), false);
    for (start, letter) in text.char_indices() {
        let hides = letter != '\n' && is_hidden[start..start + letter.len_utf8()].contains(&true);
        match (hides, is_in_mask) {
            (false, _) => shown.push(letter),
            (true, false) => shown.push_str(MASK),
            (true, true) => {}
        }
        is_in_mask = hides;
    }
    shown
}

/// Masks the bytes of a file, and leaves all others at their places.
pub fn mask_bytes(bytes: &mut [u8]) {
    let is_hidden = find(bytes);
    for (byte, _) in bytes.iter_mut().zip(is_hidden).filter(|(_, is_hidden)| *is_hidden) {
        *byte = b'*';
    }
}

/// Masks what an outcome quotes of its programs.
pub fn mask_outcome(outcome: &mut Outcome) {
    // Any other reason is the name of a property.
    if outcome.verdict == Verdict::Panicked {
        outcome.reason = masked(&outcome.reason);
    }
    for breach in &mut outcome.breaches {
        breach.witness = masked(&breach.witness);
    }
}

/// Masks the texts of a step.
pub fn mask_step(step: &mut Step) {
    step.detail.change_texts(&mut |text| *text = masked(text));
}

/// Hands masked steps to another sink, after a function has added to each what the kernel cannot know.
pub struct Masking<'a>(pub &'a mut dyn StepSink, pub fn(&mut Step));

impl StepSink for Masking<'_> {
    fn reads(&mut self, step: &Step) -> bool {
        self.0.reads(step)
    }

    fn step(&mut self, mut step: Step) {
        self.1(&mut step);
        mask_step(&mut step);
        self.0.step(step);
    }

    fn link(&mut self, link: Link) {
        self.0.link(link);
    }

    fn watches(&mut self, event: u64) -> bool {
        self.0.watches(event)
    }

    fn input(&mut self, mut input: Step) {
        mask_step(&mut input);
        self.0.input(input);
    }

    fn state(&mut self, instance: usize, state: String) {
        self.0.state(instance, masked(&state));
    }

    fn violation(&mut self, property: &str) {
        self.0.violation(property);
    }

    fn service(&mut self, record: &dyn Fn() -> ServiceRecord) {
        self.0.service(record);
    }

    fn is_done(&self) -> bool {
        self.0.is_done()
    }
}

#[cfg(test)]
mod tests {
    use super::{is_secret, mask_bytes, masked, reserve, set_aside, value};

    #[test]
    fn a_name_marks_a_secret() {
        let secrets = "token LICENSE_KEY PGPASSWORD apiKey AWS_SECRET_ACCESS_KEY etc/tls.key MYSQL_PWD API_KEY_2 tokn db_pasword secert";
        for name in secrets.split(' ') {
            assert!(is_secret(name, "made-up"), "{name}");
        }
        for name in "mode PWD MAX_TOKENS KEY_FILE keys MONKEY AUTH_MODE passes taken".split(' ') {
            assert!(!is_secret(name, "made-up"), "{name}");
        }
        assert!(!is_secret("USE_TOKEN", "1") && !is_secret("USE_TOKEN", "true"));
    }

    #[test]
    fn each_value_gets_a_variable_of_its_own() {
        reserve("THEIR_TOKEN");
        let variables = [("our.token", "first"), ("our-token", "other"), ("our_token", "first")]
            .map(|(name, value)| set_aside(name, value));
        assert_eq!(variables, ["OUR_TOKEN", "OUR_TOKEN_2", "OUR_TOKEN"]);
        assert_eq!(set_aside("their_token", "third"), "THEIR_TOKEN_2");
        assert_eq!([value("OUR_TOKEN_2"), value("THEIR_TOKEN")], [Some("other".to_owned()), None]);
    }

    #[test]
    fn a_secret_is_masked_even_if_it_is_cut() {
        value(&set_aside("cut_key", "sk-0123456789-äbcdef"));
        assert_eq!(masked("key sk-0123456789-äbcdef."), "key ***.");
        assert_eq!(masked("sends \"sk-012345\"… \"6789-äbcdef\""), "sends \"***\"… \"***\"");

        let mut bytes = *b"\0sk-0123456\0";
        mask_bytes(&mut bytes);
        assert_eq!(&bytes, b"\0**********\0");
    }
}
