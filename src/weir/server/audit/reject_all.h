// The answers to requests for changes that are not made because the audit log could not keep them: each thing that a request
// names has the error, and the whole answer where it has a place for one.
#pragma once

#include "weir/protocol/api_messages.h"
#include "weir/server/context.h"

namespace weir::server::audit {

#define WEIR_REFUSED(Name) \
  void refuse_all(const protocol::Name##Request& request, protocol::Name##Response& refused, const Error& why);
WEIR_REFUSED(CreateTopics)
WEIR_REFUSED(DeleteTopics)
WEIR_REFUSED(DeleteRecords)
WEIR_REFUSED(CreatePartitions)
WEIR_REFUSED(CreateAcls)
WEIR_REFUSED(DeleteAcls)
WEIR_REFUSED(AlterConfigs)
WEIR_REFUSED(IncrementalAlterConfigs)
WEIR_REFUSED(AlterClientQuotas)
WEIR_REFUSED(AlterUserScramCredentials)
WEIR_REFUSED(DeleteGroups)
WEIR_REFUSED(AlterReplicaLogDirs)
WEIR_REFUSED(ElectLeaders)
#undef WEIR_REFUSED

template <typename Answer>
void refuse_one(Answer& answer, const Error& why) {
  answer.error_code = why.code();
  if constexpr (requires { answer.error_message; }) answer.error_message = why.message();
}

template <typename Request>
void refuse_all(const Request& /*request*/, typename Request::Response& refused, const Error& why) {
  refuse_one(refused, why);
}

}  // namespace weir::server::audit
