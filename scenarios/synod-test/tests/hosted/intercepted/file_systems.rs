//! Code that relies on what common file systems do, and the rule that its failure names.

use std::fs::{self, File};
use std::io::{self, Write as _};

use sampling::size;
use synod_test::prelude::*;

use crate::{fails, unshrunk};

const COMMON: &str = "file_system=common";

/// Writes once, and looks at the disk after the power has failed at this time.
fn after_crash(
    at: &str,
    write: fn() -> io::Result<()>,
    is_intact: fn() -> io::Result<bool>,
) -> Test {
    let node = async move |_| {
        if fs::exists("booted")? {
            record(is_intact().unwrap_or(false));
        } else {
            fs::write("booted", "")?;
            sync(".")?;
            write()?;
        }
        Ok(())
    };
    let test = unshrunk().nodes(1, node).always("intact", |seen: &[bool]| !seen.contains(&false));
    test.faults(&format!("crash=n0 at={at} for=100ms")).set("requests=1")
}

fn sync(path: &str) -> io::Result<()> {
    File::open(path)?.sync_all()
}

#[track_caller]
fn depends_on(rule: &str, test: impl Fn() -> Test) {
    fails(test(), &["This failure depends on a strict rule of the disk", rule, COMMON]);
    test().set(COMMON).runs(size(4, 100)).run();
}

#[test]
fn the_sync_of_a_file_covers_its_name() {
    let write = || {
        fs::create_dir("data")?;
        fs::write("data/log", "one")?;
        sync("data/log")
    };
    depends_on("does not make its name durable", || {
        after_crash("1s", write, || Ok(fs::read("data/log")? == b"one"))
    });
}

#[test]
fn an_append_leaves_no_zeros() {
    let write = || {
        let mut log = File::create("log")?;
        sync(".")?;
        (0..4).try_for_each(|_| log.write_all(&[1; 700]))
    };
    depends_on("can grow before the appended bytes", || {
        after_crash("1s", write, || Ok(!fs::read("log")?.contains(&0)))
    });
}

#[test]
fn a_replacing_rename_follows_its_data() {
    let write = || {
        fs::write("value", "old")?;
        sync("value")?;
        fs::write("new", "new")?;
        fs::rename("new", "value")?;
        sync(".")
    };
    depends_on("a rename can reach the disk before", || {
        after_crash("1s", write, || Ok(fs::read("value")? == b"new"))
    });
}

#[test]
fn names_change_in_their_order() {
    let write = || ["data", "index"].into_iter().try_for_each(|name| fs::write(name, ""));
    depends_on("can overtake that of another", || {
        after_crash("1s", write, || Ok(fs::exists("data")? || !fs::exists("index")?))
    });
}

#[test]
fn only_old_changes_are_written_back() {
    let test = |at| after_crash(at, || fs::write("log", "one"), || Ok(fs::read("log")? == b"one"));
    depends_on("never written back", || test("36s"));
    fails(test("29s"), &["The case also fails with the milder disk"]);
    fails(test("29s").set(COMMON), &["`intact` is violated"]);
}

#[test]
fn another_failure_on_the_milder_disk_is_no_pass() {
    let write = || fs::write("log", "one").and_then(|()| sync("log"));
    let panics_if_kept = || {
        assert!(!fs::exists("log")?, "it cannot read its log");
        Ok(false)
    };
    let test = after_crash("1s", write, panics_if_kept).set("loses_all=true");
    fails(test, &["`intact` is violated", "the case fails in another way (no panic)"]);
}

#[test]
fn overwrites_are_still_reordered() {
    let write = || {
        fs::write("table", [1; 2048])?;
        sync("table")?;
        File::options().write(true).open("table")?.write_all(&[2; 2048])
    };
    let is_in_order = || Ok(fs::read("table")?.is_sorted_by(|one, next| one >= next));
    fails(after_crash("1s", write, is_in_order).set(COMMON), &["have old data or zeros"]);
}

#[test]
fn a_torn_sector_is_named() {
    let write = || {
        fs::write("table", [1; 100])?;
        sync("table")?;
        sync(".")?;
        File::options().write(true).open("table")?.write_all(&[2; 100])
    };
    let is_whole = || Ok(fs::read("table")?.windows(2).all(|pair| pair[0] == pair[1]));
    let test = after_crash("1s", write, is_whole).set("tearing=bytes");
    fails(test, &["a sector can be torn", "tearing=sectors"]);
}
