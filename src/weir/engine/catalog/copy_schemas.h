// The schemas that hold the copies of isolated loads (docs/schemas.md). Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>

#include "weir/engine/catalog/objects_file.h"

namespace weir::engine {

inline bool is_loaded_as_copy(const ObjectEntry& entry) { return entry.load && !entry.load->is_live; }

class CopySchemas {
 public:
  explicit CopySchemas(const ObjectsFile& file) {
    for (const ObjectEntry& entry : file.objects) {
      if (is_loaded_as_copy(entry)) schemas_.insert(entry.load->schema);
    }
  }

  // Whether the object is a copy, or lies among copies. Such an endpoint is served only to Weir's users.
  bool holds(const ObjectEntry& entry) const {
    const size_t dot = entry.name.find('.');
    return is_loaded_as_copy(entry) ||
           (dot != std::string::npos && schemas_.contains(std::string_view(entry.name).substr(0, dot)));
  }

 private:
  std::set<std::string, std::less<>> schemas_;
};

}  // namespace weir::engine
