// The console's shared state is stored in the metadata log like revoked logins (revoked_logins.h). See
// docs/formats/console-state.md.
#pragma once

#include <string_view>

namespace weir::metadata {

inline constexpr std::string_view kConsoleStatePrefix = "weir.console.state.";

}  // namespace weir::metadata
