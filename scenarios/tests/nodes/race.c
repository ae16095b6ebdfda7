// Two threads count at the same moments. With the argument "split", each leaves the lock between its read and its write.

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static long total, counted;
static int is_split;

__attribute__((noinline)) static void count(void) {
    pthread_mutex_lock(&mutex);
    long seen = total;
    if (is_split) {
        pthread_mutex_unlock(&mutex);
        pthread_mutex_lock(&mutex);
    }
    total = seen + 1;
    if (total != ++counted) {
        puts("a count is lost");
        fflush(stdout);
    }
    pthread_mutex_unlock(&mutex);
}

static void *work(void *result) {
    struct timespec next;
    clock_gettime(CLOCK_MONOTONIC, &next);
    for (next.tv_nsec = 0;; count()) {
        next.tv_nsec = (next.tv_nsec + 250000000) % 1000000000;
        next.tv_sec += next.tv_nsec == 0;
        clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &next, NULL);
    }
    return result;
}

int main(int arguments, char **words) {
    is_split = arguments > 1 && strcmp(words[1], "split") == 0;
    puts("counts");
    fflush(stdout);
    pthread_t other;
    pthread_create(&other, NULL, work, NULL);
    work(NULL);
}
