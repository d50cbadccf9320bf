#include "weir/engine/catalog/late_routes.h"

#include <utility>

#include "weir/engine/catalog/objects.h"

namespace weir::engine {
namespace {

// The views that `dataflow` reads must have their routes.
void plan_late_routes_of(DataflowDefinition& dataflow, Objects& objects) {
  streams::LateSpec late{.has_one_source = true};
  for (streams::SourceDefinition& source : dataflow.sources) {
    const streams::SourceDefinition* const current = objects.definitions.source(source.name);
    source.late_topic = current != nullptr && current->topic == source.topic ? current->late_topic : "";
    if (source.late_topic.empty() || source.name == dataflow.name) continue;
    late.routes.insert({source.name, source.topic, source.late_topic});
    late.inputs[source.name] = {};
  }
  for (const streams::ViewLayout& layout : dataflow.views) {
    for (auto* const versions : {&objects.dataflows, &objects.previous_dataflows}) {
      const auto found = versions->find(layout.name);
      if (found == versions->end()) continue;
      DataflowDefinition& view = found->second;
      late.has_one_source = late.has_one_source && view.late.has_one_source;
      if (view.late.routes.empty()) continue;
      late.routes.insert(view.late.routes.begin(), view.late.routes.end());
      late.inputs[layout.name] = layout.key;
      view.traced_readers.push_back(dataflow.name);
    }
  }
  if (late.routes.size() != 1 || late.inputs.size() < dataflow.sources.size() + dataflow.views.size())
    late.has_one_source = false;
  dataflow.late = std::move(late);
}

}  // namespace

void plan_late_routes(Objects& objects) {
  for (const ObjectEntry& entry : objects.file.objects) {
    for (auto* const versions : {&objects.dataflows, &objects.previous_dataflows}) {
      const auto found = versions->find(entry.name);
      if (found == versions->end()) continue;
      found->second.traced_readers.clear();
      plan_late_routes_of(found->second, objects);
    }
  }
}

}  // namespace weir::engine
