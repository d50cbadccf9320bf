// The threads that plan and compute queries, and the queues in front of them. Jobs have other threads, so they never wait for a
// query.
//
// Owner: EngineContext, on the engine's shard.
//
// Invariants:
// - Work waits in a semaphore, never in the queue of the threads, so it can be canceled and never falls back to the shard.
// - Short queries and scans have separate threads, and no user holds all threads of either.
// - Work that has run for kSlowWorkTime counts as one of the slow threads instead, if its user can get one.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "weir/runtime/environment.h"
#include "weir/runtime/fair_semaphore.h"
#include "weir/runtime/semaphore.h"
#include "weir/runtime/worker_pool.h"

namespace weir::engine {

// The user of work under the DDL lock, which must not wait behind the other work of its caller.
inline constexpr const char* kDdlLockHolder = "";

class QueryPool {
 public:
  enum class Priority : uint8_t { kShort, kScan };

  // For each priority, a user gets as many threads as `jobs` has. If that is null, all work runs on the shard.
  QueryPool(runtime::Environment& env, const runtime::WorkerPool* jobs);

  // `stop` interrupts the work (base/work_scope.h). Errors: kCancelled, if `work` has not run or must be discarded.
  runtime::Task<Result<void>> submit(std::string user, Priority priority, FunctionRef<void()> work, runtime::StopToken stop);
  // Like a short query, but does not suspend if there are no threads.
  runtime::Task<Result<void>> plan(std::string user, FunctionRef<void()> work, runtime::StopToken stop);
  // The same for work whose time is proportional to `text`. A short text stays on the shard.
  runtime::Task<Result<void>> parse(std::string user, std::string_view text, FunctionRef<void()> work, runtime::StopToken stop);
  // For the job of a query; its work has Priority::kScan. Null without threads.
  std::unique_ptr<runtime::WorkerPool> workers_for(std::string user);
  // One permit for each scan that may be in progress.
  runtime::FairSemaphore& scans() { return scans_; }
  // One permit for each backtest, or start of a subscription to a query. Part of their work runs on the shard.
  runtime::FairSemaphore& replays() { return replays_; }
  // One permit for each user, to wait for the DDL lock or to hold it.
  runtime::FairSemaphore& ddl_turns() { return ddl_turns_; }
  // Call it before listing objects or firings on the shard. A user's next list starts in a later turn of the event loop, once
  // the permit is released.
  runtime::Task<Result<runtime::FairSemaphore::Permit>> wait_for_listing_turn(std::string user);
  // One permit for a step of preparing a snapshot, so that each turn of the shard has at most one.
  runtime::Semaphore& preparation() { return preparation_; }

 private:
  class RunningWork;
  class UserWorkers;

  static constexpr int64_t kScansPerThread = 2;
  static constexpr int64_t kReplaysPerUser = 8;
  static constexpr int64_t kSlowThreadsPerUser = 4;
  static constexpr Duration kSlowWorkTime = 100ms;

  runtime::Executor& executor_;
  const int64_t count_;
  runtime::FairSemaphore short_threads_{2 * count_ + 1, count_};
  runtime::FairSemaphore scan_threads_{count_ + 1, count_};
  runtime::FairSemaphore slow_threads_{2 * kSlowThreadsPerUser, kSlowThreadsPerUser};
  runtime::FairSemaphore scans_{kScansPerThread * (count_ + 1), kScansPerThread * count_};
  runtime::FairSemaphore replays_{2 * kReplaysPerUser, kReplaysPerUser};
  runtime::FairSemaphore ddl_turns_{INT64_MAX, 1};
  runtime::FairSemaphore listings_{INT64_MAX, 1};
  runtime::Semaphore preparation_{1};
  std::unique_ptr<runtime::WorkerPool> threads_;
};

}  // namespace weir::engine
