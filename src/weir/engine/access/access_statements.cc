#include "weir/engine/access/access_statements.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include <fmt/core.h>

#include "weir/auth/object_privileges.h"
#include "weir/engine/access/acl_upkeep.h"
#include "weir/engine/query_error.h"
#include "weir/sql/parser/print.h"

namespace weir::engine {
namespace {

constexpr Duration kTopicListTimeMax = 30s;
constexpr Duration kAclArrivalTimeMax = 5s;
constexpr Duration kAclArrivalPoll = 2ms;

// An earlier release ignores the privileges of objects, and removes their identities from the catalog.
Result<void> check_identity_support(const GrantPlan& plan, OldestRelease oldest) {
  const auto is_of_object = [](const client::AclBinding& acl) { return acl.resource.starts_with(auth::kObjectResourcePrefix); };
  if (oldest == OldestRelease::kCurrent || std::ranges::none_of(plan.added, is_of_object)) return {};
  return fail(query_error(SqlState::kFeatureNotSupported, "privileges on objects require all nodes to be upgraded",
                          "Finish the upgrade, or use weir acl allow."));
}

}  // namespace

Task<Result<Acls>> AccessStatements::visible_acls(const auth::Caller* caller) {
  WEIR_CO_TRY(Acls acls, co_await read_acls(&context_));
  std::vector<RequiredPrivilege> describe_cluster(1, {auth::Permission::kDescribe, "", "", true});
  const Result<void> sees_all = co_await privileges_.require(caller, std::move(describe_cluster));
  if (sees_all) co_return acls;
  Names own = co_await privileges_.identities_of(caller);
  own.insert("User:*");
  for (const std::string& group : caller->principal.groups) own.insert(fmt::format("{}:{}", auth::kGroup, group));
  std::erase_if(acls, [&](const client::AclBinding& acl) { return !own.contains(acl.principal); });
  co_return acls;
}

Task<Result<void>> AccessStatements::add_grants(sql::Catalog* catalog, const auth::Caller* caller) {
  if (context_.options.authorizer == nullptr) co_return Result<void>();
  const std::shared_ptr<const sql::RoleFacts> known = co_await privileges_.roles_of(caller);
  const Result<Acls> acls = co_await visible_acls(caller);
  if (!acls) co_return acls.error().code() == ErrorCode::kSecurityDisabled ? Result<void>() : fail(acls.error());
  auto roles = std::make_shared<sql::RoleFacts>(*known);
  roles->grants = relation_grants_of(*acls, store_.objects());
  catalog->set_roles(std::move(roles));
  co_return Result<void>();
}

Task<Result<void>> AccessStatements::check_roles(const sql::AccessChange* change, const auth::RoleDirectory* roles) {
  for (const std::string& name : change->names) {
    if (change->action == sql::AccessChange::Action::kDropRole) {
      const std::vector<ObjectEntry>& entries = store_.objects().file.objects;
      if (std::ranges::find(entries, role_principal(name).text(), &ObjectEntry::owner) == entries.end()) continue;
      co_return fail(query_error(
          SqlState::kDependentObjectsStillExist, fmt::format("role \"{}\" cannot be dropped because it owns objects", name),
          fmt::format("Drop them, or run REASSIGN OWNED BY {} TO another role.", sql::print_quoted_name(name))));
    }
    if (change->action != sql::AccessChange::Action::kCreateRole) continue;
    if (!roles->is_supported) {
      co_return fail(query_error(SqlState::kFeatureNotSupported, "a broker or controller of this cluster does not support roles",
                                 "Upgrade all nodes, and remove those of Apache Kafka. Privileges can be granted to users."));
    }
    const auth::Principal user{.name = name};
    const std::optional<Uuid> id = co_await context_.options.authorizer->user_id(user);
    if (id && !id->is_zero() && id != auth::kExternalUserId)
      co_return fail(SqlState::kDuplicateObject, fmt::format("a user named \"{}\" already exists", name));
  }
  co_return Result<void>();
}

Task<Result<auth::Principal>> AccessStatements::principal_of(const sql::Grantee* grantee, const Acls* acls, bool must_exist,
                                                             Warnings* notices) {
  using Kind = sql::Grantee::Kind;
  auth::Principal principal{.name = grantee->kind == Kind::kPublic ? "*" : grantee->name};
  if (grantee->kind == Kind::kGroup) principal.type = auth::kGroup;
  if (grantee->kind != Kind::kRoleOrUser) co_return principal;
  if (has_role(*acls, grantee->name)) co_return role_principal(grantee->name);
  if (!must_exist) co_return principal;
  const std::optional<Uuid> id = co_await context_.options.authorizer->user_id(principal);
  if (!id) {
    co_return fail(query_error(SqlState::kUndefinedObject, fmt::format("role or user \"{}\" does not exist", grantee->name),
                               "For a user without a password, such as one with a certificate, write USER before the name."));
  }
  if (id == auth::kExternalUserId)
    append_warning(*notices, fmt::format("\"{}\" is not a role, so it means a user of the identity provider", grantee->name));
  co_return principal;
}

Task<Result<void>> AccessStatements::apply(const GrantPlan* plan) {
  if (plan->added.empty() && plan->removed.empty()) co_return Result<void>();
  const std::optional<uint64_t> before = context_.options.authorizer->version();
  WEIR_CO_CHECK(co_await add_acls(&context_, plan->added));
  WEIR_CO_CHECK(co_await remove_acls(&context_, plan->removed));
  // The controller has committed the change. The next statement of a script expects the brokers to know it too.
  runtime::Executor& executor = context_.env.executor;
  for (const MonoTime deadline = executor.now() + kAclArrivalTimeMax; executor.now() < deadline;) {
    if (!before || context_.options.authorizer->version() != before) {
      const Result<Acls> now = co_await read_acls(&context_);
      const auto is_stored = [&](const client::AclBinding& acl) { return now->contains(acl); };
      if (!now || (std::ranges::all_of(plan->added, is_stored) && std::ranges::none_of(plan->removed, is_stored))) break;
    }
    WEIR_CO_CHECK(co_await runtime::sleep_until(executor, executor.now() + kAclArrivalPoll, context_.stop.token()));
  }
  co_return Result<void>();
}

Task<Result<StatementResult>> AccessStatements::execute(const sql::Prepared* statement, const auth::Caller* caller) {
  const auto& change = std::get<sql::AccessChange>(statement->what);
  if (context_.options.authorizer == nullptr) {
    co_return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                               "there are no roles or privileges, because authentication is disabled on this node",
                               "Every client has all permissions."));
  }
  StatementResult result{.tag = statement->tag, .text = ""};
  if (change.only_reads()) {
    WEIR_CO_TRY(const Acls visible, co_await visible_acls(caller));
    result.rows = access_rows(change, visible, store_.objects());
    co_return result;
  }
  bool may = !privileges_.is_restricted(*caller);
  if (!may) may = co_await context_.options.authorizer->may_alter_cluster(*caller);
  if (!may) {
    co_return fail(ErrorCode::kTopicAuthorizationFailed,
                   fmt::format("permission denied: {} is not authorized to alter the cluster, which {} requires",
                               caller->principal.text(), statement->tag));
  }
  const auth::RoleDirectory roles = co_await context_.options.authorizer->roles_of(*caller);
  WEIR_CO_CHECK(co_await check_roles(&change, &roles));
  WEIR_CO_TRY(const Acls acls, co_await read_acls(&context_));
  const bool grants = change.action == sql::AccessChange::Action::kGrant;
  std::vector<auth::Principal> grantees;
  for (const sql::Grantee& grantee : change.grantees) {
    WEIR_CO_TRY(auth::Principal principal, co_await principal_of(&grantee, &acls, grants, &result.notices));
    grantees.push_back(std::move(principal));
  }
  const bool grants_privileges = grants && change.target != sql::AccessChange::Target::kRoles;
  Names topics;
  if (grants_privileges) {
    WEIR_CO_TRY(const std::vector<client::TopicPtr> all,
                co_await context_.cluster.all_topics(context_.patience(kTopicListTimeMax)));
    for (const client::TopicPtr& topic : all) topics.insert(topic->name);
  }
  WEIR_CO_TRY(GrantPlan plan, plan_access_change(change, grantees, acls, store_.objects(), topics));
  WEIR_CO_CHECK(check_identity_support(plan, context_.oldest_release()));
  WEIR_CO_CHECK(co_await apply(&plan));
  result.warnings = std::move(plan.warnings);
  result.notices.append_range(plan.notices);
  if (grants_privileges && roles.allows_without_acl && !plan.added.empty())
    append_warning(result.warnings,
                   "allow.everyone.if.no.acl.found no longer applies to these names, so other users need a GRANT too");
  co_return result;
}

}  // namespace weir::engine
