#include "weir/rpc/pool.h"

#include <algorithm>

#include "weir/rpc/jitter.h"
#include "weir/runtime/stop_forwarder.h"

namespace weir::rpc {

namespace {
// Says that the attempt is over however its coroutine ends.
template <typename Place>
struct Attempt {
  explicit Attempt(Place& place) : place(place) { place.connecting = true; }
  ~Attempt() {
    place.connecting = false;
    place.waiters.notify_all();
  }
  Place& place;
};
}  // namespace

Pool::~Pool() {
  for (const auto& [key, place] : places_) {
    if (place->connection) place->connection->close();
  }
}

Task<Result<ConnectionPtr>> Pool::connection(runtime::Endpoint to, Lane lane, Patience patience) {
  if (closed_) co_return fail(ErrorCode::kUnavailable, "the client is closed");
  const Key key(to.text(), lane);
  if (places_.size() >= kPlacesMax && !places_.contains(key)) co_return fail(ErrorCode::kUnavailable, "too many brokers");
  std::shared_ptr<Place>& slot = places_[key];
  if (slot == nullptr) slot = std::make_shared<Place>();
  const std::shared_ptr<Place> place = slot;  // shut_down forgets places
  const auto departed = [&] { return fail(ErrorCode::kConnectionClosed, to.text() + " has left the cluster"); };
  while (place->connecting) {
    const runtime::StopToken awaited = place->attempt_stop.token();
    const MonoTime next_attempt = place->next_attempt;
    WEIR_CO_CHECK(co_await place->waiters.wait(env_.executor, patience.deadline, patience.stop));
    // disconnect() has failed that attempt. Otherwise each waiter would make its own, one backoff after the other.
    if (awaited.stop_requested() && place->next_attempt != next_attempt) co_return departed();
  }
  if (closed_) co_return fail(ErrorCode::kUnavailable, "the client is closed");
  if (place->connection && place->connection->is_open()) co_return place->connection;

  const Attempt attempt(*place);
  place->connection.reset();
  place->attempt_stop = {};
  runtime::StopForwarder forwarder(patience.stop, place->attempt_stop);
  Patience once{patience.deadline, place->attempt_stop.token()};
  if (place->failures > 0 && place->next_attempt > env_.executor.now()) {
    if (place->next_attempt > patience.deadline.when)
      co_return fail(ErrorCode::kDeadlineExceeded, "timed out connecting to " + to.text());
    (void)co_await sleep_until(env_.executor, place->next_attempt, once.stop);
    if (closed_) co_return fail(ErrorCode::kUnavailable, "the client is closed");
  }
  once.deadline.when = std::min(once.deadline.when, env_.executor.now() + options_.connect_timeout);
  Result<ConnectionPtr> opened = fail(ErrorCode::kCancelled);
  if (!once.stop.stop_requested()) opened = co_await open(to, once);
  if (!opened && once.stop.stop_requested() && !patience.stop.stop_requested()) opened = departed();
  if (!opened) {
    // Who calls it off says nothing about the broker.
    if (opened.error().code() == ErrorCode::kCancelled) co_return fail(ErrorCode::kCancelled);
    place->next_attempt = env_.executor.now() + jittered(options_.backoff.after(++place->failures), env_.random);
    co_return fail(opened.error());
  }
  if (closed_) {
    (*opened)->close();
    co_return fail(ErrorCode::kUnavailable, "the client is closed");
  }
  place->failures = 0;
  place->connection = *opened;
  co_return *opened;
}

Task<Result<ConnectionPtr>> Pool::open(runtime::Endpoint to, Patience patience) {
  if (options_.transport != nullptr && options_.transport->reaches(to)) co_return co_await options_.transport->connect(std::move(to), patience);
  co_return co_await NetworkConnection::open(env_, loops_, std::move(to), options_.connection, patience);
}

void Pool::close_lane(Lane lane) {
  std::erase_if(places_, [&](const auto& place) {
    if (place.first.second != lane || place.second->connecting) return false;
    if (place.second->connection) place.second->connection->close();
    return true;
  });
}

void Pool::disconnect(const runtime::Endpoint& to) {
  const std::string address = to.text();
  for (const auto& [key, place] : places_) {
    if (key.first != address) continue;
    if (place->connection) place->connection->close();
    place->failures = 0;  // a caller that still has the address learns of the failure without a long backoff
    if (place->connecting) place->attempt_stop.request_stop();
  }
}

Task<void> Pool::shut_down() {
  closed_ = true;
  for (const auto& [key, place] : places_) {
    if (place->connection) place->connection->close();
    place->waiters.notify_all();
  }
  places_.clear();
  (void)co_await loops_.join();
}

}  // namespace weir::rpc
