// What a partition needs from tiered storage. The module `tier` implements it.
//
// Owner: the partition. A caller keeps a copy of the pointer across a co_await.
//
// Shard: the broker shard.
//
// Errors: every failure of the object store is kKafkaStorageError, so that clients retry and keep their position.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "weir/metadata/image.h"
#include "weir/storage/log.h"

namespace weir::replication {

class Partition;

struct RemoteRead {
  storage::ReadResult batches;
  std::vector<storage::AbortedTransaction> aborted;
};

struct RemoteExtent {
  Offset end = kNoOffset;  // kNoOffset without tiered records
  TimestampMs largest_timestamp = kNoTimestamp;
};

struct RemoteStatus {
  int64_t tiered_bytes = -1;  // known only to a leader that has read the manifest
  int64_t pending_bytes = 0;  // the local segments that are not known to be uploaded, including the active one
  int64_t blocked_bytes = 0;  // of those, the ones that a long transaction holds back on the leader
  int64_t write_rate = 0;     // the recent growth of the log, in bytes per second
  Duration waiting{0};        // how long uploads or deletions have been pending without a pause
  std::string error;          // why segments are not uploaded or deleted
  std::string read_error;     // why tiered records could recently not be read
};

class RemoteLog {
 public:
  virtual ~RemoteLog() = default;

  // Like storage::Log::read(), but never waits. Returns nullopt while the batches are downloaded, and then calls
  // Partition::on_remote_loaded().
  virtual Result<std::optional<RemoteRead>> read(Offset from, Offset below, size_t bytes_max, bool at_least_one_batch) = 0;
  // The first record in [from, below) whose timestamp is at least `target`.
  virtual runtime::Task<Result<std::optional<storage::TimestampOffset>>> find_timestamp(TimestampMs target, Offset from,
                                                                                        Offset below, Deadline deadline) = 0;
  virtual runtime::Task<Result<RemoteExtent>> extent(Deadline deadline) = 0;
  virtual RemoteStatus status() const = 0;

  // Replaces storage::Log::apply_retention(). Does not wait for the object store.
  virtual runtime::Task<Result<int>> apply_retention(storage::RetentionHold* hold) = 0;
  // The leader has the follower's next record only in tiered storage.
  virtual void on_offset_moved() = 0;
  // The follower has all committed records.
  virtual void on_caught_up() = 0;
  // Ends all waits. The partition is not used afterwards.
  virtual void close() = 0;
};

class RemoteLogs {
 public:
  // Called after Partition::apply(), before the next request.
  virtual void update(Partition& partition, const metadata::Partition& state, const metadata::MetadataImage& image) = 0;

 protected:
  ~RemoteLogs() = default;
};

}  // namespace weir::replication
