#include "weir/runtime/real/shard_pool.h"

#include <pthread.h>
#include <time.h>

#include <string>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "weir/runtime/real/loop.h"

namespace weir::runtime {
namespace {

Duration cpu_time_of(pthread_t thread) {
  clockid_t clock = 0;
  timespec time{};
  if (::pthread_getcpuclockid(thread, &clock) != 0 || ::clock_gettime(clock, &time) != 0) return 0ns;
  return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}

}  // namespace

// The loop is created at once, because it needs file descriptors, which a busy broker may have run out of.
class RealShardPool::Worker final : public Shard {
 public:
  Worker(size_t index, Logger log)
      : id_(static_cast<int32_t>(index)), name_(fmt::format("shard.{}", index)), loop_(log.named(name_)), calls_(loop_) {}

  ShardId id() const override { return id_; }
  RealLoop& executor() override { return loop_; }
  void post(ShardMessage& message) override { loop_.post(message); }
  TaskGroup& calls() override { return calls_; }

  void start() {
    if (thread_.joinable()) return;
    thread_ = std::thread([this] {
      ::pthread_setname_np(::pthread_self(), name_.c_str());
      loop_.run();
    });
  }
  void stop() {
    if (!thread_.joinable()) return;
    loop_.stop();
    thread_.join();
  }
  Duration cpu_time() { return thread_.joinable() ? cpu_time_of(thread_.native_handle()) : 0ns; }

 private:
  ShardId id_;
  std::string name_;
  RealLoop loop_;
  TaskGroup calls_;
  std::thread thread_;
};

RealShardPool::RealShardPool(Shard& control, size_t size, double threshold, Logger log)
    : control_(control), balancer_(size, threshold), measured_at_(control.executor().now()), cpu_times_(size) {
  for (size_t i = 1; i < size; ++i) workers_.push_back(std::make_unique<Worker>(i, log));
  cpu_times_[kControlShard] = cpu_time_of(::pthread_self());
}

RealShardPool::~RealShardPool() { RealShardPool::stop(); }

Shard& RealShardPool::shard(size_t index) {
  if (index == kControlShard) return control_;
  Worker& worker = *workers_.at(index - 1);
  recent_ = index;
  if (!is_stopped_) worker.start();
  return worker;
}

Duration RealShardPool::cpu_time(size_t index) const {
  return index == kControlShard ? cpu_time_of(::pthread_self()) : workers_.at(index - 1)->cpu_time();
}

void RealShardPool::stop() {
  is_stopped_ = true;
  for (const auto& worker : workers_) worker->stop();
}

void RealShardPool::measure(MonoTime now) {
  if (now - measured_at_ < ShardBalancer::kInterval) return;
  std::vector<Duration> used(size());
  for (size_t i = 0; i < size(); ++i) {
    const Duration total = cpu_time(i);
    used[i] = total - std::exchange(cpu_times_[i], total);
  }
  balancer_.update(used, now - std::exchange(measured_at_, now));
  const bool batches = balancer_.has_small_operations();
  dynamic_cast<RealLoop&>(control_.executor()).set_batches_messages(batches);
  for (const auto& worker : workers_) worker->executor().set_batches_messages(batches);
}

size_t RealShardPool::place_stream(size_t current, StreamTraffic& traffic) {
  const MonoTime now = control_.executor().now();
  if (is_stopped_ || now - traffic.since < ShardBalancer::kInterval) return current;
  measure(now);
  const size_t chosen = balancer_.place_stream(current, traffic, now - traffic.since);
  traffic = {.is_encrypted = traffic.is_encrypted, .since = now};
  return chosen;
}

size_t RealShardPool::place_work(size_t bytes) {
  if (is_stopped_) return kControlShard;
  measure(control_.executor().now());
  return balancer_.place_work(bytes, recent_);
}

}  // namespace weir::runtime
