// Waits on the controller quorum at startup and shutdown.
#pragma once

#include "weir/metadata/membership.h"
#include "weir/node/node_context.h"

namespace weir::node {

// Waits a few seconds at most until the seeds of a new cluster are voters, so that its first topics are fully replicated.
runtime::Task<void> wait_for_seeds(NodeContext* context, const raft::Quorum* quorum);

// Errors: kUnavailable if a majority of the voters is down, as when all nodes stop at once, or if no controller has responded for
// longer than an election takes.
runtime::Task<Result<void>> check_quorum_available(NodeContext* context, const metadata::Membership* membership,
                                                   const raft::Quorum* quorum);

// Requests a controlled shutdown. Errors: that of check_quorum_available(); kDeadlineExceeded.
runtime::Task<Result<void>> leave_cluster(NodeContext* context, metadata::Membership* membership, const raft::Quorum* quorum,
                                          Deadline deadline);

}  // namespace weir::node
