#include "weir/engine/access/acl_effects.h"

#include <algorithm>
#include <map>
#include <ranges>

#include "weir/engine/catalog/default_topics.h"
#include "weir/engine/catalog/object_identity.h"
#include "weir/engine/catalog/owners.h"
#include "weir/sql/function_name.h"

namespace weir::engine {
namespace {

using client::AclBinding;

auto acls_on_name(const Acls& acls, const std::string& name) {
  return std::ranges::subrange(acls.lower_bound({kAclTopic, name, kAclLiteral, "", "", 0, 0}),
                               acls.lower_bound({kAclTopic, name, kAclPrefixed, "", "", 0, 0}));
}

bool allows_reading(const AclBinding& acl) {
  return acl.resource_type == kAclTopic && acl.permission == kAclAllow && (acl.operation == kAclRead || acl.operation == kAclAll);
}

std::string name_in_acls(const ObjectEntry& entry) { return std::string(sql::without_parameter_types(entry.name)); }

Names all_resources(const ObjectsFile& file) {
  Names resources;
  for (const auto* const entries : {&file.objects, &file.saved}) {
    for (const ObjectEntry& entry : *entries) {
      resources.insert(resource_of(entry));
      for (const sql::Privilege change : sql::kRowPrivileges) resources.insert(resource_of(entry, change));
    }
  }
  return resources;
}

// The users, groups and roles that an ACL allows to read the view. Denials apply in any case.
std::vector<std::string> readers_of(const Acls& acls, const Objects& objects, const std::string& view) {
  const AclCheck check = acl_check_of(on_object(auth::Permission::kRead, view), objects);
  const auto matches = [&](const AclBinding& acl) {
    if (acl.pattern_type == kAclPrefixed) return view.starts_with(acl.resource);
    return acl.resource == view || acl.resource == "*" || std::ranges::contains(check.privileges, acl.resource);
  };
  Names readers;
  for (const AclBinding& acl : acls) {
    if (allows_reading(acl) && matches(acl)) readers.insert(acl.principal);
  }
  for (const AclBinding& acl : acls) {
    const std::string role = role_of_acl(acl);
    if (!role.empty() && readers.contains(role_principal(role).text())) readers.insert(acl.principal);
  }
  return {std::from_range, readers};
}

}  // namespace

Acls copied_denials(const Acls& acls, const Names& from, const std::string& to) {
  Acls copies;
  for (const std::string& name : from) {
    for (AclBinding acl : acls_on_name(acls, name)) {
      acl.resource = to;
      if (acl.permission == kAclDeny && !acls.contains(acl)) copies.insert(std::move(acl));
    }
  }
  return copies;
}

Acls following_denials(const Acls& acls, const Objects& before, const Objects& next) {
  Acls denials;
  if (!std::ranges::contains(acls, kAclDeny, &AclBinding::permission)) return denials;
  std::map<std::string_view, const ObjectEntry*> by_identity;
  for (const ObjectEntry& entry : before.file.objects) by_identity.emplace(entry.identity_or_name(), &entry);
  for (const ObjectEntry& entry : next.file.objects) {
    const auto same = by_identity.find(entry.identity_or_name());
    const ObjectEntry& old = same == by_identity.end() ? entry : *same->second;
    const std::string old_topic = same == by_identity.end() ? "" : before.catalog.find(old.name)->topic;
    const std::string& topic = next.catalog.find(entry.name)->topic;
    if (old.name != entry.name) denials.merge(copied_denials(acls, {name_in_acls(old)}, name_in_acls(entry)));
    const bool is_generated = entry.kind == sql::ObjectKind::kTable && !generated_topic_prefix(topic).empty();
    if (is_generated && (old.name != entry.name || old_topic != topic))
      denials.merge(copied_denials(acls, {old.name, entry.name, old_topic}, topic));
  }
  return denials;
}

Acls ended_privileges(const Acls& acls, const Objects& before, const Objects& next) {
  const Names remaining = all_resources(next.file);
  Acls ended;
  for (const std::string& resource : all_resources(before.file)) {
    if (!remaining.contains(resource)) ended.insert_range(acls_on_name(acls, resource));
  }
  return ended;
}

AclChanges schema_privilege_changes(const Acls& acls, const Objects& before, const Objects& next, const Names& kept) {
  Names prefixes;
  for (const Objects* const objects : {&before, &next}) {
    for (const ObjectEntry& entry : objects->file.objects) {
      if (entry.kind == sql::ObjectKind::kSchema) prefixes.insert(entry.name);
    }
  }
  AclChanges changes;
  for (const std::string& prefix : prefixes) {
    const std::string from = prefix_resource_of(prefix, before.entry(prefix));
    const std::string to = prefix_resource_of(prefix, next.entry(prefix));
    if (from == to) continue;
    for (const AclBinding& mark : acls_on_name(acls, from)) {
      changes.removed.insert(mark);
      const auto is_granted = [&](const AclBinding& acl) { return is_on_prefix(acl, prefix, mark.principal); };
      if (kept.contains(mark.principal))
        changes.added.insert(allowing(mark.principal, kAclDescribe, to));
      else
        changes.revoked.insert_range(acls | std::views::filter(is_granted));
    }
  }
  return changes;
}

std::vector<Namesake> readable_namesakes(const Acls& acls, const Objects& before, const Objects& next,
                                         const std::string& author) {
  std::vector<Namesake> found;
  for (const ObjectEntry& entry : next.file.objects) {
    const ObjectEntry* const old = before.entry(entry.name);
    if (!is_opened_by_name(entry.kind) || (old != nullptr && is_opened_by_name(old->kind))) continue;
    const std::string name = name_in_acls(entry);
    const auto is_of_reader = [&](const AclBinding& acl) { return allows_reading(acl) && acl.principal != author; };
    if (std::ranges::any_of(acls_on_name(acls, name), is_of_reader)) found.push_back({entry.name, name});
  }
  return found;
}

std::vector<Namesake> topics_left_open(const Acls& acls, const Objects& before, const Objects& next, const std::string& author) {
  std::vector<Namesake> found;
  for (const ObjectEntry& entry : next.file.objects) {
    if (before.entry(entry.name) != nullptr) continue;
    const auto old = std::ranges::find(before.file.objects, entry.identity_or_name(), &ObjectEntry::identity_or_name);
    const std::string& topic = next.catalog.find(entry.name)->topic;
    if (old == before.file.objects.end() || topic.empty()) continue;
    const auto stays = [&](const AclBinding& acl) {
      const bool is_use =
          allows_reading(acl) || (acl.resource_type == kAclTopic && acl.permission == kAclAllow && acl.operation == kAclWrite);
      return is_use && acl.pattern_type == kAclPrefixed && acl.principal != author && topic.starts_with(acl.resource) &&
             old->name.starts_with(acl.resource) && !entry.name.starts_with(acl.resource);
    };
    if (before.catalog.schema_of(old->name) != next.catalog.schema_of(entry.name) && std::ranges::any_of(acls, stays))
      found.push_back({entry.name, topic});
  }
  return found;
}

void record_earlier_readers(const Acls& acls, bool is_open, const Objects& before, Objects& next) {
  if (std::ranges::none_of(next.file.objects, [](const ObjectEntry& entry) { return entry.previous.has_value(); })) return;
  for (ObjectEntry& entry : next.file.objects) {
    const ObjectEntry* const old = before.entry(entry.name);
    if (!entry.is_view() || old == nullptr || !serves_replaced_rows(next, entry.name)) continue;
    entry.earlier_readers = old->earlier_readers;
    if (entry.earlier_readers) continue;
    entry.earlier_readers = readers_of(acls, before, entry.name);
    if (is_open && entry.earlier_readers->empty()) entry.earlier_readers->emplace_back("User:*");
  }
  for (const ObjectEntry& entry : next.file.objects) {
    if (entry.previous && entry.pause) close_previous_definition(next, entry.name);
  }
}

}  // namespace weir::engine
