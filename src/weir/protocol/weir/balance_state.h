// The state of automatic balancing is stored in the metadata log as broker configuration; balance/state.h defines it.
#pragma once

#include <string>
#include <string_view>

namespace weir {

inline constexpr std::string_view kBalanceStatePrefix = "weir.balance.state.";
inline constexpr std::string_view kSavedValuePrefix = "weir.saved.";  // values that a command restores later

// In a topic's lists of throttled replicas, the entries of a round follow this one.
inline constexpr std::string_view kRoundThrottleMark = "2147483647:2";

// The cluster-wide entry with the value that a round has set temporarily. `topic` is empty for a cluster-wide option.
inline std::string temporary_value_key(std::string_view topic, std::string_view option) {
  return std::string(kBalanceStatePrefix).append("set.").append(topic).append(":").append(option);
}

}  // namespace weir
