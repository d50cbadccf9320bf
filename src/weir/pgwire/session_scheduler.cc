#include "weir/pgwire/session_scheduler.h"

#include <utility>

namespace weir::pgwire {

// Uses the wall clock, because the monotonic time of a shard does not advance within a turn.
bool SessionScheduler::should_yield() {
  const MonoTime turn = environment_.executor.now();
  const TimestampMs now_ms = environment_.clock.wall_ms();
  if (std::exchange(turn_, turn) != turn) turn_began_ms_ = now_ms;
  return now_ms < turn_began_ms_ || now_ms - turn_began_ms_ >= kTurnMaxMs;
}

runtime::Task<void> SessionScheduler::next_turn(std::string user) {
  const Result<runtime::FairSemaphore::Permit> permit = co_await resumed_.acquire(&environment_.executor, std::move(user), {});
  co_await runtime::yield(environment_.executor);
}

runtime::Task<Result<void>> SessionScheduler::offload(std::string user, runtime::StopToken stop, FunctionRef<void()> work) {
  WEIR_CO_TRY(const auto permit, co_await threads_.acquire(&environment_.executor, std::move(user), std::move(stop)));
  const auto run = [&] {
    work();
    return Result<void>();
  };
  co_return co_await environment_.offload.run(environment_.executor, run);
}

}  // namespace weir::pgwire
