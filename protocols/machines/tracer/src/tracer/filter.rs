//! The seccomp filter, which stops a program at each system call that the table of calls does not leave to Linux.

use std::mem::offset_of;

use libc::*;

use super::tracee::SYSCALL;
use super::vdso::REAL_CALL;
use crate::calls::{Support, TABLE};

const AUDIT_ARCH_X86_64: u32 = 0xc000_003e;

pub(super) fn instructions() -> Vec<sock_filter> {
    let allow = answer(SECCOMP_RET_ALLOW);

    // The calls of 32-bit code have other numbers.
    let mut filter = vec![
        load(offset_of!(seccomp_data, arch)),
        sock_filter { jt: 1, ..skip_unless(BPF_JEQ, AUDIT_ARCH_X86_64, 0) },
        answer(SECCOMP_RET_KILL_PROCESS),
    ];

    filter.push(load(offset_of!(seccomp_data, nr)));
    let rows = TABLE.iter().flat_map(|section| section.rows);
    for number in rows.filter(|row| row.support == Support::Native).flat_map(|row| row.numbers) {
        filter.extend([skip_unless(BPF_JEQ, *number as u32, 1), allow]);
    }

    // An anonymous mapping of ordinary pages concerns only the caller too.
    filter.extend([
        skip_unless(BPF_JEQ, SYS_mmap as u32, 4),
        load(offset_of!(seccomp_data, args) + 3 * size_of::<u64>()),
        sock_filter { jt: 2, ..skip_unless(BPF_JSET, MAP_HUGETLB as u32, 0) },
        skip_unless(BPF_JSET, MAP_ANONYMOUS as u32, 1),
        allow,
    ]);

    // The tracer's own calls. A filter reads an address in two halves.
    let (place, after_call) =
        (offset_of!(seccomp_data, instruction_pointer), REAL_CALL + SYSCALL.len());
    filter.extend([
        load(place),
        skip_unless(BPF_JEQ, after_call as u32, 3),
        load(place + size_of::<u32>()),
        skip_unless(BPF_JEQ, (after_call >> 32) as u32, 1),
        allow,
    ]);

    filter.push(answer(SECCOMP_RET_TRACE));
    filter
}

const fn load(offset: usize) -> sock_filter {
    sock_filter { code: (BPF_LD | BPF_W | BPF_ABS) as u16, jt: 0, jf: 0, k: offset as u32 }
}

const fn skip_unless(test: u32, value: u32, count: u8) -> sock_filter {
    sock_filter { code: (BPF_JMP | test) as u16, jt: 0, jf: count, k: value }
}

const fn answer(action: u32) -> sock_filter {
    sock_filter { code: BPF_RET as u16, jt: 0, jf: 0, k: action }
}
