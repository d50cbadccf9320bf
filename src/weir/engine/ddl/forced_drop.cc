#include "weir/engine/ddl/forced_drop.h"

#include <algorithm>

#include "weir/base/sql_state.h"
#include "weir/engine/view_warnings.h"

namespace weir::engine {

Result<void> report_forced_drops(const std::vector<sql::Prepared>& statements, const std::vector<sql::Prepared>& visible,
                                 int planner, std::vector<StatementResult>& results) {
  for (size_t i = 0; i < statements.size(); ++i) {
    const auto* const drop = std::get_if<sql::DropObjects>(&statements[i].what);
    if (drop == nullptr || drop->stopped.empty()) continue;
    if (!sql::PlannerRules{.version = planner}.has_forced_drop)
      return fail(SqlState::kFeatureNotSupported, "DROP ... FORCE is not available until all nodes of the cluster are upgraded");
    const std::vector<std::string>& known = std::get<sql::DropObjects>(visible[i].what).stopped;
    std::string names;
    for (const std::string& name : known) names += (names.empty() ? "\"" : ", \"") + name + '"';
    if (known.size() < drop->stopped.size()) names.append(names.empty() ? "" : " and ").append("objects of other users");
    append_warning(results[i].warnings,
                   warning_line("stopping dependent objects, which keep their definitions and state: " + names));
  }
  return {};
}

std::string_view force_hint(const std::vector<sql::Prepared>& statements) {
  const auto is_drop = [](const sql::Prepared& one) { return std::holds_alternative<sql::DropObjects>(one.what); };
  return std::ranges::any_of(statements, is_drop) ? "; use DROP ... FORCE to stop them" : "";
}

}  // namespace weir::engine
