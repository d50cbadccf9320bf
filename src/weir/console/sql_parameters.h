// The query parameters of POST /sql and POST /api/query (docs/http.md), and the fields that they add to the response.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/console/engine_access.h"
#include "weir/http/message.h"

namespace weir::console {

// Parses the `unit`, `file`, `if_version`, `dry_run`, `strict` and `accept` parameters. Errors: kInvalidArgument.
Result<engine::ExecuteOptions> execute_options_of(const http::Request& request);

// If the request has `read_only=true`, checks `sql` with sql::require_read_only() and propagates its errors.
Task<Result<void>> check_read_only(EngineAccess* engine, const http::Request* request, std::string_view sql);

// The parameter `weir.require_complete_results`. Errors: kInvalidArgument.
Result<bool> requires_complete_results(const http::Request& request);
// Passes that parameter, `schema`, `live` and `role` to the session of `statement`.
Result<void> apply_setting_parameters(const http::Request& request, const RegisteredStatement& statement);

// A JSON object with "dry_run", "unit" and "changes", where they apply.
std::string changes_json(const std::vector<engine::StatementResult>& results, bool is_dry_run);

}  // namespace weir::console
