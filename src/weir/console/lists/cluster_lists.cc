#include "weir/console/lists/cluster_lists.h"

#include <algorithm>
#include <cmath>
#include <set>

#include <fmt/format.h>

#include "weir/client/admin.h"
#include "weir/console/lists/list_rows.h"
#include "weir/protocol/describe_configs.h"
#include "weir/protocol/describe_log_dirs.h"
#include "weir/protocol/list_offsets.h"

namespace weir::console {

using client::PartitionKey;
using client::TopicPtr;

namespace {

constexpr Duration kClusterTimeout = 10s;
constexpr Duration kRetentionAge = 30s;
constexpr size_t kEndsMax = 300;  // 10 minutes of samples

int64_t config_number(const protocol::DescribeConfigsResponse::DescribeConfigsResult& topic, std::string_view name,
                      int64_t otherwise) {
  for (const auto& config : topic.configs) {
    if (config.name == name && config.value) return std::strtoll(config.value->c_str(), nullptr, 10);
  }
  return otherwise;
}

bool is_deleted_by_age(const protocol::DescribeConfigsResponse::DescribeConfigsResult& topic) {
  return std::ranges::any_of(topic.configs, [](const auto& config) {
    return config.name == "cleanup.policy" && config.value.value_or("").contains("delete");
  });
}

}  // namespace

client::Patience ClusterLists::patience() const {
  return {Deadline::at(cluster_.environment().executor.now() + kClusterTimeout), {}};
}

// Sends one ListOffsets request to each leader.
Task<Result<ClusterLists::Offsets>> ClusterLists::offsets(const std::vector<TopicPtr>* topics, int64_t mark) {
  std::map<BrokerId, protocol::ListOffsetsRequest> requests;
  for (const TopicPtr& topic : *topics) {
    std::map<BrokerId, protocol::ListOffsetsRequest::ListOffsetsTopic> parts;
    for (const client::Partition& partition : topic->partitions) {
      if (partition.leader != kNoBroker)
        parts[partition.leader].partitions.push_back({.partition_index = partition.index, .timestamp = mark});
    }
    for (auto& [leader, part] : parts) {
      part.name = topic->name;
      requests[leader].topics.push_back(std::move(part));
    }
  }
  Offsets found;
  for (auto& [leader, request] : requests) {
    request.replica_id = kNoBroker;
    WEIR_CO_TRY(const client::ConnectionPtr broker, co_await cluster_.broker(leader, rpc::Lane::kQuick, patience()));
    WEIR_CO_TRY(const protocol::ListOffsetsResponse response, co_await broker->call(std::move(request), patience()));
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.error_code == ErrorCode::kNone) found[{topic.name, partition.partition_index}] = partition.offset;
      }
    }
  }
  co_return found;
}

// The size of each topic, counting the largest replica of each partition. Empty if the caller lacks permission.
Task<Result<std::map<std::string, int64_t>>> ClusterLists::sizes() {
  std::map<PartitionKey, int64_t> largest;
  const std::vector<client::Broker> brokers = cluster_.brokers();
  for (const client::Broker& broker : brokers) {
    WEIR_CO_TRY(const client::ConnectionPtr connection,
                co_await cluster_.connection(broker.endpoint, rpc::Lane::kQuick, patience()));
    protocol::DescribeLogDirsRequest request;
    request.topics.reset();
    WEIR_CO_TRY(const protocol::DescribeLogDirsResponse response, co_await connection->call(std::move(request), patience()));
    for (const auto& dir : response.results) {
      for (const auto& topic : dir.topics) {
        for (const auto& partition : topic.partitions) {
          int64_t& bytes = largest[{topic.name, partition.partition_index}];
          bytes = std::max(bytes, partition.partition_size);
        }
      }
    }
  }
  std::map<std::string, int64_t> by_topic;
  for (const auto& [partition, bytes] : largest) by_topic[partition.topic] += bytes;
  co_return by_topic;
}

Task<void> ClusterLists::refresh_retention(const std::vector<TopicPtr>* topics) {
  const MonoTime now = cluster_.environment().executor.now();
  protocol::DescribeConfigsRequest request;
  for (const TopicPtr& topic : *topics) {
    const auto state = topic_states_.find(topic->name);
    if (state != topic_states_.end() && state->second.config_read_at != MonoTime() &&
        now - state->second.config_read_at < kRetentionAge)
      continue;
    request.resources.push_back({.resource_type = static_cast<int8_t>(client::ResourceType::kTopic),
                                 .resource_name = topic->name,
                                 .configuration_keys = std::vector<std::string>{"retention.ms", "cleanup.policy"}});
  }
  if (request.resources.empty()) co_return;
  const auto response = co_await cluster_.call_any(std::move(request), patience());
  if (!response) co_return;  // keep the cached values
  for (const auto& topic : response->results) {
    TopicState& state = topic_states_[topic.resource_name];
    if (topic.error_code != ErrorCode::kNone)
      state.retention_ms.reset();
    else
      state.retention_ms = is_deleted_by_age(topic) ? config_number(topic, "retention.ms", -1) : -1;
    state.config_read_at = now;
  }
}

