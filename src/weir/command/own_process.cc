#include "weir/command/own_process.h"

#include <sys/resource.h>
#include <time.h>

#include <fmt/format.h>

namespace weir::command {

int64_t monotonic_ns() {
  timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * int64_t{1'000'000'000} + now.tv_nsec;
}

double own_cpu_seconds() {
  timespec cpu{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu);
  return static_cast<double>(cpu.tv_sec) + static_cast<double>(cpu.tv_nsec) * 1e-9;
}

Result<void> make_room_for_connections(uint64_t connections) {
  constexpr uint64_t kOwn = 64;
  const uint64_t limit = raise_descriptor_limit();
  if (limit >= connections + kOwn) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} connections exceed this process's file descriptor limit of {}\nraise the limit with ulimit -n", connections, limit));
}

uint64_t raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return 0;
  limit.rlim_cur = limit.rlim_max;
  (void)::setrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_cur;
}

}  // namespace weir::command
