#include "weir/engine/warnings.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::engine {

Warnings as_warnings(std::string_view text) {
  Warnings warnings;
  append_warning(warnings, text);
  return warnings;
}

void append_warning(Warnings& warnings, std::string_view text) {
  while (!text.empty()) {
    const size_t length = warnings.emplace_back(text.substr(0, text.find('\n'))).size();
    text.remove_prefix(std::min(length + 1, text.size()));
  }
}

void append_warnings(Warnings& warnings, const Warnings& more) { warnings.insert(warnings.end(), more.begin(), more.end()); }

std::string warnings_text(const Warnings& warnings) { return fmt::format("{}", fmt::join(warnings, "\n")); }

}  // namespace weir::engine
