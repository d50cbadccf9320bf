// Finds the WITH options of a statement, and builds the errors that most statements have in common.
#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/core.h>

#include "weir/sql/parser/syntax.h"

namespace weir::sql {

// The first option of this name, or null if there is none.
inline const Option* find_option(const std::vector<Option>& options, std::string_view name) {
  const auto found = std::ranges::find_if(options, [&](const Option& option) { return option.name.text == name; });
  return found == options.end() ? nullptr : &*found;
}

// Fails if `option`, which is an element of `options`, has the name of an earlier one.
inline Result<void> reject_repeated_option(const SourceText& text, const std::vector<Option>& options, const Option& option) {
  if (find_option(options, option.name.text) == &option) return {};
  return text.error_at(option.name.at, SqlState::kSyntaxError,
                       fmt::format("parameter \"{}\" specified more than once", option.name.text));
}

inline std::unexpected<Error> unrecognized_option(const SourceText& text, const Option& option, std::string_view hint) {
  return text.error_at(option.name.at, SqlState::kInvalidParameterValue,
                       fmt::format("unrecognized parameter \"{}\"", option.name.text), hint);
}

inline std::unexpected<Error> invalid_option_value(const SourceText& text, const Option& option, std::string_view hint) {
  return text.error_at(option.value.at, SqlState::kInvalidParameterValue,
                       fmt::format("invalid value for parameter \"{}\": \"{}\"", option.name.text, option.value.text), hint);
}

}  // namespace weir::sql
