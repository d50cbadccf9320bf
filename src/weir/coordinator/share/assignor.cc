#include "weir/coordinator/share/assignor.h"

#include <algorithm>

#include "weir/base/function_ref.h"

namespace weir::coordinator::share {
namespace {

using modern::Partitions;

constexpr size_t kUnassigned = SIZE_MAX;

// Assigns each of `items` to one of `boxes` so that box sizes differ by at most one. `now` returns an item's current box, or
// kUnassigned.
std::vector<size_t> distribute(size_t items, size_t boxes, FunctionRef<size_t(size_t)> now) {
  std::vector<size_t> places(items, kUnassigned);
  std::vector<size_t> counts(boxes, 0);
  const size_t least = items / boxes;
  size_t fuller = items % boxes;  // boxes that may get one extra item
  const auto has_room = [&](size_t box) { return counts[box] < least || (counts[box] == least && fuller > 0); };
  const auto put = [&](size_t item, size_t box) {
    if (counts[box]++ == least) --fuller;
    places[item] = box;
  };
  for (size_t item = 0; item < items; ++item) {
    const size_t box = now(item);
    if (box < boxes && has_room(box)) put(item, box);
  }
  size_t box = 0;
  for (size_t item = 0; item < items; ++item) {
    if (places[item] != kUnassigned) continue;
    while (!has_room(box)) ++box;
    put(item, box);
  }
  return places;
}

void spread(const modern::AssignmentSpec& spec, const std::vector<size_t>& members, const Partitions& partitions,
            std::vector<Partitions>& targets) {
  if (members.empty() || partitions.empty()) return;
  const auto has = [&](size_t member, size_t partition) {
    return modern::contains(*spec.members[members[member]].current, partitions[partition]);
  };
  if (members.size() >= partitions.size()) {
    const auto now = [&](size_t member) {
      for (size_t at = 0; at < partitions.size(); ++at) {
        if (has(member, at)) return at;
      }
      return kUnassigned;
    };
    const std::vector<size_t> places = distribute(members.size(), partitions.size(), now);
    for (size_t member = 0; member < places.size(); ++member) targets[members[member]].push_back(partitions[places[member]]);
    return;
  }
  const auto now = [&](size_t partition) {
    for (size_t at = 0; at < members.size(); ++at) {
      if (has(at, partition)) return at;
    }
    return kUnassigned;
  };
  const std::vector<size_t> places = distribute(partitions.size(), members.size(), now);
  for (size_t at = 0; at < places.size(); ++at) targets[members[places[at]]].push_back(partitions[at]);
}

}  // namespace

std::vector<Partitions> SimpleAssignor::assign(const modern::AssignmentSpec& spec) const {
  std::vector<Partitions> targets(spec.members.size());
  std::vector<size_t> members;
  Partitions partitions;
  for (const auto& [topic, count] : spec.partitions) {
    if (!spec.is_homogeneous) {
      members.clear();
      partitions.clear();
    }
    for (int32_t i = 0; i < count; ++i) partitions.push_back({topic, PartitionIndex(i)});
    if (spec.is_homogeneous) continue;
    for (size_t at = 0; at < spec.members.size(); ++at) {
      if (std::ranges::binary_search(spec.members[at].topics, topic)) members.push_back(at);
    }
    spread(spec, members, partitions, targets);
  }
  if (spec.is_homogeneous) {
    for (size_t at = 0; at < spec.members.size(); ++at) members.push_back(at);
    spread(spec, members, partitions, targets);
  }
  for (Partitions& target : targets) std::ranges::sort(target);
  return targets;
}

}  // namespace weir::coordinator::share
