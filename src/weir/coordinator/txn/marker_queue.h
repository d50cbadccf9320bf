// Asks the leaders of partitions to write markers: few requests to a broker at a time, each with all that came meanwhile.
//
// Owner    Coordinator. Shard    the broker shard.
// Holds    - a broker has at most kRequestsMax of our requests, each with at most kMarkersMax markers
//          - a producer ends one transaction at a time, so no request names it twice
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "weir/coordinator/peers.h"
#include "weir/coordinator/txn/state.h"
#include "weir/protocol/write_txn_markers.h"
#include "weir/runtime/event.h"
#include "weir/runtime/task_group.h"

namespace weir::coordinator::txn {

using runtime::Task;

// That a transaction has ended, in some partitions of one leader.
struct Marker {
  Producer producer;
  bool commit = false;
  TxnVersion txn_version = TxnVersion::kVersion1;
  LeaderEpoch coordinator_epoch;  // of the partition of __transaction_state: the newer coordinator wins
  std::vector<TopicPartition> partitions;
};

class MarkerQueue {
 public:
  static constexpr size_t kRequestsMax = 8;
  static constexpr size_t kMarkersMax = 1'000;

  MarkerQueue(runtime::Environment& environment, Peers& peers)
      : environment_(environment), peers_(peers), senders_(environment.executor) {}

  // What the leader answers for each partition, in their order; the same for all when it cannot be asked.
  Task<std::vector<ErrorCode>> write(BrokerId leader, Marker marker, runtime::StopToken stop);
  // Every write ends. Resolves when no request is under way.
  Task<void> stop();

 private:
  struct Waiting {
    Marker marker;
    std::vector<ErrorCode> results;
    runtime::Event done;
  };
  using Batch = std::vector<std::shared_ptr<Waiting>>;
  struct BrokerQueue {
    std::deque<std::shared_ptr<Waiting>> waiting;
    size_t requests = 0;
  };

  static Task<void> send(MarkerQueue* self, BrokerId leader);
  Task<void> send_batch(BrokerId leader, Batch batch);

  runtime::Environment& environment_;
  Peers& peers_;
  std::map<BrokerId, BrokerQueue> queues_;
  runtime::StopSource stop_;
  runtime::TaskGroup senders_;
};

}  // namespace weir::coordinator::txn
