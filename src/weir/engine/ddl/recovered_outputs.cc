#include "weir/engine/ddl/recovered_outputs.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/engine/view_warnings.h"

namespace weir::engine {
namespace {

constexpr Duration kRecoveredTopicTimeMax = 5s;

// The last recovery that has brought records of the topic, unless it has brought the state of sinks too.
const Recovery* recovery_with_records(const Recoveries& known, Uuid topic) {
  for (auto recovery = known.rbegin(); recovery != known.rend(); ++recovery) {
    const TopicFork* const fork = recovery->find_topic(topic);
    if (fork == nullptr) continue;
    const bool has_records =
        std::ranges::any_of(fork->partitions, [](const PartitionFork& one) { return one.offset > Offset(0); });
    return has_records && !recovery->has_sql_state ? &*recovery : nullptr;
  }
  return nullptr;
}

}  // namespace

Task<void> warn_of_recovered_outputs(EngineContext* context, const Objects* before, const ChangePlan* plan, Warnings* warnings) {
  if (context->connectors.recoveries().empty()) co_return;
  for (const ObjectChange& change : plan->changes) {
    const DataflowDefinition* const dataflow = plan->next.dataflow(change.name);
    if (change.kind != sql::ObjectKind::kSink || dataflow == nullptr || dataflow->connector() != nullptr) continue;
    const auto starts_at_end = [](const streams::SourceDefinition& source) { return source.range.starts_at_log_end; };
    if (before->entry(change.name) != nullptr ||
        (dataflow->views.empty() && std::ranges::all_of(dataflow->sources, starts_at_end)))
      continue;
    const std::string& name = std::get<streams::SinkDefinition>(dataflow->definition).topic;
    const Result<client::TopicPtr> topic = co_await context->cluster.topic(name, context->patience(kRecoveredTopicTimeMax));
    const Recovery* const recovery = topic ? recovery_with_records(context->connectors.recoveries(), (*topic)->id) : nullptr;
    if (recovery == nullptr) continue;
    append_warning(*warnings, warning_line(fmt::format(
                                  "sink \"{}\" writes all of its rows, so it repeats those that topic \"{}\" had before the "
                                  "{}. To write only new rows, drop it, and let it read a source with start = 'latest'",
                                  change.name, name, name_of(recovery->kind))));
  }
}

}  // namespace weir::engine
