// The memory budget for all of SQL, with one account for each view, sink, alert and query. An account that violates a limit is
// marked as overrun, and its owner must stop.
//
// Owner: the engine owns the budget, which outlives its accounts.
//
// Shard: runs on the engine's shard.
//
// Invariants:
// - An account that exceeds its own limit is overrun, permanently.
// - An account that grows beyond the budget is overrun, unless stopping another account would free more memory than the growing
//   account holds; then the other account is overrun. All queries count as one consumer, of which the largest query is stopped.
// - A view keeps its rows when it stops. An object may therefore grow only while the free budget is at least an eighth of the
//   object's size, so that the largest object stops while there is still room for the others.
// - An overrun account is charged only for the memory that it retains, because its owner is about to free the rest.
// - An idle account is charged to the budget but is never overrun.
// - I/O buffers never stop an account. They use the part of the budget that is free, and their owners reduce them as it shrinks.
// - The first few megabytes used by queries are not charged, so that the catalog can be read when the budget is exhausted.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/activity.h"
#include "weir/base/callback.h"
#include "weir/base/memory_charge.h"
#include "weir/columnar/value_limit.h"

namespace weir::streams {

class MemoryAccount;

struct MemoryUsage {
  uint64_t budget_bytes = 0;  // 0 means no limit
  uint64_t object_bytes = 0;  // memory used by views, sinks and alerts
  uint64_t query_bytes = 0;
  uint64_t buffer_bytes = 0;     // fetched records, and epoch records that are being written
  uint64_t object_overruns = 0;  // total since startup
  uint64_t query_overruns = 0;
};

class MemoryBudget {
 public:
  // A `bytes_max` of 0 means no limit.
  explicit MemoryBudget(uint64_t bytes_max);
  MemoryBudget(const MemoryBudget&) = delete;
  MemoryBudget& operator=(const MemoryBudget&) = delete;
  ~MemoryBudget();

  uint64_t bytes_max() const { return usage_.budget_bytes; }
  MemoryUsage usage();
  // The unused part of the budget. UINT64_MAX without a limit.
  uint64_t available();
  // Reserves memory for a query result until the last copy of the returned pointer is destroyed, on any shard. Such memory cannot
  // be reclaimed, so this returns null if a large result would raise the reservations above half of the budget.
  std::shared_ptr<const void> reserve_result(uint64_t bytes);

 private:
  friend class MemoryAccount;
  friend Activity largest_memory_account();

  struct ResultReservation {
    std::weak_ptr<const void> holder;
    uint64_t bytes;
  };
  void release_expired_reservations();
  uint64_t counted() const;
  // Stops accounts as needed after `grown` has grown. `headroom` must stay free.
  void enforce(MemoryAccount& grown, uint64_t headroom);
  // Returns null if no account needs to stop for `grown`.
  MemoryAccount* account_to_stop(MemoryAccount& grown) const;

  MemoryUsage usage_;
  std::vector<MemoryAccount*> accounts_;
  std::vector<ResultReservation> reservations_;
  uint64_t reserved_bytes_ = 0;  // part of usage_.query_bytes
};

// The largest account of the budget that was last created on this thread; Kind::kNone if there is none. Does not allocate.
Activity largest_memory_account();

struct MemoryOverrun {
  uint64_t bytes = 0;  // the size that the account held or requested
  uint64_t limit = 0;
  bool is_budget_limit = false;  // if false, the account's own limit was exceeded

  // A message with the size, the limit and the option that sets the limit.
  std::string describe() const;
  // The name of the option to raise.
  std::string_view option() const { return is_budget_limit ? "weir.sql.memory.budget" : "weir.sql.memory.max"; }
};

struct MemoryLimits {
  uint64_t account_max = 0;        // 0 means no limit
  MemoryBudget* budget = nullptr;  // null if there is no shared budget

  // The most that one account can ever hold. UINT64_MAX without limits.
  uint64_t effective() const;
};

class MemoryAccount final : public MemoryLimit {
 public:
  // The name of `owner` outlives the account. `on_overrun` is called once, possibly in the middle of this or another account's
  // work, so it may only set flags and wake tasks. `retained` returns the memory that the owner would keep if it stopped; if it
  // is empty, the owner keeps nothing.
  MemoryAccount(MemoryLimits limits, Activity owner, Callback<> on_overrun = {}, Callback<uint64_t> retained = {});
  MemoryAccount(const MemoryAccount&) = delete;
  MemoryAccount& operator=(const MemoryAccount&) = delete;
  ~MemoryAccount();

  // Records the owner's current size and enforces the limits. Returns false if this account is overrun.
  bool update(uint64_t bytes);
  // Records that the owner holds `bytes` and is not running, until the next update().
  void set_idle(uint64_t bytes);
  bool allows(uint64_t bytes) override;
  // Records the size of the owner's I/O buffers, which is separate from bytes().
  void set_buffer_bytes(uint64_t bytes);
  // The part of the budget that neither accounts nor the buffers of other owners use. UINT64_MAX without a limit.
  uint64_t buffer_allowance() const;

  uint64_t bytes() const { return measured_; }
  const MemoryLimits& limits() const { return limits_; }
  const Activity& owner() const { return owner_; }
  const std::optional<MemoryOverrun>& overrun() const { return overrun_; }

 private:
  friend class MemoryBudget;
  friend Activity largest_memory_account();

  bool is_query() const { return owner_.kind == Activity::Kind::kStatement; }
  uint64_t releasable() const;
  bool try_reserve(uint64_t bytes);
  void count(uint64_t bytes);
  void mark_overrun(MemoryOverrun overrun);

  MemoryLimits limits_;
  Activity owner_;
  Callback<> on_overrun_;
  Callback<uint64_t> retained_;
  uint64_t peak_ = 0;
  uint64_t measured_ = 0;  // the size at the last update
  uint64_t counted_ = 0;   // the size in the budget, including the charges of the current step
  uint64_t buffer_bytes_ = 0;
  size_t index_ = 0;  // the position in MemoryBudget::accounts_
  bool is_idle_ = false;
  std::optional<MemoryOverrun> overrun_;
};

// Covers one synchronous step of an account's owner. Within it, crash reports name the owner, charge_memory() charges its
// account, and the size of a single value is bounded by its limit.
class StepScope {
 public:
  explicit StepScope(MemoryAccount& account)
      : activity_(account.owner().kind, account.owner().name), charges_(account), values_(account.limits().effective()) {}

 private:
  ActivityScope activity_;
  ChargeScope charges_;
  columnar::ValueLimitScope values_;
};

// Formats a size, such as "977 kB" or "512 MB".
std::string memory_text(uint64_t bytes);

}  // namespace weir::streams
