// Words of the command line. Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "weir/base/error.h"

namespace weir::command {

// The word nearest to `word`; empty when none is near.
std::string nearest_word(std::string_view word, const std::vector<std::string>& words);
// `; did you mean "clicks"?`, the end of a sentence that says that there is no `word`; empty when none is near.
std::string nearest_hint(std::string_view word, const std::vector<std::string>& words);

// The options that `typed`, which is none, may stand for: the nearest one; else those that begin with it ("--to": "--to-earliest",
// "--to-latest"...), kNearestMax at most. None for a single letter.
inline constexpr size_t kNearestMax = 4;
std::vector<std::string> nearest_options(std::string_view typed, const std::vector<std::string>& names);

// "key=value". Errors: kInvalidArgument.
Result<std::pair<std::string, std::string>> parse_pair(std::string_view text);

// The same of options, each of which may be there once; `resets` are names of more. Errors: kInvalidArgument.
using Pairs = std::vector<std::pair<std::string, std::string>>;
Result<Pairs> parse_options(const std::vector<std::string>& texts, const std::vector<std::string>& resets = {});

}  // namespace weir::command
