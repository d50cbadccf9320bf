// Limits one user's share of the control shard, so that its expensive requests cannot delay those of other users.
//
// The requests of a user start in the order of their arrival. After they have taken more than a short burst, each is followed by
// a pause in proportion to its cost.
//
// Owner: UserPaces and the sessions of the user.
//
// Shard: the control shard.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "weir/runtime/semaphore.h"
#include "weir/runtime/task.h"

namespace weir::server {

class UserPace {
 public:
  static constexpr int kTimePerCost = 3;  // a user gets a third of the shard
  static constexpr Duration kBurstCost = 10ms;
  static constexpr size_t kWaitingBytesMax = 64 << 20;

  bool must_wait(MonoTime now) const { return ready_at_ > now || queue_.available() == 0; }
  // Whether a request of this size may wait. The memory of waiting requests is not available to other users.
  bool has_room(size_t bytes) const { return waiting_bytes_ == 0 || waiting_bytes_ + bytes <= kWaitingBytesMax; }
  // Errors: kCancelled.
  runtime::Task<Result<void>> wait(runtime::Executor* executor, runtime::StopToken stop, size_t bytes = 0) {
    waiting_bytes_ += bytes;
    const Result<void> waited = co_await wait_for_turn(executor, std::move(stop));
    waiting_bytes_ -= bytes;
    co_return waited;
  }
  void charge(Duration cost, MonoTime now) {
    ready_at_ = std::max(ready_at_, now + -(kTimePerCost * kBurstCost)) + kTimePerCost * cost;
  }
  // Receiving many large requests is slow, because their memory is new to the process. The connections therefore take turns.
  runtime::Semaphore& large_reads() { return large_reads_; }

 private:
  runtime::Task<Result<void>> wait_for_turn(runtime::Executor* executor, runtime::StopToken stop) {
    WEIR_CO_CHECK(co_await queue_.acquire(*executor, 1, Deadline::never(), stop));
    const runtime::HeldPermit held(queue_);
    while (ready_at_ > executor->now()) WEIR_CO_CHECK(co_await runtime::sleep_until(*executor, ready_at_, stop));
    co_return Result<void>();
  }

  runtime::Semaphore queue_{1};
  runtime::Semaphore large_reads_{1};
  size_t waiting_bytes_ = 0;
  MonoTime ready_at_;
};

class UserPaces {
 public:
  std::shared_ptr<UserPace> of(const std::string& principal, MonoTime now) {
    if (paces_.size() >= sweep_at_) {
      std::erase_if(paces_, [now](const auto& one) { return one.second.use_count() == 1 && !one.second->must_wait(now); });
      sweep_at_ = 2 * paces_.size() + 1;
    }
    std::shared_ptr<UserPace>& pace = paces_[principal];
    if (pace == nullptr) pace = std::make_shared<UserPace>();
    return pace;
  }

 private:
  std::unordered_map<std::string, std::shared_ptr<UserPace>> paces_;
  size_t sweep_at_ = 0;
};

}  // namespace weir::server
