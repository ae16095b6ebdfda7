//! The functions of libc that are more than one system call. glibc's own calls do not pass through the wrappers.

use std::ffi::CString;
use std::os::unix::ffi::{OsStrExt as _, OsStringExt as _};
use std::time::Duration;
use std::{mem, ptr};

use libc::*;

use crate::argument::{self, Argument};
use crate::calls::call;
use crate::current::{errno, simulate};
use crate::listing::Listing;
use crate::os::{At, Clock, Error, FIRST_FD, Os, Result};
use crate::real::real;
use crate::wrappers::{Pointer, registers};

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
    Argument(pointer as usize)
}

/// # Safety
/// `path` is a C string.
unsafe fn at<'a>(path: Pointer) -> Result<At<'a>> {
    // SAFETY: the caller says so.
    unsafe { argument(path).path_in(Argument(AT_FDCWD as usize)) }
}

functions! {
    clock_nanosleep(clock: c_int, flags: c_int, time: Pointer, left: Pointer) -> c_int, else errno(), |os| {
        call(os, SYS_clock_nanosleep, registers(&[clock as usize, flags as usize, time as usize])).map(|_| 0)
    };
    usleep(micros: c_uint) -> c_int, else -1, |os| os.sleep(Duration::from_micros(micros.into())).map(|()| 0);
    sleep(seconds: c_uint) -> c_uint, else seconds, |os| os.sleep(Duration::from_secs(seconds.into())).map(|()| 0);
    time(out: Pointer) -> time_t, else -1, |os| {
        let now = os.now(Clock::Wall).as_secs() as time_t;
        if out.is_null() { Ok(now) } else { argument(out).put(now).map(|()| now) }
    };
    getentropy(buffer: Pointer, count: usize) -> c_int, else -1, |os| {
        argument(buffer).fill(count, &os.random(count)).map(|_| 0)
    };
    sched_getaffinity(process: pid_t, size: usize, set: Pointer) -> c_int, else -1, |os| {
        call(os, SYS_sched_getaffinity, registers(&[0, size, set as usize])).map(|_| 0)
    };
    // A node gets no signals, and its handler would keep Ctrl-C from ending the test.
    sigaction(signal: c_int, new: Pointer, old: Pointer) -> c_int, else -1, |_| match signal {
        SIGINT | SIGTERM | SIGHUP | SIGQUIT if old.is_null() => Ok(0),
        SIGINT | SIGTERM | SIGHUP | SIGQUIT => argument(old).put(mem::zeroed::<libc::sigaction>()).map(|()| 0),
        _ => Err(Error::Real),
    };
    // The proxy of the real machine is no host of the simulation.
    getenv(name: Pointer) -> Pointer, else NULL, |_| {
        let name = argument(name).text()?;
        let is_proxy = ["http_proxy", "https_proxy", "all_proxy"].iter().any(|it| name.eq_ignore_ascii_case(it));
        if is_proxy { Ok(NULL) } else { Err(Error::Real) }
    };

    poll(all: Pointer, count: usize, millis: c_int) -> c_int, else -1, |os| {
        let timeout = Argument(millis as usize).millis().map(argument::timespec);
        let timeout = timeout.as_ref().map_or(ptr::null(), ptr::from_ref);
        Ok(call(os, SYS_ppoll, registers(&[all as usize, count, timeout as usize]))? as c_int)
    };
    gethostname(buffer: Pointer, room: usize) -> c_int, else -1, |os| {
        argument(buffer).fill(room, (os.host_name() + "\0").as_bytes()).map(|_| 0)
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
        let path = CString::new(os.canonical(at(path)?)?.into_os_string().into_vec()).unwrap_or_default();
        if path.count_bytes() >= PATH_MAX as usize {
            return Err(Error::Errno(ENAMETOOLONG));
        }
        Ok(if out.is_null() { strdup(path.as_ptr()) } else { strcpy(out.cast(), path.as_ptr()) }.cast())
    };
    posix_fallocate, posix_fallocate64(fd: c_int, offset: off_t, length: off_t) -> c_int, else errno(), |os| {
        call(os, SYS_fallocate, registers(&[fd as usize, 0, offset as usize, length as usize])).map(|_| 0)
    };
    // These are hints. The second makes nothing durable, as its manual page warns.
    posix_fadvise, posix_fadvise64(fd: c_int, offset: off_t, length: off_t, advice: c_int) -> c_int, else 0, |_| Ok(0);
    sync_file_range(fd: c_int, offset: off_t, length: off_t, flags: c_uint) -> c_int, else -1, |_| Ok(0);
    // Callers then copy by reading and writing.
    sendfile, sendfile64(to: c_int, from: c_int, offset: Pointer, count: usize) -> isize, else -1, |_| {
        Err(Error::Errno(EINVAL))
    };
    fopen, fopen64(path: Pointer, mode: Pointer) -> Pointer, else NULL, |os| {
        if argument(mode).text()?.as_bytes().iter().any(|letter| b"wa+".contains(letter)) {
            return unsupported(os);
        }
        // Only a real file can be read through glibc's buffers.
        let fd = os.open(at(path)?, O_RDONLY)?;
        let is_real = os.mappable(fd).is_ok();
        os.close(fd)?;
        if is_real { Err(Error::Real) } else { unsupported(os) }
    };
    opendir(path: Pointer) -> Pointer, else NULL, |os| os.open(at(path)?, O_DIRECTORY).map(Listing::open);
    fdopendir(fd: c_int) -> Pointer, else NULL, |_| if fd < FIRST_FD { Err(Error::Real) } else { Ok(Listing::open(fd)) };

    // These would reach the real machine, or wait for it.
    fork() -> pid_t, else -1, new_process;
    system(command: Pointer) -> c_int, else -1, new_process;
    popen(command: Pointer, mode: Pointer) -> Pointer, else NULL, new_process;
    execv, execvp(path: Pointer, words: Pointer) -> c_int, else -1, new_process;
    posix_spawn, posix_spawnp(id: Pointer, path: Pointer, actions: Pointer, how: Pointer, words: Pointer, env: Pointer)
        -> c_int, else errno(), new_process;
    kill(process: pid_t, signal: c_int) -> c_int, else -1, unsupported;
    pipe(ends: Pointer) -> c_int, else -1, new_process;
    pipe2(ends: Pointer, flags: c_int) -> c_int, else -1, new_process;
    socketpair(family: c_int, kind: c_int, protocol: c_int, ends: Pointer) -> c_int, else -1, unsupported;
    select(count: c_int, read: Pointer, write: Pointer, other: Pointer, time: Pointer) -> c_int, else -1, unsupported;
    timerfd_create(clock: c_int, flags: c_int) -> c_int, else -1, unsupported;
    inotify_init1, syncfs(value: c_int) -> c_int, else -1, unsupported;
    getifaddrs, chdir, chroot, remove, mkstemp, mkstemp64(value: Pointer) -> c_int, else -1, unsupported;
    gethostbyname, mkdtemp(name: Pointer) -> Pointer, else NULL, unsupported;
    getnameinfo(address: Pointer, size: c_uint, host: Pointer, room: c_uint, port: Pointer, more: c_uint, flags: c_int)
        -> c_int, else EAI_FAIL, unsupported;
    setxattr, lsetxattr(path: Pointer, name: Pointer, value: Pointer, size: usize, flags: c_int) -> c_int, else -1, unsupported;
    mknod(path: Pointer, mode: mode_t, device: dev_t) -> c_int, else -1, unsupported;
    statfs, statfs64, statvfs, statvfs64(path: Pointer, status: Pointer) -> c_int, else -1, unsupported;
    symlink, utime, utimes, lutimes, removexattr, lremovexattr(path: Pointer, value: Pointer) -> c_int, else -1, unsupported;
    symlinkat(target: Pointer, dir: c_int, path: Pointer) -> c_int, else -1, unsupported;
    mkfifo, mkostemp, mkostemp64(path: Pointer, how: c_int) -> c_int, else -1, unsupported;
    truncate, truncate64(path: Pointer, length: off_t) -> c_int, else -1, unsupported;
}

fn unsupported<T>(_: &dyn Os) -> Result<T> {
    Err(Error::unsupported())
}

fn new_process<T>(_: &dyn Os) -> Result<T> {
    Err(Error::Refused("but pipes and other processes are not simulated".to_owned()))
}
