//! Clocks, epoll, pipes, and the descriptors of timers and events.

use std::ffi::{c_int, c_short};
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::Path;
use std::time::{Duration, Instant, SystemTime};
use std::{hint, ptr, thread};

use crate::sockets::connection;
use crate::{MOMENT, adopt, check};

probes![
    plain_sleep,
    plain_sleep_for_ever,
    time_passes,
    time_spin,
    time_yield_spin,
    time_poll_spin,
    time_of_processor,
    plain_epoll_edge,
    epoll_misuse,
    epoll_fair,
    pipe,
    pipe_ends_with_last_writer,
    pipe_without_reader,
    pipe_fills_up,
    pipe_blocking_write,
    pipe_epoll,
    timerfd_one_shot,
    timerfd_interval,
    timerfd_absolute,
    timerfd_disarm,
    timerfd_epoll,
    eventfd_semaphore,
];

/// The timeout for an event that must come. It only keeps a broken probe from hanging.
pub(crate) const PATIENCE: Duration = Duration::from_secs(120);

const HOUR: Duration = Duration::from_secs(3_600);

fn poll(source: &impl AsRawFd, events: c_short, timeout: Duration) -> io::Result<c_short> {
    let mut entry = libc::pollfd { fd: source.as_raw_fd(), events, revents: 0 };
    // SAFETY: there is one entry.
    check(unsafe { libc::poll(&mut entry, 1, timeout.as_millis() as c_int) })?;
    Ok(entry.revents)
}

/// Waits for one of `events`, a hang-up or an error, and consumes neither data nor the error.
pub(crate) fn wait_for(source: &impl AsRawFd, events: c_short) -> io::Result<()> {
    match poll(source, events, PATIENCE)? {
        0 => Err(ErrorKind::TimedOut.into()),
        _ => Ok(()),
    }
}

/// Writes until an error. It succeeds after 256 MiB, which no buffer should hold.
pub(crate) fn fill(mut writer: impl Write) -> io::Result<()> {
    let block = vec![0; 1 << 16];
    (0..4096).try_for_each(|_| writer.write_all(&block))
}

fn set_nonblocking(descriptor: &impl AsRawFd) -> io::Result<()> {
    // SAFETY: the command takes a number.
    check(unsafe { libc::fcntl(descriptor.as_raw_fd(), libc::F_SETFL, libc::O_NONBLOCK) }).map(drop)
}

pub(crate) fn timespec(time: Duration) -> libc::timespec {
    libc::timespec { tv_sec: time.as_secs() as i64, tv_nsec: time.subsec_nanos().into() }
}

fn duration(time: libc::timespec) -> Duration {
    Duration::new(time.tv_sec as u64, time.tv_nsec as u32)
}

pub(crate) fn now(clock: libc::clockid_t) -> io::Result<Duration> {
    let mut time = timespec(Duration::ZERO);
    // SAFETY: `time` has room for the result.
    check(unsafe { libc::clock_gettime(clock, &mut time) })?;
    Ok(duration(time))
}

/// Reads a timerfd or an eventfd.
fn read_counter(mut counter: &File) -> io::Result<u64> {
    let mut bytes = [0; 8];
    counter.read_exact(&mut bytes)?;
    Ok(u64::from_ne_bytes(bytes))
}

struct Epoll(OwnedFd);

impl Epoll {
    fn new() -> io::Result<Self> {
        // SAFETY: the call takes no pointer, and its descriptor is new.
        unsafe { adopt(libc::epoll_create1(0)) }.map(Self)
    }

    fn control(
        &self,
        operation: c_int,
        source: &impl AsRawFd,
        events: c_int,
        token: u64,
    ) -> io::Result<()> {
        let (epoll, source) = (self.0.as_raw_fd(), source.as_raw_fd());
        let mut event = libc::epoll_event { events: events as u32, u64: token };
        // SAFETY: `event` outlives the call.
        check(unsafe { libc::epoll_ctl(epoll, operation, source, &mut event) }).map(drop)
    }

    fn add(&self, source: &impl AsRawFd, events: c_int, token: u64) -> io::Result<()> {
        self.control(libc::EPOLL_CTL_ADD, source, events, token)
    }

    /// The token and the events of one source that is ready.
    fn wait(&self, timeout: Duration) -> io::Result<Option<(u64, u32)>> {
        let mut event = libc::epoll_event { events: 0, u64: 0 };
        let timeout = timeout.as_millis() as c_int;
        // SAFETY: there is room for one event.
        let count = check(unsafe { libc::epoll_wait(self.0.as_raw_fd(), &mut event, 1, timeout) })?;
        Ok((count == 1).then_some((event.u64, event.events)))
    }
}

fn new_timer(clock: libc::clockid_t) -> io::Result<File> {
    // SAFETY: the call takes no pointer, and its descriptor is new.
    unsafe { adopt(libc::timerfd_create(clock, 0)) }.map(File::from)
}

