// The relations of pg_catalog and information_schema, parsed from system_columns.h.
//
// Owner: static data, built once and never modified.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/sql/pg_catalog/system_types.h"

namespace weir::sql {

inline constexpr std::string_view kCatalogSchema = "pg_catalog";
inline constexpr std::string_view kInformationSchema = "information_schema";

struct SystemColumn {
  std::string_view name;
  const SystemType* type;  // for a domain of information_schema, its base type
  bool is_nullable;
};
struct SystemRelation {
  std::string full_name;  // "pg_catalog.pg_class"
  std::string_view schema;
  std::string_view name;
  int64_t oid;  // 0 for a function, such as "pg_get_keywords()"
  bool is_view;
  std::vector<SystemColumn> columns;
};

std::span<const SystemRelation> system_relations();
// Finds a relation by its qualified name; those of pg_catalog also by the unqualified name. Returns null if it does not exist.
const SystemRelation* system_relation(std::string_view name);

}  // namespace weir::sql
