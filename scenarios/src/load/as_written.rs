//! The values that a scenario hands to programs: variables, files, commands and scripted answers.
//!
//! They are the user's text, so `3.10` must not become a number, and a secret must not be copied. Both are settled in the
//! text of a file or a word, before anything else reads it. Errors, stored copies and printed commands then need no care.

use std::ffi::OsString;
use std::ops::Range;
use std::path::Path;
use std::sync::LazyLock;

use records::secrets::{self, OF_CALLER};
use regex_lite::{Captures, Regex};
use serde_json::json;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use crate::base::values::inline;

/// The key of a value that comes from the environment of the caller.
pub(crate) const FROM_ENV: &str = "from_env";

/// What a value is to a program.
#[derive(Clone, Copy)]
enum Role<'a> {
    /// A variable or a file with this name.
    Named(&'a str),
    /// A text `NAME=value`.
    Assignment,
    /// A line, or one of the words in a list.
    Command,
    Text,
}

/// `None` for a setting of Synod itself.
fn role(path: &[String]) -> Option<Role<'_>> {
    match Vec::from_iter(path.iter().map(String::as_str))[..] {
        [.., "env" | "vars", name] | [.., "machine" | "job", "files", name] => {
            Some(Role::Named(name))
        }
        [.., "environment"] => Some(Role::Assignment),
        [.., "machine" | "job" | "client", "command" | "prepare"] | [.., "commands", _] => {
            Some(Role::Command)
        }
        [.., "command"] | [.., "script", "question" | "agent" | "answer" | "wrong"] => {
            Some(Role::Text)
        }
        _ => None,
    }
}

/// The path below a key. An axis or a word has a whole path as one key, but the name of a file has dots of its own.
fn below(path: &[String], key: &str) -> Vec<String> {
    let (mut path, mut rest) = (path.to_vec(), key);
    while path.last().is_none_or(|last| last != "files")
        && let Some((step, after)) = rest.split_once('.')
    {
        path.push(step.split('[').next().unwrap_or(step).to_owned());
        rest = after;
    }
    path.push(rest.to_owned());
    path
}

/// What stands in place of a value, if that is a secret. One with placeholders is made of others.
fn reference(role: Role<'_>, value: &str) -> Option<String> {
    let (name, value) = match role {
        Role::Named(name) => (name, value),
        Role::Assignment => value.split_once('=')?,
        Role::Command | Role::Text => return None,
    };
    if !secrets::is_secret(name, value) || value.contains("{{") {
        return None;
    }
    let variable = format!("{FROM_ENV}={}", inline(&json!(secrets::set_aside(name, value))));
    Some(match role {
        Role::Assignment => format!("{{name={},{variable}}}", inline(&json!(name))),
        _ => format!("{{{variable}}}"),
    })
}

/// A word of a command with placeholders for the secrets in it. `before` is the word before it in a list.
pub(crate) fn without_secrets(before: &str, text: &str) -> String {
    static SETTING: LazyLock<Regex> = LazyLock::new(|| {
        // Quotes within quotes have a backslash, and a sign of the shell may follow a value.
        let quoted = r#"\\"([^"]*)\\"|"([^"]*)"|'([^']*)'"#;
        let bare = r#"([^\s"'-][^\s"']*[^\s"';&|)\\])"#;
        let name = r"-[\w.-]+(?:=|\s+)|\w[\w.-]*=";
        Regex::new(&format!(r"(?:^|[^\w.-])({name})(?:{quoted}|{bare})"))
            .expect("the pattern is valid")
    });
    let placeholder = |name: &str, value: &str| {
        // In a script, `key=` mostly names how to sort or what to look up.
        let is_secret = secrets::is_secret(name, value)
            && name != "key="
            && !value.contains("{{")
            && !value.contains('$')
            && !Path::new(value).exists();
        is_secret.then(|| format!("{{{{{OF_CALLER}{}}}}}", secrets::set_aside(name, value)))
    };

    let follows_flag = before.starts_with('-') && !before.contains(['=', ' ']);
    if follows_flag
        && !text.starts_with('-')
        && let Some(whole) = placeholder(before, text)
    {
        return whole;
    }

    let (mut changed, mut done, mut next) = (String::new(), 0, 0);
    while let Some(setting) = SETTING.captures_at(text, next) {
        let name = setting.get(1).expect("a setting has a name");
        let value = setting.iter().skip(2).flatten().next().expect("one form has matched");
        if let Some(new) = placeholder(name.as_str(), value.as_str()) {
            changed.extend([&text[done..value.start()], &new]);
            (done, next) = (value.end(), value.end());
        } else {
            // Any other value may have settings of its own, as the script after `sh -c` has.
            next = name.end() - 1;
        }
    }
    in_address(&(changed + &text[done..]))
}

