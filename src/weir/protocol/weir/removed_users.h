// The mark of a user whose last SCRAM credential was deleted while ACLs still allowed it something. Kafka's API keeps these ACLs,
// and the mark tells them from ACLs that were created in advance. See docs/formats/metadata-log.md.
#pragma once

#include <cstddef>
#include <string_view>

namespace weir {

// Followed by the user's name, it is a cluster-wide broker option with an empty value. Without a name, it says that the marks are
// complete.
inline constexpr std::string_view kRemovedUserPrefix = "weir.removed.user.";
// A longer name gets no mark, because the names of options are limited.
inline constexpr size_t kRemovedUserBytesMax = 32'000;

}  // namespace weir
