// The user that a console serves.
#pragma once

#include "weir/auth/access_control.h"

namespace weir::console {

struct ConsoleUser {
  const auth::AccessControl& access_control;
  auth::Caller caller;

  bool has_revocable_permissions() const { return access_control.requires_authentication() && !caller.is_owner; }
  // Whether the user has DESCRIBE on the cluster, which is required to see the node's resource usage and ingest rate.
  bool can_describe_cluster() const { return access_control.is_allowed_on_cluster(caller, auth::Permission::kDescribe); }
};

}  // namespace weir::console
