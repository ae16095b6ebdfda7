//! The types of the arguments of system calls. Each refuses what Linux refuses before it looks at anything else.

#![expect(unused_unsafe, reason = "only some of the types read memory")]

use std::borrow::Cow;
use std::ffi::OsStr;
use std::time::Duration;

use libc::*;

use crate::argument::Argument;
use crate::os::Error::Errno;
use crate::os::{Clock, Result};

pub(crate) trait Decode {
    type Value;

    /// # Safety
    /// If the type reads memory, the argument must be null, or point to what it reads, for as long as the call lasts.
    unsafe fn decode(argument: Argument) -> Result<Self::Value>;
}

/// An address, which its handler reads or writes.
pub(crate) type Pointer = Argument;

/// A place or a length in a file, which is not negative.
pub(crate) struct Offset;

/// Some of these bits, and no others.
pub(crate) struct Flags<const ALLOWED: c_int>;

/// One of the numbers from 0 to this.
pub(crate) struct Choice<const LAST: c_int>;

/// A count of at least 1.
pub(crate) struct Positive;

/// A path.
pub(crate) struct Name;

/// A `timespec`, or null for none.
pub(crate) struct Timeout;

/// A `timespec` that must be there.
pub(crate) struct Span;

/// A timeout in milliseconds, of which a negative one is none.
pub(crate) struct Millis;

macro_rules! types {
    ($($type:ty as $value:ty = |$argument:ident| $body:expr;)*) => {
        $(impl Decode for $type {
            type Value = $value;

            unsafe fn decode($argument: Argument) -> Result<$value> {
                // SAFETY: it has the same contract.
                unsafe { $body }
            }
        })*
    };
}

types! {
    Argument as Self = |it| Ok(it);
    c_int as Self = |it| Ok(it.int());
    u32 as Self = |it| Ok(it.0 as Self);
    usize as Self = |it| Ok(it.0);
    Offset as u64 = |it| it.offset();
    Positive as usize = |it| if it.int() > 0 { Ok(it.int() as usize) } else { Err(Errno(EINVAL)) };
    Name as Cow<'static, OsStr> = |it| it.text();
    Timeout as Option<Duration> = |it| it.time();
    Span as Duration = |it| it.time()?.ok_or(Errno(EFAULT));
    Millis as Option<Duration> = |it| Ok(it.millis());
    Clock as Self = |it| clock(it.int());
}

impl<const ALLOWED: c_int> Decode for Flags<ALLOWED> {
    type Value = c_int;

    unsafe fn decode(argument: Argument) -> Result<c_int> {
        if argument.int() & !ALLOWED == 0 { Ok(argument.int()) } else { Err(Errno(EINVAL)) }
    }
}

impl<const LAST: c_int> Decode for Choice<LAST> {
    type Value = c_int;

    unsafe fn decode(argument: Argument) -> Result<c_int> {
        if (0..=LAST).contains(&argument.int()) { Ok(argument.int()) } else { Err(Errno(EINVAL)) }
    }
}

/// The clocks of clock_gettime(2).
pub(crate) const fn clock(id: clockid_t) -> Result<Clock> {
    match id {
        CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_REALTIME_ALARM | CLOCK_TAI => {
            Ok(Clock::Wall)
        }
        // A negative number names the clock of some thread.
        ..0 | CLOCK_PROCESS_CPUTIME_ID | CLOCK_THREAD_CPUTIME_ID => Ok(Clock::Processor),
        CLOCK_MONOTONIC
        | CLOCK_MONOTONIC_RAW
        | CLOCK_MONOTONIC_COARSE
        | CLOCK_BOOTTIME
        | CLOCK_BOOTTIME_ALARM => Ok(Clock::Monotonic),
        _ => Err(Errno(EINVAL)),
    }
}
