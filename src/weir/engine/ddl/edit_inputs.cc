#include "weir/engine/ddl/change_steps.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/sql_state.h"
#include "weir/client/admin.h"
#include "weir/engine/catalog/expiring_windows.h"
#include "weir/engine/catalog/history_loss.h"
#include "weir/engine/query/topic_history.h"
#include "weir/engine/query_error.h"
#include "weir/engine/request.h"
#include "weir/engine/topic_configs.h"
#include "weir/sql/planning_cancel.h"
#include "weir/streams/takeover/takeover_plan.h"
#include "weir/streams/view/snapshot_cursor.h"
#include "weir/streams/view/view_snapshot.h"

namespace weir::engine {
namespace {

constexpr Duration kOffsetsTimeMax = 10s;
constexpr Duration kFirstOffsetsTimeMax = 2s;  // for all topics: a view can be created while they are unavailable
constexpr Duration kCompactionSearchTimeMax = 10s;

Task<Result<TopicFacts>> read_topic_offsets(client::Cluster* cluster, std::string topic, client::Patience patience) {
  WEIR_CO_TRY(const std::vector<client::TopicPtr> found, co_await cluster->refresh({topic}, patience));
  if (found.empty()) co_return TopicFacts{TopicFacts::State::kAbsent};
  client::Admin admin(*cluster);
  WEIR_CO_TRY(const auto starts, co_await admin.list_offsets(topic, {}, client::kEarliest, patience));
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(topic, {}, client::kLatest, patience));
  TopicFacts facts{TopicFacts::State::kPresent, found.front()->id};
  // Both lists are sorted by partition, and partitions are never removed.
  for (size_t i = 0; i < std::min(starts.size(), ends.size()); ++i)
    facts.partitions.push_back({starts[i].offset.value(), ends[i].offset.value()});
  co_return facts;
}

Task<TopicFacts> read_topic_facts(client::Cluster* cluster, std::string topic, client::Patience patience) {
  Result<TopicFacts> facts = co_await read_topic_offsets(cluster, topic, patience);
  if (!facts || facts->partitions.empty()) co_return facts.value_or(TopicFacts());
  client::Admin admin(*cluster);
  for (const bool is_newest : {false, true}) {
    const auto found = co_await admin.list_offsets(topic, {}, is_newest ? client::kMaxTimestamp : 0, patience);
    for (size_t i = 0; found && i < std::min(found->size(), facts->partitions.size()); ++i) {
      if ((*found)[i].timestamp == kNoTimestamp) continue;
      (is_newest ? facts->partitions[i].newest_ms : facts->partitions[i].first_ms) = (*found)[i].timestamp;
    }
  }
  co_return std::move(*facts);
}

Task<CompactedRecords> find_compacted_records(client::Cluster* cluster, std::string topic, int64_t count_max,
                                              client::Patience patience) {
  const auto configs = co_await read_topic_configs(cluster, topic, patience);
  if (configs && !configs->is_compacted()) co_return CompactedRecords{.is_complete = true};
  const Result<CompactedRecords> found = co_await count_compacted_records(cluster, std::move(topic), count_max, patience);
  co_return found.value_or(CompactedRecords());
}

// Reads the next batch, and returns whether `mapping` fails for none of its rows.
bool are_next_rows_computable(const streams::RowMapping& mapping, streams::SnapshotCursor& cursor) {
  const Result<columnar::Batch> rows = cursor.next();
  streams::Output mapped;
  if (rows) mapping.apply(*rows, mapped);
  return rows && mapped.failed_rows.empty();
}

// Doubt counts as failure.
Task<bool> are_rows_computable(EngineContext* context, Deployment* deployment, std::string name,
                               const streams::RowMapping* mapping, runtime::StopToken stop) {
  co_await deployment->load({name}, kShortLoadTimeMax, stop);
  const RunningJob* const job = deployment->serving(name);
  const streams::View* const view = job == nullptr ? nullptr : job->view(name);
  if (view == nullptr || view->schema() != *mapping->from) co_return false;
  const streams::SnapshotSourcePtr source = view->snapshots();
  co_await streams::prepare_snapshot(&context->env, source, name, stop);
  const streams::ViewSnapshotPtr snapshot = source->pin()->find(name);
  if (snapshot == nullptr) co_return false;
  for (streams::SnapshotCursor cursor(snapshot, {}); !cursor.is_done();) {
    const bool are_computable =
        co_await context->env.offload.run(context->env.executor, [&] { return are_next_rows_computable(*mapping, cursor); });
    if (!are_computable || stop.stop_requested()) co_return false;
  }
  co_return true;
}

// Returns whether it has added a fact. The rows of views only decide whether an effect is reported.
Task<bool> read_wanted_facts(EngineContext* context, Deployment* deployment, InputFacts* facts, bool has_effects,
                             runtime::StopToken stop) {
  const auto topics = std::exchange(facts->wanted_topics, {});
  const auto compacted = std::exchange(facts->wanted_compacted, {});
  const auto views = std::exchange(facts->wanted_computable, {});
  const client::Patience patience = context->patience(kOffsetsTimeMax);
  for (const std::string& topic : topics) facts->topics[topic] = co_await read_topic_facts(&context->cluster, topic, patience);
  for (const auto& [topic, known] : compacted) {
    const CompactedRecords found =
        co_await find_compacted_records(&context->cluster, topic, known, context->patience(kCompactionSearchTimeMax));
    facts->compacted[{topic, known}] = !found.is_complete || found.count > known;
  }
  if (!topics.empty() || !compacted.empty()) co_return true;
  if (!has_effects) co_return false;
  for (const auto& [view, takeover] : views)
    facts->computable[view] = co_await are_rows_computable(context, deployment, view, &takeover->result.mapping, stop);
  co_return !views.empty();
}

DataflowFacts facts_of_dataflow(const DeploymentStatus& deployment, const std::string& name) {
  const std::optional<ObjectReport> report = deployment.report(name);
  if (!report) return {};
  const streams::JobStatus& status = report->status;
  DataflowFacts facts{
      .has_omissions = !report->is_open && status.failure.has_value(),
      .has_gap = !status.failed_topic.empty() && status.failure && status.failure->code() != ErrorCode::kInvalidRecord,
      .has_read = !status.frontier.positions.empty(),
      .has_rows = report->rows > 0 || !report->is_open || report->is_paused,
      .has_undelivered_rows =
          report->connector && report->connector->lag_records > 0 && report->connector->state != connect::State::kRunning,
      .has_no_commit = report->connector && report->connector->has_no_commit,
      .watermark = status.frontier.watermark};
  for (const streams::RowIssue& issue : status.issues) {
    if (!issue.view.empty() || issue.kind == streams::RowIssue::Kind::kDoubt) continue;
    facts.has_failed_rows = facts.has_failed_rows || issue.kind == streams::RowIssue::Kind::kFailed;
    facts.has_gap = facts.has_gap || issue.kind == streams::RowIssue::Kind::kInputGap;
    facts.has_omissions = facts.has_omissions || issue.kind != streams::RowIssue::Kind::kSkipped;
  }
  return facts;
}

// Whether a recovery with loss began after the dataflow was built, and no later than `until_us`.
bool has_lossy_recovery(const Recoveries& known, const ObjectEntry& entry, int64_t until_us) {
  return std::ranges::any_of(known, [&](const Recovery& recovery) {
    const int64_t began_us = recovery.began_at * 1000;
    return !recovery.is_clean() && entry.history.built_us < began_us && began_us <= until_us;
  });
}

std::map<uint64_t, SavedPositions> stopped_saved_versions(const DeploymentStatus& deployment) {
  std::map<uint64_t, SavedPositions> jobs;
  for (const ObjectEntry& saved : deployment.objects().file.saved) {
    streams::JobStatus status;
    if (const ObjectReport* const remote = deployment.published(saved.job, saved.name))
      status = remote->status;
    else if (const RunningJob* const job = deployment.jobs().find(saved.job))
      status = job->status(saved.name);
    if (!saved.pause && !status.failure) continue;
    for (const streams::Position& at : status.frontier.positions) {
      if (at.next != kNoOffset) jobs[saved.job][{at.topic, static_cast<size_t>(at.partition.value())}] = at.next.value();
    }
  }
  return jobs;
}

// An existing view may have windows that its topics can no longer provide. A new sink then reads it instead of inlining it.
Task<void> follow_views_without_history(EngineContext* context, ChangePlan* plan) {
  Objects& next = plan->next;
  for (ObjectEntry& entry : next.file.objects) {
    if (!plan->new_dataflows.contains(entry.name)) continue;
    std::vector<streams::SourceDefinition> sources;
    for (const std::string& name : views_with_expiring_windows(*next.catalog.find(entry.name), next.catalog)) {
      const DataflowDefinition* const view = next.dataflow(name);
      if (view != nullptr && !plan->new_dataflows.contains(name))
        sources.insert(sources.end(), view->sources.begin(), view->sources.end());
    }
    bool has_history = true;
    for (const streams::SourceDefinition& source : sources) {
      const Result<TopicFacts> topic =
          co_await read_topic_offsets(&context->cluster, source.topic, context->patience(kOffsetsTimeMax));
      const bool has_lost = !topic || std::ranges::any_of(topic->partitions, [](const auto& one) { return one.start > 0; });
      has_history = has_history && !has_lost && !source.range.starts_at_log_end;
    }
    if (has_history) continue;
    entry.recipe.not_inlined.reset();
    next.set_outdated(entry);
    next.plan_dataflows();
  }
}

Result<ChangePlan> plan_cancelable(const EngineContext& context, const RemainingObjects& rest, const Names& defined,
                                   const EditRequest& edit, const Request& request) {
  const sql::PlanningCancelScope cancel(request.is_cancelled);
  Result<ChangePlan> plan = plan_change(*rest.before, rest.file, defined, context.env.clock.wall_ms() * 1000, rest.stopped, edit);
  // Objects whose planning was canceled appear invalid, so the plan must be discarded.
  WEIR_CHECK(sql::PlanningCancelScope::check());
  return plan;
}

// A member with the previous release could neither plan a new definition nor keep all that is stored with it.
Task<Result<void>> check_members_upgraded(Deployment* deployment, const std::vector<ObjectChange>* changes) {
  const auto defined = std::ranges::find_if(*changes, [](const ObjectChange& change) {
    return change.action != ObjectChange::Action::kKept && change.action != ObjectChange::Action::kDropped;
  });
  if (defined == changes->end()) co_return Result<void>();
  WEIR_CO_TRY(const OldestRelease oldest, co_await deployment->oldest_release());
  if (oldest == OldestRelease::kCurrent) co_return Result<void>();
  co_return fail(query_error(SqlState::kObjectNotInPrerequisiteState,
                             "cannot create or change objects while a member has yet to be upgraded",
                             "Complete the upgrade, or remove a node that will not return."));
}

void add_topic_offsets(const std::string& topic, const TopicFacts& facts, bool is_at_end, std::vector<TopicOffsets>& all) {
  TopicOffsets added{topic, facts.id};
  for (const TopicFacts::Partition& partition : facts.partitions)
    added.offsets.push_back(is_at_end ? partition.end : partition.start);
  // A job that has not read anything needs the number of partitions to find its gaps.
  while (is_at_end && added.offsets.size() > 1 && added.offsets.back() == 0) added.offsets.pop_back();
  const auto known = std::ranges::find(all, topic, &TopicOffsets::topic);
  if (known == all.end())
    all.push_back(std::move(added));
  else if (!is_at_end)
    *known = std::move(added);
}

// Call it after the first offsets are known. A count that is too low can only report a loss that is none.
Task<void> record_compacted_records(EngineContext* context, ChangePlan* plan, client::Patience patience) {
  std::map<std::string, CompactedRecords> topics;
  for (const std::string& name : plan->new_dataflows) {
    const DataflowDefinition* const dataflow = plan->next.dataflow(name);
    if (dataflow == nullptr) continue;
    for (TopicOffsets& first : plan->next.entry(name)->history.first) {
      const auto needs_all = [&](const streams::SourceDefinition& source) {
        return source.topic == first.topic && !source.range.starts_at_log_end && needs_every_record(*dataflow, source);
      };
      if (first.id.is_zero() || std::ranges::none_of(dataflow->sources, needs_all)) continue;
      if (!topics.contains(first.topic))
        topics[first.topic] = co_await find_compacted_records(&context->cluster, first.topic, INT64_MAX, patience);
      first.compacted = topics[first.topic].count;
    }
  }
}

}  // namespace

