// The last rebalances of a group: what for, whose doing, how long. For weir group why.
//
// Owner    GroupEntry. Shard    the broker shard.
// Holds    in memory alone: it begins when this broker begins to coordinate the group; the latest kKept are there
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/ids.h"

namespace weir::coordinator::group {

// Why a group rebalances.
struct Cause {
  std::string reason;  // "joined", "exceeded its session timeout"
  std::string member;  // the member, by what people know: client id, host, member id; "" when nobody did it
};

// "billing-1 at 10.0.0.7 (billing-1-4f2a...)"
inline std::string describe_member(const std::string& client_id, const std::string& client_host, const std::string& member_id) {
  const std::string host = client_host.starts_with('/') ? client_host.substr(1) : client_host;
  return (client_id.empty() ? "a client" : client_id) + (host.empty() ? "" : " at " + host) + " (" + member_id + ")";
}

struct Rebalance {
  Cause cause;
  int32_t epoch = 0;  // generation or group epoch that came of it
  TimestampMs began = kNoTimestamp;
  std::optional<int64_t> took_ms;  // none: it is under way
};

class History {
 public:
  static constexpr size_t kRebalancesMax = 32;

  // One that is under way ends with it.
  void begin(Cause cause, int32_t epoch, TimestampMs now) {
    end(now);
    if (rebalances_.size() == kRebalancesMax) rebalances_.erase(rebalances_.begin());
    rebalances_.push_back({std::move(cause), epoch, now, std::nullopt});
  }
  void end(TimestampMs now) {
    if (is_in_progress()) rebalances_.back().took_ms = std::max<int64_t>(now - rebalances_.back().began, 0);
  }
  bool is_in_progress() const { return !rebalances_.empty() && !rebalances_.back().took_ms; }
  const std::vector<Rebalance>& rebalances() const { return rebalances_; }

 private:
  std::vector<Rebalance> rebalances_;
};

}  // namespace weir::coordinator::group
