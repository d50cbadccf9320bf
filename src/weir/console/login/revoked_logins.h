// The sessions that were logged out before their expiry, shared by all nodes and kept until they expire. The node implements it.
//
// Shard: the HTTP server's.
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
  // `login` is a Tickets::id_of.
  virtual bool has(std::string_view login) const = 0;
  // Completes when the revocation is stored for all nodes. Errors: kUnavailable; the message says whether it may still be stored
  // later.
  virtual runtime::Task<Result<void>> add(std::string login, TimestampMs until) = 0;
};

}  // namespace weir::console
