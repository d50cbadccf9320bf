#include "weir/server/stale_leader.h"

#include "weir/metadata/membership.h"

namespace weir::server {

bool may_be_replaced(const HandlerContext& context) {
  const metadata::Membership* const membership = context.services().membership;
  return membership != nullptr && context.image().brokers.size() > 1 && !membership->has_session();
}

bool may_be_replaced(const HandlerContext& context, const replication::Partition& partition) {
  return (partition.has_followers() || !partition.is_leader()) && may_be_replaced(context);
}

Error unless_stale(const HandlerContext& context, const replication::Partition& partition, Error error) {
  const ErrorCode code = error.code();
  const bool depends_on_log_end = code == ErrorCode::kOutOfOrderSequenceNumber || code == ErrorCode::kUnknownProducerId ||
                                  code == ErrorCode::kInvalidTxnState || code == ErrorCode::kOffsetOutOfRange;
  if (!depends_on_log_end || !may_be_replaced(context, partition)) return error;
  return {ErrorCode::kNotLeaderOrFollower, "this broker has no session with the controller and may have been replaced as leader"};
}

}  // namespace weir::server
