// The connections that all logs of one client share, and the background tasks that use them.
//
// Requests run in background tasks, so that a caller can abandon one at any time, even while it is connecting, and so that a
// caller's deadline never closes a shared connection.
//
// Invariants: each purpose has its own lanes, so a Produce request never waits behind a long poll. A lane is opened only if all
// earlier ones of its purpose are busy.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "weir/chain/route.h"
#include "weir/client/cluster.h"
#include "weir/runtime/task_group.h"

namespace weir::chain {

// The part of a log that background tasks update.
struct Subscriber {
  explicit Subscriber(Route route) : route(std::move(route)) {}

  Route route;
  std::optional<Error> metadata_error;  // of the last Metadata request, if it failed
  unsigned queued_probes = 0;           // a bit for each probe of LeaderFinder that is about to ask
  runtime::WaitQueue changed;
};

// A request that was sent, or is about to be.
struct PendingRequest {
  std::shared_ptr<Subscriber> subscriber;
  Leader leader;  // the addressee
  MonoTime overdue_at;
  std::optional<Result<void>> outcome;

  // Keeps the first outcome.
  void finish(Result<void> result);
};

template <typename Request>
struct Exchange : PendingRequest {
  Request request;
  Request::Response response;

  rpc::Call call() { return {request, response}; }
};

enum class Purpose : uint8_t { kMetadata, kAdmin, kFetch, kProduce };  // kProduce includes ListOffsets

class Connections {
 public:
  static constexpr size_t kFetchLanes = 8;
  static constexpr size_t kProduceLanes = 16;
  // A lane to one broker, reserved for one call.
  struct Ticket {
    runtime::Endpoint to;
    size_t lane = 0;
  };

  explicit Connections(client::Cluster& cluster);

  // Reserves the least busy lane for `purpose`, or `lane` if it is given.
  Ticket reserve(const runtime::Endpoint& to, Purpose purpose, std::optional<size_t> lane = {});
  // Errors: those of rpc::Connection.
  Task<Result<void>> call(Ticket ticket, rpc::Call call, int16_t version_max);
  // Makes the call in the background. `call` points into `pending`.
  void send(Ticket ticket, std::shared_ptr<PendingRequest> pending, rpc::Call call, int16_t version_max);

  client::Cluster& cluster() const { return cluster_; }
  runtime::Executor& executor() const { return cluster_.environment().executor; }
  runtime::TaskGroup& tasks() { return tasks_; }
  runtime::StopToken stop() const { return stop_.token(); }

  // Ends the background tasks and closes the connections.
  Task<void> close();

 private:
  static constexpr size_t kLanes = 2 + kFetchLanes + kProduceLanes;

  static Task<void> complete(Connections* self, Ticket ticket, std::shared_ptr<PendingRequest> pending, rpc::Call call,
                             int16_t version_max);

  client::Cluster& cluster_;
  std::array<rpc::Lane, kLanes> lanes_{};
  std::map<std::string, std::array<int, kLanes>> calls_;  // in progress, by broker address and lane
  runtime::StopSource stop_;
  runtime::TaskGroup tasks_;
};

// The first multiple of `interval` after `now`. Logs that wait for such times send their requests together.
inline MonoTime next_multiple(MonoTime now, Duration interval) { return {(now.ns / interval.count() + 1) * interval.count()}; }

}  // namespace weir::chain
