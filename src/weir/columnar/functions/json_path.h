// Ways into a jsonb as PostgreSQL writes them: '{items,0,name}', names of fields and numbers of elements.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/functions/each.h"

namespace weir::columnar {

// Nothing: it is none.
std::optional<std::vector<std::string>> read_json_path(std::string_view text);

// Remembers the path of the row before.
class CachedPath {
 public:
  // Null, and the row fails: it is none.
  const std::vector<std::string>* of(std::string_view text, Row& row);

 private:
  std::string text_;
  std::optional<std::vector<std::string>> steps_;
};

}  // namespace weir::columnar
