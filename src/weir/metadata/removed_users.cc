#include "weir/metadata/removed_users.h"

#include <optional>
#include <utility>

#include "weir/auth/principal.h"
#include "weir/metadata/acl_filter.h"
#include "weir/protocol/weir/removed_users.h"

namespace weir::metadata {
namespace {

const ConfigMap& removal_marks(const MetadataImage& image) { return image.config({ConfigResourceType::kBroker, ""}); }

std::string removal_key(const std::string& user) { return std::string(kRemovedUserPrefix) + user; }

MetadataRecord removal_mark_record(const std::string& user, std::optional<std::string> value) {
  return MetadataRecord(
      protocol::ConfigRecord{static_cast<int8_t>(ConfigResourceType::kBroker), "", removal_key(user), std::move(value)});
}

std::set<std::string> users_with_permissions(const MetadataImage& image, const std::set<Uuid>& ignored_acls) {
  std::set<std::string> users;
  for (const auto& [id, acl] : image.acls) {
    if (acl.permission_type != kAclAllow || ignored_acls.contains(id)) continue;
    auth::Principal principal = auth::Principal::parse(acl.principal);
    if (principal.type == auth::kUser) users.insert(std::move(principal.name));
  }
  return users;
}

}  // namespace

std::vector<std::string> removed_users(const MetadataImage& image) {
  std::vector<std::string> users;
  for (const auto& [key, value] : removal_marks(image)) {
    if (key.starts_with(kRemovedUserPrefix)) users.push_back(key.substr(kRemovedUserPrefix.size()));
  }
  return users;
}

void note_user_removed(const MetadataImage& image, const std::string& user, std::vector<MetadataRecord>& records) {
  const std::string principal = auth::Principal{.name = user}.text();
  bool has_permission = false;
  for (const auto& [id, acl] : image.acls) has_permission |= acl.permission_type == kAclAllow && acl.principal == principal;
  if (has_permission && user.size() <= kRemovedUserBytesMax) records.push_back(removal_mark_record(user, ""));
}

void note_user_added(const MetadataImage& image, const std::string& user, std::vector<MetadataRecord>& records) {
  if (removal_marks(image).contains(removal_key(user))) records.push_back(removal_mark_record(user, std::nullopt));
}

void note_acls_removed(const MetadataImage& image, const std::set<Uuid>& acls, std::vector<MetadataRecord>& records) {
  const std::vector<std::string> marked = removed_users(image);
  if (marked.empty() || acls.empty()) return;
  const std::set<std::string> remaining = users_with_permissions(image, acls);
  for (const std::string& user : marked) {
    if (!remaining.contains(user)) records.push_back(removal_mark_record(user, std::nullopt));
  }
}

}  // namespace weir::metadata
