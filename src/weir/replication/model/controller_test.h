// A scripted controller for one partition. It applies Kafka's rules to AlterPartition, fences unresponsive brokers and elects
// leaders from the ISR. Its decisions commit at once and reach the brokers later, in order.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "weir/metadata/image.h"
#include "weir/replication/isr_state.h"

namespace weir::replication::model {

struct Registration {
  BrokerEpoch epoch;
  bool fenced = false;
};

// A broker's metadata image.
struct ModelImage {
  int64_t offset = 0;
  metadata::Partition partition;
  std::map<BrokerId, Registration> brokers;

  EligibleBrokers eligible() const {
    EligibleBrokers eligible;
    for (const auto& [id, broker] : brokers) {
      if (!broker.fenced) eligible.add(id, broker.epoch);
    }
    return eligible;
  }
};

class ModelController {
 public:
  explicit ModelController(const std::vector<BrokerId>& replicas) {
    image_.partition.replicas = image_.partition.isr = replicas;
    image_.partition.leader = replicas.front();
    for (const BrokerId replica : replicas) image_.brokers[replica] = {BrokerEpoch(0), false};
    changed();
  }

  const ModelImage& image() const { return image_; }
  bool is_in_isr(BrokerId broker) const { return std::ranges::contains(image_.partition.isr, broker); }

  // Handles missed heartbeats. The last ISR member stays in the ISR, because no other replica has all committed records.
  void fence(BrokerId broker) {
    if (image_.brokers[broker].fenced) return;
    image_.brokers[broker].fenced = true;
    metadata::Partition& state = image_.partition;
    if (state.isr.size() > 1) std::erase(state.isr, broker);
    if (state.leader == broker) elect(kNoBroker);
    changed();
  }
  // Registers a new incarnation, which is fenced until it has caught up with the metadata.
  BrokerEpoch register_broker(BrokerId broker) {
    fence(broker);
    changed();
    return image_.brokers[broker].epoch = BrokerEpoch(image_.offset);
  }
  void unfence(BrokerId broker) {
    image_.brokers[broker].fenced = false;
    if (image_.partition.leader == kNoBroker) elect(kNoBroker);
    changed();
  }
  // Prefers `wanted` if it can be elected.
  void elect(BrokerId wanted) {
    metadata::Partition& state = image_.partition;
    BrokerId found = kNoBroker;
    for (const BrokerId member : state.isr) {
      if (!image_.brokers[member].fenced && (found == kNoBroker || member == wanted)) found = member;
    }
    if (found == state.leader) return;
    state.leader = found;
    state.leader_epoch = state.leader_epoch.next();
    changed();
  }

  ErrorCode alter(BrokerId from, const IsrProposal& proposal) {
    metadata::Partition& state = image_.partition;
    if (proposal.leader_epoch < state.leader_epoch) return ErrorCode::kFencedLeaderEpoch;
    if (state.leader != from) return ErrorCode::kInvalidRequest;
    if (proposal.partition_epoch != state.partition_epoch) return ErrorCode::kInvalidUpdateVersion;
    for (const IsrMember& member : proposal.isr) {
      const Registration& known = image_.brokers[member.id];
      if (known.fenced || (member.epoch != kNoBrokerEpoch && member.epoch != known.epoch)) return ErrorCode::kIneligibleReplica;
    }
    state.isr.clear();
    for (const IsrMember& member : proposal.isr) state.isr.push_back(member.id);
    changed();
    return ErrorCode::kNone;
  }

 private:
  void changed() {
    ++image_.offset;
    if (image_.partition == partition_before_) return;
    ++image_.partition.partition_epoch;
    partition_before_ = image_.partition;
  }

  ModelImage image_;
  metadata::Partition partition_before_;
};

}  // namespace weir::replication::model
