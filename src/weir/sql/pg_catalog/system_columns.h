// The relations of pg_catalog and information_schema in PostgreSQL 15, as text that system_relations.cc parses.
//
// Format: each relation is "name=oid" followed by its columns in order. "name:int4?" is a nullable column of type int4; all
// columns of views are nullable. A column without a type has the default type of its list, which is noted below.
#pragma once

#include <string_view>

namespace weir::sql {

extern const std::string_view kCatalogTables;            // pg_catalog; oid
extern const std::string_view kCatalogViews;             // pg_catalog; name
extern const std::string_view kCatalogCalls;             // functions of pg_catalog that are read as relations, with OID 0; text
extern const std::string_view kInformationSchemaTables;  // information_schema; sql_identifier
extern const std::string_view kInformationSchemaViews;   // likewise

}  // namespace weir::sql
