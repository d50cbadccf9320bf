#include "weir/balance/placement.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "weir/base/weir_topics.h"

namespace weir::balance {
namespace {

using client::Placement;

// Limits the search for a better replica to move once a usable one has been found.
constexpr size_t kCandidatesMax = 1000;
constexpr size_t kNoIndex = SIZE_MAX;

// Nodes, racks, topics and partitions are identified by indexes.
class Layout {
 public:
  Layout(const std::vector<PlacementNode>& nodes, const std::vector<Placement>& partitions, std::vector<PartitionTraits> traits,
         PlanLimits limits)
      : limits_(limits) {
    std::map<std::string_view, size_t> racks;
    for (const PlacementNode& given : nodes) {
      const size_t node = index(given.id);
      nodes_[node].given = given;
      if (!given.rack.empty()) nodes_[node].rack = racks.try_emplace(given.rack, racks.size()).first->second;
      if (given.is_eligible) eligible_.push_back(node);
    }
    traits.resize(partitions.size());
    partitions_.resize(partitions.size());
    std::map<std::string_view, size_t> topics;
    for (size_t p = 0; p < partitions.size(); ++p) {
      partitions_[p].topic = topics.try_emplace(partitions[p].topic, topics.size()).first->second;
      partitions_[p].traits = traits[p];
      for (const BrokerId id : partitions[p].replicas) partitions_[p].replicas.push_back(index(id));
    }
    for (Node& node : nodes_) node.of_topic.resize(topics.size());
    for (size_t p = 0; p < partitions_.size(); ++p) {
      for (const size_t node : partitions_[p].replicas) hold(node, p);
    }
  }

  // Replaces `leaving` at the same position in the replica list, so the new node inherits its preferred leadership. Returns false
  // if no node is available.
  bool replace(size_t p, BrokerId leaving) {
    const size_t from = index_.at(leaving);
    const size_t to = best_for(p, from);
    if (to != kNoIndex) put(p, from, to, MoveReason::kNodeDown);
    return to != kNoIndex;
  }

  // Removes the replica on `leaving`. Returns false unless there are other replicas, all on eligible nodes.
  bool drop(size_t p, BrokerId leaving) {
    const size_t from = index_.at(leaving);
    std::vector<size_t>& replicas = partitions_[p].replicas;
    const auto is_eligible = [&](size_t node) { return node == from || nodes_[node].given.is_eligible; };
    if (replicas.size() < 2 || !std::ranges::all_of(replicas, is_eligible)) return false;
    std::erase(replicas, from);
    note_change(p, MoveReason::kNodeDown);
    return true;
  }

  void replace_lost() {
    for (size_t p = 0; p < partitions_.size() && !is_at_limit_; ++p) {
      if (partitions_[p].traits.mobility == Mobility::kFixed) continue;
      for (const size_t node : partitions_[p].replicas) {
        if (nodes_[node].given.is_lost) replace(p, nodes_[node].given.id);
      }
    }
  }

  void free_disks() {
    for (size_t from = 0; from < nodes_.size(); ++from) {
      int64_t excess = nodes_[from].given.excess_bytes;
      for (const size_t p : nodes_[from].given.excess_partitions) {
        if (excess <= 0 || is_at_limit_) break;
        if (partitions_[p].traits.mobility == Mobility::kFixed || !has(p, from)) continue;
        const size_t to = best_for(p, from);
        if (to == kNoIndex || !keeps_racks(p, from, to)) continue;
        put(p, from, to, MoveReason::kDiskUsage);
        excess -= partitions_[p].traits.bytes;
      }
    }
  }

  void raise(size_t replica_count) {
    for (size_t p = 0; p < partitions_.size() && !is_at_limit_; ++p) {
      auto missing = static_cast<int64_t>(std::min(replica_count, eligible_.size())) - std::ssize(partitions_[p].replicas);
      if (missing <= 0 || !is_free(p) || !partitions_[p].traits.may_grow) continue;
      if (std::ranges::count_if(eligible_, [&](size_t node) { return can_take(node, p); }) < missing) continue;
      for (; missing > 0; --missing) {
        const size_t node = best_for(p, kNoIndex);
        partitions_[p].replicas.push_back(node);
        receive(node, p, MoveReason::kReplicationFactor);
      }
    }
  }

