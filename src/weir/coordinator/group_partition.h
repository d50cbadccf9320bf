// The groups of one partition of __consumer_offsets that this broker leads, in one epoch of its leadership.
//
// Owner    the Keeper of GroupCoordinator.
// Shard    the broker shard.
// Holds    - what is in `groups` is committed; what is not yet is in `writer`
//          - once gone it stays gone: nobody waits in it, no timer is armed
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "weir/base/metrics.h"
#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group/modern/modern_group.h"
#include "weir/coordinator/offsets.h"
#include "weir/coordinator/offsets_log.h"
#include "weir/coordinator/partition_writer.h"
#include "weir/coordinator/runtime/coordinator_partition.h"
#include "weir/record/control.h"
#include "weir/runtime/event.h"

namespace weir::coordinator {

class GroupCoordinator;
struct GroupPartition;

struct WriteOutcome;

struct GroupEntry final : runtime::Timer {
  GroupEntry(GroupCoordinator& coordinator, GroupPartition& home) : owner(coordinator), home(home) {}
  void on_fire() override;
  bool has_members() const { return modern != nullptr ? modern->member_count() > 0 : state.phase != group::Phase::kEmpty; }
  MonoTime wake_at() const { return modern == nullptr ? state.wake_at : std::min(state.wake_at, modern->wake_at()); }

  GroupCoordinator& owner;
  GroupPartition& home;
  group::GroupState state;                      // of a classic group; empty when it is one of the new protocols
  std::unique_ptr<modern::ModernGroup> modern;  // of the new protocols; null when it is a classic one
  Offset last_row = kNoOffset;                  // of the new protocols: what an answer about the group waits for,
  std::shared_ptr<WriteOutcome> last_outcome;   // and how it ends
  Offsets offsets;
  MonoTime armed_for = kFarFuture;
  group::History history;
};

// How a write ended, for the request that waits for it.
struct WriteOutcome {
  runtime::Event done;
  Result<void> result;
};

// A batch that was appended, and what becomes true when it is committed.
struct GroupWrite {
  std::string group;
  std::vector<OffsetChange> changes;
  uint64_t group_write = 0;  // to be told to the group's machine; 0: nothing to tell
  bool deletes_group = false;
  ProducerId producer_id = kNoProducerId;  // whose transaction decides about the changes
  std::optional<bool> ends_committed;      // it ends that transaction
  Counter* counter = nullptr;              // of such changes
  std::shared_ptr<WriteOutcome> outcome;
};

// What records say while the partition is loaded.
struct GroupLoad {
  MonoTime began;
  GroupEntry* last = nullptr;  // records of one group mostly follow one another
  size_t unknown = 0;
};

struct GroupPartition final : CoordinatorPartition, PartitionWriter<GroupWrite>::Listener {
  GroupPartition(GroupCoordinator& coordinator, WriterPlace place);
  void on_record(const record::BatchView& batch, const record::Record& one) override;
  void opened() override;
  void closed() override;
  void on_committed(GroupWrite& write, Offset last) override;
  void on_given_up(GroupWrite& write) override;
  void on_lost() override;

  // The groups that have writes under way.
  std::set<std::string, std::less<>> busy_groups() const;
  // Where `group` has positions, those that are not committed yet among them: what a tombstone now must cover. With `only`
  // those of that topic.
  std::set<OffsetPlace> places_of(const GroupEntry& group, const DeletedTopic* only = nullptr) const;

  GroupCoordinator& owner;
  const PartitionIndex partition;
  std::unique_ptr<GroupLoad> load;  // until it is loaded
  bool loaded = false;
  bool gone = false;
  Offset committed = kNoOffset;  // of our own records
  std::map<std::string, std::unique_ptr<GroupEntry>, std::less<>> groups;
  std::map<ProducerId, std::set<std::string>> in_transactions;  // groups that have positions which a marker decides
  std::vector<DeletedTopic> deleted_meanwhile;                  // while it was loaded; their positions go when it is
  const std::shared_ptr<PartitionWriter<GroupWrite>> writer;

 private:
  friend class GroupCoordinator;
  void on_marker(ProducerId producer, const record::Record& marker);
  void end_transaction(ProducerId producer, bool is_committed);
  void hold(ProducerId producer, const std::string& group, const OffsetChange& change);
  void apply(const OffsetRecord& read);
  void apply(const ModernRecord& read);
  GroupEntry& loading(const std::string& group);
};

}  // namespace weir::coordinator
