// Converts the snapshots of the admin module to the JSON of docs/admin-api.md. Performs no I/O.
#pragma once

#include <string>

#include "weir/admin/findings.h"
#include "weir/admin/groups.h"
#include "weir/admin/nodes.h"

namespace weir::console {

std::string json_of_health(const admin::ClusterSnapshot& snapshot, const admin::Findings& findings);
std::string json_of_nodes(const admin::ClusterSnapshot& snapshot);
std::string json_of_groups(const admin::GroupsSnapshot& snapshot);
std::string json_of_group(const admin::Group& group);

}  // namespace weir::console
