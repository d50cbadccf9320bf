// Previews an offset reset, stores offsets, and deletes a group or its offsets in a topic (docs/admin-api.md, "Groups").
#pragma once

#include <string>

#include "weir/admin/groups.h"
#include "weir/http/message.h"

namespace weir::console {

// `snapshot` contains the one group that `request` names. Returns the JSON of the response. Errors: kInvalidArgument for an
// invalid body; kNonEmptyGroup; those of the coordinator.
runtime::Task<Result<std::string>> run_group_action(client::Cluster* cluster, const admin::GroupsSnapshot* snapshot,
                                                    const http::Request* request);

}  // namespace weir::console
