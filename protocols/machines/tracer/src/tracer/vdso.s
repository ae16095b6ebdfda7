// A shared library of one page, in the ELF format. Its variables are in the page that follows it.

.pushsection .rodata.synod_vdso, "a"
.balign 8
.globl synod_vdso
.hidden synod_vdso
synod_vdso:
.Lstart:
    .byte 0x7f, 'E', 'L', 'F', 2, 1, 1, 0       // 64 bits, little-endian
    .quad 0
    .short 3, 62                                // ET_DYN, EM_X86_64
    .long 1
    .quad 0, .Lsegments - .Lstart, 0
    .long 0
    .short 64, 56, 2, 64, 0, 0                  // two segments, and no sections

.Lsegments:
    .long 1, 5                                  // PT_LOAD, readable and executable
    .quad 0, 0, 0, {page}, {page}, {page}
    .long 2, 4                                  // PT_DYNAMIC, readable
    .quad .Ldynamic - .Lstart, .Ldynamic - .Lstart, .Ldynamic - .Lstart
    .quad .Lsymbols - .Ldynamic, .Lsymbols - .Ldynamic, 8

.Ldynamic:
    .quad 4, .Lhash - .Lstart                   // DT_HASH
    .quad 5, .Lnames - .Lstart                  // DT_STRTAB
    .quad 6, .Lsymbols - .Lstart                // DT_SYMTAB
    .quad 10, .Lclock_gettime - .Lnames         // DT_STRSZ
    .quad 11, 24                                // DT_SYMENT
    .quad 14, .Lname_of_library - .Lnames       // DT_SONAME
    .quad 0x6ffffff0, .Lsymbol_versions - .Lstart // DT_VERSYM
    .quad 0x6ffffffc, .Lversion - .Lstart       // DT_VERDEF
    .quad 0x6ffffffd, 1                         // DT_VERDEFNUM
    .quad 0, 0

// After the null symbol, each has its name, the kind of a global function, and its address.
.Lsymbols:
    .quad 0, 0, 0
    .long .Lname_of_clock_gettime - .Lnames, 0x10012
    .quad .Lclock_gettime - .Lstart, 0
    .long .Lname_of_gettimeofday - .Lnames, 0x10012
    .quad .Lgettimeofday - .Lstart, 0

.Lhash:
    .long 1, 3, 1, 0, 2, 0                      // one bucket, which chains both functions

.Lversion:
    .short 1, 0, 2, 1                           // the index 2, with one name
    .long 0x3ae75f6, 20, 0                      // the hash of that name, and its distance
    .long .Lname_of_version - .Lnames, 0
.Lsymbol_versions:
    .short 0, 2, 2

.Lnames: .byte 0
.Lname_of_library: .asciz "linux-vdso.so.1"
.Lname_of_version: .asciz "LINUX_2.6"
.Lname_of_clock_gettime: .asciz "__vdso_clock_gettime"
.Lname_of_gettimeofday: .asciz "__vdso_gettimeofday"

.Lclock_gettime:
    cmp edi, 31
    ja .Lask_for_clock
    lea rdx, [rip + .Lstart + {wall}]
    mov eax, {wall_clocks}
    bt eax, edi
    jc .Lcopy
    lea rdx, [rip + .Lstart + {monotonic}]
    mov eax, {monotonic_clocks}
    bt eax, edi
    jnc .Lask_for_clock
.Lcopy:
    dec qword ptr [rip + .Lstart + {reads_left}]
    js .Lask_for_clock
    mov rax, [rdx]
    mov [rsi], rax
    mov rax, [rdx + 8]
    mov [rsi + 8], rax
    xor eax, eax
    ret
.Lask_for_clock:
    mov eax, {clock_gettime}
    syscall
    ret

.Lgettimeofday:
    test rdi, rdi
    jz .Lask_for_day
    test rsi, rsi
    jnz .Lask_for_day
    dec qword ptr [rip + .Lstart + {reads_left}]
    js .Lask_for_day
    mov rax, [rip + .Lstart + {wall}]
    mov [rdi], rax
    mov eax, [rip + .Lstart + {wall} + 8]
    xor edx, edx
    mov ecx, 1000
    div ecx
    mov [rdi + 8], rax
    xor eax, eax
    ret
.Lask_for_day:
    mov eax, {gettimeofday}
    syscall
    ret

// rcx has the address of the program's `syscall`. This goes on there, or after it with the result 0.
.org .Lstart + {wake}
    cmp esi, {private_wake}
    jne .Lask_for_wake
    imul eax, edi, {hash_factor}
    shr eax, {hash_shift}
    lea r11, [rip + .Lstart + {waiters}]
    cmp dword ptr [r11 + 4 * rax], 0
    jne .Lask_for_wake
    dec qword ptr [rip + .Lstart + {reads_left}]
    js .Lask_for_wake
    xor eax, eax
    add rcx, 2
    jmp rcx
.Lask_for_wake:
    mov eax, {futex}
    jmp rcx

// The filter lets the first of these calls pass. The second stops the thread, with the result as its argument.
.org .Lstart + {real_call}
    syscall
    mov rdi, rax
    mov eax, {getpid}
    syscall

.org .Lstart + {page}
.popsection
