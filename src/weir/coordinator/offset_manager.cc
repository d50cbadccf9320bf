#include "weir/coordinator/offset_manager.h"

#include <set>

#include "weir/base/assert.h"
#include "weir/base/retention_readers.h"
#include "weir/coordinator/group/consumer/consumer_group.h"
#include "weir/coordinator/group/streams/streams_group.h"
#include "weir/coordinator/held_offsets.h"
#include "weir/coordinator/mirror_commit.h"
#include "weir/coordinator/share/share_group.h"
#include "weir/metadata/mirrors.h"
#include "weir/storage/log_options.h"

namespace weir::coordinator {
namespace {

// Removes the changes for which `check(const OffsetChange&)` returns an error. Returns the error of the commit as a whole.
template <typename Check>
ErrorCode reject_partitions(Commit& commit, Check check) {
  ErrorCode last = ErrorCode::kNone;
  std::erase_if(commit.changes, [&](const OffsetChange& change) {
    const ErrorCode error = check(change);
    if (error == ErrorCode::kNone) return false;
    last = error;
    if (commit.rejected != nullptr) commit.rejected->emplace(change.place, error);
    return true;
  });
  return commit.rejected == nullptr ? last : ErrorCode::kNone;
}

ErrorCode check_consumer_commit(const consumer::State& group, Commit& commit, const metadata::MetadataImage& image) {
  const consumer::CommitCheck check =
      consumer::check_commit(group, commit.identity.member_id, commit.generation, commit.has_member_epoch);
  if (check.error != ErrorCode::kNone || check.member_to_check == nullptr) return check.error;
  return reject_partitions(commit, [&](const OffsetChange& change) {
    // Transactional commits before version 6 identify topics by name only.
    const metadata::Topic* const topic = image.topic(std::string_view(change.place.topic));
    const bool has_id = change.value && !change.value->topic_id.is_zero();
    const Uuid id = has_id ? change.value->topic_id : topic == nullptr ? kZeroUuid : topic->id;
    return consumer::may_commit(*check.member_to_check, commit.generation, {id, change.place.partition});
  });
}

ErrorCode check_streams_commit(const streams::State& group, Commit& commit) {
  const streams::CommitCheck check =
      streams::check_commit(group, commit.identity.member_id, commit.generation, commit.has_member_epoch);
  if (check.error != ErrorCode::kNone || check.member_to_check == nullptr) return check.error;
  return reject_partitions(commit, [&](const OffsetChange& change) {
    return streams::may_commit(group, *check.member_to_check, commit.generation, change.place.topic, change.place.partition);
  });
}

bool is_used_locally(const GroupEntry& entry, TimestampMs since) {
  if (entry.has_members() || entry.offsets.has_undecided()) return true;
  if (since == 0 && (entry.modern != nullptr || entry.state.generation > 0)) return true;
  for (const auto& [topic, partitions] : entry.offsets.topics()) {
    for (const auto& [index, offset] : partitions) {
      if (!offset.is_mirrored && offset.commit_time >= since) return true;
    }
  }
  return false;
}

// A mirror repeats its commits. Unchanged offsets are written only so that they do not expire before those of the source.
void drop_repeated_offsets(const Offsets& offsets, Commit& commit) {
  constexpr int64_t kRefreshIntervalMs = 600'000;
  std::erase_if(commit.changes, [&](const OffsetChange& change) {
    if (!change.value) return false;
    const CommittedOffset* const old = offsets.find(change.place.topic, change.value->topic_id, change.place.partition);
    return old != nullptr && old->is_mirrored && old->offset == change.value->offset && old->metadata == change.value->metadata &&
           change.value->commit_time - old->commit_time < kRefreshIntervalMs;
  });
}

// Keeps the time and the origin of each offset, so that is_used_locally() does not change.
ErrorCode prepare_lowering(const Offsets& offsets, Commit& commit, const metadata::MetadataImage& image) {
  for (const OffsetChange& change : std::exchange(commit.changes, {})) {
    if (!change.value) continue;
    const std::optional<MirrorTopic> topic = metadata::find_mirror_topic(image, change.value->topic_id);
    if (!topic || topic->phase == MirrorPhase::kMirroring || !topic->is_read_only()) return ErrorCode::kPolicyViolation;
    const CommittedOffset* const old = offsets.find(change.place.topic, change.value->topic_id, change.place.partition);
    if (old == nullptr || old->offset < change.value->offset) continue;
    CommittedOffset lowered = *old;
    lowered.offset = change.value->offset;
    lowered.leader_epoch = kNoLeaderEpoch;
    lowered.record_at = kNoOffset;
    commit.changes.push_back({change.place, std::move(lowered)});
  }
  return ErrorCode::kNone;
}

}  // namespace

Task<void> OffsetManager::stop() {
  WEIR_ASSERT(stop_.stop_requested());
  (void)co_await tasks_.join();
}

ErrorCode OffsetManager::check_fetch(const GroupEntry* group, const std::optional<std::string>& member_id, int32_t member_epoch) {
  if (!member_id && member_epoch < 0) return ErrorCode::kNone;
  if (const auto* const current = group_as<streams::StreamsGroup>(group))
    return streams::check_fetch(current->group(), member_id.value_or(""), member_epoch);
  if (const auto* const current = group_as<consumer::ConsumerGroup>(group))
    return consumer::check_fetch(current->group(), member_id.value_or(""), member_epoch);
  return ErrorCode::kNone;
}

ErrorCode OffsetManager::check_commit(GroupEntry& entry, Commit& commit) const {
  const bool is_share_group = group_as<share::ShareGroup>(&entry) != nullptr;
  if (commit.mirrored_since >= 0) {
    const bool lowers = commit.mirrored_since == kLoweringCommit;
    if (!lowers && (is_share_group || is_used_locally(entry, commit.mirrored_since))) return ErrorCode::kUnknownMemberId;
    // A local commit may be among them.
    if (entry.partition.groups_with_pending_writes().contains(commit.group)) return ErrorCode::kCoordinatorLoadInProgress;
    if (lowers) return prepare_lowering(entry.offsets, commit, services_.context.image());
    drop_repeated_offsets(entry.offsets, commit);
  }
  if (is_share_group) return ErrorCode::kGroupIdNotFound;
  // A transactional commit may omit the member. Every version that identifies the member also supports member epochs.
  const bool is_anonymous = commit.generation < 0 && commit.identity.member_id.empty() && !commit.identity.instance_id;
  if (commit.transaction && entry.modern != nullptr) {
    if (is_anonymous) return ErrorCode::kNone;
    commit.has_member_epoch = true;
  }
  if (const auto* const current = group_as<consumer::ConsumerGroup>(&entry))
    return check_consumer_commit(current->group(), commit, services_.context.image());
  if (const auto* const current = group_as<streams::StreamsGroup>(&entry)) return check_streams_commit(current->group(), commit);
  return group::check_commit(entry.state, commit.identity, commit.generation, services_.now(), commit.transaction.has_value());
}

Task<Result<void>> OffsetManager::commit(Commit commit) {
  // A reset would not move the object, but could end its retention hold.
  for (const OffsetChange& change : commit.changes) {
    if (commit.mirrored_since < 0 && change.value && !change.value->metadata.starts_with(kSqlOffsetMarker))
      WEIR_CO_CHECK(check_group_not_reserved(commit.group));
  }
  WEIR_CO_TRY(GroupPartition* const partition, store_.partition_for(commit.group));
  GroupEntry* found = partition->find(commit.group);
  if (found == nullptr) {
    if (commit.generation >= 0) co_return fail(ErrorCode::kGroupIdNotFound);
    if (commit.changes.empty()) co_return Result<void>();  // an empty commit does not create a group
    found = &partition->find_or_create(commit.group);
  }
  const ErrorCode rejected = check_commit(*found, commit);
  if (rejected != ErrorCode::kNone && !services_.options.planted.stale_commits) co_return fail(rejected);
  partition->arm(*found);
  if (commit.changes.empty()) co_return Result<void>();
  const std::optional<InTransaction>& transaction = commit.transaction;
  OffsetsBatch batch(services_.environment.clock.wall_ms(), services_.options.compression, transaction);
  for (const OffsetChange& change : commit.changes) WEIR_CO_CHECK(batch.add(commit.group, change));
  const auto outcome = std::make_shared<WriteOutcome>();
  GroupWrite write{.group = commit.group,
                   .changes = std::move(commit.changes),
                   .producer_id = transaction ? transaction->producer_id : kNoProducerId,
                   .counter = &services_.metrics.offset_commits,
                   .outcome = outcome};
  const storage::AppendInfo info{.guard = transaction ? transaction->guard : storage::TransactionGuard::kUnchecked};
  WEIR_CO_CHECK(partition->append(std::move(batch), std::move(write), info));
  co_return co_await store_.wait(outcome);
}

Task<Result<std::vector<ErrorCode>>> OffsetManager::delete_offsets(std::string group, std::vector<OffsetPlace> places) {
  if (group.empty()) co_return fail(ErrorCode::kInvalidGroupId);
  WEIR_CO_TRY(const GroupEntry* const found, store_.find(group));
  if (found == nullptr || found->is_dead()) co_return fail(ErrorCode::kGroupIdNotFound);
  // Earlier releases accepted commits for share groups. Those offsets can still be fetched and deleted.
  if (group_as<share::ShareGroup>(found) != nullptr && found->offsets.empty()) co_return fail(ErrorCode::kGroupIdNotFound);
  std::optional<std::set<std::string, std::less<>>> subscribed = std::set<std::string, std::less<>>();
  if (found->state.phase != group::Phase::kEmpty) {
    if (!found->state.uses_consumer_protocol()) co_return fail(ErrorCode::kNonEmptyGroup);
    subscribed = subscribed_topics(found->state);
  }
  GroupPartition& partition = found->partition;
  GroupWrite write{.group = group, .counter = &services_.metrics.offset_deletions, .outcome = std::make_shared<WriteOutcome>()};
  OffsetsBatch batch = partition.new_batch();
  const std::set<OffsetPlace> known = partition.partitions_with_offsets(*found);
  std::vector<ErrorCode> codes;
  for (const OffsetPlace& place : places) {
    const bool is_subscribed = found->modern != nullptr ? found->modern->is_subscribed_to(place.topic)
                                                        : !subscribed || subscribed->contains(place.topic);
    codes.push_back(is_subscribed ? ErrorCode::kGroupSubscribedToTopic : ErrorCode::kNone);
    if (is_subscribed || !known.contains(place)) continue;
    write.changes.push_back({place, std::nullopt});
    WEIR_CO_CHECK(batch.add(group, write.changes.back()));
  }
  if (batch.empty()) co_return codes;
  const auto outcome = write.outcome;
  WEIR_CO_CHECK(partition.append(std::move(batch), std::move(write)));
  WEIR_CO_CHECK(co_await store_.wait(outcome));
  co_return codes;
}

Result<std::shared_ptr<WriteOutcome>> OffsetManager::end_transaction(PartitionIndex index, const record::MarkerBatch& marker,
                                                                     int8_t transaction_version) {
  if (GroupPartition* const partition = store_.loaded_partition(index))
    return partition->append_marker(marker, transaction_version);
  // Reload the partition if it was unloaded after a failure: there may be no client whose FindCoordinator would do that.
  store_.coordinator_runtime().on_metadata(services_.context.image());
  return fail(ErrorCode::kNotCoordinator);
}

void OffsetManager::on_topic_deleted(GroupPartition& partition, const DeletedTopic& topic) {
  if (!partition.is_loaded()) return partition.defer_topic_deletion(topic);
  const auto busy = partition.groups_with_pending_writes();
  for (const auto& [id, entry] : partition.groups()) {
    const Offsets& offsets = entry->offsets;
    if (!offsets.topics().contains(topic.name) && !offsets.has_undecided() && !busy.contains(id)) continue;
    GroupWrite write{.group = id};
    OffsetsBatch batch = partition.new_batch();
    Result<void> queued;
    for (const OffsetPlace& place : partition.partitions_with_offsets(*entry, &topic)) {
      write.changes.push_back({place, std::nullopt});
      if (queued) queued = batch.add(id, write.changes.back());
    }
    if (batch.empty()) continue;
    if (queued) queued = partition.append(std::move(batch), std::move(write));
    if (queued) continue;
    services_.environment.log.warning("could not delete the offsets of deleted topic {} from group {}: {}", topic.name, id,
                                      queued.error().describe());
  }
}

Task<void> OffsetManager::expire_periodically(OffsetManager* self) {
  runtime::Executor& executor = self->services_.environment.executor;
  const Duration interval = storage::duration_of_ms(self->services_.options.retention_check_ms);
  while (co_await runtime::sleep_until(executor, executor.now() + interval, self->stop_.token())) {
    self->store_.for_each_partition([self](GroupPartition& partition) { self->expire_partition(partition); });
  }
}

void OffsetManager::expire_partition(GroupPartition& partition) {
  if (!partition.is_loaded() || partition.is_closed()) return;
  std::vector<std::string> groups_without_records;
  const auto busy = partition.groups_with_pending_writes();
  for (const auto& [id, entry] : partition.groups()) {
    // A tombstone appended after an uncommitted offset would undo that commit.
    if (!busy.contains(id)) expire_group(*entry, groups_without_records);
  }
  for (const std::string& id : groups_without_records) partition.remove(id);
}

// An empty group without records needs no tombstone. It is added to `unrecorded` for the caller to remove.
void OffsetManager::expire_group(GroupEntry& entry, std::vector<std::string>& groups_without_records) {
  if (group_as<share::ShareGroup>(&entry) != nullptr) return;  // its offsets are in the share coordinator and do not expire
  const std::string& id = entry.state.id;
  std::vector<OffsetPlace> due =
      expired(entry.state, entry.offsets, services_.options.retention_ms, services_.environment.clock.wall_ms());
  if (entry.modern != nullptr)
    std::erase_if(due, [&](const OffsetPlace& place) { return entry.modern->is_subscribed_to(place.topic); });
  std::erase_if(due, [&](const OffsetPlace& place) { return is_held_offset(services_.context.image(), place.topic, id); });
  WEIR_ASSERT(due.size() <= entry.offsets.count(), id, due.size(), entry.offsets.count());
  const bool deletes_group = due.size() == entry.offsets.count() && !entry.offsets.has_undecided() && !entry.has_members() &&
                             entry.state.pending_members.empty();
  if (deletes_group && due.empty() && !entry.state.protocol_type && entry.modern == nullptr)
    return groups_without_records.push_back(id);
  if (due.empty() && !deletes_group) return;
  GroupWrite write{.group = id, .deletes_group = deletes_group, .counter = &services_.metrics.offset_expirations};
  OffsetsBatch batch = entry.partition.new_batch();
  Result<void> queued;
  for (const OffsetPlace& place : due) {
    write.changes.push_back({place, std::nullopt});
    if (queued) queued = batch.add(id, write.changes.back());
  }
  if (deletes_group && queued) queued = add_tombstones(entry, batch);
  if (queued) queued = entry.partition.append(std::move(batch), std::move(write));
  if (!queued) {
    services_.environment.log.warning("could not delete the expired offsets of group {}: {}", id, queued.error().describe());
  } else if (deletes_group) {
    (void)group::end(entry.state, ErrorCode::kCoordinatorNotAvailable, services_.now());
  }
}

}  // namespace weir::coordinator
