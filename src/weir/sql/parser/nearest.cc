#include "weir/sql/parser/nearest.h"

#include "weir/base/text.h"

namespace weir::sql {

std::string_view nearest(std::string_view target, std::span<const std::string_view> words) {
  constexpr size_t kLengthMax = 64;
  std::string_view found;
  if (target.size() > kLengthMax) return found;
  size_t best = target.size() / 3 + 2;  // allows one edit, plus one for every three characters
  for (const std::string_view word : words) {
    if (word.size() > kLengthMax) continue;
    const size_t distance = edit_distance(target, word);
    if (distance < best && distance < word.size()) {
      best = distance;
      found = word;
    }
  }
  return found;
}

std::string did_you_mean(std::string_view word) { return "did you mean \"" + std::string(word) + "\"?"; }

}  // namespace weir::sql
