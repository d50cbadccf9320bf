// The console's shared state is stored in the metadata log like revoked logins (revoked_logins.h). See
// docs/formats/console-state.md.
#pragma once

#include <string_view>

#include "weir/metadata/revoked_logins.h"

namespace weir::metadata {

inline constexpr std::string_view kConsoleStatePrefix = "weir.console.state.";

// Whether a cluster-wide configuration holds such state. DescribeConfigs omits it, and AlterConfigs keeps it.
constexpr bool is_console_state(std::string_view name) {
  return name.starts_with(kRevokedLoginPrefix) || name.starts_with(kConsoleStatePrefix);
}

}  // namespace weir::metadata
