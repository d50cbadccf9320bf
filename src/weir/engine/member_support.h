// The versions that all processes with a shared catalog support. During a rolling upgrade, no process stores a later one.
#pragma once

#include <algorithm>
#include <optional>

#include "weir/engine/cluster_membership.h"

namespace weir::engine {

struct MemberSupport {
  // `cluster` is empty in a SQL process without a broker. `placed_level` is the placement's state level; empty before the first.
  static MemberSupport of(const std::optional<ClusterMembership>& cluster, std::optional<uint64_t> placed_level) {
    MemberSupport support{.state_level = placed_level.value_or(kUnannouncedStateLevel)};
    if (cluster && cluster->shares_objects) support.planner_version = cluster->planner_version;
    // A node that is down has no place in the placement, but may return with its release.
    if (support.planner_version == 7) support.state_level = std::min(support.state_level, kStateLevelOfPlanner7);
    if (support.planner_version == 6) support.state_level = std::min(support.state_level, kStateLevelOfPlanner6);
    if (support.planner_version < 6) support.state_level = kUnannouncedStateLevel;
    // Only brokers announce a planner version. Other processes recognize an earlier release by its state level.
    if (!cluster && placed_level == kStateLevelOfPlanner7) support.planner_version = 7;
    if (!cluster && placed_level == kStateLevelOfPlanner6) support.planner_version = 6;
    if (!cluster && placed_level == kUnannouncedStateLevel) support.planner_version = kUnannouncedPlannerVersion;
    return support;
  }

  static constexpr uint64_t kUnannouncedStateLevel = 0;
  static constexpr uint64_t kStateLevelOfPlanner6 = 1;
  static constexpr uint64_t kStateLevelOfPlanner7 = 2;

  int planner_version = sql::kPlannerVersion;  // an earlier release can neither run a later version's job nor change its catalog
  uint64_t state_level = kUnannouncedStateLevel;  // see streams::JobOptions::reader_level
};

}  // namespace weir::engine
