// Functions and casts that read the catalog in ad hoc queries: pg_get_viewdef(oid), 'orders'::regclass, format_type(type,
// modifier).
#pragma once

#include <optional>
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

// --- session_functions.cc ---
// Functions that act on sessions: pg_backend_pid, pg_sleep, pg_cancel_backend, pg_terminate_backend, set_config. They only record
// their effect in the catalog's SessionContext; the engine and the session carry it out. No I/O.

// Returns null if `name` is not such a function. Fails with 0A000 in a stored object.
Result<columnar::ExpressionPtr> bind_session_function(const Catalog& catalog, std::string_view name,
                                                      const std::vector<columnar::ExpressionPtr>& arguments);

// Whether `expression` contains a call with an effect, which must be evaluated even if its value is unused.
bool has_effect(const columnar::Expression& expression);
// Whether columnar::constant() failed because it reached such a call.
bool is_deferred_effect(const Error& error);
// Records a query's LIMIT and OFFSET in the SessionContext. The planner calls it after binding the query's expressions.
void record_row_limit(const Catalog& catalog, std::optional<uint64_t> limit, uint64_t offset);
// Called after the statement has run. Fails with 0A000 if LIMIT or OFFSET dropped a row that signaled a session.
Result<void> check_effects(const SessionContext& session);

}  // namespace weir::sql
