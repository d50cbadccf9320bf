// Answers that programs read: JSON, and errors as {"error": "a sentence"}.
#pragma once

#include <string>
#include <string_view>

#include "weir/base/error.h"
#include "weir/http/message.h"

namespace weir::http {

// How long a client should wait before it tries again what failed for reasons that pass.
inline constexpr int kRetryAfterSeconds = 5;

Response json_response(std::string json, int status = 200);
// 503 also says when to try again.
Response json_error(int status, std::string_view message);
// 4xx for what the caller can mend, 503 for what passes, 500 for the rest.
int status_of(ErrorCode code);
Response json_error(const Error& error);

}  // namespace weir::http
