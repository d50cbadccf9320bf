// The warnings or the notices of a result. Performs no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace weir::engine {

// Each is one line.
using Warnings = std::vector<std::string>;

// One warning for each line of `text`, and none if it is empty.
Warnings as_warnings(std::string_view text);
void append_warning(Warnings& warnings, std::string_view text);
// For the formats that have one string for all warnings: the HTTP API, and the replies of members. The inverse of as_warnings().
std::string warnings_text(const Warnings& warnings);

}  // namespace weir::engine
