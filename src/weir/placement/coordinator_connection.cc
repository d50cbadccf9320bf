#include "weir/placement/coordinator_connection.h"

#include <algorithm>
#include <vector>

#include "weir/protocol/find_coordinator.h"

namespace weir::placement {
namespace {

constexpr Duration kStalledRequestAge = 300ms;  // a rebalance waits for one heartbeat interval
constexpr int16_t kSingleKeyLookupVersion = 3;
// After this many lookups the last coordinator is asked too: it may be the only broker that runs.
constexpr size_t kLookupsAvoidingCoordinatorMax = 50;

}  // namespace

runtime::Task<Result<void>> BrokerCaller::call(runtime::Endpoint broker, rpc::Call call, runtime::StopToken stop, Duration wait,
                                               int16_t version_max) {
  const runtime::Executor& executor = cluster_.environment().executor;
  const Result<client::ConnectionPtr> connection =
      co_await cluster_.connection(std::move(broker), lane_, {Deadline::at(executor.now() + timeout_), stop});
  Result<void> done;
  if (connection)
    done = co_await (*connection)->call(call, {Deadline::at(executor.now() + timeout_ + wait), stop}, version_max);
  else
    done = fail(connection.error());
  if (done) {
    timeout_ = kTimeoutMin;
    co_return done;
  }
  if (done.error().code() == ErrorCode::kDeadlineExceeded) timeout_ = std::min(2 * timeout_, kTimeoutMax);
  close();  // an abandoned request would block its connection; this also resets the pool's backoff
  co_return done;
}

void CoordinatorConnection::abandon_requests() {
  change_.request_stop();
  change_ = runtime::StopSource();
}

void CoordinatorConnection::set_endpoint(std::optional<runtime::Endpoint> endpoint) {
  if (endpoint) last_endpoint_ = endpoint;
  endpoint_ = std::move(endpoint);
  abandon_requests();
}

void CoordinatorConnection::close() {
  requests_.close();
  lookups_.close();
  checks_.close();
}

// Begins with the bootstrap broker, which for a node is its own, and then takes turns, because any broker may be stale.
runtime::Endpoint CoordinatorConnection::next_lookup_broker() {
  std::vector<runtime::Endpoint> brokers = cluster_.options().bootstrap;
  for (const client::Broker& broker : cluster_.brokers()) {
    if (std::ranges::find(brokers, broker.endpoint) == brokers.end()) brokers.push_back(broker.endpoint);
  }
  if (last_endpoint_ && lookup_count_ < kLookupsAvoidingCoordinatorMax) std::erase(brokers, *last_endpoint_);
  const size_t turn = lookup_count_++;
  return brokers.empty() ? *last_endpoint_ : brokers[turn % brokers.size()];
}

runtime::Task<Result<runtime::Endpoint>> CoordinatorConnection::look_up(BrokerCaller& caller, runtime::StopToken stop) {
  protocol::FindCoordinatorRequest request;
  request.key = group_;
  protocol::FindCoordinatorResponse response;
  WEIR_CO_CHECK(co_await caller.call(next_lookup_broker(), {request, response}, std::move(stop), {}, kSingleKeyLookupVersion));
  if (response.error_code != ErrorCode::kNone) co_return fail(response.error_code);
  co_return runtime::Endpoint{response.host, static_cast<uint16_t>(response.port)};
}

runtime::Task<Result<runtime::Endpoint>> CoordinatorConnection::find(runtime::StopToken stop) {
  if (!endpoint_) {
    WEIR_CO_TRY(runtime::Endpoint found, co_await look_up(lookups_, std::move(stop)));
    set_endpoint(std::move(found));
  }
  co_return *endpoint_;
}

runtime::Task<Result<void>> CoordinatorConnection::call(rpc::Call call, Duration wait, runtime::StopToken stop) {
  WEIR_CO_TRY(const runtime::Endpoint coordinator, co_await find(stop));
  if (stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  request_start_ = cluster_.environment().executor.now();
  const Result<void> done = co_await requests_.call(coordinator, call, until_change(), wait);
  request_start_ = kFarFuture;
  if (!done && done.error().code() != ErrorCode::kCancelled) forget();
  co_return done;
}

bool CoordinatorConnection::is_stalled() const {
  return request_start_ != kFarFuture && cluster_.environment().executor.now() - request_start_ >= kStalledRequestAge;
}

runtime::Task<void> CoordinatorConnection::check_stalled_request(runtime::StopToken stop) {
  if (!is_stalled()) co_return;
  const MonoTime start = request_start_;
  const Result<runtime::Endpoint> found = co_await look_up(checks_, std::move(stop));
  if (found && start == request_start_ && endpoint_ != *found) set_endpoint(*found);
}

}  // namespace weir::placement
