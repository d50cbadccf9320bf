#include "weir/cli/cluster/placement.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <tuple>

#include "weir/base/weir_topics.h"

namespace weir::cli {
namespace {

using client::Placement;

// Limits the search for a better replica to move once a usable one has been found.
constexpr size_t kCandidatesMax = 1000;
constexpr size_t kNoIndex = SIZE_MAX;

class Layout {
 public:
  Layout(const std::vector<PlacementNode>& nodes, const std::vector<Placement>& partitions)
      : nodes_(nodes), partitions_(partitions), held_(nodes.size()) {
    for (size_t i = 0; i < nodes.size(); ++i) index_[nodes[i].id] = i;
    std::map<std::string_view, size_t> topics;
    for (const Placement& one : partitions) topic_of_.push_back(topics.try_emplace(one.topic, topics.size()).first->second);
    of_topic_.assign(topics.size() * nodes.size(), 0);
    for (size_t p = 0; p < partitions_.size(); ++p) {
      for (const BrokerId id : partitions_[p].replicas) {
        if (const size_t node = index(id); node != kNoIndex) hold(node, p);
      }
    }
  }

  void raise(size_t replica_count) {
    for (size_t p = 0; p < partitions_.size(); ++p) {
      while (partitions_[p].replicas.size() < replica_count) {
        const size_t node = best_for(p, kNoBroker);
        if (node == kNoIndex) break;
        partitions_[p].replicas.push_back(nodes_[node].id);
        hold(node, p);
      }
    }
  }

  // Replaces `leaving` at the same position in the replica list, so the new node inherits its preferred leadership. Returns false
  // if no node is available.
  bool replace(size_t p, BrokerId leaving) {
    const size_t node = best_for(p, leaving);
    if (node != kNoIndex) put(p, leaving, node);
    return node != kNoIndex;
  }

  // Removes the replica on `leaving`. Returns false unless there are other replicas, all on eligible nodes.
  bool drop(size_t p, BrokerId leaving) {
    std::vector<BrokerId>& replicas = partitions_[p].replicas;
    const auto is_eligible = [&](BrokerId id) { return id == leaving || index(id) != kNoIndex; };
    return replicas.size() > 1 && std::ranges::all_of(replicas, is_eligible) && std::erase(replicas, leaving) > 0;
  }

  // Moves replicas that share a rack to racks that have none.
  void separate() {
    for (size_t p = 0; p < partitions_.size(); ++p) {
      for (size_t i = partitions_[p].replicas.size(); i-- > 0;) {
        const BrokerId id = partitions_[p].replicas[i];
        const size_t from = index(id);
        if (from == kNoIndex || shared(p, nodes_[from].rack, id) == 0) continue;
        const size_t to = best_for(p, id);
        if (to != kNoIndex && shared(p, nodes_[to].rack, id) == 0) put(p, id, to);
      }
    }
  }

  void spread() {
    while (spread_one()) {
    }
  }

  // Balances leaders by reordering replica lists, which moves no data. Leadership may have to be shifted along a path of several
  // nodes.
  void lead() {
    leads_.assign(nodes_.size(), 0);
    given_.assign(nodes_.size() * nodes_.size(), {});
    for (size_t p = 0; p < partitions_.size(); ++p) offer(p);
    while (lead_one()) {
    }
  }

  PlacementPlan difference(const std::vector<Placement>& before) const {
    PlacementPlan plan;
    for (size_t p = 0; p < partitions_.size(); ++p) {
      if (partitions_[p].replicas == before[p].replicas) continue;
      plan.reassignments.push_back(partitions_[p]);
      for (const BrokerId id : partitions_[p].replicas)
        plan.new_replicas += std::ranges::count(before[p].replicas, id) == 0 ? 1 : 0;
    }
    return plan;
  }

 private:
  size_t index(BrokerId id) const {
    const auto found = index_.find(id);
    return found == index_.end() ? kNoIndex : found->second;
  }
  size_t& of_topic(size_t node, size_t p) { return of_topic_[topic_of_[p] * nodes_.size() + node]; }
  bool has(size_t p, BrokerId id) const { return std::ranges::count(partitions_[p].replicas, id) > 0; }

  void hold(size_t node, size_t p) {
    held_[node].insert(p);
    ++of_topic(node, p);
  }

  void put(size_t p, BrokerId leaving, size_t to) {
    *std::ranges::find(partitions_[p].replicas, leaving) = nodes_[to].id;
    if (const size_t from = index(leaving); from != kNoIndex) {
      held_[from].erase(p);
      --of_topic(from, p);
    }
    hold(to, p);
  }

  // Counts the replicas of `p` in `rack`, except the one on `leaving`.
  size_t shared(size_t p, const std::string& rack, BrokerId leaving) const {
    if (rack.empty()) return 0;
    return static_cast<size_t>(std::ranges::count_if(partitions_[p].replicas, [&](BrokerId id) {
      const size_t node = index(id);
      return id != leaving && node != kNoIndex && nodes_[node].rack == rack;
    }));
  }

  size_t best_for(size_t p, BrokerId leaving) {
    size_t best = kNoIndex;
    std::tuple<size_t, size_t, size_t> least;
    for (size_t node = 0; node < nodes_.size(); ++node) {
      if (has(p, nodes_[node].id)) continue;
      const std::tuple<size_t, size_t, size_t> price{shared(p, nodes_[node].rack, leaving), held_[node].size(),
                                                     of_topic(node, p)};
      if (best != kNoIndex && price >= least) continue;
      best = node;
      least = price;
    }
    return best;
  }

