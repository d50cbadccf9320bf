// The identity of a node and the members of its cluster, as the engine needs them.
#pragma once

#include <set>
#include <string>

#include "weir/base/field_text.h"
#include "weir/base/ids.h"
#include "weir/base/uuid.h"
#include "weir/engine/oldest_release.h"

namespace weir::engine {

// Why no job or source connector may run.
enum class SqlHold : uint8_t { kNone, kOption, kStandby, kSnapshot, kUnsupportedMember };

struct ClusterMembership {
  BrokerId node;
  std::string address;       // the node's SQL listener; empty if it has none
  std::set<BrokerId> nodes;  // all registered nodes, including this one
  // The shared catalog exists, weir.sql.state asks for it, or the cluster has several nodes and all announce weir.sql.shared.
  bool shares_objects = false;
  bool is_draining = false;                                // weir.sql.drain
  Uuid export_topic = {};                                  // the ID of TopicNames::exports(); zero if that topic does not exist
  OldestRelease oldest_release = OldestRelease::kCurrent;  // among the nodes that share objects, also those that are down
  std::set<std::string> mirrored_topics = {};              // those that are not promoted yet
  SqlHold hold = SqlHold::kNone;
  TextMap recovery_entries = {};  // for parse_recoveries(), without the effects
  friend bool operator==(const ClusterMembership&, const ClusterMembership&) = default;
};

}  // namespace weir::engine
