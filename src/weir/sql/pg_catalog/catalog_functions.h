// Functions and casts that read the catalog in ad hoc queries: pg_get_viewdef(oid), 'orders'::regclass, format_type(type,
// modifier).
#pragma once

#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/sql/catalog.h"

namespace weir::sql {

// Returns null if `name` is not a catalog function. Otherwise it may move from `arguments`.
Result<columnar::ExpressionPtr> bind_catalog_function(const Catalog& catalog, std::string_view name,
                                                      std::vector<columnar::ExpressionPtr>& arguments);
// CAST(value AS type) for catalog types, such as "regclass" and "regtype[]". Returns null for any other `type`.
Result<columnar::ExpressionPtr> bind_catalog_cast(const Catalog& catalog, const columnar::ExpressionPtr& value,
                                                  std::string_view type);
// A column of pg_options_to_table(), as an array.
enum class OptionPart : uint8_t { kName, kValue };
Result<columnar::ExpressionPtr> bind_option_parts(const columnar::ExpressionPtr& options, OptionPart part);
// Converts between OIDs and names where `function` needs it: 'a' || oid::regclass or, for the function "any",
// oid = ANY ('{int4}'::regtype[]).
Result<void> convert_oid_arguments(const Catalog& catalog, std::string_view function,
                                   std::vector<columnar::ExpressionPtr>& arguments);
// Converts the columns of an OID alias type, among the first `visible` columns of `plan`, to the names that clients display.
Result<streams::PlanPtr> with_oids_as_names(const Catalog& catalog, const streams::PlanPtr& plan, size_t visible);

}  // namespace weir::sql
