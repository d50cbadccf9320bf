// The query parameters of POST /sql and POST /api/query (docs/http.md), and the fields that they add to the response.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "weir/engine/engine.h"
#include "weir/http/message.h"

namespace weir::console {

// `unit`, `file` and `dry_run`. Errors: kInvalidArgument.
Result<engine::ExecuteOptions> execute_options_of(const http::Request& request);

// With `read_only=true`, the errors of sql::require_read_only.
Result<void> check_read_only(const http::Request& request, std::string_view sql);

// A JSON object with "dry_run", "unit" and "changes", where they apply.
std::string changes_json(const std::vector<engine::StatementResult>& results, bool is_dry_run);

}  // namespace weir::console
