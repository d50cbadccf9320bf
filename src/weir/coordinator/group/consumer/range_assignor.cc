#include <numeric>

#include "weir/coordinator/group/consumer/assignors.h"

namespace weir::coordinator::consumer {

using modern::MemberSpec;
using modern::Partitions;

std::vector<Partitions> RangeAssignor::assign(const modern::AssignmentSpec& spec) const {
  std::vector<size_t> order(spec.members.size());
  std::iota(order.begin(), order.end(), 0);
  // Static members come first, so that their ranges are stable across restarts.
  std::ranges::sort(order, {}, [&](size_t at) {
    const MemberSpec& member = spec.members[at];
    return std::tuple(!member.instance_id.has_value(), member.instance_id.value_or(member.id));
  });
  std::map<Uuid, std::vector<size_t>> readers;
  for (const size_t at : order) {
    for (const Uuid& topic : spec.members[at].topics) readers[topic].push_back(at);
  }
  std::vector<Partitions> targets(spec.members.size());
  for (const auto& [topic, members] : readers) {  // in topic ID order, so that each target is sorted
    const int32_t count = spec.partitions.at(topic);
    const auto share = count / static_cast<int32_t>(members.size());
    const auto larger = static_cast<size_t>(count) % members.size();
    int32_t next = 0;
    for (size_t current_id = 0; current_id < members.size(); ++current_id) {
      const int32_t end = next + share + (current_id < larger ? 1 : 0);
      for (; next < end; ++next) targets[members[current_id]].push_back({topic, PartitionIndex(next)});
    }
  }
  return targets;
}

}  // namespace weir::coordinator::consumer
