// Names and numbers of what the catalog knows, as PostgreSQL's regclass, regtype and their like turn one into the other.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/columnar/type.h"
#include "weir/sql/pg_catalog/oid_map.h"

namespace weir::sql {

// "Orders", public.orders: as names in SQL are read. Errors: it is no name, or one of more than two parts.
struct QualifiedName {
  std::string schema;  // empty: there is none
  std::string name;
};
Result<QualifiedName> name_from(std::string_view text);

// A number in digits, "-" for 0, or a name. Errors: kNotFound when nothing has that name, kInvalidArgument when it can be none.
Result<int64_t> resolve_oid(columnar::OidAlias what, std::string_view text, const OidMap& oids);
// With its schema where the name alone would not find it; the number itself when nothing has it.
std::string name_of(columnar::OidAlias what, int64_t number, const OidMap& oids);

}  // namespace weir::sql
