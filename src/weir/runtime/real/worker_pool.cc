// The worker pool on real threads: a RealOffload of its own, and a timer that detects work that is slow or never ends.
#include "weir/runtime/worker_pool.h"

#include <pthread.h>
#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <mutex>
#include <utility>
#include <vector>

#include "weir/runtime/environment.h"
#include "weir/runtime/real/cpu_limit.h"
#include "weir/runtime/real/loop.h"
#include "weir/runtime/real/offload.h"

namespace weir::runtime {
namespace {

constexpr Duration kWorkerCheckInterval = 50ms;
// Work that two checks have seen running is slow. The pool has an additional thread for each piece of it, up to this number.
constexpr size_t kSlowWorkersMax = 64;
constexpr size_t kWorkerSignalStackBytes = 256 << 10;
// Workers have a lower scheduling priority than shards, which serve all users. On Linux, the ratio of CPU time is about 1 to 5.
constexpr int kWorkerNiceIncrement = 7;

constinit thread_local RealLoop* loop_of_worker = nullptr;

// The stack on which the crash handler reports a stack overflow of this thread.
class WorkerSignalStack {
 public:
  WorkerSignalStack() {
    stack_t stack{};
    // AddressSanitizer installs its own.
    if (::sigaltstack(nullptr, &stack) != 0 || (stack.ss_flags & SS_DISABLE) == 0) return;
    bytes_ = std::make_unique_for_overwrite<char[]>(kWorkerSignalStackBytes);
    stack = {.ss_sp = bytes_.get(), .ss_flags = 0, .ss_size = kWorkerSignalStackBytes};
    ::sigaltstack(&stack, nullptr);
  }
  WorkerSignalStack(const WorkerSignalStack&) = delete;
  WorkerSignalStack& operator=(const WorkerSignalStack&) = delete;
  ~WorkerSignalStack() {
    const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    if (bytes_ != nullptr) ::sigaltstack(&none, nullptr);
  }

 private:
  std::unique_ptr<char[]> bytes_;
};

class RealWorkerPool final : public WorkerPool, private Timer {
 public:
  RealWorkerPool(RealLoop& loop, Logger log, size_t threads, Duration work_time_max)
      : loop_(loop), log_(log), threads_(threads), work_time_max_(work_time_max), offload_(threads, "sql-worker") {}

  size_t threads() const override { return threads_; }
  bool has_idle_thread() const override { return submitted_.size() < threads_; }
  MonoTime precise_now() const override { return {Duration(std::chrono::steady_clock::now().time_since_epoch()).count()}; }

  Task<void> run(FunctionRef<void()> work) override {
    Work state;
    submitted_.push_back(&state);
    if (!is_armed()) loop_.arm(*this, loop_.now() + kWorkerCheckInterval);
    const auto on_thread = [this, &state, work] { return execute(state, work); };
    (void)co_await offload_.run(loop_, on_thread);
    std::erase(submitted_, &state);
  }

 private:
  struct Work {
    pthread_t thread = {};  // valid while is_running
    std::atomic<bool> is_running = false;
    Duration observed = {};  // counted in checks, so that the time during which the process was suspended does not count
  };

  bool execute(Work& state, FunctionRef<void()> work) {
    static thread_local const WorkerSignalStack signal_stack;
    // RealOffload runs the work on the shard if its queue is full.
    loop_of_worker = ::pthread_equal(::pthread_self(), shard_thread_) != 0 ? nullptr : &loop_;
    if (loop_of_worker != nullptr) {
      [[maybe_unused]] static thread_local const int niceness = ::nice(kWorkerNiceIncrement);  // per thread on Linux
    }
    state.thread = ::pthread_self();
    state.is_running = true;
    work();
    state.is_running = false;
    return true;
  }

  void on_fire() override {
    size_t slow = 0;
    for (Work* const work : submitted_) {
      if (!work->is_running) continue;
      work->observed += kWorkerCheckInterval;
      if (work->observed > kWorkerCheckInterval && slow < kSlowWorkersMax) ++slow;
      if (work_time_max_ == Duration::zero() || work->observed <= work_time_max_) continue;
      log_.error("a worker thread did not respond for {} s; aborting the process", work_time_max_ / 1s);
      ::pthread_kill(work->thread, SIGABRT);
      work->observed = {};
    }
    if (std::exchange(slow_, slow) != slow) offload_.set_threads(threads_ + slow);
    if (!submitted_.empty()) loop_.arm(*this, loop_.now() + kWorkerCheckInterval);
  }

  RealLoop& loop_;
  Logger log_;
  const pthread_t shard_thread_ = ::pthread_self();
  const size_t threads_;
  const Duration work_time_max_;
  std::vector<Work*> submitted_;  // used on the shard only
  size_t slow_ = 0;
  RealOffload offload_;
};

class BlockingShardCall final : public ShardMessage {
 public:
  explicit BlockingShardCall(FunctionRef<void()> call) : call_(call) {}

  void deliver() noexcept override {
    call_();
    discard();
  }
  // Notifies under the lock, because the waiter destroys this object.
  void discard() noexcept override {
    const std::scoped_lock lock(mutex_);
    is_done_ = true;
    done_.notify_one();
  }
  void wait() {
    std::unique_lock lock(mutex_);
    done_.wait(lock, [this] { return is_done_; });
  }

 private:
  FunctionRef<void()> call_;
  std::mutex mutex_;
  std::condition_variable done_;
  bool is_done_ = false;
};

int default_worker_threads() { return std::min(static_cast<int>(usable_cpus()), WorkerPoolOptions::kDefaultThreadsMax); }

}  // namespace

std::unique_ptr<WorkerPool> make_worker_pool(Environment& env, WorkerPoolOptions options) {
  auto* const loop = dynamic_cast<RealLoop*>(&env.executor);
  if (loop == nullptr || options.threads == 0) return nullptr;
  const int threads = options.threads < 0 ? default_worker_threads() : options.threads;
  return std::make_unique<RealWorkerPool>(*loop, env.log, static_cast<size_t>(threads), options.work_time_max);
}

void call_on_owning_shard(FunctionRef<void()> call) {
  if (loop_of_worker == nullptr) return call();
  BlockingShardCall message(call);
  loop_of_worker->post(message);
  message.wait();
}

}  // namespace weir::runtime
