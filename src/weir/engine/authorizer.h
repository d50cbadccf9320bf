// Who may do what with topics and SQL objects: an object is allowed as a topic of its name is.
//
// Implemented by node over the broker's rules (auth/access_control.h), which live on another shard. Shard    the engine's.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/auth/access_control.h"
#include "weir/runtime/task.h"

namespace weir::engine {

struct RequiredPrivilege {
  auth::Permission right;
  std::string name;  // of a topic or an object
  // What the person named, where that alone leads to `name`; empty: it is `name` itself.
  std::string through = {};
  friend bool operator==(const RequiredPrivilege&, const RequiredPrivilege&) = default;
};

class Authorizer {
 public:
  virtual ~Authorizer() = default;
  // One answer for each need.
  virtual runtime::Task<std::vector<bool>> are_allowed(auth::Caller caller, std::vector<RequiredPrivilege> required) = 0;
  // As Gate::user_id.
  virtual runtime::Task<std::optional<Uuid>> user_id(auth::Principal user) = 0;
  // Whether he may decide what others may.
  virtual runtime::Task<bool> may_alter_cluster(auth::Caller caller) = 0;
};

// This process itself, and its owner: may everything.
inline auth::Caller internal_caller() { return {.who = {}, .host = {}, .is_owner = true}; }

}  // namespace weir::engine
