// The share partition states stored in one partition of __share_group_state.
//
// Owner: the CoordinatorRuntime of ShareCoordinator.
//
// Shard: runs on the broker shard.
//
// Format: docs/formats/share-state.md
//
// Invariants:
// - Each state is written as a snapshot after Options::updates_per_snapshot updates. Records before the oldest current snapshot
//   are obsolete.
// - Writes with an old leader epoch or state epoch are fenced.
#pragma once

#include <map>
#include <optional>

#include "weir/coordinator/runtime/coordinator_partition.h"
#include "weir/coordinator/runtime/coordinator_runtime.h"
#include "weir/coordinator/runtime/record_writer.h"
#include "weir/coordinator/share/saved_state.h"

namespace weir::coordinator::share {

struct ShareKey {
  std::string group;
  Uuid topic;
  PartitionIndex partition;
  friend auto operator<=>(const ShareKey&, const ShareKey&) = default;
  // The FindCoordinator key, which also determines the partition of the state topic.
  std::string text() const;
};

class ShareStatePartition final : public CoordinatorPartition {
 public:
  ShareStatePartition(WriterPlace place, codec::Codecs& codecs, int32_t updates_per_snapshot);

  // Each mutator returns the offset that must be committed before the response is sent. Errors, besides any from
  // RecordWriter::write():
  // - kFencedStateEpoch: the state has a different epoch (for initialize(): a later one)
  // - kFencedLeaderEpoch: a later leader has accessed the state
  // - kInvalidRequest: the state is not initialized
  Result<Offset> initialize(const ShareKey& key, int32_t state_epoch, Offset start);
  Result<Offset> update_leader_epoch(const ShareKey& key, LeaderEpoch leader_epoch);
  Result<Offset> update(const ShareKey& key, int32_t state_epoch, LeaderEpoch leader_epoch, const StateUpdate& update);
  Result<Offset> remove(const ShareKey& key);
  // Returns null if the state does not exist.
  const SavedState* find(const ShareKey& key) const;
  size_t size() const { return entries_.size(); }

  Task<Result<void>> wait_committed(Offset offset) { return writer_.wait_committed(offset); }

  // Deletes the states of a deleted topic: now if the partition is loaded, otherwise after the load.
  void delete_topic(Uuid topic);
  // Returns the offset of the first record that is still needed. First rewrites old snapshots that retain many obsolete records.
  Offset first_required_offset();
  Offset end() const { return end_; }

  bool is_open() const { return is_open_; }
  const storage::TopicPartition& name() const { return name_; }
  LeaderEpoch epoch() const { return epoch_; }

  void on_record(const record::BatchView& batch, const record::Record& one) override;
  void on_loaded() override;
  void on_unloaded() override;

 private:
  struct Entry {
    SavedState state;
    int32_t snapshot_epoch = 0;
    int32_t updates = 0;  // number of updates since the snapshot
    TimestampMs create_time = kNoTimestamp;
    Offset snapshot;
    Offset last_offset;  // offset of the state's last record
  };

  Result<Offset> write_snapshot(const ShareKey& key, Entry& entry);
  Result<Offset> write_change(const ShareKey& key, Entry& entry, const StateUpdate& update, LeaderEpoch leader_epoch);
  Result<Offset> write(SharedBytes key, const std::optional<SharedBytes>& value);
  Result<void> read(const record::Record& one);

  runtime::Clock& clock_;
  codec::Codecs& codecs_;
  const Logger log_;
  int32_t updates_per_snapshot_;
  const storage::TopicPartition name_;
  const LeaderEpoch epoch_;
  RecordWriter writer_;
  bool is_open_ = false;
  Offset end_{0};
  std::map<ShareKey, Entry> entries_;
  std::vector<Uuid> deleted_topics_;  // deleted during the load
};

}  // namespace weir::coordinator::share
