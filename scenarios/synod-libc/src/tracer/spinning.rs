//! Stops a thread that waits for another without any call, as Go's garbage collector does.
//!
//! Such a thread can be noticed only by real time, and so after a number of rounds that never repeats. But if each round
//! leads back to the same state, that number leaves no mark. So the thread is run by single steps until its state recurs,
//! and is then left at the least state of that cycle, wherever it was entered.
//!
//! A computation has no cycle, and is never stopped, however long it takes. Nor is a loop that counts its rounds.

use std::mem;

use libc::{PTRACE_GETFPREGS, SIGTRAP, user_fpregs_struct, user_regs_struct};

use super::signals::bit;
use super::tracee::{SYSCALL, Stop, Tracee};
use super::vdso::Vdso;

/// The longest cycle that the first probe finds.
const FIRST_STEPS: usize = 400;

/// The part of the stack that counts as state: the red zone below its pointer, and the nearest frames.
const RED_ZONE: usize = 128;
const FRAME_BYTES: usize = 512;

/// Of the flags, the others only tell how the thread was stopped.
const ARITHMETIC_FLAGS: u64 = 0xcd5;

const PUSHF: u8 = 0x9c;
const POPF: u8 = 0x9d;

type Registers = [u64; size_of::<user_regs_struct>() / size_of::<u64>()];

pub(super) enum Probe {
    /// It is at the start of a cycle of so many instructions.
    Spins(usize),
    Works,
    Stopped(Stop),
}

/// The steps of the probe that is due after so many ticks without a call. Twice as many follow after four times as long,
/// so they take an ever smaller share of a computation. The first tick may come at once.
pub(super) fn steps_after(ticks: u64) -> Option<usize> {
    let power = ticks.ilog2();
    (ticks.is_power_of_two() && power % 2 == 1).then_some(FIRST_STEPS << (power / 2))
}

pub(super) fn probe(tracee: &mut Tracee, vdso: &Vdso, most_steps: usize) -> Probe {
    // Each step ends with this signal. Linux would reset its handler if it were blocked.
    let mask = tracee.mask();
    tracee.set_mask(mask & !bit(SIGTRAP));
    let result = find_cycle(tracee, vdso, most_steps);
    tracee.set_mask(mask);
    result.map_or_else(|other| other, Probe::Spins)
}

fn find_cycle(tracee: &mut Tracee, vdso: &Vdso, most_steps: usize) -> Result<usize, Probe> {
    let (first, first_rest) = (registers(tracee), rest(tracee, vdso));
    let (mut least, mut steps_to_least) = ((first, first_rest.clone()), 0);

    for steps in 1..=most_steps {
        step(tracee)?;
        let now = registers(tracee);
        if now == first && rest(tracee, vdso) == first_rest {
            for _ in 0..steps_to_least {
                step(tracee)?;
            }
            return Ok(steps);
        }

        if now <= least.0 {
            let state = (now, rest(tracee, vdso));
            if state < least {
                (least, steps_to_least) = (state, steps);
            }
        }
    }
    Err(Probe::Works)
}

fn step(tracee: &mut Tracee) -> Result<(), Probe> {
    // The first two would copy the flag for single steps, and so leave a mark of the probe. After the third, Linux would
    // take that flag for the program's own, and never clear it.
    let instruction = tracee.instruction();
    if instruction.starts_with(&SYSCALL) || matches!(instruction[0], PUSHF | POPF) {
        return Err(Probe::Works);
    }
    match tracee.step() {
        Stop::Signal(SIGTRAP) => Ok(()),
        stop => Err(Probe::Stopped(stop)),
    }
}

fn registers(tracee: &Tracee) -> Registers {
    let eflags = tracee.registers.eflags & ARITHMETIC_FLAGS;
    // SAFETY: it has only integers of that size.
    unsafe { mem::transmute(user_regs_struct { eflags, orig_rax: 0, ..tracee.registers }) }
}

/// The parts of a state that take longer to read.
fn rest(tracee: &Tracee, vdso: &Vdso) -> (Vec<u8>, [u32; 64], i64) {
    let lowest = (tracee.registers.rsp as usize).wrapping_sub(RED_ZONE);
    let stack =
        tracee.read(lowest, RED_ZONE + FRAME_BYTES).or_else(|_| tracee.read(lowest, RED_ZONE));
    // SAFETY: that is the type of the request.
    let floats: user_fpregs_struct = unsafe { tracee.fetch(PTRACE_GETFPREGS) };
    (stack.unwrap_or_default(), floats.xmm_space, vdso.reads_left())
}
