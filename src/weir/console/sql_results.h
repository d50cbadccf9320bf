// Builds the response to POST /sql. A large response is formatted incrementally as it is sent, so it is never fully buffered.
#pragma once

#include <vector>

#include "weir/console/engine_access.h"
#include "weir/engine/statement_result.h"
#include "weir/http/message.h"

namespace weir::console {

// `engine` outlives the response.
Task<http::Response> results_response(EngineAccess* engine, std::vector<engine::StatementResult> results, bool is_dry_run,
                                      runtime::StopToken gone);

}  // namespace weir::console
