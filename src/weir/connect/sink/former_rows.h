// Keeps a new sink from destroying the rows that an earlier one has left in a table. CREATE SINK applies the rule if it can reach
// the table, and the writer applies it again before the first commit.
#pragma once

#include <string_view>

#include "weir/base/error.h"
#include "weir/connect/sink/sink_connector.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::connect {

// `connector` has checked or opened its target. `loss` is the reason for kIrreplaceable, and may be empty.
Result<void> check_former_rows(const SinkConnector& connector, streams::FormerRows former, std::string_view loss = {});

}  // namespace weir::connect
