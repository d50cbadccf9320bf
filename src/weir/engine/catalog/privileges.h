// Checks the permissions of callers and of the owners of objects against the node's ACLs.
//
// Owner: Engine, on its shard. Everything is allowed without EngineOptions::authorizer, and for the node's owner.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "weir/engine/catalog/object_store.h"
#include "weir/engine/catalog/owners.h"
#include "weir/engine/catalog/required_privileges.h"
#include "weir/engine/catalog/visible_objects.h"

namespace weir::engine {

class Privileges {
 public:
  Privileges(EngineContext& context, const ObjectStore& store) : context_(context), store_(store) {}

  bool is_restricted(const auth::Caller& caller) const { return context_.options.authorizer != nullptr && !caller.is_owner; }
  // Increases whenever the objects or the caller's permissions change; nullopt if that is unknown. The results of the calls below
  // hold for as long as it has the value that it had before them. Any thread may call it.
  std::optional<uint64_t> version(const auth::Caller& caller) const;
  // Those of the objects `names` on which the caller has `permission`.
  Task<Names> allowed(const auth::Caller* caller, auth::Permission permission, std::vector<std::string> names);
  Task<Names> allowed_topics(const auth::Caller* caller, auth::Permission permission, std::vector<std::string> topics);
  // The objects, and the topics that they mention, on which the caller has `permission`. The other members are empty.
  // The privileges of a relation let the caller describe its topic, but not read it.
  Task<VisibleObjects> all_allowed(const auth::Caller* caller, auth::Permission permission);
  // Errors: kTopicAuthorizationFailed, for the first permission that is missing; 55000 for a view that is being replaced, if the
  // caller could not read it before.
  Task<Result<void>> require(const auth::Caller* caller, std::vector<RequiredPrivilege> required);
  Task<VisibleObjects> visible_objects(const auth::Caller* caller);
  // Those of the objects `names` whose inputs the caller may see.
  Task<Names> with_visible_inputs(const auth::Caller* caller, Names names);
  // The catalog as the caller may see it.
  Task<sql::Catalog> catalog_for(const auth::Caller* caller);
  // Whether the caller may create the topics that `prepared` needs, and use those that exist. `generated` is a topic
  // that Weir has made for these statements, or empty.
  Task<Result<void>> check_topics(const std::vector<sql::Prepared>* prepared, std::string generated, const auth::Caller* caller);
  // Null without an authorizer.
  Task<std::shared_ptr<const sql::RoleFacts>> roles_of(const auth::Caller* caller);
  // The caller and its roles, in the form of ObjectEntry::owner.
  Task<Names> identities_of(const auth::Caller* caller);
  // The owner of new objects after SET ROLE `role`, which can be "none". Errors: 42501 unless the caller may act as that role.
  Task<Result<Owner>> author_of(const auth::Caller* caller, std::string role);
  // Whether the caller may see the objects `names`, all that read them, and the inputs of both.
  Task<bool> sees_all_affected(const auth::Caller* caller, const Names* names);
  // Whether the new objects could run with the permissions of `author`, which has none of the groups of the caller's login.
  // `catalog` has the objects. Errors: kTopicAuthorizationFailed.
  Task<Result<void>> check_author(const std::vector<sql::Prepared>* prepared, const sql::Catalog* catalog,
                                  const auth::Caller* caller, const Owner* author);
  // The owners of the objects that the statements create and reassign. Errors: kInvalidArgument, kTopicAuthorizationFailed.
  Task<Result<Owners>> owners_after(const std::vector<sql::Prepared>* prepared, const auth::Caller* caller, Owner author);
  // Views, sinks and alerts whose owners lack a permission, with the reason. The objects, by default those of the store, must
  // not change during the call.
  Task<Unauthorized> unauthorized_objects(const Objects* objects = nullptr);

 private:
  // Authorizer::are_allowed(), with a cache. The names are those of `objects`, by default of the store.
  Task<std::vector<bool>> are_allowed(const auth::Caller* caller, const std::vector<RequiredPrivilege>* required,
                                      const Objects* objects = nullptr);
  // The names of those that the caller has.
  Task<Names> granted(const auth::Caller* caller, std::vector<RequiredPrivilege> required);
  Task<Result<void>> check_earlier_readers(const auth::Caller* caller, const std::vector<RequiredPrivilege>* required);
  // Sets Object::denial in `visible`, which is a part of `all`, and protects the rows of the tables that the caller may not
  // update.
  Task<sql::Catalog> with_denials(const auth::Caller* caller, sql::Catalog visible, sql::Catalog all);
  // Empties the caches that are outdated or too large. Returns the version of the authorizer.
  std::optional<uint64_t> expire_caches();
  Task<Unauthorized> check_owners(const Objects* objects);
  Task<Result<NewOwner>> new_owner_of(const sql::ChangeOwner* change, const auth::Caller* caller);

  EngineContext& context_;
  const ObjectStore& store_;
  std::optional<uint64_t> access_version_;                                        // of all caches
  std::unordered_map<std::string, bool> decisions_;                               // by caller and privilege
  std::unordered_map<std::string, std::shared_ptr<const sql::RoleFacts>> roles_;  // by caller
  size_t decision_bytes_ = 0;                                                     // of both
  uint64_t objects_version_ = 0;                                                  // of the caches below
  std::map<std::string, sql::Catalog> catalogs_;                                  // by caller
  std::optional<Unauthorized> unauthorized_;
};

}  // namespace weir::engine
