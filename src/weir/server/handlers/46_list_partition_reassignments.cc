// ListPartitionReassignments 0: partitions that are on their way to other brokers (KIP-455). What does not exist or does not move
// is left out, without an error.
#include "weir/metadata/controller/request_decisions.h"
#include "weir/server/handlers/handlers.h"

namespace weir::server {

Task<protocol::ListPartitionReassignmentsResponse> list_partition_reassignments(HandlerContext& context,
                                                                                const protocol::ListPartitionReassignmentsRequest& request) {
  co_return metadata::list_partition_reassignments(context.image(), request);
}

}  // namespace weir::server
