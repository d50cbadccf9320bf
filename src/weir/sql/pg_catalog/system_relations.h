// The relations of pg_catalog and information_schema: what system_columns.h says, taken apart.
//
// Owner    constants: made once, never changed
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
  const SystemType* type;  // of a domain of information_schema: what it is made of
  bool is_nullable;
};
struct SystemRelation {
  std::string full_name;  // "pg_catalog.pg_class"
  std::string_view schema;
  std::string_view name;
  int64_t oid;  // 0: a call, "pg_get_keywords()"
  bool is_view;
  std::vector<SystemColumn> columns;
};

std::span<const SystemRelation> system_relations();
// By the full name, or by the name alone for those of pg_catalog. Null: there is none.
const SystemRelation* system_relation(std::string_view name);

}  // namespace weir::sql