  // Moves replicas that share a rack to racks that have none.
  void separate() {
    for (size_t p = 0; p < partitions_.size() && !is_at_limit_; ++p) {
      for (size_t i = partitions_[p].replicas.size(); is_free(p) && i-- > 0;) {
        const size_t from = partitions_[p].replicas[i];
        if (!nodes_[from].given.is_eligible || shared(p, from, from) == 0) continue;
        const size_t to = best_for(p, from);
        if (to != kNoIndex && shared(p, to, from) == 0) put(p, from, to, MoveReason::kRacks);
      }
    }
  }

  void spread() { repeat(&Layout::spread_one); }

  // Balances leaders by reordering replica lists, which moves no data. Leadership may have to be shifted along a path of several
  // nodes.
  void lead() {
    if (is_at_limit_) return;
    for (Node& node : nodes_) node.offered.resize(nodes_.size());
    for (size_t p = 0; p < partitions_.size(); ++p) offer(p);
    repeat(&Layout::lead_one);
  }

  PlacementPlan difference(const std::vector<Placement>& before) const {
    PlacementPlan plan;
    for (size_t p = 0; p < partitions_.size(); ++p) {
      if (!partitions_[p].reason) continue;
      Placement after{before[p].topic, before[p].partition, {}};
      for (const size_t node : partitions_[p].replicas) after.replicas.push_back(nodes_[node].given.id);
      if (after == before[p]) continue;
      for (const BrokerId id : after.replicas) plan.new_replicas += std::ranges::count(before[p].replicas, id) == 0 ? 1 : 0;
      plan.reassignments.push_back(std::move(after));
      plan.reasons.push_back(*partitions_[p].reason);
    }
    return plan;
  }

 private:
  struct Node {
    PlacementNode given;
    size_t rack = kNoIndex;
    std::set<size_t> held;          // partitions
    std::vector<int32_t> of_topic;  // replica counts
    size_t next_candidate = 0;      // where the last search of `held` ended
    size_t received = 0;
    int64_t received_bytes = 0;
    size_t leads = 0;
    std::vector<std::vector<size_t>> offered;  // the partitions that it leads, by follower; may be stale
    std::vector<bool> has_no_replica_for;      // by node; see repeat()
    bool keeps_leaders = false;
  };
  struct Partition {
    size_t topic = 0;
    std::vector<size_t> replicas;
    PartitionTraits traits;
    std::optional<MoveReason> reason;
  };

  // Adds an unknown node as ineligible.
  size_t index(BrokerId id) {
    const auto [found, is_new] = index_.try_emplace(id, nodes_.size());
    if (is_new) nodes_.emplace_back().given = {.id = id, .rack = {}, .is_eligible = false};
    return found->second;
  }
  int32_t& of_topic(size_t node, size_t p) { return nodes_[node].of_topic[partitions_[p].topic]; }
  bool has(size_t p, size_t node) const { return std::ranges::count(partitions_[p].replicas, node) > 0; }
  bool is_free(size_t p) const { return partitions_[p].traits.mobility == Mobility::kFree; }
  bool can_take(size_t node, size_t p) const {
    return nodes_[node].received_bytes + partitions_[p].traits.bytes <= nodes_[node].given.free_bytes && !has(p, node);
  }

  void hold(size_t node, size_t p) {
    nodes_[node].held.insert(nodes_[node].held.end(), p);
    ++of_topic(node, p);
  }

  void note_change(size_t p, MoveReason reason) {
    if (!partitions_[p].reason) partitions_[p].reason = reason;
    if (++changes_ >= limits_.changes) is_at_limit_ = true;
  }

