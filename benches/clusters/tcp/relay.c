// Delays the packets between two TUN devices, for kernels without netem. measure.py builds and starts it.
//
//     relay SENDER_FD RECEIVER_FD ONE_WAY_MS LOSS SEED
//
// LOSS is the share of the sender's packets to drop. When its input closes, it prints its counters as JSON and ends.
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <math.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { MTU = 1500, SLOTS = 16384 };

struct packet {
    double due_ms;
    ssize_t length;
    char bytes[MTU];
};

struct direction {
    int from, to;
    double loss;
    size_t taken, delivered;
    struct packet queue[SLOTS];
};

static struct direction data, acks;
static double delay_ms, total_late_ms, max_late_ms;
static size_t lost;

static double now_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static double next_due_ms(const struct direction *way) {
    return way->delivered == way->taken ? INFINITY : way->queue[way->delivered % SLOTS].due_ms;
}

// Queues all packets that wait in the device.
static void take(struct direction *way) {
    for (;;) {
        if (way->taken - way->delivered == SLOTS) errx(1, "the queue is full");
        struct packet *packet = &way->queue[way->taken % SLOTS];
        packet->length = read(way->from, packet->bytes, MTU);
        if (packet->length < 0 && errno == EAGAIN) return;
        if (packet->length < 0) err(1, "read");
        packet->due_ms = now_ms() + delay_ms;
        if (way->loss > 0 && drand48() < way->loss) lost++;
        else way->taken++;
    }
}

// Passes on one packet, if one is due.
static bool deliver(struct direction *way) {
    double late_ms = now_ms() - next_due_ms(way);
    if (late_ms < 0) return false;
    const struct packet *packet = &way->queue[way->delivered++ % SLOTS];
    if (write(way->to, packet->bytes, packet->length) != packet->length) err(1, "write");
    total_late_ms += late_ms;
    max_late_ms = fmax(max_late_ms, late_ms);
    return true;
}

static void prepare(struct direction *way, int from, int to, double loss) {
    memset(way, 0, sizeof *way);  // so that no packet waits for a page fault
    way->from = from;
    way->to = to;
    way->loss = loss;
}

int main(int argc, char **argv) {
    if (argc != 6) errx(2, "usage: relay SENDER_FD RECEIVER_FD ONE_WAY_MS LOSS SEED");
    int sender = atoi(argv[1]), receiver = atoi(argv[2]);
    delay_ms = atof(argv[3]);
    prepare(&data, sender, receiver, atof(argv[4]));
    prepare(&acks, receiver, sender, 0);
    srand48(atol(argv[5]));
    puts("ready");
    fflush(stdout);

    struct pollfd inputs[] = {{STDIN_FILENO, POLLIN, 0}, {sender, POLLIN, 0}, {receiver, POLLIN, 0}};
    while (!inputs[0].revents) {
        take(&data);
        take(&acks);
        if (deliver(&data) + deliver(&acks)) continue;
        double wait_ms = fmin(next_due_ms(&data), next_due_ms(&acks)) - now_ms();
        struct timespec timeout = {.tv_nsec = fmin(fmax(wait_ms, 0), 500) * 1e6};
        if (ppoll(inputs, 3, &timeout, NULL) < 0) err(1, "ppoll");
    }
    size_t packets = data.delivered + acks.delivered;
    printf("{\"packets\": %zu, \"lost\": %zu, \"mean_late_ms\": %.3f, \"max_late_ms\": %.3f}\n", packets, lost,
           total_late_ms / fmax(packets, 1), max_late_ms);
}
