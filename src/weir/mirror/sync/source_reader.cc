#include "weir/mirror/sync/source_reader.h"

#include <algorithm>

#include <fmt/core.h>

#include "weir/metadata/mirrors.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/list_offsets.h"

namespace weir::mirror {
namespace {

constexpr Duration kSyncRequestTimeout = 10s;
constexpr Duration kSourceConnectTimeout = 5s;
constexpr size_t kDescribedTopicsMax = 200;

// One attempt for each address. The client's own connection timeout of 10 s must leave time for a second one.
Task<Result<void>> reach_source(client::Cluster& cluster, runtime::StopToken stop) {
  const Duration timeout =
      kSourceConnectTimeout * (cluster.options().bootstrap.size() > 1 || cluster.brokers().size() > 1 ? 3 : 1);
  const rpc::Patience patience{Deadline::at(cluster.environment().executor.now() + timeout), stop};
  WEIR_CO_CHECK(co_await cluster.any_broker(patience));
  co_return Result<void>();
}

// Reads all options, or only the mirror state.
Task<Result<void>> describe_source_topics(client::Cluster& cluster, const std::map<std::string, SourceTopic*>& topics,
                                          bool reads_state, runtime::StopToken stop) {
  for (auto next = topics.begin(); next != topics.end();) {
    protocol::DescribeConfigsRequest request;
    for (; next != topics.end() && request.resources.size() < kDescribedTopicsMax; ++next) {
      auto& resource = request.resources.emplace_back();
      resource.resource_type = static_cast<int8_t>(client::ResourceType::kTopic);
      resource.resource_name = next->first;
      resource.configuration_keys.reset();
      if (reads_state) resource.configuration_keys.emplace().emplace_back(kMirrorTopicKey);
      next->second->config_error = ErrorCode::kUnknownServerError;
    }
    const auto response = co_await cluster.call_any(std::move(request), request_patience(cluster, stop));
    if (!response && response.error().code() == ErrorCode::kUnsupportedVersion) {
      for (const auto& [name, topic] : topics) topic->config_error = ErrorCode::kUnsupportedVersion;
      break;
    }
    WEIR_CO_CHECK(response);
    for (const auto& result : response->results) {
      const auto found = topics.find(result.resource_name);
      if (found == topics.end()) continue;
      SourceTopic& topic = *found->second;
      topic.config_error = result.error_code;
      for (const auto& entry : result.configs) {
        if (!entry.value) continue;
        if (entry.name == kMirrorTopicKey) topic.state = MirrorTopic::decode(*entry.value);
        if (entry.name.starts_with("weir.mirror.")) continue;
        topic.config[entry.name] = *entry.value;
        if (entry.config_source == static_cast<int8_t>(client::ConfigSource::kTopic)) topic.overrides.insert(entry.name);
      }
    }
  }
  co_return Result<void>();
}

bool is_local_endpoint(const metadata::MetadataImage& image, const runtime::Endpoint& address) {
  for (const auto& [id, broker] : image.brokers) {
    for (const metadata::Endpoint& own : broker->endpoints) {
      if (own.host == address.host && own.port == address.port) return true;
    }
  }
  return false;
}

}  // namespace

rpc::Patience request_patience(client::Cluster& cluster, runtime::StopToken stop) {
  return {Deadline::at(cluster.environment().executor.now() + kSyncRequestTimeout), std::move(stop)};
}

std::string failure_text(const Error& error) { return error.message().empty() ? error.describe() : error.message(); }

Task<Result<std::vector<SourceTopic>>> read_source_topics(Source& source, const MirrorDefinition& mirror,
                                                          metadata::ImageRef image, runtime::StopToken stop) {
  client::Cluster& cluster = source.cluster();
  WEIR_CO_CHECK(co_await reach_source(cluster, stop));
  WEIR_CO_TRY(const std::vector<client::TopicPtr> listed, co_await cluster.all_topics(request_patience(cluster, stop)));
  WEIR_CO_CHECK(source.check_cluster_id());
  std::vector<SourceTopic> topics;
  for (const client::TopicPtr& topic : listed) topics.push_back({topic});
  const NameFilter filter(mirror.topics);
  std::map<std::string, SourceTopic*> described;
  for (SourceTopic& one : topics) {
    const metadata::Topic* const local = image->topic(one.topic->name);
    if (exclusion_of(mirror, filter, one.topic->name).empty() ||
        (local != nullptr && !metadata::check_not_mirrored(*image, local->id)))
      described.emplace(one.topic->name, &one);
  }
  WEIR_CO_CHECK(co_await describe_source_topics(cluster, described, false, stop));
  std::erase_if(described, [](const auto& one) { return one.second->config_error != ErrorCode::kNone; });
  WEIR_CO_CHECK(co_await describe_source_topics(cluster, described, true, stop));
  co_return topics;
}

Task<PartitionOffsets> read_source_ends(client::Cluster& source, const std::vector<client::TopicPtr>& topics,
                                        client::Isolation isolation, runtime::StopToken stop) {
  std::map<BrokerId, protocol::ListOffsetsRequest> requests;
  for (const client::TopicPtr& topic : topics) {
    for (const client::Partition& partition : topic->partitions) {
      protocol::ListOffsetsRequest& request = requests[partition.leader];
      request.replica_id = kNoBroker;
      request.isolation_level = static_cast<int8_t>(isolation);
      if (request.topics.empty() || request.topics.back().name != topic->name) request.topics.emplace_back().name = topic->name;
      request.topics.back().partitions.push_back({partition.index, partition.leader_epoch, client::kLatest});
    }
  }
  PartitionOffsets ends;
  for (auto& request : requests) {
    const rpc::Patience patience = request_patience(source, stop);
    const auto connection = co_await source.broker(request.first, rpc::Lane::kQuick, patience);
    if (!connection) continue;
    const auto response = co_await (*connection)->call(std::move(request.second), patience);
    if (!response) continue;
    for (const auto& topic : response->topics) {
      for (const auto& one : topic.partitions) {
        if (one.error_code == ErrorCode::kNone && one.offset >= Offset(0)) ends[{topic.name, one.partition_index}] = one.offset;
      }
    }
  }
  co_return ends;
}

Task<Result<void>> check_source_brokers(client::Cluster& source, metadata::ImageRef image, runtime::StopToken stop) {
  WEIR_CO_CHECK(co_await reach_source(source, stop));
  WEIR_CO_CHECK(co_await source.refresh({}, request_patience(source, stop)));
  const std::vector<client::Broker> brokers = source.brokers();
  const MonoTime limit = source.environment().executor.now() + kSyncRequestTimeout;
  Result<void> outcome;
  bool has_reached = false;
  for (const client::Broker& broker : brokers) {
    const std::string label = fmt::format("its broker {} advertises {}", broker.id, broker.endpoint.text());
    // Containers have a fixed cluster ID, so the ID alone does not identify this cluster.
    if (is_local_endpoint(*image, broker.endpoint)) {
      co_return fail(ErrorCode::kInvalidConfig, source.cluster_id() == image->cluster_id
                                                    ? std::string("it is this cluster, and a cluster cannot mirror itself")
                                                    : label + ", which is an address of this cluster");
    }
    const rpc::Patience patience{Deadline::at(std::min(limit, source.environment().executor.now() + kSourceConnectTimeout)),
                                 stop};
    const auto connection = co_await source.connection(broker.endpoint, rpc::Lane::kQuick, patience);
    has_reached = has_reached || connection.has_value();
    if (connection) continue;
    outcome = fail(connection.error().within(label));
    if (!client::is_transport_failure(connection.error().code())) co_return outcome;
  }
  co_return has_reached ? Result<void>() : outcome;
}

Task<Result<client::UserDirectory>> read_source_users(client::Cluster& source, runtime::StopToken stop) {
  Result<client::UserDirectory> users = co_await client::describe_users(source, false, request_patience(source, stop));
  if (users) co_return users;
  if (users.error().code() == ErrorCode::kUnsupportedVersion) co_return client::UserDirectory();
  co_return fail(users.error().code(), "cannot read the users of the source: " + failure_text(users.error()));
}

}  // namespace weir::mirror
