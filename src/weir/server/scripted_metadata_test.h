// Test doubles for the metadata module: a scripted controller, and a MetadataService whose image the test sets.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "weir/metadata/records.h"
#include "weir/metadata/service.h"
#include "weir/protocol/alter_partition.h"
#include "weir/protocol/broker_registration.h"
#include "weir/replication/followers.h"

namespace weir::server::testing {

inline constexpr Uuid kReplicatedTopicId{5, 6};
inline constexpr std::string_view kReplicatedTopic = "copied";
inline constexpr uint16_t kBrokerPort = 9092;

// Validates AlterPartition by Kafka's rules, fences brokers whose session expires, and elects leaders from the ISR.
class ScriptedController {
 public:
  static constexpr Duration kSession = 1s;

  ScriptedController(int partitions, const std::vector<BrokerId>& brokers, int min_insync_replicas) {
    protocol::TopicRecord topic;
    topic.name = std::string(kReplicatedTopic);
    topic.topic_id = kReplicatedTopicId;
    changes_.emplace_back();
    changes_.back().emplace_back(topic);
    changes_.back().emplace_back(protocol::ConfigRecord{static_cast<int8_t>(metadata::ConfigResourceType::kTopic),
                                                        std::string(kReplicatedTopic), "min.insync.replicas",
                                                        std::to_string(min_insync_replicas)});
    for (int i = 0; i < partitions; ++i) {
      metadata::Partition& state = partitions_.emplace_back();
      for (size_t b = 0; b < brokers.size(); ++b)
        state.replicas.push_back(brokers[(b + static_cast<size_t>(i)) % brokers.size()]);
      state.isr = state.replicas;
      state.directories.resize(state.replicas.size());
    }
    for (const BrokerId id : brokers) members_[id] = {};
    commit();
  }

  // All metadata changes so far, in order.
  const std::vector<std::vector<metadata::MetadataRecord>>& changes() const { return changes_; }
  const metadata::Partition& partition(size_t index) const { return partitions_[index]; }
  size_t partition_count() const { return partitions_.size(); }
  bool is_alive(BrokerId id) const { return !members_.at(id).fenced; }

  BrokerEpoch register_broker(BrokerId id) {
    fence(id);
    members_[id].epoch = BrokerEpoch(static_cast<int64_t>(changes_.size()) + 1);
    commit();
    return members_[id].epoch;
  }
  void heartbeat(BrokerId id, BrokerEpoch epoch, MonoTime now) {
    Member& member = members_[id];
    if (member.epoch != epoch) return;
    member.last_contact = now;
    if (!member.fenced) return;
    member.fenced = false;
    for (metadata::Partition& state : partitions_) {
      if (state.leader == kNoBroker) elect(state, kNoBroker);
    }
    commit();
  }
  void expire(MonoTime now) {
    for (auto& [id, member] : members_) {
      if (!member.fenced && now - member.last_contact > kSession) fence(id);
    }
  }
  // Elects `wanted` wherever it is eligible.
  void move_leaders(BrokerId wanted) {
    for (metadata::Partition& state : partitions_) elect(state, wanted);
    commit();
  }
  void configure(std::string option, std::string value) {
    changes_.emplace_back().emplace_back(protocol::ConfigRecord{static_cast<int8_t>(metadata::ConfigResourceType::kTopic),
                                                                std::string(kReplicatedTopic), std::move(option),
                                                                std::move(value)});
  }
  // Adds a partition with the replicas and the leader of another.
  void add_partition_like(size_t index) {
    partitions_.push_back(partitions_[index]);
    commit();
  }
  // Applies a completed reassignment.
  void assign(size_t index, std::vector<BrokerId> replicas) {
    metadata::Partition& state = partitions_[index];
    state.replicas = std::move(replicas);
    state.directories.resize(state.replicas.size());
    std::erase_if(state.isr, [&](BrokerId id) { return !std::ranges::contains(state.replicas, id); });
    if (!std::ranges::contains(state.isr, state.leader)) elect(state, kNoBroker);
    commit();
  }

  protocol::AlterPartitionResponse alter(const protocol::AlterPartitionRequest& request) {
    protocol::AlterPartitionResponse response;
    if (members_[request.broker_id].epoch != request.broker_epoch) {
      response.error_code = ErrorCode::kStaleBrokerEpoch;
      return response;
    }
    for (const auto& topic : request.topics) {
      auto& topic_result = response.topics.emplace_back();
      topic_result.topic_id = topic.topic_id;
      for (const auto& row : topic.partitions) {
        auto& result = topic_result.partitions.emplace_back();
        result.partition_index = row.partition_index;
        result.error_code = alter(request.broker_id, row);
      }
    }
    commit();
    return response;
  }

 private:
  struct Member {
    BrokerEpoch epoch = kNoBrokerEpoch;
    bool fenced = true;
    MonoTime last_contact;
    friend bool operator==(const Member& a, const Member& b) { return a.epoch == b.epoch && a.fenced == b.fenced; }
  };

