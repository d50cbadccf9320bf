// jsonb paths in PostgreSQL's array syntax, such as '{items,0,name}': object keys and array indexes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/functions/each.h"

namespace weir::columnar {

// Returns nullopt if the path is malformed.
std::optional<std::vector<std::string>> read_json_path(std::string_view text);

// Caches the parsed path across rows.
class CachedPath {
 public:
  // Returns null and fails the row if the path is malformed.
  const std::vector<std::string>* of(std::string_view text, Row& row);

 private:
  std::string text_;
  std::optional<std::vector<std::string>> steps_;
};

}  // namespace weir::columnar
