// weir topic describe.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "weir/admin/checks.h"
#include "weir/admin/replica_storage.h"
#include "weir/base/amounts.h"
#include "weir/base/retention_readers.h"
#include "weir/cli/cluster_command.h"
#include "weir/cli/mirror/mirror.h"
#include "weir/client/topic_mirror.h"
#include "weir/codec/json_writer.h"

namespace weir::cli {

using client::TopicPtr;

namespace {

constexpr std::string_view kTopicDescribePage = R"(weir topic describe: show each partition's leader, offsets and replicas

usage: weir topic describe NAME... [options]

For a tiered topic, it also shows the bytes on the leader's disk and in tiered storage. An unknown value is shown as ?.
For a mirrored topic, it shows the mirror, the lag and the errors.
If retention waits for readers, it shows how many expired bytes each of them holds, and for how much longer.

  {connection options}
  --json                      print one JSON object per topic

example
  weir topic describe clicks
)";

std::string ids_text(const std::vector<BrokerId>& ids) { return ids.empty() ? "-" : fmt::to_string(fmt::join(ids, ",")); }

std::optional<Offset> partition_offset_in(const std::vector<client::PartitionOffset>& offsets, PartitionIndex index) {
  const auto found = std::ranges::find(offsets, index, &client::PartitionOffset::partition);
  return found == offsets.end() ? std::nullopt : std::optional(found->offset);
}

struct TieredSize {
  std::optional<int64_t> local_bytes;
  admin::TierStatus tier;
};
using TieredSizes = std::map<PartitionIndex, TieredSize>;  // of all partitions, or empty if the topic is not tiered

Task<TieredSizes> read_tiered_sizes(client::Cluster* cluster, TopicPtr topic, std::vector<client::ConfigEntry> configs) {
  TieredSizes sizes;
  const auto option = std::ranges::find(configs, "remote.storage.enable", &client::ConfigEntry::name);
  if (option == configs.end() || option->value == "false") co_return sizes;
  for (const client::Partition& one : topic->partitions) sizes[one.index] = {};
  const admin::TopicStorage storage = co_await admin::read_topic_storage(cluster, topic, admin::within(*cluster));
  for (const auto& [index, replica] : storage.leaders)
    sizes[index] = {replica.local_bytes, replica.tier.value_or(admin::TierStatus())};
  co_return sizes;
}

void print_tiered_sizes(const TieredSizes& sizes) {
  if (sizes.empty()) return;
  const auto text = [](std::optional<int64_t> bytes) { return bytes ? bytes_text(static_cast<double>(*bytes)) : "?"; };
  Table table({">PARTITION", ">LOCAL", ">TIERED"});
  for (const auto& [index, size] : sizes) table.add({fmt::to_string(index), text(size.local_bytes), text(size.tier.bytes)});
  fmt::print("\n");
  table.print();
  for (const auto& [index, size] : sizes) {
    const std::string& error = size.tier.first_error();
    if (!error.empty()) fmt::print("tiered storage fails for partition {}: {}\n", index, printable(error));
  }
}

void write_tiered_size(codec::JsonWriter& json, const TieredSize& size) {
  const std::string& error = size.tier.first_error();
  json.field("local_bytes", size.local_bytes).field("tiered_bytes", size.tier.bytes);
  json.field("tier_error", error.empty() ? std::nullopt : std::optional(error));
}

// By partition; nullopt if its leader has not reported them. Empty if retention waits for no readers.
using TopicHolds = std::map<PartitionIndex, std::optional<std::vector<admin::RetentionHold>>>;

Task<TopicHolds> read_topic_holds(client::Cluster* cluster, TopicPtr topic, std::vector<client::ConfigEntry> configs) {
  TopicHolds holds;
  const auto option = std::ranges::find(configs, kRetentionReadersOption, &client::ConfigEntry::name);
  if (option == configs.end() || option->value.value_or("").empty()) co_return holds;
  for (const client::Partition& one : topic->partitions) holds[one.index] = std::nullopt;
  const admin::TopicStorage storage = co_await admin::read_topic_storage(cluster, topic, admin::within(*cluster));
  for (const auto& [index, replica] : storage.leaders) holds[index] = replica.holds;
  co_return holds;
}

std::string hold_remainder_text(const admin::RetentionHold& hold) {
  constexpr int64_t kDayMs = 86'400'000;
  std::string text;
  if (hold.remaining_ms >= 2 * kDayMs)
    text = counted(static_cast<uint64_t>(hold.remaining_ms / kDayMs), "day");
  else if (hold.remaining_ms >= 0)
    text = duration_text(std::chrono::milliseconds(hold.remaining_ms));
  if (hold.remaining_bytes >= 0) text += (text.empty() ? "" : " or ") + bytes_text(static_cast<double>(hold.remaining_bytes));
  return text.empty() ? "-" : text;
}

void print_topic_holds(const TopicHolds& holds) {
  if (holds.empty()) return;
  Table table({">PARTITION", "READER", ">OFFSET", ">HELD", "REMAINING"});
  std::string losses;
  for (const auto& [index, readers] : holds) {
    if (!readers) table.add({fmt::to_string(index), "?", "?", "?", "?"});
    for (const admin::RetentionHold& hold : readers.value_or(std::vector<admin::RetentionHold>())) {
      const std::string reader = printable(hold.reader);
      const std::string offset = hold.next != kNoOffset ? fmt::to_string(hold.next) : hold.is_unknown ? "?" : "none";
      table.add(
          {fmt::to_string(index), reader, offset, bytes_text(static_cast<double>(hold.held_bytes)), hold_remainder_text(hold)});
      if (hold.lost_records == 0) continue;
      losses += fmt::format("{} has lost {} of partition {}; most recently, {}\n", reader,
                            counted(static_cast<uint64_t>(hold.lost_records), "record"), index, hold.last_loss);
    }
  }
  fmt::print("\n");
  table.print();
  fmt::print("{}", losses);
}

void write_holds(codec::JsonWriter& json, const std::optional<std::vector<admin::RetentionHold>>& holds) {
  if (!holds) {
    json.key("holds").null();
    return;
  }
  json.key("holds").begin_array();
  for (const admin::RetentionHold& hold : *holds) hold.write(json);
  json.end_array();
}

struct TopicMirror {
  std::string name;               // empty if the topic is writable
  std::string state = "unknown";  // without the Describe permission on the cluster
  std::optional<int64_t> lag;
  std::vector<std::string> errors;
};

Task<TopicMirror> read_topic_mirror(ClientContext& context, std::string name) {
  const Result<std::string> mirror = co_await client::mirror_of_topic(context.cluster, name, context.patience());
  TopicMirror found{.name = mirror.value_or("")};
  if (found.name.empty()) co_return found;
  const Result<admin::MirrorStatus> status = co_await find_mirror(context, found.name);
  if (!status) co_return found;
  const auto topic = std::ranges::find(status->topics, name, &admin::MirrorTopicStatus::name);
  found.state = status->state();  // for imported schemas
  if (topic == status->topics.end()) co_return found;
  found.state = admin::mirror_topic_state(*status, *topic);
  found.lag = topic->lag();
  for (const admin::MirrorPartitionStatus& one : topic->partitions) {
    if (!one.error.empty()) found.errors.push_back(fmt::format("partition {}: {}", one.partition, one.error));
  }
  co_return found;
}

void print_topic_mirror(const TopicMirror& mirror) {
  if (mirror.name.empty()) return;
  fmt::print("\nread-only copy of mirror {}: {}, lag {}\n", mirror.name, mirror.state, mirror_lag_text(mirror.lag));
  for (const std::string& error : mirror.errors) fmt::print("{}\n", printable(error));
}

void print_description(const client::Topic& topic, const std::vector<client::PartitionOffset>& starts,
                       const std::vector<client::PartitionOffset>& ends, const std::vector<client::ConfigEntry>& configs) {
  fmt::print("topic {}\nid {}\n", topic.name, topic.id);
  for (const client::ConfigEntry& one : configs) {
    if (one.source == client::ConfigSource::kTopic) fmt::print("config {}={}\n", one.name, one.value.value_or(""));
  }
  Table table({">PARTITION", ">LEADER", ">EPOCH", ">START", ">END", "REPLICAS", "ISR"});
  const auto offset_of = [](const std::vector<client::PartitionOffset>& offsets, PartitionIndex index) {
    const std::optional<Offset> offset = partition_offset_in(offsets, index);
    return offset ? fmt::to_string(*offset) : "?";
  };
  for (const client::Partition& one : topic.partitions) {
    const std::string leader = one.leader == kNoBroker ? "none" : fmt::to_string(one.leader);
    table.add({fmt::to_string(one.index), leader, fmt::to_string(one.leader_epoch), offset_of(starts, one.index),
               offset_of(ends, one.index), ids_text(one.replicas), ids_text(one.isr)});
  }
  table.print();
}

void print_description_json(const client::Topic& topic, const std::vector<client::PartitionOffset>& starts,
                            const std::vector<client::PartitionOffset>& ends, const std::vector<client::ConfigEntry>& configs,
                            const TieredSizes& sizes, const TopicHolds& holds, const TopicMirror& mirror) {
  codec::JsonWriter json;
  json.begin_object().field("topic", topic.name).field("id", topic.id.text()).key("configs").begin_object();
  for (const client::ConfigEntry& one : configs) {
    if (one.source == client::ConfigSource::kTopic) json.field(one.name, one.value.value_or(""));
  }
  json.end_object().key("partitions").begin_array();
  for (const client::Partition& one : topic.partitions) {
    json.begin_object().field("partition", one.index).field("leader", one.leader).field("leader_epoch", one.leader_epoch);
    json.field("start", partition_offset_in(starts, one.index)).field("end", partition_offset_in(ends, one.index));
    json.key("replicas").array(one.replicas).key("isr").array(one.isr);
    if (!sizes.empty()) write_tiered_size(json, sizes.at(one.index));
    if (!holds.empty()) write_holds(json, holds.at(one.index));
    json.end_object();
  }
  json.end_array();
  if (!mirror.name.empty()) {
    json.key("mirror").begin_object().field("name", mirror.name).field("state", mirror.state).field("lag", mirror.lag);
    json.key("errors").array(mirror.errors).end_object();
  }
  command::print_json_line(json.end_object());
}

Task<Result<void>> describe_topics(ClientContext& context, NamesArgs args) {
  bool first = true;
  for (const std::string& name : args.names) {
    WEIR_CO_TRY(const TopicPtr topic, co_await find_topic(context, name));
    std::vector<PartitionIndex> led;
    for (const client::Partition& one : topic->partitions) {
      if (one.leader != kNoBroker) led.push_back(one.index);
    }
    std::vector<client::PartitionOffset> starts;
    std::vector<client::PartitionOffset> ends;
    if (!led.empty()) {
      WEIR_CO_TRY(starts, co_await context.admin.list_offsets(name, led, client::kEarliest, context.patience()));
      WEIR_CO_TRY(ends, co_await context.admin.list_offsets(name, led, client::kLatest, context.patience()));
    }
    const auto configs = co_await context.admin.describe_configs({client::ResourceType::kTopic, name}, context.patience());
    const auto& known = configs.value_or(std::vector<client::ConfigEntry>());
    const TieredSizes sizes = co_await read_tiered_sizes(&context.cluster, topic, known);
    const TopicHolds holds = co_await read_topic_holds(&context.cluster, topic, known);
    const TopicMirror mirror = co_await read_topic_mirror(context, name);
    if (args.cluster.json) {
      print_description_json(*topic, starts, ends, known, sizes, holds, mirror);
    } else {
      if (!first) fmt::print("\n");
      print_description(*topic, starts, ends, known);
      print_tiered_sizes(sizes);
      print_topic_holds(holds);
      print_topic_mirror(mirror);
    }
    first = false;
  }
  co_return Result<void>();
}

}  // namespace

extern constinit const Command kTopicDescribeCommand{"topic describe", kTopicDescribePage,
                                                     &with_cluster<declare_names, describe_topics>};

}  // namespace weir::cli
