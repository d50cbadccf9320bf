#include "weir/coordinator/txn/record.h"

#include <fmt/format.h>

#include "weir/protocol/internal/transaction_log.h"
#include "weir/protocol/versioned.h"
#include "weir/record/builder.h"

namespace weir::coordinator::txn {
namespace {

using protocol::TransactionLogKey;
using protocol::TransactionLogValue;

std::unexpected<Error> corrupt(const record::Record& record, std::string_view reason) {
  return fail(ErrorCode::kCorruptMessage, fmt::format("record {}: {}", record.offset, reason));
}

std::vector<TransactionLogValue::PartitionsSchema> by_topic(const std::set<TopicPartition>& partitions) {
  std::vector<TransactionLogValue::PartitionsSchema> topics;
  for (const TopicPartition& one : partitions) {  // sorted by topic
    if (topics.empty() || topics.back().topic != one.topic) topics.push_back({.topic = one.topic});
    topics.back().partition_ids.push_back(one.partition);
  }
  return topics;
}

TransactionLogValue value_of(const TxnState& state, int16_t version) {
  TransactionLogValue value;
  value.producer_id = state.producer.id;
  value.producer_epoch = state.producer.epoch;
  value.transaction_timeout_ms = state.timeout_ms;
  value.transaction_status = static_cast<int8_t>(state.status);
  value.transaction_partitions.reset();
  if (state.status != Status::kEmpty) value.transaction_partitions = by_topic(state.partitions);
  value.transaction_last_update_timestamp_ms = state.updated;
  value.transaction_start_timestamp_ms = state.started;
  if (version == 0) return value;
  value.previous_producer_id = state.previous_id;
  value.next_producer_id = state.next_id;
  value.client_transaction_version = static_cast<int16_t>(state.txn_version);
  return value;
}

TxnState state_of(const TransactionLogValue& value) {
  TxnState state;
  state.producer = {value.producer_id, value.producer_epoch};
  state.previous_id = value.previous_producer_id;
  state.next_id = value.next_producer_id;
  state.timeout_ms = value.transaction_timeout_ms;
  state.status = static_cast<Status>(value.transaction_status);
  state.txn_version = value.client_transaction_version >= static_cast<int16_t>(TxnVersion::kVersion2) ? TxnVersion::kVersion2
                                                                                                      : TxnVersion::kVersion1;
  state.started = value.transaction_start_timestamp_ms;
  state.updated = value.transaction_last_update_timestamp_ms;
  if (!value.transaction_partitions) return state;
  for (const auto& topic : *value.transaction_partitions) {
    for (const PartitionIndex index : topic.partition_ids) state.partitions.insert({topic.topic, index});
  }
  return state;
}

bool is_known(int8_t status) {
  return status >= static_cast<int8_t>(Status::kEmpty) && status <= static_cast<int8_t>(Status::kCompleteAbort);
}

}  // namespace

Result<std::optional<TxnRecord>> read_record(const record::Record& record) {
  if (!record.key) return std::nullopt;
  const Result<int16_t> type = protocol::leading_number(*record.key);
  if (!type) return corrupt(record, "key has no record type");
  if (*type != TransactionLogKey::kType) return std::nullopt;
  const auto key = protocol::decode_key<TransactionLogKey>(*record.key);
  if (!key) return corrupt(record, key.error().describe());
  TxnRecord read{.id = key->transactional_id, .state = std::nullopt};
  if (!record.value) return read;
  const auto value = protocol::decode_value<TransactionLogValue>(*record.value);
  if (!value && value.error().code() == ErrorCode::kUnsupportedVersion) return std::nullopt;
  if (!value) return corrupt(record, value.error().describe());
  if (!is_known(value->transaction_status))
    return corrupt(record, fmt::format("invalid transaction status {}", value->transaction_status));
  read.state = state_of(*value);
  return read;
}

Result<SharedBytes> write_record(const TxnRecord& record, int16_t level, TimestampMs time, codec::Codecs& codecs) {
  record::BatchBuilder builder(record::BatchOptions{});
  WEIR_TRY(const SharedBytes key, protocol::encode_key(TransactionLogKey{.transactional_id = record.id}));
  if (record.state) {
    const int16_t version = level > 0 ? 1 : 0;
    WEIR_TRY(const SharedBytes value, protocol::encode_value(value_of(*record.state, version), version));
    builder.add(time, key.view(), value.view());
  } else {
    builder.add(time, key.view(), std::nullopt);
  }
  WEIR_TRY(const Bytes built, std::move(builder).build(codecs));
  return SharedBytes::copy_of(built);
}

}  // namespace weir::coordinator::txn
