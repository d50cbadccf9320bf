// The response to POST /sql. A large one is formatted piece by piece as it is sent, so its text is never held as a whole.
#pragma once

#include <vector>

#include "weir/engine/engine.h"
#include "weir/http/message.h"

namespace weir::console {

http::Response results_response(std::vector<engine::StatementResult> results, bool is_dry_run);

}  // namespace weir::console
