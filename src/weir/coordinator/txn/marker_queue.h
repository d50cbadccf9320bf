// Sends WriteTxnMarkers requests to partition leaders, batching the markers that queue up while earlier requests are in flight.
//
// Owner: Coordinator.
//
// Shard: runs on the broker shard.
//
// Invariants:
// - At most kRequestsMax requests per broker are in flight, each with at most kMarkersMax markers.
// - A producer ends one transaction at a time, so no request contains two markers of the same producer.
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

// The marker of one transaction, for the partitions of one leader.
struct Marker {
  Producer producer;
  bool commit = false;
  TxnVersion txn_version = TxnVersion::kVersion1;
  LeaderEpoch coordinator_epoch;  // leader epoch of the __transaction_state partition; fences older coordinators
  std::vector<TopicPartition> partitions;
};

class MarkerQueue {
 public:
  static constexpr size_t kRequestsMax = 8;
  static constexpr size_t kMarkersMax = 1'000;

  MarkerQueue(runtime::Environment& environment, Peers& peers, Duration planted_delay_max)
      : environment_(environment), peers_(peers), planted_delay_max_(planted_delay_max), senders_(environment.executor) {}

  // Writes the marker and returns the leader's error code for each partition, in order. If the request fails, all codes are
  // kUnavailable.
  Task<std::vector<ErrorCode>> write(BrokerId leader, Marker marker, runtime::StopToken stop);
  // Fails all pending writes and waits for the requests in flight.
  Task<void> stop();

 private:
  struct PendingMarker {
    Marker marker;
    std::vector<ErrorCode> results;
    runtime::Event done;
  };
  using Batch = std::vector<std::shared_ptr<PendingMarker>>;
  struct BrokerQueue {
    std::deque<std::shared_ptr<PendingMarker>> waiting;
    size_t requests = 0;
  };

  Task<std::vector<ErrorCode>> enqueue(BrokerId leader, Marker marker, runtime::StopToken stop);
  Task<std::vector<ErrorCode>> enqueue_with_delays(BrokerId leader, Marker marker, runtime::StopToken stop);
  static Task<void> send(MarkerQueue* self, BrokerId leader);
  Task<void> send_batch(BrokerId leader, Batch batch);

  runtime::Environment& environment_;
  Peers& peers_;
  Duration planted_delay_max_;
  std::map<BrokerId, BrokerQueue> queues_;
  runtime::StopSource stop_;
  runtime::TaskGroup senders_;
};

}  // namespace weir::coordinator::txn
