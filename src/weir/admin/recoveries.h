// Describes recoveries for operators. Pure.
#pragma once

#include <string>
#include <vector>

#include "weir/protocol/weir/recovery_state.h"

namespace weir::admin {

// A heading, and then the forks at which records may be missing and the effects on objects, indented.
std::vector<std::string> recovery_lines(const Recovery& recovery);
// One line, with every fork.
std::string recovery_json(const Recovery& recovery);

}  // namespace weir::admin
