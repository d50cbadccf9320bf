#include "weir/sql/catalog.h"

#include <algorithm>
#include <set>

#include "weir/sql/binder/statement/statement_parts.h"
#include "weir/sql/parser/nearest.h"
#include "weir/sql/pg_catalog/system_tables.h"
#include "weir/sql/replayed_source.h"
#include "weir/sql/schema_names.h"
#include "weir/sql/system_views.h"

namespace weir::sql {
namespace {

std::string reader_key(std::string_view read, std::string_view reader) { return (std::string(read) + '\0').append(reader); }

std::vector<ObjectPtr> readers_in(const PersistentMap<std::string, ObjectPtr>& readers, std::string_view read) {
  const std::string prefix = reader_key(read, "");
  std::vector<ObjectPtr> found;
  for (auto at = readers.lower_bound(prefix), end = readers.end(); at != end && at->key.starts_with(prefix); ++at)
    found.push_back(at->value);
  return found;
}

}  // namespace

constexpr std::string_view kObjectKindNames[] = {"source",       "table", "view",      "materialized view", "alert",  "sink",
                                                 "system table", "index", "dashboard", "function",          "schema", "endpoint"};

std::string_view name_of(ObjectKind kind) { return kObjectKindNames[static_cast<size_t>(kind)]; }

std::optional<ObjectKind> parse_object_kind(std::string_view name) {
  const auto* const found = std::ranges::find(kObjectKindNames, name);
  return found == std::end(kObjectKindNames) ? std::nullopt : std::optional(static_cast<ObjectKind>(found - kObjectKindNames));
}

std::string kind_with_article(ObjectKind kind) {
  const bool has_vowel = kind == ObjectKind::kAlert || kind == ObjectKind::kIndex || kind == ObjectKind::kEndpoint;
  return (has_vowel ? "an " : "a ") + std::string(name_of(kind));
}

ObjectPtr with_denial(const ObjectPtr& object, std::shared_ptr<const Error> denial) {
  if (denial == nullptr) return object;
  auto denied = std::make_shared<Object>(*object);
  denied->denial = std::move(denial);
  return denied;
}

std::shared_ptr<Object> invalidated(const Object& object) {
  auto rest = std::make_shared<Object>();
  if (object.kind == ObjectKind::kMaterializedView) {
    rest->plan = object.plan;
    rest->key = object.key;
    rest->has_key = object.has_key;
    rest->has_ambiguous_null_key = object.has_ambiguous_null_key;
    rest->event_times = object.event_times;
    rest->order = object.order;
  }
  rest->kind = object.kind;
  rest->name = object.name;
  rest->text = object.text;
  rest->state_options = object.state_options;
  rest->resolution = object.resolution;
  rest->is_invalid = true;
  return rest;
}

ObjectPtr Catalog::find(std::string_view name) const {
  const std::string_view relation = parse_leaf_name(name).relation;
  if (const ObjectPtr* const found = objects_.find(relation)) return *found;
  if (name == "weir.views" && !rules().lists_view_watermarks) return first_version_of(name);
  if (name == "weir.connectors" && !rules().lists_failing_since) return first_version_of(name);
  return relation.starts_with(kTopicsSchema) ? find_direct_topic(*this, relation) : system_table(name);
}

bool Catalog::has_schema(std::string_view schema) const {
  const ObjectPtr* const found = objects_.find(schema_prefix(schema));
  return found != nullptr && (*found)->kind == ObjectKind::kSchema;
}

std::string_view Catalog::schema_of(std::string_view name) const {
  const std::string_view schema = name.substr(0, name.find('.'));
  return schema.size() < name.size() && has_schema(schema) ? schema : std::string_view();
}

std::vector<ObjectPtr> Catalog::objects_in(std::string_view schema) const {
  const std::string prefix = schema_prefix(schema);
  std::vector<ObjectPtr> found;
  for (auto at = objects_.lower_bound(prefix), end = objects_.end(); at != end && at->key.starts_with(prefix); ++at) {
    if (at->value->kind != ObjectKind::kSchema) found.push_back(at->value);
  }
  return found;
}

void Catalog::add(ObjectPtr object) {
  std::string name = object->name;
  remove(name);
  for (const std::string& read : object->reads) readers_.set(reader_key(read, name), object);
  if (object->kind == ObjectKind::kIndex && !object->reads.empty()) indexes_.set(reader_key(object->reads.front(), name), object);
  objects_.set(std::move(name), std::move(object));
}

void Catalog::remove(std::string_view name) {
  const ObjectPtr* const found = objects_.find(name);
  if (found == nullptr) return;
  const Object& object = **found;
  for (const std::string& read : object.reads) {
    readers_.erase(reader_key(read, name));
    indexes_.erase(reader_key(read, name));
  }
  objects_.erase(name);
}

std::vector<std::string> Catalog::dependents(std::string_view name) const {
  std::vector<std::string> found;
  std::set<std::string_view> known{name};
  for (size_t next = 0; next <= found.size(); ++next) {
    for (const ObjectPtr& reader : readers_in(readers_, next == 0 ? name : found[next - 1])) {
      if (known.insert(reader->name).second) found.push_back(reader->name);
    }
  }
  return found;
}

std::vector<ObjectPtr> Catalog::indexes_of(std::string_view view) const { return readers_in(indexes_, view); }

std::vector<std::string> Catalog::dependency_order() const {
  std::vector<std::string> names;
  for (const auto& [name, object] : objects_) names.push_back(name);
  return dependency_order(names);
}

std::vector<std::string> Catalog::dependency_order(const std::vector<std::string>& names) const {
  std::set<std::string_view> remaining;
  for (const std::string& name : names) {
    if (objects_.contains(name)) remaining.insert(name);
  }
  std::vector<std::string> order;
  // A depth-first stack. A name is visited again after the objects that it reads are done.
  for (std::vector<std::string_view> open; !remaining.empty();) {
    if (open.empty()) open.push_back(*remaining.begin());
    const std::string_view next = open.back();
    const size_t before = open.size();
    for (const std::string& read : (*objects_.find(next))->reads) {
      if (remaining.contains(read)) open.push_back(read);
    }
    if (open.size() > before) continue;
    open.pop_back();
    if (remaining.erase(next) > 0) order.emplace_back(next);
  }
  return order;
}

std::string Catalog::nearest(std::string_view name) const {
  std::vector<std::string_view> names;
  for (const auto& [known, object] : objects_) names.push_back(known);
  return std::string(sql::nearest(name, names));
}

}  // namespace weir::sql
