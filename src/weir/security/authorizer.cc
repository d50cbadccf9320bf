#include "weir/security/authorizer.h"

#include "weir/base/ip_address.h"
#include "weir/base/split.h"
#include "weir/base/text.h"
#include "weir/base/weir_topics.h"

namespace weir::security {
namespace {

using Acls = PersistentMap<Uuid, metadata::Acl>;

// Normalizes the host to the form that sockets report. Java writes ::1 as 0:0:0:0:0:0:0:1.
metadata::Acl with_plain_host(metadata::Acl acl) {
  if (const auto plain = normalize_address(acl.host)) acl.host = *plain;
  return acl;
}

}  // namespace

AuthorizerOptions authorizer_options_of(const metadata::StaticConfig& config) {
  const auto value = [&](std::string_view name) {
    const auto found = config.find(name);
    return found == config.end() ? std::string_view() : std::string_view(found->second);
  };
  AuthorizerOptions options;
  options.is_enabled = !value("authorizer.class.name").empty();
  options.allows_without_acl = value("allow.everyone.if.no.acl.found") == "true";
  for (std::string_view rest = value("super.users"); !rest.empty();) {
    const std::string_view one = trim(take_part(rest, ';'), " ");
    if (!one.empty()) options.super_users.emplace(one);
  }
  return options;
}

bool Authorizer::may(std::string_view principal, std::string_view host, Operation operation, const Resource& resource,
                     Groups groups, Aliases aliases) const {
  if (!options_.is_enabled || options_.super_users.contains(principal)) return true;
  const bool is_sql_group = resource.type == ResourceType::kGroup && resource.name == kSqlGroup;
  if (is_sql_group || (resource.type == ResourceType::kTopic && is_sql_state_topic(resource.name))) {
    if (may(principal, host, Operation::kClusterAction, kCluster, groups)) return true;
    if (operation != Operation::kDescribe && operation != Operation::kDescribeConfigs) return false;
    if (is_sql_group) return may(principal, host, operation, kCluster, groups);  // its assignment names all SQL objects
  }
  const Permissions permissions = index_.permissions(principal, host, resource, groups, aliases);
  if (permissions.may(operation)) return true;
  return allows_without_acl() && !index_.has_acl_for(resource, aliases);
}

bool Authorizer::may_on_any(std::string_view principal, std::string_view host, Operation operation, ResourceType type,
                            Groups groups) const {
  if (!options_.is_enabled || allows_without_acl() || options_.super_users.contains(principal)) return true;
  return index_.may_on_any(principal, host, operation, type, groups);
}

int32_t Authorizer::operations(std::string_view principal, std::string_view host, const Resource& resource, Groups groups) const {
  uint32_t allowed = 0;
  for (int8_t number = kOperationMin; number <= kOperationMax; ++number) {
    const uint32_t bit = 1U << static_cast<unsigned>(number);
    if ((operations_of(resource.type) & bit) == 0) continue;
    if (may(principal, host, static_cast<Operation>(number), resource, groups)) allowed |= bit;
  }
  return static_cast<int32_t>(allowed);
}

// Both maps are sorted by ID, so one merge pass finds the added and removed ACLs.
runtime::Task<void> Authorizer::on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) {
  if (!options_.is_enabled || (image_ != nullptr && !delta.acls_changed())) co_return;
  static const Acls kNone;
  const Acls& before = image_ == nullptr ? kNone : image_->acls;
  auto old = before.begin();
  auto fresh = image->acls.begin();
  while (old != before.end() || fresh != image->acls.end()) {
    const bool is_gone = fresh == image->acls.end() || (old != before.end() && (*old).key < (*fresh).key);
    const bool is_new = !is_gone && (old == before.end() || (*fresh).key < (*old).key);
    if (is_gone) {
      index_.remove(with_plain_host((*old).value));
      ++old;
    } else if (is_new) {
      index_.add(with_plain_host((*fresh).value));
      ++fresh;
    } else {
      ++old;
      ++fresh;
    }
  }
  image_ = std::move(image);
}

}  // namespace weir::security
