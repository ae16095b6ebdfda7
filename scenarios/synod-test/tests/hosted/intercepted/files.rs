//! The files of std.

use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::Path;

use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use sampling::{sample, size};
use synod_test::{Test, record};

use super::completes;
use crate::{failing, fails, folder, fresh, unshrunk};

fn rising(test: Test) -> Test {
    test.faults("crash").always("epochs rise", |seen: &[usize]| seen.is_sorted_by(|a, b| a < b))
}

#[test]
fn a_replaced_file_needs_its_own_sync_and_that_of_its_directory() {
    let test = |syncs_file: bool, directory: &'static str| {
        rising(unshrunk().nodes(1, async move |_| {
            fs::create_dir_all("state")?;
            fs::create_dir_all("other")?;
            let epoch = fs::read("state/epoch").unwrap_or_default().len() + 1;
            fs::write("state/new", vec![b'+'; epoch])?;
            if syncs_file {
                File::open("state/new")?.sync_all()?;
            }
            fs::rename("state/new", "state/epoch")?;
            fs::write("other/file", "")?;
            tokio::fs::File::open(directory).await?.sync_all().await?;
            record(epoch);
            Ok(())
        }))
    };
    fails(test(false, "state"), &["has lost unsynced writes to /state/epoch"]);
    for wrong in sample(1, ["other", ".", "state/epoch"]) {
        fails(test(true, wrong), &["`epochs rise` is violated", "the directory was not synced"]);
    }
    test(true, "state").runs(size(2, 40)).run();
}

#[test]
fn the_own_module_needs_a_sync_of_the_directory_too() {
    let node = async |_| {
        let file = synod_test::fs::File::options().create(true).write(true).open("epoch").await?;
        let epoch = file.metadata().await?.len() + 1;
        file.set_len(epoch).await?;
        file.sync_all().await?;
        record(epoch as usize);
        Ok(())
    };
    rising(fresh().nodes(1, node)).faults("crash kill").set("file_system=common").run();
    fails(rising(unshrunk().nodes(1, node)), &["the directory was not synced"]);
}

#[test]
fn directories_reach_the_disk_in_any_order_and_a_handle_follows_its_own() {
    let node = async |_| {
        if fs::exists("empty")? {
            record(["one/file", "two/file"].map(|path| Path::new(path).exists()));
            assert!(fs::exists("moved/file")?);
            return Ok(());
        }
        assert!(
            synod_test::wall_clock().duration_since(std::time::UNIX_EPOCH)?.as_secs() == 0,
            "lost"
        );
        for directory in ["one", "two", "new"] {
            fs::create_dir(directory)?;
        }
        let handle = File::open("new")?;
        fs::rename("new", "moved")?;
        fs::write("moved/file", "")?;
        handle.sync_all()?;
        File::open(".")?.sync_all()?;
        fs::create_dir("empty")?;
        File::open("empty")?.sync_all()?;
        fs::write("one/file", "")?;
        Ok(fs::write("two/file", "")?)
    };
    let test = fresh().unix_time(0).nodes(1, node).faults("crash=n0 at=2s for=1ms");
    test.sometimes("only the later", |seen: &[[bool; 2]]| seen == [[false, true]])
        .runs(size(8, 40))
        .run();
}

#[test]
fn a_failure_lists_the_real_files_that_were_read() {
    let node = async |_| Err(fs::read_to_string("Cargo.toml")?[..9].into());
    fails(failing().nodes(1, node), &["returned an error: [package]", "real files: Cargo.toml"]);
}

#[test]
fn a_lock_excludes_other_handles_until_it_is_closed() {
    completes(fresh(), async || {
        let (one, other) = (File::create("lock")?, File::open("lock")?);
        one.lock()?;
        other.try_lock_shared().unwrap_err();
        drop(one);
        Ok(other.try_lock()?)
    });
}

const PATHS: [&str; 7] = ["a", "b", "d", "d/a", "d/e", "d/e/a", "b/a"];

fn apply(root: &Path, (operation, one, other): (u8, usize, usize)) -> io::Result<String> {
    let [path, to] = [one, other].map(|it| root.join(PATHS[it]));
    match operation {
        0 => fs::write(path, PATHS[other])?,
        1 => File::options().append(true).open(path)?.write_all(b"+")?,
        2 => fs::create_dir_all(path)?,
        3 => fs::rename(path, to)?,
        4 => fs::remove_file(path)?,
        5 => fs::remove_dir(path)?,
        6 => fs::remove_dir_all(path)?,
        7 => fs::hard_link(path, to)?,
        8 => _ = fs::copy(path, to)?,
        9 => _ = File::create_new(path)?,
        _ => {
            let (mut file, mut text) =
                (File::options().read(true).write(true).open(path)?, String::new());
            file.seek(SeekFrom::End(other as i64 - 3))?;
            file.write_all(b"x")?;
            file.rewind()?;
            file.read_to_string(&mut text)?;
            return Ok(text);
        }
    }
    Ok(String::new())
}

fn tree(path: &Path) -> String {
    let Ok(entries) = fs::read_dir(path) else { return fs::read_to_string(path).unwrap() };
    let mut entries =
        Vec::from_iter(entries.map(Result::unwrap).map(|it| (it.file_name(), tree(&it.path()))));
    entries.sort();
    format!("{entries:?}")
}

/// The operations run on some real files, and then in a node over a new copy of those.
#[test]
fn any_operations_do_what_they_do_on_the_real_disk_and_leave_it_alone() {
    let operations = prop::collection::vec((0..11_u8, 0..PATHS.len(), 0..PATHS.len()), 25);
    let count: usize = size(3, 40);
    let cases = prop::collection::vec(operations, count)
        .new_tree(&mut TestRunner::deterministic())
        .unwrap()
        .current();
    let (test, root) = (fresh(), folder().with_extension("real"));
    let prepare = || {
        _ = fs::remove_dir_all(&root);
        for number in 0..count {
            fs::create_dir_all(root.join(format!("{number}/d"))).unwrap();
            for path in ["a", "d/a"] {
                fs::write(root.join(format!("{number}/{path}")), "real").unwrap();
            }
        }
        tree(&root)
    };
    let results = move |root: &Path| {
        let mut results = Vec::new();
        for (number, operations) in cases.iter().enumerate() {
            let root = root.join(number.to_string());
            results.extend(operations.iter().map(|it| (*it, apply(&root, *it).ok(), tree(&root))));
        }
        results
    };

    prepare();
    let expected = results(&root);
    let (before, shared) = (prepare(), root.clone());
    completes(test.set("sync=0ms"), async move || {
        for (simulated, real) in results(&shared).iter().zip(&expected) {
            assert_eq!(simulated, real);
        }
        Ok(())
    });
    assert_eq!(tree(&root), before);
}
