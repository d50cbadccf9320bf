// What a term may ask of the catalog: pg_get_viewdef(oid), 'orders'::regclass, format_type(type, modifier). For queries that are
// asked once.
#pragma once

#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/sql/catalog.h"

namespace weir::sql {

// Null: `name` is no function of that kind. It may take the arguments away when it gives a result.
Result<columnar::ExpressionPtr> call_catalog(const Catalog& catalog, std::string_view name,
                                             std::vector<columnar::ExpressionPtr>& arguments);
// CAST(value AS type) for types that only the catalog knows: "regclass", "regtype[]". Null: `type` is none of them.
Result<columnar::ExpressionPtr> cast_by_catalog(const Catalog& catalog, const columnar::ExpressionPtr& value,
                                                std::string_view type);
// Numbers of the catalog's objects (columnar::Numbered) in the first `shown` columns of `plan` as people see them: by name.
Result<streams::PlanPtr> with_oids_as_names(const Catalog& catalog, streams::PlanPtr plan, size_t visible);

}  // namespace weir::sql
