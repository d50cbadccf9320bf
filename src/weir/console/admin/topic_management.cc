// The handlers that create, configure, describe and delete topics.
#include <map>
#include <vector>

#include <fmt/format.h>

#include "weir/admin/groups.h"
#include "weir/admin/replica_storage.h"
#include "weir/client/admin.h"
#include "weir/codec/json_writer.h"
#include "weir/console/admin/management_call.h"
#include "weir/protocol/describe_configs.h"

namespace weir::console {
namespace {

constexpr Duration kPartitionDetailsTimeout = 3s;  // for offsets, and again for sizes; a leader may have just failed

// A null value resets the option to its default.
Result<std::vector<client::ConfigChange>> topic_config_changes(const ManagementCall& call) {
  WEIR_TRY(const codec::JsonValue* const config, call.object("config"));
  std::vector<client::ConfigChange> changes;
  for (const auto& [name, value] : config->fields) {
    using enum codec::JsonValue::Kind;
    if (value.kind == kArray || value.kind == kObject)
      return fail(ErrorCode::kInvalidArgument, fmt::format("option \"{}\" must be a string, a number, a boolean or null", name));
    changes.push_back({.name = name, .value = std::nullopt});
    if (!value.is_null()) changes.back().value = value.kind == kText ? value.text : codec::json_text_of(value);
  }
  return changes;
}

std::string_view config_source_text(int8_t source) {
  switch (static_cast<client::ConfigSource>(source)) {
    case client::ConfigSource::kTopic: return "topic";
    case client::ConfigSource::kBroker: return "broker";
    case client::ConfigSource::kAllBrokers: return "cluster";
    case client::ConfigSource::kPropertiesFile: return "server.properties";
    case client::ConfigSource::kDefault: return "default";
    default: return "unknown";
  }
}

// Offsets are strings, because a JavaScript number cannot hold 64 bits.
struct PartitionDetails {
  std::optional<std::string> first;
  std::optional<std::string> next;
  std::optional<int64_t> bytes;
  std::optional<admin::TierStatus> tier;
  std::vector<admin::RetentionHold> holds;
};
using TopicPartitionDetails = std::map<PartitionIndex, PartitionDetails>;

runtime::Task<Result<void>> read_partition_offsets(client::Cluster* cluster, client::TopicPtr topic,
                                                   TopicPartitionDetails* details) {
  std::vector<PartitionIndex> online;
  for (const client::Partition& partition : topic->partitions) {
    if (partition.leader != kNoBroker) online.push_back(partition.index);
  }
  if (online.empty()) co_return Result<void>();
  client::Admin admin(*cluster);
  const client::Patience patience = admin::within(*cluster, kPartitionDetailsTimeout);
  for (const int64_t mark : {client::kEarliest, client::kLatest}) {
    WEIR_CO_TRY(const auto offsets, co_await admin.list_offsets(topic->name, online, mark, patience));
    for (const client::PartitionOffset& one : offsets) {
      PartitionDetails& partition = (*details)[one.partition];
      (mark == client::kEarliest ? partition.first : partition.next) = std::to_string(one.offset.value());
    }
  }
  co_return Result<void>();
}

// The size of each leader's replica. It remains unknown without DESCRIBE on the cluster.
runtime::Task<void> read_partition_sizes(client::Cluster* cluster, client::TopicPtr topic, TopicPartitionDetails* details) {
  const admin::TopicStorage storage =
      co_await admin::read_topic_storage(cluster, std::move(topic), admin::within(*cluster, kPartitionDetailsTimeout));
  for (const auto& [index, replica] : storage.leaders) {
    (*details)[index].bytes = replica.local_bytes;
    (*details)[index].tier = replica.tier;
    (*details)[index].holds = replica.holds;
  }
}

}  // namespace

ManagementResult post_topic(const ManagementCall* call) {
  client::NewTopic topic;
  WEIR_CO_TRY(topic.name, call->text("name"));
  WEIR_CO_TRY(const int64_t partitions, call->integer("partitions", 1, INT32_MAX));
  WEIR_CO_TRY(const int64_t replicas, call->integer("replication_factor", 1, INT16_MAX));
  WEIR_CO_TRY(const auto changes, topic_config_changes(*call));
  topic.partitions = static_cast<int32_t>(partitions);
  topic.replication_factor = static_cast<int16_t>(replicas);
  for (const client::ConfigChange& change : changes) {
    if (change.value) topic.configs.emplace_back(change.name, *change.value);
  }
  client::Admin admin(call->cluster);
  WEIR_CO_TRY(const client::CreatedTopic created, co_await admin.create_topic(std::move(topic), false, call->patience));
  co_return codec::JsonWriter().begin_object().field("topic", created.name).end_object().take();
}

ManagementResult delete_topic(const ManagementCall* call) {
  client::Admin admin(call->cluster);
  WEIR_CO_CHECK(co_await admin.delete_topic(call->request.path_value("name"), call->patience));
  co_return "{}";
}

ManagementResult get_topic_config(const ManagementCall* call) {
  protocol::DescribeConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = static_cast<int8_t>(client::ResourceType::kTopic);
  resource.resource_name = call->request.path_value("name");
  resource.configuration_keys.reset();
  request.include_synonyms = true;
  WEIR_CO_TRY(const client::ConnectionPtr broker, co_await call->cluster.any_broker(call->patience));
  WEIR_CO_TRY(const int16_t version, broker->version_of(protocol::ApiKey::kDescribeConfigs));
  request.include_documentation = version >= 3;
  WEIR_CO_TRY(const auto response, co_await broker->call(std::move(request), call->patience));
  codec::JsonWriter json;
  json.begin_object().key("config").begin_array();
  for (const auto& topic : response.results) {
    if (topic.error_code != ErrorCode::kNone) co_return fail(topic.error_code, topic.error_message.value_or(""));
    for (const auto& option : topic.configs) {
      json.begin_object().field("name", option.name).field("value", option.value);
      json.field("source", config_source_text(option.config_source)).field("description", option.documentation);
      // The synonyms are in order of precedence.
      for (const auto& synonym : option.synonyms) {
        if (synonym.source == static_cast<int8_t>(client::ConfigSource::kTopic) || !synonym.value) continue;
        json.key("default").begin_object().field("name", synonym.name).field("value", synonym.value).end_object();
        break;
      }
      json.end_object();
    }
  }
  co_return json.end_array().end_object().take();
}

ManagementResult patch_topic_config(const ManagementCall* call) {
  WEIR_CO_TRY(auto changes, topic_config_changes(*call));
  if (changes.empty()) co_return fail(ErrorCode::kInvalidArgument, "\"config\" must name at least one option");
  client::Admin admin(call->cluster);
  const client::Resource topic{client::ResourceType::kTopic, call->request.path_value("name")};
  WEIR_CO_CHECK(co_await admin.alter_configs(topic, std::move(changes), call->patience));
  co_return "{}";
}

ManagementResult get_topic_partitions(const ManagementCall* call) {
  const std::string& name = call->request.path_value("name");
  call->cluster.forget(name);
  WEIR_CO_TRY(const client::TopicPtr topic, co_await call->cluster.topic(name, call->patience));
  TopicPartitionDetails details;
  const Result<void> offsets = co_await read_partition_offsets(&call->cluster, topic, &details);
  co_await read_partition_sizes(&call->cluster, topic, &details);
  codec::JsonWriter json;
  json.begin_object().key("partitions").begin_array();
  for (const client::Partition& partition : topic->partitions) {
    const PartitionDetails& known = details[partition.index];
    json.begin_object().field("partition", partition.index);
    json.field("leader", partition.leader == kNoBroker ? std::nullopt : std::optional(partition.leader));
    json.key("replicas").array(partition.replicas).key("isr").array(partition.isr);
    json.field("first", known.first).field("next", known.next).field("bytes", known.bytes);
    if (known.tier) {
      const std::string& error = known.tier->first_error();
      json.field("tiered_bytes", known.tier->bytes).field("tier_error", error.empty() ? std::nullopt : std::optional(error));
    }
    if (!known.holds.empty()) {
      json.key("holds").begin_array();
      for (const admin::RetentionHold& hold : known.holds) hold.write(json);
      json.end_array();
    }
    json.end_object();
  }
  json.end_array();
  if (!offsets) json.field("warning", "cannot read the offsets: " + offsets.error().describe());
  co_return json.end_object().take();
}

ManagementResult post_topic_partitions(const ManagementCall* call) {
  WEIR_CO_TRY(const int64_t count, call->integer("count", 1, INT32_MAX));
  if (count < 0) co_return fail(ErrorCode::kInvalidArgument, "\"count\", the new number of partitions, is required");
  client::Admin admin(call->cluster);
  WEIR_CO_CHECK(co_await admin.create_partitions(call->request.path_value("name"), static_cast<int32_t>(count), call->patience));
  co_return "{}";
}

ManagementResult get_topic_groups(const ManagementCall* call) {
  const std::string& name = call->request.path_value("name");
  WEIR_CO_TRY(admin::GroupsSnapshot snapshot, co_await admin::read_groups(&call->cluster, nullptr));
  codec::JsonWriter json;
  json.begin_object().key("groups").begin_array();
  for (admin::Group& group : snapshot.groups) {
    std::erase_if(group.partitions, [&](const auto& partition) { return partition.first.topic != name; });
    if (group.error)
      snapshot.warnings.push_back(fmt::format("cannot read group \"{}\": {}", group.name, group.error->describe()));
    if (group.partitions.empty()) continue;
    json.begin_object().field("name", group.name).field("state", group.state).field("lag", group.lag());
    json.field("uncommitted_partitions", admin::count_uncommitted(group)).end_object();
  }
  co_return json.end_array().key("warnings").array(snapshot.warnings).end_object().take();
}

ManagementResult delete_topic_records(const ManagementCall* call) {
  const std::string& name = call->request.path_value("name");
  WEIR_CO_TRY(const bool all, call->flag("all"));
  WEIR_CO_TRY(const int64_t offset, call->integer("before_offset", 0, INT64_MAX));
  WEIR_CO_TRY(const int64_t time, call->integer("before_time", 0, INT64_MAX));
  WEIR_CO_TRY(const int64_t only, call->integer("partition", 0, INT32_MAX));
  if (int{all} + int{offset >= 0} + int{time >= 0} != 1)
    co_return fail(ErrorCode::kInvalidArgument, "specify exactly one of all=true, before_offset=N and before_time=MS");
  if (time > call->cluster.environment().clock.wall_ms())
    co_return fail(ErrorCode::kInvalidArgument, "the time is in the future; nothing was deleted");
  std::vector<PartitionIndex> partitions;
  if (only >= 0) partitions.emplace_back(static_cast<int32_t>(only));

  client::Admin admin(call->cluster);
  call->cluster.forget(name);  // partitions may have been added
  WEIR_CO_TRY(const auto starts, co_await admin.list_offsets(name, partitions, client::kEarliest, call->patience));
  partitions.clear();
  for (const client::PartitionOffset& start : starts) partitions.push_back(start.partition);
  // The end offsets are read first, so that a record that arrives after the search by time is kept.
  WEIR_CO_TRY(const auto ends, co_await admin.list_offsets(name, partitions, client::kLatest, call->patience));
  std::vector<client::PartitionOffset> at_time;
  if (time >= 0) {
    WEIR_CO_TRY(at_time, co_await admin.list_offsets(name, partitions, time, call->patience));
  }
  std::map<PartitionIndex, Offset> before;
  int64_t deleted = 0;
  for (size_t i = 0; i < ends.size(); ++i) {
    Offset target = offset >= 0 ? Offset(offset) : ends[i].offset;
    if (target > ends[i].offset) {
      co_return fail(ErrorCode::kInvalidArgument,
                     fmt::format("partition {} ends at offset {}; nothing was deleted", ends[i].partition, ends[i].offset));
    }
    if (time >= 0 && at_time[i].offset != kNoOffset) target = at_time[i].offset;
    if (target <= starts[i].offset) continue;
    before[ends[i].partition] = target;
    deleted += target - starts[i].offset;
  }
  WEIR_CO_CHECK(co_await admin.delete_records(name, std::move(before), call->patience));
  co_return codec::JsonWriter().begin_object().field("deleted", deleted).end_object().take();
}

}  // namespace weir::console
