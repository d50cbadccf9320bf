// Checks the permissions of callers and of the owners of objects against the node's ACLs.
//
// Owner    Engine, on its shard. Without EngineOptions::rules, and for the node's owner, everything is allowed.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/engine/needs.h"
#include "weir/engine/object_store.h"
#include "weir/engine/owners.h"
#include "weir/engine/sight.h"

namespace weir::engine {

class Privileges {
 public:
  Privileges(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {}

  bool is_limited(const auth::Caller& who) const { return context_.options.rules != nullptr && !who.is_owner; }
  // The subset of `names` on which the caller has `right`.
  Task<Names> allowed(const auth::Caller* who, auth::Permission right, std::vector<std::string> names);
  // Errors: kTopicAuthorizationFailed, for the first permission that is missing.
  Task<Result<void>> require(const auth::Caller* who, std::vector<Need> needs);
  Task<Sight> sight_of(const auth::Caller* who);
  // The catalog as the caller may see it.
  Task<sql::Catalog> catalog_for(const auth::Caller* who);
  // Whether the caller may create the topics that `prepared` needs, and describe those that exist.
  Task<Result<void>> check_topics(const std::vector<sql::Prepared>* prepared, const auth::Caller* who);
  // The owners of what the statements create and reassign. Errors: kInvalidArgument, kTopicAuthorizationFailed.
  Task<Result<Owners>> owners_after(const std::vector<sql::Prepared>* prepared, const auth::Caller* who);
  // Views, sinks and alerts whose owners lack a permission, with the reason. The objects must not change during the call.
  Task<std::map<std::string, Error, std::less<>>> unauthorized_objects();

 private:
  Task<Result<NewOwner>> heir_of(const sql::ChangeOwner* change, const auth::Caller* who, const Owner* caller);

  EngineContext& context_;
  const ObjectStore& store_;
};

}  // namespace weir::engine