  void receive(size_t to, size_t p, MoveReason reason) {
    hold(to, p);
    note_change(p, reason);
    Node& node = nodes_[to];
    ++node.received;
    node.received_bytes += partitions_[p].traits.bytes;
    if (node.received >= limits_.replicas_per_node || node.received_bytes >= limits_.bytes_per_node) is_at_limit_ = true;
  }

  void put(size_t p, size_t from, size_t to, MoveReason reason) {
    *std::ranges::find(partitions_[p].replicas, from) = to;
    nodes_[from].held.erase(p);
    --of_topic(from, p);
    receive(to, p, reason);
  }

  // Counts the replicas of `p` in the rack of `node`, except the one on `leaving`.
  size_t shared(size_t p, size_t node, size_t leaving) const {
    const size_t rack = nodes_[node].rack;
    if (rack == kNoIndex) return 0;
    size_t count = 0;
    for (const size_t other : partitions_[p].replicas) count += other != leaving && nodes_[other].rack == rack ? 1 : 0;
    return count;
  }
  bool keeps_racks(size_t p, size_t from, size_t to) const { return shared(p, to, from) <= shared(p, from, from); }

  size_t best_for(size_t p, size_t leaving) {
    size_t best = kNoIndex;
    std::tuple<size_t, size_t, int32_t> least;
    for (const size_t node : eligible_) {
      if (!can_take(node, p)) continue;
      const std::tuple price{shared(p, node, leaving), nodes_[node].held.size(), of_topic(node, p)};
      if (best != kNoIndex && price >= least) continue;
      best = node;
      least = price;
    }
    return best;
  }

  // Returns the eligible nodes in ascending order of `count`.
  template <typename Count>
  std::vector<size_t> ordered(const Count& count) const {
    std::vector<size_t> order = eligible_;
    std::ranges::sort(order, {}, [&](size_t node) { return std::pair(count(node), node); });
    return order;
  }

  // Calls `step` until it finds no move. A failed search is repeated only in the next pass: with racks of unequal size, repeating
  // it for every move would take time proportional to the square of the number of partitions.
  void repeat(bool (Layout::*step)()) {
    for (bool has_moved = true; has_moved;) {
      has_moved = false;
      for (Node& node : nodes_) {
        node.has_no_replica_for.assign(nodes_.size(), false);
        node.keeps_leaders = false;
      }
      while (!is_at_limit_ && (this->*step)()) has_moved = true;
    }
  }

  bool spread_one() {
    const std::vector<size_t> order = ordered([&](size_t node) { return nodes_[node].held.size(); });
    for (size_t f = order.size(); f-- > 0;) {
      const size_t from = order[f];
      for (const size_t to : order) {
        if (nodes_[from].held.size() < nodes_[to].held.size() + 2) break;
        if (nodes_[from].has_no_replica_for[to]) continue;
        if (const size_t p = replica_to_move(from, to); p != kNoIndex) {
          put(p, from, to, MoveReason::kReplicaCount);
          return true;
        }
        nodes_[from].has_no_replica_for[to] = true;
      }
    }
    return false;
  }

  // Prefers a topic of which `from` has more replicas than `to`, and then a partition that `from` does not lead.
  size_t replica_to_move(size_t from, size_t to) {
    Node& source = nodes_[from];
    size_t best = kNoIndex;
    std::pair<int32_t, bool> most;
    auto at = source.held.lower_bound(source.next_candidate);
    for (size_t looked_at = 0; looked_at < source.held.size(); ++looked_at, ++at) {
      if (at == source.held.end()) at = source.held.begin();
      const size_t p = *at;
      if (best != kNoIndex && looked_at > kCandidatesMax) {
        source.next_candidate = p;
        break;
      }
      const std::pair worth{of_topic(from, p) - of_topic(to, p), partitions_[p].replicas.front() != from};
      if ((best != kNoIndex && worth <= most) || !is_free(p) || !keeps_racks(p, from, to) || !can_take(to, p)) continue;
      best = p;
      most = worth;
    }
    return best;
  }

