// The cause and duration of a group's recent rebalances, shown by `weir group rebalances`.
//
// Owner: GroupEntry.
//
// Shard: runs on the broker shard.
//
// Invariants: holds at most kRebalancesMax entries. The history is not persisted; it starts when this broker becomes the
// coordinator.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "weir/base/ids.h"

namespace weir::coordinator::group {

// The cause of a rebalance.
struct Cause {
  std::string reason;  // for example "joined" or "exceeded its session timeout"
  std::string member;  // from describe_member(); empty if no member caused the rebalance
};

// Returns, for example, "billing-1 at 10.0.0.7 (billing-1-4f2a...)".
std::string describe_member(const auto& member) {
  const std::string host = member.client_host.starts_with('/') ? member.client_host.substr(1) : member.client_host;
  return (member.client_id.empty() ? "a client" : member.client_id) + (host.empty() ? "" : " at " + host) + " (" + member.id +
         ")";
}

struct Rebalance {
  Cause cause;
  int32_t epoch = 0;  // the resulting generation or group epoch
  TimestampMs start_time = kNoTimestamp;
  std::optional<int64_t> duration_ms;  // empty while in progress
};

class History {
 public:
  static constexpr size_t kRebalancesMax = 32;

  // Records the start of a rebalance, and ends the previous one if it is still in progress.
  void begin(Cause cause, int32_t epoch, TimestampMs now) {
    end(now);
    if (rebalances_.size() == kRebalancesMax) rebalances_.erase(rebalances_.begin());
    rebalances_.push_back({std::move(cause), epoch, now, std::nullopt});
  }
  void end(TimestampMs now) {
    if (is_in_progress()) rebalances_.back().duration_ms = std::max<int64_t>(now - rebalances_.back().start_time, 0);
  }
  bool is_in_progress() const { return !rebalances_.empty() && !rebalances_.back().duration_ms; }
  const std::vector<Rebalance>& rebalances() const { return rebalances_; }

 private:
  std::vector<Rebalance> rebalances_;
};

}  // namespace weir::coordinator::group
