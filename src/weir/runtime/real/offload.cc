#include "weir/runtime/real/offload.h"

#include <pthread.h>

#include <algorithm>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <shared_mutex>
#include <thread>
#include <vector>

#include "weir/runtime/real/loop.h"

namespace weir::runtime {

struct RealOffload::Pool : std::enable_shared_from_this<Pool> {
  struct Queued {
    RealLoop* loop = nullptr;
    OffloadJob* job = nullptr;
    DetachedJob* detached = nullptr;
  };

  // The frame that holds the job may be gone as soon as its handle is posted.
  void run(const Queued& queued) {
    const std::coroutine_handle<> awaiting = queued.job->awaiting;
    queued.job->run();
    if (queued.detached == nullptr) return queued.loop->post(awaiting);
    const std::shared_lock lock(posting);
    if (abandoned) queued.detached->discard();
    else queued.loop->post(static_cast<ShardMessage&>(*queued.detached));
  }

  void put(Queued queued) {
    std::unique_lock lock(mutex);
    if (waiting.size() >= kOffloadJobsMax) {
      lock.unlock();
      return run(queued);
    }
    waiting.push_back(queued);
    // A thread that was woken for an earlier job is idle until it has taken it: it does not count for this one.
    if (waiting.size() > idle && threads.size() < threads_max) {
      start_thread();
    } else if (idle > 0) {
      lock.unlock();  // or the woken thread would preempt this one only to wait for the mutex
      wake.notify_one();
    }
  }
  void start_thread() {
    const std::string thread_name = name + "." + std::to_string(threads.size());
    threads.emplace_back([self = shared_from_this(), thread_name] { self->work(thread_name); });
  }
  void work(const std::string& thread_name) {
    pthread_setname_np(pthread_self(), thread_name.substr(0, 15).c_str());
    std::unique_lock lock(mutex);
    for (;;) {
      while ((waiting.empty() || running >= threads_max) && !ending) {
        ++idle;
        wake.wait(lock);
        --idle;
      }
      if (waiting.empty()) return;
      const Queued queued = waiting.front();
      waiting.pop_front();
      ++running;
      lock.unlock();
      run(queued);
      lock.lock();
      --running;
    }
  }

  std::string name;
  std::mutex mutex;
  std::condition_variable wake;
  std::deque<Queued> waiting;  // these six under mutex
  size_t threads_max;
  size_t running = 0;
  size_t idle = 0;
  bool ending = false;
  std::vector<std::thread> threads;
  std::shared_mutex posting;
  bool abandoned = false;  // under posting; the loops may be gone
};

RealOffload::RealOffload(size_t threads, std::string name) : pool_(std::make_shared<Pool>()) {
  WEIR_ASSERT(threads > 0);
  pool_->name = std::move(name);
  pool_->threads_max = threads;
}

RealOffload::~RealOffload() {
  {
    const std::lock_guard lock(pool_->mutex);
    pool_->ending = true;
  }
  pool_->wake.notify_all();
  for (std::thread& thread : pool_->threads) pool_->abandoned ? thread.detach() : thread.join();
}

void RealOffload::set_threads(size_t threads) {
  const std::lock_guard lock(pool_->mutex);
  pool_->threads_max = threads;
  while (pool_->threads.size() < std::min(threads, pool_->running + pool_->waiting.size())) pool_->start_thread();
  pool_->wake.notify_all();
}

void RealOffload::abandon() {
  const std::lock_guard lock(pool_->posting);
  pool_->abandoned = true;
}

void RealOffload::submit(Executor& executor, OffloadJob& job) {
  RealLoop* loop = dynamic_cast<RealLoop*>(&executor);
  WEIR_ASSERT(loop != nullptr);
  pool_->put({.loop = loop, .job = &job});
}

void RealOffload::submit(RealLoop& loop, std::unique_ptr<DetachedJob> job) {
  DetachedJob* detached = job.release();
  pool_->put({.loop = &loop, .job = detached, .detached = detached});
}

}  // namespace weir::runtime