  ErrorCode alter(BrokerId from, const protocol::AlterPartitionRequest::PartitionData& row) {
    metadata::Partition& state = partitions_[static_cast<size_t>(row.partition_index.value())];
    if (row.leader_epoch < state.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
    if (state.leader != from) return ErrorCode::kInvalidRequest;
    if (row.partition_epoch != state.partition_epoch) return ErrorCode::kInvalidUpdateVersion;
    std::vector<BrokerId> isr;
    for (const auto& member : row.new_isr_with_epochs) {
      const Member& known = members_[member.broker_id];
      const bool is_known = member.broker_epoch == kNoBrokerEpoch || member.broker_epoch == known.epoch;
      if (known.fenced || !is_known) return ErrorCode::kIneligibleReplica;
      isr.push_back(member.broker_id);
    }
    state.isr = std::move(isr);
    return ErrorCode::kNone;
  }
  // The last member stays in the ISR: no other replica has all committed records.
  void fence(BrokerId id) {
    members_[id].fenced = true;
    for (metadata::Partition& state : partitions_) {
      if (state.isr.size() > 1) std::erase(state.isr, id);
      if (state.leader == id) elect(state, kNoBroker);
    }
    commit();
  }
  void elect(metadata::Partition& state, BrokerId wanted) {
    BrokerId found = kNoBroker;
    for (const BrokerId member : state.isr) {
      if (!members_[member].fenced && (found == kNoBroker || member == wanted)) found = member;
    }
    if (found == state.leader) return;
    state.leader = found;
    state.leader_epoch = state.leader_epoch.next();
  }

  void commit() {
    std::vector<metadata::MetadataRecord> records;
    for (const auto& [id, member] : members_) {
      if (committed_members_[id] == member || member.epoch == kNoBrokerEpoch) continue;
      protocol::RegisterBrokerRecord record;
      record.broker_id = id;
      record.broker_epoch = member.epoch;
      record.fenced = member.fenced;
      record.end_points.push_back({.name = "PLAINTEXT", .host = host_of(id), .port = kBrokerPort});
      records.emplace_back(record);
    }
    committed_members_ = members_;
    committed_.resize(partitions_.size());
    for (size_t i = 0; i < partitions_.size(); ++i) {
      metadata::Partition& state = partitions_[i];
      if (state == committed_[i]) continue;
      ++state.partition_epoch;
      committed_[i] = state;
      records.emplace_back(record_of(i));
    }
    if (!records.empty()) changes_.push_back(std::move(records));
  }
  protocol::PartitionRecord record_of(size_t index) const {
    const metadata::Partition& state = partitions_[index];
    protocol::PartitionRecord record;
    record.partition_id = PartitionIndex(static_cast<int32_t>(index));
    record.topic_id = kReplicatedTopicId;
    record.replicas = state.replicas;
    record.isr = state.isr;
    record.leader = state.leader;
    record.leader_epoch = state.leader_epoch;
    record.partition_epoch = state.partition_epoch;
    record.directories = state.directories;
    return record;
  }

 public:
  static std::string host_of(BrokerId id) { return fmt::format("b{}", id.value()); }

 private:
  std::map<BrokerId, Member> members_;
  std::map<BrokerId, Member> committed_members_;
  std::vector<metadata::Partition> partitions_;
  std::vector<metadata::Partition> committed_;
  std::vector<std::vector<metadata::MetadataRecord>> changes_;
};

// Holds the image that a broker has received from the script. It rejects all requests.
class ScriptedMetadata final : public metadata::MetadataService {
 public:
  const metadata::ImageRef& image() const override { return image_; }
  void set(metadata::ImageRef image) { image_ = std::move(image); }

  Task<void> subscribe(metadata::MetadataSubscriber&) override { co_return; }
  void unsubscribe(metadata::MetadataSubscriber&) override {}
  Task<Result<void>> ready(rpc::Patience) override { return not_controller<void>(); }
  metadata::ControllerLink& here() override { return *this; }
  void lost_connection(BrokerId) override {}
  raft::Quorum& quorum() override { return quorum_; }
  Task<Result<raft::SnapshotId>> snapshot() override { return not_controller<raft::SnapshotId>(); }
  Task<Result<void>> stop() override { return not_controller<void>(); }

 private:
  template <typename T>
  static Task<Result<T>> not_controller() {
    co_return fail(ErrorCode::kNotController);
  }
  Task<Result<void>> dispatch(metadata::RetriableCall, rpc::Patience) override { return not_controller<void>(); }

  struct NoQuorum final : raft::Quorum {
    Task<Result<void>> ready(rpc::Patience) override { return not_controller<void>(); }
    void seek_vote() override {}
    bool leads() const override { return false; }
    std::optional<runtime::Endpoint> leader_endpoint() const override { return std::nullopt; }
    Task<Result<void>> answer(rpc::Call, runtime::StopToken) override { return not_controller<void>(); }
    Offset next_offset() const override { return Offset(0); }
    LeaderEpoch epoch() const override { return LeaderEpoch(0); }
    Task<Result<Offset>> append_all(std::vector<std::vector<Bytes>>) override { return not_controller<Offset>(); }
    Task<Result<raft::SnapshotId>> write_snapshot(std::vector<Bytes>, TimestampMs) override {
      return not_controller<raft::SnapshotId>();
    }
    Task<void> hand_over() override { co_return; }
    uint64_t bytes_since_snapshot() const override { return 0; }
    raft::QuorumDescription describe() const override { return {}; }
    Task<Result<void>> close() override { return not_controller<void>(); }
  };
  NoQuorum quorum_;
  metadata::ImageRef image_ = std::make_shared<const metadata::MetadataImage>();
};

}  // namespace weir::server::testing