  // Returns the nodes in ascending order of `count`.
  template <typename Count>
  std::vector<size_t> ordered(const Count& count) const {
    std::vector<size_t> order(nodes_.size());
    for (size_t i = 0; i < order.size(); ++i) order[i] = i;
    std::ranges::sort(order, {}, [&](size_t node) { return std::pair(count(node), node); });
    return order;
  }

  bool spread_one() {
    const std::vector<size_t> order = ordered([&](size_t node) { return held_[node].size(); });
    for (size_t f = order.size(); f-- > 0;) {
      for (const size_t to : order) {
        const size_t from = order[f];
        if (held_[from].size() < held_[to].size() + 2) break;
        const size_t p = replica_to_move(from, to);
        if (p == kNoIndex) continue;
        put(p, nodes_[from].id, to);
        return true;
      }
    }
    return false;
  }

  // Prefers a topic of which `from` has more replicas than `to`, and then a partition that `from` does not lead.
  size_t replica_to_move(size_t from, size_t to) {
    const BrokerId leaving = nodes_[from].id;
    size_t best = kNoIndex;
    std::pair<int64_t, bool> most;
    size_t looked_at = 0;
    for (const size_t p : held_[from]) {
      if (best != kNoIndex && ++looked_at > kCandidatesMax) break;
      if (has(p, nodes_[to].id) || shared(p, nodes_[to].rack, leaving) > shared(p, nodes_[from].rack, leaving)) continue;
      const auto more = static_cast<int64_t>(of_topic(from, p)) - static_cast<int64_t>(of_topic(to, p));
      const std::pair<int64_t, bool> worth{more, partitions_[p].replicas.front() != leaving};
      if (best != kNoIndex && worth <= most) continue;
      best = p;
      most = worth;
    }
    return best;
  }

  // Records that the leader of `p` can transfer leadership to any of its other replicas.
  void offer(size_t p) {
    const size_t leader = partitions_[p].replicas.empty() ? kNoIndex : index(partitions_[p].replicas.front());
    if (leader == kNoIndex) return;
    ++leads_[leader];
    for (const BrokerId id : partitions_[p].replicas) {
      if (const size_t node = index(id); node != kNoIndex && node != leader) given_[leader * nodes_.size() + node].push_back(p);
    }
  }

  // Returns a partition that `from` leads and `to` replicates.
  size_t led_and_held(size_t from, size_t to) {
    std::vector<size_t>& offered = given_[from * nodes_.size() + to];
    while (!offered.empty() && index(partitions_[offered.back()].replicas.front()) != from) offered.pop_back();
    return offered.empty() ? kNoIndex : offered.back();
  }

  bool lead_one() {
    const std::vector<size_t> order = ordered([&](size_t node) { return leads_[node]; });
    for (size_t f = order.size(); f-- > 0;) {
      if (leads_[order[f]] < leads_[order.front()] + 2) return false;
      if (shift_leadership_from(order[f])) return true;
    }
    return false;
  }

  bool shift_leadership_from(size_t from) {
    std::vector<size_t> came_from(nodes_.size(), kNoIndex);
    came_from[from] = from;
    std::deque<size_t> reached{from};
    while (!reached.empty()) {
      const size_t at = reached.front();
      reached.pop_front();
      if (leads_[at] + 2 <= leads_[from]) {
        for (size_t to = at; to != from; to = came_from[to]) move_leadership(came_from[to], to);
        return true;
      }
      for (size_t next = 0; next < nodes_.size(); ++next) {
        if (came_from[next] != kNoIndex || led_and_held(at, next) == kNoIndex) continue;
        came_from[next] = at;
        reached.push_back(next);
      }
    }
    return false;
  }

  void move_leadership(size_t from, size_t to) {
    const size_t p = led_and_held(from, to);
    WEIR_ASSERT(p != kNoIndex);
    std::vector<BrokerId>& replicas = partitions_[p].replicas;
    std::iter_swap(replicas.begin(), std::ranges::find(replicas, nodes_[to].id));
    --leads_[from];
    offer(p);
  }

  std::vector<PlacementNode> nodes_;
  std::vector<Placement> partitions_;
  std::map<BrokerId, size_t> index_;
  std::vector<size_t> topic_of_;            // by partition
  std::vector<size_t> of_topic_;            // replica counts, by topic and node
  std::vector<std::set<size_t>> held_;      // partitions, by node
  std::vector<size_t> leads_;               // by node
  std::vector<std::vector<size_t>> given_;  // transferable partitions, by leader and follower; may be stale
};

}  // namespace

PlacementPlan plan_balance(const std::vector<PlacementNode>& nodes, const std::vector<Placement>& partitions,
                           size_t replica_count) {
  Layout layout(nodes, partitions);
  layout.raise(std::min(replica_count, nodes.size()));
  layout.separate();
  layout.spread();
  layout.lead();
  return layout.difference(partitions);
}

PlacementPlan plan_removal(const std::vector<PlacementNode>& nodes, const std::vector<Placement>& partitions, BrokerId leaving) {
  Layout layout(nodes, partitions);
  std::vector<Placement> unplaceable;
  for (size_t p = 0; p < partitions.size(); ++p) {
    if (std::ranges::count(partitions[p].replicas, leaving) == 0 || layout.replace(p, leaving)) continue;
    if (!has_managed_replicas(partitions[p].topic) || !layout.drop(p, leaving)) unplaceable.push_back(partitions[p]);
  }
  PlacementPlan plan = layout.difference(partitions);
  plan.unplaceable = std::move(unplaceable);
  return plan;
}

}  // namespace weir::cli
