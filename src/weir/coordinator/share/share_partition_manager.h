// The share partitions and share sessions of this broker.
//
// Owner: the node. Subscribes to the metadata service after the PartitionManager.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A share partition stays in memory while its group has a session on this broker. It also stays for a limited time if it
//   has unsaved changes, and until its dead letters are written. Otherwise it is evicted and loaded again on demand.
// - The records of a closed session are released immediately.
#pragma once

#include "weir/coordinator/share/dead_letter_recovery.h"
#include "weir/coordinator/share/sessions.h"
#include "weir/coordinator/share/share_partition_driver.h"

namespace weir::coordinator::share {

// The number of records acknowledged since startup, by acknowledgement type.
struct AckCounts {
  int64_t accepted = 0;
  int64_t released = 0;
  int64_t rejected = 0;
  void add(std::span<const Acknowledgement> batches);
};

struct DeadLetterStatus {
  DeadLetterCounts counts;
  int64_t pending = 0;
  ErrorCode error = ErrorCode::kNone;  // of the configuration, or of writes that fail repeatedly
};

class SharePartitionManager final : public metadata::MetadataSubscriber, Sessions::Owner, DeadLetterRecovery::Owner {
 public:
  SharePartitionManager(ShareServices services, const Options& options);

  // See Sessions::begin().
  Result<SessionRef> begin(const MemberKey& key, int32_t epoch, const runtime::StopToken& connection) {
    return sessions_.begin(key, epoch, connection);
  }
  // Closes the session and releases its records.
  void close(SessionRef session);
  // Releases the records that a request acquired after its session was closed, unless the member has a new session.
  void release_records(const Session& session);

  using Ref = std::shared_ptr<SharePartitionDriver>;
  // Returns the driver of a share partition. Fails with a partition error if this broker is not the leader.
  Result<Ref> find(const ShareKey& key);

  size_t sessions() const { return sessions_.size(); }
  AckCounts& ack_counts() { return ack_counts_; }
  const AckCounts& ack_counts() const { return ack_counts_; }
  // Has an entry for each group with a dead-letter topic.
  std::map<std::string, DeadLetterStatus> dead_letter_status() const;

  Task<void> on_metadata(const metadata::MetadataDelta& delta, metadata::ImageRef image) override;

  void resign();
  // Waits for all background tasks. Call resign() first.
  Task<void> stop();

 private:
  void on_connection_closed(SessionRef session) override { close(std::move(session)); }
  Task<Result<void>> load(ShareKey key, rpc::Patience patience) override;
  template <typename Visit>
  void for_each_partition_of(std::string_view group, Visit visit);
  void evict_if_unused(const std::string& group);
  static Task<void> evict_group(SharePartitionManager* self, std::string group);
  bool evict_partitions(const std::string& group, bool is_overdue);

  ShareServices services_;
  PlantedBugs planted_;
  bool resigned_ = false;
  Sessions sessions_;
  AckCounts ack_counts_;
  DeadLetterWriter dead_letters_;
  std::map<ShareKey, Ref> partitions_;
  std::map<std::string, uint64_t> evictions_;  // the number of the one task that may evict each group
  uint64_t next_eviction_ = 0;
  runtime::StopSource stop_;
  DeadLetterRecovery recovery_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::coordinator::share
