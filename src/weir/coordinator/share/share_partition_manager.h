// The share partitions and share sessions of this broker.
//
// Owner: the node.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - A share partition stays in memory while its group has a session on this broker. It also stays for a limited time if it
//   has unsaved changes. Otherwise it is evicted and loaded again on demand.
// - The records of a closed session are released immediately.
#pragma once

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

class SharePartitionManager final : Sessions::Owner {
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

  void resign();
  // Waits for all background tasks. Call resign() first.
  Task<void> stop();

 private:
  void on_connection_closed(SessionRef session) override { close(std::move(session)); }
  template <typename Visit>
  void for_each_partition_of(std::string_view group, Visit visit);
  static Task<void> evict_group(SharePartitionManager* self, std::string group);

  ShareServices services_;
  PlantedBugs planted_;
  bool resigned_ = false;
  Sessions sessions_;
  AckCounts ack_counts_;
  std::map<ShareKey, Ref> partitions_;
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

}  // namespace weir::coordinator::share
