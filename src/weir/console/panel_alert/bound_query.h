// The query of a panel with its variables and its time range filled in, because an alert has no parameters. No I/O.
#pragma once

#include <set>
#include <string>

#include "weir/console/panel_alert/request.h"

namespace weir::console {

struct BoundPanelQuery {
  std::string sql;                  // without a final ORDER BY that has no LIMIT
  std::set<std::string> variables;  // that it uses, including time_from and time_to
  bool is_append_only = false;
  bool is_limited_by_value = false;  // LIMIT keeps other rows than the newest

  bool uses_range() const { return variables.contains("time_from") || variables.contains("time_to"); }
};

// The start of a range that ends now.
std::string range_start_sql(int64_t last_ms);

// `last_ms` is 0 for all time. Errors: kInvalidArgument.
Result<BoundPanelQuery> bind_panel_variables(const WatchedPanel& panel, int64_t last_ms);

}  // namespace weir::console
