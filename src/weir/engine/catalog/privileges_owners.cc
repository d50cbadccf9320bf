// The part of Privileges that decides who owns an object.
#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin_users.h"
#include "weir/engine/catalog/privileges.h"
#include "weir/engine/query_error.h"
#include "weir/sql/binder/statement/statements.h"

namespace weir::engine {
namespace {

// A role has no ID and no address.
constexpr Duration kUserLookupTimeMax = 30s;

// A standby takes over a user's objects with REASSIGN OWNED BY name TO name. That must not revive those of an earlier user of the
// name, whom the primary had removed.
Task<Result<void>> limit_to_mirrored_user(EngineContext* context, const ObjectStore* store, OldOwner* owner) {
  const auto is_orphan = [&](const ObjectEntry& entry) {
    return entry.owner == owner->name && !is_same_user(entry.user, owner->current_id);
  };
  if (!owner->current_id || std::ranges::none_of(store->objects().file.objects, is_orphan)) co_return Result<void>();
  WEIR_CO_TRY(const client::UserDirectory users,
              co_await client::describe_users(context->cluster, false, context->patience(kUserLookupTimeMax)));
  const std::string name = auth::Principal::parse(owner->name).name;
  const std::vector<ObjectEntry>& entries = store->objects().file.objects;
  bool is_mirrored = false;
  for (const MirroredUser& user : users.mirrored) {
    if (user.name != name) continue;
    is_mirrored = true;
    const auto is_its_own = [&](const ObjectEntry& entry) { return is_orphan(entry) && entry.user == user.source_id; };
    const bool is_other_user = user.is_stale() && user.local_id == *owner->current_id;
    if (!is_other_user && std::ranges::any_of(entries, is_its_own)) owner->only_id = user.source_id;
  }
  const auto orphan = std::ranges::find_if(entries, is_orphan);
  if (!is_mirrored || owner->only_id || orphan == entries.end()) co_return Result<void>();
  co_return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                             fmt::format("\"{}\" belongs to another user named \"{}\" than the current one", orphan->name, name),
                             "Drop such objects, or transfer each with ALTER ... OWNER TO."));
}

Owner role_as_owner(const std::string& role) { return {role_principal(role).text(), "", auth::kExternalUserId}; }

// Only jobs, endpoints, connectors and late topics use their owners' permissions.
bool runs_as_its_owner(const sql::Object& object) {
  return object.kind == sql::ObjectKind::kMaterializedView || object.kind == sql::ObjectKind::kSink ||
         object.kind == sql::ObjectKind::kAlert || object.endpoint != nullptr || object.source_connector != nullptr ||
         !object.late_topic.empty();
}

}  // namespace

Task<Names> Privileges::identities_of(const auth::Caller* caller) {
  const std::shared_ptr<const sql::RoleFacts> roles = co_await roles_of(caller);
  Names identities{caller->principal.text()};
  for (size_t i = 0; roles != nullptr && i < roles->own.size(); ++i) identities.insert(role_as_owner(roles->own[i]).name);
  co_return identities;
}

Task<Result<Owner>> Privileges::author_of(const auth::Caller* caller, std::string role) {
  const std::shared_ptr<const sql::RoleFacts> roles = co_await roles_of(caller);
  if (roles != nullptr && role != "none" && role != caller->principal.name) {
    if (!std::ranges::contains(roles->all, role))
      co_return fail(SqlState::kUndefinedObject, fmt::format("role \"{}\" does not exist", role));
    bool may = !is_restricted(*caller) || std::ranges::contains(roles->own, role);
    if (!may) may = co_await context_.options.authorizer->may_alter_cluster(*caller);
    if (may) co_return role_as_owner(role);
    co_return fail(ErrorCode::kTopicAuthorizationFailed, fmt::format("permission denied to set role \"{}\"", role));
  }
  Owner author{.name = is_restricted(*caller) ? caller->principal.text() : "", .host = caller->host, .user = {}};
  if (is_restricted(*caller)) {
    const std::optional<Uuid> id = co_await context_.options.authorizer->user_id(caller->principal);
    author.user = id.value_or(kZeroUuid);  // the user was just deleted; no user has this ID
  }
  co_return author;
}

