// The cells of which rows and arrays consist. row.h describes the format.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "weir/base/varint.h"

namespace weir::columnar {

inline constexpr char kNullCell = 0;
inline constexpr char kValueCell = 1;

// Appends the cell of a text, jsonb or array value.
inline void append_text_cell(std::string& bytes, std::string_view text) {
  std::byte head[1 + kVarlongBytesMax] = {std::byte{kValueCell}};
  bytes.append(reinterpret_cast<const char*>(head), static_cast<size_t>(put_unsigned_varint(head + 1, text.size()) - head));
  bytes += text;
}

}  // namespace weir::columnar
