#include "weir/engine/job/job_recovery.h"

#include <algorithm>
#include <utility>

#include "weir/connect/sink/sink_factory.h"
#include "weir/streams/sink/connector_sink_definition.h"

namespace weir::engine {
namespace {

// Whether the target would get the output of a record twice if the dataflow processed it again.
bool repeats_output(const DataflowDefinition& dataflow, const Recovery& recovery) {
  if (dataflow.is_view()) return false;
  if (dataflow.is_alert()) return !std::get<alert::Definition>(dataflow.definition).notifications.empty();
  // A backup and a snapshot have the topic of a sink as it was when the state was stored.
  if (dataflow.connector() == nullptr) return recovery.kind != RecoveryKind::kBackup && recovery.kind != RecoveryKind::kSnapshot;
  const connect::SinkRows rows = connect::rows_of(std::get<streams::SinkDefinition>(dataflow.definition));
  return !rows.can_resume && !rows.key;
}

void add_fork_losses(const Recovery& recovery, const std::vector<streams::TopicSink*>& sinks,
                     std::map<std::string, std::vector<RecoveryEffect>>& effects) {
  for (const streams::TopicSink* const sink : sinks) {
    const auto fork = std::ranges::find(recovery.topics, sink->definition().topic, &TopicFork::name);
    if (fork == recovery.topics.end()) continue;
    std::ranges::move(sink->output_notes().move_to_fork(recovery, *fork), std::back_inserter(effects[sink->name()]));
  }
}

bool predates(const JobSpec& spec, const Recovery& recovery, const Recoveries& known) {
  const auto is_bucket = [](const Recovery& one) { return one.kind == RecoveryKind::kBucket; };
  if (!is_bucket(recovery)) return recovery.has_sql_state;
  return !spec.lost_states.empty() && &recovery == &*std::ranges::find_if(known.rbegin(), known.rend(), is_bucket);
}

}  // namespace

TextMap follow_recoveries(const Recoveries& known, const JobSpec& spec, uint64_t forked_by, streams::Job& job,
                          const std::vector<streams::TopicSink*>& sinks) {
  using enum RecoveryEffect::Kind;
  TextMap entries;
  for (const Recovery& recovery : known) {
    const bool is_inherited = forked_by != 0 && std::cmp_greater_equal(recovery.number, forked_by);
    if (!recovery.mirror.empty() && !is_inherited && recovery.find_topic(job.state_topic_id()) == nullptr) continue;
    auto effects = predates(spec, recovery, known) ? job.follow_recovery(recovery) : std::nullopt;
    if (!effects) continue;
    if (!recovery.mirror.empty()) add_fork_losses(recovery, sinks, *effects);
    for (const DataflowDefinition& dataflow : spec.dataflows) {
      if (!effects->contains(dataflow.name)) continue;  // it was created after the recovery
      std::vector<RecoveryEffect>& own = (*effects)[dataflow.name];
      if (!repeats_output(dataflow, recovery)) {
        std::erase_if(own, [](const RecoveryEffect& one) { return one.kind == kMayRepeat; });
      } else if (!recovery.is_clean()) {
        if (dataflow.is_alert()) own.push_back({kMayRepeat});  // the state may not show that a message was sent
        for (const streams::ViewLayout& view : dataflow.views) {
          if (std::ranges::count(spec.inputs, view.name, &streams::ViewLayout::name) > 0) own.push_back({kMayDiffer, view.name});
        }
      }
      // A sink that can resume compares the offsets of its target instead.
      if (own.empty() || (dataflow.connector() != nullptr && dataflow.connector()->can_resume)) continue;
      const char* const kind = dataflow.is_view() ? "materialized view" : dataflow.is_alert() ? "alert" : "sink";
      entries.merge(recovery_effects_entry(recovery.id, {dataflow.name, kind, false, std::move(own)}));
    }
  }
  return entries;
}

}  // namespace weir::engine
