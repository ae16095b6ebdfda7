//! Servers as Debian and conda-forge package them. `.ci/full` installs these.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::Duration;

use synod_test::{Program, TaskResult, Test, call};

use crate::client::test_of;
use crate::languages::python;
use crate::{fails, fresh};

/// Returns the answer once it has this text, or has ended.
fn exchange(port: u16, request: &[u8], end: &[u8]) -> TaskResult<String> {
    let mut stream = TcpStream::connect(("n0", port))?;
    stream.set_read_timeout(Some(Duration::from_secs(1)))?;
    stream.write_all(request)?;

    let (mut answer, mut part) = (Vec::new(), [0; 4096]);
    while !answer.windows(end.len()).any(|it| it == end)
        && let count @ 1.. = stream.read(&mut part)?
    {
        answer.extend(&part[..count]);
    }
    Ok(String::from_utf8_lossy(&answer).into_owned())
}

fn expect(port: u16, request: &[u8], text: &str) -> TaskResult {
    let answer = exchange(port, request, text.as_bytes())?;
    if answer.contains(text) { Ok(()) } else { Err(answer.into()) }
}

/// The operation must succeed in a run without faults, and again after a kill.
#[track_caller]
fn serves(test: Test, operation: fn() -> TaskResult) {
    let test =
        fresh(test).clients(1, async move |_| operation()).recovers().shrink_for(Duration::ZERO);
    test.faults("kill=n0 at=2s for=100ms").set("rate=1/s").runs(1).run();
}

fn nginx() -> Program {
    Program::new("/usr/sbin/nginx")
        .args(["-g", "daemon off; master_process off;"])
        .directory("/var/www/html")
        .file("/var/www/html/index.html", "the page")
}

fn get_page() -> TaskResult {
    expect(80, b"GET / HTTP/1.0\r\n\r\n", "the page")
}

#[test]
#[ignore = "long: needs nginx"]
fn nginx_serves_with_its_packaged_configuration() {
    serves(Test::new().program("web", nginx()), get_page);
}

#[test]
#[ignore = "long: needs nginx"]
fn nginx_serves_with_its_workers() {
    let server = Program::new("/usr/sbin/nginx")
        .args(["-g", "daemon off;"])
        .directory("/var/www/html")
        .file("/var/www/html/index.html", "the page");
    serves(Test::new().program("web", server), get_page);
}

#[test]
#[ignore = "long: needs HAProxy and nginx"]
fn haproxy_passes_requests_on() {
    let configuration = "defaults\n mode http\n timeout connect 1s\n timeout client 1s\n timeout server 1s\n\
                         listen web\n bind :80\n server only web:80 check\n";
    let proxy = Program::new("/usr/sbin/haproxy")
        .args(["-db", "-f", "proxy.cfg"])
        .file("proxy.cfg", configuration);
    serves(Test::new().program("proxy", proxy).program("web", nginx()), get_page);
}

#[test]
#[ignore = "long: needs SeaweedFS"]
fn seaweedfs_stores_a_file() {
    let server = Program::new("weed")
        .args(["server", "-dir=data", "-ip=n0", "-ip.bind=0.0.0.0", "-filer"])
        .args(["-master.telemetry=false", "-master.volumeSizeLimitMB=16"])
        .directory("data");
    serves(Test::new().program("files", server).timescale(Duration::from_secs(4)), || {
        expect(8888, b"PUT /file HTTP/1.0\r\nContent-Length: 8\r\n\r\nthe text", " 201 ")?;
        expect(8888, b"GET /file HTTP/1.0\r\n\r\n", "the text")
    });
}

/// It starts `getconf` at each boot.
#[test]
#[ignore = "long: needs Consul"]
fn consul_stores_a_key() {
    let server = Program::new("consul")
        .args(["agent", "-server", "-bootstrap", "-data-dir=data", "-bind=10.0.0.1"])
        .args(["-client=0.0.0.0", "-hcl", "disable_update_check = true"])
        .args(["-hcl", "performance { raft_multiplier = 1 }"]);
    serves(Test::new().program("store", server).timescale(Duration::from_secs(2)), || {
        expect(8500, b"PUT /v1/kv/key HTTP/1.0\r\nContent-Length: 8\r\n\r\nthe text", "true")?;
        expect(8500, b"GET /v1/kv/key?raw&consistent HTTP/1.0\r\n\r\n", "the text")
    });
}