  // Records that the leader of `p` can transfer leadership to any of its other replicas.
  void offer(size_t p) {
    const std::vector<size_t>& replicas = partitions_[p].replicas;
    if (replicas.empty()) return;
    Node& leader = nodes_[replicas.front()];
    ++leader.leads;
    for (size_t i = 1; is_free(p) && i < replicas.size(); ++i) leader.offered[replicas[i]].push_back(p);
  }

  // Returns a partition that `from` leads and `to` replicates.
  size_t led_and_held(size_t from, size_t to) {
    std::vector<size_t>& offered = nodes_[from].offered[to];
    while (!offered.empty() && partitions_[offered.back()].replicas.front() != from) offered.pop_back();
    return offered.empty() ? kNoIndex : offered.back();
  }

  bool lead_one() {
    const std::vector<size_t> order = ordered([&](size_t node) { return nodes_[node].leads; });
    for (size_t f = order.size(); f-- > 0;) {
      Node& node = nodes_[order[f]];
      if (node.leads < nodes_[order.front()].leads + 2) return false;
      if (!node.keeps_leaders && shift_leadership_from(order[f], order)) return true;
      node.keeps_leaders = true;
    }
    return false;
  }

  // `order` has the nodes with the fewest leaders first.
  bool shift_leadership_from(size_t from, const std::vector<size_t>& order) {
    std::vector<size_t> came_from(nodes_.size(), kNoIndex);
    came_from[from] = from;
    std::vector<size_t> reached{from};
    for (size_t i = 0; i < reached.size(); ++i) {
      for (const size_t next : order) {
        if (came_from[next] != kNoIndex || led_and_held(reached[i], next) == kNoIndex) continue;
        came_from[next] = reached[i];
        reached.push_back(next);
        if (nodes_[next].leads + 2 > nodes_[from].leads) continue;
        for (size_t to = next; to != from; to = came_from[to]) move_leadership(came_from[to], to);
        return true;
      }
    }
    return false;
  }

  void move_leadership(size_t from, size_t to) {
    const size_t p = led_and_held(from, to);
    WEIR_ASSERT(p != kNoIndex);
    std::vector<size_t>& replicas = partitions_[p].replicas;
    std::iter_swap(replicas.begin(), std::ranges::find(replicas, to));
    --nodes_[from].leads;
    offer(p);
    note_change(p, MoveReason::kLeaderCount);
  }

  PlanLimits limits_;
  std::vector<Node> nodes_;
  std::vector<Partition> partitions_;
  std::map<BrokerId, size_t> index_;
  std::vector<size_t> eligible_;
  size_t changes_ = 0;
  bool is_at_limit_ = false;
};

}  // namespace

PlacementPlan plan_balance(const std::vector<PlacementNode>& nodes, const std::vector<Placement>& partitions,
                           size_t replica_count, std::vector<PartitionTraits> traits, PlanLimits limits) {
  Layout layout(nodes, partitions, std::move(traits), limits);
  layout.replace_lost();
  layout.free_disks();
  layout.raise(replica_count);
  layout.separate();
  layout.spread();
  layout.lead();
  return layout.difference(partitions);
}

PlacementPlan plan_removal(const std::vector<PlacementNode>& nodes, const std::vector<Placement>& partitions, BrokerId leaving) {
  Layout layout(nodes, partitions, {}, {});
  std::vector<Placement> unplaceable;
  for (size_t p = 0; p < partitions.size(); ++p) {
    if (std::ranges::count(partitions[p].replicas, leaving) == 0 || layout.replace(p, leaving)) continue;
    if (!has_managed_replicas(partitions[p].topic) || !layout.drop(p, leaving)) unplaceable.push_back(partitions[p]);
  }
  PlacementPlan plan = layout.difference(partitions);
  plan.unplaceable = std::move(unplaceable);
  return plan;
}

}  // namespace weir::balance
