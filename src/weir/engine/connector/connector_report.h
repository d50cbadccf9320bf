// Reports the status of connectors for SHOW CONNECTORS.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "weir/columnar/batch.h"
#include "weir/connect/status.h"
#include "weir/engine/system/sample.h"

namespace weir::engine {

class DeploymentStatus;

// Nullopt unless `name` is a source or a sink with a connector.
std::optional<connect::Status> connector_status(const DeploymentStatus& deployment, std::string_view name);

columnar::Schema connector_columns();
SampledRow connector_row(const std::string& name, const std::string& kind, const connect::Status& status);

}  // namespace weir::engine
