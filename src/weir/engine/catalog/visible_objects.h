// The part of the catalog that one user may see. Performs no I/O.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "weir/sql/catalog.h"

namespace weir::engine {

using Names = std::set<std::string, std::less<>>;

struct VisibleObjects {
  Names describable;             // objects that the user may describe
  Names topics = {};             // topics that the user may describe, possibly only as those of its relations
  Names own = {};                // the user's own objects, whose definitions are always visible
  Names alterable = {};          // alerts and sinks that the user may alter; a URL may contain an API key
  bool is_unrestricted = false;  // otherwise the unknown inputs of an invalid object count as hidden

  // Whether the user may read the statement that created the object.
  bool can_see_definition(const sql::Object& object) const;
  // Whether the user may see all direct and indirect inputs of the object.
  bool can_see_dependencies(const sql::Object& object, const sql::Catalog& catalog) const;
  // The owner of a view may not be allowed to know the sources of the views that it reads.
  bool can_see_source(const std::string& name) const;
  // The catalog without hidden objects, and with hidden definitions redacted.
  sql::Catalog filter(const sql::Catalog& catalog) const;
};

}  // namespace weir::engine
