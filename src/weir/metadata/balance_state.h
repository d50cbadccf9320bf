// The state of automatic balancing is stored in the metadata log as broker configuration; balance/state.h defines it.
#pragma once

#include <string_view>

namespace weir::metadata {

// AlterConfigs keeps such entries. DescribeConfigs shows the cluster-wide ones, and omits those of a single broker.
constexpr bool is_balance_state(std::string_view name) { return name.starts_with("weir.balance.state."); }

}  // namespace weir::metadata
