#include "weir/engine/query_pool.h"

#include <atomic>
#include <utility>

#include "weir/base/work_scope.h"

namespace weir::engine {
namespace {

constexpr size_t kInlineParseBytesMax = 4096;

std::unexpected<Error> canceled_query_work() { return fail(ErrorCode::kCancelled, "canceling statement due to user request"); }

}  // namespace

// Holds the permit of one piece of work, and passes a stop request to its thread.
class QueryPool::RunningWork final : private runtime::Timer, private runtime::StopCallback {
 public:
  RunningWork(QueryPool& pool, std::string user, runtime::FairSemaphore::Permit thread, const runtime::StopToken& stop)
      : pool_(pool), user_(std::move(user)), thread_(std::move(thread)) {
    attach(stop);
    if (pool_.threads_ != nullptr) check_later();
  }

  // On the work's thread.
  void run(FunctionRef<void()> work) const {
    const auto is_wanted = [this](uint64_t) { return !is_stopped_.load(std::memory_order_relaxed); };
    const WorkScope scope(is_wanted);
    work();
  }

 private:
  void check_later() { pool_.executor_.arm(*this, pool_.executor_.now() + kSlowWorkTime); }
  void on_stop() override { is_stopped_ = true; }
  void on_fire() override {
    runtime::FairSemaphore::Permit slow = pool_.slow_threads_.try_acquire(user_);
    if (slow == nullptr) return check_later();
    thread_ = std::move(slow);
  }

  QueryPool& pool_;
  const std::string user_;
  runtime::FairSemaphore::Permit thread_;
  std::atomic<bool> is_stopped_ = false;
};

class QueryPool::UserWorkers final : public runtime::WorkerPool {
 public:
  UserWorkers(QueryPool& pool, std::string user) : pool_(pool), user_(std::move(user)) {}

  size_t threads() const override { return static_cast<size_t>(pool_.count_); }
  // Otherwise topic readers would decode on the shard.
  bool has_idle_thread() const override { return true; }
  runtime::Task<void> run(FunctionRef<void()> work) override { (void)co_await pool_.submit(user_, Priority::kScan, work, {}); }
  MonoTime precise_now() const override { return pool_.threads_->precise_now(); }

 private:
  QueryPool& pool_;
  const std::string user_;
};

// The threads have no time limit, because aborting the process would end the sessions of all users.
QueryPool::QueryPool(runtime::Environment& env, const runtime::WorkerPool* jobs)
    : executor_(env.executor), count_(jobs == nullptr ? 1 : static_cast<int64_t>(jobs->threads())) {
  const int64_t threads = short_threads_.available() + scan_threads_.available() + slow_threads_.available();
  if (jobs != nullptr) threads_ = runtime::make_worker_pool(env, {.threads = static_cast<int>(threads)});
}

runtime::Task<Result<void>> QueryPool::submit(std::string user, Priority priority, FunctionRef<void()> work,
                                              runtime::StopToken stop) {
  runtime::FairSemaphore& idle = priority == Priority::kShort ? short_threads_ : scan_threads_;
  Result<runtime::FairSemaphore::Permit> thread = co_await idle.acquire(&executor_, user, stop);
  if (!thread || stop.stop_requested()) co_return canceled_query_work();
  RunningWork running(*this, std::move(user), std::move(*thread), stop);
  const auto run = [&] { running.run(work); };
  if (threads_ != nullptr) {
    co_await threads_->run(run);
  } else {
    run();
    co_await runtime::yield(executor_);
  }
  if (stop.stop_requested()) co_return canceled_query_work();
  co_return Result<void>();
}

runtime::Task<Result<void>> QueryPool::plan(std::string user, FunctionRef<void()> work, runtime::StopToken stop) {
  if (threads_ != nullptr) co_return co_await submit(std::move(user), Priority::kShort, work, std::move(stop));
  work();
  co_return Result<void>();
}

runtime::Task<Result<void>> QueryPool::parse(std::string user, std::string_view text, FunctionRef<void()> work,
                                             runtime::StopToken stop) {
  if (text.size() > kInlineParseBytesMax) co_return co_await plan(std::move(user), work, std::move(stop));
  work();
  co_return Result<void>();
}

runtime::Task<Result<runtime::FairSemaphore::Permit>> QueryPool::wait_for_listing_turn(std::string user) {
  Result<runtime::FairSemaphore::Permit> turn = co_await listings_.acquire(&executor_, std::move(user), {});
  co_await runtime::yield(executor_);
  co_return turn;
}

std::unique_ptr<runtime::WorkerPool> QueryPool::workers_for(std::string user) {
  return threads_ == nullptr ? nullptr : std::make_unique<UserWorkers>(*this, std::move(user));
}

}  // namespace weir::engine
