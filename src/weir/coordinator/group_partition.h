// The groups of one partition of __consumer_offsets during one leader epoch of this broker. Loads them from the log, appends
// their records, and applies offset changes once they are committed.
//
// Owner: the CoordinatorRuntime of GroupStore.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - Nothing is appended until the partition is loaded, and writes are committed in offset order.
// - A group's offsets contain only committed records; uncommitted changes are held by the writer.
// - The records of a modern group are applied as soon as they are queued.
// - A closed partition stays closed, and no request waits for it.
//
// Format: docs/formats/consumer-offsets.md
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "weir/base/metrics.h"
#include "weir/coordinator/group_entry.h"
#include "weir/coordinator/group_services.h"
#include "weir/coordinator/offsets_log.h"
#include "weir/coordinator/partition_writer.h"
#include "weir/coordinator/runtime/coordinator_runtime.h"
#include "weir/record/control.h"

namespace weir::coordinator {

// An appended batch: the changes to apply when it is committed.
struct GroupWrite {
  std::string group;
  std::vector<OffsetChange> changes;
  uint64_t group_write = 0;  // ID of a classic group's write (group::Append); 0 if no group awaits the result
  bool deletes_group = false;
  ProducerId producer_id = kNoProducerId;  // set if the changes are transactional
  std::optional<bool> marker_is_commit;    // set for a transaction marker: true to commit, false to abort
  Counter* counter = nullptr;              // incremented by the number of changes
  std::shared_ptr<WriteOutcome> outcome;
};

// The events of a partition whose handling depends on the type of group.
class GroupListener {
 public:
  // Creates an empty group to replay records into.
  virtual std::unique_ptr<modern::ModernGroup> create_group(modern::Kind kind, const std::string& group) = 0;
  virtual void on_timer(GroupEntry& entry) = 0;
  // Called when the write of a classic group was committed (`error` is kNone) or has failed.
  virtual void on_group_write(GroupEntry& entry, uint64_t id, ErrorCode error) = 0;
  // Called after loading, for each topic that was deleted during the load.
  virtual void on_topic_deleted(GroupPartition& partition, const DeletedTopic& topic) = 0;
  // Called when the group's partition is being closed.
  virtual void on_unload(GroupEntry& entry) = 0;

 protected:
  ~GroupListener() = default;
};

class GroupPartition final : public CoordinatorPartition, PartitionWriter<GroupWrite>::Listener {
 public:
  using Groups = std::map<std::string, std::unique_ptr<GroupEntry>, std::less<>>;

  GroupPartition(WriterPlace place, GroupServices services, GroupListener& listener);

  void on_record(const record::BatchView& batch, const record::Record& one) override;
  void on_loaded() override;
  void on_unloaded() override;

  bool is_loaded() const { return load_ == nullptr; }
  bool is_closed() const { return is_closed_; }
  // Defers a topic deletion until the partition is loaded.
  void defer_topic_deletion(DeletedTopic topic);

  const Groups& groups() const { return groups_; }
  // Returns null if the group does not exist.
  GroupEntry* find(std::string_view group) const;
  GroupEntry& find_or_create(const std::string& group);
  // Removes a group that has no records in the log.
  void remove(const std::string& group) { groups_.erase(group); }

  // Arms the group's timer unless it is already armed early enough.
  void arm(GroupEntry& entry);
  void on_timer(GroupEntry& entry);

  OffsetsBatch new_batch() const { return OffsetsBatch(services_.environment.clock.wall_ms(), services_.options.compression); }
  // Queues `batch`; `write` is applied when it is committed. Propagates errors from PartitionWriter::append().
  Result<void> append(OffsetsBatch batch, GroupWrite write, const storage::AppendInfo& info = {});
  // Queues a transaction marker. Propagates errors from PartitionWriter::append().
  Result<std::shared_ptr<WriteOutcome>> append_marker(const record::MarkerBatch& marker, int8_t transaction_version);
  // Queues the tombstones of an empty group that is about to change its type. Its offsets are not affected.
  Result<void> append_tombstones(const GroupEntry& entry);
  // Queues `rows` as one batch and, if the group is a modern one, applies them immediately. With `replaces_classic` the batch
  // starts with the tombstone of the classic group.
  Result<void> write(GroupEntry& entry, const modern::Rows& rows, bool replaces_classic = false);
  // Updates the rebalance history after records were applied to a modern group. `before` is the previous group epoch.
  void record_epoch(GroupEntry& entry, int32_t before) const;
  // Whether a record that this leader appended is committed.
  bool is_committed(Offset offset) const { return offset <= committed_; }

  // The groups that have uncommitted writes.
  std::set<std::string, std::less<>> groups_with_pending_writes() const;
  // Returns the partitions for which `group` has an offset, including uncommitted and transactional offsets, because a deletion
  // must write a tombstone for each. If `only` is set, the result is limited to that topic.
  std::set<OffsetPlace> partitions_with_offsets(const GroupEntry& group, const DeletedTopic* only = nullptr) const;

 private:
  struct Load {
    MonoTime start_time;
    GroupEntry* last_group = nullptr;  // cached, because the records of a group are usually consecutive
    size_t unknown_records = 0;        // number of records of unknown types
    std::vector<DeletedTopic> deleted_topics;
  };

  void on_committed(GroupWrite& write, Offset last) override;
  void on_given_up(GroupWrite& write) override { finish(write, ErrorCode::kCoordinatorNotAvailable); }
  void on_lost() override { unload_(); }
  void finish(GroupWrite& write, ErrorCode error);

  void replay_offset(const OffsetRecord& read);
  void replay_modern(const ModernRecord& read);
  void replay_marker(ProducerId producer, const record::Record& marker);
  GroupEntry& entry_for_replay(const std::string& group);

  void add_pending_offset(ProducerId producer, const std::string& group, const OffsetChange& change);
  void end_transaction(ProducerId producer, bool commit);

  GroupServices services_;
  GroupListener& listener_;
  Callback<> unload_;
  const PartitionIndex index_;
  std::unique_ptr<Load> load_;  // null once loaded
  bool is_closed_ = false;
  Offset committed_ = kNoOffset;  // the last committed record that this leader appended
  Groups groups_;
  std::map<ProducerId, std::set<std::string>> groups_by_producer_;  // groups with pending offsets, by producer
  const std::shared_ptr<PartitionWriter<GroupWrite>> writer_;
};

// Adds the tombstones of an empty group of any type to `batch`. Its offsets are not included.
Result<void> add_tombstones(const GroupEntry& entry, OffsetsBatch& batch);

}  // namespace weir::coordinator
