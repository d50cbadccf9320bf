// Sends a member's requests to the group's coordinator, and abandons a request as soon as another broker names a different
// coordinator. It uses its own connections, because the cluster's shared ones may be waiting for a frozen broker.
//
// Owner: GroupMember. `cluster` outlives it.
//
// Shard: confined to a single shard.
#pragma once

#include <optional>
#include <string>

#include "weir/client/cluster.h"

namespace weir::placement {

// Makes single attempts on one lane. The timeout starts short and grows while attempts exceed it, so that a frozen broker costs
// little time and a slow one is still reached.
class BrokerCaller {
 public:
  explicit BrokerCaller(client::Cluster& cluster) : cluster_(cluster), lane_(cluster.own_lane()) {}

  // `wait` is how long the broker may hold the request. Closes the lane's connections after a failure.
  runtime::Task<Result<void>> call(runtime::Endpoint broker, rpc::Call call, runtime::StopToken stop, Duration wait = {},
                                   int16_t version_max = INT16_MAX);
  void close() { cluster_.give_back(lane_); }

 private:
  static constexpr Duration kTimeoutMin = 1s;
  static constexpr Duration kTimeoutMax = 16s;

  client::Cluster& cluster_;
  const rpc::Lane lane_;
  Duration timeout_ = kTimeoutMin;
};

class CoordinatorConnection {
 public:
  CoordinatorConnection(client::Cluster& cluster, std::string group)
      : cluster_(cluster), group_(std::move(group)), requests_(cluster), lookups_(cluster), checks_(cluster) {}

  // Makes one attempt to find the coordinator, unless it is known.
  runtime::Task<Result<runtime::Endpoint>> find(runtime::StopToken stop);
  const std::optional<runtime::Endpoint>& endpoint() const { return endpoint_; }
  // Makes the next request look for the coordinator.
  void forget() { set_endpoint(std::nullopt); }
  // The coordinator has accepted a request.
  void confirm() { lookup_count_ = 0; }
  // Is stopped when endpoint() changes, and by abandon_requests().
  runtime::StopToken until_change() const { return change_.token(); }
  void abandon_requests();

  // Makes one attempt, which the coordinator may hold for `wait`. Only one call may be in progress. `stop` ends only the
  // lookup. Errors: those of rpc::Connection and FindCoordinator; kCancelled also if the request was abandoned.
  runtime::Task<Result<void>> call(rpc::Call call, Duration wait, runtime::StopToken stop);

  // Whether the request in progress has taken longer than a healthy group needs.
  bool is_stalled() const;
  // If a request is stalled, asks another broker for the coordinator. To be called periodically, beside call().
  runtime::Task<void> check_stalled_request(runtime::StopToken stop);

  void close();

 private:
  runtime::Task<Result<runtime::Endpoint>> look_up(BrokerCaller& caller, runtime::StopToken stop);
  runtime::Endpoint next_lookup_broker();
  void set_endpoint(std::optional<runtime::Endpoint> endpoint);

  client::Cluster& cluster_;
  const std::string group_;
  BrokerCaller requests_;
  BrokerCaller lookups_;
  BrokerCaller checks_;
  std::optional<runtime::Endpoint> endpoint_;
  std::optional<runtime::Endpoint> last_endpoint_;  // `endpoint_`, or its value before forget()
  size_t lookup_count_ = 0;                         // since confirm()
  MonoTime request_start_ = kFarFuture;
  runtime::StopSource change_;
};

}  // namespace weir::placement
