// What the configuration says about one consumer group of the new protocol, and what a decision may look at beside the group.
#pragma once

#include <span>

#include "weir/coordinator/group/machine.h"
#include "weir/coordinator/group/modern/deadlines.h"
#include "weir/coordinator/group/modern/target.h"
#include "weir/metadata/image.h"

namespace weir::coordinator::consumer {

struct GroupConfig {
  int32_t heartbeat_interval_ms = 5'000;
  int64_t session_timeout_ms = 45'000;
  int64_t assignment_interval_ms = 1'000;  // between targets
  int64_t pattern_refresh_ms = 600'000;
  int32_t members_max = INT32_MAX;
  int32_t classic_members_max = INT32_MAX;
  bool may_upgrade = true;    // a group of the classic protocol becomes one of the new when a new member comes
  bool may_downgrade = true;  // and the other way round when the last one leaves
  std::span<const modern::Assignor* const> assignors;  // the default first
  // Tests of the tests.
  bool planted_given_before_released = false;

  const modern::Assignor* assignor(std::string_view name) const {
    for (const modern::Assignor* one : assignors) {
      if (one->name() == name) return one;
    }
    return nullptr;
  }
};

// Not to be kept across an await.
struct HeartbeatContext {
  const metadata::MetadataImage& image;
  Offset topics_changed;  // of the image in which topics last came, went, grew or moved
  GroupConfig config;
  group::Now now;
  const group::TopicVisibility* visibility = nullptr;  // of the member whose turn it is; none: all topics
};

// What no record tells of a group.
struct VolatileState {
  modern::Deadlines deadlines;
  Offset topics_seen = kNoOffset;  // the change of topics that the group's epoch knows of
  group::Cause cause;              // of the last rise of the epoch
};

}  // namespace weir::coordinator::consumer
