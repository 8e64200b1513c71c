/* A machine whose clock is wrong by $WRONGCLOCK_S seconds: a shared library for LD_PRELOAD.
 * If $WRONGCLOCK_WHILE names a file, the clock is wrong only while that file exists. */
#define _GNU_SOURCE
#include <errno.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int is_wrong_now(void) {
  const char *file = getenv("WRONGCLOCK_WHILE");
  int before = errno;
  int is_wrong = !file || access(file, F_OK) == 0;
  errno = before;
  return is_wrong;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  int result = (int)syscall(SYS_clock_gettime, clock, time);
  const char *wrong = getenv("WRONGCLOCK_S");
  if (result == 0 && clock == CLOCK_REALTIME && wrong && is_wrong_now()) time->tv_sec += atol(wrong);
  return result;
}
