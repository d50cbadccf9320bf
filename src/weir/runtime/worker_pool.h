// Threads for computation that would delay a shard. Unlike Offload, the pool belongs to one shard and never waits for a disk.
//
// Owner: the SQL engine. Every run() must have resolved before the pool is destroyed.
//
// Shard: run() and has_idle_thread() are called on the shard that created the pool.
//
// Invariants:
// - Work starts in the order in which it was submitted.
// - Everything that the shard wrote before run() is visible to the work, and everything that the work wrote is visible when run()
//   resolves.
#pragma once

#include <cstddef>
#include <memory>

#include "weir/base/function_ref.h"
#include "weir/base/time.h"
#include "weir/runtime/task.h"

namespace weir::runtime {

struct Environment;

class WorkerPool {
 public:
  virtual ~WorkerPool() = default;

  virtual size_t threads() const = 0;
  // Whether work that is submitted now starts at once.
  virtual bool has_idle_thread() const = 0;
  // Runs `work` on a thread of the pool. The shard must not touch its data until the call resolves.
  virtual Task<void> run(FunctionRef<void()> work) = 0;
  // A monotonic clock that, unlike Executor::now(), advances within a turn. Safe on any thread.
  virtual MonoTime precise_now() const = 0;
};

struct WorkerPoolOptions {
  static constexpr int kDefaultThreadsMax = 8;

  int threads = 0;  // -1: one for each CPU that the process may use, at most kDefaultThreadsMax
  // If one piece of work takes longer, its thread aborts the process, so that the crash report names the work. 0: no limit.
  Duration work_time_max = {};
};

// Returns null for 0 threads, and on a simulated machine, whose runs must be deterministic. Threads start when they are needed.
std::unique_ptr<WorkerPool> make_worker_pool(Environment& env, WorkerPoolOptions options);

// On a thread of a pool, runs `call` on the pool's shard and blocks until it has returned. On any other thread, just calls it.
void call_on_owning_shard(FunctionRef<void()> call);

}  // namespace weir::runtime
