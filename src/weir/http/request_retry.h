// Decides whether a failed HTTP request is sent again, and waits: exponential backoff with full jitter, as in AWS's SDKs.
//
// Owner: one request.
#pragma once

#include <optional>
#include <string_view>
#include <utility>

#include "weir/http/message.h"
#include "weir/runtime/environment.h"

namespace weir::http {

// The time in the field `name`, such as Date, in the format of RFC 9110: "Sun, 06 Nov 1994 08:49:37 GMT".
std::optional<TimestampMs> time_in_field(const Response& response, std::string_view name);
// The delay that Retry-After requests, in seconds or as a time; at most a day. Zero without a valid one.
Duration requested_delay(const Response& response, TimestampMs now);

class RequestRetry {
 public:
  static constexpr int kAttemptsMax = 5;
  static constexpr Duration kFirstDelay = 50ms;
  static constexpr Duration kFirstThrottledDelay = 500ms;
  static constexpr Duration kDelayMax = 20s;

  // A statement waits for the first request to a server, so that request should not have `retries_timeouts`.
  RequestRetry(const runtime::Environment& env, runtime::StopToken stop, bool retries_timeouts)
      : env_(env), stop_(std::move(stop)), retries_timeouts_(retries_timeouts) {}

  // Succeeds when the next attempt is due. `response` is null if there was none. Errors: `error` if it is permanent or the
  // attempts are used up; kCancelled.
  runtime::Task<Result<void>> after_failure(Error error, const Response* response);

 private:
  const runtime::Environment& env_;
  runtime::StopToken stop_;
  bool retries_timeouts_;
  int failures_ = 0;
};

}  // namespace weir::http
