// Reads the audit log.
#pragma once

#include <functional>
#include <string_view>

#include "weir/client/consumer.h"
#include "weir/command/client_command.h"

namespace weir::cli {

// Calls `on_record` with each record's value, from `start` to the end offset at the time of the call, or until Ctrl-C if `follow`
// is set. Errors: kUnknownTopicOrPartition if the audit topic does not exist yet; any error from client::Cluster.
runtime::Task<Result<void>> read_audit(command::ClientContext* context, client::Start start, bool follow,
                                       std::function<void(Offset, std::string_view)> on_record);

}  // namespace weir::cli
