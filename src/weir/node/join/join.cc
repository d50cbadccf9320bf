#include "weir/node/join/join.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/client/admin.h"
#include "weir/metadata/controller/features.h"
#include "weir/node/join/join_wait_log.h"
#include "weir/protocol/api_versions.h"
#include "weir/protocol/describe_cluster.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/describe_quorum.h"
#include "weir/rpc/pool.h"
#include "weir/runtime/wait_queue.h"

namespace weir::node {
namespace {

using protocol::DescribeClusterRequest;
using protocol::DescribeClusterResponse;
using protocol::DescribeQuorumRequest;
using protocol::DescribeQuorumResponse;
using rpc::ConnectionPtr;
using rpc::Patience;
using runtime::Endpoint;

constexpr Duration kAddressTimeout = 5s;
constexpr Duration kPauseBetweenRounds = 250ms;

constexpr int8_t kBrokers = 1;  // endpoint types of DescribeCluster
constexpr int8_t kControllers = 2;
constexpr int16_t kFirstWithFenced = 2;
constexpr int16_t kFirstWithSoftwareName = 3;
constexpr int8_t kBrokerResource = 4;
constexpr std::string_view kOwnOption = "weir.state.dir";  // Apache Kafka has no such option

// One discovery attempt, with its own connections.
class ClusterDiscovery {
 public:
  ClusterDiscovery(const ClusterAccess& access, Patience patience)
      : brokers_(access.brokers.environment, {.connection = {.client_id = "weir-join", .identity = access.brokers.identity}}),
        controllers_(access.controllers.environment,
                     {.connection = {.client_id = "weir-join", .identity = access.controllers.identity}}),
        patience_(std::move(patience)) {}

  Task<Result<DiscoveredCluster>> discover(Endpoint address) {
    Result<DiscoveredCluster> found = co_await discover_at(std::move(address));
    co_await brokers_.shut_down();
    co_await controllers_.shut_down();
    co_return found;
  }

 private:
  Task<Result<DiscoveredCluster>> discover_at(Endpoint address) {
    auto found = co_await brokers_.connection(address, rpc::Lane::kQuick, patience_);
    // The address may be a broker's or a controller's.
    const Error why = found ? Error(ErrorCode::kNone) : found.error();
    if (!found && !patience_.stop.stop_requested())
      found = co_await controllers_.connection(address, rpc::Lane::kQuick, patience_);
    if (!found) co_return fail(why);
    ConnectionPtr there = std::move(*found);
    WEIR_CO_TRY(const DescribeClusterResponse brokers, co_await describe_cluster(there, kBrokers));
    DiscoveredCluster cluster;
    if (brokers.error_code == ErrorCode::kNone) {
      cluster.cluster_id = brokers.cluster_id;
      cluster.is_broker_list_complete = there->version_of(protocol::ApiKey::kDescribeCluster).value_or(0) >= kFirstWithFenced;
      for (const auto& broker : brokers.brokers) {
        cluster.brokers.insert(broker.broker_id);
        cluster.addresses.emplace(broker.broker_id, Endpoint{broker.host, static_cast<uint16_t>(broker.port)});
      }
    } else if (brokers.error_code == ErrorCode::kMismatchedEndpointType) {
      WEIR_CO_TRY(there, co_await leading_controller(there, cluster));
    } else {
      co_return fail(client::response_error(brokers.error_code, brokers.error_message));
    }
    WEIR_CO_CHECK(co_await add_quorum(there, cluster));
    WEIR_CO_CHECK(co_await add_features(there, cluster));
    co_await detect_implementation(cluster);
    co_return cluster;
  }

  Task<Result<DescribeClusterResponse>> describe_cluster(ConnectionPtr there, int8_t endpoint_type) {
    WEIR_CO_TRY(const int16_t version, there->version_of(protocol::ApiKey::kDescribeCluster));
    DescribeClusterRequest request;
    request.endpoint_type = endpoint_type;
    request.include_fenced_brokers = endpoint_type == kBrokers && version >= kFirstWithFenced;
    co_return co_await there->call(request, patience_);
  }

  // Only the leader can describe the quorum. Every controller knows the leader's address.
  Task<Result<ConnectionPtr>> leading_controller(ConnectionPtr there, DiscoveredCluster& cluster) {
    WEIR_CO_TRY(const DescribeClusterResponse controllers, co_await describe_cluster(there, kControllers));
    if (controllers.error_code != ErrorCode::kNone)
      co_return fail(client::response_error(controllers.error_code, controllers.error_message));
    cluster.cluster_id = controllers.cluster_id;
    const auto leader = std::ranges::find(controllers.brokers, controllers.controller_id,
                                          &DescribeClusterResponse::DescribeClusterBroker::broker_id);
    if (leader == controllers.brokers.end()) co_return fail(ErrorCode::kNotController, "the controller quorum has no leader yet");
    leader_ = Endpoint{leader->host, static_cast<uint16_t>(leader->port)};
    co_return co_await controllers_.connection(*leader_, rpc::Lane::kQuick, patience_);
  }

