// Sends one plain HTTP request over a new connection, for the demos and tests.
#pragma once

#include <utility>

#include "weir/http/client.h"

namespace weir::http {

// Errors: those of Client::send().
inline runtime::Task<Result<Response>> fetch(runtime::Environment env, runtime::Endpoint to, Request request, Deadline deadline,
                                             size_t response_bytes_max = kResponseBytesMax) {
  Client client(env, Url::of(to), {.reuses_connections = false});
  co_return co_await client.send(std::move(request), {.deadline = deadline, .response_bytes_max = response_bytes_max});
}

}  // namespace weir::http
