// What relations are made of, as pg_get_viewdef() and its like say it.
#pragma once

#include <string>

#include "weir/sql/catalog.h"
#include "weir/sql/pg_catalog/oid_map.h"

namespace weir::sql {

// The query of a view, as it was typed, with a semicolon. Of what has no query: the whole statement.
std::string definition_text(const Object& object);

// Of the index of a PRIMARY KEY: "shop, id"; the whole statement that would make it.
std::string key_text(const RelationEntry& index);
std::string index_text(const RelationEntry& index);

}  // namespace weir::sql
