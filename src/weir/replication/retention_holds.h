// Applies retention to the partitions of topics with weir.retention.readers (docs/retention.md).
//
// Owner: PartitionManager.
//
// Shard: the broker shard.
//
// Invariants:
// - A round deletes only what the readers had passed when it began, unless it reports a limit.
// - A follower deletes only what its leader has deleted, unless its own disk is short of space.
// - Nothing is stored. The statuses and the counts of losses begin anew with each leader.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "weir/base/retention_readers.h"
#include "weir/replication/partition.h"
#include "weir/storage/retention_hold.h"

namespace weir::replication {

class PartitionManager;

struct HoldPolicy {
  RetentionReaders readers;
  storage::HoldLimits limits;
};

struct ReaderPosition {
  std::string name;         // a group; with `is_unknown` it may be a prefix
  Offset next = kNoOffset;  // kNoOffset holds everything
  bool is_unknown = false;  // its coordinator did not respond
};

struct HeldPartition {
  PartitionId id;
  std::shared_ptr<const HoldPolicy> policy;
  std::vector<ReaderPosition> readers = {};
};

class ReaderPositions {
 public:
  virtual ~ReaderPositions() = default;
  // Sets HeldPartition::readers. The partitions of one topic are adjacent.
  virtual Task<void> read(std::vector<HeldPartition>* partitions, Deadline deadline, runtime::StopToken stop) = 0;
};

// One reader of one partition, as of the last round.
struct HoldStatus {
  ReaderPosition reader;
  storage::ReaderHold hold = {};
  int64_t lost_records = 0;
  std::string last_loss = {};  // the offsets and the limit, for users
};

class RetentionHolds {
 public:
  // Of each partition, only the readers that are furthest behind are reported.
  static constexpr size_t kReportedReadersMax = 16;

  RetentionHolds(runtime::Environment& environment, PartitionManager& partitions)
      : environment_(environment), partitions_(partitions) {}

  // Call it when a partition is configured with a hold.
  void activate() { is_active_ = has_outdated_statuses_ = true; }
  // One round of retention.
  Task<void> apply(ReaderPositions* positions, runtime::StopToken stop);
  // Gives up holds in each log directory that nears its reserve. Call it every second. `reserve_bytes` is -1 for the default.
  Task<void> relieve_disks(ReaderPositions* positions, int64_t reserve_bytes, runtime::StopToken stop);
  // Updates the statuses between the rounds, if that is due. Deletes nothing. Call it every second.
  Task<void> refresh_statuses(ReaderPositions* positions, runtime::StopToken stop);

  // Empty unless this broker leads the partition.
  std::span<const HoldStatus> status(const Partition& partition) const;
  void add_metrics(std::string& text) const;

 private:
  struct Outcome;
  class Decider;

  Task<std::vector<HeldPartition>> with_readers(std::vector<HeldPartition> held, ReaderPositions* positions, Deadline deadline,
                                                runtime::StopToken stop);
  Task<Outcome> decide(const HeldPartition* held, int64_t yield_bytes, bool is_dry_run);
  Task<void> retain(const HeldPartition* held, int64_t yield_bytes, bool is_dry_run = false);
  void report_losses(const Partition& partition, Outcome& outcome);
  Task<void> relieve_disk(ReaderPositions* positions, size_t directory, storage::DiskUsage usage, runtime::StopToken stop);
  bool is_in_directory(const Partition& partition, size_t directory) const;
  int64_t expedite_deletions(size_t directory);

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  bool is_active_ = false;
  bool has_outdated_statuses_ = false;
  MonoTime refreshed_at_;
  std::map<PartitionId, std::vector<HoldStatus>> statuses_;
  std::map<size_t, int64_t> usable_bytes_;  // by directory, at the previous check
  std::array<uint64_t, 3> broken_ = {};     // by storage::HoldLimit
};

}  // namespace weir::replication