/// A document of BSON, from its encoded elements.
fn document(elements: &[u8]) -> Vec<u8> {
    [&(elements.len() as u32 + 5).to_le_bytes(), elements, &[0]].concat()
}

fn text(name: &str, value: &str) -> Vec<u8> {
    let length = (value.len() as u32 + 1).to_le_bytes();
    [&[2], name.as_bytes(), &[0], &length, value.as_bytes(), &[0]].concat()
}

/// An `OP_MSG` with one command.
fn command(elements: &[u8]) -> Vec<u8> {
    let body = document(&[elements, &text("$db", "test")].concat());
    let header = [body.len() as u32 + 21, 1, 0, 2013, 0].map(u32::to_le_bytes).concat();
    [&header[..], &[0], &body].concat()
}

#[test]
#[ignore = "long: needs MongoDB"]
fn mongodb_stores_a_document() {
    let server =
        Program::new("mongod").args(["--dbpath", "data", "--bind_ip_all"]).directory("data");
    let test = Test::new().program("db", server.user("mongodb"));

    // It seeds itself with the processor's entropy. Where that cannot be hidden, Synod must say so instead of passing.
    if !std::fs::read_to_string("/proc/cpuinfo").unwrap().contains("cpuid_fault") {
        fails(test.clients(1, async |_| Ok(())).runs(1), &["nondeterminism", "rdrand"]);
        return;
    }
    serves(test, || {
        let list = document(&[&b"\x030\0"[..], &document(&text("note", "the text"))].concat());
        let insert = [&text("insert", "notes")[..], b"\x04documents\0", &list].concat();
        expect(27017, &command(&insert), "ok")?;
        expect(27017, &command(&text("find", "notes")), "the text")
    });
}

fn sqlite(synchronous: &str) -> Test {
    let server = Program::new(python()).args(["languages/wal.py", synchronous]);
    test_of(server).faults("crash kill").shrink_for(Duration::ZERO)
}

#[test]
#[ignore = "long: needs Python"]
fn the_wal_of_sqlite_loses_commits_only_below_full() {
    fails(
        sqlite("NORMAL").runs(5),
        &[
            "`linearizability` is violated",
            "has lost unsynced writes to /store.db-wal",
            "also fails",
        ],
    );
    fresh(sqlite("FULL")).runs(40).run();
}

fn redis(flags: &[&str]) -> Test {
    let server =
        Program::new("redis-server").args(["--protected-mode", "no", "--save", ""]).args(flags);
    let client = async |op: synod_test::Op| {
        let written = op.pick([None, Some(op.id())]);
        let request = written.map_or("GET key\r\nPING\r\n".to_owned(), |value| {
            format!("SET key {value}\r\nPING\r\n")
        });
        let ask = async {
            let answer = exchange(6379, request.as_bytes(), b"PONG\r\n")?;
            match Vec::from_iter(answer.lines())[..] {
                ["+OK", "+PONG"] => TaskResult::Ok(written),
                ["$-1", "+PONG"] => Ok(None),
                [_, value, "+PONG"] => Ok(Some(value.parse()?)),
                _ => Err(answer.into()),
            }
        };
        call(written, ask).await.map(drop)
    };
    let register = |value: &mut Option<u64>, written: &Option<u64>| {
        *value = written.or(*value);
        *value
    };
    let test = Test::new().program("cache", server).clients(2, client).linearizable(None, register);
    test.recovers().shrink_for(Duration::ZERO)
}

#[test]
#[ignore = "long: needs Redis"]
fn redis_that_rejects_every_write_fails() {
    let test = redis(&["--min-replicas-to-write", "1"]).runs(4);
    fails(test, &["no call observed a write that had succeeded"]);
}

#[test]
#[ignore = "long: needs Redis"]
fn redis_relies_on_the_order_of_appends() {
    let test = || {
        redis(&["--appendonly", "yes", "--appendfsync", "always"])
            .faults("crash")
            .start_up(Duration::from_millis(100))
            .runs(60)
    };
    fails(test(), &["Bad file format", "a file can grow before the appended bytes"]);
    fresh(test()).set("file_system=common").run();

    let warnings = fresh(test()).known("Bad file format").try_run().unwrap().warnings;
    assert!(warnings[0].ends_with("which is known"), "{warnings:?}");
}
