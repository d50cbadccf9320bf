// Functions that act on sessions: pg_backend_pid, pg_sleep, pg_cancel_backend, pg_terminate_backend, set_config. They only record
// their effect in the catalog's SessionContext; the engine and the session carry it out. No I/O.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/sql/catalog.h"

namespace weir::sql {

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
