// Validates, commits, deletes and expires the offsets of all groups. Also expires empty groups that have no offsets left.
//
// Owner: GroupCoordinator.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - An offset is visible only after its record is committed; a transactional offset only after its commit marker.
// - A deletion also covers offsets that are appended but not yet committed.
// - Nothing in a group expires while the group has uncommitted writes.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group_store.h"
#include "weir/record/control.h"
#include "weir/runtime/task_group.h"

namespace weir::coordinator {

// An OffsetCommit or TxnOffsetCommit request.
struct Commit {
  std::string group;
  group::Identity identity;
  int32_t generation = -1;  // the generation (classic protocol) or the member epoch
  std::vector<OffsetChange> changes;
  std::optional<InTransaction> transaction;  // if set, the offsets take effect when the transaction commits
  bool has_member_epoch = false;             // true for OffsetCommit version 9 and later
  // Receives the partitions that are rejected individually, while the others are committed. If null, one rejected partition fails
  // the whole commit.
  std::map<OffsetPlace, ErrorCode>* rejected = nullptr;
  // Set by a mirror. The commit fails with kUnknownMemberId if the group has members, or a commit of its own since that time.
  // With 0, former members count too.
  TimestampMs mirrored_since = kNoTimestamp;
};

class OffsetManager {
 public:
  OffsetManager(GroupServices services, GroupStore& store)
      : services_(services), store_(store), tasks_(services.environment.executor) {}

  // Starts the periodic expiration.
  void start() { tasks_.spawn(&OffsetManager::expire_periodically, this); }
  void resign() { stop_.request_stop(); }
  // Waits for the expiration task. Call resign() first.
  Task<void> stop();

  Task<Result<void>> commit(Commit commit);
  // Returns one error code per partition. Errors: kInvalidGroupId, kGroupIdNotFound, kNonEmptyGroup.
  Task<Result<std::vector<ErrorCode>>> delete_offsets(std::string group, std::vector<OffsetPlace> places);
  // Validates the member of an OffsetFetch request. A request without a member is always allowed. `group` may be null.
  static ErrorCode check_fetch(const GroupEntry* group, const std::optional<std::string>& member_id, int32_t member_epoch);

  // Queues a transaction marker in a partition of __consumer_offsets. Errors: kNotCoordinator, or any error from
  // PartitionWriter::append().
  Result<std::shared_ptr<WriteOutcome>> end_transaction(PartitionIndex index, const record::MarkerBatch& marker,
                                                        int8_t transaction_version);
  // Waits until the effect of a marker from end_transaction() is visible to OffsetFetch.
  Task<Result<void>> wait_visible(std::shared_ptr<WriteOutcome> outcome) const { return store_.wait(std::move(outcome)); }

  // Writes tombstones for the offsets of a deleted topic: now if the partition is loaded, otherwise after the load.
  void on_topic_deleted(GroupPartition& partition, const DeletedTopic& topic);

 private:
  ErrorCode check_commit(GroupEntry& entry, Commit& commit) const;
  static Task<void> expire_periodically(OffsetManager* self);
  void expire_partition(GroupPartition& partition);
  void expire_group(GroupEntry& entry, std::vector<std::string>& groups_without_records);

  GroupServices services_;
  GroupStore& store_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::coordinator
