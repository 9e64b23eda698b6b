// This LD_PRELOAD shim offsets the wall clock by the nanoseconds stored in the
// file named by REDISTEST_CLOCK. It makes system calls directly, because dlsym
// allocates and the allocator of Redis reads the clock while it initializes.
// After the Unix nanoseconds in REDISTEST_SLOW_SINCE, if set, the clock runs slowly.
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static int64_t *offset;
static int64_t slow_since;

__attribute__((constructor)) static void map(void) {
  int fd = open(getenv("REDISTEST_CLOCK"), O_RDONLY);
  void *p = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, fd, 0);
  if (p == MAP_FAILED) abort();
  const char *since = getenv("REDISTEST_SLOW_SINCE");
  if (since) slow_since = atoll(since);
  offset = p;
  close(fd);
}

int clock_gettime(clockid_t id, struct timespec *ts) {
  if (syscall(SYS_clock_gettime, id, ts) != 0) return -1;
  if ((id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE) && offset) {
    int64_t ns = ts->tv_nsec + __atomic_load_n(offset, __ATOMIC_RELAXED);
    if (slow_since) {
      int64_t elapsed = ts->tv_sec * INT64_C(1000000000) + ts->tv_nsec - slow_since;
      ns -= elapsed - elapsed / 20;
    }
    int64_t s = ns / 1000000000 - (ns % 1000000000 < 0);
    ts->tv_sec += s;
    ts->tv_nsec = ns - s * 1000000000;
  }
  return 0;
}

int gettimeofday(struct timeval *restrict tv, void *restrict zone) {
  (void)zone;
  struct timespec ts;
  clock_gettime(CLOCK_REALTIME, &ts);
  tv->tv_sec = ts.tv_sec;
  tv->tv_usec = ts.tv_nsec / 1000;
  return 0;
}

time_t time(time_t *t) {
  struct timespec ts;
  clock_gettime(CLOCK_REALTIME, &ts);
  if (t) *t = ts.tv_sec;
  return ts.tv_sec;
}
