#include "weir/engine/catalog/object_identity.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "weir/auth/object_privileges.h"
#include "weir/engine/catalog/default_topics.h"
#include "weir/sql/function_name.h"

namespace weir::engine {
namespace {

// A generated topic is the one to which a statement is about to move the table.
bool is_of_object(const std::string& name, const sql::Object& object) {
  return name == object.name || name == object.topic || generated_topic_prefix(name) == object.name + '-';
}

}  // namespace

std::string resource_of(const ObjectEntry& entry) { return std::string(auth::kObjectResourcePrefix) + entry.identity_or_name(); }

std::string resource_of(const ObjectEntry& entry, sql::Privilege change) {
  WEIR_ASSERT(std::ranges::contains(sql::kRowPrivileges, change));
  return fmt::format("{}/{}", resource_of(entry), name_of(change));
}

std::string prefix_resource_of(const std::string& prefix, const ObjectEntry* schema) {
  return schema != nullptr ? resource_of(*schema) + "/prefix" : fmt::format("{}{}/dropped", auth::kObjectResourcePrefix, prefix);
}

AclCheck acl_check_of(const RequiredPrivilege& required, const Objects& objects) {
  AclCheck check{required.permission, std::string(sql::without_parameter_types(required.name)), required.is_on_cluster};
  if (required.object.empty()) return check;
  const auto add = [&](const ObjectEntry& holder) {
    check.privileges.push_back(resource_of(holder));
    if (required.permission == auth::Permission::kWrite) check.privileges.push_back(resource_of(holder, required.change));
  };
  const ObjectEntry* const entry = objects.entry(required.object);
  if (entry != nullptr && is_of_object(required.name, *objects.catalog.find(entry->name))) add(*entry);
  const std::string_view schema = objects.catalog.schema_of(required.object);
  const bool is_alert = entry != nullptr && entry->kind == sql::ObjectKind::kAlert;  // it is no table
  if (!schema.empty() && !is_alert && objects.catalog.schema_of(required.name) == schema)
    add(*objects.entry(sql::schema_prefix(schema)));
  return check;
}

void assign_identities(const Objects& before, const Names& defined, const EditRequest& edit, uint64_t random, ObjectsFile& file) {
  constexpr int kRandomBits = 48;
  for (ObjectEntry& entry : file.objects) {
    if (!defined.contains(entry.name)) continue;
    const ObjectEntry* old = edit.dropped.contains(entry.name) ? nullptr : before.entry(entry.name);
    if (const auto restored = edit.reverted.find(entry.name); old == nullptr && restored != edit.reverted.end())
      old = before.saved_version(entry.name, restored->second);
    const bool is_same = old != nullptr && old->kind == entry.kind;
    entry.identity = is_same ? old->identity : fmt::format("{}#{:012x}", entry.name, random >> (64 - kRandomBits));
  }
}

bool serves_replaced_rows(const Objects& objects, const std::string& view) {
  bool found = false;
  visit_upstream_objects(objects.catalog, view, [&](const sql::Object& object) {
    const ObjectEntry* const entry = objects.entry(object.name);
    found = found || (entry != nullptr && entry->previous);
  });
  return found;
}

bool may_read_served_rows(const ObjectEntry& view, const auth::Principal& principal) {
  return !view.earlier_readers || std::ranges::any_of(*view.earlier_readers, [&](const std::string& reader) {
    const auth::Principal earlier = auth::Principal::parse(reader);
    if (earlier.type == auth::kGroup) return std::ranges::contains(principal.groups, earlier.name);
    return reader == "User:*" || reader == principal.text();
  });
}

bool has_other_earlier_readers(const ObjectEntry& view, const std::string& principal) {
  return view.earlier_readers &&
         std::ranges::any_of(*view.earlier_readers, [&](const std::string& reader) { return reader != principal; });
}

void close_previous_definition(Objects& objects, const std::string& view) {
  const std::string owner = objects.entry(view)->owner;
  std::vector<std::string> names = objects.catalog.dependents(view);
  names.push_back(view);
  for (const std::string& name : names) {
    ObjectEntry* const entry = objects.entry(name);
    if (entry != nullptr && entry->earlier_readers)
      std::erase_if(*entry->earlier_readers, [&](const std::string& reader) { return reader != owner; });
  }
}

}  // namespace weir::engine
