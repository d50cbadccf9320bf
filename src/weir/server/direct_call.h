// In-process requests: they run the same handlers, without a connection or encoding.
#pragma once

#include "weir/runtime/task.h"
#include "weir/server/request.h"

namespace weir::server {

struct Services;

// Runs the handler of a request. `request` is a message of a supported API and version, as given in `info`; `response` is a
// default-constructed response. All arguments must outlive the call. File-backed records are read into memory; disk errors from
// that read are propagated.
runtime::Task<Result<void>> call_directly(Services& services, const RequestInfo& info, const void* request, void* response);

}  // namespace weir::server
