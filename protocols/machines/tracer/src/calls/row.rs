//! One row of the table of system calls, and the macro in which the table is written.

use std::ffi::c_long;

use crate::argument::Argument;
use crate::os::{Os, Result};

/// How far a call is simulated. A text is for the manual.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Support {
    /// It acts as on Linux.
    Full,
    /// It does so with this exception.
    Partly(&'static str),
    /// It concerns only the memory or the signals of its caller, and its result repeats. So a program makes it without a stop.
    Native,
    /// It succeeds and changes nothing, for this reason.
    Ignored(&'static str),
    /// It fails as on a machine without the feature, in this way.
    Absent(&'static str),
}

/// # Safety
/// The arguments must be valid for the real system call.
pub(crate) type Handler = unsafe fn(&dyn Os, [Argument; 6]) -> Result<usize>;

/// The same for a call that needs the real thread of a program.
#[cfg(target_arch = "x86_64")]
pub(crate) type OfProgram = unsafe fn(&mut crate::tracer::Thread, [Argument; 6]) -> Result<usize>;
#[cfg(not(target_arch = "x86_64"))]
pub(crate) type OfProgram = ();

/// A system call, or several that have the same arguments and the same answer.
pub struct Row {
    /// Their numbers.
    pub numbers: &'static [c_long],
    /// How far they are simulated.
    pub support: Support,
    pub(crate) of_any: Option<Handler>,
    pub(crate) of_closure: Option<Handler>,
    #[cfg_attr(not(target_arch = "x86_64"), expect(dead_code, reason = "no program runs there"))]
    pub(crate) of_program: Option<OfProgram>,
}

/// The rows of one subject.
pub struct Section {
    /// Its heading in the manual.
    pub title: &'static str,
    /// Its calls.
    pub rows: &'static [Row],
}

impl Row {
    /// Whether a closure may make the call too. Any program may.
    pub const fn serves_closures(&self) -> bool {
        self.of_any.is_some() || self.of_closure.is_some()
    }

    pub(super) const fn new(numbers: &'static [c_long], support: Support) -> Self {
        Self { numbers, support, of_any: None, of_closure: None, of_program: None }
    }

    pub(super) const fn any(self, handler: Handler) -> Self {
        Self { of_any: Some(handler), ..self }
    }

    pub(super) const fn closure(self, handler: Handler) -> Self {
        Self { of_closure: Some(handler), ..self }
    }

    pub(super) const fn program(self, handler: OfProgram) -> Self {
        Self { of_program: Some(handler), ..self }
    }
}

/// What a handler returns, as the register has it.
pub(super) trait Returned {
    fn register(self) -> usize;
}

impl Returned for () {
    fn register(self) -> usize {
        0
    }
}

macro_rules! returned {
    ($($type:ty),*) => {
        $(impl Returned for $type {
            fn register(self) -> usize {
                self as usize
            }
        })*
    };
}
returned!(usize, u64, u32, i32, bool);

/// Begins with the names under which handlers find the system, the thread of a program, and all registers.
macro_rules! table {
    ($names:tt $(
        #[cfg $condition:tt] $title:literal {
            $($($number:ident)|+ : $arguments:tt, $support:expr, $($who:ident => $body:expr),+;)*
        }
    )*) => {
        &[$(
            #[cfg $condition]
            Section {
                title: $title,
                rows: &[$(
                    Row::new(&[$($number),+], $support)$(.$who(handler!($who $names $arguments $body)))+
                ),*],
            },
        )*]
    };
}

/// Decodes the arguments in their order, so that a handler sees only valid ones.
macro_rules! handler {
    (program ($os:ident, $thread:ident, $all:ident) $arguments:tt $body:expr) => {
        cfg_select! {
            target_arch = "x86_64" => {
                |$thread, $all| {
                    let $os = &*$thread.os;
                    handler!(@decode $all $arguments $body)
                }
            }
            _ => { () }
        }
    };
    ($who:ident ($os:ident, $thread:ident, $all:ident) $arguments:tt $body:expr) => {
        |$os, $all| handler!(@decode $all $arguments $body)
    };
    (@decode $all:ident ($($name:ident: $type:ty),*) $body:expr) => {
        // SAFETY: the arguments are valid, and each row uses a pointer as the manual page of its call says that Linux does.
        unsafe {
            let [$($name,)* ..] = $all;
            $(let $name = <$type as Decode>::decode($name)?;)*
            $body.map(Returned::register)
        }
    };
}

pub(super) use {handler, table};
