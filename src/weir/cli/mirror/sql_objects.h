// What the SQL objects of the destination mean for its mirrors.
#pragma once

#include "weir/cli/mirror/mirror.h"

namespace weir::cli {

// The statements of all objects; empty if the cluster has no SQL state to lose. Needs a superuser.
Task<Result<std::string>> read_sql_definitions(ClientContext& context);

// For a failback without --sql, which is paused. Names the alerts and sinks that would process the copied records. Returns
// whether one of them is running.
Task<bool> warn_about_repeating_outputs(ClientContext& context, const admin::MirrorStatus* mirror);

// For a promotion without --sql. Names the tables that the source seems to have moved to another topic.
Task<void> warn_about_moved_tables(ClientContext& context, const admin::MirrorStatus* promoted);

}  // namespace weir::cli
