// A kernel for functions whose result is a part of their first argument. It finds all parts first, and so allocates only once.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "weir/columnar/functions/function.h"
#include "weir/columnar/padded_text.h"
#include "weir/columnar/value_limit.h"

namespace weir::columnar {

// Whether the first argument is a column that is so small that no result of at most its size can exceed the value limit.
inline bool is_input_within_limit(const Frame& frame) {
  const ValueLimit limit = value_limit();
  const Operand& input = frame.arguments[0];
  return !input.is_constant() && input.column().heap.size() <= std::min(limit.value_bytes, limit.batch_bytes);
}

// `part_of(row)` returns a part of that row's text, or nullopt for NULL. If the part is not empty, `narrow(part)` then does the
// same, while the text is being prefetched. Requires is_input_within_limit().
template <typename PartOf, typename Narrow>
void write_substrings(Frame& frame, PartOf part_of, Narrow narrow) {
  constexpr uint32_t kPrefetchRows = 16;
  constexpr size_t kPrefetchBytesMin = 31;
  const uint32_t rows = frame.result.rows;
  const std::string_view heap = frame.arguments[0].column().heap;
  std::vector<std::string_view> parts(rows + kPrefetchRows, heap.substr(0, 0));
  size_t bytes = 0;
  frame.each_row([&](uint32_t row) {
    const std::optional<std::string_view> part = part_of(row);
    if (!part) return frame.set_null(row);
    if (!part->empty()) parts[row] = *part;
    bytes += part->size();
  });
  frame.result.ends.resize(rows);
  frame.result.heap.resize_and_overwrite(bytes + kTextPaddingBytes, [&](char* first, size_t) {
    uint32_t* const ends = frame.result.ends.data();
    char* out = first;
    for (uint32_t row = 0; row < rows; ++row) {
      const std::string_view later = parts[row + kPrefetchRows];
      __builtin_prefetch(later.data());
      if (is_padded_within(later, heap)) __builtin_prefetch(later.data() + std::max(later.size(), kPrefetchBytesMin));
      if (const std::optional<std::string_view> part = parts[row].empty() ? parts[row] : narrow(parts[row]))
        out = is_padded_within(*part, heap) ? copy_padded(*part, out) : out + part->copy(out, part->size());
      else
        frame.set_null(row);
      ends[row] = static_cast<uint32_t>(out - first);
    }
    return static_cast<size_t>(out - first);
  });
}

template <typename PartOf>
void write_substrings(Frame& frame, PartOf part_of) {
  write_substrings(frame, part_of, [](std::string_view part) { return part; });
}

}  // namespace weir::columnar
