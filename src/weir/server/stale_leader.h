// A broker whose session has lapsed, for example during a pause, may have been replaced as leader without knowing it. It keeps
// serving, because the controllers may merely be down, but it must not tell a client that the client is ahead of the log.
//
// These functions are called only for a request that has failed, so they add nothing to a successful one.
//
// Shard: the broker shard.
#pragma once

#include "weir/server/context.h"

namespace weir::server {

// Whether another broker may have taken over from this one without its knowledge.
bool may_be_replaced(const HandlerContext& context);
// The same for one partition. The only replica of a partition cannot be replaced.
bool may_be_replaced(const HandlerContext& context, const replication::Partition& partition);

// Returns kNotLeaderOrFollower if `error` can result from records that only a newer leader has; otherwise `error`.
Error unless_stale(const HandlerContext& context, const replication::Partition& partition, Error error);

}  // namespace weir::server
