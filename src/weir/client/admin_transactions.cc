#include "weir/client/admin_transactions.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "weir/base/internal_topics.h"
#include "weir/client/consumer.h"
#include "weir/client/coordinator_link.h"
#include "weir/protocol/describe_producers.h"
#include "weir/protocol/describe_transactions.h"
#include "weir/protocol/init_producer_id.h"
#include "weir/protocol/internal/transaction_log.h"
#include "weir/protocol/list_transactions.h"
#include "weir/protocol/versioned.h"
#include "weir/protocol/write_txn_markers.h"

namespace weir::client {

namespace {

// The values of TransactionLogValue::transaction_status for unfinished transactions.
constexpr int8_t kStatusOngoing = 1;
constexpr int8_t kStatusPrepareCommit = 2;
constexpr int8_t kStatusPrepareAbort = 3;

bool is_open(int8_t status) {
  return status == kStatusOngoing || status == kStatusPrepareCommit || status == kStatusPrepareAbort;
}

ErrorCode code_of_first_transaction(const protocol::DescribeTransactionsResponse& response) {
  return response.transaction_states.empty() ? ErrorCode::kNone : response.transaction_states.front().error_code;
}
ErrorCode code_of_fencing(const protocol::InitProducerIdResponse& response) { return response.error_code; }

// Applies `record` to `open`, the transactional IDs with an open transaction of `producer`. Errors: kMalformedFrame.
Result<void> follow(const record::Record& record, ProducerId producer, std::set<std::string>& open) {
  if (!record.key) return {};
  WEIR_TRY(const int16_t type, protocol::leading_number(*record.key));
  if (type != protocol::TransactionLogKey::kType) return {};
  WEIR_TRY(const auto key, protocol::decode_key<protocol::TransactionLogKey>(*record.key));
  open.erase(key.transactional_id);
  if (!record.value) return {};
  WEIR_TRY(const auto value, protocol::decode_value<protocol::TransactionLogValue>(*record.value));
  const bool is_of_producer = value.producer_id == producer || value.previous_producer_id == producer;
  if (is_of_producer && is_open(value.transaction_status)) open.insert(key.transactional_id);
  return {};
}

std::unexpected<Error> transactional_id_error(std::string_view id, ErrorCode code) {
  return fail(
      Error(code, fmt::format("transactional id \"{}\": {}", id, name_of(code))).about(ErrorResource::kTransactionalId, id));
}

}  // namespace

Task<Result<std::vector<ListedTransaction>>> TransactionAdmin::list(std::optional<ProducerId> producer, Patience patience) {
  WEIR_CO_CHECK(co_await cluster_.refresh({}, patience));  // refreshes the broker list
  const std::vector<Broker> brokers = cluster_.brokers();
  protocol::ListTransactionsRequest request;
  if (producer) request.producer_id_filters.push_back(*producer);
  std::vector<ListedTransaction> found;
  for (const Broker& broker : brokers) {
    for (int attempt = 0;; ++attempt) {
      const auto response = co_await cluster_.call(broker.endpoint, rpc::Lane::kQuick, request, cluster_.one_attempt(patience));
      const Error last = response ? Error(response->error_code) : response.error();
      if (last.code() == ErrorCode::kNone) {
        for (const auto& one : response->transaction_states)
          found.push_back({one.transactional_id, one.producer_id, one.transaction_state, broker.id});
        break;
      }
      if (!is_coordinator_trouble(last.code())) co_return fail(last);
      WEIR_CO_CHECK(co_await cluster_.back_off(attempt, last, patience));
    }
  }
  std::ranges::sort(found, {}, &ListedTransaction::id);
  co_return found;
}

Task<Result<TransactionDescription>> TransactionAdmin::describe(std::string id, Patience patience) {
  CoordinatorLink coordinator(cluster_, id, Coordinated::kTransactionalId);
  protocol::DescribeTransactionsRequest request;
  request.transactional_ids.push_back(id);
  WEIR_CO_TRY(const auto response, co_await coordinator.call(std::move(request), &code_of_first_transaction, patience));
  if (response.transaction_states.size() != 1)
    co_return fail(ErrorCode::kMalformedFrame, "the response does not match the requested transactional ids");
  const auto& found = response.transaction_states.front();
  if (found.error_code != ErrorCode::kNone) co_return transactional_id_error(id, found.error_code);
  TransactionDescription description{
      .id = id,
      .state = found.transaction_state,
      .producer = {found.producer_id, found.producer_epoch},
      .timeout = found.transaction_timeout_ms * 1ms,
      .started = is_open_state(found.transaction_state) ? TimestampMs(found.transaction_start_time_ms) : kNoTimestamp,
      .partitions = {},
      .coordinator = {}};
  for (const auto& topic : found.topics) {
    for (const PartitionIndex index : topic.partitions) description.partitions.insert({topic.topic, index});
  }
  WEIR_CO_TRY(const ConnectionPtr connection, co_await coordinator.connect(patience));
  description.coordinator = connection->peer();
  co_return description;
}

Task<Result<void>> TransactionAdmin::fence(const TransactionDescription& transaction, Patience patience) {
  CoordinatorLink coordinator(cluster_, transaction.id, Coordinated::kTransactionalId);
  protocol::InitProducerIdRequest request;
  request.transactional_id = transaction.id;
  request.transaction_timeout_ms = static_cast<int32_t>(transaction.timeout / 1ms);
  WEIR_CO_TRY(const auto response, co_await coordinator.call(std::move(request), &code_of_fencing, patience));
  if (response.error_code == ErrorCode::kNone) co_return Result<void>();
  co_return transactional_id_error(transaction.id, response.error_code);
}

Task<Result<ConnectionPtr>> TransactionAdmin::leader_of(const PartitionKey& partition, Patience patience) {
  WEIR_CO_TRY(const TopicPtr topic, co_await cluster_.topic(partition.topic, patience));
  const Partition* const found = topic->partition(partition.index);
  if (found == nullptr) {
    co_return fail(ErrorCode::kUnknownTopicOrPartition,
                   fmt::format("topic \"{}\" has no partition {}", partition.topic, partition.index));
  }
  if (found->leader == kNoBroker) {
    cluster_.forget(partition.topic);
    co_return fail(ErrorCode::kLeaderNotAvailable, fmt::format("{}-{} has no leader", partition.topic, partition.index));
  }
  co_return co_await cluster_.broker(found->leader, rpc::Lane::kQuick, patience);
}

Task<Result<std::vector<OpenTransaction>>> TransactionAdmin::open_transactions(PartitionKey partition, Patience patience) {
  protocol::DescribeProducersRequest request;
  request.topics.push_back({partition.topic, {partition.index}});
  for (int attempt = 0;; ++attempt) {
    Error last(ErrorCode::kLeaderNotAvailable);
    const Result<ConnectionPtr> leader = co_await leader_of(partition, patience);
    if (leader) {
      const auto response = co_await (*leader)->call(request, cluster_.one_attempt(patience));
      if (response && (response->topics.size() != 1 || response->topics.front().partitions.size() != 1)) {
        co_return fail(ErrorCode::kMalformedFrame, "the response does not match the requested partitions");
      }
      last = response ? Error(response->topics.front().partitions.front().error_code) : response.error();
      if (last.code() == ErrorCode::kNone) {
        std::vector<OpenTransaction> open;
        for (const auto& one : response->topics.front().partitions.front().active_producers) {
          if (one.current_txn_start_offset < Offset(0)) continue;
          const ProducerIdentity producer{one.producer_id, ProducerEpoch(static_cast<int16_t>(one.producer_epoch))};
          open.push_back({producer, one.current_txn_start_offset, TimestampMs(one.last_timestamp), one.coordinator_epoch});
        }
        std::ranges::sort(open, {}, &OpenTransaction::first);
        co_return open;
      }
    } else {
      last = leader.error();
    }
    if (reaction_to(last.code()) == Reaction::kFail) co_return fail(last.about(ErrorResource::kTopic, partition.topic));
    cluster_.forget(partition.topic);
    WEIR_CO_CHECK(co_await cluster_.back_off(attempt, last, patience));
  }
}

Task<Result<std::optional<std::string>>> TransactionAdmin::find_in_log(ProducerId producer, Patience patience) {
  const std::string log(kTransactionsTopic);
  WEIR_CO_TRY(const std::vector<PartitionOffset> ends, co_await Admin(cluster_).list_offsets(log, {}, kLatest, patience));
  Consumer consumer(cluster_, {.reset = Start::Kind::kBeginning});
  for (const PartitionOffset& end : ends) consumer.assign(log, end.partition, {});
  const auto is_read = [&](const PartitionOffset& end) {
    const std::optional<Offset> position = consumer.position(log, end.partition);
    return position && (*position >= end.offset || consumer.end_heard(log, end.partition));
  };
  std::set<std::string> open;
  Result<void> outcome;
  while (outcome && !std::ranges::all_of(ends, is_read)) {
    const MonoTime now = cluster_.environment().executor.now();
    const Result<std::optional<ConsumedBatch>> batch =
        co_await consumer.poll({Deadline::at(std::min(patience.deadline.when, now + 200ms)), patience.stop});
    if (!batch)
      outcome = fail(batch.error());
    else if (!*batch && now >= patience.deadline.when)
      outcome = fail(ErrorCode::kDeadlineExceeded, "timed out reading the transaction state log");
    if (!outcome || !*batch) continue;
    for (const record::Record& record : (*batch)->records) {
      if (outcome) outcome = follow(record, producer, open);
    }
  }
  co_await consumer.close();
  if (!outcome) co_return fail(outcome.error());
  co_return open.empty() ? std::nullopt : std::optional(*open.begin());
}

Task<Result<void>> TransactionAdmin::write_abort(PartitionKey partition, OpenTransaction orphan, Patience patience) {
  WEIR_CO_TRY(const ConnectionPtr leader, co_await leader_of(partition, patience));
  protocol::WriteTxnMarkersRequest request;
  auto& marker = request.markers.emplace_back();
  marker.producer_id = orphan.producer.id;
  marker.producer_epoch = orphan.producer.epoch;
  marker.transaction_result = false;
  // The epoch is -1 if no coordinator has written a marker for this producer yet. Any epoch up to the current one works then.
  marker.coordinator_epoch = std::max(orphan.coordinator_epoch, 0);
  marker.topics.push_back({partition.topic, {partition.index}});
  WEIR_CO_TRY(const auto response, co_await leader->call(std::move(request), cluster_.one_attempt(patience)));
  for (const auto& of : response.markers) {
    for (const auto& topic : of.topics) {
      for (const auto& row : topic.partitions) {
        if (row.error_code != ErrorCode::kNone)
          co_return fail(row.error_code, fmt::format("cannot write the abort marker: {}", name_of(row.error_code)));
      }
    }
  }
  co_return Result<void>();
}

}  // namespace weir::client
