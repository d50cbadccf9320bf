#include "weir/engine/catalog/late_routes.h"

#include <utility>

#include "weir/engine/catalog/objects.h"

namespace weir::engine {
namespace {

struct PlannedRoutes {
  streams::LateSpec late;
  std::vector<std::string> readers;
};
using RoutesByDataflow = std::map<const DataflowDefinition*, PlannedRoutes>;  // only those with a route

std::string current_late_topic(const streams::SourceDefinition& source, const Objects& objects) {
  const streams::SourceDefinition* const current = objects.definitions.source(source.name);
  return current != nullptr && current->topic == source.topic ? current->late_topic : "";
}

// The views that `dataflow` reads must have their routes.
void plan_late_routes_of(const DataflowDefinition& dataflow, const Objects& objects, RoutesByDataflow& planned) {
  streams::LateSpec late{.has_one_source = true};
  for (const streams::SourceDefinition& source : dataflow.sources) {
    const std::string late_topic = current_late_topic(source, objects);
    if (late_topic.empty() || source.name == dataflow.name) continue;
    late.routes.insert({source.name, source.topic, late_topic});
    late.inputs[source.name] = {};
  }
  for (const streams::ViewLayout& layout : dataflow.views) {
    const ObjectEntry* const entry = objects.entry(layout.name);
    for (const bool is_previous : {false, true}) {
      const DataflowDefinition* const view = entry == nullptr ? nullptr : objects.dataflow(*entry, is_previous);
      if (view == nullptr) continue;
      const auto found = planned.find(view);
      late.has_one_source = late.has_one_source && found != planned.end() && found->second.late.has_one_source;
      if (found == planned.end()) continue;
      late.routes.insert(found->second.late.routes.begin(), found->second.late.routes.end());
      late.inputs[layout.name] = layout.key;
      found->second.readers.push_back(dataflow.name);
    }
  }
  if (late.routes.size() != 1 || late.inputs.size() < dataflow.sources.size() + dataflow.views.size())
    late.has_one_source = false;
  if (!late.routes.empty()) planned[&dataflow].late = std::move(late);
}

}  // namespace

void plan_late_routes(Objects& objects) {
  RoutesByDataflow planned;
  std::vector<std::pair<const ObjectEntry*, bool>> versions;
  for (const ObjectEntry& entry : objects.file.objects) {
    if (!objects.definitions.may_have_late_topics() && !objects.is_outdated(entry)) continue;
    for (const bool is_previous : {false, true}) {
      const DataflowDefinition* const dataflow = objects.dataflow(entry, is_previous);
      if (dataflow == nullptr) continue;
      if (!entry.frozen) plan_late_routes_of(*dataflow, objects, planned);
      versions.emplace_back(&entry, is_previous);
    }
  }
  for (const auto& [entry, is_previous] : versions) {
    const DataflowDefinition& old = *objects.dataflow(*entry, is_previous);
    const auto found = planned.find(&old);
    PlannedRoutes routes = found == planned.end() ? PlannedRoutes() : std::move(found->second);
    // A dataflow that is not replaced leaves its job alone.
    if (!objects.is_outdated(*entry) && old.late == routes.late && old.traced_readers == routes.readers) continue;
    DataflowDefinition dataflow = old;
    for (streams::SourceDefinition& source : dataflow.sources) source.late_topic = current_late_topic(source, objects);
    dataflow.late = std::move(routes.late);
    dataflow.traced_readers = std::move(routes.readers);
    objects.set_dataflow(*entry, is_previous, std::move(dataflow));
  }
}

}  // namespace weir::engine
