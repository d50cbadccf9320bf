// Sends one HTTP/1.1 request over a new connection of the environment's Network, and reads the whole response into memory.
//
// It follows no redirects and adds no TLS of its own. It is used for Weir nodes, identity providers and tests; alert
// notifications use alert/sender.h.
#pragma once

#include <cstddef>

#include "weir/http/message.h"
#include "weir/runtime/environment.h"

namespace weir::http {

inline constexpr size_t kResponseBytesMax = 256 << 20;

// `request.target` is the path with its query. Content-Length and Connection are added, and Host if it is missing.
//
// Errors: kConnectionRefused, kConnectionClosed (before the response was complete), kDeadlineExceeded, kMalformedFrame (not
// HTTP), kOutputTooLarge.
runtime::Task<Result<Response>> fetch(runtime::Environment& env, runtime::Endpoint to, Request request, Deadline deadline,
                                      size_t response_bytes_max = kResponseBytesMax);

// Like fetch(), over a connection to `to` that the caller has opened. Closing `stream` cancels the request.
runtime::Task<Result<Response>> fetch_over(runtime::Executor& executor, runtime::Stream& stream, runtime::Endpoint to,
                                           Request request, Deadline deadline, size_t response_bytes_max);

}  // namespace weir::http
