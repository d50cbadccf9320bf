#include "weir/metadata/controller/replica_placer.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <tuple>
#include <utility>

#include "weir/base/assert.h"

namespace weir::metadata {
namespace {

constexpr int kBalancingPassesMax = 8;  // two are usually enough

struct PlacerBroker {
  BrokerId id;
  size_t rack = 0;
  bool fenced = false;
  int64_t leaders = 0;
  int64_t replicas = 0;
};

template <typename T>
void shuffle_randomly(std::vector<T>& items, runtime::Random& random) {
  for (size_t i = items.size(); i > 1; --i) std::swap(items[i - 1], items[random.word() % i]);
}

// Returns the brokers in a random order that alternates between racks. Brokers without a rack form one rack.
std::vector<PlacerBroker> interleave_racks(const std::vector<PlacementBroker>& brokers, runtime::Random& random) {
  std::map<std::string, std::vector<PlacerBroker>> by_name;
  for (const PlacementBroker& broker : brokers)
    by_name[broker.rack.value_or("")].push_back({.id = broker.id, .fenced = broker.fenced});
  std::vector<std::vector<PlacerBroker>> racks;
  for (auto& [name, rack] : by_name) shuffle_randomly(racks.emplace_back(std::move(rack)), random);
  shuffle_randomly(racks, random);
  std::vector<PlacerBroker> order;
  for (size_t round = 0; order.size() < brokers.size(); ++round) {
    for (size_t rack = 0; rack < racks.size(); ++rack) {
      if (round < racks[rack].size()) order.emplace_back(racks[rack][round]).rack = rack;
    }
  }
  return order;
}

class ReplicaPlacer {
 public:
  explicit ReplicaPlacer(std::vector<PlacerBroker> brokers)
      : brokers_(std::move(brokers)), rack_uses_(brokers_.size()), is_member_(brokers_.size()) {}

  void count_existing(const Topic& topic) {
    std::map<BrokerId, PlacerBroker*> by_id;
    for (PlacerBroker& broker : brokers_) by_id[broker.id] = &broker;
    for (const auto& [index, partition] : topic.partitions) {
      for (const BrokerId id : partition->replicas) {
        const auto found = by_id.find(id);
        if (found == by_id.end()) continue;
        ++found->second->replicas;
        if (id == partition->replicas.front()) ++found->second->leaders;
      }
    }
  }

  std::vector<std::vector<BrokerId>> place(size_t count, size_t replicas) {
    std::vector<Members> partitions(count);
    for (Members& members : partitions) members.push_back(take_leader());
    for (Members& members : partitions) add_followers(members, replicas);
    // The last partitions have little choice, which can leave an imbalance that earlier ones can correct.
    bool has_changed = true;
    for (int pass = 0; has_changed && pass < kBalancingPassesMax; ++pass) {
      has_changed = false;
      for (Members& members : partitions) has_changed |= improve_followers(members);
    }
    std::vector<std::vector<BrokerId>> placed(count);
    for (size_t i = 0; i < count; ++i) {
      order_followers(partitions[i]);
      for (const size_t member : partitions[i]) placed[i].push_back(brokers_[member].id);
    }
    return placed;
  }

  void extend(std::vector<BrokerId>& ids, size_t replicas) {
    Members members;
    for (const BrokerId id : ids)
      members.push_back(static_cast<size_t>(std::ranges::find(brokers_, id, &PlacerBroker::id) - brokers_.begin()));
    add_followers(members, replicas);
    for (size_t i = ids.size(); i < members.size(); ++i) ids.push_back(brokers_[members[i]].id);
  }

 private:
  using Members = std::vector<size_t>;                              // indexes into brokers_, the leader first
  using PairCounts = std::map<std::pair<size_t, size_t>, int64_t>;  // by leader and follower

  static int64_t count_of(const PairCounts& counts, size_t leader, size_t follower) {
    const auto found = counts.find({leader, follower});
    return found == counts.end() ? 0 : found->second;
  }

