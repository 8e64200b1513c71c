/* A machine whose clock is wrong by $WRONGCLOCK_S seconds: a shared library for LD_PRELOAD. */
#define _GNU_SOURCE
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time) {
  int result = (int)syscall(SYS_clock_gettime, clock, time);
  const char *wrong = getenv("WRONGCLOCK_S");
  if (result == 0 && clock == CLOCK_REALTIME && wrong) time->tv_sec += atol(wrong);
  return result;
}
