//! The functions of libc that are no plain system call, and that the trap does not cover. They read the clock without a
//! call, use the configuration of the real machine, or are needed by std where the kernel has no trap.

use std::ffi::CString;
use std::os::unix::ffi::OsStringExt as _;
use std::{mem, ptr};

use libc::*;
use synod_tracer::for_overrides::{Argument, Pointer, call, errno, registers, simulate};
use synod_tracer::{Clock, Error, Os, Result, can_trap, for_overrides, real};

/// Defines functions by what they do in a simulation, and by what they return for an error.
macro_rules! functions {
    ($($($name:ident),+ ($($parameters:tt)*) -> $result:ty, else $failure:expr, $body:expr;)*) => {
        $(functions!(@each [$($name)+] ($($parameters)*) $result, $failure, $body);)*
    };
    (@each [$($name:ident)+] $parameters:tt $result:ty, $failure:expr, $body:expr) => {
        $(functions!(@one $name $parameters $result, $failure, $body);)+
    };
    (@one $name:ident ($($parameter:ident: $type:ty),*) $result:ty, $failure:expr, $body:expr) => {
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($parameter: $type),*) -> $result {
            // SAFETY: the caller keeps the contract of glibc's function, which has this type. The body uses each pointer
            // as that function does.
            unsafe {
                match simulate(stringify!($name), $body) {
                    Some(Ok(value)) => value,
                    Some(Err(_)) => $failure,
                    None => {
                        let function = real!($name: unsafe extern "C" fn($($type),*) -> $result);
                        function.expect("glibc has it")($($parameter),*)
                    }
                }
            }
        }
    };
}

const NULL: Pointer = ptr::null_mut();

fn argument(pointer: Pointer) -> Argument {
    Argument::own(pointer as usize)
}

functions! {
    clock_nanosleep(clock: c_int, flags: c_int, time: Pointer, left: Pointer) -> c_int, else errno(), |os| {
        call(os, SYS_clock_nanosleep, registers(&[clock as usize, flags as usize, time as usize])).map(|_| 0)
    };
    time(out: Pointer) -> time_t, else -1, |os| {
        let now = os.now(Clock::Wall).as_secs() as time_t;
        if out.is_null() { Ok(now) } else { argument(out).put(now).map(|()| now) }
    };
    timespec_get(out: Pointer, base: c_int) -> c_int, else 0, |os| {
        argument(out).put(for_overrides::timespec(os.now(Clock::Wall))).map(|()| base)
    };
    sched_getaffinity(process: pid_t, size: usize, set: Pointer) -> c_int, else -1, |os| {
        call(os, SYS_sched_getaffinity, registers(&[0, size, set as usize])).map(|_| 0)
    };
    sysconf(name: c_int) -> c_long, else -1, |os| {
        Ok(if name == _SC_NPROCESSORS_ONLN { os.processors() as c_long } else { sysconf(name) })
    };
    // A node has the users of the real machine. Within these bodies a call goes to glibc, and is not trapped.
    getpwuid_r(id: uid_t, out: Pointer, text: Pointer, room: usize, found: Pointer) -> c_int, else errno(), |_| Ok(getpwuid_r(id, out, text, room, found));
    getgrgid_r(id: gid_t, out: Pointer, text: Pointer, room: usize, found: Pointer) -> c_int, else errno(), |_| Ok(getgrgid_r(id, out, text, room, found));
    getpwnam_r(name: Pointer, out: Pointer, text: Pointer, room: usize, found: Pointer) -> c_int, else errno(), |_| Ok(getpwnam_r(name, out, text, room, found));
    getgrnam_r(name: Pointer, out: Pointer, text: Pointer, room: usize, found: Pointer) -> c_int, else errno(), |_| Ok(getgrnam_r(name, out, text, room, found));
    getpwuid(id: uid_t) -> Pointer, else NULL, |_| Ok(getpwuid(id));
    // The proxy of the real machine is no host of the simulation.
    getenv(name: Pointer) -> Pointer, else NULL, |_| {
        let name = argument(name).text()?;
        let is_proxy = ["http_proxy", "https_proxy", "all_proxy"].iter().any(|it| name.eq_ignore_ascii_case(it));
        if is_proxy { Ok(NULL) } else { Err(Error::Real) }
    };

    poll(all: Pointer, count: usize, millis: c_int) -> c_int, else -1, |os| {
        let timeout = Argument::own(millis as usize).millis().map(for_overrides::timespec);
        let timeout = timeout.as_ref().map_or(ptr::null(), ptr::from_ref);
        Ok(call(os, SYS_ppoll, registers(&[all as usize, count, timeout as usize]))? as c_int)
    };
    // glibc makes the list from the numeric address, without any lookup, so its `freeaddrinfo` applies.
    getaddrinfo(host: Pointer, service: Pointer, hints: Pointer, list: Pointer) -> c_int, else EAI_NONAME, |os| {
        let host = argument(host).text().map_err(|_| Error::Real)?;
        let numeric = format!("{}\0", os.resolve(&host.to_string_lossy())?);
        let mut hints = argument(hints).get::<addrinfo>().unwrap_or(mem::zeroed());
        hints.ai_flags = hints.ai_flags & !AI_ADDRCONFIG | AI_NUMERICHOST;
        Ok(getaddrinfo(numeric.as_ptr() as Pointer, service, (&raw mut hints).cast(), list))
    };

    realpath(path: Pointer, out: Pointer) -> Pointer, else NULL, |os| {
        let path = CString::new(os.canonical(argument(path).path_in(AT_FDCWD)?.at())?.into_os_string().into_vec()).unwrap_or_default();
        if path.count_bytes() >= PATH_MAX as usize {
            return Err(Error::Errno(ENAMETOOLONG));
        }
        Ok(if out.is_null() { strdup(path.as_ptr()) } else { strcpy(out.cast(), path.as_ptr()) }.cast())
    };
    sendfile, sendfile64(to: c_int, from: c_int, offset: Pointer, count: usize) -> isize, else -1, |os| {
        Ok(call(os, for_overrides::SYS_sendfile, registers(&[to as usize, from as usize, offset as usize, count]))? as isize)
    };
    opendir(path: Pointer) -> Pointer, else NULL, needs_trap;
    fdopendir(fd: c_int) -> Pointer, else NULL, needs_trap;
    getifaddrs(list: Pointer) -> c_int, else -1, needs_trap;

    // `fork` takes the locks of `malloc` before its call, and the others would ask the real machine.
    fork() -> pid_t, else -1, new_process;
    posix_spawn, posix_spawnp(id: Pointer, path: Pointer, actions: Pointer, how: Pointer, words: Pointer, env: Pointer)
        -> c_int, else errno(), new_process;
    gethostbyname(name: Pointer) -> Pointer, else NULL, unsupported;
    getnameinfo(address: Pointer, size: c_uint, host: Pointer, room: c_uint, port: Pointer, more: c_uint, flags: c_int)
        -> c_int, else EAI_FAIL, unsupported;
}

fn unsupported<T>(_: &dyn Os) -> Result<T> {
    Err(Error::unsupported())
}

fn new_process<T>(_: &dyn Os) -> Result<T> {
    Err(Error::Refused("but other processes are not simulated".to_owned()))
}

fn needs_trap<T>(_: &dyn Os) -> Result<T> {
    if can_trap() {
        return Err(Error::Real);
    }
    Err(Error::Refused("which is simulated only on x86-64 with Linux 5.11 or later".to_owned()))
}
