// The sessions that were logged out before their expiry, shared by all nodes and kept until they expire. The node implements it.
//
// Shard: runs on the HTTP server's shard.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/base/ids.h"
#include "weir/runtime/task.h"

namespace weir::console {

class RevokedLogins {
 public:
  virtual ~RevokedLogins() = default;
  // Whether the session has been revoked. `login` is an ID from Tickets::id_of().
  virtual bool has(std::string_view login) const = 0;
  // Completes when the revocation is stored for all nodes. Errors: kUnavailable; the message says whether it may still be stored
  // later.
  virtual runtime::Task<Result<void>> add(std::string login, TimestampMs until) = 0;
};

}  // namespace weir::console
