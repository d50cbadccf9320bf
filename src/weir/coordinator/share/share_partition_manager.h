// The partitions that share groups read from this broker, and the members that do.
//
// Owner    node. Shard    the broker shard.
// Holds    - a state is here while the group has a session, or something of it is not saved; else it is read again
//          - the records of a session that ends are there for others at once
#pragma once

#include "weir/coordinator/share/sessions.h"
#include "weir/coordinator/share/share_partition_driver.h"

namespace weir::coordinator::share {

// Records by what members said of them, since the start.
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
  // What it has goes back.
  void close(SessionRef session);
  // A request of a session that is over took records all the same: they go back, unless its member has another one.
  void release_records(const Session& session);

  using Ref = std::shared_ptr<SharePartitionDriver>;
  // Errors: those of the partition, when this broker does not lead it.
  Result<Ref> find(const ShareKey& key);

  size_t sessions() const { return sessions_.size(); }
  AckCounts& ack_counts() { return ack_counts_; }
  const AckCounts& ack_counts() const { return ack_counts_; }

  void resign();
  // Resolves when no task of ours is left; after resign().
  Task<void> stop();

 private:
  void on_lost(SessionRef session) override { close(std::move(session)); }
  template <typename Visit>
  void for_each_of(std::string_view group, Visit visit);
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
