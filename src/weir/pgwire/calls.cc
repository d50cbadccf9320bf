#include "weir/pgwire/calls.h"

namespace weir::pgwire {

void Calls::begin(Duration most) {
  if (cancels_all_) return;
  cancelled_ = runtime::StopSource();
  has_timed_out_ = false;
  deadline_ = most == Duration::max() ? Deadline::never() : Deadline::at(executor_.now() + most);
}

void Calls::cancel_all() {
  cancels_all_ = true;
  cancel();
}

Result<void> Calls::check() {
  if (cancelled_.stop_requested() || executor_.now() >= deadline_.when) return fail(interrupt());
  return {};
}

void Calls::close_cursor(uint64_t cursor) {
  tasks_.spawn([](Asker* asker, uint64_t id) -> Task<void> { co_await asker->close_cursor(id); }, asker_.get(), cursor);
}

Error Calls::interrupt() {
  if (!cancelled_.stop_requested()) has_timed_out_ = true;
  cancel();
  return {ErrorCode::kCancelled,
          has_timed_out_ ? "canceling statement due to statement timeout" : "canceling statement due to user request"};
}

}  // namespace weir::pgwire
