#include "weir/backup/access_restore.h"

#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/backup/recovery_record.h"
#include "weir/protocol/weir/removed_users.h"

namespace weir::backup {

Task<Result<void>> AccessRestore::prepare() {
  if (!manifest_.access_crc || args_.no_users) co_return Result<void>();
  if (!args_.topics.empty()) {
    plan_.warnings.emplace_back("users, ACLs and quotas are not restored, because --topic selects only a part of the backup");
    co_return Result<void>();
  }
  const Result<Access> saved = co_await read_saved_access(&context_.env.disk, args_.dir, *manifest_.access_crc);
  if (!saved) {
    co_return fail(saved.error().with_message(
        fmt::format("cannot restore users, ACLs and quotas: {}\nuse --no-users to omit them", saved.error().message())));
  }
  WEIR_CO_TRY(ReadAccess local, co_await read_access(&context_, false));
  WEIR_CO_TRY(const std::vector<client::TopicPtr> topics, co_await context_.cluster.all_topics(context_.patience()));
  const bool has_authorizer = local.access.has_authorizer;
  const bool is_owner = !context_.state_dir.empty();
  plan_ = plan_access(
      *saved, {.access = std::move(local.access),
               .is_in_use = is_cluster_in_use(topics, manifest_, false) || context_.cluster.cluster_id() == manifest_.cluster,
               .may_lock_out = local.may_allow_without_acl && !is_owner,
               .resumes = args_.resume});
  if (!has_authorizer && !plan_.added.acls.empty()) obstacle_ = "the cluster has no authorizer (authorizer.class.name)";
  if (!local.denied.empty()) obstacle_ = fmt::format("the user may not read the cluster's {}", fmt::join(local.denied, ", "));
  co_return Result<void>();
}

Result<void> AccessRestore::check() const {
  if (!obstacle_.empty()) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("cannot restore users, ACLs and quotas: {}\nuse --no-users to omit them", obstacle_));
  }
  if (plan_.risks.empty() || args_.merge_users) return {};
  return fail(
      ErrorCode::kPolicyViolation,
      fmt::format("the restore would add{} to the cluster\n{}\n"
                  "use --no-users to leave users, ACLs and quotas as they are, or --merge-users to add those of the backup",
                  plan_.added.summary().substr(1), fmt::join(plan_.risks, "\n")));
}

Task<Result<void>> AccessRestore::restore_permissions() {
  WEIR_CO_CHECK(co_await mark_removed_users());
  WEIR_CO_CHECK(co_await create_acls(client::kDenyAcl));
  WEIR_CO_CHECK(co_await create_acls(client::kAllowAcl));
  for (const client::User& user : plan_.added.directory.users)
    WEIR_CO_CHECK(co_await client::restore_user(context_.cluster, user, context_.patience()));
  co_return Result<void>();
}

Task<Result<void>> AccessRestore::mark_removed_users() {
  std::vector<client::ConfigChange> marks;
  for (const std::string& name : plan_.added.directory.removed) {
    client::ConfigChange& mark = marks.emplace_back();
    mark.name = std::string(kRemovedUserPrefix) + name;
    mark.value = "";
  }
  if (marks.empty()) co_return Result<void>();
  const client::Resource cluster{client::ResourceType::kBroker, ""};
  co_return co_await context_.admin.alter_configs(cluster, std::move(marks), context_.patience());
}

Task<Result<void>> AccessRestore::create_acls(int8_t permission) {
  constexpr size_t kAclsPerRequestMax = 1'000;
  for (auto next = plan_.added.acls.begin(); next != plan_.added.acls.end();) {
    std::vector<client::AclBinding> some;
    for (; next != plan_.added.acls.end() && some.size() < kAclsPerRequestMax; ++next) {
      if (next->permission == permission) some.push_back(*next);
    }
    if (some.empty()) break;
    const Result<void> created = co_await client::create_acls(context_.cluster, std::move(some), context_.patience());
    if (!created) co_return fail(created.error().within("cannot restore the ACLs"));
  }
  co_return Result<void>();
}

Task<Result<void>> AccessRestore::restore_quotas() {
  for (const client::QuotaEntry& quota : plan_.added.quotas) {
    std::vector<std::pair<std::string, std::optional<double>>> values(quota.quotas.begin(), quota.quotas.end());
    const Result<void> stored =
        co_await client::alter_quotas(context_.cluster, quota.entity, std::move(values), context_.patience());
    if (!stored) co_return fail(stored.error().within("cannot restore the quotas"));
  }
  co_return Result<void>();
}

}  // namespace weir::backup
