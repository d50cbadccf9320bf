// The relations of pg_catalog and information_schema as PostgreSQL 15 has them, as text: each begins with its name and number,
// then come its columns in their order. "name:int4?" is a column of type int4 that may be NULL; in views each may. A column
// without a type is of the list's most frequent one. system_relations.cc reads them.
#pragma once

#include <string_view>

namespace weir::sql {

extern const std::string_view kCatalogTables;  // pg_catalog; oid
extern const std::string_view kCatalogViews;   // pg_catalog; name
extern const std::string_view kCatalogCalls;   // functions of pg_catalog that are read as a relation, with the number 0; text
extern const std::string_view kInformationSchemaTables;  // information_schema; sql_identifier
extern const std::string_view kInformationSchemaViews;   // likewise

}  // namespace weir::sql
