//! The user of a program, in the files `/etc/passwd` and `/etc/group`.

use std::path::Path;

use crate::program::{HOME, Program};

const USERS: &str = "/etc/passwd";
const GROUPS: &str = "/etc/group";

/// Where the numbers of ordinary users begin.
const FIRST_ID: u32 = 1000;

/// The name of a line of either file, and its first two numbers. A group has only one.
fn fields(line: &str) -> Option<(&str, [u32; 2])> {
    let mut fields = line.split(':');
    let (name, _password, id) = (fields.next()?, fields.next()?, fields.next()?.parse().ok()?);
    Some((name, [id, fields.next().and_then(|it| it.parse().ok()).unwrap_or(id)]))
}

/// The numbers of a user and of its group. It is added to the texts of both files if they lack it.
fn find_or_add(name: &str, [users, groups]: &mut [String; 2]) -> [u32; 2] {
    let is_meant = |(own, [id, _]): &(&str, [u32; 2])| *own == name || name.parse() == Ok(*id);
    if let Some((_, ids)) = users.lines().filter_map(fields).find(is_meant) {
        return ids;
    }

    let taken =
        Vec::from_iter(users.lines().chain(groups.lines()).filter_map(fields).map(|it| it.1[0]));
    let free = (FIRST_ID..).find(|id| !taken.contains(id)).expect("a file is finite");
    let id = name.parse().unwrap_or(free);
    *users = format!("{}\n{name}:x:{id}:{id}::{HOME}:/bin/sh\n", users.trim_end());
    *groups = format!("{}\n{name}:x:{id}:\n", groups.trim_end());
    [id; 2]
}

/// The numbers of its user and its group, and the program with the files that have them.
pub(super) fn with_user(program: &Program) -> ([u32; 2], Program) {
    let Some(name) = &program.user else { return ([0; 2], program.clone()) };
    let mut texts = [USERS, GROUPS].map(|path| {
        let own = program.files.get(Path::new(path)).cloned().flatten();
        String::from_utf8_lossy(&own.or_else(|| std::fs::read(path).ok()).unwrap_or_default())
            .into_owned()
    });

    let ids = find_or_add(name, &mut texts);
    let [users, groups] = texts;
    (ids, program.clone().file(USERS, users).file(GROUPS, groups))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 64, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn a_user_is_added_once_with_a_free_number(name in "[d-z]{1,8}", lines in "([a-c]:x:100[0-3]:[0-9]:.{0,5}\r?\n|#?[:0-9]{0,4}\n){0,5}") {
            let mut texts = [lines.clone(), String::new()];
            let [user, group] = super::find_or_add(&name, &mut texts);
            let is_taken = lines.contains(&format!(":x:{user}:"));
            prop_assert!(user == group && !is_taken);

            let added = texts.clone();
            prop_assert_eq!(super::find_or_add(&name, &mut texts), [user, group]);
            prop_assert_eq!(texts, added);
        }
    }
}
