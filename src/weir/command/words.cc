#include "weir/command/words.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::command {

namespace {

// Insertions, deletions, replacements and swaps of neighbours that turn `a` into `b`.
size_t distance(std::string_view a, std::string_view b) {
  std::vector<std::vector<size_t>> cost(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) {
    for (size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        cost[i][j] = i + j;
        continue;
      }
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, cost[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
    }
  }
  return cost[a.size()][b.size()];
}

}  // namespace

std::string nearest_word(std::string_view word, const std::vector<std::string>& words) {
  std::string nearest;
  size_t least = std::max<size_t>(2, word.size() / 3) + 1;
  for (const std::string& candidate : words) {
    const size_t far = distance(word, candidate);
    if (far >= least || far >= std::max(word.size(), candidate.size())) continue;  // the latter have nothing in common
    least = far;
    nearest = candidate;
  }
  return nearest;
}

std::string nearest_hint(std::string_view word, const std::vector<std::string>& words) {
  const std::string nearest = nearest_word(word, words);
  return nearest.empty() ? std::string() : fmt::format("; nearest: \"{}\"", nearest);
}

std::vector<std::string> nearest_options(std::string_view typed, const std::vector<std::string>& names) {
  if (!typed.starts_with("--")) return {};
  if (std::string nearest = nearest_word(typed, names); !nearest.empty()) return {std::move(nearest)};
  // "--to-latest" is nearer to "--to" than "--topic" is.
  std::vector<std::string> found;
  std::vector<std::string> farther;
  for (const std::string& name : names) {
    if (name.starts_with(typed)) (name[typed.size()] == '-' ? found : farther).push_back(name);
  }
  found.insert(found.end(), farther.begin(), farther.end());
  if (found.size() > kNearestMax) found.resize(kNearestMax);
  return found;
}

Result<std::pair<std::string, std::string>> parse_pair(std::string_view text) {
  const size_t mark = text.find('=');
  if (mark == std::string_view::npos || mark == 0) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" is not of the form key=value", text));
  }
  return std::pair(std::string(text.substr(0, mark)), std::string(text.substr(mark + 1)));
}

Result<Pairs> parse_options(const std::vector<std::string>& texts, const std::vector<std::string>& resets) {
  Pairs pairs;
  std::vector<std::string> names = resets;
  for (const std::string& text : texts) {
    WEIR_TRY(auto pair, parse_pair(text));
    names.push_back(pair.first);
    pairs.push_back(std::move(pair));
  }
  std::ranges::sort(names);
  const auto twice = std::ranges::adjacent_find(names);
  if (twice != names.end()) return fail(ErrorCode::kInvalidArgument, fmt::format("{} was specified twice; nothing was changed", *twice));
  return pairs;
}

}  // namespace weir::command
