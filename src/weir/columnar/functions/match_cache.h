// The recent results of matching one pattern, by input. Inputs such as URLs repeat, and a query often matches the same row twice,
// in WHERE and in the select list. A lookup costs much less than extracting the groups of a match.
//
// Owner: one thread.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace weir::columnar {

class MatchCache {
 public:
  // The result is valid until the next add().
  std::optional<std::string_view> find(std::string_view input) const {
    if (slots_.empty() || input.size() > kSlotBytesMax) return std::nullopt;
    const Slot& slot = slots_[index_of(input)];
    if (slot.input_bytes != input.size() || !slot.bytes.starts_with(input)) return std::nullopt;
    return std::string_view(slot.bytes).substr(input.size());
  }

  void add(std::string_view input, std::string_view result) {
    if (input.size() + result.size() > kSlotBytesMax) return;
    if (slots_.empty() && ++uncached_ < kUncachedMax) return;
    slots_.resize(kSlots);
    Slot& slot = slots_[index_of(input)];
    slot.input_bytes = input.size();
    slot.bytes.assign(input).append(result);
  }

 private:
  static constexpr size_t kSlots = 4096;
  static constexpr size_t kSlotBytesMax = 256;
  static constexpr size_t kUncachedMax = 256;  // a pattern that is used less often gets no slots

  struct Slot {
    size_t input_bytes = std::string::npos;
    std::string bytes;  // the input, then the result
  };

  static size_t index_of(std::string_view input) { return std::hash<std::string_view>()(input) % kSlots; }

  std::vector<Slot> slots_;
  size_t uncached_ = 0;
};

}  // namespace weir::columnar
