// Searches whose time is linear in the sizes of their arguments.
#pragma once

#include <array>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "weir/columnar/functions/characters.h"

namespace weir::columnar {

// The same result as text.find(), which is faster for a short part but takes the product of the sizes at worst.
inline size_t find_part(std::string_view text, std::string_view part, size_t from = 0) {
  constexpr size_t kShortPartBytesMax = 64;
  if (part.size() == 1) return text.find(part.front(), from);
  if (part.size() <= kShortPartBytesMax || from >= text.size()) return text.find(part, from);
  const auto* const found = static_cast<const char*>(memmem(text.data() + from, text.size() - from, part.data(), part.size()));
  return found == nullptr ? std::string_view::npos : static_cast<size_t>(found - text.data());
}

// Maps each character of `from` to the one at the same position in `to`, or to the empty string if `to` is shorter. The first
// occurrence counts.
class CharacterMap {
 public:
  // The arguments must outlive the map. Repeating them costs only a comparison.
  void assign(std::string_view from, std::string_view to) {
    if (from == from_ && to == to_) return;
    for (const char byte : from_) single_byte_[static_cast<unsigned char>(byte)].reset();
    if (!multibyte_.empty()) multibyte_ = Multibyte();
    from_ = from;
    to_ = to;
    while (!from.empty()) {
      const std::string_view character = take_character(from);
      auto& entry = character.size() == 1 ? single_byte_[static_cast<unsigned char>(character[0])] : multibyte_[character];
      entry = entry.value_or(take_character(to));
    }
  }
  std::optional<std::string_view> find(std::string_view character) const {
    if (character.size() == 1) return single_byte_[static_cast<unsigned char>(character[0])];
    const auto found = multibyte_.find(character);
    return found == multibyte_.end() ? std::nullopt : found->second;
  }

 private:
  using Multibyte = std::unordered_map<std::string_view, std::optional<std::string_view>>;

  static std::string_view take_character(std::string_view& text) {
    const std::string_view character = text.substr(0, text.empty() ? 0 : char_length_at(text, 0));
    text.remove_prefix(character.size());
    return character;
  }

  std::string_view from_;
  std::string_view to_;
  std::array<std::optional<std::string_view>, 256> single_byte_;
  Multibyte multibyte_;
};

}  // namespace weir::columnar
