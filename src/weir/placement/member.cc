#include "weir/placement/member.h"

#include <algorithm>

namespace weir::placement {
namespace {

constexpr uint64_t kSignificantSizeBytes = uint64_t{16} << 20;

bool differ_significantly(uint64_t left, uint64_t right) {
  const uint64_t larger = std::max(left, right);
  return larger >= kSignificantSizeBytes && std::min(left, right) <= larger / 2;
}

const Assignment& assignment_or_none(const Placement& placement, const std::string& workload) {
  static const Assignment kUnassigned;
  const auto found = placement.workloads.find(workload);
  return found == placement.workloads.end() ? kUnassigned : found->second;
}

}  // namespace

Claims claims_of(const std::string& member, const Placement& placement, const std::vector<Unit>& units) {
  Claims claims;
  for (const auto& [workload, assignment] : placement.workloads) {
    const bool is_owner = assignment.owner == member;
    if (!is_owner && std::ranges::find(assignment.standbys, member) == assignment.standbys.end()) continue;
    const Role role = is_owner ? Role::kOwner : assignment.successor == member ? Role::kSuccessor : Role::kStandby;
    claims[workload] = {.role = role, .is_known = false, .state_bytes = assignment.state_bytes};
  }
  for (const Unit& unit : units) {
    for (const std::string& workload : unit.workloads) {
      if (const auto claim = claims.find(workload); claim != claims.end()) claim->second.is_known = true;
    }
  }
  return claims;
}

Urgency urgency_of(const std::string& member, const Report& sent, const Report& current, const Placement& placement) {
  if (sent.has_mail != current.has_mail || sent.is_leaving != current.is_leaving || sent.declined != current.declined ||
      sent.state_level != current.state_level)
    return Urgency::kImmediate;
  bool has_changed = sent.standby != current.standby || (sent.free_memory_bytes == 0) != (current.free_memory_bytes == 0) ||
                     differ_significantly(sent.free_memory_bytes, current.free_memory_bytes);
  for (const auto& [workload, bytes] : sent.running) {
    const auto still = current.running.find(workload);
    if (still == current.running.end()) {
      const Assignment& assignment = assignment_or_none(placement, workload);
      if (assignment.previous_owner == member || !assignment.successor.empty()) return Urgency::kImmediate;
    }
    has_changed = has_changed || still == current.running.end() || differ_significantly(bytes, still->second);
  }
  for (const auto& [workload, bytes] : current.running) {
    if (sent.running.contains(workload)) continue;
    if (assignment_or_none(placement, workload).owner != member) return Urgency::kImmediate;
    has_changed = true;
  }
  for (const auto& [workload, is_caught_up] : current.standby) {
    if (!is_caught_up || assignment_or_none(placement, workload).successor != member) continue;
    const auto before = sent.standby.find(workload);
    if (before == sent.standby.end() || !before->second) return Urgency::kImmediate;
  }
  return has_changed ? Urgency::kDeferred : Urgency::kNone;
}

bool has_same_workloads(const Placement& placement, const std::vector<Unit>& units) {
  size_t count = 0;
  for (const Unit& unit : units) {
    for (const std::string& workload : unit.workloads) {
      if (!placement.workloads.contains(workload)) return false;
      ++count;
    }
  }
  return count == placement.workloads.size();
}

}  // namespace weir::placement
