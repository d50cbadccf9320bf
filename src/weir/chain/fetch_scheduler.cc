#include "weir/chain/fetch_scheduler.h"

#include <algorithm>
#include <string>
#include <utility>

#include "weir/client/fetch_session.h"

namespace weir::chain {
namespace {

constexpr Duration kIdleFetchDelay = 10ms;
constexpr Duration kLastLaneWait = 20ms;  // the last free lane must soon be free again
constexpr int32_t kFetchPartitionBytes = 4 << 20;
constexpr int32_t kFetchResponseBytes = 16 << 20;

}  // namespace

void FetchScheduler::submit(const runtime::Endpoint& to, const std::shared_ptr<PendingFetch>& fetch) {
  Queue& queue = queues_[fetch->leader.broker];
  queue.to = to;
  if (queue.idle.empty()) queue.idle_due = connections_.executor().now() + kIdleFetchDelay;
  (fetch->mode == PendingFetch::Mode::kIdle ? queue.idle : queue.ready).emplace_back(fetch);
  queue.changed.notify_all();
  if (!std::exchange(queue.is_dispatching, true)) connections_.tasks().spawn(&dispatch, &connections_, &queue);
}

Task<void> FetchScheduler::dispatch(Connections* connections, Queue* queue) {
  runtime::Executor& executor = connections->executor();
  while (!connections->stop().stop_requested() && !(queue->ready.empty() && queue->idle.empty())) {
    co_await runtime::yield(executor);  // collects the fetches of this turn
    if (executor.now() >= queue->idle_due) {
      for (auto& fetch : std::exchange(queue->idle, {})) queue->ready.push_back(std::move(fetch));
    }
    const bool has_lane = queue->requests < Connections::kFetchLanes;
    if (has_lane && !queue->ready.empty()) {
      ++queue->requests;
      connections->tasks().spawn(&send, connections, queue, std::exchange(queue->ready, {}));
    } else {
      (void)co_await queue->changed.wait(executor, has_lane ? Deadline::at(queue->idle_due) : Deadline::never(),
                                         connections->stop());
    }
  }
  queue->is_dispatching = false;
}

Task<void> FetchScheduler::send(Connections* connections, Queue* queue, Fetches fetches) {
  const MonoTime now = connections->executor().now();
  Duration wait = queue->requests == Connections::kFetchLanes ? kLastLaneWait : next_multiple(now, kPollInterval) - now;
  protocol::FetchRequest request;
  int16_t version_max = INT16_MAX;
  std::map<std::string, std::weak_ptr<PendingFetch>> by_name;
  std::map<Uuid, std::string> names;
  for (const std::weak_ptr<PendingFetch>& weak : fetches) {
    const std::shared_ptr<PendingFetch> fetch = weak.lock();
    if (fetch == nullptr || fetch->outcome) continue;
    const Route& route = fetch->subscriber->route;
    if (!by_name.emplace(route.name(), weak).second) {  // a request may name a partition only once
      queue->ready.push_back(weak);
      continue;
    }
    names[route.id()] = route.name();
    if (route.id().is_zero()) version_max = client::FetchSession::kTopicIdVersion - 1;
    if (fetch->mode == PendingFetch::Mode::kNoWait) wait = 0ms;
    auto& topic = request.topics.emplace_back();
    topic.topic = route.name();
    topic.topic_id = route.id();
    auto& partition = topic.partitions.emplace_back();
    partition.current_leader_epoch = fetch->leader.epoch;
    partition.fetch_offset = fetch->offset;
    if (!route.id().is_zero()) partition.last_fetched_epoch = fetch->last_epoch;  // brokers without IDs may lack the field
    partition.partition_max_bytes = kFetchPartitionBytes;
  }
  if (!queue->ready.empty() && !std::exchange(queue->is_dispatching, true))
    connections->tasks().spawn(&dispatch, connections, queue);
  queue->changed.notify_all();
  request.max_wait_ms = static_cast<int32_t>(wait / 1ms);
  request.min_bytes = 1;
  request.max_bytes = kFetchResponseBytes;
  protocol::FetchResponse response;
  Result<void> done;
  if (!by_name.empty())
    done = co_await connections->call(connections->reserve(queue->to, Purpose::kFetch), {request, response}, version_max);
  if (done && response.error_code != ErrorCode::kNone) done = fail(response.error_code);
  if (!done) response.responses.clear();
  for (auto& topic : response.responses) {
    const std::shared_ptr<PendingFetch> fetch = by_name[topic.topic_id.is_zero() ? topic.topic : names[topic.topic_id]].lock();
    if (fetch == nullptr || topic.partitions.empty()) continue;
    fetch->response = std::move(topic.partitions.front());
    fetch->responded_at = std::min(connections->executor().now(), now + wait);
    fetch->finish({});
  }
  if (done) done = fail(ErrorCode::kUnknownTopicOrPartition);  // for partitions that the response omits
  for (const auto& [name, weak] : by_name) {
    if (const std::shared_ptr<PendingFetch> fetch = weak.lock()) fetch->finish(done);
  }
  --queue->requests;
  queue->changed.notify_all();
}

}  // namespace weir::chain
