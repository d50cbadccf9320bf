// The memory account, the scheduling and the cancellation of the queries of one SQL text.
//
// Owner: Cursor, or QueryService for queries that run without a cursor.
//
// Shard: runs on the engine's shard.
//
// Invariants:
// - Every loop of a query calls check() or yield_and_check() between two steps, and every wait takes token().
// - After a failed check, the output of the last step is discarded.
//
// Errors: kOutputTooLarge (53200) if a memory limit was exceeded; kCancelled (57014).
#pragma once

#include <list>
#include <memory>
#include <string>
#include <string_view>

#include "weir/base/callback.h"
#include "weir/base/function_ref.h"
#include "weir/engine/authorizer.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/fair_semaphore.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/worker_pool.h"
#include "weir/streams/memory_budget.h"

namespace weir::engine {

struct EngineContext;
class QueryPool;

class QueryControl {
 public:
  // `text` outlives this object. `on_stop` is called once, possibly in the middle of a step.
  QueryControl(runtime::Environment& env, streams::MemoryLimits limits, std::string_view text, Callback<> on_stop = {});
  // With the engine's limits and pool. The query is canceled by `stop`, and when the engine stops.
  QueryControl(EngineContext& context, std::string_view text, const auth::Caller& caller, const runtime::StopToken& stop,
               Callback<> on_stop = {});

  // Without a pool, slices run on the shard.
  void set_pool(QueryPool& pool, const auth::Caller& caller);
  // Calls `next` on a thread of the pool, under the limits, until it returns false or the slice is over. It must not use this
  // object, nor anything else that the shard uses meanwhile. After kShortTimeMax in slices the query is a scan, and first waits
  // for its turn among the scans.
  runtime::Task<Result<void>> run_slice(FunctionRef<bool()> next);
  // A slice that consists of one call of `work`.
  runtime::Task<Result<void>> run_once(FunctionRef<Result<void>()> work);
  // Lets another scan begin. Call it before a wait of unknown length.
  void end_scan() { scan_.reset(); }
  // Makes the following work count as a new, short query.
  void begin_statement() { slices_time_ = {}; }
  // Runs the next slice on the shard, for at most kInlineTime. The caller limits how many statements do so at once.
  void skip_handoff() { skips_handoff_ = true; }
  // For the job of the query. Null without threads.
  runtime::WorkerPool* workers() const { return workers_.get(); }

  void cancel();
  void cancel_on(const runtime::StopToken& token);
  runtime::StopToken token() const { return stop_.token(); }
  bool is_stopped() const { return stop_.stop_requested(); }
  Result<void> check() const;
  // Yields to the shard, then checks.
  runtime::Task<Result<void>> yield_and_check();

  // The memory of the running query: input, operator state and rows that were not taken yet.
  void set_working_bytes(uint64_t bytes);
  // The memory of the results that were built from the taken rows.
  uint64_t result_bytes() const { return result_bytes_; }
  void set_result_bytes(uint64_t bytes);
  // Sets the size of prefetched records. They count only against the global budget, because their size does not depend on the
  // query.
  void set_read_ahead_bytes(uint64_t bytes) { read_ahead_.update(bytes); }
  // Sets the size of the fetch buffers of a query that is reading. Unlike read-ahead bytes, they never cancel it.
  void set_buffer_bytes(uint64_t bytes) { read_ahead_.set_buffer_bytes(bytes); }
  // Prevents the memory budget from canceling the query until its memory usage next changes. Called once the query has begun to
  // write.
  void exempt_from_budget() { account_.set_idle(account_.bytes()); }
  // Charges `bytes` of result rows to the memory budget until the returned pointer is released.
  Result<std::shared_ptr<const void>> reserve_result(uint64_t bytes);

  uint64_t bytes_max() const { return account_.limits().effective(); }

 private:
  struct Link final : runtime::StopCallback {
    explicit Link(QueryControl& owner) : control(owner) {}
    void on_stop() override { control.cancel(); }
    QueryControl& control;
  };

  static constexpr Duration kInlineTime = 1ms;
  static constexpr Duration kShortTimeMax = 10ms;
  // After this time a scan queues again, so that an endless one does not block the others.
  static constexpr Duration kScanTurnTime = 1s;

  runtime::Task<void> wait_for_scan_turn();
  bool has_memory_headroom() const;
  void step_on_shard(FunctionRef<bool()> next);

  runtime::Environment& env_;
  QueryPool* pool_ = nullptr;
  std::string user_;
  std::unique_ptr<runtime::WorkerPool> workers_;
  Duration slices_time_ = {};
  bool skips_handoff_ = false;
  runtime::FairSemaphore::Permit scan_;
  MonoTime scan_began_;
  Callback<> on_stop_;
  runtime::StopSource stop_;
  std::list<Link> links_;
  streams::MemoryAccount account_;
  streams::MemoryAccount read_ahead_;
  uint64_t working_bytes_ = 0;
  uint64_t result_bytes_ = 0;
};

}  // namespace weir::engine
