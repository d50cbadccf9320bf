// The relations of pg_catalog and information_schema in PostgreSQL 15, as text that system_relations.cc parses.
//
// Format: each relation is "name=oid" followed by its columns in order. "name:int4?" is a nullable column of type int4; all
// columns of views are nullable. A column without a type has the default type of its list, which is noted below.
#pragma once

#include <string_view>

namespace weir::sql {

extern const std::string_view kCatalogTables;            // in pg_catalog; default type oid
extern const std::string_view kCatalogViews;             // in pg_catalog; default type name
extern const std::string_view kCatalogTableFunctions;    // pg_catalog functions read as relations (OID 0); default type text
extern const std::string_view kInformationSchemaTables;  // in information_schema; default type sql_identifier
extern const std::string_view kInformationSchemaViews;   // in information_schema; default type sql_identifier

}  // namespace weir::sql
