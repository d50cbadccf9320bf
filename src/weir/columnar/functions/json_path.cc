#include "weir/columnar/functions/json_path.h"

#include <fmt/core.h>

namespace weir::columnar {

std::optional<std::vector<std::string>> read_json_path(std::string_view text) {
  if (!text.starts_with('{') || !text.ends_with('}') || text.size() < 2) return std::nullopt;
  std::vector<std::string> steps;
  bool is_quoted = false;
  text = text.substr(1, text.size() - 2);
  if (!text.empty()) steps.emplace_back();
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '"') {
      is_quoted = !is_quoted;
    } else if (text[at] == ',' && !is_quoted) {
      steps.emplace_back();
    } else if (text[at] == '\\' && at + 1 < text.size()) {
      steps.back() += text[++at];
    } else if (text[at] != ' ' || is_quoted) {
      steps.back() += text[at];
    }
  }
  return is_quoted ? std::nullopt : std::optional(steps);
}

const std::vector<std::string>* KnownPath::of(std::string_view text, Row& row) {
  if (!steps_ || text != text_) {
    text_ = text;
    steps_ = read_json_path(text);
  }
  if (steps_) return &*steps_;
  row.fail(SqlState::kInvalidTextRepresentation, fmt::format("\"{}\" is no path: write it as '{{items,0,name}}'", text));
  return nullptr;
}

}  // namespace weir::columnar
