// Services and configuration shared by the parts of the group coordinator.
//
// Owner: copied into each part. The referenced objects outlive all parts.
//
// Shard: runs on the broker shard.
#pragma once

#include "weir/codec/compression.h"
#include "weir/coordinator/group/consumer/group_context.h"
#include "weir/coordinator/metrics.h"
#include "weir/coordinator/options.h"
#include "weir/runtime/environment.h"

namespace weir::coordinator {

struct GroupServices {
  group::Now now() const { return {environment.executor.now(), environment.clock.wall_ms()}; }

  runtime::Environment& environment;
  codec::Codecs& codecs;
  const Options& options;
  Metrics& metrics;
  const consumer::GroupContext& context;
};

}  // namespace weir::coordinator
