// The values of MirrorSkip::reason on which a client acts.
#pragma once

#include <string_view>

namespace weir::admin {

inline constexpr std::string_view kUnrelatedLocalTopic =
    "a local topic with the same name and another ID exists; delete it to mirror this one";

}  // namespace weir::admin
