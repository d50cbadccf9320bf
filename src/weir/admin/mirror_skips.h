// The values of MirrorSkip::kind and MirrorSkip::reason on which a client acts.
#pragma once

#include <string_view>

namespace weir::admin {

// The kind for a partition that was promoted with an incomplete copy.
inline constexpr std::string_view kMissingRecords = "records";

inline constexpr std::string_view kUnrelatedLocalTopic =
    "a local topic with the same name and another ID exists; delete it to mirror this one";

}  // namespace weir::admin
