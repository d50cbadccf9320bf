#include "weir/chain/connections.h"

#include <algorithm>

namespace weir::chain {
namespace {

constexpr Duration kConnectTimeout = 5s;
constexpr Duration kMetadataTimeout = 5s;

}  // namespace

void PendingRequest::finish(Result<void> result) {
  if (!outcome) outcome = std::move(result);
  subscriber->changed.notify_all();
}

Connections::Connections(client::Cluster& cluster) : cluster_(cluster), tasks_(cluster.environment().executor) {
  for (rpc::Lane& lane : lanes_) lane = cluster.own_lane();
}

Connections::Ticket Connections::reserve(const runtime::Endpoint& to, Purpose purpose, std::optional<size_t> lane) {
  static constexpr std::array<size_t, 5> kFirstLanes = {0, 1, 2, 2 + kFetchLanes, kLanes};
  std::array<int, kLanes>& calls = calls_[to.text()];
  const auto index = static_cast<size_t>(purpose);
  if (!lane) {
    lane = std::min_element(calls.begin() + kFirstLanes[index], calls.begin() + kFirstLanes[index + 1]) - calls.begin();
    WEIR_ASSERT(*lane == kFirstLanes[index] || calls[*lane - 1] > 0, *lane);
  }
  WEIR_ASSERT(*lane >= kFirstLanes[index] && *lane < kFirstLanes[index + 1], *lane, index);
  ++calls[*lane];
  return {to, *lane};
}

Task<Result<void>> Connections::call(Ticket ticket, rpc::Call call, int16_t version_max) {
  const client::Patience connecting{Deadline::at(executor().now() + kConnectTimeout), stop()};
  const Result<client::ConnectionPtr> connection = co_await cluster_.connection(ticket.to, lanes_[ticket.lane], connecting);
  Result<void> done;
  if (connection) {
    const bool is_metadata = ticket.lane == static_cast<size_t>(Purpose::kMetadata);
    const Duration timeout = is_metadata ? kMetadataTimeout : cluster_.options().request_timeout;
    done = co_await (*connection)->call(call, {Deadline::at(executor().now() + timeout), stop()}, version_max);
  } else {
    done = fail(connection.error());
  }
  --calls_[ticket.to.text()][ticket.lane];
  co_return done;
}

void Connections::send(Ticket ticket, std::shared_ptr<PendingRequest> pending, rpc::Call call, int16_t version_max) {
  tasks_.spawn(&complete, this, std::move(ticket), std::move(pending), call, version_max);
}

Task<void> Connections::complete(Connections* self, Ticket ticket, std::shared_ptr<PendingRequest> pending, rpc::Call call,
                                 int16_t version_max) {
  Result<void> done = co_await self->call(std::move(ticket), call, version_max);
  pending->finish(std::move(done));
}

Task<void> Connections::close() {
  stop_.request_stop();
  (void)co_await tasks_.join();
  for (const rpc::Lane lane : lanes_) cluster_.give_back(lane);
}

}  // namespace weir::chain
