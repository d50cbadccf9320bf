// Compares the source's ACLs with the local ones.
#include <algorithm>
#include <iterator>
#include <ranges>
#include <tuple>

#include <fmt/core.h>

#include "weir/auth/object_privileges.h"
#include "weir/auth/principal.h"
#include "weir/auth/roles.h"
#include "weir/metadata/acl_filter.h"
#include "weir/metadata/acl_host.h"
#include "weir/metadata/metadata_version.h"
#include "weir/metadata/mirrors.h"
#include "weir/metadata/removed_users.h"
#include "weir/mirror/sync/plan.h"
#include "weir/mirror/sync/user_plan.h"

namespace weir::mirror {
namespace {

constexpr int8_t kTopicAcl = 2;
constexpr int8_t kGroupAcl = 3;
constexpr int8_t kDescribeAcl = 8;
constexpr int8_t kClusterActionAcl = 9;

client::AclBinding binding_of(const metadata::Acl& acl) {
  return {acl.resource_type, acl.resource_name, acl.pattern_type, acl.principal, acl.host, acl.operation, acl.permission_type};
}

bool is_supported_acl(const client::AclBinding& acl, bool has_ranges) {
  return acl.resource_type > metadata::kAclAny && acl.resource_type <= metadata::kAclTypeMax &&
         acl.operation > metadata::kAclAny && acl.operation <= metadata::kAclOperationMax && acl.principal.contains(':') &&
         !acl.host.empty() && (!acl.host.contains('/') || (has_ranges && metadata::is_portable_acl_range(acl.host)));
}

bool has_principal_type(const client::AclBinding& acl, std::string_view type) {
  return auth::Principal::parse(acl.principal).type == type;
}

// Such an ACL is always copied, because the role may have denials.
bool is_about_role_membership(const client::AclBinding& acl) {
  return acl.resource_type == kGroupAcl && acl.pattern_type == metadata::kPatternLiteral && acl.operation == kDescribeAcl &&
         acl.resource.starts_with(auth::kRoleGroupPrefix);
}

// Why an ACL cannot be copied; empty if it can.
std::string_view acl_problem(const client::AclBinding& acl, const std::vector<client::AclBinding>& unsupported_denials,
                             bool has_ranges) {
  if (!is_supported_acl(acl, true)) return "Weir does not support this kind of ACL";
  if (!is_supported_acl(acl, has_ranges)) return "its host is a CIDR range; run weir cluster upgrade --release-version 4.4";
  if (is_about_role_membership(acl)) return "";
  const bool may_be_restricted = std::ranges::any_of(unsupported_denials, [&](const client::AclBinding& denial) {
    return acl.permission == metadata::kAclAllow && denial.resource_type == acl.resource_type &&
           (denial.principal == acl.principal || denial.principal == "User:*" || acl.principal == "User:*" ||
            has_principal_type(denial, auth::kRole) || has_principal_type(acl, auth::kRole));
  });
  return may_be_restricted ? "a denial that cannot be copied may restrict it" : "";
}

// A denial is never excluded, because it may restrict a pattern that is copied.
std::string_view acl_exclusion(const client::AclBinding& acl, const NameFilter& topics, const NameFilter& groups) {
  if (acl.permission == metadata::kAclDeny || is_about_role_membership(acl)) return {};
  if (acl.operation == kClusterActionAcl) return "ClusterAction is for the nodes of the source";
  if (acl.pattern_type != metadata::kPatternLiteral || acl.resource == "*") return {};
  if (acl.resource.starts_with(auth::kObjectResourcePrefix)) return {};
  if (acl.resource_type == kTopicAcl && !topics.matches(acl.resource)) return "the topic does not match --topics";
  if (acl.resource_type == kGroupAcl && !groups.matches(acl.resource)) return "the group does not match --groups";
  return {};
}

// Those of `absent`, the principals without a local user, whose permissions must not pass to a new user.
std::vector<std::string> unmarked_removed_users(const metadata::MetadataImage& image, const std::set<client::AclBinding>& acls,
                                                std::set<std::string> absent, const client::UserDirectory& source_users,
                                                const UserPlan& users) {
  std::vector<std::string> names;
  for (const client::AclBinding& acl : acls) {
    if (acl.permission != metadata::kAclAllow || !has_principal_type(acl, auth::kUser) || absent.erase(acl.principal) == 0)
      continue;
    std::string name = auth::Principal::parse(acl.principal).name;
    const bool is_removed = users.removed.contains(name) || source_users.may_have_removed(name);
    if (is_removed && metadata::removal_mark(image, name)) names.push_back(std::move(name));
  }
  return names;
}

void add_user_changes(const MirrorDefinition& mirror, const UserPlan& users, SyncPlan& plan) {
  for (const auto& some : users.changed | std::views::chunk(kAclsPerChangeMax))
    plan.changes.emplace_back(change_of(mirror, metadata::MirrorChange::Kind::kSyncAcls)).users.assign_range(some);
  for (const std::string& name : users.stale | std::views::keys) {
    plan.findings.skipped.push_back(
        {"user", auth::Principal{.name = name}.text(),
         "the local user may not be the source's, because the name has had another user on only one cluster, so "
         "its permissions are not copied; run weir user remove here, and weir user add for the source's user",
         true});
  }
}

// Tells from the mirror that the source had of this cluster which local ACLs the source has received.
class FormerMirror {
 public:
  FormerMirror(const metadata::MetadataImage& image, const MirrorDefinition& former)
      : topics_(former.topics), groups_(former.groups) {
    for (const auto& [id, acl] : image.acls) {
      if (acl.permission_type == metadata::kAclDeny && acl.host.contains('/')) range_denials_.push_back(binding_of(acl));
    }
  }

