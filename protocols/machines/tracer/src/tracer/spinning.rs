//! Stops a thread that waits for another without any call, as Go's garbage collector does.
//!
//! Such a thread can be noticed only by real time, and so after a number of rounds that never repeats. But if each round
//! leads back to the same state, that number leaves no mark. So the thread is run by single steps until its state recurs,
//! and is then left at the least state of that cycle, wherever it was entered.
//!
//! A computation has no cycle, and must never be stopped, since real time would decide where. Yet its registers and its stack
//! may recur, as in an interpreter that keeps its counter on the heap. So one round must also leave all memory as it was.
//! Only a thread that has made no call for seconds is taken to spin without that, since runtimes count rounds for statistics.

use std::mem;

use libc::{PTRACE_GETFPREGS, SIGKILL, SIGTRAP, user_fpregs_struct, user_regs_struct};

use super::breakpoints::INT3;
use super::pages;
use super::signals::bit;
use super::tracee::{SYSCALL, Stop, Tracee};
use super::vdso::Vdso;

/// The longest cycle that the first probe finds. Most probes meet a computation, and each step costs as much as a call.
const FIRST_STEPS: usize = 24;

/// The same for the second.
const SECOND_STEPS: usize = 800;

/// About half a second, and two seconds.
const TICKS_OF_A_HANG: u64 = 128;
const TICKS_OF_A_COUNTING_LOOP: u64 = 512;

/// The part of the stack that counts as state: the red zone below its pointer, and the nearest frames.
const RED_ZONE: usize = 128;
const FRAME_BYTES: usize = 512;

/// Of the flags, the others only tell how the thread was stopped.
const ARITHMETIC_FLAGS: u64 = 0xcd5;

const PUSHF: u8 = 0x9c;
const POPF: u8 = 0x9d;

type Registers = [u64; size_of::<user_regs_struct>() / size_of::<u64>()];

#[derive(Clone, Copy)]
pub(super) enum Probe {
    /// It is at the start of a cycle of so many instructions.
    Spins(usize),
    Works,
    Stopped(Stop),
}

/// How a thread is probed.
#[derive(Clone, Copy)]
pub(super) struct Plan {
    most_steps: usize,
    compares_memory: bool,
}

impl Plan {
    /// The probe that is due after so many ticks without a call. Twice as many steps follow after four times as long, so
    /// they take an ever smaller share of a computation. The first tick may come at once.
    ///
    /// `longest` is the longest cycle that its node has had, since a program that has spun once will do so again.
    pub(super) fn after(ticks: u64, is_alone: bool, longest: usize) -> Option<Self> {
        let power = ticks.ilog2();
        let is_due = ticks.is_power_of_two() && power % 2 == 1;
        // A single thread has none to wait for, and spins only if it hangs for good.
        (is_due && (!is_alone || ticks >= TICKS_OF_A_HANG)).then(|| Self {
            most_steps: (power / 2)
                .checked_sub(1)
                .map_or(FIRST_STEPS.max(longest), |more| SECOND_STEPS << more),
            compares_memory: ticks < TICKS_OF_A_COUNTING_LOOP || is_alone,
        })
    }

    /// The probe of a thread that was left in a loop of so many steps. It begins at a point that repeats, and so does its result.
    pub(super) const fn again(steps: usize) -> Self {
        Self { most_steps: 2 * steps, compares_memory: false }
    }
}

pub(super) fn probe(tracee: &mut Tracee, vdso: &Vdso, plan: Plan) -> Probe {
    tracee.advance("probe", Probe::Stopped(Stop::Dead(SIGKILL)), |tracee| {
        // Each step ends with this signal. Linux would reset its handler if it were blocked.
        let mask = tracee.mask();
        tracee.set_mask(mask & !bit(SIGTRAP));
        let result = find_cycle(tracee, vdso, plan);
        tracee.set_mask(mask);
        result.map_or_else(|other| other, Probe::Spins)
    })
}

fn find_cycle(tracee: &mut Tracee, vdso: &Vdso, plan: Plan) -> Result<usize, Probe> {
    let (first, first_rest) = (registers(tracee), rest(tracee, vdso));
    let (mut least, mut steps_to_least) = ((first, first_rest.clone()), 0);

    for steps in 1..=plan.most_steps {
        step(tracee)?;
        let now = registers(tracee);
        if now == first && rest(tracee, vdso) == first_rest {
            if plan.compares_memory && !is_idle_round(tracee, steps)? {
                return Err(Probe::Works);
            }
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

/// Makes one more round, and returns whether that has changed nothing.
fn is_idle_round(tracee: &mut Tracee, steps: usize) -> Result<bool, Probe> {
    let (first, before) = (registers(tracee), pages::written(tracee));
    for _ in 0..steps {
        step(tracee)?;
    }
    Ok(registers(tracee) == first
        && before.is_ok_and(|before| pages::written(tracee).is_ok_and(|after| after == before)))
}

fn step(tracee: &mut Tracee) -> Result<(), Probe> {
    // The first two would copy the flag for single steps, and so leave a mark of the probe. After the third, Linux would
    // take that flag for the program's own, and never clear it. The trap of a breakpoint would pass for that of the step.
    let instruction = tracee.instruction();
    if instruction.starts_with(&SYSCALL) || matches!(instruction[0], PUSHF | POPF | INT3) {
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
