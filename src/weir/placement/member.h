// A member as the assignor sees it: its report, and its part of the last placement that it received. The group stores no other
// history, so any member can become the leader.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "weir/base/time.h"
#include "weir/placement/placement.h"

namespace weir::placement {

enum class Role : uint8_t { kOwner, kSuccessor, kStandby };

struct Claim {
  Role role = Role::kOwner;
  bool is_known = true;  // the workload is among the member's own units
  uint64_t state_bytes = 0;
  friend bool operator==(const Claim&, const Claim&) = default;
};

using Claims = std::map<std::string, Claim>;

struct Member {
  std::string name;
  Report report = {};
  uint64_t epoch = 0;  // of the placement that `claims` come from; 0 after a restart
  Claims claims = {};
  Duration age = {};  // the time since it joined the group
  friend bool operator==(const Member&, const Member&) = default;
};

Claims claims_of(const std::string& member, const Placement& placement, const std::vector<Unit>& units);

// How soon the group needs to learn of a change in a report.
enum class Urgency : uint8_t {
  kNone,
  kDeferred,   // it matters to tools, to standbys, or to a later failover
  kImmediate,  // a move is waiting for it
};

// `placement` is based on the report `sent`.
Urgency urgency_of(const std::string& member, const Report& sent, const Report& current, const Placement& placement);

// Whether `placement` has exactly the workloads of `units`.
bool has_same_workloads(const Placement& placement, const std::vector<Unit>& units);

}  // namespace weir::placement
