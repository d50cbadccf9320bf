// Logins that somebody ended by hand, before they would have ended: those of all nodes, kept until then.
//
// Implemented by node. Shard    the HTTP server's.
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
  // `login` as Tickets::name_of has it.
  virtual bool has(std::string_view login) const = 0;
  // Resolves when it is stored, for all nodes. Errors: kUnavailable: it is not yet, or never will be; the message says which.
  virtual runtime::Task<Result<void>> add(std::string login, TimestampMs until) = 0;
};

}  // namespace weir::console
