// The name of a file that copy_epoch_log() is still writing. A node lets such files use its disk reserve.
#pragma once

#include <string_view>

namespace weir::streams {

inline constexpr std::string_view kUnfinishedCopySuffix = ".copy";

}  // namespace weir::streams
