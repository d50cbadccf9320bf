#include "weir/console/record_budget.h"

#include <atomic>
#include <utility>

#include <fmt/format.h>

#include "weir/base/utf8.h"
#include "weir/base/work_scope.h"
#include "weir/http/json_response.h"

namespace weir::console {
namespace {

// Counts towards `unsent_bytes` until it is sent, or its client disconnects.
class CountedJsonBody final : public http::BodySource {
 public:
  CountedJsonBody(std::string json, size_t& unsent_bytes) : json_(std::move(json)), unsent_bytes_(unsent_bytes) {
    unsent_bytes_ += json_.size();
  }
  CountedJsonBody(const CountedJsonBody&) = delete;
  CountedJsonBody& operator=(const CountedJsonBody&) = delete;
  ~CountedJsonBody() override { unsent_bytes_ -= json_.size(); }

  runtime::Task<std::string> next(runtime::StopToken /*disconnected*/) override {
    std::string piece = json_.substr(sent_bytes_, RecordBudget::kResponsePieceBytes);
    sent_bytes_ += piece.size();
    if (!piece.empty() && sent_bytes_ == json_.size()) piece += '\n';
    co_return piece;
  }

 private:
  std::string json_;
  size_t& unsent_bytes_;
  size_t sent_bytes_ = 0;
};

// Passes a stop request or a timeout to the offload thread.
struct RecordWorkInterrupt final : runtime::Timer, runtime::StopCallback {
  void on_fire() override { reason = ErrorCode::kDeadlineExceeded; }
  void on_stop() override { reason = ErrorCode::kCancelled; }
  std::atomic<ErrorCode> reason = ErrorCode::kNone;
};

}  // namespace

Error record_limit_error(std::string_view what, size_t limit, std::string_view unit) {
  return {ErrorCode::kOutputTooLarge,
          fmt::format("{} exceeds the limit of {} {} for HTTP; read the record with weir consume", what, limit, unit)};
}

size_t escaped_json_bytes(std::string_view text) {
  size_t bytes = 2;
  for (size_t at = 0; at < text.size(); ++at) {
    const auto c = static_cast<uint8_t>(text[at]);
    if (c < 0x80) {
      bytes += c == '"' || c == '\\' || c == '\n' || c == '\r' || c == '\t' ? 2 : c < 0x20 ? 6 : 1;
    } else if (const Character character = first_character(text.substr(at)); character.is_valid) {
      bytes += character.bytes;
      at += character.bytes - 1;
    } else {
      bytes += 3;  // U+FFFD
    }
  }
  return bytes;
}

runtime::Task<Result<void>> RecordBudget::offload(runtime::Environment& environment, FunctionRef<Result<void>()> work,
                                                  RecordWorkLimits limits) {
  runtime::Executor& executor = environment.executor;
  if (limits.user.empty()) limits.user = "ANONYMOUS";  // the empty name would get all threads
  WEIR_CO_TRY(const auto permit, co_await threads_.acquire(&executor, limits.user, limits.stop, limits.deadline));
  if (limits.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  RecordWorkInterrupt interrupt;
  interrupt.attach(limits.stop);
  if (limits.deadline.when != Deadline::never().when) executor.arm(interrupt, limits.deadline.when);
  if (limits.slice != nullptr) executor.arm(*limits.slice, executor.now() + kSliceTime);
  const auto may_continue = [&](uint64_t /*units*/) { return interrupt.reason == ErrorCode::kNone; };
  const auto run = [&]() -> Result<void> {
    const WorkScope scope(may_continue);
    Result<void> done = work();
    if (!scope.is_interrupted()) return done;
    return fail(interrupt.reason.load(),
                "processing the records takes too long; simplify the search, or query the topic with SQL");
  };
  co_return co_await environment.offload.run(executor, run);
}

http::Response RecordBudget::respond(std::string json) {
  if (json.size() <= kResponsePieceBytes) return http::json_response(std::move(json));
  if (unsent_bytes_ + json.size() > kUnsentBytesMax) {
    return http::json_error(
        503, fmt::format("unsent responses with records exceed the limit of {} bytes; try again later, or use weir consume",
                         kUnsentBytesMax));
  }
  return {.content_type = "application/json",
          .fields = {},
          .body = {},
          .source = std::make_unique<CountedJsonBody>(std::move(json), unsent_bytes_)};
}

}  // namespace weir::console
