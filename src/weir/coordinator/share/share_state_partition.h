// The state of share partitions as one partition of __share_group_state keeps it.
//
// Owner    Keeper of ShareStates.
// Shard    the broker shard.
// Format   docs/formats/share-state.md
// Holds    - a state is whole once in Options::updates_per_snapshot records; what lies before the oldest of these is not needed
//          - who led the partition of a topic before, or knew it before an administrator changed it, changes nothing any more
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
  // As FindCoordinator names it; the partition of the state topic goes by it.
  std::string text() const;
};

class ShareStatePartition final : public CoordinatorPartition {
 public:
  // `on_lost` must close the book (Keeper::give_up).
  ShareStatePartition(WriterPlace place, codec::Codecs& codecs, int32_t updates_per_snapshot, UnloadPartition on_lost);

  // Each returns an offset: the answer waits until that is committed. Errors: those of Ledger::write(), and
  //   kFencedStateEpoch  the state has another epoch (initialize: a later one)
  //   kFencedLeaderEpoch  a later leader has been here
  //   kInvalidRequest    nobody initialised it
  Result<Offset> initialize(const ShareKey& key, int32_t state_epoch, Offset start);
  Result<Offset> begin_reading(const ShareKey& key, LeaderEpoch leader_epoch);
  Result<Offset> update(const ShareKey& key, int32_t state_epoch, LeaderEpoch leader_epoch, const StateUpdate& update);
  Result<Offset> remove(const ShareKey& key);
  // nullptr: there is none.
  const SavedState* find(const ShareKey& key) const;
  size_t size() const { return entries_.size(); }

  Task<Result<void>> committed(Offset offset) { return writer_.committed(offset); }

  // The topic is gone; its states go, at once or when they are loaded.
  void delete_topic(Uuid topic);
  // The first record that is needed. States that hold back many records that are not are written anew.
  Offset needed_from();
  Offset end() const { return end_; }

  bool is_open() const { return is_open_; }
  const storage::TopicPartition& name() const { return name_; }
  LeaderEpoch epoch() const { return epoch_; }

  void on_record(const record::BatchView& batch, const record::Record& one) override;
  void opened() override;
  void closed() override;

 private:
  struct Entry {
    SavedState state;
    int32_t snapshot_epoch = 0;
    int32_t updates = 0;  // since the snapshot
    TimestampMs created = kNoTimestamp;
    Offset snapshot;
    Offset written;  // its last record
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
  std::vector<Uuid> deleted_topics_;  // while it was loaded
};

}  // namespace weir::coordinator::share
