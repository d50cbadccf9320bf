#include "weir/command/words.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/text.h"

namespace weir::command {

std::string nearest_word(std::string_view word, const std::vector<std::string>& words) {
  return std::string(closest_match(word, words, std::max<size_t>(2, word.size() / 3)));
}

std::string nearest_hint(std::string_view word, const std::vector<std::string>& words) {
  const std::string nearest = nearest_word(word, words);
  return nearest.empty() ? std::string() : fmt::format("; did you mean \"{}\"?", nearest);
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
