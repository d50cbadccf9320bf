// The SQL definitions in the object `cluster`, as the text of an objects file. Performs no I/O.
#pragma once

#include <string>
#include <vector>

#include "weir/base/error.h"

namespace weir::node {

// `stored` is an objects file or a shared catalog. Replaces the arguments of webhooks, which contain secrets.
Result<std::string> sql_to_save(std::string_view stored);

struct RestoredSql {
  std::string text;
  size_t objects = 0;
  std::vector<std::string> resume_statements;
  std::vector<std::string> webhook_alerts;
};

// Pauses all connectors, sinks and alerts.
Result<RestoredSql> sql_to_restore(std::string_view saved);

}  // namespace weir::node
