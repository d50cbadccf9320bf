#include "weir/base/cpu_time.h"

#include <ctime>

namespace weir {
namespace {

constinit thread_local bool is_cpu_time_disabled = false;

}  // namespace

void disable_thread_cpu_time() { is_cpu_time_disabled = true; }

uint64_t thread_cpu_ns() {
  if (is_cpu_time_disabled) return 0;
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return static_cast<uint64_t>(time.tv_sec) * 1'000'000'000 + static_cast<uint64_t>(time.tv_nsec);
}

}  // namespace weir
