#include "weir/http/request_retry.h"

#include <algorithm>
#include <ctime>

#include "weir/base/parse_prefix.h"
#include "weir/runtime/wait_queue.h"

namespace weir::http {

std::optional<TimestampMs> time_in_field(const Response& response, std::string_view name) {
  const std::string* const text = find_field(response.fields, name);
  std::tm parts{};
  if (text == nullptr || strptime(text->c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts) == nullptr) return std::nullopt;
  return TimestampMs{timegm(&parts)} * 1000;
}

Duration requested_delay(const Response& response, TimestampMs now) {
  constexpr int64_t kDelayMsMax = 86'400'000;
  const std::string* const text = find_field(response.fields, "Retry-After");
  const uint32_t seconds = text == nullptr ? 0 : parse_prefix<uint32_t>(*text);
  const std::optional<TimestampMs> until = time_in_field(response, "Retry-After");
  const int64_t delay_ms = until ? *until - time_in_field(response, "Date").value_or(now) : int64_t{seconds} * 1000;
  return std::chrono::milliseconds(std::clamp<int64_t>(delay_ms, 0, kDelayMsMax));
}

runtime::Task<Result<void>> RequestRetry::after_failure(Error error, const Response* response) {
  const ErrorCode code = error.code();
  const bool may_be_timeout = code == ErrorCode::kDeadlineExceeded || code == ErrorCode::kUnreachable ||
                              (code == ErrorCode::kUnavailable && response == nullptr);
  const bool is_transient = may_be_timeout ? retries_timeouts_
                                           : code == ErrorCode::kUnavailable || code == ErrorCode::kConnectionClosed ||
                                                 code == ErrorCode::kConnectionRefused;
  if (!is_transient) co_return fail(std::move(error));
  if (++failures_ >= kAttemptsMax) co_return fail(std::move(error));
  const bool is_throttled = response != nullptr && (response->status == 429 || response->status == 503);
  const Duration limit = (is_throttled ? kFirstThrottledDelay : kFirstDelay) * (1 << (failures_ - 1));
  Duration delay(env_.random.word() % static_cast<uint64_t>(limit.count()));
  if (response != nullptr) delay = std::clamp(requested_delay(*response, env_.clock.wall_ms()), delay, kDelayMax);
  co_return co_await runtime::sleep_until(env_.executor, env_.executor.now() + delay, stop_);
}

}  // namespace weir::http
