// Slows a process's clocks and timeouts by FACTOR, when loaded with LD_PRELOAD. CPU time is not
// changed.
//
// It covers the calls with which smt-node and smt-bench tell the time and wait. libfaketime would
// not do: it misses the futex calls of Rust's standard library, whose deadlines would then lie in
// the past.
//
// Compile it with -DFACTOR=N -DORIGIN=UNIX_SECONDS. At that time, the slow wall clock agrees with
// the real one.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdarg.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000LL

// The C library's own function of this name.
#define REAL(name) ({ static typeof(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

static int64_t origin_s(clockid_t clock) {
    return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE ? ORIGIN : 0;
}

// Turns a slow deadline into a real one, or with an origin of 0, a slow duration.
static struct timespec stretch(const struct timespec *time, int64_t origin) {
    // Programs use huge values to wait forever.
    if (time->tv_sec > INT64_MAX / FACTOR / 2) return *time;
    int64_t ns = time->tv_nsec * FACTOR;
    return (struct timespec){origin + (time->tv_sec - origin) * FACTOR + ns / SECOND, ns % SECOND};
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = REAL(clock_gettime)(clock, time);
    // Negative ids are the CPU clocks of other processes and threads.
    if (result == 0 && clock >= 0 && clock != CLOCK_PROCESS_CPUTIME_ID && clock != CLOCK_THREAD_CPUTIME_ID) {
        int64_t origin = origin_s(clock) * SECOND, ns = origin + (time->tv_sec * SECOND + time->tv_nsec - origin) / FACTOR;
        *time = (struct timespec){ns / SECOND, ns % SECOND};
    }
    return result;
}

int clock_nanosleep(clockid_t clock, int flags, const struct timespec *time, struct timespec *left) {
    struct timespec real_time = stretch(time, flags & TIMER_ABSTIME ? origin_s(clock) : 0);
    int error;
    // Only this function knows the real time that is left, so it sleeps on after a signal.
    while ((error = REAL(clock_nanosleep)(clock, flags, &real_time, &real_time)) == EINTR) {}
    (void)left;
    return error;
}

int nanosleep(const struct timespec *time, struct timespec *left) {
    return (errno = clock_nanosleep(CLOCK_MONOTONIC, 0, time, left)) ? -1 : 0;
}

int epoll_wait(int epoll, struct epoll_event *events, int count, int timeout_ms) {
    int real_ms = timeout_ms <= 0 ? timeout_ms : timeout_ms > INT_MAX / FACTOR ? INT_MAX : timeout_ms * FACTOR;
    return REAL(epoll_wait)(epoll, events, count, real_ms);
}

long syscall(long number, ...) {
    // Like the C library, it passes on six arguments, however many there are.
    long arguments[6];
    va_list list;
    va_start(list, number);
    for (int index = 0; index < 6; index++) arguments[index] = va_arg(list, long);
    va_end(list);

    struct timespec timeout;
    int operation = arguments[1] & FUTEX_CMD_MASK;
    if (number == SYS_futex && (operation == FUTEX_WAIT || operation == FUTEX_WAIT_BITSET) && arguments[3]) {
        int is_wall_deadline = operation == FUTEX_WAIT_BITSET && arguments[1] & FUTEX_CLOCK_REALTIME;
        timeout = stretch((const struct timespec *)arguments[3], is_wall_deadline ? ORIGIN : 0);
        arguments[3] = (long)&timeout;
    }
    return REAL(syscall)(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
}