/// A text with a placeholder for each password in an address, such as `postgres://app:PASSWORD@db`.
fn in_address(text: &str) -> String {
    static ADDRESS: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"(://[^\s:/@]*:)([^\s/@"'{$]{4,})@"#).expect("the pattern is valid")
    });
    let replaced = ADDRESS.replace_all(text, |parts: &Captures<'_>| {
        format!("{}{{{{{OF_CALLER}{}}}}}@", &parts[1], secrets::set_aside("password", &parts[2]))
    });
    replaced.into_owned()
}

/// Whether a program would get these very characters if they were read as a number.
fn survives_as_number(written: &str) -> bool {
    match written.parse::<i64>() {
        Ok(number) => number.to_string() == written,
        Err(_) => {
            let is_same = |number: f64| number.is_finite() && number.to_string() == written;
            written.contains('.') && written.parse().is_ok_and(is_same)
        }
    }
}

/// `None` if the text at this path has no secret among other things, or cannot have placeholders.
fn with_placeholders(path: &[String], before: &str, text: &str) -> Option<String> {
    let hidden = match role(path)? {
        Role::Command => without_secrets(before, text),
        Role::Named(_) if path.iter().any(|key| key == "files") => in_address(text),
        Role::Named(_) => without_secrets("", text),
        Role::Assignment | Role::Text => return None,
    };
    (hidden != text).then_some(hidden)
}

/// A single value, with its path.
type Leaf<'a> = (Vec<String>, &'a Spanned<DeValue<'a>>);

fn gather<'a>(path: &[String], value: &'a Spanned<DeValue<'a>>, leaves: &mut Vec<Leaf<'a>>) {
    match value.get_ref() {
        DeValue::Array(items) => items.iter().for_each(|item| gather(path, item, leaves)),
        DeValue::Table(table) => {
            for (key, item) in table.iter() {
                gather(&below(path, key.get_ref()), item, leaves);
            }
        }
        _ => leaves.push((path.to_vec(), value)),
    }
}

/// The text of a value at this path, with the changes. Each line keeps its number.
fn rewritten(text: &str, path: &[String], value: &Spanned<DeValue<'_>>) -> String {
    let mut leaves = Vec::new();
    gather(path, value, &mut leaves);
    leaves.sort_by_key(|(_, value)| value.span().start);
    for (_, value) in leaves.iter().filter(|(path, _)| path.last().is_some_and(|it| it == FROM_ENV))
    {
        value.get_ref().as_str().into_iter().for_each(secrets::reserve);
    }

    for text in leaves.iter().filter_map(|(_, value)| value.get_ref().as_str()) {
        let variables = text.split(OF_CALLER).skip(1).filter_map(|rest| rest.split_once('}'));
        variables.for_each(|(variable, _)| secrets::reserve(variable.trim()));
    }

    let (mut changed, mut done, mut word_before) = (String::new(), 0, "");
    for (path, value) in &leaves {
        let (Range { start, end }, value) = (value.span(), value.get_ref());
        let (Some(role), Some(written)) = (role(path), text.get(start..end)) else { continue };
        let (read, breaks) = (value.as_str().unwrap_or(written), written.matches('\n').count());
        let before = std::mem::replace(&mut word_before, read);
        let new = match (reference(role, read), value) {
            (Some(table), _) => table.replacen('{', &format!("{{{}", "\n".repeat(breaks)), 1),
            (None, _) if let Some(hidden) = with_placeholders(path, before, read) => {
                // A backslash at the end of a line joins it to the next.
                let (quoted, joints) = (json!(hidden).to_string(), "\\\n".repeat(breaks));
                format!("\"\"{}{joints}\"\"\"", &quoted[..quoted.len() - 1])
            }
            (None, DeValue::String(_) | DeValue::Boolean(_)) => continue,
            (None, _) if survives_as_number(written) => continue,
            (None, _) => inline(&json!(written)),
        };
        // The parser's recovery from a mistake can give overlapping places.
        if let Some(before) = text.get(done..start) {
            changed.extend([before, &new]);
            done = end;
        }
    }
    changed + &text[done..]
}

