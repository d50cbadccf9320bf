// Reports the status of connectors: the rows of SHOW CONNECTORS, and warnings.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/batch.h"
#include "weir/columnar/value.h"
#include "weir/connect/status.h"

namespace weir::engine {

class JobManager;

// Nullopt unless `name` is a source or a sink with a connector.
std::optional<connect::Status> connector_status(const JobManager& jobs, std::string_view name);

columnar::Schema connector_columns();
std::vector<columnar::Value> connector_row(const std::string& name, const std::string& kind, const connect::Status& status);

// Continues a sentence about a source that is not up to date: "is paused". Empty if it is running.
std::string connector_state_text(const connect::Status& status, bool shows_details);

}  // namespace weir::engine
