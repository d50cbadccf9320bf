// The setting that turns the warnings of a query into an error. Performs no I/O.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/engine/warnings.h"

namespace weir::engine {

struct Request;  // request.h

inline constexpr std::string_view kRequireCompleteResults = "weir.require_complete_results";

// `settings` are those of sql::SessionContext.
bool requires_complete_results(const std::map<std::string, std::string, std::less<>>& settings);
// Errors: 55000 unless `warnings` is empty.
Result<void> require_complete_result(const Warnings& warnings);
// The same, if the session of `request` has the setting.
Result<void> check_complete_result(const Request& request, const Warnings& warnings);

}  // namespace weir::engine
