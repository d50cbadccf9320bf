// The state of tiered storage that is stored in the metadata log as cluster-wide configuration (docs/internals/tier.md).
#pragma once

#include <string_view>

namespace weir {

inline constexpr std::string_view kTierStatePrefix = "weir.tier.state.";
// Followed by a topic ID. The controller writes it with the deletion; DescribeConfigs omits it, and no request can set it.
inline constexpr std::string_view kDeletedTopicPrefix = "weir.tier.state.deleted.";
// Why the object `cluster` cannot be saved: the number of the error code, a space, and text.
inline constexpr std::string_view kTierSaveErrorKey = "weir.tier.state.error";

}  // namespace weir
