//! Fails a test for a call that cannot be simulated, and finds its caller.

use std::backtrace::Backtrace;

use synod_tracer::Os;
use synod_tracer::libc::*;

use super::threads::Thread;
use crate::supervisor::Cause;
use sim_core::machine::Act;

/// Crates that only pass a call on.
const LIBRARIES: [&str; 12] = [
    "std",
    "core",
    "alloc",
    "libc",
    "rustix",
    "socket2",
    "mio",
    "tokio",
    "synod_libc",
    "synod_tracer",
    "synod_test",
    "machines",
];

/// The error of a declined call: that of a machine which lacks the feature, or has no room for it.
fn error_of(function: &str) -> (i32, &'static str) {
    match function {
        "getsockopt" | "setsockopt" => (ENOPROTOOPT, "ENOPROTOOPT"),
        "connect" | "send" | "sendto" | "sendmsg" | "sendmmsg" | "write" => {
            (ENETUNREACH, "ENETUNREACH")
        }
        "socket" | "socketpair" => (EAFNOSUPPORT, "EAFNOSUPPORT"),
        "bind" | "listen" => (EADDRINUSE, "EADDRINUSE"),
        "clone" | "fork" | "vfork" | "posix_spawn" | "posix_spawnp" => (EAGAIN, "EAGAIN"),
        "execve" | "execveat" | "getaddrinfo" | "open" | "open64" | "openat" => (ENOENT, "ENOENT"),
        "mknod" | "mknodat" | "mount" | "chroot" => (EPERM, "EPERM"),
        "recv" | "recvfrom" | "recvmsg" => (EOPNOTSUPP, "EOPNOTSUPP"),
        "fcntl" | "fcntl64" | "epoll_ctl" | "timerfd_settime" | "pipe2" => (EINVAL, "EINVAL"),
        _ => (ENOSYS, "ENOSYS"),
    }
}

impl Os for Thread {
    fn refuse(&self, function: &str, reason: &str) -> i32 {
        let (system, (number, error)) = (self.machine().system(), error_of(function));
        if !system.declined.contains(function) {
            let setting = match system.cluster {
                Some(_) => format!("decline = [{function:?}] to the top of the file"),
                None => format!(".decline({function:?}) to the test"),
            };
            self.fail_with_caller(&format!(
                "called `{function}`, {reason}. If it can do without, add {setting}, and this use of the call fails with {error}"
            ));
            return EPERM;
        }

        let what = format!("called `{function}`, {reason}");
        crate::logs::tell(|| {
            Act::Other(format!("gets {error}, because the test declines `{function}`"))
        });
        let label = self.machine().label();
        system
            .seen()
            .declined
            .entry(function.to_owned())
            .or_insert_with(|| format!("{label} {what}"));
        number
    }
}

impl Thread {
    pub(super) fn fail_with_caller(&self, what: &str) {
        if self.has_crashed() || self.machine().has_ended() {
            return;
        }
        if self.is_of_program() {
            return self.halt(Cause::Unsupported, &format!("{what}."));
        }
        // Stable Rust has the frames of a backtrace only as text.
        let caller = caller(&Backtrace::force_capture().to_string());
        let caller = caller.unwrap_or_else(|| "a blocking task of tokio".to_owned());
        self.machine().fail(format!("{what}.\nThe caller is {caller}"));
    }
}

/// The innermost function outside those crates, with its line if the build has that.
fn caller(backtrace: &str) -> Option<String> {
    let mut lines = backtrace.lines().map(str::trim).peekable();
    while let Some(line) = lines.next() {
        let Some((_, function)) = line.split_once(": ") else { continue };
        let place = lines.next_if(|next| next.starts_with("at "));

        // The first path may be within a type, as in `<&str as std::net::ToSocketAddrs>::to_socket_addrs`.
        let Some((start, _)) = function.split_once("::") else { continue };
        let name =
            start.rsplit(|letter: char| !letter.is_alphanumeric() && letter != '_').next()?;
        if !LIBRARIES.contains(&name) {
            let function = function.trim_end_matches("::{{closure}}");
            return Some(
                place.map_or_else(|| function.to_owned(), |place| format!("{function} {place}")),
            );
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn the_caller_is_found_below_any_frames_of_libraries(
            above in "( 1: (<&str as )?(std|mio|tokio)::[a-zé<>: ]{0,9}\n( at /[a-z:]{0,9}\n)?| 2: connect\n){0,5}",
            below in "\\PC{0,40}",
        ) {
            let backtrace = format!("{above} 7: shop::pay::{{{{closure}}}}\n  at src/pay.rs:3\n{below}");
            prop_assert_eq!(super::caller(&backtrace).unwrap(), "shop::pay at src/pay.rs:3");
            prop_assert_eq!(super::caller(&above), None);
        }
    }
}
