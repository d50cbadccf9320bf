// Converts the snapshots of the admin module to the JSON of docs/admin-api.md. Performs no I/O.
#pragma once

#include <string>

#include "weir/admin/findings.h"
#include "weir/admin/groups.h"
#include "weir/admin/nodes.h"
#include "weir/console/cluster/object_findings.h"

namespace weir::console {

struct HealthReport {
  admin::Findings findings = {};
  std::vector<ObjectFinding> of_objects = {};
  bool may_acknowledge = false;
  std::vector<std::string> mirrors = {};  // as JSON
};

// Without `snapshot`, the nodes are omitted.
std::string json_of_health(const admin::ClusterSnapshot* snapshot, const HealthReport& report);
std::string json_of_nodes(const admin::ClusterSnapshot& snapshot);
std::string json_of_groups(const admin::GroupsSnapshot& snapshot);
std::string json_of_group(const admin::Group& group);

}  // namespace weir::console