fn set_timer(timer: &File, flags: c_int, first: Duration, interval: Duration) -> io::Result<()> {
    let setting = libc::itimerspec { it_value: timespec(first), it_interval: timespec(interval) };
    // SAFETY: `setting` outlives the call, and the pointer for the old setting may be null.
    check(unsafe { libc::timerfd_settime(timer.as_raw_fd(), flags, &setting, ptr::null_mut()) })?;
    Ok(())
}

/// The time that is left, and the interval.
fn get_timer(timer: &File) -> io::Result<(Duration, Duration)> {
    let zero = timespec(Duration::ZERO);
    let mut setting = libc::itimerspec { it_value: zero, it_interval: zero };
    // SAFETY: `setting` has room for the result.
    check(unsafe { libc::timerfd_gettime(timer.as_raw_fd(), &mut setting) })?;
    Ok((duration(setting.it_value), duration(setting.it_interval)))
}

fn plain_sleep(_: &Path) -> io::Result<impl Debug> {
    let (monotonic, wall) = (Instant::now(), SystemTime::now());
    thread::sleep(MOMENT);
    Ok((monotonic.elapsed() >= MOMENT, wall.elapsed().is_ok_and(|time| time >= MOMENT)))
}

fn plain_sleep_for_ever(_: &Path) -> io::Result<impl Debug> {
    let sleeper = thread::spawn(|| thread::sleep(Duration::MAX));
    thread::sleep(MOMENT);
    Ok(sleeper.is_finished())
}

fn time_passes(dir: &Path) -> io::Result<impl Debug> {
    let start = SystemTime::now();
    // A coarse clock may need more than one write to tick.
    for _ in 0..1000 {
        fs::write(dir.join("file"), "x")?;
        if SystemTime::now() > start {
            return Ok(true);
        }
    }
    Ok(false)
}

fn time_spin(_: &Path) -> io::Result<impl Debug> {
    let start = Instant::now();
    while start.elapsed() < Duration::from_micros(50) {
        hint::spin_loop();
    }
    Ok(())
}

fn time_yield_spin(_: &Path) -> io::Result<impl Debug> {
    let start = Instant::now();
    while start.elapsed() < Duration::from_millis(1) {
        thread::yield_now();
    }
    Ok(())
}

fn time_poll_spin(_: &Path) -> io::Result<impl Debug> {
    let (mut client, mut server) = connection()?;
    server.set_nonblocking(true)?;
    client.write_all(b"x")?;
    loop {
        match server.read(&mut [0]) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => thread::yield_now(),
            result => return result,
        }
    }
}

fn time_of_processor(_: &Path) -> io::Result<impl Debug> {
    // The other tests add to the time of the process, but not to that of this thread.
    Ok((
        now(libc::CLOCK_PROCESS_CPUTIME_ID)? < HOUR,
        now(libc::CLOCK_THREAD_CPUTIME_ID)? < PATIENCE,
    ))
}

fn plain_epoll_edge(_: &Path) -> io::Result<impl Debug> {
    let ((mut client, server), epoll) = (connection()?, Epoll::new()?);
    epoll.add(&server, libc::EPOLLIN | libc::EPOLLET, 1)?;
    client.write_all(b"x")?;
    Ok((epoll.wait(PATIENCE)?, epoll.wait(MOMENT)?))
}

fn epoll_misuse(dir: &Path) -> io::Result<impl Debug> {
    let ((client, server), epoll) = (connection()?, Epoll::new()?);
    epoll.add(&client, libc::EPOLLIN, 1)?;
    let added_twice = epoll.add(&client, libc::EPOLLIN, 1);
    let never_added = epoll.control(libc::EPOLL_CTL_MOD, &server, libc::EPOLLIN, 2);
    let regular_file = epoll.add(&File::create(dir.join("file"))?, libc::EPOLLIN, 3);
    Ok((added_twice, never_added, regular_file))
}

fn epoll_fair(_: &Path) -> io::Result<impl Debug> {
    let ((client, server), epoll) = (connection()?, Epoll::new()?);
    epoll.add(&client, libc::EPOLLOUT, 1)?;
    epoll.add(&server, libc::EPOLLOUT, 2)?;
    let mut served = [epoll.wait(PATIENCE)?, epoll.wait(PATIENCE)?];
    served.sort_unstable();
    Ok(served)
}

fn pipe(_: &Path) -> io::Result<impl Debug> {
    let (mut reader, mut writer) = io::pipe()?;
    writer.write_all(b"ab")?;
    writer.write_all(b"c")?;
    let mut data = [0; 3];
    reader.read_exact(&mut data)?;
    Ok(data)
}

fn pipe_ends_with_last_writer(_: &Path) -> io::Result<impl Debug> {
    let (mut reader, writer) = io::pipe()?;
    set_nonblocking(&reader)?;
    let mut clone = writer.try_clone()?;
    drop(writer);
    let while_open = reader.read(&mut [0]);
    clone.write_all(b"x")?;
    drop(clone);
    Ok((while_open, io::read_to_string(reader)?))
}

