#include "weir/metadata/removed_users.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "weir/auth/principal.h"
#include "weir/metadata/acl_filter.h"
#include "weir/metadata/mirrors.h"
#include "weir/protocol/weir/removed_users.h"

namespace weir::metadata {
namespace {

// The records must fit one batch. With more removed users than this, the marks stay incomplete.
constexpr size_t kMarksPerChangeMax = 1'000;

const ConfigMap& removal_marks(const MetadataImage& image) { return image.config({ConfigResourceType::kBroker, ""}); }

std::string removal_key(const std::string& user) { return std::string(kRemovedUserPrefix) + user; }

MetadataRecord removal_mark_record(const std::string& user, std::optional<std::string> value) {
  return MetadataRecord(
      protocol::ConfigRecord{static_cast<int8_t>(ConfigResourceType::kBroker), "", removal_key(user), std::move(value)});
}

bool has_complete_marks(const MetadataImage& image) { return removal_marks(image).contains(removal_key("")); }

bool has_credential(const MetadataImage& image, const std::string& user) {
  return image.scram.contains(ScramKey{1, user}) || image.scram.contains(ScramKey{2, user});
}

// The user to whom an ACL gives a permission; empty if it denies, or is for a role or for everyone.
std::string permitted_user(const Acl& acl) {
  auth::Principal principal = auth::Principal::parse(acl.principal);
  const bool permits_user = acl.permission_type == kAclAllow && principal.type == auth::kUser && principal.name != "*";
  return permits_user ? std::move(principal.name) : "";
}

std::vector<std::string> marked_users(const MetadataImage& image) {
  std::vector<std::string> users;
  for (const auto& [key, value] : removal_marks(image)) {
    if (key.starts_with(kRemovedUserPrefix) && key != kRemovedUserPrefix) users.push_back(key.substr(kRemovedUserPrefix.size()));
  }
  return users;
}

std::set<std::string> users_with_permissions(const MetadataImage& image, const std::set<Uuid>& ignored_acls) {
  std::set<std::string> users;
  for (const auto& [id, acl] : image.acls) {
    if (!ignored_acls.contains(id)) users.insert(permitted_user(acl));
  }
  users.erase("");
  return users;
}

}  // namespace

std::vector<std::string> removed_users(const MetadataImage& image) {
  if (has_complete_marks(image)) return marked_users(image);
  std::set<Uuid> copied;  // a mirror marks the removed users of its source
  for (const MirrorDefinition& mirror : all_mirrors(image))
    copied.insert_range(acls_of_mirror(image, mirror.id) | std::views::keys);
  std::set<std::string> users = users_with_permissions(image, copied);
  std::erase_if(users, [&](const std::string& user) { return has_credential(image, user); });
  users.insert_range(marked_users(image));
  return {users.begin(), users.end()};
}

std::optional<MetadataRecord> removal_mark(const MetadataImage& image, const std::string& user) {
  if (user.empty() || user.size() > kRemovedUserBytesMax || has_credential(image, user)) return std::nullopt;
  if (removal_marks(image).contains(removal_key(user))) return std::nullopt;
  return removal_mark_record(user, "");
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

void note_acls_added(const MetadataImage& image, const std::vector<Acl>& acls, std::vector<MetadataRecord>& records) {
  const auto is_in_advance = [&](const Acl& acl) {
    const std::string user = permitted_user(acl);
    return !user.empty() && !has_credential(image, user);
  };
  if (has_complete_marks(image) || std::ranges::none_of(acls, is_in_advance)) return;
  const std::vector<std::string> removed = removed_users(image);
  if (removed.size() > kMarksPerChangeMax) return;
  for (const std::string& user : removed) {
    if (std::optional<MetadataRecord> mark = removal_mark(image, user)) records.push_back(std::move(*mark));
  }
  records.push_back(removal_mark_record("", ""));
}

void note_acls_removed(const MetadataImage& image, const std::set<Uuid>& acls, std::vector<MetadataRecord>& records) {
  const std::vector<std::string> marked = marked_users(image);
  if (marked.empty() || acls.empty()) return;
  const std::set<std::string> remaining = users_with_permissions(image, acls);
  for (const std::string& user : marked) {
    if (!remaining.contains(user)) records.push_back(removal_mark_record(user, std::nullopt));
  }
}

}  // namespace weir::metadata
