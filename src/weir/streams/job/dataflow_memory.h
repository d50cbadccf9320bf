// The memory account of one dataflow, and the thresholds below its limit at which the job starts to save memory, by
// ending epochs early, storing them and spilling tables.
//
// Owner: JobDataflows.
//
// Shard: runs on the job's shard.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "weir/base/callback.h"
#include "weir/streams/job/job.h"
#include "weir/streams/job/memory_consumer.h"
#include "weir/streams/job/part_store.h"
#include "weir/streams/memory_budget.h"
#include "weir/streams/state/spill.h"

namespace weir::streams {

class DataflowMemory {
 public:
  // A backlog is considered stalled after this long without an acknowledgement.
  static constexpr Duration kStallTimeout = 5s;

  // `dataflow` outlives this object. For `on_overrun`, see MemoryAccount.
  DataflowMemory(MemoryConsumer& dataflow, MemoryLimits limits, Callback<> on_overrun);

  // Runs one synchronous call into the dataflow, then checks its memory.
  template <typename Call>
  void step(Call call) {
    {
      const StepScope scope(account_);
      check(catch_spill_failure(call));
    }
    update();
  }
  // Like step(), but never denies a memory charge. For calls whose result cannot be discarded.
  template <typename Call>
  void uninterruptible_step(Call call) {
    {
      const ActivityScope activity(account_.owner().kind, account_.owner().name);
      check(catch_spill_failure(call));
    }
    update();
  }
  // Stops the dataflow if `call`, the result of catch_spill_failure(), is an error.
  void check(const Result<void>& call);
  // Whether a call was cut short. The tables must then not be stored, even if the epoch was published.
  bool is_damaged() const { return read_failure_.has_value(); }
  void update();
  void set_idle() { account_.set_idle(measure()); }
  MemoryAccount& account() { return account_; }
  void release_state();
  // Until end_loan(), another thread may change these tables, so their current size is assumed.
  void begin_loan(std::span<Table* const> lent);
  void end_loan();

  // Call it before recovery. Without `parts`, which outlives this object, nothing is spilled within an epoch.
  void enable_spilling(SpillOptions options, const PartStore* parts = nullptr);
  // Null if spilling is disabled.
  Spiller* spiller() const { return spiller_.get(); }
  bool must_spill_within_epoch() const;
  // Does one step of spilling, if memory is short. Call it after changes were stored, until it returns false. If the rows cannot
  // be written, they stay in memory until the limit stops the dataflow.
  bool spill_step();
  // The same between two records of recovery. The rows were admitted before, so SpillOptions::bytes_max does not apply.
  Result<bool> spill_recovered_step();
  // Discards the steps of an incomplete spill, so that the tables may change.
  void cancel_spilling() {
    if (spiller_ != nullptr) spiller_->cancel();
  }

  uint64_t table_bytes() const;
  uint64_t spilled_bytes() const;
  bool is_epoch_full(size_t record_bytes) const;
  // Whether the epoch should be stored now, which frees erased rows and allows spilling.
  bool is_near_limit() const;
  bool is_budget_short() const;
  bool is_half_full() const { return account_.bytes() > account_.limits().effective() / 2; }
  // Builds the error report for a dataflow that uses over half of its memory limit and has a stalled backlog.
  OverLimit stalled() const;
  // Builds the error report for a dataflow that has exceeded a memory limit.
  OverLimit over_limit() const;

  enum class Backlog : uint8_t { kNone, kDraining, kStalled };
  Backlog backlog(MonoTime now);

 private:
  uint64_t measure();
  bool should_spill() const;
  size_t epoch_limit() const;
  void choose_tables_to_spill();
  // Returns false if there is nothing to do.
  bool advance_spilling();
  std::string spill_failure_text() const;

  MemoryConsumer& dataflow_;
  std::vector<Table*> tables_;  // without those that are lent
  uint64_t lent_bytes_ = 0;
  uint64_t lent_spilled_bytes_ = 0;
  uint64_t retained_bytes_ = 0;  // as last measured: a worker may be changing the tables when the budget asks
  MemoryAccount account_;
  Callback<> on_overrun_;
  std::unique_ptr<Spiller> spiller_;  // null if spilling is disabled
  const PartStore* parts_ = nullptr;
  size_t epoch_bytes_max_ = SIZE_MAX;   // see MemoryConsumer::limit_epoch()
  std::optional<Error> write_failure_;  // of the last attempt to spill
  uint64_t retry_from_bytes_ = 0;       // the size at which to try again
  std::optional<Error> read_failure_;
  std::optional<uint64_t> backlog_progress_;
  MonoTime backlog_progress_at_;
};

}  // namespace weir::streams
