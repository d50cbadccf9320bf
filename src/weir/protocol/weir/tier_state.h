// The state of tiered storage that is stored in the metadata log as cluster-wide configuration (docs/internals/tier.md).
#pragma once

#include <string_view>

namespace weir {

// Followed by a topic ID. The controller writes it with the deletion; DescribeConfigs omits it, and no request can set it.
inline constexpr std::string_view kDeletedTopicPrefix = "weir.tier.state.deleted.";
// Why the object `cluster` cannot be saved: the number of the error code, a space, and text.
inline constexpr std::string_view kTierSaveErrorKey = "weir.tier.state.error";

// AlterConfigs keeps such entries.
constexpr bool is_tier_state(std::string_view name) { return name.starts_with("weir.tier.state."); }

}  // namespace weir
