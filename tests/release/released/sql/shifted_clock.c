// Preloaded into the node that writes the archives: its wall clock is CLOCK_SHIFT seconds off. The archives are then old from the
// day they are written, so anything that expires shows at once. (libfaketime hangs in a program that uses jemalloc.)
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec* time) {
  const int result = (int)syscall(SYS_clock_gettime, clock, time);
  const char* const shift = getenv("CLOCK_SHIFT");
  if (result == 0 && shift != NULL && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) time->tv_sec += atol(shift);
  return result;
}
