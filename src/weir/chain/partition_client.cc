#include "weir/chain/partition_client.h"

#include <algorithm>
#include <utility>

#include <fmt/core.h>

#include "weir/client/admin.h"
#include "weir/protocol/list_offsets.h"

namespace weir::chain {
namespace {

constexpr Duration kOverdueAfter = 200ms;
constexpr Duration kReportedAfter = 1s;  // a slow response is not reported as an error before
constexpr Duration kRefreshInterval = 5s;

}  // namespace

PartitionClient::PartitionClient(SharedClient& shared, const LogTopic& topic)
    : shared_(shared), subscriber_(std::make_shared<Subscriber>(Route(topic.name, topic.id))) {}

Error PartitionClient::named(const Error& error) const {
  const std::string_view text = error.message().empty() ? name_of(error.code()) : std::string_view(error.message());
  return {error.code(), fmt::format("topic \"{}\": {}", route().name(), text)};
}

std::optional<Error> PartitionClient::transient_error() const {
  if (!retrying_since_) return std::nullopt;
  if (last_error_) return named(*last_error_);
  if (executor().now() - *retrying_since_ < kReportedAfter) return std::nullopt;
  if (subscriber_->metadata_error) return named(*subscriber_->metadata_error);
  if (route().leader().broker == kNoBroker) return named(Error(ErrorCode::kLeaderNotAvailable, "the partition has no leader"));
  return named(Error(ErrorCode::kRequestTimedOut,
                     fmt::format("broker {} does not respond, or waits for other replicas", route().leader().broker.value())));
}

Error PartitionClient::timed_out() const {
  const std::optional<Error> cause = transient_error();
  return cause ? Error(ErrorCode::kDeadlineExceeded, cause->message()) : named(Error(ErrorCode::kDeadlineExceeded, "timed out"));
}

void PartitionClient::recovered() {
  retrying_since_.reset();
  last_error_.reset();
}

void PartitionClient::refresh_periodically() {
  if (executor().now() < next_refresh_) return;
  next_refresh_ = next_multiple(executor().now(), kRefreshInterval);
  shared_.leaders.look_up(subscriber_);
}

// Weir elects a leader within two seconds, and Apache Kafka within about ten.
Duration PartitionClient::lookup_interval() const {
  const Duration elapsed = executor().now() - retrying_since_.value_or(executor().now());
  if (elapsed < 5s) return 50ms;
  return elapsed < 30s ? 100ms : 1000ms;
}

Task<Result<void>> PartitionClient::wait_for_change(MonoTime overdue_at, client::Patience patience) {
  if (patience.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
  const MonoTime now = executor().now();
  if (now >= overdue_at && !retrying_since_) retrying_since_ = now;
  if (retrying_since_) {
    if (now >= next_lookup_) {
      next_lookup_ = next_multiple(now, lookup_interval());
      shared_.leaders.look_up(subscriber_);
    }
    WEIR_CO_CHECK(subscriber_->route.check_exists());
    // Once a broker has reported, the leader's own response tells whether such an error is permanent.
    std::optional<Error>& error = subscriber_->metadata_error;
    if (error && route().responder() == kNoBroker && client::reaction_to(error->code()) == client::Reaction::kFail) {
      co_return fail(named(*std::exchange(error, std::nullopt)));
    }
  }
  if (now >= patience.deadline.when) co_return fail(timed_out());
  const MonoTime until = std::min(retrying_since_ ? next_lookup_ : overdue_at, patience.deadline.when);
  (void)co_await subscriber_->changed.wait(executor(), Deadline::at(until), patience.stop);
  co_return Result<void>();
}

Task<Result<void>> PartitionClient::find_leader(client::Patience patience) {
  while (route().leader().broker == kNoBroker) WEIR_CO_CHECK(co_await wait_for_change(executor().now(), patience));
  co_return Result<void>();
}

Task<Result<void>> PartitionClient::find_broker(client::Patience patience) {
  while (route().responder() == kNoBroker) WEIR_CO_CHECK(co_await wait_for_change(executor().now(), patience));
  co_return Result<void>();
}

const runtime::Endpoint& PartitionClient::address(PendingRequest& pending, const Leader& to, Duration expected_wait) {
  pending.subscriber = subscriber_;
  pending.leader = to;
  pending.overdue_at = executor().now() + expected_wait + kOverdueAfter;
  return shared_.leaders.endpoint_of(to.broker);
}

size_t PartitionClient::send(std::shared_ptr<PendingRequest> pending, rpc::Call call, Purpose purpose, int16_t version_max,
                             std::optional<size_t> lane) {
  const Connections::Ticket ticket = shared_.connections.reserve(address(*pending, route().leader()), purpose, lane);
  shared_.connections.send(ticket, std::move(pending), call, version_max);
  return ticket.lane;
}

Task<Result<void>> PartitionClient::wait(PendingRequest* pending, client::Patience patience) {
  while (!pending->outcome && pending->leader == route().leader()) {
    WEIR_CO_CHECK(co_await wait_for_change(pending->overdue_at, patience));
  }
  if (!pending->outcome) pending->outcome = fail(ErrorCode::kNotLeaderOrFollower, "the leader of the partition has changed");
  co_return Result<void>();
}

Task<Result<void>> PartitionClient::back_off(Leader tried, Error error, client::Patience patience) {
  if (client::reaction_to(error.code()) == client::Reaction::kFail) co_return fail(named(error));
  last_error_ = std::move(error);
  // A broker that has just become the leader may not know it yet.
  if (tried != route().leader()) retrying_since_ = executor().now();
  const MonoTime until = next_multiple(executor().now(), lookup_interval());
  while (tried == route().leader() && executor().now() < until)
    WEIR_CO_CHECK(co_await wait_for_change(executor().now(), patience));
  co_return Result<void>();
}

Task<Result<Offset>> PartitionClient::end_offset(client::Patience patience) { return list_offset(client::kLatest, patience); }

Task<Result<Offset>> PartitionClient::start_offset(client::Patience patience) { return list_offset(client::kEarliest, patience); }

Task<Result<Offset>> PartitionClient::list_offset(int64_t timestamp, client::Patience patience) {
  for (;;) {
    WEIR_CO_CHECK(co_await find_leader(patience));
    const MonoTime asked_at = executor().now();
    const bool needs_confirmation = timestamp == client::kLatest;
    if (needs_confirmation) shared_.leaders.look_up(subscriber_);
    const auto exchange = std::make_shared<Exchange<protocol::ListOffsetsRequest>>();
    exchange->request.replica_id = kNoBroker;
    auto& topic = exchange->request.topics.emplace_back();
    topic.name = route().name();
    topic.partitions.push_back({PartitionIndex(0), route().leader().epoch, timestamp});
    send(exchange, exchange->call(), Purpose::kProduce);
    WEIR_CO_CHECK(co_await wait(exchange.get(), patience));
    const auto row = first_partition(*exchange->outcome, exchange->response.topics,
                                     &protocol::ListOffsetsResponse::ListOffsetsTopicResponse::partitions);
    if (!row) {
      WEIR_CO_CHECK(co_await back_off(exchange->leader, row.error(), patience));
      continue;
    }
    while (needs_confirmation && exchange->leader == route().leader() && !route().is_confirmed(asked_at)) {
      WEIR_CO_CHECK(co_await wait_for_change(exchange->overdue_at, patience));
    }
    if (exchange->leader != route().leader()) continue;
    recovered();
    co_return row->offset;
  }
}

}  // namespace weir::chain
