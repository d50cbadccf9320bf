#include "weir/engine/access/acl_upkeep.h"

#include <ranges>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "weir/engine/access/acl_effects.h"
#include "weir/engine/query_error.h"

namespace weir::engine {
namespace {

constexpr Duration kAclRequestTimeMax = 30s;

// Empty if ACLs do not apply.
Task<Result<std::optional<Acls>>> enforced_acls(EngineContext* context) {
  if (context->options.authorizer == nullptr) co_return std::nullopt;
  Result<Acls> acls = co_await read_acls(context);
  if (acls) co_return std::move(*acls);
  if (acls.error().code() == ErrorCode::kSecurityDisabled) co_return std::nullopt;
  co_return fail(acls.error().within("cannot read the ACLs"));
}

Task<Result<void>> check_namesakes(EngineContext* context, std::vector<Namesake> namesakes) {
  for (const Namesake& one : namesakes) {
    WEIR_CO_TRY(const std::vector<client::TopicPtr> topics,
                co_await context->cluster.refresh({one.topic}, context->patience(kAclRequestTimeMax)));
    if (topics.empty()) continue;
    co_return fail(query_error(
        SqlState::kObjectNotInPrerequisiteState,
        fmt::format("the readers of topic \"{}\" could also read \"{}\", because ACLs refer to names", one.topic, one.object),
        "Choose another name, or accept that with weir sql load --yes."));
  }
  co_return Result<void>();
}

Result<void> check_moved_topics(const std::vector<Namesake>& open) {
  if (open.empty()) return {};
  return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                          fmt::format("\"{}\" would keep its topic \"{}\", which the users of its old schema may read or write",
                                      open.front().object, open.front().topic),
                          "Copy it with CREATE TABLE AS, or accept that with weir sql load --yes -e STATEMENT."));
}

}  // namespace

Task<Result<Acls>> read_acls(EngineContext* context) {
  const client::AclFilter all;
  WEIR_CO_TRY(const std::vector<client::AclBinding> acls,
              co_await client::describe_acls(context->cluster, all, context->patience(kAclRequestTimeMax)));
  co_return Acls(acls.begin(), acls.end());
}

Task<Result<void>> add_acls(EngineContext* context, Acls acls) {
  if (acls.empty()) co_return Result<void>();
  std::vector<client::AclBinding> added(acls.begin(), acls.end());
  co_return co_await client::create_acls(context->cluster, std::move(added), context->patience(kAclRequestTimeMax));
}

Task<Result<void>> remove_acls(EngineContext* context, Acls acls) {
  if (acls.empty()) co_return Result<void>();
  std::vector<client::AclFilter> filters(std::from_range, acls | std::views::transform(filter_for));
  WEIR_CO_CHECK(co_await client::delete_acls(context->cluster, std::move(filters), context->patience(kAclRequestTimeMax)));
  co_return Result<void>();
}

Task<Result<AclChanges>> plan_acl_changes(EngineContext* context, const Objects* before, Objects* next,
                                          const auth::Caller* caller, bool accepts) {
  WEIR_CO_TRY(const std::optional<Acls> acls, co_await enforced_acls(context));
  if (!acls) co_return AclChanges();
  if (!accepts) {
    WEIR_CO_CHECK(co_await check_namesakes(context, readable_namesakes(*acls, *before, *next, caller->principal.text())));
    WEIR_CO_CHECK(check_moved_topics(topics_left_open(*acls, *before, *next, caller->principal.text())));
  }
  const auth::RoleDirectory roles = co_await context->options.authorizer->roles_of(*caller);
  record_earlier_readers(*acls, roles.allows_without_acl, *before, *next);
  // A team that drops its own schema must be able to create it again.
  Names own{caller->principal.text()};
  for (const std::string& role : roles.own) own.insert(role_principal(role).text());
  AclChanges changes = schema_privilege_changes(*acls, *before, *next, own);
  changes.added.merge(following_denials(*acls, *before, *next));
  changes.removed.merge(ended_privileges(*acls, *before, *next));
  co_return changes;
}

Task<void> remove_ended_privileges(EngineContext* context, Acls acls) {
  const Result<void> removed = co_await remove_acls(context, std::move(acls));
  if (!removed) context->env.log.warning("cannot remove the ACLs of dropped objects: {}", removed.error().describe());
}

Task<Result<void>> copy_denials(EngineContext* context, Names names, std::string topic) {
  WEIR_CO_TRY(const std::optional<Acls> acls, co_await enforced_acls(context));
  co_return co_await add_acls(context, copied_denials(acls.value_or(Acls()), names, topic));
}

}  // namespace weir::engine
