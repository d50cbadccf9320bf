// The memory account of one dataflow, and the thresholds below its limit at which the job starts to save memory.
//
// Owner: JobDataflows.
//
// Shard: runs on the job's shard.
#pragma once

#include <optional>
#include <vector>

#include "weir/base/callback.h"
#include "weir/streams/job/dataflow.h"
#include "weir/streams/job/job.h"
#include "weir/streams/memory_budget.h"

namespace weir::streams {

class DataflowMemory {
 public:
  // A backlog is considered stalled after this long without an acknowledgement.
  static constexpr Duration kStallTimeout = 5s;

  // `dataflow` outlives this object. For `on_overrun`, see MemoryAccount.
  DataflowMemory(Dataflow& dataflow, MemoryLimits limits, Callback<> on_overrun);

  // Runs one synchronous call into the dataflow, then checks its memory.
  template <typename Call>
  void step(Call call) {
    {
      const StepScope scope(account_);
      call();
    }
    update();
  }
  // Like step(), but never denies a memory charge. For calls whose result cannot be discarded.
  template <typename Call>
  void uninterruptible_step(Call call) {
    {
      const ActivityScope activity(account_.owner().kind, account_.owner().name);
      call();
    }
    update();
  }
  void update() { account_.update(table_bytes() + dataflow_.pending_bytes()); }
  void set_idle() { account_.set_idle(table_bytes() + dataflow_.pending_bytes()); }
  void release_state();

  uint64_t table_bytes() const;
  bool is_epoch_full(size_t record_bytes) const;
  bool is_near_limit() const;
  bool is_half_full() const { return account_.bytes() > account_.limits().effective() / 2; }
  // Builds the error report for a dataflow that uses over half of its memory limit and has a stalled backlog.
  OverLimit stalled() const;
  // Builds the error report for a dataflow that has exceeded a memory limit.
  OverLimit over_limit() const;

  enum class Backlog : uint8_t { kNone, kDraining, kStalled };
  Backlog backlog(MonoTime now);

 private:
  Dataflow& dataflow_;
  std::vector<Table*> tables_;
  MemoryAccount account_;
  std::optional<uint64_t> backlog_progress_;
  MonoTime backlog_progress_at_;
};

}  // namespace weir::streams
