#include "weir/engine/catalog/visible_objects.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include <fmt/format.h>

#include "weir/sql/parser/syntax.h"

namespace weir::engine {
namespace {

bool is_describable(const std::string& relation, const VisibleObjects& visible) {
  if (!relation.starts_with(sql::kTopicsSchema)) return visible.describable.contains(relation);
  return visible.topics.contains(relation.substr(sql::kTopicsSchema.size()));
}

// Whether the object's definition names only what the user may describe.
bool names_only(const sql::Object& object, const VisibleObjects& visible) {
  if (object.is_invalid) return visible.is_unrestricted;
  return (object.topic.empty() || visible.topics.contains(object.topic)) &&
         std::ranges::all_of(object.reads, [&](const std::string& name) { return is_describable(name, visible); });
}

using DependencyVisibility = std::map<const sql::Object*, bool>;

// `known` caches the results, because many paths may lead to one object.
bool are_dependencies_visible(const VisibleObjects& visible, const sql::Object& object, const sql::Catalog& catalog,
                              DependencyVisibility& known) {
  if (visible.own.contains(object.name)) return true;
  if (const auto found = known.find(&object); found != known.end()) return found->second;
  const auto is_input_visible = [&](const std::string& name) {
    const sql::ObjectPtr read = catalog.find(name);
    return read == nullptr || are_dependencies_visible(visible, *read, catalog, known);
  };
  const bool is_visible = names_only(object, visible) && std::ranges::all_of(object.reads, is_input_visible);
  known.emplace(&object, is_visible);
  return is_visible;
}

}  // namespace

bool VisibleObjects::can_see_definition(const sql::Object& object) const {
  if (own.contains(object.name)) return true;
  if (!object.dead_letter_topic.empty() && !topics.contains(object.dead_letter_topic)) return false;
  if (!object.late_topic.empty() && !topics.contains(object.late_topic)) return false;
  // No topic stands for the receiver of these, and the errors of a sink may quote its rows.
  const bool sends_outside = object.kind == sql::ObjectKind::kAlert ||
                             (object.kind == sql::ObjectKind::kSink && object.topic.empty() && object.dead_letter_topic.empty());
  return names_only(object, *this) && (!sends_outside || alterable.contains(object.name));
}

bool VisibleObjects::can_see_dependencies(const sql::Object& object, const sql::Catalog& catalog) const {
  // The errors of a sink name its target, which is part of its definition.
  if (object.kind == sql::ObjectKind::kSink && !can_see_definition(object)) return false;
  DependencyVisibility known;
  return are_dependencies_visible(*this, object, catalog, known);
}

bool VisibleObjects::can_see_source(const std::string& name) const { return own.contains(name) || is_describable(name, *this); }

sql::Catalog VisibleObjects::filter(const sql::Catalog& catalog) const {
  sql::Catalog filtered = catalog;
  DependencyVisibility known;
  for (const auto& [name, object] : catalog.all()) {
    if (!describable.contains(name)) {
      filtered.remove(name);
      continue;
    }
    const bool hides_definition = !can_see_definition(*object);
    // The plan includes the expressions of the plain views that it reads, and EXPLAIN with AS OF would show them.
    const bool hides_plan = object->logical_plan != nullptr && !are_dependencies_visible(*this, *object, catalog, known);
    if (!hides_definition && !hides_plan) continue;
    auto redacted = std::make_shared<sql::Object>(*object);
    if (hides_plan) redacted->logical_plan = nullptr;
    if (hides_definition) {
      redacted->text = fmt::format("-- permission denied for the definition of {} \"{}\"", sql::name_of(object->kind), name);
      redacted->reads.clear();
      redacted->calls = nullptr;
      // A write needs the table's topic, also if only its dead-letter topic is hidden.
      if (object->kind != sql::ObjectKind::kTable || !topics.contains(object->topic)) redacted->topic.clear();
      redacted->dead_letter_topic.clear();
      redacted->late_topic.clear();
    }
    filtered.add(std::move(redacted));
  }
  return filtered;
}

}  // namespace weir::engine
