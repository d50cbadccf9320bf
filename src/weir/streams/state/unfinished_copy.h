// The name of a new job's first file while it is being written. A node lets such files use its disk reserve.
#pragma once

#include <string_view>

namespace weir::streams {

inline constexpr std::string_view kUnfinishedCopySuffix = ".copy";

}  // namespace weir::streams
