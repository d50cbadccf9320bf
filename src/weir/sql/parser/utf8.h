// The columns that characters take on a terminal. Pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "weir/base/utf8.h"

namespace weir::sql {

inline constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// Of the large blocks: 2 for Chinese, Japanese, Korean and emoji, 0 for combining marks.
size_t columns_of(const Character& one);

}  // namespace weir::sql
