// A computation that restores the processor's flags, as the JVM does when it starts.

#include <stdio.h>

int main(void) {
    for (long round = 0; round < 20000000; round++) {
        __asm__ volatile("pushf; .rept 20; nop; .endr; popf" ::: "memory");
    }
    puts("done");
}
