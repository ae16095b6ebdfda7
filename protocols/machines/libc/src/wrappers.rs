//! The functions of libc that are one system call each. A wrapper is faster than the trap, and needs no help from the
//! kernel, so the functions that std and tokio use have one.
//!
//! On the two supported architectures, a variadic integer is passed like any other. So `open`, `fcntl`, `ioctl` and
//! `syscall` are defined with their longest lists, and one macro serves all functions.

#![expect(invalid_runtime_symbol_definitions, reason = "`open` has its longest list")]

use libc::*;
use synod_tracer::for_overrides::{self, Pointer, intercept, name, outside, registers};
use synod_tracer::real;

macro_rules! wrappers {
    ($($($name:ident),+ ($($parameters:tt)*) -> $result:ty = $number:ident $values:tt;)*) => {
        $(wrappers!(@each [$($name)+] ($($parameters)*) $result, $number $values);)*
    };
    (@each [$($name:ident)+] $parameters:tt $result:ty, $number:ident $values:tt) => {
        $(wrappers!(@one $name $parameters $result, $number $values);)+
    };
    (@one $name:ident ($($parameter:ident: $type:ty),*) $result:ty, $number:ident ($($value:expr),*)) => {
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($parameter: $type),*) -> $result {
            let registers = registers(&[$($value as usize),*]);
            // SAFETY: the caller keeps the contract of glibc's function, which has this type and makes this call.
            unsafe {
                if let Some(result) = intercept(stringify!($name), $number, registers) {
                    return result as $result;
                }
                outside(|| match real!($name: unsafe extern "C" fn($($type),*) -> $result) {
                    Some(function) => function($($parameter),*),
                    // An older glibc lacks some of them.
                    None => for_overrides::syscall($number, registers) as $result,
                })
            }
        }
    };
}

