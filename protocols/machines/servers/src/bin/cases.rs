//! Small programs for the tests. The first argument chooses one.

#![expect(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "these are what is simulated"
)]

use std::hash::{BuildHasher as _, RandomState};
use std::hint::black_box;
use std::io::{self, Write as _};
use std::net::{TcpStream, ToSocketAddrs as _};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Mutex, OnceLock};
use std::time::{Duration, Instant};
use std::{env, fs, process, thread};

use rayon::prelude::*;

fn main() -> io::Result<()> {
    let words = Vec::from_iter(env::args().skip(1));
    match Vec::from_iter(words.iter().map(String::as_str))[..] {
        ["globals"] => use_globals(),
        ["worker"] => work_for_database()?,
        ["files"] => use_files()?,
        ["spin"] => spin(),
        ["compute"] => compute(),
        ["count", ..] => (0..u64::MAX).for_each(|round| _ = black_box(round)),
        ["entropy"] => println!("{}", RandomState::new().hash_one(0)),
        ["cat", path] => println!("{}", fs::read_to_string(path)?),
        #[cfg(unix)]
        ["reach", address, path, other] => reach_out(address, path, other),
        #[cfg(unix)]
        ["user"] => show_user()?,
        #[cfg(unix)]
        ["dial", folder] => {
            use std::os::unix::{fs::symlink, net};
            let connected = net::UnixStream::connect(format!("{folder}/socket")).is_ok();
            let bound = net::UnixListener::bind(format!("{folder}/own")).is_ok();
            let linked = symlink("own", format!("{folder}/link")).is_ok();
            println!("connected {connected}, bound {bound}, linked {linked}");
        }
        ["grow"] => {
            let mut blocks = Vec::new();
            loop {
                blocks.push(black_box(vec![1_u8; 1 << 20]));
            }
        }
        ["threads", ..] => {
            for _ in 0..100 {
                thread::spawn(|| {}).join().expect("it does nothing");
            }
            println!("joined");
        }
        ["child"] => _ = process::Command::new("true").status(),
        ["panic"] => panic!("out of luck"),
        ["abort"] => process::abort(),
        ["overflow"] => _ = recurse(1),
        ["deadlock"] => {
            let lock = Mutex::new(());
            _ = black_box([lock.lock(), lock.lock()]);
        }
        _ => return Err(io::Error::other("no such case")),
    }
    Ok(())
}

/// Each of these works once in a process.
fn use_globals() {
    static ID: OnceLock<String> = OnceLock::new();
    static REQUESTS: AtomicU64 = AtomicU64::new(0);

    tracing::subscriber::set_global_default(tracing::subscriber::NoSubscriber::new())
        .expect("the first logger");
    ID.set(env::var("NODE_ID").expect("its own variable")).expect("the first configuration");
    let sum: u64 = (0..100_u64).into_par_iter().sum();
    println!("id {}, request {}, sum {sum}", ID.wait(), REQUESTS.fetch_add(1, SeqCst));
}

/// Exits when it loses its database, for its supervisor to restart it.
fn work_for_database() -> io::Result<()> {
    let database = "db:7000".to_socket_addrs()?.next().expect("an address");
    loop {
        thread::sleep(Duration::from_millis(200));
        TcpStream::connect_timeout(&database, Duration::from_millis(300))?;
        println!("works");
    }
}

fn use_files() -> io::Result<()> {
    env::set_current_dir("conf")?;
    assert!(env::current_dir()?.ends_with("conf") && env::current_exe()?.ends_with("cases"));
    assert_eq!(env::var_os("CARGO"), None);
    assert_eq!(fs::read_dir("../src")?.count(), 0);

    print!("{}", fs::read_to_string("boots")?);
    let mut file = fs::File::options().append(true).open("boots")?;
    file.write_all(b"+")?;
    file.sync_all()
}

/// Waits for another thread and then for the clock, without any call.
fn spin() {
    static IS_SET: AtomicBool = AtomicBool::new(false);
    let start = Instant::now();
    thread::spawn(|| {
        thread::sleep(Duration::from_millis(3));
        IS_SET.store(true, SeqCst);
    });
    while !IS_SET.load(SeqCst) {
        std::hint::spin_loop();
    }
    println!("set after {:?}", start.elapsed());

    let mut rounds = 0;
    while start.elapsed() < Duration::from_millis(20) {
        rounds += 1;
    }
    println!("done after {rounds} rounds");
}

fn compute() {
    let start = Instant::now();
    (0..100_000_000_u64).for_each(|round| _ = black_box(round));
    println!("took {:?}", start.elapsed());
}

fn recurse(depth: u64) -> u64 {
    if depth == 0 { 0 } else { black_box(recurse(black_box(depth + 1))) + 1 }
}

#[cfg(unix)]
fn reach_out(address: &str, path: &str, other: &str) {
    let connected = TcpStream::connect(address).is_ok();
    let written = fs::write(path, "text").is_ok();
    let id = other.parse().ok().and_then(rustix::process::Pid::from_raw).expect("a number");
    let killed = rustix::process::kill_process(id, rustix::process::Signal::KILL).is_ok();
    println!("connected {connected}, written {written}, killed {killed}");
}

/// The owners of a given file, a new one and one of the system.
#[cfg(unix)]
fn show_user() -> io::Result<()> {
    use std::os::unix::fs::MetadataExt as _;

    let (name, id) = (env::var("USER").unwrap_or_default(), rustix::process::geteuid().as_raw());
    let is_listed = fs::read_to_string("/etc/passwd")?.contains(&format!("{name}:x:{id}:"));
    fs::write("/new", "")?;
    let owns = |path: &str| fs::metadata(path).is_ok_and(|it| it.uid() == id);
    println!(
        "{name} root {}, listed {is_listed}, owns {:?}",
        id == 0,
        ["/data", "/new", "/etc/passwd"].map(owns)
    );
    Ok(())
}
