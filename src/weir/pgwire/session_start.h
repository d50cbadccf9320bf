// The result of the startup phase: the authenticated user and the parameters of the startup message. A plain value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/auth/access_control.h"

namespace weir::pgwire {

struct SessionStart {
  auth::Caller caller;            // has no name if the node does not require authentication
  std::string user;               // the authenticated user, or else the name that the client gave
  bool is_authenticated = false;  // false if the node does not require authentication
  bool is_superuser = true;       // may alter the cluster
  uint16_t client_port = 0;
  std::vector<std::pair<std::string, std::string>> parameters = {};  // in the client's order, without protocol options
  std::optional<TimestampMs> token_expires_at = {};                  // the session ends then

  // The user for a FairSemaphore. A name that the client was free to choose does not count.
  std::string pool_user() const { return is_authenticated && !caller.is_owner ? user : ""; }
};

}  // namespace weir::pgwire
