// Builds the response to a change that is rejected as a whole, because it is not authorized, the controller cannot be reached or
// the audit log is unavailable. The error is set on every resource in the request, or in the top-level error code if there is
// one.
#pragma once

#include "weir/protocol/api_messages.h"
#include "weir/server/context.h"

namespace weir::server {

#define WEIR_REJECTED(Name) \
  void reject_all(const protocol::Name##Request& request, protocol::Name##Response& rejected, const Error& error);
WEIR_REJECTED(CreateTopics)
WEIR_REJECTED(DeleteTopics)
WEIR_REJECTED(DeleteRecords)
WEIR_REJECTED(CreatePartitions)
WEIR_REJECTED(CreateAcls)
WEIR_REJECTED(DeleteAcls)
WEIR_REJECTED(AlterConfigs)
WEIR_REJECTED(IncrementalAlterConfigs)
WEIR_REJECTED(AlterClientQuotas)
WEIR_REJECTED(AlterUserScramCredentials)
WEIR_REJECTED(DeleteGroups)
WEIR_REJECTED(OffsetCommit)
WEIR_REJECTED(AlterReplicaLogDirs)
WEIR_REJECTED(ElectLeaders)
#undef WEIR_REJECTED

template <typename Item>
void reject_one(Item& result, const Error& error) {
  result.error_code = error.code();
  if constexpr (requires { result.error_message; }) result.error_message = error.message();
}

template <typename Request>
void reject_all(const Request& /*request*/, typename Request::Response& rejected, const Error& error) {
  reject_one(rejected, error);
}

}  // namespace weir::server
