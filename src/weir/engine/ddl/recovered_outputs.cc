#include "weir/engine/ddl/change_steps.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/base/sql_state.h"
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

Task<Result<void>> check_recovered_outputs(EngineContext* context, const Objects* before, const ChangePlan* plan,
                                           bool is_accepted, Warnings* warnings) {
  if (context->connectors.recoveries().empty()) co_return Result<void>();
  for (const ObjectChange& change : plan->changes) {
    const DataflowDefinition* const dataflow = plan->next.dataflow(change.name);
    if (change.kind != sql::ObjectKind::kSink || dataflow == nullptr || dataflow->connector() != nullptr) continue;
    const auto starts_at_end = [](const streams::SourceDefinition& source) { return source.range.starts_at_log_end; };
    if (before->entry(change.name) != nullptr ||
        (dataflow->views.empty() && std::ranges::all_of(dataflow->sources, starts_at_end)))
      continue;
    const auto& sink = std::get<streams::SinkDefinition>(dataflow->definition);
    const std::string& name = sink.topic;
    const Result<client::TopicPtr> topic = co_await context->cluster.topic(name, context->patience(kRecoveredTopicTimeMax));
    const Recovery* const recovery = topic ? recovery_with_records(context->connectors.recoveries(), (*topic)->id) : nullptr;
    if (recovery == nullptr) continue;
    const std::string repeats =
        fmt::format("sink \"{}\" would write all of its rows, and so repeat those that topic \"{}\" had before the {}",
                    change.name, name, name_of(recovery->kind));
    if (!sink.key && !is_accepted) {
      co_return fail(SqlState::kObjectNotInPrerequisiteState,
                     repeats +
                         ". Let it read a source with start = 'latest', choose another topic, or accept the repetition with "
                         "weir sql load --yes");
    }
    append_warning(*warnings, warning_line(repeats));
  }
  co_return Result<void>();
}

}  // namespace weir::engine