wrappers! {
    clock_gettime(clock: c_int, time: Pointer) -> c_int = SYS_clock_gettime(clock, time);
    gettimeofday(time: Pointer, zone: Pointer) -> c_int = SYS_gettimeofday(time, zone);
    nanosleep(time: Pointer, left: Pointer) -> c_int = SYS_nanosleep(time, left);
    getrandom(buffer: Pointer, count: usize, flags: c_int) -> isize = SYS_getrandom(buffer, count, flags);
    getpid() -> c_int = SYS_getpid();
    sched_yield() -> c_int = SYS_sched_yield();

    read(fd: c_int, buffer: Pointer, count: usize) -> isize = SYS_read(fd, buffer, count);
    write(fd: c_int, buffer: *const c_void, count: usize) -> isize = SYS_write(fd, buffer, count);
    readv(fd: c_int, buffers: Pointer, count: c_int) -> isize = SYS_readv(fd, buffers, count);
    writev(fd: c_int, buffers: Pointer, count: c_int) -> isize = SYS_writev(fd, buffers, count);
    close(fd: c_int) -> c_int = SYS_close(fd);
    dup(fd: c_int) -> c_int = SYS_dup(fd);
    fcntl, fcntl64(fd: c_int, command: c_int, value: usize) -> c_int = SYS_fcntl(fd, command, value);
    ioctl(fd: c_int, request: usize, value: usize) -> c_int = SYS_ioctl(fd, request, value);
    eventfd(count: c_uint, flags: c_int) -> c_int = SYS_eventfd2(count, flags);
    pipe2(ends: Pointer, flags: c_int) -> c_int = SYS_pipe2(ends, flags);
    epoll_create1(flags: c_int) -> c_int = SYS_epoll_create1(flags);
    epoll_ctl(epoll: c_int, operation: c_int, fd: c_int, event: Pointer) -> c_int = SYS_epoll_ctl(epoll, operation, fd, event);
    epoll_wait(epoll: c_int, events: Pointer, most: c_int, millis: c_int) -> c_int = SYS_epoll_pwait(epoll, events, most, millis);

    socket(family: c_int, kind: c_int, protocol: c_int) -> c_int = SYS_socket(family, kind, protocol);
    socketpair(family: c_int, kind: c_int, protocol: c_int, ends: Pointer) -> c_int = SYS_socketpair(family, kind, protocol, ends);
    bind(fd: c_int, address: Pointer, size: c_uint) -> c_int = SYS_bind(fd, address, size);
    listen(fd: c_int, backlog: c_int) -> c_int = SYS_listen(fd, backlog);
    accept(fd: c_int, address: Pointer, size: Pointer) -> c_int = SYS_accept4(fd, address, size);
    accept4(fd: c_int, address: Pointer, size: Pointer, flags: c_int) -> c_int = SYS_accept4(fd, address, size, flags);
    connect(fd: c_int, address: Pointer, size: c_uint) -> c_int = SYS_connect(fd, address, size);
    shutdown(fd: c_int, how: c_int) -> c_int = SYS_shutdown(fd, how);
    getsockname(fd: c_int, address: Pointer, size: Pointer) -> c_int = SYS_getsockname(fd, address, size);
    getpeername(fd: c_int, address: Pointer, size: Pointer) -> c_int = SYS_getpeername(fd, address, size);
    getsockopt(fd: c_int, level: c_int, name: c_int, value: Pointer, size: Pointer) -> c_int = SYS_getsockopt(fd, level, name, value, size);
    setsockopt(fd: c_int, level: c_int, name: c_int, value: Pointer, size: c_uint) -> c_int = SYS_setsockopt(fd, level, name, value, size);
    send(fd: c_int, buffer: Pointer, count: usize, flags: c_int) -> isize = SYS_sendto(fd, buffer, count, flags);
    sendto(fd: c_int, buffer: Pointer, count: usize, flags: c_int, to: Pointer, size: c_uint) -> isize = SYS_sendto(fd, buffer, count, flags, to, size);
    sendmsg(fd: c_int, message: Pointer, flags: c_int) -> isize = SYS_sendmsg(fd, message, flags);
    sendmmsg(fd: c_int, messages: Pointer, count: c_uint, flags: c_int) -> c_int = SYS_sendmmsg(fd, messages, count, flags);
    recv(fd: c_int, buffer: Pointer, count: usize, flags: c_int) -> isize = SYS_recvfrom(fd, buffer, count, flags);
    recvfrom(fd: c_int, buffer: Pointer, count: usize, flags: c_int, from: Pointer, size: Pointer) -> isize = SYS_recvfrom(fd, buffer, count, flags, from, size);
    recvmsg(fd: c_int, message: Pointer, flags: c_int) -> isize = SYS_recvmsg(fd, message, flags);
    recvmmsg(fd: c_int, messages: Pointer, count: c_uint, flags: c_int, timeout: Pointer) -> c_int = SYS_recvmmsg(fd, messages, count, flags, timeout);

    pread64, pread(fd: c_int, buffer: Pointer, count: usize, offset: off_t) -> isize = SYS_pread64(fd, buffer, count, offset);
    pwrite64, pwrite(fd: c_int, buffer: Pointer, count: usize, offset: off_t) -> isize = SYS_pwrite64(fd, buffer, count, offset);
    preadv, preadv64(fd: c_int, buffers: Pointer, count: c_int, offset: off_t) -> isize = SYS_preadv(fd, buffers, count, offset);
    pwritev, pwritev64(fd: c_int, buffers: Pointer, count: c_int, offset: off_t) -> isize = SYS_pwritev(fd, buffers, count, offset);
    lseek, lseek64(fd: c_int, offset: off_t, whence: c_int) -> off_t = SYS_lseek(fd, offset, whence);
    ftruncate, ftruncate64(fd: c_int, length: off_t) -> c_int = SYS_ftruncate(fd, length);
    fallocate, fallocate64(fd: c_int, how: c_int, offset: off_t, length: off_t) -> c_int = SYS_fallocate(fd, how, offset, length);
    fsync(fd: c_int) -> c_int = SYS_fsync(fd);
    fdatasync(fd: c_int) -> c_int = SYS_fdatasync(fd);
    flock(fd: c_int, operation: c_int) -> c_int = SYS_flock(fd, operation);
    fstat, fstat64(fd: c_int, status: Pointer) -> c_int = SYS_fstat(fd, status);
    fchmod(fd: c_int, mode: mode_t) -> c_int = SYS_fchmod(fd, mode);
    fchown(fd: c_int, user: c_uint, group: c_uint) -> c_int = SYS_fchown(fd, user, group);
    futimens(fd: c_int, times: Pointer) -> c_int = SYS_utimensat(fd, 0, times);
    copy_file_range(fd: c_int, from: Pointer, to_fd: c_int, to: Pointer, count: usize, flags: c_int) -> isize = SYS_copy_file_range(fd, from, to_fd, to, count, flags);
    splice(fd: c_int, from: Pointer, to_fd: c_int, to: Pointer, count: usize, flags: c_int) -> isize = SYS_splice(fd, from, to_fd, to, count, flags);
    mmap, mmap64(address: Pointer, count: usize, protection: c_int, flags: c_int, fd: c_int, offset: off_t) -> Pointer = SYS_mmap(address, count, protection, flags, fd, offset);
    msync(address: Pointer, count: usize, flags: c_int) -> c_int = SYS_msync(address, count, flags);

    open, open64(path: Pointer, flags: c_int, mode: mode_t) -> c_int = SYS_openat(AT_FDCWD, path, flags, mode);
    __open_2, __open64_2(path: Pointer, flags: c_int) -> c_int = SYS_openat(AT_FDCWD, path, flags);
    openat, openat64(dir: c_int, path: Pointer, flags: c_int, mode: mode_t) -> c_int = SYS_openat(dir, path, flags, mode);
    creat, creat64(path: Pointer, mode: mode_t) -> c_int = SYS_openat(AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode);
    stat, stat64(path: Pointer, status: Pointer) -> c_int = SYS_newfstatat(AT_FDCWD, path, status);
    lstat, lstat64(path: Pointer, status: Pointer) -> c_int = SYS_newfstatat(AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW);
    fstatat, fstatat64(dir: c_int, path: Pointer, status: Pointer, flags: c_int) -> c_int = SYS_newfstatat(dir, path, status, flags);
    statx(dir: c_int, path: Pointer, flags: c_int, mask: c_uint, status: Pointer) -> c_int = SYS_statx(dir, path, flags, mask, status);
    access(path: Pointer, how: c_int) -> c_int = SYS_faccessat(AT_FDCWD, path, how);
    faccessat(dir: c_int, path: Pointer, how: c_int, flags: c_int) -> c_int = SYS_faccessat(dir, path, how, flags);
    readlink(path: Pointer, buffer: Pointer, count: usize) -> isize = SYS_readlinkat(AT_FDCWD, path, buffer, count);
    readlinkat(dir: c_int, path: Pointer, buffer: Pointer, count: usize) -> isize = SYS_readlinkat(dir, path, buffer, count);
    chmod(path: Pointer, mode: mode_t) -> c_int = SYS_fchmodat(AT_FDCWD, path, mode);
    fchmodat(dir: c_int, path: Pointer, mode: mode_t, flags: c_int) -> c_int = SYS_fchmodat(dir, path, mode, flags);
    chown, lchown(path: Pointer, user: c_uint, group: c_uint) -> c_int = SYS_fchownat(AT_FDCWD, path, user, group);
    fchownat(dir: c_int, path: Pointer, user: c_uint, group: c_uint, flags: c_int) -> c_int = SYS_fchownat(dir, path, user, group, flags);
    utimensat(dir: c_int, path: Pointer, times: Pointer, flags: c_int) -> c_int = SYS_utimensat(dir, path, times, flags);
    mkdir(path: Pointer, mode: mode_t) -> c_int = SYS_mkdirat(AT_FDCWD, path, mode);
    mkdirat(dir: c_int, path: Pointer, mode: mode_t) -> c_int = SYS_mkdirat(dir, path, mode);
    unlink(path: Pointer) -> c_int = SYS_unlinkat(AT_FDCWD, path);
    rmdir(path: Pointer) -> c_int = SYS_unlinkat(AT_FDCWD, path, AT_REMOVEDIR);
    unlinkat(dir: c_int, path: Pointer, flags: c_int) -> c_int = SYS_unlinkat(dir, path, flags);
    rename(from: Pointer, to: Pointer) -> c_int = SYS_renameat2(AT_FDCWD, from, AT_FDCWD, to);
    renameat(dir: c_int, from: Pointer, to_dir: c_int, to: Pointer) -> c_int = SYS_renameat2(dir, from, to_dir, to);
    renameat2(dir: c_int, from: Pointer, to_dir: c_int, to: Pointer, flags: c_int) -> c_int = SYS_renameat2(dir, from, to_dir, to, flags);
    chdir(path: Pointer) -> c_int = SYS_chdir(path);
    symlink(target: Pointer, path: Pointer) -> c_int = SYS_symlinkat(target, AT_FDCWD, path);
    link(from: Pointer, to: Pointer) -> c_int = SYS_linkat(AT_FDCWD, from, AT_FDCWD, to);
    linkat(dir: c_int, from: Pointer, to_dir: c_int, to: Pointer, flags: c_int) -> c_int = SYS_linkat(dir, from, to_dir, to, flags);
}

#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: c_long,
    a: usize,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
) -> c_long {
    let registers = [a, b, c, d, e, f];
    // SAFETY: the caller answers for the arguments.
    unsafe {
        intercept(name(number), number, registers)
            .unwrap_or_else(|| outside(|| for_overrides::syscall(number, registers)))
    }
}
