// A day of the consumer lag and the throughput of the whole cluster, sampled once per kInterval into local files.
//
// Owner: the HTTP service, which awaits record() and all reads before destruction.
//
// Shard: runs on the HTTP server's shard. Files are parsed on an offload thread, for one reader at a time.
//
// Invariants: only the last sample is kept in memory. A file is never appended to after an error or a restart.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/admin/record_times.h"
#include "weir/base/function_ref.h"
#include "weir/console/history/history_sampler.h"
#include "weir/runtime/semaphore.h"

namespace weir::console {

class History {
 public:
  static constexpr Duration kInterval = 60s;
  static constexpr Duration kFirstInterval = 5s;  // before each of the first two samples
  static constexpr int64_t kRetentionMs = 24 * 3'600'000;
  static constexpr int64_t kFileSpanMs = 3'600'000;

  using Selector = FunctionRef<std::vector<HistoryColumn>(const std::vector<HistorySeries>&)>;

  // With an empty `dir`, there is no history.
  History(runtime::Environment& env, std::string dir) : env_(env), dir_(std::move(dir)) {}

  bool is_enabled() const { return !dir_.empty(); }
  // Takes samples until `stop` is requested. `cluster` has all permissions.
  runtime::Task<void> record(client::Cluster* cluster, runtime::StopToken stop);
  // Returns the points of the day before `now`, in the order of time. `select` is called for each file. Errors: those of the
  // disk.
  runtime::Task<Result<std::vector<HistoryPoint>>> read(TimestampMs now, Selector select, runtime::StopToken stop);
  // Why the last sample is missing or incomplete; empty otherwise.
  const std::string& warning() const { return warning_; }

 private:
  runtime::Task<Result<void>> take_sample(client::Cluster* cluster, runtime::StopToken stop);
  runtime::Task<Result<void>> append(TimestampMs now, int64_t span_ms, HistoryValues values);

  struct CurrentFile {
    TimestampMs start;
    uint64_t size;
    HistoryEncoder encoder;
  };

  runtime::Environment& env_;
  const std::string dir_;
  admin::RecordTimes record_times_;
  HistorySampler sampler_;
  std::optional<MonoTime> sampled_at_;
  std::optional<CurrentFile> file_;
  std::string warning_;
  runtime::Semaphore reading_{1};
};

}  // namespace weir::console
