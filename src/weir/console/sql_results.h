// Builds the response to POST /sql. A large response is formatted incrementally as it is sent, so it is never fully buffered.
#pragma once

#include <vector>

#include "weir/engine/statement_result.h"
#include "weir/http/message.h"

namespace weir::console {

http::Response results_response(std::vector<engine::StatementResult> results, bool is_dry_run);

}  // namespace weir::console
