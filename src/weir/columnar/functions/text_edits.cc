// translate, overlay and bit_length.
#include <algorithm>

#include "weir/columnar/functions/characters.h"
#include "weir/columnar/functions/each.h"
#include "weir/columnar/functions/families.h"
#include "weir/columnar/functions/text_search.h"

namespace weir::columnar {
namespace {

using enum TypeKind;

// Replaces each character of `from` with the one at the same position in `to`, or deletes it if `to` is shorter.
struct Translated {
  void operator()(std::string_view text, std::string_view from, std::string_view to, std::string& out) {
    map_.assign(from, to);
    for (size_t at = 0; at < text.size();) {
      const std::string_view character = text.substr(at, char_length_at(text, at));
      at += character.size();
      out += map_.find(character).value_or(character);
    }
  }
  CharacterMap map_;
};

// Replaces `count` characters from the 1-based position `start` with `part`.
void overlaid(std::string_view text, std::string_view part, int32_t start, int32_t count, std::string& out, Row& row) {
  if (start <= 0) return row.fail(SqlState::kSubstringError, "negative substring length not allowed");
  const int64_t end = int64_t{start} - 1 + count;
  if (end > INT32_MAX) return row.fail(SqlState::kNumericValueOutOfRange, "integer out of range");
  out += text.substr(0, char_offset(text, static_cast<size_t>(start - 1)));
  out += part;
  out += text.substr(char_offset(text, static_cast<size_t>(std::max<int64_t>(end, 0))));
}
void overlaid_as_long(std::string_view text, std::string_view part, int32_t start, std::string& out, Row& row) {
  overlaid(text, part, start, static_cast<int32_t>(count_characters(part)), out, row);
}

int32_t text_bits(std::string_view text) { return static_cast<int32_t>(text.size() * 8); }

constexpr Function kTextEdits[] = {
    {"translate", {kText, kText, kText}, kText, each_with<Translated>},
    {"overlay", {kText, kText, kInteger}, kText, each<overlaid_as_long>},
    {"overlay", {kText, kText, kInteger, kInteger}, kText, each<overlaid>},
    {"bit_length", {kText}, kInteger, each<text_bits>, false},
};

}  // namespace

std::span<const Function> text_edit_functions() { return kTextEdits; }

}  // namespace weir::columnar
