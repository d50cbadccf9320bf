#include "weir/coordinator/txn/marker_queue.h"

namespace weir::coordinator::txn {
namespace {

constexpr Duration kMarkersTimeout = 30s;

protocol::WriteTxnMarkersRequest::WritableTxnMarker to_wire(const Marker& marker) {
  protocol::WriteTxnMarkersRequest::WritableTxnMarker out;
  out.producer_id = marker.producer.id;
  out.producer_epoch = marker.producer.epoch;
  out.transaction_result = marker.commit;
  out.coordinator_epoch = marker.coordinator_epoch.value();
  out.transaction_version = static_cast<int8_t>(marker.txn_version);
  for (const TopicPartition& one : marker.partitions) {  // grouped by topic
    if (out.topics.empty() || out.topics.back().name != one.topic) out.topics.push_back({.name = one.topic});
    out.topics.back().partition_indexes.push_back(one.partition);
  }
  return out;
}

using Results = std::map<std::pair<ProducerId, TopicPartition>, ErrorCode>;

Results results_of(const protocol::WriteTxnMarkersResponse& response) {
  Results results;
  for (const auto& marker : response.markers) {
    for (const auto& topic : marker.topics) {
      for (const auto& one : topic.partitions) results[{marker.producer_id, {topic.name, one.partition_index}}] = one.error_code;
    }
  }
  return results;
}

}  // namespace

Task<std::vector<ErrorCode>> MarkerQueue::write(BrokerId leader, Marker marker, runtime::StopToken stop) {
  if (planted_delay_max_ > 0ms) return enqueue_with_delays(leader, std::move(marker), std::move(stop));
  return enqueue(leader, std::move(marker), std::move(stop));
}

Task<std::vector<ErrorCode>> MarkerQueue::enqueue_with_delays(BrokerId leader, Marker marker, runtime::StopToken stop) {
  const std::vector<TopicPartition> partitions = marker.partitions;
  std::vector<ErrorCode> results(partitions.size());
  const size_t first = environment_.random.word() % partitions.size();
  for (size_t i = 0; i < partitions.size(); ++i) {
    const Duration delay(environment_.random.word() % planted_delay_max_.count());
    (void)co_await runtime::sleep_until(environment_.executor, environment_.executor.now() + delay, stop);
    const size_t index = (first + i) % partitions.size();
    marker.partitions = {partitions[index]};
    const std::vector<ErrorCode> written = co_await enqueue(leader, marker, stop);
    results[index] = written.front();
  }
  co_return results;
}

Task<std::vector<ErrorCode>> MarkerQueue::enqueue(BrokerId leader, Marker marker, runtime::StopToken stop) {
  const auto pending = std::make_shared<PendingMarker>();
  const std::vector<ErrorCode> unavailable(marker.partitions.size(), ErrorCode::kUnavailable);
  if (stop_.stop_requested()) co_return unavailable;
  pending->marker = std::move(marker);
  BrokerQueue& queue = queues_[leader];
  queue.waiting.push_back(pending);
  if (queue.requests < kRequestsMax) {
    ++queue.requests;
    senders_.spawn(&MarkerQueue::send, this, leader);
  }
  const Result<void> done = co_await pending->done.wait(environment_.executor, Deadline::never(), stop);
  if (!done) co_return unavailable;
  co_return pending->results;
}

// Sends batches until the broker's queue is empty.
Task<void> MarkerQueue::send(MarkerQueue* self, BrokerId leader) {
  BrokerQueue& queue = self->queues_.at(leader);  // stays valid: queues are never removed
  while (!queue.waiting.empty()) {
    Batch batch;
    while (!queue.waiting.empty() && batch.size() < kMarkersMax) {
      batch.push_back(std::move(queue.waiting.front()));
      queue.waiting.pop_front();
    }
    co_await self->send_batch(leader, std::move(batch));
  }
  --queue.requests;
}

Task<void> MarkerQueue::send_batch(BrokerId leader, Batch batch) {
  protocol::WriteTxnMarkersRequest request;
  for (const auto& one : batch) request.markers.push_back(to_wire(one->marker));
  const Deadline deadline = Deadline::at(environment_.executor.now() + kMarkersTimeout);
  const auto response = co_await peers_.send_request(leader, std::move(request), {deadline, stop_.token()});
  const Results results = response ? results_of(*response) : Results();
  for (const auto& one : batch) {
    for (const TopicPartition& partition : one->marker.partitions) {
      const auto found = results.find({one->marker.producer.id, partition});
      one->results.push_back(found == results.end() ? ErrorCode::kUnavailable : found->second);
    }
    one->done.set();
  }
}

Task<void> MarkerQueue::stop() {
  stop_.request_stop();
  (void)co_await senders_.join();
}

}  // namespace weir::coordinator::txn
