// Fetches, from one other broker, all partitions that it leads and that this broker keeps copies of.
//
//   what changed is asked anew -> Fetch (long poll) -> each partition takes its answer -> written, or synced -> ...
//
// Owner    Replication, one for each broker that leads something we follow.
// Shard    the broker shard.
// Format   Fetch with a session (KIP-227) and the replica's state (KIP-903); ListOffsets after OFFSET_OUT_OF_RANGE.
// Holds    - a partition that cannot be asked for now is not in the leader's session: what an old question would bring is not
// sent
//          - the leader is told of nothing that a crash here could take back (see counts_synced_end())
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "weir/protocol/fetch.h"
#include "weir/replication/follower_state.h"
#include "weir/replication/partition.h"
#include "weir/rpc/pool.h"
#include "weir/runtime/event.h"

namespace weir::replication {

class PartitionManager;

// This broker, as it presents itself to leaders.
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
  static constexpr Duration kRequestTimeout = 30s;        // with an answer: replica.socket.timeout.ms
  static constexpr Duration kRetryBackoff = 50ms;         // after an error of the whole answer
  static constexpr Duration kThrottleBackoff = 100ms;     // before a copy that is held back is looked at again
  static constexpr Duration kSyncTimeout = 500ms;         // others wait no longer for a slow disk

  Fetcher(runtime::Environment& environment, PartitionManager& partitions, rpc::Pool& pool, const ReplicaIdentity& self,
          BrokerId leader);

  // Where the leader is; nullopt: nobody knows, nothing is asked.
  void set_endpoint(std::optional<runtime::Endpoint> endpoint);
  // The partition follows this leader, perhaps in a new epoch; or does not any more.
  void follow(const PartitionId& partition);
  void forget(const PartitionId& partition);

  runtime::Task<void> run(runtime::StopToken stop);

 private:
  struct Followed {
    bool is_wanted = true;
    bool is_due = false;                     // in due_
    std::optional<FetchPosition> requested;  // as the leader's session has it
  };
  // What the next request takes up.
  struct Round {
    protocol::FetchRequest fetch;
    std::vector<std::pair<PartitionId, FetchPosition>> ranges;
    Duration wait = std::chrono::milliseconds(kWaitMs);
  };

  void make_due(const PartitionId& id, Followed& followed);
  void reset_session();
  runtime::Task<void> begin_due();
  Round next_round();
  void add(Round& round, const PartitionId& id, Followed& followed);
  void drop(Round& round, const PartitionId& id, Followed& followed);
  runtime::Task<bool> fetch(rpc::Connection& connection, protocol::FetchRequest request, runtime::StopToken stop);
  runtime::Task<void> take(protocol::FetchResponse response);
  runtime::Task<void> find_ranges(rpc::Connection& connection, std::vector<std::pair<PartitionId, FetchPosition>> ranges,
                                  runtime::StopToken stop);

  runtime::Environment& environment_;
  PartitionManager& partitions_;
  rpc::Pool& pool_;
  const ReplicaIdentity& self_;
  BrokerId leader_;
  std::optional<runtime::Endpoint> endpoint_;
  std::map<PartitionId, Followed> followed_;
  std::vector<PartitionId> due_;
  runtime::Event changed_;
  rpc::ConnectionPtr connection_;  // that the session was opened on
  int32_t session_id_ = 0;
  int32_t session_epoch_ = 0;
  size_t session_size_ = 0;  // partitions in the session
};

}  // namespace weir::replication
