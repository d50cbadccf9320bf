// One question to an HTTP/1.1 server over the Network seam: a connection of its own, the whole answer in memory.
//
// For our own nodes and tests. There is no TLS and no redirect; what goes out to the world goes through alert/sender.h.
#pragma once

#include <cstddef>

#include "weir/http/message.h"
#include "weir/runtime/environment.h"

namespace weir::http {

inline constexpr size_t kResponseBytesMax = 256 << 20;

// `request.target` is the path with its query. Content-Length and Connection are added, and Host where it is missing. Errors:
// kConnectionRefused, kConnectionClosed (before the answer was whole), kDeadlineExceeded, kMalformedFrame (no HTTP),
// kOutputTooLarge.
runtime::Task<Result<Response>> fetch(runtime::Environment& env, runtime::Endpoint to, Request request, Deadline deadline,
                                      size_t response_bytes_max = kResponseBytesMax);

}  // namespace weir::http
