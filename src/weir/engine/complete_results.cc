#include "weir/engine/complete_results.h"

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/engine/request.h"

namespace weir::engine {

bool requires_complete_results(const std::map<std::string, std::string, std::less<>>& settings) {
  const auto setting = settings.find(kRequireCompleteResults);
  return setting != settings.end() && setting->second == "on";
}

Result<void> require_complete_result(const Warnings& warnings) {
  if (warnings.empty()) return {};
  return fail(SqlState::kObjectNotInPrerequisiteState,
              fmt::format("the result is incomplete: {}; remove the cause (see SHOW WARNINGS), or turn off {}", warnings.front(),
                          kRequireCompleteResults));
}

Result<void> check_complete_result(const Request& request, const Warnings& warnings) {
  return requires_complete_results(request.session.settings) ? require_complete_result(warnings) : Result<void>();
}

}  // namespace weir::engine
