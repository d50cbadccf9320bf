#include "weir/sql/parser/nearest.h"

#include <algorithm>
#include <vector>

namespace weir::sql {

size_t edit_distance(std::string_view a, std::string_view b) {
  std::vector<size_t> before(b.size() + 1);
  std::vector<size_t> row(b.size() + 1);
  std::vector<size_t> next(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    next[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      next[j] = std::min({row[j] + 1, next[j - 1] + 1, row[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) next[j] = std::min(next[j], before[j - 2] + 1);
    }
    std::swap(before, row);
    std::swap(row, next);
  }
  return row[b.size()];
}

std::string_view nearest(std::string_view wanted, std::span<const std::string_view> words) {
  constexpr size_t kLengthMax = 64;
  std::string_view found;
  if (wanted.size() > kLengthMax) return found;
  size_t best = wanted.size() / 3 + 2;  // farther than a third of the letters, and one, is another word
  for (const std::string_view word : words) {
    if (word.size() > kLengthMax) continue;
    const size_t distance = edit_distance(wanted, word);
    if (distance < best && distance < word.size()) {
      best = distance;
      found = word;
    }
  }
  return found;
}

}  // namespace weir::sql
