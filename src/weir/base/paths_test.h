// The absolute paths of files that tests read. cmake/testing.cmake generates the definitions.
#pragma once

#include <string>
#include <string_view>

namespace weir {

// `name` is relative to the root of the repository.
std::string source_path(std::string_view name);
// `name` is relative to the build directory.
std::string build_path(std::string_view name);

}  // namespace weir