// Records per second since the previous sample; negative for the first sample.
double ClusterLists::rate_of(TopicState& state, int64_t written) const {
  const MonoTime now = cluster_.environment().executor.now();
  const double seconds = std::chrono::duration<double>(now - std::exchange(state.sampled_at, now)).count();
  const int64_t before = std::exchange(state.written, written);
  if (before < 0 || seconds <= 0) return -1;
  return std::round(static_cast<double>(std::max<int64_t>(written - before, 0)) / seconds * 10) / 10;
}

Task<Result<engine::ViewRows>> ClusterLists::topics() {
  WEIR_CO_TRY(std::vector<TopicPtr> topics, co_await cluster_.all_topics(patience()));
  std::erase_if(topics, [](const TopicPtr& topic) { return topic->is_internal; });
  WEIR_CO_TRY(const Offsets begins, co_await offsets(&topics, client::kEarliest));
  WEIR_CO_TRY(const Offsets ends, co_await offsets(&topics, client::kLatest));
  WEIR_CO_TRY(const auto bytes, co_await sizes());
  co_await refresh_retention(&topics);

  ListRows rows({"name", "partitions", "records", "bytes", "rate", "retention_ms"});
  std::set<std::string> names;
  for (const TopicPtr& topic : topics) {
    names.insert(topic->name);
    int64_t written = 0;
    int64_t records = 0;
    for (const client::Partition& partition : topic->partitions) {
      const auto begin = begins.find({topic->name, partition.index});
      const auto end = ends.find({topic->name, partition.index});
      if (begin == begins.end() || end == ends.end()) continue;
      written += end->second.value();
      records += end->second.value() - begin->second.value();
    }
    TopicState& state = topic_states_[topic->name];
    const double rate = rate_of(state, written);
    const auto size = bytes.find(topic->name);
    rows.text(topic->name)
        .integer(static_cast<int64_t>(topic->partitions.size()))
        .integer(records)
        .integer_or_null(size == bytes.end() ? (bytes.empty() ? -1 : 0) : size->second);
    if (rate < 0)
      rows.integer_or_null(-1);
    else
      rows.real(rate);
    if (state.retention_ms)
      rows.integer(*state.retention_ms);
    else
      rows.integer_or_null(-1);
  }
  std::erase_if(topic_states_, [&](const auto& topic) { return !names.contains(topic.first); });
  co_return std::move(rows).take({{"retention_ms", "keeps"}});
}

void ClusterLists::record_end_offsets(const Offsets& ends) {
  const TimestampMs now = cluster_.environment().clock.wall_ms();
  std::erase_if(ends_, [&](const auto& partition) { return !ends.contains(partition.first); });
  for (const auto& [partition, end] : ends) {
    Ends& seen = ends_[partition];
    if (seen.empty() || seen.back().second != end) seen.emplace_back(now, end);
    if (seen.size() > kEndsMax) seen.pop_front();
  }
}

// The age of the first unconsumed record, estimated from the samples; -1 if it is older than all of them.
int64_t ClusterLists::lag_ms(const PartitionKey& partition, Offset committed) const {
  const auto seen = ends_.find(partition);
  if (seen == ends_.end() || seen->second.back().second <= committed) return 0;
  if (seen->second.front().second > committed) return -1;
  const auto first = std::ranges::upper_bound(seen->second, committed, {}, [](const auto& end) { return end.second; });
  return cluster_.environment().clock.wall_ms() - first->first;
}

Task<Result<engine::ViewRows>> ClusterLists::groups() {
  client::GroupAdmin admin(cluster_);
  WEIR_CO_TRY(std::vector<client::ListedGroup> groups, co_await admin.list(patience()));
  if (groups.size() > kGroupsMax) groups.resize(kGroupsMax);
  std::map<std::string, client::CommittedOffsets> committed;
  std::set<std::string> topic_names;
  for (const client::ListedGroup& group : groups) {
    auto offsets_of_group = co_await admin.offsets(group.name, patience());
    if (!offsets_of_group) continue;
    for (const auto& [partition, offset] : *offsets_of_group) topic_names.insert(partition.topic);
    committed[group.name] = std::move(*offsets_of_group);
  }
  WEIR_CO_TRY(const std::vector<TopicPtr> topics,
              co_await cluster_.refresh({topic_names.begin(), topic_names.end()}, patience()));
  WEIR_CO_TRY(const Offsets ends, co_await offsets(&topics, client::kLatest));
  record_end_offsets(ends);

  ListRows rows({"name", "state", "members", "lag", "lag_ms"});
  for (const client::ListedGroup& group : groups) {
    const auto described = co_await admin.describe(group.name, patience());
    int64_t lag = 0;
    int64_t max_lag_ms = 0;
    for (const auto& [partition, position] : committed[group.name]) {
      const auto end = ends.find(partition);
      if (end == ends.end()) continue;
      lag += std::max<int64_t>(end->second.value() - position.offset.value(), 0);
      const int64_t here = lag_ms(partition, position.offset);
      max_lag_ms = here < 0 || max_lag_ms < 0 ? -1 : std::max(max_lag_ms, here);
    }
    rows.text(group.name)
        .text(described ? described->state : group.state)
        .integer(described ? static_cast<int64_t>(described->members.size()) : 0);
    rows.integer(lag).integer_or_null(max_lag_ms);
  }
  co_return std::move(rows).take({{"lag_ms", "behind"}});
}

}  // namespace weir::console
