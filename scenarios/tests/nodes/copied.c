// Sets up all that Linux keeps for a process and its threads, waits until its boot is over, and checks that nothing is lost.
// With the argument "private", it also changes a private mapping of a file, which no copy can keep.

#define _GNU_SOURCE
#include <fcntl.h>
#include <linux/futex.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define CHECK(condition) ((condition) ? (void)0 : (puts("wrong: " #condition), exit(1)))

enum { PAGE = 4096, SIGNAL_STACK = 64 << 10, IDLE_WAKES = 20'000 };

static const struct timespec past_the_boot = {.tv_sec = 1, .tv_nsec = 20'000'000};
static thread_local int own;
static atomic_bool is_released;

static void *map(int flags, int file) {
    void *start = mmap(nullptr, PAGE, PROT_READ | PROT_WRITE, flags, file, 0);
    CHECK(start != MAP_FAILED);
    return start;
}

static void *map_file(const char *name, int flags) {
    int file = open(name, O_RDWR | O_CREAT, 0600);
    CHECK(ftruncate(file, PAGE) == 0);
    return map(flags, file);
}

static sigset_t set_of(int signal) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, signal);
    return set;
}

static bool is_pending(int signal) {
    sigset_t set = set_of(signal);
    return sigtimedwait(&set, nullptr, &(struct timespec){}) == signal;
}

// A compiler would keep no value in a register of vectors across a function.
static void *keep_registers(void *) {
    long number = SYS_nanosleep, value = 0x1234'5678'9abc;
    __asm__ volatile("movq %1, %%xmm7; syscall; movq %%xmm7, %1"
                     : "+a"(number), "+b"(value)
                     : "D"(&past_the_boot), "S"(0L)
                     : "rcx", "r11", "xmm7", "memory");
    CHECK(value == 0x1234'5678'9abc);
    return nullptr;
}

static void sleep_in_handler(int) {
    nanosleep(&past_the_boot, nullptr);
    stack_t stack;
    CHECK(sigaltstack(nullptr, &stack) == 0 && stack.ss_flags == SS_ONSTACK);
}

static void *keep_signals(void *) {
    sigset_t blocked = set_of(SIGRTMIN);
    pthread_sigmask(SIG_BLOCK, &blocked, nullptr);
    raise(SIGRTMIN);
    own = 7;
    prctl(PR_SET_NAME, "keeper");

    sigaltstack(&(stack_t){.ss_sp = malloc(SIGNAL_STACK), .ss_size = SIGNAL_STACK}, nullptr);
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = sleep_in_handler, .sa_flags = SA_ONSTACK}, nullptr);
    raise(SIGUSR1);

    char name[16];
    CHECK(prctl(PR_GET_NAME, name) == 0 && strcmp(name, "keeper") == 0);
    CHECK(own == 7);
    CHECK(is_pending(SIGRTMIN));
    return nullptr;
}

static void *spin(void *) {
    nanosleep(&(struct timespec){.tv_nsec = 990'000'000}, nullptr);
    while (!is_released) {
    }
    return nullptr;
}

// As glibc makes this call.
[[gnu::noinline]] static long wake(int *word) {
    long woken;
    __asm__ volatile("mov %1, %%eax; syscall"
                     : "=a"(woken)
                     : "i"(SYS_futex), "D"(word), "S"(FUTEX_WAKE_PRIVATE), "d"(1)
                     : "rcx", "r11", "memory");
    return woken;
}

static void *wait_for_wake(void *word) {
    CHECK(syscall(SYS_futex, word, FUTEX_WAIT_PRIVATE, 0, nullptr) == 0);
    return nullptr;
}

int main(int count, char **) {
    sigset_t blocked = set_of(SIGUSR2);
    sigprocmask(SIG_BLOCK, &blocked, nullptr);
    kill(getpid(), SIGUSR2);

    int *anonymous = map(MAP_SHARED | MAP_ANONYMOUS, -1), *in_file = map_file("shared", MAP_SHARED);
    int *private = count > 1 ? map_file("private", MAP_PRIVATE) : map(MAP_PRIVATE | MAP_ANONYMOUS, -1);
    int *wiped = map(MAP_PRIVATE | MAP_ANONYMOUS, -1), *left_out = map(MAP_PRIVATE | MAP_ANONYMOUS, -1);
    CHECK(madvise(wiped, PAGE, MADV_WIPEONFORK) == 0 && madvise(left_out, PAGE, MADV_DONTFORK) == 0);
    *anonymous = *in_file = *private = *wiped = *left_out = 1;

    if (fork() == 0) {
        nanosleep(&past_the_boot, nullptr);
        ++*anonymous, ++*in_file;
        exit(0);
    }
    pthread_t threads[4];
    pthread_create(&threads[0], nullptr, keep_registers, nullptr);
    pthread_create(&threads[1], nullptr, keep_signals, nullptr);
    pthread_create(&threads[2], nullptr, spin, nullptr);
    int word = 0;
    for (int round = 0; round < IDLE_WAKES; round++) {
        CHECK(wake(&word) == 0);
    }
    pthread_create(&threads[3], nullptr, wait_for_wake, &word);

    int status;
    CHECK(wait(&status) > 0 && status == 0);
    is_released = true;
    CHECK(wake(&word) == 1);
    for (int place = 0; place < 4; place++) {
        pthread_join(threads[place], nullptr);
    }

    // An earlier run has left 2 in the shared memory.
    int written;
    CHECK(read(open("shared", O_RDONLY), &written, sizeof written) == sizeof written && written == 2);
    CHECK(*anonymous == 2 && *private == 1 && *wiped == 1 && *left_out == 1);
    CHECK(is_pending(SIGUSR2));
    if (fork() == 0) {
        exit(*wiped);
    }
    CHECK(wait(&status) > 0 && status == 0);

    puts("all is kept");
    fflush(stdout);
    pause();
}
