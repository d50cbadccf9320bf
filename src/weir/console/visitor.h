// Whom a console serves.
#pragma once

#include "weir/auth/access_control.h"

namespace weir::console {

struct Visitor {
  const auth::AccessControl& gate;
  auth::Caller who;

  bool may_lose_rights() const { return gate.requires_authentication() && !who.is_owner; }
  // How busy the node is, and how much flows into it.
  bool sees_node() const { return gate.may_on_cluster(who, auth::Permission::kDescribe); }
};

}  // namespace weir::console
