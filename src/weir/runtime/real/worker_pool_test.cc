#include "weir/runtime/worker_pool.h"

#include <atomic>
#include <csignal>
#include <thread>

#include <gtest/gtest.h>

#include "weir/runtime/real/process.h"

namespace weir::runtime {
namespace {

Task<int> call_back_from_worker(Environment& env) {
  EXPECT_EQ(make_worker_pool(env, {.threads = 0}), nullptr);
  const std::unique_ptr<WorkerPool> pool = make_worker_pool(env, {.threads = 1});
  const std::thread::id shard = std::this_thread::get_id();
  std::thread::id worker;
  std::thread::id called_on;
  bool was_idle = true;
  const auto work = [&] {
    worker = std::this_thread::get_id();
    call_on_owning_shard([&] {
      called_on = std::this_thread::get_id();
      was_idle = pool->has_idle_thread();
    });
  };
  co_await pool->run(work);
  EXPECT_NE(worker, shard);
  EXPECT_EQ(called_on, shard);
  EXPECT_FALSE(was_idle);
  EXPECT_TRUE(pool->has_idle_thread());
  co_return 0;
}

// Property: work runs on another thread while the shard continues, and can call back to the shard. Fails if it runs inline.
TEST(WorkerPool, runs_work_on_a_thread_that_can_call_the_shard) { EXPECT_EQ(RealProcess().run(&call_back_from_worker), 0); }

Task<int> run_endless_work(Environment& env) {
  const std::unique_ptr<WorkerPool> pool = make_worker_pool(env, {.threads = 1, .work_time_max = 1ms});
  const auto work = [] { std::atomic<bool>().wait(false); };
  co_await pool->run(work);
  co_return 0;
}

// Property: work that never ends aborts the process, as it does on the engine's shard. Fails if the pool waits forever.
TEST(WorkerPool, aborts_work_that_never_ends) {
  EXPECT_EXIT(RealProcess().run(&run_endless_work), testing::KilledBySignal(SIGABRT), "");
}

}  // namespace
}  // namespace weir::runtime
