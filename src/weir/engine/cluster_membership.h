// The identity of a node and the members of its cluster, as the engine needs them.
#pragma once

#include <set>
#include <string>

#include "weir/base/field_text.h"
#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/sql/planner_rules.h"

namespace weir::engine {

// Of release 0.3.0, which shares objects but does not announce its planner version.
inline constexpr int kUnannouncedPlannerVersion = 5;

// Why no job or source connector may run.
enum class SqlHold : uint8_t { kNone, kOption, kStandby, kSnapshot };

struct ClusterMembership {
  BrokerId node;
  std::string address;       // the node's SQL listener; empty if it has none
  std::set<BrokerId> nodes;  // all registered nodes, including this one
  // The shared catalog exists, weir.sql.state asks for it, or the cluster has several nodes and all announce weir.sql.shared.
  bool shares_objects = false;
  bool is_draining = false;                    // weir.sql.drain
  Uuid export_topic = {};                      // the ID of TopicNames::exports(); zero if that topic does not exist
  int planner_version = sql::kPlannerVersion;  // the latest that every node which can share objects supports
  std::set<std::string> mirrored_topics = {};  // those that are not promoted yet
  SqlHold hold = SqlHold::kNone;
  TextMap recovery_entries = {};  // for parse_recoveries(), without the effects
  friend bool operator==(const ClusterMembership&, const ClusterMembership&) = default;
};

}  // namespace weir::engine