fn pipe_without_reader(_: &Path) -> io::Result<impl Debug> {
    let (reader, mut writer) = io::pipe()?;
    drop(reader);
    // A Rust program ignores SIGPIPE.
    Ok(writer.write(b"x"))
}

fn pipe_fills_up(_: &Path) -> io::Result<impl Debug> {
    let (mut reader, mut writer) = io::pipe()?;
    set_nonblocking(&reader)?;
    set_nonblocking(&writer)?;
    let full = (fill(&writer), poll(&writer, libc::POLLOUT, Duration::ZERO)?);
    let drained = reader.read_to_end(&mut Vec::new());
    Ok((full, drained, writer.write(b"x")))
}

fn pipe_blocking_write(_: &Path) -> io::Result<impl Debug> {
    let (mut reader, mut writer) = io::pipe()?;
    let writing = thread::spawn(move || writer.write(&vec![0; 200_000]));
    Ok((reader.read_to_end(&mut Vec::new())?, writing.join().unwrap()))
}

fn pipe_epoll(_: &Path) -> io::Result<impl Debug> {
    let ((mut reader, mut writer), epoll) = (io::pipe()?, Epoll::new()?);
    epoll.add(&reader, libc::EPOLLIN, 1)?;
    let empty = epoll.wait(Duration::ZERO)?;
    writer.write_all(b"x")?;
    let with_data = epoll.wait(PATIENCE)?;
    drop(writer);
    let closed = epoll.wait(PATIENCE)?;
    reader.read_exact(&mut [0])?;
    Ok((empty, with_data, closed, epoll.wait(PATIENCE)?))
}

fn timerfd_one_shot(_: &Path) -> io::Result<impl Debug> {
    let (timer, start) = (new_timer(libc::CLOCK_MONOTONIC)?, Instant::now());
    set_timer(&timer, 0, MOMENT, Duration::ZERO)?;
    let expired = (read_counter(&timer)?, start.elapsed() >= MOMENT);
    Ok((expired, get_timer(&timer)?, poll(&timer, libc::POLLIN, 2 * MOMENT)?))
}

fn timerfd_interval(_: &Path) -> io::Result<impl Debug> {
    let (timer, start) = (new_timer(libc::CLOCK_MONOTONIC)?, Instant::now());
    set_timer(&timer, 0, MOMENT, MOMENT)?;
    thread::sleep(3 * MOMENT);
    let missed = read_counter(&timer)?;
    let total = missed + read_counter(&timer)?;
    let none_early = start.elapsed() >= MOMENT * total as u32;
    Ok((missed >= 3, total > missed, none_early, get_timer(&timer)?.1))
}

fn timerfd_absolute(_: &Path) -> io::Result<impl Debug> {
    let mut answers = Vec::new();
    for clock in [libc::CLOCK_MONOTONIC, libc::CLOCK_REALTIME] {
        let (timer, deadline) = (new_timer(clock)?, now(clock)? + MOMENT);
        // The second time, the deadline is in the past.
        for _ in 0..2 {
            set_timer(&timer, libc::TFD_TIMER_ABSTIME, deadline, Duration::ZERO)?;
            answers.push((read_counter(&timer)?, now(clock)? >= deadline));
        }
    }
    Ok(answers)
}

fn timerfd_disarm(_: &Path) -> io::Result<impl Debug> {
    let timer = new_timer(libc::CLOCK_MONOTONIC)?;
    set_nonblocking(&timer)?;
    set_timer(&timer, 0, MOMENT, MOMENT)?;
    wait_for(&timer, libc::POLLIN)?;
    set_timer(&timer, 0, Duration::ZERO, Duration::ZERO)?;
    Ok((read_counter(&timer), get_timer(&timer)?, poll(&timer, libc::POLLIN, 2 * MOMENT)?))
}

fn timerfd_epoll(_: &Path) -> io::Result<impl Debug> {
    let (timer, epoll) = (new_timer(libc::CLOCK_MONOTONIC)?, Epoll::new()?);
    epoll.add(&timer, libc::EPOLLIN, 1)?;
    set_timer(&timer, 0, HOUR, Duration::ZERO)?;
    let early = epoll.wait(Duration::ZERO)?;
    set_timer(&timer, 0, MOMENT, Duration::ZERO)?;
    Ok((early, epoll.wait(PATIENCE)?, read_counter(&timer)?, epoll.wait(Duration::ZERO)?))
}

fn eventfd_semaphore(_: &Path) -> io::Result<impl Debug> {
    let flags = libc::EFD_SEMAPHORE | libc::EFD_NONBLOCK;
    // SAFETY: the call takes no pointer, and its descriptor is new.
    let mut semaphore = File::from(unsafe { adopt(libc::eventfd(1, flags)) }?);
    semaphore.write_all(&2_u64.to_ne_bytes())?;
    let take = || read_counter(&semaphore);
    Ok([take(), take(), take(), take()])
}
