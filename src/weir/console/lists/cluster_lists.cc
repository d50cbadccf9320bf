#include "weir/console/lists/cluster_lists.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "weir/admin/groups.h"
#include "weir/admin/replica_storage.h"
#include "weir/client/admin.h"
#include "weir/console/lists/list_rows.h"
#include "weir/protocol/describe_configs.h"

namespace weir::console {

using client::PartitionKey;
using client::TopicPtr;

namespace {

constexpr Duration kClusterTimeout = 10s;
constexpr Duration kRetentionAge = 30s;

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

// Of a topic or partition. A negative size is unknown.
struct StoredSize {
  int64_t local_bytes = 0;
  int64_t tiered_bytes = -1;
  bool is_tiered = false;
  std::string tier_error = {};

  void add_replica(const admin::ReplicaStorage& replica) {
    local_bytes = std::max(local_bytes, replica.local_bytes);
    if (!replica.tier) return;
    is_tiered = true;
    tiered_bytes = std::max(tiered_bytes, replica.tier->bytes.value_or(-1));
    if (tier_error.empty()) tier_error = replica.tier->first_error();
  }
};
using PartitionSizes = std::map<PartitionKey, StoredSize>;

// Counts the largest replica of each partition. Empty if a broker does not respond.
Task<PartitionSizes> read_stored_sizes(client::Cluster* cluster) {
  PartitionSizes sizes;
  const std::vector<client::Broker> brokers = cluster->brokers();
  for (const client::Broker& broker : brokers) {
    const auto directories = co_await admin::read_broker_storage(cluster, broker.id);
    if (!directories) co_return PartitionSizes();
    for (const admin::DirectoryStorage& directory : *directories) {
      for (const auto& [key, replica] : directory.replicas) sizes[key].add_replica(replica);
    }
  }
  co_return sizes;
}

StoredSize stored_size_of(const client::Topic& topic, const PartitionSizes& sizes) {
  if (sizes.empty()) return {.local_bytes = -1};
  StoredSize sum{.tiered_bytes = 0};
  for (const client::Partition& partition : topic.partitions) {
    const auto found = sizes.find({topic.name, partition.index});
    const StoredSize one = found == sizes.end() ? StoredSize() : found->second;
    sum.local_bytes += one.local_bytes;
    sum.tiered_bytes = sum.tiered_bytes < 0 || one.tiered_bytes < 0 ? -1 : sum.tiered_bytes + one.tiered_bytes;
    sum.is_tiered = sum.is_tiered || one.is_tiered;
    if (sum.tier_error.empty()) sum.tier_error = one.tier_error;
  }
  return sum;
}

}  // namespace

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
  const auto response = co_await cluster_.call_any(std::move(request), admin::within(cluster_, kClusterTimeout));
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
  if (before < 0 || written < 0 || seconds <= 0) return -1;
  return std::round(static_cast<double>(std::max<int64_t>(written - before, 0)) / seconds * 10) / 10;
}

Task<Result<engine::ViewRows>> ClusterLists::topics() {
  WEIR_CO_TRY(std::vector<TopicPtr> topics, co_await admin::read_topics(&cluster_));
  std::erase_if(topics, [](const TopicPtr& topic) { return topic->is_internal; });
  const auto begins = co_await admin::read_offsets(&cluster_, &topics, admin::query_all(topics, client::kEarliest));
  admin::OffsetQueries answered;
  for (const auto& [key, begin] : begins) answered[key] = client::kLatest;
  const auto ends = co_await admin::read_offsets(&cluster_, &topics, std::move(answered));
  const PartitionSizes sizes = co_await read_stored_sizes(&cluster_);
  co_await refresh_retention(&topics);

  ListRows rows({"name", "partitions", "records", "bytes", "rate", "retention_ms", "storage", "tiered_bytes", "tier_error"});
  std::set<std::string> names;
  for (const TopicPtr& topic : topics) {
    names.insert(topic->name);
    int64_t written = 0;
    int64_t records = 0;
    bool is_complete = true;
    for (const client::Partition& partition : topic->partitions) {
      const auto begin = begins.find({topic->name, partition.index});
      const auto end = ends.find({topic->name, partition.index});
      is_complete = end != ends.end();
      if (!is_complete) break;
      written += end->second.offset.value();
      records += end->second.offset - begin->second.offset;
    }
    TopicState& state = topic_states_[topic->name];
    const double rate = rate_of(state, is_complete ? written : -1);
    const StoredSize size = stored_size_of(*topic, sizes);
    rows.text(topic->name)
        .integer(static_cast<int64_t>(topic->partitions.size()))
        .integer_or_null(is_complete ? records : -1)
        .integer_or_null(size.local_bytes);
    if (rate < 0)
      rows.integer_or_null(-1);
    else
      rows.real(rate);
    if (state.retention_ms)
      rows.integer(*state.retention_ms);
    else
      rows.integer_or_null(-1);
    rows.text_or_null(size.is_tiered ? "tiered" : sizes.empty() ? "" : "local");
    rows.integer_or_null(size.tiered_bytes).text_or_null(size.tier_error);
  }
  std::erase_if(topic_states_, [&](const auto& topic) { return !names.contains(topic.first); });
  co_return std::move(rows).take();
}

Task<Result<engine::ViewRows>> ClusterLists::groups() {
  WEIR_CO_TRY(const admin::GroupsSnapshot snapshot, co_await admin::read_groups(&cluster_, &record_times_));
  ListRows rows({"name", "state", "members", "lag", "lag_ms", "type", "uncommitted_partitions"});
  for (const admin::Group& group : snapshot.groups) {
    rows.text(group.name).text(group.state).integer_or_null(group.has_members ? static_cast<int64_t>(group.members.size()) : -1);
    rows.integer_or_null(group.lag().value_or(-1)).integer_or_null(group.lag_ms().value_or(-1)).text(group.type);
    rows.integer(admin::count_uncommitted(group));
  }
  co_return std::move(rows).take();
}

}  // namespace weir::console
