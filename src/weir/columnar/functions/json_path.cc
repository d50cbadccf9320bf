#include "weir/columnar/functions/json_path.h"

#include <fmt/core.h>

#include "weir/columnar/array.h"

namespace weir::columnar {

std::optional<std::vector<std::string>> read_json_path(std::string_view text) {
  auto elements = parse_array(text);
  if (!elements) return std::nullopt;
  std::vector<std::string> steps;
  steps.reserve(elements->size());
  for (std::optional<std::string>& element : *elements) steps.push_back(std::move(element).value_or("NULL"));
  return steps;
}

const std::vector<std::string>* CachedPath::of(std::string_view text, Row& row) {
  if (!steps_ || text != text_) {
    text_ = text;
    steps_ = read_json_path(text);
  }
  if (steps_) return &*steps_;
  row.fail(SqlState::kInvalidTextRepresentation,
           fmt::format("malformed array literal: \"{}\"; write the path as '{{items,0,name}}'", text));
  return nullptr;
}

}  // namespace weir::columnar
