#include "weir/backup/recovery_record.h"

#include <algorithm>

#include "weir/client/recoveries.h"

namespace weir::backup {
namespace {

// A broker may not know the new topic yet, or still know the one that --overwrite has deleted.
Task<Result<Uuid>> find_restored_id(ClientContext* context, std::string name, Uuid deleted) {
  const client::Patience patience = context->patience();
  for (int attempt = 0;; ++attempt) {
    WEIR_CO_TRY(const std::vector<client::TopicPtr> found, co_await context->cluster.refresh({name}, patience));
    if (!found.empty() && found.front()->id != deleted) co_return found.front()->id;
    WEIR_CO_CHECK(co_await context->cluster.back_off(attempt, Error(ErrorCode::kUnknownTopicOrPartition, name), patience));
  }
}

TopicFork restored_fork(const BackupTopic& topic, Uuid id, const OffsetMaps& offsets) {
  TopicFork fork{.name = topic.name, .id = id, .original_id = topic.id};
  for (const BackupPartition& partition : topic.partitions) {
    const bool is_renumbered =
        partition.records == 0 ? partition.end > 0 : !offsets.at({topic.name, partition.index}).is_identity();
    fork.partitions.push_back({.offset = Offset(static_cast<int64_t>(partition.records)),
                               .renumbered_from = is_renumbered ? Offset(partition.end) : kNoOffset});
  }
  return fork;
}

const Recovery* find_earlier_attempt(const Recoveries& known, const Recovery& wanted) {
  const Recovery* found = nullptr;
  for (const Recovery& one : known) {
    const auto has_topic = [&](const TopicFork& topic) { return one.find_topic(topic.id) != nullptr; };
    const bool is_same = wanted.topics.empty() ? one.topics.empty() : std::ranges::any_of(wanted.topics, has_topic);
    if (one.kind == RecoveryKind::kBackup && is_same) found = &one;
  }
  return found;
}

// A recovery that the operator has finished stays finished.
Recovery completed_attempt(Recovery earlier, const Recovery& wanted) {
  for (const TopicFork& topic : wanted.topics) {
    if (earlier.find_topic(topic.id) == nullptr) earlier.topics.push_back(topic);
  }
  if (!wanted.has_sql_state) return earlier;
  earlier.is_open = wanted.is_open && (earlier.is_open || !earlier.has_sql_state);
  earlier.has_sql_state = true;
  return earlier;
}

// Makes `wanted` the record to store, and returns all entries to store. They are empty if there is nothing to record.
TextMap restore_entries(const Recoveries& known, const RestoreRecordInput& input, Recovery& wanted) {
  const Recovery* const open = open_recovery(known);
  wanted.is_drill = open != nullptr && open->is_drill;
  wanted.is_open = wanted.is_open || wanted.is_drill;
  const Recovery* const earlier = input.args.resume ? find_earlier_attempt(known, wanted) : nullptr;
  // SQL state belongs to the newest recovery.
  if (earlier != nullptr && (earlier == &known.back() || !wanted.has_sql_state)) {
    wanted = completed_attempt(*earlier, wanted);
    return recovery_entries(wanted);
  }
  // Only the newest recovery can be open, and the restore of some topics must not finish it.
  if (!wanted.has_sql_state && (open != nullptr || wanted.topics.empty())) return {};
  TextMap entries;
  wanted.number = next_recovery_number(known);
  // The objects of a cluster that is in use would take these recoveries for their own.
  if (wanted.has_sql_state || !input.is_cluster_in_use) {
    for (const Recovery& saved : parse_recoveries(input.manifest.recoveries)) {
      wanted.number = std::max(wanted.number, saved.number + 1);
      if (std::ranges::count(known, saved.id, &Recovery::id) == 0) entries.merge(recovery_entries(inherited(saved)));
    }
  }
  entries.merge(recovery_entries(wanted));
  return entries;
}

Task<Result<RecordedRestore>> store_restore_record(ClientContext* context, const RestoreRecordInput* input) {
  WEIR_CO_TRY(const Recoveries known, co_await client::read_recoveries(context->cluster, context->patience()));
  Recovery wanted{.id = context->env.random.uuid(),
                  .kind = RecoveryKind::kBackup,
                  .began_at = context->env.clock.wall_ms(),
                  .is_open = input->has_sql_state && !input->args.no_pause,
                  .has_sql_state = input->has_sql_state};
  for (const BackupTopic& topic : input->manifest.topics) {
    const bool is_replaced = input->args.overwrite && input->existing.contains(topic.name);
    WEIR_CO_TRY(const Uuid id,
                co_await find_restored_id(context, topic.name, is_replaced ? input->existing.at(topic.name) : Uuid()));
    wanted.topics.push_back(restored_fork(topic, id, input->offsets));
  }
  TextMap entries = restore_entries(known, *input, wanted);
  if (entries.empty()) co_return RecordedRestore::kNone;
  WEIR_CO_CHECK(co_await client::store_recovery_entries(context->cluster, std::move(entries), context->patience()));
  co_return wanted.is_open ? RecordedRestore::kOpen : RecordedRestore::kFinished;
}

}  // namespace

Task<Result<void>> back_up_recoveries(ClientContext* context, Manifest* manifest) {
  const Result<Recoveries> known = co_await client::read_recoveries(context->cluster, context->patience());
  if (!known) {
    const bool is_needed = manifest->sql && manifest->sql->group.empty();
    if (!is_needed && !context->stop.stop_requested()) co_return Result<void>();
    co_return fail(known.error().within("cannot read the recoveries of the cluster"));
  }
  for (const Recovery& recovery : *known) manifest->recoveries.merge(recovery_entries(inherited(recovery)));
  co_return Result<void>();
}

bool is_cluster_in_use(const std::vector<client::TopicPtr>& topics, const Manifest& manifest, bool resumes) {
  return std::ranges::any_of(topics, [&](const client::TopicPtr& topic) {
    return !topic->name.starts_with('_') &&
           !(resumes && std::ranges::count(manifest.topics, topic->name, &BackupTopic::name) > 0);
  });
}

Task<Result<RecordedRestore>> record_restore(ClientContext* context, RestoreRecordInput input) {
  // Apache Kafka would store the entries as unknown options.
  if (!input.is_supported) co_return RecordedRestore::kNone;
  const Result<RecordedRestore> recorded = co_await store_restore_record(context, &input);
  if (recorded) co_return recorded;
  const ErrorCode code = recorded.error().code();
  // A dedicated controller of an earlier release rejects the keys.
  if (code == ErrorCode::kClusterAuthorizationFailed || code == ErrorCode::kInvalidConfig || code == ErrorCode::kPolicyViolation)
    co_return RecordedRestore::kNone;
  co_return fail(recorded.error().within("cannot record the recovery"));
}

}  // namespace weir::backup
