//! Lets the tracer's thread trap the same [instructions](super::instructions) as its programs.
//!
//! Linux reprograms the processor at each switch between a thread that traps them and one that does not. In a virtual
//! machine that takes three times as long as all the rest of a stop. The tracer seldom needs such an instruction itself,
//! and a handler of the signal then executes it with the trap turned off.

use std::arch::x86_64::{__cpuid_count, __rdtscp, _rdtsc};
use std::marker::PhantomData;

use libc::*;

use super::instructions::{CPUID, RDTSC, RDTSCP};
use super::launch::ARCH_SET_CPUID;
use crate::argument::registers;
use crate::current::outside;
use crate::{real, signals};

/// The thread traps for as long as this lives. It must start no untraced process meanwhile, which would inherit the trap
/// of the counter without the handler.
pub struct OwnTraps(PhantomData<*const ()>);

impl OwnTraps {
    /// Turns the traps of this thread on.
    pub fn begin() -> Self {
        signals::install();
        set(true);
        Self(PhantomData)
    }
}

impl Drop for OwnTraps {
    fn drop(&mut self) {
        set(false);
    }
}

/// A failure costs only time.
fn set(is_trapped: bool) {
    let counter = if is_trapped { PR_TSC_SIGSEGV } else { PR_TSC_ENABLE };
    // SAFETY: these calls take no pointer.
    outside(|| unsafe {
        real::syscall(SYS_prctl, registers(&[PR_SET_TSC as usize, counter as usize]));
        real::syscall(SYS_arch_prctl, registers(&[ARCH_SET_CPUID, usize::from(!is_trapped)]));
    });
}

/// Executes the instruction at which a thread of this process has been trapped. Returns false after any other fault.
///
/// # Safety
/// The arguments must be those of a handler of `SIGSEGV`.
pub(crate) unsafe fn execute(info: *const siginfo_t, context: *mut ucontext_t) -> bool {
    // SAFETY: the kernel passes both, and restores the registers afterwards.
    let (code, saved) = unsafe { ((*info).si_code, &mut (*context).uc_mcontext.gregs) };
    // A missing page has another code, so this instruction could be fetched.
    if code != SI_KERNEL {
        return false;
    }
    let place = saved[REG_RIP as usize] as *const u8;
    // SAFETY: a byte is read only if those before it are the start of a longer instruction.
    let is_next = |bytes: &&[u8]| (0..bytes.len()).all(|at| unsafe { *place.add(at) } == bytes[at]);
    let Some(instruction) = [&CPUID[..], &RDTSC, &RDTSCP].into_iter().find(is_next) else {
        return false;
    };

    let [leaf, subleaf] = [REG_RAX, REG_RCX].map(|register| saved[register as usize] as u32);
    let mut put = |register: c_int, value: u32| saved[register as usize] = value.into();
    set(false);
    if instruction == CPUID {
        let answer = __cpuid_count(leaf, subleaf);
        put(REG_RAX, answer.eax);
        put(REG_RBX, answer.ebx);
        put(REG_RCX, answer.ecx);
        put(REG_RDX, answer.edx);
    } else {
        let mut core = 0;
        // SAFETY: the processor has the instruction, or the signal would have been another.
        let cycles = unsafe { if instruction == RDTSC { _rdtsc() } else { __rdtscp(&mut core) } };
        put(REG_RAX, cycles as u32);
        put(REG_RDX, (cycles >> 32) as u32);
        if instruction == RDTSCP {
            put(REG_RCX, core);
        }
    }
    set(true);
    saved[REG_RIP as usize] += instruction.len() as i64;
    true
}
