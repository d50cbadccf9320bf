#include "weir/engine/warnings.h"

#include <fmt/format.h>

#include "weir/base/split.h"

namespace weir::engine {

Warnings as_warnings(std::string_view text) {
  Warnings warnings;
  append_warning(warnings, text);
  return warnings;
}

void append_warning(Warnings& warnings, std::string_view text) {
  while (!text.empty()) warnings.emplace_back(take_part(text, '\n'));
}

std::string warnings_text(const Warnings& warnings) { return fmt::format("{}", fmt::join(warnings, "\n")); }

}  // namespace weir::engine
