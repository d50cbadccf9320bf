// The privileges of an SQL object are ACLs on a literal topic name that no topic can have (docs/roles.md). It identifies the
// object, so they follow it through a rename and do not apply to a later object of its name.
#pragma once

#include <string_view>

namespace weir::auth {

inline constexpr std::string_view kObjectResourcePrefix = "sql:";

}  // namespace weir::auth
