// Limits the rate of each caller of each endpoint, with the generic cell rate algorithm. Pure.
//
// Invariants: at most kCallersMax callers are remembered. One who is forgotten gets a new burst.
#pragma once

#include <algorithm>
#include <string>
#include <unordered_map>

#include "weir/base/time.h"

namespace weir::endpoints {

class RateLimiter {
 public:
  static constexpr size_t kCallersMax = 100'000;

  // Returns zero if the request is admitted, and otherwise the time until one would be.
  Duration admit(const std::string& caller, uint64_t per_second, uint64_t burst, MonoTime now) {
    if (paid_until_.size() >= kCallersMax) forget(now);
    const Duration interval = Duration(1s) / static_cast<int64_t>(per_second);
    MonoTime& until = paid_until_.try_emplace(caller, now).first->second;
    const MonoTime next = std::max(until, now) + interval;
    const Duration excess = next - now - interval * static_cast<int64_t>(burst);
    if (excess > Duration::zero()) return excess;
    until = next;
    return Duration::zero();
  }

 private:
  void forget(MonoTime now) {
    std::erase_if(paid_until_, [&](const auto& one) { return one.second <= now; });
    while (paid_until_.size() > kCallersMax / 2) paid_until_.erase(paid_until_.begin());
  }

  std::unordered_map<std::string, MonoTime> paid_until_;
};

}  // namespace weir::endpoints