/// The text of a scenario with its numbers in quotes where they are texts, and with references in place of its secrets.
pub(crate) fn file(text: String) -> String {
    if !["machine", "job", "vars", "env", "command", "script"].iter().any(|key| text.contains(key))
    {
        return text;
    }
    // Its mistakes are reported later, and their lines must not show a secret either.
    let (table, _) = DeTable::parse_recoverable(&text);
    rewritten(&text, &[], &Spanned::new(0..0, DeValue::Table(table.into_inner())))
}

/// The same for one value on the command line, which needs no quotes.
fn item(path: &[String], text: &str) -> String {
    if let Some(value) =
        DeValue::parse(text).ok().filter(|_| text.starts_with(['"', '\'', '[', '{']))
    {
        return rewritten(text, path, &value);
    }
    let Some(role) = role(path) else {
        // The error for a mistyped table, as in `var.token=…`, would quote the value.
        return match path {
            [table, .., name] if table != "protocol" && table != "expect" => {
                reference(Role::Named(name), text).unwrap_or(text.to_owned())
            }
            _ => text.to_owned(),
        };
    };

    // Otherwise the short form would take `10min` for a time, and `a;b` for a list.
    let begins_like_number = text.starts_with(|it: char| it.is_ascii_digit() || "+-".contains(it));
    let is_changed = begins_like_number && !survives_as_number(text)
        || text.contains([';', '<', '>'])
        || ["inf", "nan"].contains(&text);
    match reference(role, text) {
        Some(table) => table,
        None if let Some(hidden) = with_placeholders(path, "", text) => inline(&json!(hidden)),
        None if is_changed && matches!(role, Role::Named(_)) => inline(&json!(text)),
        None => text.to_owned(),
    }
}

/// The same for a word `PATH=VALUE`. Unless it belongs to `--set`, its commas separate the values of an axis.
pub(super) fn word(word: &str, is_one_value: bool) -> String {
    let Some((key, value)) = word.split_once('=') else { return word.to_owned() };
    if key == "--set" || key == "--over" {
        return format!("{key}={}", self::word(value, key == "--set"));
    }
    format!("{key}={}", values(&below(&[], key.trim()), value, is_one_value))
}

fn values(path: &[String], value: &str, is_one_value: bool) -> String {
    if is_one_value || DeValue::parse(value).is_ok() {
        return item(path, value);
    }

    let list = format!("[{value}]");
    let values = match DeValue::parse(&list) {
        Ok(items) => rewritten(&list, path, &items),
        Err(_) => {
            format!("[{}]", Vec::from_iter(value.split(',').map(|it| item(path, it))).join(","))
        }
    };
    values[1..values.len() - 1].to_owned()
}

