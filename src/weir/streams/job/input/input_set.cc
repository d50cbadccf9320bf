#include "weir/streams/job/input/input_set.h"

#include <map>
#include <utility>

namespace weir::streams {

InputSet::InputSet(InputContext& input_context, JobDataflows& job_dataflows, JobInputs* job_views)
    : context(input_context), dataflows(job_dataflows), views(job_views) {
  for (size_t index = 0; index < context.feed.topic_count(); ++index) {
    Topic& topic = topics.emplace_back(TopicBarrier(context, index));
    const TopicScan& scan = context.feed.scan(index);
    is_query = scan.range.stops_at_log_end;
    if (scan.checkpoint_topic.empty()) continue;
    const auto known = std::ranges::find(trackers, scan.checkpoint_topic, &CutTracker::checkpoint_topic);
    topic.cuts = known != trackers.end() ? &*known : &trackers.emplace_back(context, scan.checkpoint_topic);
    topic.cuts->add_table(index, topic.barrier);
  }
  if (views != nullptr) views->set_executor(context.readers.environment().executor, context.feed.wakeups());
  for (size_t input = 0; input < topics.size() + view_count(); ++input) published.push_back(current_progress(input));
  find_inputs();
}

void InputSet::find_inputs() {
  lookups_of.resize(dataflows.size());
  InputsByName below;
  std::map<std::string, std::set<InputLookup>> lookups_below;
  for (size_t topic = 0; topic < topics.size(); ++topic) {
    for (const TopicSubscription::Source& source : context.feed.decodings(topic)) below[source.definition->name] = {topic};
  }
  for (size_t view = 0; view < view_count(); ++view) below[views->name(view)] = {topics.size() + view};
  for (size_t index = 0; index < dataflows.size(); ++index) {
    Dataflow& dataflow = dataflows[index];
    std::set<size_t> own = below[dataflow.name()];
    for (const std::string& input : dataflow.inputs()) own.merge(std::set(below[input]));
    below[dataflow.name()] = inputs_of.emplace_back(std::move(own));
    const Graph* const graph = is_query ? nullptr : dataflow.graph();
    if (graph == nullptr || context.planted == PlantedBug::kNoBarrier) continue;
    std::set<InputLookup>& lookups = lookups_below[dataflow.name()] = input_lookups(*graph, below);
    for (const std::string& input : dataflow.inputs()) lookups.merge(std::set(lookups_below[input]));
    lookups_of[index] = lookups;
  }
}

InputProgress InputSet::current_progress(size_t input) const {
  if (!is_topic(input)) return views->versions(input - topics.size()).current().progress;
  InputProgress progress{.is_known = true, .complete_before = complete_before(input)};
  const CutTracker* const cuts = topics[input].cuts;
  progress.has_other_topics = cuts == nullptr;
  if (cuts != nullptr && cuts->has_cuts()) progress.cuts.emplace(cuts->checkpoint_topic(), cuts->target());
  return progress;
}

MonoTime InputSet::complete_before(size_t input) const {
  if (is_topic(input)) return topics[input].barrier.complete_before();
  return views->versions(input - topics.size()).current().progress.complete_before;
}

bool InputSet::pass_barrier(size_t input, MonoTime time) {
  if (is_topic(input)) return topics[input].barrier.pass(time);
  if (complete_before(input) > time) return true;
  views->request_barrier(input - topics.size(), time);
  return false;
}

bool InputSet::is_shared(const CutTracker& cuts) const {
  for (size_t view = 0; view < view_count(); ++view) {
    const InputProgress& progress = views->versions(view).current().progress;
    if (!progress.is_known || progress.cuts.contains(cuts.checkpoint_topic())) return true;
  }
  return false;
}

}  // namespace weir::streams
