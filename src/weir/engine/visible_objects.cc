#include "weir/engine/visible_objects.h"

#include <algorithm>

#include <fmt/format.h>

namespace weir::engine {
namespace {

// Whether the object's definition names only members of `known`.
bool names_only(const sql::Object& object, const Names& describable) {
  const bool is_topic_known = object.topic.empty() || describable.contains(object.topic);
  return is_topic_known && std::ranges::all_of(object.reads, [&](const std::string& name) { return describable.contains(name); });
}

}  // namespace

bool VisibleObjects::can_see_definition(const sql::Object& object) const {
  if (own.contains(object.name)) return true;
  return names_only(object, describable) && (object.kind != sql::ObjectKind::kAlert || alterable_alerts.contains(object.name));
}

bool VisibleObjects::can_see_dependencies(const sql::Object& object, const sql::Catalog& catalog) const {
  if (own.contains(object.name)) return true;
  return names_only(object, describable) && std::ranges::all_of(object.reads, [&](const std::string& name) {
           const sql::ObjectPtr read = catalog.find(name);
           return read == nullptr || can_see_dependencies(*read, catalog);
         });
}

sql::Catalog VisibleObjects::filter(const sql::Catalog& catalog) const {
  sql::Catalog filtered = catalog;
  for (const auto& [name, object] : catalog.all()) {
    if (!describable.contains(name)) {
      filtered.remove(name);
    } else if (!can_see_definition(*object)) {
      auto redacted = std::make_shared<sql::Object>(*object);
      redacted->text = fmt::format("-- permission denied for the definition of {} \"{}\"", sql::name_of(object->kind), name);
      redacted->reads.clear();
      redacted->topic.clear();
      filtered.add(std::move(redacted));
    }
  }
  return filtered;
}

std::vector<std::string> names_in(const sql::Catalog& catalog) {
  Names names;
  for (const auto& [name, object] : catalog.all()) {
    names.insert(name);
    if (!object->topic.empty()) names.insert(object->topic);
  }
  return {names.begin(), names.end()};
}

}  // namespace weir::engine