/// The words of this process, beginning with its name. Those after `--` belong to another program.
pub(crate) fn command_line() -> Vec<OsString> {
    let mut typed = std::env::args_os().peekable();
    let mut words = Vec::from_iter(typed.next());
    while let Some(next) = typed.next_if(|next| next != "--") {
        let Some(mut text) = next.to_str().map(str::to_owned) else {
            words.push(next);
            continue;
        };
        // A blank may have torn a value from its word, as in `vars.token= abc`.
        let is_named = |(key, _)| matches!(role(&below(&[], key)), Some(Role::Named(_)));
        let is_open = |text: &str| {
            text.split_once('=').is_some_and(|(_, it)| it.is_empty() || it.ends_with(','))
        };
        let is_value = |next: &OsString| {
            next.to_str().is_some_and(|it| !it.contains('=') && !it.starts_with('-'))
        };
        if text.split_once('=').is_some_and(is_named) {
            while let Some(value) = typed.next_if(|next| is_open(&text) && is_value(next)) {
                text += &value.to_string_lossy();
            }
        }
        words.push(word(&text, words.last().is_some_and(|flag| flag == "--set")).into());
    }
    words.extend(typed);
    words
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{file, word};

    #[test]
    fn words_keep_their_text() {
        for (typed, read) in [
            ("vars.version=3.10", r#"vars.version="3.10""#),
            ("vars.version=3.9,3.10", r#"vars.version=3.9,"3.10""#),
            ("vars.wait=10min,never", r#"vars.wait="10min",never"#),
            ("--set=vars.list=1,2", r#"--set=vars.list="1,2""#),
            (
                "machine[0].env.WORD_TOKEN=made=up",
                r#"machine[0].env.WORD_TOKEN={from_env="WORD_TOKEN"}"#,
            ),
            ("var.lost_key=made-up", r#"var.lost_key={from_env="LOST_KEY"}"#),
            ("vars={inner_key='made-up'}", r#"vars={inner_key={from_env="INNER_KEY"}}"#),
        ] {
            assert_eq!(word(typed, false), read);
        }
        for same in ["loss=0.10,1.50", "vars.count=5", "vars.mode=a,b", "rto<=5s", "keys=5"] {
            assert_eq!(word(same, false), same);
        }
    }

    #[test]
    fn a_file_keeps_its_lines() {
        let text = "vars.v = 3.10\nrate = 1.50\n[job]\nfiles.'tls.key' = '''\nmade-up\n'''\ncommand = ['a', 1.0, 2]\n";
        let read = "vars.v = \"3.10\"\nrate = 1.50\n[job]\nfiles.'tls.key' = {\n\nfrom_env=\"TLS_KEY\"}\ncommand = ['a', \"1.0\", 2]\n";
        assert_eq!(file(text.to_owned()), read);
        assert!(read.parse::<toml::Table>().is_ok());
        for line in ["env.BARE_TOKEN = made-up", "env.OPTIONS = '-Xss1m -Ddb.token=made-up'"] {
            assert!(!file(line.to_owned()).contains("made-up"), "{line}");
        }
    }

    #[test]
    fn a_secret_among_other_words_becomes_a_placeholder() {
        for (written, read) in [
            ("'x -v --a-token made-up -n 1'", "x -v --a-token {{env.A_TOKEN}} -n 1"),
            ("'''\nx\n --b-key=\"made up\"'''", "x\n --b-key=\"{{env.B_KEY}}\""),
            ("['x', '--c-key', 'made up']", "{{env.C_KEY}}"),
            ("['sh', '-c', 'D_KEY=made-up x']", "D_KEY={{env.D_KEY}} x"),
            (r#""sh -c 'x --e-key=made-up'""#, "sh -c 'x --e-key={{env.E_KEY}}'"),
            (r#"'sh -c "a;F_KEY=made-up; x"'"#, r#"sh -c "a;F_KEY={{env.F_KEY}}; x""#),
            (r#"'sh -c "x --g-key \"made up\""'"#, r#"sh -c "x --g-key \"{{env.G_KEY}}\"""#),
            ("'env -i H_KEY=made-up x'", "env -i H_KEY={{env.H_KEY}} x"),
            ("'x --set=db.i_key=made-up'", "x --set=db.i_key={{env.DB_I_KEY}}"),
            (r#"'x -d "host=db j_pass=made-up"'"#, r#"x -d "host=db j_pass={{env.J_PASS}}""#),
            ("'x db/?a=1&k_token=made-up'", "x db/?a=1&k_token={{env.K_TOKEN}}"),
            ("'x -c max(a,key=abs_of)'", "x -c max(a,key=abs_of)"),
            ("'x pg://app:made-up@db/a'", "x pg://app:{{env.PASSWORD}}@db/a"),
            (
                "'x --auth trust --key {{key}} --key-file abcd'",
                "x --auth trust --key {{key}} --key-file abcd",
            ),
        ] {
            let text = format!("[job]\ncommand = {written}\n");
            let changed = file(text.clone());
            assert_eq!(changed.lines().count(), text.lines().count());

            let command = &changed.parse::<toml::Table>().unwrap()["job"]["command"];
            assert_eq!(
                command.as_array().map_or(command, |it| it.last().unwrap()).as_str(),
                Some(read)
            );
        }
    }

    proptest! {
        #![proptest_config(crate::formats::input::seeded())]

        #[test]
        fn a_number_comes_back_as_it_was_written(number in r"[+-]?[1-9](_?[0-9]){0,2}(\.[0-9]{1,3})?(e[0-9])?") {
            let root: toml::Table = file(format!("vars.v = {number}")).parse().unwrap();
            let given = match &root["vars"]["v"] {
                toml::Value::String(text) => text.clone(),
                toml::Value::Float(float) => float.to_string(),
                other => other.to_string(),
            };
            prop_assert_eq!(given, number);
        }

        #[test]
        fn any_text_keeps_its_lines(text in r#"(vars\.|any_key|job\.command=|--key abcd|[=\[\]{},"'\n é]|1\.50|''')*"#) {
            prop_assert_eq!(file(text.clone()).lines().count(), text.lines().count());
            word(&text, false);
        }
    }
}
