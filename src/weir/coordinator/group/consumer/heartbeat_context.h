// The inputs of a consumer group's state machine besides its persistent state: configuration, metadata and volatile state.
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
  int64_t assignment_interval_ms = 1'000;  // minimum time between target assignments
  int64_t pattern_refresh_ms = 600'000;
  int32_t members_max = INT32_MAX;
  int32_t classic_members_max = INT32_MAX;
  bool may_upgrade = true;                             // a classic group may be converted to a consumer group
  bool may_downgrade = true;                           // a consumer group may be converted to a classic group
  std::span<const modern::Assignor* const> assignors;  // the first is the default
  // Injected bug for the model test.
  bool planted_given_before_released = false;

  const modern::Assignor* assignor(std::string_view name) const {
    for (const modern::Assignor* one : assignors) {
      if (one->name() == name) return one;
    }
    return nullptr;
  }
};

// The inputs of one state machine call. Must not be kept across an await.
struct HeartbeatContext {
  const metadata::MetadataImage& image;
  Offset topics_change_offset;  // metadata offset of the last change to topics, partitions or replicas
  GroupConfig config;
  group::Now now;
  const group::TopicVisibility* visibility = nullptr;  // topics visible to the requesting member; null means all topics
};

// Group state that is not stored in the log.
struct VolatileState {
  modern::Deadlines deadlines;
  Offset applied_topics_offset = kNoOffset;  // the last `topics_change_offset` that the group epoch reflects
  group::Cause cause;                        // cause of the last epoch bump
};

}  // namespace weir::coordinator::consumer
