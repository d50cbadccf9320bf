#include <set>

#include "weir/coordinator/group/consumer/assignors.h"

namespace weir::coordinator::consumer {
namespace {

using modern::AssignmentSpec;
using modern::Partitions;
using modern::TopicPartition;

constexpr int kBalanceRoundsMax = 16;
constexpr size_t kUnassigned = SIZE_MAX;

// Tracks the owner of each partition and the load of each member while the targets are computed.
class AssignmentBuilder {
 public:
  explicit AssignmentBuilder(const AssignmentSpec& spec) : spec_(spec), loads_(spec.members.size(), 0) {
    for (const auto& [topic, count] : spec.partitions) owners_[topic].assign(static_cast<size_t>(count), kUnassigned);
  }

  size_t members() const { return loads_.size(); }
  size_t load(size_t member) const { return loads_[member]; }
  size_t& owner(const TopicPartition& one) { return owners_.find(one.topic)->second[static_cast<size_t>(one.partition.value())]; }
  std::map<Uuid, std::vector<size_t>>& topics() { return owners_; }

  void assign_to(const TopicPartition& one, size_t member) {
    size_t& owner_now = owner(one);
    if (owner_now != kUnassigned) --loads_[owner_now];
    owner_now = member;
    ++loads_[member];
  }
  // Keeps each member's current partitions that are still valid, up to `most(member)`.
  template <typename Most>
  void keep(Most most) {
    for (size_t member = 0; member < members(); ++member) {
      const auto& topics = spec_.members[member].topics;
      for (const TopicPartition& one : *spec_.members[member].current) {
        if (loads_[member] >= most(member)) break;
        if (!std::ranges::binary_search(topics, one.topic)) continue;
        if (one.partition.value() < spec_.partitions.at(one.topic) && owner(one) == kUnassigned) assign_to(one, member);
      }
    }
  }
  std::vector<Partitions> targets() const {
    std::vector<Partitions> targets(members());
    for (const auto& [topic, owners] : owners_) {
      for (size_t at = 0; at < owners.size(); ++at) {
        if (owners[at] != kUnassigned) targets[owners[at]].push_back({topic, PartitionIndex(static_cast<int32_t>(at))});
      }
    }
    return targets;
  }

 private:
  const AssignmentSpec& spec_;
  std::map<Uuid, std::vector<size_t>> owners_;
  std::vector<size_t> loads_;
};

// All members have the same subscription. Each gets total / members partitions. The remainder goes first to members that already
// have more than that.
std::vector<Partitions> assign_homogeneous(const AssignmentSpec& spec) {
  AssignmentBuilder builder(spec);
  size_t total = 0;
  for (const auto& [topic, count] : spec.partitions) total += static_cast<size_t>(count);
  const size_t share = total / builder.members();
  size_t extra = total % builder.members();
  std::vector<size_t> quotas(builder.members(), share);
  for (const bool only_owners : {true, false}) {
    for (size_t member = 0; member < builder.members() && extra > 0; ++member) {
      if (quotas[member] > share || (only_owners && spec.members[member].current->size() <= share)) continue;
      ++quotas[member];
      --extra;
    }
  }
  builder.keep([&](size_t member) { return quotas[member]; });
  size_t next = 0;
  for (auto& [topic, owners] : builder.topics()) {
    for (size_t at = 0; at < owners.size(); ++at) {
      if (owners[at] != kUnassigned) continue;
      while (builder.load(next) >= quotas[next]) ++next;
      builder.assign_to({topic, PartitionIndex(static_cast<int32_t>(at))}, next);
    }
  }
  return builder.targets();
}

using Readers = std::map<Uuid, std::vector<size_t>>;
using ByLoad = std::set<std::pair<size_t, size_t>>;  // load, member

ByLoad by_load(const AssignmentBuilder& builder, const std::vector<size_t>& members) {
  ByLoad sorted;
  for (const size_t member : members) sorted.emplace(builder.load(member), member);
  return sorted;
}

// Moves partitions of one topic from its most loaded subscriber to its least loaded one while that improves the balance.
bool balance(AssignmentBuilder& builder, const Uuid& topic, const std::vector<size_t>& members) {
  std::map<size_t, std::vector<int32_t>> held;
  const std::vector<size_t>& owners = builder.topics().at(topic);
  for (size_t at = 0; at < owners.size(); ++at) held[owners[at]].push_back(static_cast<int32_t>(at));
  ByLoad sorted = by_load(builder, members);
  ByLoad givers = sorted;
  std::erase_if(givers, [&](const auto& row) { return !held.contains(row.second); });
  bool moved = false;
  while (!givers.empty()) {
    const auto [most, giver] = *givers.rbegin();
    const auto [least, taker] = *sorted.begin();
    if (most <= least + 1) break;
    builder.assign_to({topic, PartitionIndex(held[giver].back())}, taker);
    held[giver].pop_back();
    moved = true;
    givers.erase({most, giver});
    sorted.erase({most, giver});
    sorted.erase({least, taker});
    sorted.emplace(most - 1, giver);
    sorted.emplace(least + 1, taker);
    if (givers.erase({least, taker}) > 0) givers.emplace(least + 1, taker);
    if (!held[giver].empty()) givers.emplace(most - 1, giver);
  }
  return moved;
}

// Subscriptions differ. Topics with the fewest subscribers are assigned first, each partition to the least loaded subscriber.
std::vector<Partitions> assign_heterogeneous(const AssignmentSpec& spec) {
  AssignmentBuilder builder(spec);
  builder.keep([](size_t) { return SIZE_MAX; });
  Readers readers;
  for (size_t member = 0; member < builder.members(); ++member) {
    for (const Uuid& topic : spec.members[member].topics) readers[topic].push_back(member);
  }
  std::vector<Uuid> order;
  for (const auto& [topic, members] : readers) order.push_back(topic);
  std::ranges::sort(order, {}, [&](const Uuid& topic) { return std::pair(readers.at(topic).size(), topic); });
  for (const Uuid& topic : order) {
    ByLoad sorted = by_load(builder, readers.at(topic));
    std::vector<size_t>& owners = builder.topics().at(topic);
    for (size_t at = 0; at < owners.size(); ++at) {
      if (owners[at] != kUnassigned) continue;
      const auto [load, member] = *sorted.begin();
      sorted.erase(sorted.begin());
      builder.assign_to({topic, PartitionIndex(static_cast<int32_t>(at))}, member);
      sorted.emplace(load + 1, member);
    }
  }
  for (int round = 0; round < kBalanceRoundsMax; ++round) {
    bool moved = false;
    for (const Uuid& topic : order) moved = balance(builder, topic, readers.at(topic)) || moved;
    if (!moved) break;
  }
  return builder.targets();
}

}  // namespace

std::vector<Partitions> UniformAssignor::assign(const AssignmentSpec& spec) const {
  if (spec.members.empty() || spec.partitions.empty()) return std::vector<Partitions>(spec.members.size());
  return spec.is_homogeneous ? assign_homogeneous(spec) : assign_heterogeneous(spec);
}

}  // namespace weir::coordinator::consumer
