// A cluster whose metadata is changed by the controller's decision functions and the balancer. Its brokers are modeled: they
// report their disks, and their replicas catch up when the test says so.
#pragma once

#include <algorithm>

#include "weir/balance/balancer.h"
#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/configs.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/request_decisions.h"

namespace weir::balance {

inline const metadata::ConfigResource kAllBrokers{metadata::ConfigResourceType::kBroker, ""};

struct Model : metadata::Cluster {
  static constexpr int64_t kDiskBytes = 1000;

  explicit Model(int brokers, int racks = 0) : Cluster(brokers, racks) {
    fixed = {{"weir.balance.auto", "true"},
             {"weir.balance.disk.percent", "100"},
             {"weir.balance.down.ms", "60000"},
             {"log.segment.delete.delay.ms", "0"}};
  }

  void join(int id, std::optional<std::string> rack = {}, bool is_cordoned = false) {
    protocol::RegisterBrokerRecord record;
    record.broker_id = BrokerId(id);
    record.broker_epoch = BrokerEpoch(id);
    record.fenced = false;
    record.log_dirs = {Uuid{1000, static_cast<uint64_t>(id)}};
    record.rack = std::move(rack);
    if (is_cordoned) record.cordoned_log_dirs = record.log_dirs;
    apply({record});
  }
  void fence(int id, bool is_fenced = true) {
    apply(set_broker_fenced(context(), BrokerId(id), BrokerEpoch(id), is_fenced).value());
  }
  void create(const std::string& name, int partitions, int16_t factor) {
    protocol::CreateTopicsRequest request;
    request.topics.push_back(metadata::topic(name, partitions, factor));
    EXPECT_EQ(run(metadata::create_topics, request).topics.at(0).error_code, ErrorCode::kNone);
  }
  void store(const ConfigEdits& edits) {
    const auto response = run(metadata::incremental_alter_configs, edits.request());
    for (const auto& one : response.responses) EXPECT_EQ(one.error_code, ErrorCode::kNone) << one.error_message.value_or("");
  }
  void set(const metadata::ConfigResource& resource, std::string_view key, std::optional<std::string> value) {
    ConfigEdits edits;
    edits.set(resource, key, std::move(value));
    store(edits);
  }
  std::string get(const metadata::ConfigResource& resource, std::string_view key) const {
    const std::string* const value = image->config(resource).find(key);
    return value == nullptr ? "" : *value;
  }
  std::string status() const { return get(kAllBrokers, kStatusKey); }

  template <typename Visit>
  void for_each(const Visit& visit) const {
    for (const auto& [name, topic] : image->topics_by_name) {
      for (const auto& [index, partition] : topic->partitions) visit(*topic, index, *partition);
    }
  }
  std::map<int, int> replica_counts() const {
    std::map<int, int> counts;
    for_each([&](const auto&, auto, const metadata::Partition& partition) {
      for (const BrokerId id : partition.replicas) ++counts[id.value()];
    });
    return counts;
  }
  std::map<int, int> leader_counts() const {
    std::map<int, int> counts;
    for_each([&](const auto&, auto, const metadata::Partition& partition) { ++counts[partition.leader.value()]; });
    return counts;
  }
  // The cluster-wide and topic entries, except the status.
  std::map<std::string, std::string> entries() const {
    std::map<std::string, std::string> found;
    for (const auto& [resource, values] : image->configs) {
      for (const auto& [key, value] : values) {
        if (key != kStatusKey && key != kDiskKey) found[resource.name + "/" + key] = value;
      }
    }
    return found;
  }

  DiskReport disk(BrokerId id) {
    DiskReport report{.total_bytes = kDiskBytes, .used_bytes = other_bytes[id.value()]};
    for_each([&](const metadata::Topic& topic, PartitionIndex index, const metadata::Partition& partition) {
      if (std::ranges::count(partition.replicas, id) == 0) return;
      report.largest.push_back({topic.name, index, partition_bytes.at(topic.name)});
      report.used_bytes += report.largest.back().bytes;
    });
    report.truncate();
    return report;
  }

  void catch_up(std::string_view stalled_topic = {}) {
    std::map<BrokerId, protocol::AlterPartitionRequest> requests;
    for_each([&](const metadata::Topic& topic, PartitionIndex index, const metadata::Partition& partition) {
      if (topic.name == stalled_topic || partition.leader == kNoBroker || partition.isr.size() == partition.replicas.size())
        return;
      std::vector<BrokerId> alive = partition.replicas;
      std::erase_if(alive, [&](BrokerId id) { return !image->is_alive(id); });
      if (alive.size() == partition.isr.size()) return;
      auto& of_topic = requests[partition.leader].topics.emplace_back();
      of_topic.topic_id = topic.id;
      auto& row = of_topic.partitions.emplace_back();
      row.partition_index = index;
      row.leader_epoch = partition.leader_epoch;
      row.partition_epoch = partition.partition_epoch;
      row.new_isr = std::move(alive);
    });
    for (auto& [leader, request] : requests) {
      request.broker_id = leader;
      request.broker_epoch = image->broker(leader)->epoch;
      apply(alter_partition(context(), request).value().records);
    }
  }

  // Ten seconds pass. With fewer than three `requests`, the controller fails after that many.
  void step(int requests = 3) {
    ConfigEdits reports;
    for (const auto& [id, broker] : image->brokers) {
      if (!partition_bytes.empty()) reports.set({kAllBrokers.type, fmt::to_string(id)}, kDiskKey, disk(id).encode());
    }
    store(reports);
    now = now + 10s;
    metadata::MetadataImage current = *image;
    current.offset = Offset(++steps);
    const Step decided = balancer.step({current, fixed, BrokerId(1)}, now);
    if (requests > 0) apply(elect_leaders(context(), decided.elections()).value().records);
    if (requests > 1) store(decided.configs);
    if (requests < 3) {
      balancer = {};
      return;
    }
    apply(alter_partition_reassignments(context(), decided.reassignments(*image)).value().records);
    moves.insert(moves.end(), decided.started.begin(), decided.started.end());
  }
  void steps_without_progress(int count) {
    for (int i = 0; i < count; ++i) step();
  }
  // Returns whether the moves end: `quiet_steps` pass without a round.
  bool settle(int quiet_steps = 9) {
    for (int i = 0, quiet = 0; i < 1000; ++i) {
      catch_up();
      step();
      quiet = recorded_moves(*image).empty() ? quiet + 1 : 0;
      if (quiet == quiet_steps) return true;
    }
    return false;
  }
  int64_t copies() const {
    int64_t count = 0;
    for (const Move& move : moves)
      count += std::ranges::count_if(move.target.replicas, [&](BrokerId id) { return std::ranges::count(move.source, id) == 0; });
    return count;
  }

  Balancer balancer;
  MonoTime now;
  int64_t steps = 0;
  std::vector<Move> moves;
  std::map<std::string, int64_t> partition_bytes;  // by topic; empty: no disk reports
  std::map<int, int64_t> other_bytes;              // by broker
};

}  // namespace weir::balance