  bool has_excluded(const client::AclBinding& acl) const { return !acl_exclusion(acl, topics_, groups_).empty(); }
  // It is unknown whether the source supported ranges.
  bool may_have_withheld(const client::AclBinding& acl) const { return !acl_problem(acl, range_denials_, false).empty(); }

 private:
  const NameFilter topics_;
  const NameFilter groups_;
  std::vector<client::AclBinding> range_denials_;
};

}  // namespace

FailbackAcls plan_failback_acls(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                                const std::vector<client::AclBinding>& source,
                                const std::vector<admin::MirrorStatus>& source_mirrors,
                                const client::UserDirectory& source_users) {
  const MirrorDefinition* latest = nullptr;
  for (const admin::MirrorStatus& one : source_mirrors) {
    if (one.definition.source_cluster_id != image.cluster_id) continue;
    if (latest == nullptr || one.definition.created_at > latest->created_at) latest = &one.definition;
  }
  std::optional<FormerMirror> former;
  if (latest != nullptr && latest->copies_acls && latest->is_promoted) former.emplace(image, *latest);
  const NameFilter topics(mirror.topics);
  const NameFilter groups(mirror.groups);
  const std::set<client::AclBinding> present(source.begin(), source.end());
  std::set<std::string> newer;  // the principals whose users the source has never had, so it cannot have revoked anything
  for (const auto& [name, side] : plan_users(image, mirror, source_users).stale) {
    if (side == ReplacedOn::kLocal) newer.insert(auth::Principal{.name = name}.text());
  }
  FailbackAcls plan;
  std::vector<Uuid> common;
  std::set<std::string> doubtful;
  for (const auto& [id, acl] : image.acls) {
    const client::AclBinding local = binding_of(acl);
    if (acl.permission_type != metadata::kAclAllow || !acl_exclusion(local, topics, groups).empty()) continue;
    if (newer.contains(local.principal)) continue;
    if (present.contains(local)) {
      common.push_back(id);
    } else if (former && former->has_excluded(local)) {
      continue;
    } else if (former && !former->may_have_withheld(local)) {
      plan.adopted.push_back(id);
    } else {
      doubtful.insert(fmt::format("{} on {}", local.principal, local.resource));
    }
  }
  std::ranges::copy(common, std::back_inserter(plan.adopted));
  plan.doubtful.assign(doubtful.begin(), doubtful.end());
  return plan;
}

SyncPlan plan_acls(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                   const std::vector<client::AclBinding>& source, const client::UserDirectory& source_users) {
  const NameFilter topics(mirror.topics);
  const NameFilter groups(mirror.groups);
  SyncPlan plan;
  const UserPlan pairs = plan_users(image, mirror, source_users);
  std::set<client::AclBinding> wanted;
  std::set<std::string> users;
  std::set<std::tuple<std::string, std::string_view, bool>> excluded;
  std::vector<client::AclBinding> unsupported_denials;
  const bool has_ranges = image.feature_level("metadata.version") >= metadata::kLevelAclRanges;
  for (const client::AclBinding& acl : source) {
    if (acl.permission == metadata::kAclDeny && !is_supported_acl(acl, has_ranges)) unsupported_denials.push_back(acl);
  }
  for (const client::AclBinding& acl : source) {
    const std::string_view exclusion = acl_exclusion(acl, topics, groups);
    if (const std::string_view reason = exclusion.empty() ? acl_problem(acl, unsupported_denials, has_ranges) : exclusion;
        !reason.empty()) {
      excluded.emplace(fmt::format("{} on {}", acl.principal, acl.resource), reason, exclusion.empty());
      continue;
    }
    const bool is_stale =
        has_principal_type(acl, auth::kUser) && pairs.stale.contains(auth::Principal::parse(acl.principal).name);
    if (is_stale && acl.permission == metadata::kAclAllow) continue;
    wanted.insert(acl);
    if (has_principal_type(acl, auth::kRole) || has_principal_type(acl, auth::kGroup)) continue;
    if (acl.principal != "User:*" && acl.principal != "User:ANONYMOUS") users.insert(acl.principal);
  }
  for (const auto& [name, reason, is_unexpected] : excluded)
    plan.findings.skipped.push_back({"acl", name, std::string(reason), is_unexpected});
  for (const auto& [key, credential] : image.scram) users.erase("User:" + key.user);
  for (const std::string& user : users)
    plan.findings.skipped.push_back({"user", user, "it has ACLs but no local user, and passwords cannot be copied", true});

  const std::map<Uuid, metadata::Acl> own = metadata::acls_of_mirror(image, mirror.id);
  const bool only_restricts = mirror.is_failback && !mirror.copies_acls;
  std::set<client::AclBinding> missing = wanted;
  for (const auto& [id, acl] : image.acls) {
    const client::AclBinding local = binding_of(acl);
    // A standby with SQL changes places with its source, so an equal ACL must follow the source from now on.
    if (!mirror.copies_sql || only_restricts || own.contains(id)) {
      missing.erase(local);
    } else if (!wanted.contains(local) && acl_exclusion(local, topics, groups).empty()) {
      plan.findings.warnings.push_back(
          fmt::format("an ACL of {} on {} exists only on this cluster, and is kept", local.principal, local.resource));
    }
  }
  if (plan.findings.warnings.size() > 1) {
    const size_t others = plan.findings.warnings.size() - 1;
    plan.findings.warnings = {fmt::format("{}; so are {} more", plan.findings.warnings.front(), others)};
  }
  if (only_restricts) {
    std::erase_if(missing, [](const client::AclBinding& acl) { return acl.permission == metadata::kAclAllow; });
    plan.findings = {};
  }
  size_t count = 0;
  const auto next = [&]() -> metadata::MirrorChange& {
    if (count++ % kAclsPerChangeMax == 0) plan.changes.push_back(change_of(mirror, metadata::MirrorChange::Kind::kSyncAcls));
    return plan.changes.back();
  };
  // Restrictions come first, in case several changes are needed.
  if (!only_restricts) {
    for (std::string& user : unmarked_removed_users(image, wanted, users, source_users, pairs))
      next().removed_users.push_back(std::move(user));
  }
  for (const int8_t added : {metadata::kAclDeny, metadata::kAclAllow}) {
    for (const client::AclBinding& acl : missing) {
      if (acl.permission != added) continue;
      next().added_acls.push_back(
          {acl.resource_type, acl.resource, acl.pattern_type, acl.principal, acl.host, acl.operation, added});
    }
    for (const auto& [id, acl] : own) {
      if (acl.permission_type != added && !wanted.contains(binding_of(acl))) next().removed_acls.push_back(id);
    }
  }
  add_user_changes(mirror, pairs, plan);
  return plan;
}

SyncPlan plan_user_entries(const metadata::MetadataImage& image, const MirrorDefinition& mirror,
                           const client::UserDirectory& source_users) {
  SyncPlan plan;
  add_user_changes(mirror, plan_users(image, mirror, source_users), plan);
  return plan;
}

}  // namespace weir::mirror
