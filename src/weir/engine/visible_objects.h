// What somebody may know of the catalog. Pure.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "weir/sql/catalog.h"

namespace weir::engine {

using Names = std::set<std::string, std::less<>>;

struct VisibleObjects {
  Names known;                  // objects and topics that he may describe
  Names own = {};               // objects that he made: he has read their texts, whatever these name
  Names alterable_alerts = {};  // alerts that he may alter: their texts may hold keys to the services that they call

  // Whether he may read the statement that made the object.
  bool can_see_definition(const sql::Object& object) const;
  // Whether he may hear of all that is behind it, directly or through others.
  bool can_see_dependencies(const sql::Object& object, const sql::Catalog& catalog) const;
  // Of what he may not know nothing is left.
  sql::Catalog filter(const sql::Catalog& catalog) const;
};

// Objects and topics that `catalog` tells of.
std::vector<std::string> names_in(const sql::Catalog& catalog);

}  // namespace weir::engine
