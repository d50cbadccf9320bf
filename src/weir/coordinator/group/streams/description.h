// The topology description of a streams group (KIP-1331): the processor graph, which members send for tools to display. It is
// kept only in memory, so a new coordinator requests it again. No I/O.
#pragma once

#include <optional>

#include "weir/base/error.h"
#include "weir/protocol/streams_group_describe.h"
#include "weir/protocol/streams_group_topology_description_update.h"

namespace weir::coordinator::streams {

inline constexpr size_t kDescriptionBytesMax = 4 << 20;
inline constexpr size_t kAllDescriptionsBytesMax = 64 << 20;  // per broker

// The values of StreamsGroupDescribe.
enum class DescriptionStatus : int8_t { kNotStored = 1, kError = 2, kAvailable = 3 };

using DescriptionUpdate = protocol::StreamsGroupTopologyDescriptionUpdateRequest;

struct Description {
  DescriptionStatus status = DescriptionStatus::kNotStored;
  std::optional<protocol::StreamsGroupDescribeResponse::TopologyDescription> graph;  // set if available
  size_t bytes = 0;                                                                  // approximate memory usage
};

// Validates and copies the description of a request. Errors: kInvalidRequest.
Result<Description> read_description(const DescriptionUpdate& request);

}  // namespace weir::coordinator::streams