Task<Result<ChangePlan>> plan_edit(EngineContext* context, Deployment* deployment, const RemainingObjects* rest,
                                   const Names* defined, EditRequest edit, const Request* request) {
  const auto dataflow_facts = [context, deployment](const std::string& name) {
    DataflowFacts found = facts_of_dataflow(*deployment, name);
    const ObjectEntry* const entry = deployment->objects().entry(name);
    if (entry == nullptr) return found;
    const Recoveries& known = context->connectors.recoveries();
    found.predates_lossy_recovery = has_lossy_recovery(known, *entry, INT64_MAX);
    found.may_keep_recovered_rows = entry->resume && has_lossy_recovery(known, *entry, entry->resume->id);
    return found;
  };
  InputFacts facts{dataflow_facts, stopped_saved_versions(*deployment)};
  edit.facts = &facts;
  for (;;) {  // each round adds a fact about a topic or a view
    Result<ChangePlan> plan = plan_cancelable(*context, *rest, *defined, edit, *request);
    const auto has_effect = [](const ObjectChange& change) { return change.effect != ObjectChange::Effect::kNone; };
    const bool has_new_facts = co_await read_wanted_facts(
        context, deployment, &facts, plan && std::ranges::any_of(plan->changes, has_effect), request->stop.token());
    if (has_new_facts) continue;
    if (!plan) co_return plan;
    WEIR_CO_CHECK(co_await check_members_upgraded(deployment, &plan->changes));
    co_await follow_views_without_history(context, &*plan);
    co_return plan;
  }
}