  size_t take_leader() {
    const auto leader = std::ranges::min_element(
        brokers_, {}, [](const PlacerBroker& one) { return std::tuple(one.fenced, one.leaders, one.replicas); });
    WEIR_ASSERT(!leader->fenced);
    ++leader->leaders;
    ++leader->replicas;
    return static_cast<size_t>(leader - brokers_.begin());
  }

  void mark(size_t broker, bool is_member) {
    is_member_[broker] = is_member;
    rack_uses_[brokers_[broker].rack] += is_member ? 1 : -1;
  }
  std::tuple<int, bool, int64_t> cost(size_t broker) const {
    return {rack_uses_[brokers_[broker].rack], brokers_[broker].fenced, brokers_[broker].replicas};
  }

  // The unmarked broker with the lowest cost; among equals, the one that has followed `leader` least often.
  size_t best_follower(size_t leader) const {
    size_t best = brokers_.size();
    for (size_t step = 1; step < brokers_.size(); ++step) {
      const size_t broker = (leader + step) % brokers_.size();
      if (is_member_[broker]) continue;
      const bool is_better =
          best == brokers_.size() || cost(broker) < cost(best) ||
          (cost(broker) == cost(best) && count_of(followers_, leader, broker) < count_of(followers_, leader, best));
      if (is_better) best = broker;
    }
    WEIR_ASSERT(best < brokers_.size(), leader);
    return best;
  }

  void add_followers(Members& members, size_t replicas) {
    for (const size_t member : members) mark(member, true);
    while (members.size() < replicas) {
      const size_t follower = members.emplace_back(best_follower(members.front()));
      mark(follower, true);
      ++brokers_[follower].replicas;
      ++followers_[{members.front(), follower}];
    }
    for (const size_t member : members) mark(member, false);
  }

  // Replaces each follower for which a broker with a lower cost exists. Returns true if it replaced one.
  bool improve_followers(Members& members) {
    bool has_changed = false;
    for (const size_t member : members) mark(member, true);
    for (size_t& follower : std::span(members).subspan(1)) {
      mark(follower, false);
      --brokers_[follower].replicas;
      if (const size_t best = best_follower(members.front()); cost(best) < cost(follower)) {
        follower = best;
        has_changed = true;
      }
      mark(follower, true);
      ++brokers_[follower].replicas;
    }
    for (const size_t member : members) mark(member, false);
    return has_changed;
  }

  // The first follower takes over when the leader fails, so it differs between the partitions of a leader.
  void order_followers(Members& members) {
    if (members.size() < 2) return;
    const size_t leader = members.front();
    std::ranges::sort(std::span(members).subspan(1), {}, [&](size_t follower) {
      return std::tuple(brokers_[follower].fenced, count_of(successors_, leader, follower),
                        (follower + brokers_.size() - leader) % brokers_.size());
    });
    ++successors_[{leader, members[1]}];
  }

  std::vector<PlacerBroker> brokers_;
  std::vector<int> rack_uses_;   // by the marked brokers
  std::vector<bool> is_member_;  // marks the brokers of the partition that is being placed
  PairCounts followers_;
  PairCounts successors_;
};

}  // namespace

std::vector<std::vector<BrokerId>> spread_replicas(const std::vector<PlacementBroker>& brokers, const Topic* existing,
                                                   size_t count, size_t replicas, runtime::Random& random) {
  WEIR_ASSERT(replicas > 0 && replicas <= brokers.size(), replicas, brokers.size());
  ReplicaPlacer placer(interleave_racks(brokers, random));
  if (existing != nullptr) placer.count_existing(*existing);
  return placer.place(count, replicas);
}

std::vector<BrokerId> extend_replicas(const std::vector<PlacementBroker>& brokers, const Topic& topic,
                                      std::vector<BrokerId> current, size_t replicas, runtime::Random& random) {
  WEIR_ASSERT(!current.empty() && replicas <= brokers.size(), replicas, brokers.size());
  ReplicaPlacer placer(interleave_racks(brokers, random));
  placer.count_existing(topic);
  placer.extend(current, replicas);
  return current;
}

}  // namespace weir::metadata
