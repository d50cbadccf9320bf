#include "weir/engine/status/stopped_inputs.h"

#include <set>

namespace weir::engine {

std::vector<StoppedInput> stopped_inputs_of(const DeploymentStatus& deployment, std::string_view name) {
  const Objects& objects = deployment.objects();
  std::vector<StoppedInput> found;
  std::set<std::string_view> seen{name};
  for (std::vector<std::string_view> open{name}; !open.empty();) {
    const DataflowDefinition* const dataflow = objects.serving_dataflow(open.back());
    open.pop_back();
    if (dataflow == nullptr) continue;
    for (const streams::ViewLayout& view : dataflow->views) {
      if (objects.entry(view.name) == nullptr || !seen.insert(view.name).second) continue;
      open.push_back(view.name);
      if (const ObjectReport* const remote = deployment.remote_report(view.name)) {
        if (remote->is_stopped) found.push_back({view.name, remote->is_paused ? "paused" : "stopped"});
      } else if (const RunningJob* const job = deployment.serving(view.name); job != nullptr && job->stop_reason(view.name)) {
        found.push_back({view.name, job->is_paused() ? "paused" : "stopped"});
      }
    }
  }
  std::set<uint64_t> paused_jobs;
  for (const StoppedInput& input : found) {
    if (const ObjectEntry* const entry = objects.entry(input.view); entry->pause) paused_jobs.insert(entry->serving_job());
  }
  std::erase_if(found, [&](const StoppedInput& input) {
    const ObjectEntry* const entry = objects.entry(input.view);
    return !entry->pause && paused_jobs.contains(entry->serving_job());
  });
  return found;
}

}  // namespace weir::engine
