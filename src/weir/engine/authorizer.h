// The interface through which the engine checks ACLs. An SQL object has its own privileges, and those of the topic of its name.
//
// Owner: node, which implements it over the broker's ACLs (auth/access_control.h) on another shard.
//
// Shard: called on the engine's shard.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/auth/access_control.h"
#include "weir/runtime/task.h"
#include "weir/sql/access_change.h"

namespace weir::engine {

struct RequiredPrivilege {
  auth::Permission permission;
  std::string name;  // the name of a topic or an object
  // The object that the user named, if `name` is reached only through it. Empty if the user named `name` itself.
  std::string via_object = {};
  bool is_on_cluster = false;  // the permission is on the cluster, and `name` is the system view that requires it
  // The object whose privileges also confer it: `name` itself, or a relation whose topic that is. Empty if only a topic is meant.
  std::string object = {};
  bool is_for_history = false;                      // `name` is the topic of a table whose earlier rows are read
  sql::Privilege change = sql::Privilege::kInsert;  // for kWrite: the privilege of `object` that confers it
  friend bool operator==(const RequiredPrivilege&, const RequiredPrivilege&) = default;
};

inline RequiredPrivilege on_object(auth::Permission permission, const std::string& name) {
  return {.permission = permission, .name = name, .object = name};
}

// A RequiredPrivilege in terms of ACLs.
struct AclCheck {
  auth::Permission permission;
  std::string name;
  bool is_on_cluster = false;
  std::vector<std::string> privileges = {};  // see auth::AccessControl::is_allowed_by
};

class Authorizer {
 public:
  virtual ~Authorizer() = default;
  // Returns one result for each element of `checks`.
  virtual runtime::Task<std::vector<bool>> are_allowed(auth::Caller caller, std::vector<AclCheck> checks) = 0;
  // See auth::AccessControl::user_id.
  virtual runtime::Task<std::optional<Uuid>> user_id(auth::Principal user) = 0;
  // Whether the caller may alter the cluster, and therefore manage the permissions of other users.
  virtual runtime::Task<bool> may_alter_cluster(auth::Caller caller) = 0;
  virtual runtime::Task<auth::RoleDirectory> roles_of(auth::Caller /*caller*/) { co_return auth::RoleDirectory(); }
  // Increases whenever one of these results may change; nullopt if that is unknown. Any thread may call it.
  virtual std::optional<uint64_t> version() const { return std::nullopt; }
};

// Returns the unrestricted caller that represents this process and its owner.
inline auth::Caller internal_caller() { return {.principal = {}, .host = {}, .is_owner = true}; }

}  // namespace weir::engine
