// Combines the fetches of all logs of one client into at most Connections::kFetchLanes concurrent requests per broker.
//
// A log that has just received records fetches again at once. The others wait briefly and share one request. All long polls end
// at the same multiple of kPollInterval, so idle logs converge on one request per broker and interval.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "weir/chain/connections.h"
#include "weir/protocol/fetch.h"

namespace weir::chain {

struct PendingFetch : PendingRequest {
  enum class Mode : uint8_t { kNoWait, kActive, kIdle };

  Mode mode = Mode::kActive;
  Offset offset;
  LeaderEpoch last_epoch = kNoLeaderEpoch;  // of the record before `offset`
  protocol::FetchResponse::PartitionData response;
  MonoTime responded_at;  // not later than the end of the long poll, even if this process was paused
};

class FetchScheduler {
 public:
  // Shorter than a leader election, so that a paused leader is suspected before its successor is known.
  static constexpr Duration kPollInterval = 1s;

  explicit FetchScheduler(Connections& connections) : connections_(connections) {}

  // To abandon the fetch, drop the pointer.
  void submit(const runtime::Endpoint& to, const std::shared_ptr<PendingFetch>& fetch);

 private:
  using Fetches = std::vector<std::weak_ptr<PendingFetch>>;
  struct Queue {
    runtime::Endpoint to;
    Fetches ready;
    Fetches idle;
    MonoTime idle_due;
    size_t requests = 0;  // in flight
    bool is_dispatching = false;
    runtime::WaitQueue changed;
  };

  static Task<void> dispatch(Connections* connections, Queue* queue);
  static Task<void> send(Connections* connections, Queue* queue, Fetches fetches);

  Connections& connections_;
  std::map<BrokerId, Queue> queues_;
};

}  // namespace weir::chain
