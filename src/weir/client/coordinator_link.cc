#include "weir/client/coordinator_link.h"

#include <fmt/format.h>

#include "weir/rpc/jitter.h"

namespace weir::client {

Task<Result<ConnectionPtr>> CoordinatorLink::connect(Patience patience) {
  if (!endpoint_) {
    WEIR_CO_TRY(endpoint_, co_await find_coordinator(cluster_, name_, patience, type_));
  }
  const runtime::Endpoint endpoint = *endpoint_;
  co_return co_await cluster_.connection(endpoint, rpc::Lane::kQuick, patience);
}

Task<Result<void>> CoordinatorLink::wait(int attempt, Error why, Patience patience) {
  if (why.code() != ErrorCode::kConcurrentTransactions) {
    endpoint_.reset();
    co_return co_await cluster_.back_off(attempt, std::move(why), patience);
  }
  runtime::Environment& env = cluster_.environment();
  const MonoTime until = env.executor.now() + rpc::jittered(kMarkersBackoff.after(attempt + 1), env.random);
  if (until >= patience.deadline.when) {
    co_return fail(ErrorCode::kDeadlineExceeded,
                   fmt::format("timed out waiting for the previous transaction of \"{}\" to complete", name_));
  }
  co_return co_await sleep_until(env.executor, until, patience.stop);
}

}  // namespace weir::client
