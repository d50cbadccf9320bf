#include "weir/backup/access_plan.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/auth/access_control.h"
#include "weir/base/amounts.h"

namespace weir::backup {
namespace {

std::string some_users(const std::vector<std::string>& names) {
  constexpr size_t kNamedUsersMax = 10;
  const size_t named = std::min(names.size(), kNamedUsersMax);
  const std::string text = fmt::format("{}", fmt::join(names.begin(), names.begin() + static_cast<ptrdiff_t>(named), ", "));
  return named == names.size() ? text : fmt::format("{} and {} more", text, names.size() - named);
}

std::string principal_of(const client::User& user) { return auth::Principal{.name = user.name}.text(); }

bool is_of_role(const client::AclBinding& acl) { return auth::Principal::parse(acl.principal).type == auth::kRole; }

class AccessPlanner {
 public:
  AccessPlanner(const Access& saved, const AccessTarget& target) : saved_(saved), target_(target), local_(target.access) {
    for (const client::User& user : local_.directory.users) strangers_.emplace(user.name, &user);
  }

  AccessPlan plan() && {
    plan_users();
    plan_acls();
    plan_quotas();
    const Access& added = plan_.added;
    const bool changes_access = !added.directory.users.empty() || !added.acls.empty();
    // Quotas are stored after the records, so an interrupted restore has left them out.
    if (target_.is_in_use && (changes_access || (!added.quotas.empty() && !target_.resumes)))
      plan_.risks.emplace_back("the cluster is in use or is the original, and may lack them on purpose");
    if (changes_access) find_risks();
    return std::move(plan_);
  }

 private:
  void plan_users() {
    std::vector<std::string> taken;
    std::vector<std::string> without_password;
    for (const client::User& user : saved_.directory.users) {
      const auto local = strangers_.find(user.name);
      const bool exists = local != strangers_.end();
      const bool can_store = !user.keys.empty() && local_.directory.has_details;
      if (exists && (!can_store || local->second->id != user.id)) {
        if (can_store) taken.push_back(user.name);
      } else if (!can_store) {
        without_password.push_back(user.name);
      } else {
        add_user(user, exists ? local->second->mechanisms : std::vector<std::string>());
      }
    }
    if (!taken.empty())
      plan_.warnings.push_back("users that already exist are not restored, and keep their passwords: " + some_users(taken));
    if (!without_password.empty()) {
      plan_.warnings.push_back(
          fmt::format("users are not restored, because the backup lacks their credentials or the cluster cannot import them: {}\n"
                      "create them with weir user add",
                      some_users(without_password)));
    }
  }

  void add_user(client::User user, const std::vector<std::string>& stored_mechanisms) {
    strangers_.erase(user.name);
    plan_.owners[principal_of(user)] = user.id;
    std::erase_if(user.keys,
                  [&](const auto& one) { return std::ranges::contains(stored_mechanisms, auth::scram_name(one.first)); });
    if (!user.keys.empty()) plan_.added.directory.users.push_back(std::move(user));
  }

  void plan_acls() {
    std::ranges::set_difference(saved_.acls, local_.acls, std::back_inserter(plan_.added.acls));
    // Neither a role nor the user of an identity provider has an ID of its own.
    for (const client::AclBinding& acl : saved_.acls) plan_.owners.try_emplace(acl.principal, auth::kExternalUserId);
    if (!local_.directory.has_details) return;
    std::set<std::string> removed;
    for (const client::AclBinding& acl : plan_.added.acls) {
      auth::Principal principal = auth::Principal::parse(acl.principal);
      const bool permits_user = acl.permission == client::kAllowAcl && principal.type == auth::kUser && principal.name != "*";
      if (permits_user && !strangers_.contains(principal.name) && saved_.directory.may_have_removed(principal.name))
        removed.insert(std::move(principal.name));
    }
    plan_.added.directory.removed.assign_range(removed);
  }

  void plan_quotas() {
    for (client::QuotaEntry quota : saved_.quotas) {
      const auto local = std::ranges::find(local_.quotas, quota.entity, &client::QuotaEntry::entity);
      std::erase_if(quota.quotas, [&](const auto& value) {
        return local != local_.quotas.end() &&
               std::ranges::any_of(local->quotas, [&](const auto& other) { return other.first == value.first; });
      });
      if (!quota.quotas.empty()) plan_.added.quotas.push_back(std::move(quota));
    }
  }

  void find_risks() {
    const Access& added = plan_.added;
    const auto risk = [this](std::string text) { plan_.risks.push_back(std::move(text)); };
    if (saved_.has_authorizer && !local_.has_authorizer) risk("the cluster has no authorizer, so every user has full access");
    const auto own = std::ranges::count_if(
        local_.acls, [this](const client::AclBinding& acl) { return !std::ranges::binary_search(saved_.acls, acl); });
    if (own > 0) risk(fmt::format("the cluster has {} that the backup lacks", counted(static_cast<uint64_t>(own), "ACL")));
    if (const std::vector<std::string> names = strangers_that_gain(); !names.empty())
      risk("users of the cluster that may be other users than in the backup would gain permissions: " + some_users(names));
    for (const client::User& user : added.directory.users) {
      const std::string principal = principal_of(user);
      if (saved_.has_authorizer && local_.super_users.contains(principal) && !saved_.super_users.contains(principal))
        risk(fmt::format("user \"{}\" would become a super user", user.name));
    }
    if (target_.may_lock_out && !added.acls.empty())
      risk("ACLs end the access that allow.everyone.if.no.acl.found gives, which may lock out the administrator");
    const auto is_role_denial = [](const client::AclBinding& acl) {
      return acl.permission == client::kDenyAcl && is_of_role(acl);
    };
    if (!local_.directory.has_details && std::ranges::any_of(added.acls, is_role_denial))
      risk("roles have deny ACLs, which Apache Kafka ignores");
  }

  std::vector<std::string> strangers_that_gain() const {
    std::set<std::string> allowed;
    for (const client::AclBinding& acl : plan_.added.acls) {
      if (acl.permission == client::kAllowAcl) allowed.insert(acl.principal);
    }
    std::vector<std::string> names;
    for (const auto& [name, user] : strangers_) {
      const std::string principal = principal_of(*user);
      if (!local_.super_users.contains(principal) && (allowed.contains(principal) || allowed.contains("User:*")))
        names.push_back(name);
    }
    return names;
  }

  const Access& saved_;
  const AccessTarget& target_;
  const Access& local_;
  std::map<std::string, const client::User*> strangers_;  // the cluster's users, except those with an ID of the backup
  AccessPlan plan_;
};

}  // namespace

AccessPlan plan_access(const Access& saved, const AccessTarget& target) { return AccessPlanner(saved, target).plan(); }

}  // namespace weir::backup
