// Assigns units to members. Pure; docs/internals/placement.md lists the rules.
//
// Invariants: all workloads of a unit have the same owner, successor and standbys. The result does not depend on the order of
// `members`.
#pragma once

#include <optional>
#include <vector>

#include "weir/placement/member.h"

namespace weir::placement {

// A member receives units from fuller members only after this time in the group, so that a crash loop moves nothing.
inline constexpr Duration kBalanceMemberAgeMin = 60s;

struct Decision {
  Placement placement;
  std::optional<Duration> expires_after;  // the same reports will give a different placement after this time
};

// `last` is the leader's last placement. It supplies only the state sizes that no member reports any more.
Decision assign(const std::vector<Unit>& units, std::vector<Member> members, const Placement& last, int standbys);

}  // namespace weir::placement
