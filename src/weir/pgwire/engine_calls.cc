#include "weir/pgwire/engine_calls.h"

namespace weir::pgwire {

void EngineCalls::begin(Duration limit) {
  if (is_all_cancelled_) return;
  cancelled_ = runtime::StopSource();
  has_timed_out_ = false;
  deadline_ = limit == Duration::max() ? Deadline::never() : Deadline::at(executor_.now() + limit);
}

void EngineCalls::cancel_all() {
  is_all_cancelled_ = true;
  cancel();
}

Result<void> EngineCalls::check() {
  if (cancelled_.stop_requested() || executor_.now() >= deadline_.when) return fail(interrupt());
  return {};
}

void EngineCalls::close_cursor(uint64_t cursor) {
  tasks_.spawn([](Backend* backend, uint64_t id) -> Task<void> { co_await backend->close_cursor(id); }, backend_.get(), cursor);
}

Error EngineCalls::interrupt() {
  if (!cancelled_.stop_requested()) has_timed_out_ = true;
  cancel();
  return {ErrorCode::kCancelled,
          has_timed_out_ ? "canceling statement due to statement timeout" : "canceling statement due to user request"};
}

}  // namespace weir::pgwire