Task<void> record_first_offsets(EngineContext* context, ChangePlan* plan) {
  const client::Patience patience = context->patience(kFirstOffsetsTimeMax);
  std::map<std::string, TopicFacts> topics;
  for (const std::string& name : plan->new_dataflows) {
    const DataflowDefinition* const dataflow = plan->next.dataflow(name);
    if (dataflow == nullptr) continue;
    StateHistory& history = plan->next.entry(name)->history;
    for (const bool is_lookup : {false, true}) {
      const auto sources = is_lookup ? lookup_sources(plan->next, *dataflow, LookupSide::kTable) : dataflow->sources;
      for (const streams::SourceDefinition& source : sources) {
        if (!topics.contains(source.topic)) {
          const Result<TopicFacts> read = co_await read_topic_offsets(&context->cluster, source.topic, patience);
          topics[source.topic] = read.value_or(TopicFacts());
        }
        add_topic_offsets(source.topic, topics[source.topic], is_lookup || source.range.starts_at_log_end,
                          is_lookup ? history.lookup_ends : history.first);
        if (!is_lookup && !source.key.empty()) add_topic_offsets(source.topic, topics[source.topic], true, history.table_ends);
      }
    }
  }
  co_await record_compacted_records(context, plan, patience);
}

}  // namespace weir::engine
