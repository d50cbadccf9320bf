#include "weir/node/peers.h"

#include <fmt/format.h>

#include "weir/node/inter_broker_listener.h"
#include "weir/replication/broker_endpoint.h"
#include "weir/server/context.h"
#include "weir/server/direct_call.h"

namespace weir::node {
namespace {

const runtime::Endpoint kHere{"localhost", 0};

constexpr uint32_t kLanesMax = 8;

// A broker processes the requests of one connection sequentially. Each API therefore has its own connection, and the transaction
// APIs, whose requests need no ordering, have several.
rpc::Lane lane_of(const protocol::Message& request, uint32_t turn) {
  const auto key = static_cast<protocol::ApiKey>(request.key);
  const bool has_several = key == protocol::ApiKey::kAddPartitionsToTxn || key == protocol::ApiKey::kWriteTxnMarkers;
  const uint32_t lane = static_cast<uint32_t>(request.key) * kLanesMax + (has_several ? turn % kLanesMax : 0);
  return static_cast<rpc::Lane>(static_cast<uint32_t>(rpc::Lane::kOwn) + lane);
}

}  // namespace

NodePeers::NodePeers(NodeContext& context, metadata::MetadataService& metadata)
    : environment_(context.environment),
      options_(context.options),
      metadata_(metadata),
      pool_(context.named("peers", context.to_brokers),
            rpc::PoolOptions{.connection = {.client_id = "weir-coordinator", .identity = context.options.to_brokers.identity}}) {}

Task<Result<void>> NodePeers::send(BrokerId broker, rpc::Call call, rpc::Patience patience) {
  if (patience.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  if (broker == options_.server.node_id) co_return co_await call_local(call, patience.stop);
  const std::optional<runtime::Endpoint> endpoint =
      replication::broker_endpoint(options_.static_config, *metadata_.image(), broker);
  if (!endpoint) co_return fail(ErrorCode::kUnavailable, fmt::format("broker {} is not registered", broker));
  WEIR_CO_TRY(const rpc::ConnectionPtr connection,
              co_await pool_.connection(*endpoint, lane_of(call.request_type, round_robin_++), patience));
  co_return co_await connection->call(call, patience);
}

Task<Result<void>> NodePeers::call_local(rpc::Call call, runtime::StopToken stop) {
  WEIR_ASSERT(services_ != nullptr);
  const protocol::VersionRange served = protocol::api_info(static_cast<protocol::ApiKey>(call.request_type.key)).served;
  if (served.last < served.first) co_return fail(ErrorCode::kUnsupportedVersion);
  server::Session session{
      .listener = &options_.server.listeners.at(inter_broker_listener(options_.server.listeners, options_.static_config)),
      .peer = &kHere};
  session.is_this_node = true;
  const server::RequestInfo info{.api_key = call.request_type.key,
                                 .version = served.last,
                                 .client_id = "weir-coordinator",
                                 .session = &session,
                                 .stop = stop};
  WEIR_CO_CHECK(co_await server::call_directly(*services_, info, call.request, call.answer));
  if (options_.local_peer_delay_max == 0s) co_return Result<void>();
  const Duration delay = Duration(environment_.random.word() >> 1) % options_.local_peer_delay_max;
  co_return co_await runtime::sleep_until(environment_.executor, environment_.executor.now() + delay, stop);
}

}  // namespace weir::node
