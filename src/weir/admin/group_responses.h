// Copies the responses of a group coordinator into groups (groups.h). Performs no I/O.
#pragma once

#include <map>
#include <string>

#include "weir/admin/groups.h"
#include "weir/protocol/consumer_group_describe.h"
#include "weir/protocol/describe_groups.h"
#include "weir/protocol/describe_share_group_offsets.h"
#include "weir/protocol/offset_fetch.h"
#include "weir/protocol/share_group_describe.h"
#include "weir/protocol/streams_group_describe.h"

namespace weir::admin {

using GroupsByName = std::map<std::string, Group>;

// Each ignores the groups that `groups` lacks, and removes those that no longer exist.
void apply_response(const protocol::DescribeGroupsResponse& response, GroupsByName& groups);
void apply_response(const protocol::ConsumerGroupDescribeResponse& response, GroupsByName& groups);
void apply_response(const protocol::ShareGroupDescribeResponse& response, GroupsByName& groups);
void apply_response(const protocol::StreamsGroupDescribeResponse& response, GroupsByName& groups);
void apply_response(const protocol::OffsetFetchResponse& response, GroupsByName& groups);
void apply_response(const protocol::DescribeShareGroupOffsetsResponse& response, GroupsByName& groups);

}  // namespace weir::admin
