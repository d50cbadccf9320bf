#include "weir/engine/table/conditional_producer.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "weir/client/partitioner.h"
#include "weir/record/builder.h"

namespace weir::engine {
namespace {

constexpr Duration kConditionalBatchTimeMax = 30s;
constexpr size_t kConditionalBatchBytes = 512 << 10;
constexpr int32_t kConditionalSequenceMax = 1 << 30;

// Removes the records of one batch from the end of `rows`.
std::vector<RowRecord*> take_conditional_batch(std::vector<RowRecord*>& rows, size_t bytes_max) {
  std::vector<RowRecord*> batch;
  for (size_t bytes = 0; !rows.empty(); rows.pop_back()) {
    bytes += rows.back()->batch_bytes();
    WEIR_ASSERT(!rows.back()->stored);
    if (bytes > bytes_max && !batch.empty()) break;
    batch.insert(batch.end(), rows.back()->is_followed_by_tombstone ? 2 : 1, rows.back());
  }
  return batch;
}

}  // namespace

Task<Result<bool>> ConditionalProducer::write(std::span<RowRecord> records, streams::EndOffsets read_ends,
                                              runtime::StopToken stop) {
  WEIR_ASSERT(!read_ends.empty());
  WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster_.topic(name_, cluster_.one_attempt({Deadline::never(), stop})));
  if (std::exchange(topic_id_, topic->id) != topic->id) identity_ = {};
  std::map<PartitionIndex, Rows> partitions;
  for (RowRecord& record : records)
    partitions[client::partition_of_key(record.key ? as_bytes(*record.key) : ByteView(), read_ends.size())].push_back(&record);
  bool is_safe = true;
  for (auto& [partition, rows] : partitions) {
    const Target target{partition, streams::end_offset_of(read_ends, partition), stop};
    const Result<bool> written = co_await write_partition(target, std::move(rows));
    if (!written) {
      identity_ = {};  // the broker may have the batch
      co_return fail(written.error().within(fmt::format("{}-{}", name_, partition)));
    }
    is_safe = is_safe && *written;
  }
  co_return is_safe;
}

Task<Result<bool>> ConditionalProducer::write_partition(Target target, Rows rows) {
  std::ranges::reverse(rows);
  bool is_safe = true;
  for (size_t bytes_max = kConditionalBatchBytes; !rows.empty();) {
    const Rows batch = take_conditional_batch(rows, bytes_max);
    WEIR_CO_TRY(const client::ProducedPartition response, co_await send(target, &batch));
    if (response.error_code == ErrorCode::kNone) {
      const bool is_next = response.base_offset == target.read_end;
      is_safe = is_safe && (is_next || response.weir_checked_keys);
      sequences_[target.partition] += static_cast<int32_t>(batch.size());
      Offset offset = response.base_offset;
      for (RowRecord* const row : batch) row->stored = {target.partition, std::exchange(offset, offset.next())};
      if (is_next) target.read_end = offset;
      continue;
    }
    std::set<const RowRecord*> settled;
    for (const auto& conflict : response.record_errors) {
      const auto index = static_cast<size_t>(conflict.batch_index);
      if (response.weir_checked_keys && index < batch.size()) settled.insert(batch[index]);
    }
    if (response.error_code == ErrorCode::kMessageTooLarge && batch.front() != batch.back())
      bytes_max /= 2;
    else if (settled.empty())
      co_return fail(response.error_code, response.error_message.value_or(std::string(name_of(response.error_code))));
    std::copy_if(batch.rbegin(), batch.rend(), std::back_inserter(rows),
                 [&](RowRecord* row) { return settled.insert(row).second; });
  }
  co_return is_safe;
}

Result<Bytes> ConditionalProducer::encode(const Rows& batch, PartitionIndex partition) {
  record::BatchBuilder builder(
      {.producer_id = identity_.id, .producer_epoch = identity_.epoch, .base_sequence = sequences_[partition]});
  const TimestampMs now = cluster_.environment().clock.wall_ms();
  const RowRecord* previous = nullptr;
  for (const RowRecord* const row : batch)
    builder.add(now, bytes_of(row->key), std::exchange(previous, row) == row ? std::nullopt : bytes_of(row->value));
  return std::move(builder).build(codecs_);
}

Task<Result<client::ProducedPartition>> ConditionalProducer::send(Target target, const Rows* batch) {
  const client::Patience patience{Deadline::at(cluster_.environment().executor.now() + kConditionalBatchTimeMax), target.stop};
  for (int attempt = 0;; ++attempt) {
    if (identity_.id == kNoProducerId || sequences_[target.partition] > kConditionalSequenceMax) {
      WEIR_CO_TRY(identity_, co_await client::new_producer_identity(cluster_, patience));
      sequences_.clear();
    }
    WEIR_CO_TRY(const Bytes bytes, encode(*batch, target.partition));
    Result<client::ProducedPartition> response = co_await send_once(target, SharedBytes::copy_of(bytes), patience);
    const ErrorCode code = response ? response->error_code : response.error().code();
    if (attempt == 0 && (code == ErrorCode::kUnknownProducerId || code == ErrorCode::kOutOfOrderSequenceNumber)) {
      identity_ = {};  // the broker has forgotten it
      continue;
    }
    const bool is_deleted = !response && code == ErrorCode::kUnknownTopicOrPartition;
    if (code == ErrorCode::kNone || is_deleted || client::reaction_to(code) == client::Reaction::kFail) co_return response;
    cluster_.forget(name_);
    const Error reason = response ? Error(code, response->error_message.value_or("")) : response.error();
    WEIR_CO_CHECK(co_await cluster_.back_off(attempt, reason, patience));
  }
}

Task<Result<client::ProducedPartition>> ConditionalProducer::send_once(Target target, SharedBytes batch,
                                                                       client::Patience patience) {
  WEIR_CO_TRY(const client::TopicPtr topic, co_await cluster_.topic(name_, patience));
  if (topic->id != topic_id_) co_return fail(ErrorCode::kUnknownTopicOrPartition, "the topic was deleted and recreated");
  const client::Partition* const partition = topic->partition(target.partition);
  if (partition == nullptr || partition->leader == kNoBroker) co_return fail(ErrorCode::kLeaderNotAvailable);
  WEIR_CO_TRY(client::ConnectionPtr leader, co_await cluster_.broker(partition->leader, lane_, patience));
  std::vector<client::ReadyBatch> batches{{target.partition, std::move(batch), target.read_end}};
  WEIR_CO_TRY(auto responses, co_await client::produce(std::move(leader), topic, std::move(batches), -1, patience, true));
  co_return std::move(responses.front());
}

}  // namespace weir::engine
