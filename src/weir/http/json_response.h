// JSON responses. Errors have the form {"error": "message"}.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/http/message.h"

namespace weir::http {

// How long a client should wait before it retries after a transient failure.
inline constexpr int kRetryAfterSeconds = 5;

Response json_response(std::string json, int status = 200);
// A 503 response includes Retry-After.
Response json_error(int status, std::string_view message);
// 4xx for errors that the client can fix, 503 for transient errors, otherwise 500.
int status_of(ErrorCode code);
Response json_error(const Error& error);

}  // namespace weir::http
