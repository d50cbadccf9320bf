// Looks up the group that a command names.
#pragma once

#include <string>

#include "weir/admin/group_requests.h"
#include "weir/command/group_command.h"

namespace weir::cli {

// Like command::find_group(), whose error suggests a similar name, but also finds share and streams groups.
inline runtime::Task<Result<client::GroupDescription>> find_any_group(command::ClientContext& context, std::string name) {
  auto found = co_await admin::describe_group(&context.cluster, name, context.patience());
  if (found || found.error().code() != ErrorCode::kGroupIdNotFound) co_return found;
  co_return co_await command::find_group(context, name);
}

}  // namespace weir::cli