  Task<Result<void>> add_quorum(ConnectionPtr there, DiscoveredCluster& cluster) {
    DescribeQuorumRequest request;
    request.topics.push_back({.topic_name = std::string(kMetadataTopic), .partitions = {{PartitionIndex(0)}}});
    WEIR_CO_TRY(const DescribeQuorumResponse response, co_await there->call(std::move(request), patience_));
    if (response.error_code != ErrorCode::kNone)
      co_return fail(client::response_error(response.error_code, response.error_message));
    if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1)
      co_return fail(ErrorCode::kMalformedFrame, "malformed DescribeQuorum response");
    const auto& quorum = response.topics[0].partitions[0];
    if (quorum.error_code != ErrorCode::kNone) co_return fail(client::response_error(quorum.error_code, quorum.error_message));
    if (quorum.leader_id == kNoBroker) co_return fail(ErrorCode::kNotController, "the controller quorum has no leader yet");
    leader_id_ = quorum.leader_id;
    for (const auto& voter : quorum.current_voters) cluster.voters.insert(voter.replica_id);
    for (const auto& observer : quorum.observers) cluster.brokers.insert(observer.replica_id);
    for (const auto& node : response.nodes) {
      if (node.listeners.empty()) continue;
      const Endpoint at{node.listeners[0].host, node.listeners[0].port};
      cluster.addresses.emplace(node.node_id, at);
      cluster.controllers.insert(node.node_id == quorum.leader_id ? cluster.controllers.begin() : cluster.controllers.end(), at);
    }
    if (cluster.controllers.empty() && leader_) cluster.controllers.push_back(*leader_);
    if (cluster.controllers.empty()) {
      co_return fail(ErrorCode::kUnsupportedVersion,
                     "the broker does not report controller endpoints, which requires Kafka 3.9 or later; use a controller's "
                     "address instead");
    }
    co_return Result<void>();
  }

  Task<Result<void>> add_features(ConnectionPtr there, DiscoveredCluster& cluster) {
    WEIR_CO_TRY(const int16_t version, there->version_of(protocol::ApiKey::kApiVersions));
    protocol::ApiVersionsRequest request;
    if (version >= kFirstWithSoftwareName) {
      request.client_software_name = "weir";
      request.client_software_version = "1";
    }
    WEIR_CO_TRY(const auto response, co_await there->call(std::move(request), patience_));
    if (response.error_code != ErrorCode::kNone) co_return fail(client::response_error(response.error_code, {}));
    for (const auto& feature : response.finalized_features) cluster.features[feature.name] = feature.max_version_level;
    co_return Result<void>();
  }

  // Detects Weir by one of its options: DescribeConfigs omits options that the controller does not know.
  Task<void> detect_implementation(DiscoveredCluster& cluster) {
    const auto controller = co_await controllers_.connection(cluster.controllers.front(), rpc::Lane::kQuick, patience_);
    if (!controller) co_return;
    protocol::DescribeConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = kBrokerResource;
    resource.resource_name = fmt::to_string(leader_id_);
    resource.configuration_keys = {std::string(kOwnOption)};
    const auto response = co_await (*controller)->call(std::move(request), patience_);
    if (!response || response->results.size() != 1 || response->results[0].error_code != ErrorCode::kNone) co_return;
    cluster.is_weir = !response->results[0].configs.empty();
  }

  rpc::Pool brokers_;
  rpc::Pool controllers_;
  Patience patience_;
  std::optional<Endpoint> leader_;  // set if a controller reported it
  BrokerId leader_id_ = kNoBroker;
};

}  // namespace

Task<Result<DiscoveredCluster>> try_find_cluster(ClusterAccess access, std::vector<Endpoint> join, Patience patience) {
  WEIR_ASSERT(!join.empty());
  Error last(ErrorCode::kUnavailable);
  for (const Endpoint& address : join) {
    Patience one = patience;
    one.deadline.when = std::min(one.deadline.when, access.brokers.environment.executor.now() + kAddressTimeout);
    ClusterDiscovery discovery(access, one);
    Result<DiscoveredCluster> found = co_await discovery.discover(address);
    if (found || patience.stop.stop_requested()) co_return found;
    const std::string why = found.error().message().empty() ? found.error().describe() : found.error().message();
    const bool is_named = why.find(address.text()) != std::string::npos;
    last = Error(found.error().code(), is_named ? why : fmt::format("{}: {}", address.text(), why));
  }
  co_return fail(std::move(last));
}

Task<Result<DiscoveredCluster>> find_cluster(ClusterAccess access, std::vector<Endpoint> join, runtime::StopToken stop) {
  const runtime::Environment environment = access.brokers.environment;
  JoinWaitLog line(environment);
  for (;;) {
    Result<DiscoveredCluster> found = co_await try_find_cluster(access, join, {Deadline::never(), stop});
    if (found && found->features.contains("metadata.version"))
      WEIR_CO_CHECK(metadata::check_metadata_version(found->features.at("metadata.version")));
    if (found) co_return found;
    if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    line.report(found.error());
    WEIR_CO_CHECK(co_await runtime::sleep_until(environment.executor, environment.executor.now() + kPauseBetweenRounds, stop));
  }
}

BrokerId next_free_id(const DiscoveredCluster& cluster) {
  int32_t id = cluster.brokers.empty() ? 1 : cluster.brokers.rbegin()->value() + 1;
  while (cluster.voters.contains(BrokerId(id))) ++id;
  return BrokerId(id);
}

Result<void> check_same_cluster(const DiscoveredCluster& cluster, std::string_view cluster_id, std::string_view dir) {
  if (cluster.cluster_id == cluster_id) return {};
  return fail(ErrorCode::kInconsistentClusterId,
              fmt::format("{} belongs to cluster {}, but --join points to cluster {}\n"
                          "choose an empty directory with --data-dir to join it, or omit --join",
                          dir, cluster_id, cluster.cluster_id));
}

}  // namespace weir::node
