// Replicates all partitions that this broker follows from one leader.
//
//   update changed positions -> Fetch (long poll) -> apply the responses -> wait for the write or fsync -> ...
//
// Owner: Replication, which has one Fetcher for each leader.
//
// Shard: the broker shard.
//
// Format: Fetch with a session (KIP-227) and the replica state (KIP-903); ListOffsets after OFFSET_OUT_OF_RANGE.
//
// Invariants:
// - A partition that cannot be fetched now is removed from the fetch session, so the leader sends nothing for a stale position.
// - A fetch offset never acknowledges records that a local crash could lose (see requires_sync()).
// - The log start offset in a request is durable. The leader assumes that a partition which the next request omits has adopted
//   the log start offset of the response, so the partition is repeated until it has.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "weir/protocol/fetch.h"
#include "weir/replication/follower_state.h"
#include "weir/replication/partition.h"
#include "weir/replication/start_offset_saver.h"
#include "weir/rpc/pool.h"
#include "weir/runtime/event.h"

namespace weir::replication {

class PartitionManager;

// The identity that this broker sends to leaders.
struct ReplicaIdentity {
  BrokerId id;
  BrokerEpoch epoch = kNoBrokerEpoch;
};

class Fetcher {
 public:
  static constexpr int32_t kWaitMs = 500;                 // replica.fetch.wait.max.ms
  static constexpr int32_t kBytesMin = 1;                 // replica.fetch.min.bytes
  static constexpr int32_t kBytesMax = 10 << 20;          // replica.fetch.response.max.bytes
  static constexpr int32_t kPartitionBytesMax = 1 << 20;  // replica.fetch.max.bytes
  static constexpr Duration kRequestTimeout = 30s;        // replica.socket.timeout.ms
  static constexpr Duration kRetryBackoff = 50ms;         // delay after a top-level error
  static constexpr Duration kThrottleBackoff = 100ms;     // delay before a throttled replica is checked again
  static constexpr Duration kSyncTimeout = 500ms;         // how long a slow disk may delay other partitions

  Fetcher(runtime::Environment& environment, PartitionManager& partitions, rpc::Pool& pool, StartOffsetSaver& start_offsets,
          const ReplicaIdentity& self, BrokerId leader);

  // Sets the leader's endpoint. Nothing is fetched while the endpoint is unknown.
  void set_endpoint(std::optional<runtime::Endpoint> endpoint);
  // These functions start and stop fetching a partition from this leader. Call follow() again for each new leader epoch.
  void follow(const PartitionId& partition);
  void remove_partition(const PartitionId& partition);

  runtime::Task<void> run(runtime::StopToken stop);

 private:
  struct PartitionFetchState {
    bool is_assigned = true;
    bool is_dirty = false;                   // the partition is listed in dirty_partitions_
    std::optional<FetchPosition> requested;  // the position in the leader's fetch session
    Offset reported_start = kNoOffset;       // the log start offset that was sent with it
    Offset leader_start = kNoOffset;         // the log start offset in the last response
  };
  // The requests for one iteration of the fetch loop.
  struct Round {
    protocol::FetchRequest fetch;
    std::vector<std::pair<PartitionId, FetchPosition>> ranges;
    Duration wait = std::chrono::milliseconds(kWaitMs);
  };

  void mark_dirty(const PartitionId& id, PartitionFetchState& followed);
  void reset_session();
  runtime::Task<void> begin_following_dirty_partitions();
  Round prepare_round();
  void add_to_round(Round& round, const PartitionId& id, PartitionFetchState& followed);
  void remove_from_session(Round& round, const PartitionId& id, PartitionFetchState& followed);
  runtime::Task<bool> fetch(rpc::Connection& connection, protocol::FetchRequest request, runtime::StopToken stop);
  runtime::Task<void> process_response(protocol::FetchResponse response, storage::Checksums checksums);
  runtime::Task<void> fetch_offset_ranges(rpc::Connection& connection, std::vector<std::pair<PartitionId, FetchPosition>> ranges,
                                          runtime::StopToken stop);

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  rpc::Pool& pool_;
  StartOffsetSaver& start_offsets_;
  const ReplicaIdentity& self_;
  BrokerId leader_;
  std::optional<runtime::Endpoint> endpoint_;
  std::map<PartitionId, PartitionFetchState> followed_;
  std::vector<PartitionId> dirty_partitions_;
  runtime::Event changed_;
  rpc::ConnectionPtr connection_;  // the connection of the fetch session
  int32_t session_id_ = 0;
  int32_t session_epoch_ = 0;
  size_t session_size_ = 0;  // partitions in the session
};

}  // namespace weir::replication
