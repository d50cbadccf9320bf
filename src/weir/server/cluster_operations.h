// The caller's authorized operations on the cluster, as a bit field. Zero unless the caller has DESCRIBE.
#pragma once

#include "weir/server/context.h"

namespace weir::server {

inline int32_t cluster_operations(const HandlerContext& context) {
  return context.may(security::Operation::kDescribe, security::kCluster) ? context.operations(security::kCluster) : 0;
}

}  // namespace weir::server
