#include "weir/chain/appender.h"

#include <algorithm>

#include "weir/client/produce.h"

namespace weir::chain {
namespace {

constexpr int16_t kAcksFromAllReplicas = -1;

}  // namespace

void Appender::send(Batch& batch) {
  const Route& route = log_.partition.route();
  batch.sent = std::make_shared<Exchange<protocol::ProduceRequest>>();
  batch.sent_at = log_.chain.position;
  protocol::ProduceRequest& request = batch.sent->request;
  request.acks = kAcksFromAllReplicas;
  request.timeout_ms = static_cast<int32_t>(log_.partition.shared().connections.cluster().options().request_timeout / 1ms);
  auto& topic = request.topic_data.emplace_back();
  topic.name = route.name();
  topic.topic_id = route.id();
  topic.partition_data.push_back({.index = PartitionIndex(0), .records = protocol::Records(SharedBytes::copy_of(batch.bytes))});
  const int16_t version_max = route.id().is_zero() ? client::kProduceTopicIdVersion - 1 : INT16_MAX;
  lane_ = log_.partition.send(batch.sent, batch.sent->call(), Purpose::kProduce, version_max, lane_);
}

// One batch at a time is sent again, until one succeeds.
void Appender::forget_requests() {
  for (Batch& batch : batches_) batch.sent = nullptr;
  window_ = 1;
  lane_.reset();
}

// Processes the buffered records up to the first link of another writer that counts.
Result<void> Appender::process_buffered() {
  while (const LogRecord* const record = log_.reader.find(log_.chain.position)) {
    if (!log_.counts(*record)) {
      log_.chain.skip();
    } else if (!batches_.empty() && record->link->id == batches_.front().links.front().id) {
      for (const Link& link : batches_.front().links) log_.advance(link);
      batches_.erase(batches_.begin());
    } else if (batches_.empty() && !has_frames_left_) {
      break;
    } else {
      return fail(log_.partition.named({ErrorCode::kProducerFenced, "another writer has appended to the log"}));
    }
  }
  return {};
}

// Waits for the response to the oldest batch, which then counts or must be sent again.
Task<Result<void>> Appender::settle_oldest(client::Patience patience) {
  PartitionClient& partition = log_.partition;
  const auto sent = batches_.front().sent;
  WEIR_CO_CHECK(co_await partition.wait(sent.get(), patience));
  const auto row = first_partition(*sent->outcome, sent->response.responses,
                                   &protocol::ProduceResponse::TopicProduceResponse::partition_responses);
  if (!row) {
    forget_requests();
    co_return co_await partition.back_off(sent->leader, row.error(), patience);
  }
  partition.recovered();
  window_ = kBatchesInFlightMax;
  const Offset stored_at = row->base_offset;
  if (stored_at < batches_.front().sent_at) {
    co_return fail(partition.named({ErrorCode::kOffsetOutOfRange, "the log was truncated, and acknowledged records were lost"}));
  }
  if (stored_at < log_.chain.position) {  // it overtook its predecessor and is void
    forget_requests();
    co_return Result<void>();
  }
  if (stored_at == log_.chain.position || log_.options.planted.trusts_acknowledgement) {
    WEIR_ASSERT(log_.chain.counts(batches_.front().links.front()), stored_at);
    log_.chain.position = stored_at;
    for (const Link& link : batches_.front().links) log_.advance(link);
    batches_.erase(batches_.begin());
    co_return Result<void>();
  }
  // Reads past the batch even if an earlier copy of it counts, so that the next one needs no read-back.
  while (log_.chain.position <= stored_at && log_.reader.find(log_.chain.position) == nullptr) {
    WEIR_CO_CHECK(co_await log_.reader.fetch(log_.chain.position, patience));
    WEIR_CO_CHECK(process_buffered());
    if (batches_.empty() && !has_frames_left_) break;
  }
  co_return Result<void>();
}

Task<Result<void>> Appender::append(std::vector<NewFrame> frames, client::Patience patience) {
  PartitionClient& partition = log_.partition;
  const TimestampMs now_ms = partition.shared().connections.cluster().environment().clock.wall_ms();
  if (!log_.chain.last) co_return fail(partition.named({ErrorCode::kProducerFenced, "the log has frames that were not read"}));
  const Link first{.id = log_.next_id, .after = *log_.chain.last, .base = log_.chain.base, .timestamp = now_ms};
  FrameSplitter splitter(std::move(frames), first, log_.options.piece_bytes);
  batches_.clear();
  has_frames_left_ = true;
  lane_.reset();
  for (;;) {
    WEIR_CO_CHECK(process_buffered());
    if (batches_.empty() && !has_frames_left_) co_return Result<void>();
    if (patience.stop.stop_requested()) co_return fail(ErrorCode::kCancelled);
    WEIR_CO_CHECK(co_await partition.find_leader(patience));
    const bool has_response = !batches_.empty() && batches_.front().sent != nullptr && batches_.front().sent->outcome;
    const bool may_encode = has_frames_left_ && batches_.size() < window_ && !has_response;
    if (may_encode) {
      if (partition.executor().now() >= patience.deadline.when) co_return fail(partition.timed_out());
      WEIR_CO_TRY(LinkBatch batch, splitter.next_batch(partition.shared().codec));
      log_.next_id.low += batch.links.size();
      batches_.push_back({std::move(batch)});
      has_frames_left_ = !splitter.is_done();
    }
    for (size_t i = 0; i < std::min(window_, batches_.size()); ++i) {
      if (batches_[i].sent == nullptr) send(batches_[i]);
    }
    if (may_encode && has_frames_left_) {
      co_await runtime::yield(partition.executor());
    } else {
      WEIR_CO_CHECK(co_await settle_oldest(patience));
    }
  }
}

}  // namespace weir::chain
