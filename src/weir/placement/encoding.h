// The member metadata and the assignment of the group protocol. docs/internals/placement.md has the layout.
//
// Both begin with a version, which changes only if older releases must not read the rest. Readers ignore trailing bytes, so a
// later release adds fields at the end.
//
// Errors: kUnsupportedVersion, kMalformedFrame.
#pragma once

#include <string_view>
#include <vector>

#include "weir/base/bytes.h"
#include "weir/base/error.h"
#include "weir/placement/member.h"

namespace weir::placement {

inline constexpr std::string_view kProtocolType = "weir-sql";
inline constexpr std::string_view kProtocolName = "sticky";

struct MemberMetadata {
  uint64_t join_id = 0;  // differs in every JoinGroup, so that each starts a rebalance
  Member member;
  friend bool operator==(const MemberMetadata&, const MemberMetadata&) = default;
};

struct MemberAssignment {
  uint64_t join_id = 0;  // of the receiver's metadata on which the placement is based
  uint64_t epoch = 0;
  Placement placement = {};
  std::vector<Unit> units = {};  // for tools; only in the leader's own assignment, because the group's record has a size limit
  friend bool operator==(const MemberAssignment&, const MemberAssignment&) = default;
};

SharedBytes encode(const MemberMetadata& metadata);
SharedBytes encode(const MemberAssignment& assignment);
Result<MemberMetadata> decode_metadata(ByteView bytes);
Result<MemberAssignment> decode_assignment(ByteView bytes);

}  // namespace weir::placement
