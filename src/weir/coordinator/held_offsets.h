// The offsets for which the retention of a topic waits (weir.retention.readers).
//
// Shard: runs on the broker shard.
#pragma once

#include <string_view>

#include "weir/metadata/image.h"
#include "weir/protocol/list_groups.h"

namespace weir::coordinator {

class GroupCoordinator;

// Such an offset does not expire.
bool is_held_offset(const metadata::MetadataImage& image, std::string_view topic, std::string_view group);

// Responds to the tagged fields of ListGroups. Offsets of open transactions and of deleted topics do not count.
protocol::ListGroupsResponse list_held_offsets(const GroupCoordinator& groups, const protocol::ListGroupsRequest& request);

}  // namespace weir::coordinator
