//! The instructions whose results differ between runs. Linux turns each into a `SIGSEGV`, and the tracer answers it.

use std::arch::x86_64::{__cpuid_count, CpuidResult};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use super::lock;
use super::thread::Thread;

pub(super) const RDTSC: [u8; 2] = [0x0f, 0x31];
pub(super) const RDTSCP: [u8; 3] = [0x0f, 0x01, 0xf9];
pub(super) const CPUID: [u8; 2] = [0x0f, 0xa2];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Emulated {
    Counter,
    Features,
}

impl Thread {
    /// `None` if the thread is at another instruction.
    pub(super) fn emulate(&mut self, now: Duration) -> Option<Emulated> {
        let code = self.tracee.instruction();
        let instruction =
            [&CPUID[..], &RDTSC, &RDTSCP].into_iter().find(|it| code.starts_with(it))?;
        let registers = &mut self.tracee.registers;
        registers.rip += instruction.len() as u64;

        let emulated = if instruction == CPUID {
            let CpuidResult { eax, ebx, ecx, edx } =
                features(registers.rax as u32, registers.rcx as u32);
            [registers.rax, registers.rbx, registers.rcx, registers.rdx] =
                [eax, ebx, ecx, edx].map(u64::from);
            Emulated::Features
        } else {
            // It runs at 1 GHz, and no two readings are equal.
            let cycles = (now.as_nanos() as u64).max(self.process.tree.cycles.load(Relaxed) + 1);
            self.process.tree.cycles.store(cycles, Relaxed);
            (registers.rax, registers.rdx) = (u64::from(cycles as u32), cycles >> 32);
            if instruction == RDTSCP {
                registers.rcx = 0;
            }
            Emulated::Counter
        };

        self.tracee.store();
        lock(&self.process.signals).may_have_lost_handler = true;
        Some(emulated)
    }
}

/// What the real processor answers, without the number of the core, its entropy and its transactions.
fn features(leaf: u32, subleaf: u32) -> CpuidResult {
    const RDRAND: u32 = 1 << 30;
    const RDPID: u32 = 1 << 22;
    const RDSEED_RTM_AND_HLE: u32 = 1 << 18 | 1 << 11 | 1 << 4;

    // The cores of one processor may differ, so each question is asked once.
    static ANSWERS: Mutex<BTreeMap<[u32; 2], CpuidResult>> = Mutex::new(BTreeMap::new());
    // A leaf without subleaves is asked with any value in that register.
    let subleaf = subleaf.min(u8::MAX.into());
    let mut answer =
        *lock(&ANSWERS).entry([leaf, subleaf]).or_insert_with(|| __cpuid_count(leaf, subleaf));

    match (leaf, subleaf) {
        (1, _) => (answer.ebx, answer.ecx) = (answer.ebx & 0x00ff_ffff, answer.ecx & !RDRAND),
        (7, 0) => {
            (answer.ebx, answer.ecx) = (answer.ebx & !RDSEED_RTM_AND_HLE, answer.ecx & !RDPID);
        }
        (0x0b | 0x1f, _) => answer.edx = 0,
        (0x8000_001e, _) => (answer.eax, answer.ebx) = (0, answer.ebx & !0xff),
        _ => {}
    }
    answer
}
