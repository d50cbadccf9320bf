// The marks of result columns that clients receive as PostgreSQL's oid and name[]. Drivers decode these unlike bigint and text[].
// They are added to a finished plan, so no function or operator has to know them.
#pragma once

#include <utility>

#include "weir/columnar/type.h"

namespace weir::sql {

inline constexpr columnar::OidAlias kPlainOid{std::to_underlying(columnar::OidAlias::kVector) + 1};
inline constexpr columnar::OidAlias kNameArray{std::to_underlying(columnar::OidAlias::kVector) + 2};

}  // namespace weir::sql
