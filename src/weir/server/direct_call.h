// Requests of this process itself: the same handlers, without a connection, and nothing is encoded.
#pragma once

#include "weir/runtime/task.h"
#include "weir/server/request.h"

namespace weir::server {

struct Services;

// `request` is a message of the API `info.api_key`, which is served, in a version that is served; `response` a default instance
// of its answer. All outlive the call. Records that lie in files are read into memory. Errors: those of the disk.
runtime::Task<Result<void>> call_directly(Services& services, const RequestInfo& info, const void* request, void* response);

}  // namespace weir::server
