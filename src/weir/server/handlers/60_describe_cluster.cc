// DescribeCluster 0-2: the cluster's id, and its brokers or its controllers. On a broker's listener a broker stands for the
// controller, because admin requests go there. 1+ endpoint type: a broker's listener describes brokers (1), a controller's
// controllers (2), the other one is MISMATCHED_ENDPOINT_TYPE; any other: UNSUPPORTED_ENDPOINT_TYPE. 2+ may include fenced brokers.
#include "weir/protocol/describe_cluster.h"
#include "weir/server/cluster_operations.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {
namespace {

constexpr int8_t kBrokers = 1;
constexpr int8_t kControllers = 2;

protocol::DescribeClusterResponse wrong_endpoint(const HandlerContext& context, int8_t asked) {
  protocol::DescribeClusterResponse response;
  const bool is_known = asked == kBrokers || asked == kControllers;
  response.error_code = is_known ? ErrorCode::kMismatchedEndpointType : ErrorCode::kUnsupportedEndpointType;
  if (!is_known) {
    response.error_message = fmt::format("unknown endpoint type {}", asked);
  } else {
    response.error_message = context.on_controller() ? "this is a controller listener; use a broker listener to describe brokers"
                                                     : "this is a broker listener; use a controller listener to describe controllers";
  }
  return response;
}

void add_brokers(const HandlerContext& context, bool with_fenced, protocol::DescribeClusterResponse& response) {
  response.controller_id = context.self();
  for (const auto& [id, broker] : context.image().brokers) {
    const metadata::Endpoint* endpoint = context.endpoint_of(broker.get());
    if (endpoint == nullptr || (broker->fenced && !with_fenced)) continue;
    response.brokers.push_back(
        {.broker_id = id, .host = endpoint->host, .port = endpoint->port, .rack = broker->rack, .is_fenced = broker->fenced});
  }
}

void add_controllers(const HandlerContext& context, protocol::DescribeClusterResponse& response) {
  const raft::QuorumDescription quorum = context.services().metadata.quorum().describe();
  response.controller_id = quorum.leader;
  for (const raft::Voter& voter : quorum.voter_set) {
    const auto reached = std::ranges::find(voter.endpoints, context.request().session->listener->name, &raft::ListenerAddress::name);
    if (reached == voter.endpoints.end()) continue;
    auto& node = response.brokers.emplace_back();
    node.broker_id = voter.id;
    node.host = reached->host;
    node.port = reached->port;
  }
}

}  // namespace

Task<protocol::DescribeClusterResponse> describe_cluster(HandlerContext& context, const protocol::DescribeClusterRequest& request) {
  const int8_t described = context.on_controller() ? kControllers : kBrokers;
  if (request.endpoint_type != described) co_return wrong_endpoint(context, request.endpoint_type);
  protocol::DescribeClusterResponse response;
  response.endpoint_type = described;
  response.cluster_id = context.services().options.cluster_id;
  if (context.on_controller()) {
    add_controllers(context, response);
  } else {
    add_brokers(context, request.include_fenced_brokers, response);
  }
  if (request.include_cluster_authorized_operations) response.cluster_authorized_operations = cluster_operations(context);
  co_return response;
}

}  // namespace weir::server
