#include "weir/cli/serving.h"

#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "weir/cli/any_command.h"
#include "weir/command/own_process.h"
#include "weir/command/proc_files.h"

namespace weir::cli {

using command::count_entries;
using command::kStartTicks;
using command::monotonic_ns;
using command::number_behind;
using command::own_cpu_seconds;
using command::proc_text;
using command::stat_field;

namespace {

double unix_seconds() {
  timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) * 1e-9;
}

double start_unix_seconds() {
  const uint64_t ticks = stat_field(proc_text("/proc/self/stat"), kStartTicks);  // since boot
  timespec up;
  clock_gettime(CLOCK_BOOTTIME, &up);
  const double age = static_cast<double>(up.tv_sec) + static_cast<double>(up.tv_nsec) * 1e-9 -
                     static_cast<double>(ticks) / static_cast<double>(sysconf(_SC_CLK_TCK));
  return unix_seconds() - age;
}

runtime::Task<void> watch_signals(runtime::Signals* signals, runtime::StopSource* stop, Logger log) {
  for (;;) {
    const Result<int> signal = co_await signals->next();
    if (!signal) co_return;
    if (stop->stop_requested()) {
      log.warning("second {} received; exiting without a clean shutdown", runtime::signal_name(*signal));
      std::quick_exit(128 + *signal);
    }
    log.info("{} received", runtime::signal_name(*signal));
    stop->request_stop();
  }
}

// Since Linux 6.2 the size of the directory is the number of its entries. Listing them takes time for each.
uint64_t count_own_descriptors() {
  struct stat directory{};
  if (::stat("/proc/self/fd", &directory) == 0 && directory.st_size > 0) return static_cast<uint64_t>(directory.st_size);
  const uint64_t listed = count_entries("/proc/self/fd");
  return listed > 0 ? listed - 1 : 0;  // excludes the descriptor used for listing
}

}  // namespace

node::ProcessStats ServedProcess::stats() const {
  const runtime::LoopCounters& loop = process_.loop().counters();
  node::ProcessStats stats;
  stats.cpu_seconds = own_cpu_seconds();
  const std::string status = proc_text("/proc/self/status");
  stats.virtual_bytes = number_behind(status, "VmSize:") * 1024;
  stats.resident_bytes = number_behind(status, "VmRSS:") * 1024;
  stats.open_descriptors = count_own_descriptors();
  rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0) stats.descriptors_max = limit.rlim_cur;
  static const double started = start_unix_seconds();
  stats.start_unix_seconds = started;
  stats.cores = static_cast<int>(std::max(1L, ::sysconf(_SC_NPROCESSORS_ONLN)));
  stats.loop_turns = loop.turns;
  stats.loop_stalls = loop.stalls;
  stats.longest_turn_seconds = static_cast<double>(loop.longest_turn.count()) * 1e-9;
  return stats;
}

Duration ServedProcess::since_start() const { return Duration(monotonic_ns() - started_ns_); }

LogLevel level_of(const std::string& word) {
  if (word == "debug") return LogLevel::kDebug;
  if (word == "warning") return LogLevel::kWarning;
  return word == "error" ? LogLevel::kError : LogLevel::kInfo;
}

runtime::Task<int> serve_until_signal(runtime::Environment& environment, runtime::RealProcess* process, const Serve* serve) {
  runtime::Signals signals(process->loop());
  runtime::StopSource stop;
  runtime::TaskGroup watching(environment.executor);
  watching.spawn(&watch_signals, &signals, &stop, environment.log);
  int code = kDone;
  const Result<void> outcome = co_await (*serve)(stop.token());
  if (!outcome) {
    report(outcome.error());
    code = outcome.error().code() == ErrorCode::kInvalidConfig ? kUsage : kFailed;
  }
  signals.close();
  (void)co_await watching.join();
  co_return code;
}

}  // namespace weir::cli
