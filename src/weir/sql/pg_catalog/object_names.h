// Conversions between the names and the OIDs of catalog objects, as PostgreSQL's regclass, regtype and similar types do them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/error.h"
#include "weir/columnar/type.h"
#include "weir/sql/pg_catalog/oid_map.h"

namespace weir::sql {

// A name such as "Orders" or public.orders, parsed by SQL's rules. `parse_qualified_name` fails for invalid syntax or too many
// parts.
struct QualifiedName {
  std::string schema;  // empty if unqualified
  std::string name;
};
Result<QualifiedName> parse_qualified_name(std::string_view text);

// `text` is an OID in digits, "-" for 0, or a name. Fails with kNotFound for an unknown name and kInvalidArgument for a malformed
// one.
Result<int64_t> resolve_oid(columnar::OidAlias alias, std::string_view text, const OidMap& oids);
// The name is qualified if the search path would not find it. An unknown OID is returned in digits.
std::string name_of(columnar::OidAlias alias, int64_t number, const OidMap& oids);

}  // namespace weir::sql
