#include "weir/console/cluster/group_actions.h"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "weir/admin/group_changes.h"
#include "weir/admin/group_requests.h"
#include "weir/base/text.h"
#include "weir/codec/json.h"
#include "weir/codec/json_writer.h"

namespace weir::console {
namespace {

using codec::JsonValue;

// In the order of admin::ResetTarget::Kind.
constexpr std::string_view kResetTargetNames[] = {"earliest", "latest", "time", "offset", "shift"};
constexpr Duration kGroupActionTimeout = 10s;

// Accepts a number, or a string of digits.
Result<int64_t> reset_integer(const JsonValue* value, std::string_view name, int64_t min, int64_t max = INT64_MAX) {
  const std::string_view text = value == nullptr ? std::string_view() : value->text;
  if (const auto number = parse_integer<int64_t>(text, {.min = min, .max = max})) return *number;
  return fail(ErrorCode::kInvalidArgument, fmt::format("\"{}\" must be {} integer", name, min < 0 ? "an" : "a nonnegative"));
}

Result<client::PartitionKey> reset_partition(const admin::GroupsSnapshot& snapshot, const JsonValue* topic,
                                             const JsonValue* index) {
  WEIR_TRY(const int64_t number, reset_integer(index, "partition", 0, INT32_MAX));
  client::PartitionKey key{topic == nullptr ? "" : topic->text, PartitionIndex(static_cast<int32_t>(number))};
  if (admin::find_partition(snapshot.topics, key) != nullptr) return key;
  return fail(ErrorCode::kInvalidArgument, fmt::format("partition {}-{} does not exist", key.topic, key.index));
}

Result<client::PartitionSet> partitions_to_reset(const admin::GroupsSnapshot& snapshot, const JsonValue& body) {
  client::PartitionSet selected;
  const JsonValue* const topic = body.field("topic");
  if (const JsonValue* const indexes = body.field("partitions")) {
    for (const JsonValue& index : indexes->items) {
      WEIR_TRY(client::PartitionKey key, reset_partition(snapshot, topic, &index));
      selected.insert(std::move(key));
    }
  } else if (topic != nullptr) {
    const client::Topic* const found = admin::find_topic(snapshot.topics, topic->text);
    if (found == nullptr) return fail(ErrorCode::kInvalidArgument, fmt::format("topic \"{}\" does not exist", topic->text));
    for (const client::Partition& partition : found->partitions) selected.insert({found->name, partition.index});
  } else {
    for (const auto& [key, partition] : snapshot.groups.front().partitions) {
      if (partition.committed) selected.insert(key);
    }
  }
  if (selected.empty()) return fail(ErrorCode::kInvalidArgument, "there are no offsets to reset; specify a topic");
  return selected;
}

Task<Result<std::string>> preview_reset(client::Cluster* cluster, const admin::GroupsSnapshot* snapshot, const JsonValue* body) {
  using Kind = admin::ResetTarget::Kind;
  const JsonValue* const to = body->field("to");
  const auto* const name = std::ranges::find(kResetTargetNames, to == nullptr ? std::string_view() : to->text);
  if (name == std::end(kResetTargetNames))
    co_return fail(ErrorCode::kInvalidArgument, "\"to\" must be earliest, latest, time, offset or shift");
  admin::ResetTarget target{static_cast<Kind>(name - kResetTargetNames)};
  if (target.kind >= Kind::kTime) {
    WEIR_CO_TRY(target.value, reset_integer(body->field("value"), "value", target.kind == Kind::kShift ? INT64_MIN : 0));
  }
  WEIR_CO_TRY(const client::PartitionSet selected, partitions_to_reset(*snapshot, *body));
  std::vector<int64_t> timestamps{client::kEarliest, client::kLatest};
  if (target.kind == Kind::kTime) timestamps.push_back(target.value);
  std::vector<admin::PartitionOffsets> found;
  for (const int64_t timestamp : timestamps) {
    admin::OffsetQueries queries;
    for (const client::PartitionKey& key : selected) queries[key] = timestamp;
    admin::PartitionOffsets offsets = co_await admin::read_offsets(cluster, &snapshot->topics, std::move(queries));
    for (const client::PartitionKey& key : selected) {
      if (!offsets.contains(key))
        co_return fail(ErrorCode::kUnavailable, fmt::format("the leader of {}-{} is unavailable{}", key.topic, key.index,
                                                            timestamp >= 0 ? ", or cannot read tiered storage" : ""));
    }
    found.push_back(std::move(offsets));
  }
  const auto& current = snapshot->groups.front().partitions;
  codec::JsonWriter json;
  json.begin_object().key("offsets").begin_array();
  for (const client::PartitionKey& key : selected) {
    admin::GroupPartition partition = current.contains(key) ? current.at(key) : admin::GroupPartition();
    partition.start = found[0].at(key).offset;
    partition.end = found[1].at(key).offset;
    WEIR_CO_TRY(const Offset offset, admin::reset_offset(target, key, partition, found.back().at(key).offset));
    json.begin_object().field("topic", key.topic).field("partition", key.index);
    json.field("committed", partition.committed ? std::optional(fmt::to_string(*partition.committed)) : std::nullopt);
    json.field("offset", fmt::to_string(offset)).field("lag", *partition.end - offset).end_object();
  }
  co_return json.end_array().end_object().take_line();
}

Result<client::CommittedOffsets> offsets_to_store(const admin::GroupsSnapshot& snapshot, const JsonValue& body) {
  const JsonValue* const rows = body.field("offsets");
  if (rows == nullptr || rows->items.empty()) return fail(ErrorCode::kInvalidArgument, "\"offsets\" must be a nonempty array");
  client::CommittedOffsets offsets;
  for (const JsonValue& row : rows->items) {
    WEIR_TRY(const client::PartitionKey key, reset_partition(snapshot, row.field("topic"), row.field("partition")));
    WEIR_TRY(const int64_t offset, reset_integer(row.field("offset"), "offset", 0));
    offsets[key].offset = Offset(offset);
  }
  return offsets;
}

}  // namespace

Task<Result<std::string>> run_group_action(client::Cluster* cluster, const admin::GroupsSnapshot* snapshot,
                                           const http::Request* request) {
  const admin::Group& group = snapshot->groups.front();
  const bool names_topic = request->path_values.size() > 1;
  if (request->method != "POST" && !names_topic && !group.members.empty())
    co_return fail(ErrorCode::kNonEmptyGroup, fmt::format("group \"{}\" is in use; stop its members first", group.name));
  if (names_topic) {
    WEIR_CO_CHECK(co_await admin::delete_offsets(cluster, &group, request->path_values[1].value));
  } else if (request->method == "DELETE") {
    client::GroupAdmin groups(*cluster);
    WEIR_CO_CHECK(co_await groups.remove(group.name, admin::within(*cluster, kGroupActionTimeout)));
  } else {
    WEIR_CO_TRY(const JsonValue body, codec::parse_json(request->body));
    if (request->method == "POST") co_return co_await preview_reset(cluster, snapshot, &body);
    WEIR_CO_TRY(auto offsets, offsets_to_store(*snapshot, body));
    const client::Patience patience = admin::within(*cluster, kGroupActionTimeout);
    WEIR_CO_CHECK(co_await admin::write_group_offsets(cluster, group.name, group.type == "share", std::move(offsets), patience));
  }
  co_return std::string("{}\n");
}

}  // namespace weir::console
