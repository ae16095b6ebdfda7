//! What a crash does to files.

use std::io::{ErrorKind, SeekFrom};

use synod_test::prelude::*;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};
use tokio::time::sleep;

use crate::{failing, fails, fresh, passing};

#[test]
fn unsynced_writes_are_lost_kept_or_torn_and_stay_so() {
    let node = async |_| {
        if let Ok(text) = fs::read_to_string("log").await {
            record(text);
            return Ok(());
        }
        let mut log = fs::File::create("log").await?;
        log.write_all(b"safe").await?;
        log.sync_data().await?;
        fs::File::open(".").await?.sync_all().await?;
        log.write_all(b" maybe").await?;
        // The sync of another file does not help.
        Ok(fs::File::create("other").await?.sync_all().await?)
    };
    fresh()
        .nodes(1, node)
        .faults("crash=n0 at=1s for=10ms crash=n0 at=1011ms for=10ms crash=n0 at=2s for=10ms")
        .set("tearing=prefix")
        .always("a prefix", |seen: &[String]| {
            seen[0].len() >= 4 && "safe maybe".starts_with(&seen[0])
        })
        .always("stable", |seen: &[String]| seen.iter().all(|it| *it == seen[0]))
        .sometimes("lost", |seen: &[String]| seen.len() == 3 && seen[0] == "safe")
        .sometimes("torn", |seen: &[String]| (5..10).contains(&seen[0].len()))
        .sometimes("kept", |seen: &[String]| seen[0] == "safe maybe")
        .run();
}

#[test]
fn a_rename_needs_a_sync_before_it() {
    let test = |test: Test, syncs: bool| {
        test.faults("crash").nodes(1, async move |_| {
            assert!(fs::read("state").await.ok().is_none_or(|it| it == b"whole"), "damaged");
            let mut file = fs::File::create("./state.new").await?;
            file.write_all(b"whole").await?;
            if syncs {
                file.sync_all().await?;
            }
            fs::rename("state.new", "state").await?;
            Ok(fs::File::open(".").await?.sync_all().await?)
        })
    };
    fails(test(failing(), false), &["damaged", "files.rs:", "has lost unsynced writes to /state"]);
    test(passing(), true).run();
}

#[test]
fn destructors_neither_send_nor_write_in_a_crash() {
    struct Farewell(fs::File);
    impl Drop for Farewell {
        fn drop(&mut self) {
            send(1, ());
            let write = std::pin::pin!(self.0.write_all(b"bye"));
            let _ = write.poll(&mut std::task::Context::from_waker(std::task::Waker::noop()));
        }
    }
    fresh()
        .nodes(1, async |_| {
            fs::read("file").await.into_iter().for_each(|it| record(it.len()));
            let _guard = Farewell(fs::File::create("file").await?);
            std::future::pending().await
        })
        .nodes(1, async |_| panic!("a message from {}", recv::<()>().await.0))
        .faults("crash")
        .always("empty", |lengths: &[usize]| lengths.iter().all(|it| *it == 0))
        .run();
}

#[test]
fn a_stalled_disk_holds_syncs_but_no_message() {
    fresh()
        .nodes(1, async |_| {
            sleep(Duration::from_secs(1)).await;
            fs::write("file", "text").await?;
            send(1, ());
            fs::File::open("file").await?.sync_all().await?;
            record("synced");
            Ok(())
        })
        .nodes(1, async |_| {
            recv::<()>().await;
            sleep(Duration::from_millis(500)).await;
            record("received");
            Ok(())
        })
        .faults("disk-stall=n0 at=500ms for=2s")
        .eventually("in order", |seen: &[&str]| seen == ["received", "synced"])
        .runs(2)
        .run();
}

#[test]
fn files_behave_as_those_of_std() {
    let node = async |_| {
        fs::create_dir_all("data/empty").await?;
        let mut file = fs::File::create_new("data/a").await?;
        file.write_all(b"abc").await?;
        file.seek(SeekFrom::End(1)).await?;
        file.write_all(b"d").await?;
        assert_eq!(fs::read("/data/a").await?, b"abc\0d");
        assert_eq!(
            fs::File::create_new("data/a").await.unwrap_err().kind(),
            ErrorKind::AlreadyExists
        );
        assert!(fs::File::open("data/a").await?.write_all(b"x").await.is_err());
        assert_eq!(file.set_len(u64::MAX).await.unwrap_err().kind(), ErrorKind::FileTooLarge);
        assert_eq!(fs::read_dir("data").await?.next_entry().await?.unwrap().file_name(), "a");
        fs::remove_file("data/a").await?;
        assert_eq!(fs::read("data/a").await.unwrap_err().kind(), ErrorKind::NotFound);
        file.rewind().await?;
        record(file.read_u8().await?);
        Ok(())
    };
    fresh().nodes(1, node).sometimes("still open", |seen: &[u8]| seen == b"a").runs(1).run();
}