Task<Result<void>> Privileges::check_author(const std::vector<sql::Prepared>* prepared, const sql::Catalog* catalog,
                                            const auth::Caller* caller, const Owner* author) {
  if (context_.options.authorizer == nullptr || author->name.empty()) co_return Result<void>();
  const auth::Caller owner = caller_of(*author);
  const bool is_caller = owner.principal == caller->principal;
  if (is_caller && caller->principal.groups.empty()) co_return Result<void>();
  for (const sql::Prepared& one : *prepared) {
    const sql::ObjectPtr made = sql::object_of(one);
    if (made == nullptr || one.is_skipped || !runs_as_its_owner(*made)) continue;
    const Result<void> allowed = co_await require(&owner, job_privileges(*made, *catalog));
    if (allowed) continue;
    const std::string message =
        is_caller ? fmt::format(
                        "permission denied: \"{}\" would run without the groups of your login, and could not reach its "
                        "inputs or outputs; to let a role own it, use SET ROLE, weir sql load --role, or the option role of dbt",
                        made->name)
                  : fmt::format("\"{}\" could not run as its owner: {}", made->name, allowed.error().message());
    co_return fail(ErrorCode::kTopicAuthorizationFailed, message);
  }
  co_return Result<void>();
}

Task<Result<Owners>> Privileges::owners_after(const std::vector<sql::Prepared>* prepared, const auth::Caller* caller,
                                              Owner author) {
  Owners owners{.author = std::move(author), .new_owners = {}};
  for (const sql::Prepared& one : *prepared) {
    const auto* const change = std::get_if<sql::ChangeOwner>(&one.what);
    if (change == nullptr) continue;
    WEIR_CO_TRY(NewOwner new_owner, co_await new_owner_of(change, caller));
    owners.new_owners.push_back(std::move(new_owner));
  }
  co_return owners;
}

// Objects run with their owner's permissions, so assigning an object to another user would escalate privileges.
Task<Result<NewOwner>> Privileges::new_owner_of(const sql::ChangeOwner* change, const auth::Caller* caller) {
  if (context_.options.authorizer == nullptr) {
    co_return fail(SqlState::kObjectNotInPrerequisiteState,
                   "objects have no owners, because authentication is disabled on this node");
  }
  WEIR_CO_TRY(const Owner user, co_await author_of(caller, "none"));
  const std::shared_ptr<const sql::RoleFacts> roles = co_await roles_of(caller);
  const bool is_to_caller = change->to.empty() || (!caller->is_owner && change->to == caller->principal.name);
  const bool is_about_others = (!is_to_caller && !std::ranges::contains(roles->own, change->to)) || !change->from.empty();
  if (is_about_others && is_restricted(*caller)) {
    const bool may = co_await context_.options.authorizer->may_alter_cluster(*caller);
    if (!may) {
      co_return fail(ErrorCode::kTopicAuthorizationFailed,
                     fmt::format("permission denied: {} is not authorized to alter the cluster, which is required to transfer "
                                 "ownership to or from another user",
                                 caller->principal.text()));
    }
  }
  NewOwner found{.owner = user, .old_owners = {}};
  for (const std::string& name : change->from) {
    // The role may have been removed through its ACLs.
    if (!name.empty()) found.old_owners.push_back({role_as_owner(name).name, auth::kExternalUserId});
    const auth::Principal old_user{.name = name};
    OldOwner old_owner{.name = name.empty() ? user.name : old_user.text(), .current_id = user.user};
    if (!name.empty()) old_owner.current_id = co_await context_.options.authorizer->user_id(old_user);
    if (name == change->to || (is_to_caller && old_owner.name == user.name))
      WEIR_CO_CHECK(co_await limit_to_mirrored_user(&context_, &store_, &old_owner));
    found.old_owners.push_back(std::move(old_owner));
  }
  if (is_to_caller) co_return found;
  if (std::ranges::contains(roles->all, change->to)) {
    found.owner = role_as_owner(change->to);
    co_return found;
  }
  const auth::Principal new_owner{.name = change->to};
  const std::optional<Uuid> id = co_await context_.options.authorizer->user_id(new_owner);
  if (!id) co_return fail(SqlState::kUndefinedObject, fmt::format("user \"{}\" does not exist; see weir user list", change->to));
  found.owner = {.name = new_owner.text(), .host = "", .user = *id};
  co_return found;
}

}  // namespace weir::engine
