#include "weir/engine/failover/broker_watch.h"

#include <algorithm>

namespace weir::engine {
namespace {

constexpr Duration kBrokerWatchInterval = 250ms;
constexpr Duration kBrokerWatchTimeout = 500ms;
// A producer retries within its backoff if its connection was closed, and otherwise after its request timeout, by default 30 s.
constexpr Duration kProducerRetryTime = 3s;
constexpr Duration kProducerTimeoutTime = 35s;

runtime::Task<Result<protocol::MetadataResponse>> list_brokers_at(client::Cluster* cluster, runtime::Endpoint at, rpc::Lane lane,
                                                                  runtime::StopToken stop) {
  protocol::MetadataRequest request;  // of no topics
  request.allow_auto_topic_creation = false;
  const Deadline deadline = Deadline::at(cluster->environment().executor.now() + kBrokerWatchTimeout);
  return cluster->call(std::move(at), lane, std::move(request), {deadline, std::move(stop)});
}

// Whether the broker neither responds nor refuses a new connection.
runtime::Task<bool> is_silent_broker(client::Cluster* cluster, runtime::Endpoint at, runtime::StopToken stop) {
  const rpc::Lane lane = cluster->own_lane();
  const Result<protocol::MetadataResponse> response = co_await list_brokers_at(cluster, std::move(at), lane, std::move(stop));
  cluster->give_back(lane);
  co_return !response && response.error().code() != ErrorCode::kConnectionRefused &&
      response.error().code() != ErrorCode::kConnectionClosed;
}

}  // namespace

runtime::Task<void> watch_brokers(client::Cluster* cluster, streams::TopicReaders* readers, runtime::StopToken stop) {
  runtime::Executor& executor = cluster->environment().executor;
  const rpc::Lane lane = cluster->own_lane();
  std::vector<client::Broker> listed;
  runtime::Endpoint asked = cluster->options().bootstrap.front();
  size_t failures = 0;
  while (co_await runtime::sleep_until(executor, executor.now() + kBrokerWatchInterval, stop)) {
    const Result<protocol::MetadataResponse> response = co_await list_brokers_at(cluster, asked, lane, stop);
    if (!response || response->brokers.empty()) {
      const std::vector<client::Broker>& others = listed.empty() ? cluster->brokers() : listed;
      if (!others.empty()) asked = others[++failures % others.size()].endpoint;
      continue;
    }
    std::vector<client::Broker> current;
    for (const auto& broker : response->brokers)
      current.push_back({broker.node_id, {broker.host, static_cast<uint16_t>(broker.port)}, {}});
    for (const client::Broker& broker : listed) {
      if (std::ranges::count(current, broker.id, &client::Broker::id) > 0) continue;
      cluster->drop_broker(broker);
      readers->expect_delayed_records(executor.now() + kProducerRetryTime);
      const bool is_silent = co_await is_silent_broker(cluster, broker.endpoint, stop);
      if (!is_silent || stop.stop_requested()) continue;
      readers->expect_delayed_records(executor.now() + kProducerTimeoutTime);
      cluster->environment().log.info("broker {} does not respond; idle partitions hold back watermarks for {} s", broker.id,
                                      kProducerTimeoutTime / 1s);
    }
    listed = std::move(current);
  }
  cluster->give_back(lane);
}

}  // namespace weir::engine
