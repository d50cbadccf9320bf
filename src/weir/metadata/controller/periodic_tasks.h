// Changes that the active controller makes on a timer. Each task holds only its timers and runs until `stop` is requested; the
// other arguments must outlive the task.
//
// Shard: the metadata shard.
#pragma once

#include "weir/metadata/controller/pending_changes.h"
#include "weir/metadata/controller/write_queue.h"
#include "weir/runtime/environment.h"
#include "weir/runtime/stop.h"
#include "weir/runtime/task.h"

namespace weir::metadata {

// Elects leaders for leaderless partitions whose topic now allows unclean elections (unclean.leader.election.interval.ms), and
// moves leadership back to preferred replicas (auto.leader.rebalance.enable, leader.imbalance.check.interval.seconds).
runtime::Task<void> run_periodic_elections(runtime::Environment& environment, WriteQueue& writes, PendingChanges& changes,
                                           runtime::StopToken stop);

// Adds the replicas that internal topics lack (internal_replicas.h).
runtime::Task<void> run_internal_replication(runtime::Environment& environment, WriteQueue& writes, PendingChanges& changes,
                                             runtime::StopToken stop);

// Removes expired delegation tokens from the metadata (delegation.token.expiry.check.interval.ms). Authentication rejects a
// token as soon as it expires, whether or not it has been removed.
runtime::Task<void> run_token_expiry(runtime::Environment& environment, WriteQueue& writes, PendingChanges& changes,
                                     runtime::StopToken stop);

}  // namespace weir::metadata
