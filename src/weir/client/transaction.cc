#include "weir/client/transaction.h"

#include <fmt/format.h>

#include "weir/client/admin_brokers.h"
#include "weir/protocol/add_offsets_to_txn.h"
#include "weir/protocol/add_partitions_to_txn.h"
#include "weir/protocol/init_producer_id.h"
#include "weir/protocol/txn_offset_commit.h"

namespace weir::client {

namespace {

// The last request versions for transaction version 1. Later versions of AddPartitionsToTxn are for brokers only.
constexpr int16_t kEndTxnOneMax = 4;
constexpr int16_t kTxnOffsetCommitOneMax = 4;
constexpr int16_t kTxnOffsetCommitByNameMax = 5;  // later versions identify topics by ID
constexpr int16_t kAddPartitionsOfClientsMax = 3;

ProducerOptions options_in_transactions(const TransactionOptions& options) {
  ProducerOptions made = options.producer;
  made.acks = -1;
  made.idempotent = made.ends_at_failure = true;
  made.transactional_id = options.id;
  return made;
}

template <typename Response>
ErrorCode code_of_all(const Response& response) {
  return response.error_code;
}

// Returns the most informative error: any other code takes precedence over OPERATION_NOT_ATTEMPTED.
ErrorCode code_of_partitions(const protocol::AddPartitionsToTxnResponse& response) {
  ErrorCode worst = ErrorCode::kNone;
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    for (const auto& row : topic.results_by_partition) {
      if (row.partition_error_code == ErrorCode::kNone) continue;
      if (worst == ErrorCode::kNone || worst == ErrorCode::kOperationNotAttempted) worst = row.partition_error_code;
    }
  }
  return worst;
}

ErrorCode code_of_offsets(const protocol::TxnOffsetCommitResponse& response) {
  for (const auto& topic : response.topics) {
    for (const auto& row : topic.partitions) {
      if (row.error_code != ErrorCode::kNone) return row.error_code;
    }
  }
  return ErrorCode::kNone;
}

bool is_local_interruption(ErrorCode code) { return code == ErrorCode::kDeadlineExceeded || code == ErrorCode::kCancelled; }

Error transaction_error(const std::string& id, ErrorCode code) {
  switch (code) {
    case ErrorCode::kProducerFenced:
    case ErrorCode::kInvalidProducerEpoch:
      return {
          ErrorCode::kProducerFenced,
          fmt::format("transactional id \"{}\": the producer was fenced by another producer, or its transaction timed out", id)};
    case ErrorCode::kInvalidTxnState:
      return {code, fmt::format(
                        "transactional id \"{}\": the coordinator has already ended the transaction; it may have timed out", id)};
    case ErrorCode::kInvalidTransactionTimeout:
      return {code, "the transaction timeout exceeds the broker's transaction.max.timeout.ms"};
    default:
      return Error(code, fmt::format("transactional id \"{}\": {}", id, name_of(code)))
          .about(ErrorResource::kTransactionalId, id);
  }
}

}  // namespace

TransactionState state_after(ErrorCode code, bool by_coordinator) {
  switch (code) {
    case ErrorCode::kProducerFenced:
    case ErrorCode::kTransactionalIdAuthorizationFailed:
    case ErrorCode::kClusterAuthorizationFailed:
    case ErrorCode::kUnsupportedVersion:
    case ErrorCode::kInvalidTransactionTimeout: return TransactionState::kFatal;
    // A partition leader also returns this after a transaction timeout. Only the coordinator knows whether we are fenced.
    case ErrorCode::kInvalidProducerEpoch: return by_coordinator ? TransactionState::kFatal : TransactionState::kFailed;
    default: return TransactionState::kFailed;
  }
}

Transaction::Transaction(Cluster& cluster, TransactionOptions options)
    : cluster_(cluster),
      options_(std::move(options)),
      coordinator_(cluster, options_.id, Coordinated::kTransactionalId),
      producer_(cluster, options_in_transactions(options_)) {
  WEIR_ASSERT(!options_.id.empty());
}

Transaction::~Transaction() = default;

std::unexpected<Error> Transaction::on_error(Error error, bool by_coordinator) {
  state_ = state_after(error.code(), by_coordinator);
  return fail(std::move(error));
}

std::unexpected<Error> Transaction::invalid_state(std::string_view operation) const {
  switch (state_) {
    case TransactionState::kNone:
      return fail(ErrorCode::kInvalidTxnState, fmt::format("{}: no transaction is in progress", operation));
    case TransactionState::kOpen:
      return fail(ErrorCode::kInvalidTxnState, fmt::format("{}: a transaction is already in progress", operation));
    case TransactionState::kFailed:
      return fail(ErrorCode::kInvalidTxnState, fmt::format("{}: the transaction has failed and must be aborted", operation));
    case TransactionState::kUndecided:
      return fail(ErrorCode::kInvalidTxnState,
                  fmt::format("{}: it is unknown whether the transaction was {}; retry that operation first", operation,
                              is_commit_ ? "committed" : "aborted"));
    case TransactionState::kFatal: return fail(transaction_error(options_.id, ErrorCode::kProducerFenced));
  }
  return fail(ErrorCode::kInternal);
}

Task<Result<void>> Transaction::begin(Patience patience) {
  if (state_ != TransactionState::kNone) co_return invalid_state("begin");
  if (!identity_ || needs_new_epoch_) WEIR_CO_CHECK(co_await init_producer_id(patience));
  producer_.begin_transaction(*identity_, is_version_2_ ? nullptr : this);
  enrolled_groups_.clear();
  is_started_ = false;
  state_ = TransactionState::kOpen;
  co_return Result<void>();
}

// Sends the previous producer ID and epoch, if any, so that the request fails if another producer has taken the ID.
Task<Result<void>> Transaction::init_producer_id(Patience patience) {
  protocol::InitProducerIdRequest request;
  request.transactional_id = options_.id;
  request.transaction_timeout_ms = static_cast<int32_t>(options_.timeout / 1ms);
  if (identity_) {
    request.producer_id = identity_->id;
    request.producer_epoch = identity_->epoch;
  }
  WEIR_CO_TRY(const auto response,
              co_await coordinator_.call(std::move(request), &code_of_all<protocol::InitProducerIdResponse>, patience));
  if (response.error_code != ErrorCode::kNone) {
    const Error why = transaction_error(options_.id, response.error_code);
    if (state_after(why.code(), true) == TransactionState::kFatal) state_ = TransactionState::kFatal;
    co_return fail(why);
  }
  WEIR_CO_TRY(const ConnectionPtr coordinator, co_await coordinator_.connect(patience));
  WEIR_CO_TRY(const int16_t level, co_await finalized_level(coordinator, "transaction.version", patience));
  is_version_2_ = level >= 2;
  identity_ = {response.producer_id, response.producer_epoch};
  needs_new_epoch_ = false;
  co_return Result<void>();
}

Task<Result<Delivery>> Transaction::send(OutRecord record, Patience patience) {
  if (state_ != TransactionState::kOpen) co_return invalid_state("send");
  is_started_ = true;
  Result<Delivery> taken = co_await producer_.send(record, patience);
  if (!taken) state_ = state_after((producer_.failure() ? *producer_.failure() : taken.error()).code(), false);
  co_return taken;
}

Task<Result<void>> Transaction::enrol(PartitionSet partitions, Patience patience) {
  protocol::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = options_.id;
  request.v3_and_below_producer_id = identity_->id;
  request.v3_and_below_producer_epoch = identity_->epoch.value();
  for (const PartitionKey& key : partitions) {
    auto& topics = request.v3_and_below_topics;
    if (topics.empty() || topics.back().name != key.topic) topics.emplace_back().name = key.topic;
    topics.back().partitions.push_back(key.index);
  }
  for (int attempt = 0;; ++attempt) {
    WEIR_CO_TRY(const auto response,
                co_await coordinator_.call(request, &code_of_partitions, patience, kAddPartitionsOfClientsMax));
    const ErrorCode code = code_of_partitions(response);
    if (code == ErrorCode::kNone) co_return Result<void>();
    // The coordinator may learn of a new topic later than this client.
    if (code != ErrorCode::kUnknownTopicOrPartition || attempt + 1 >= Cluster::kUnknownTopicAttempts)
      co_return fail(transaction_error(options_.id, code));
    WEIR_CO_CHECK(co_await cluster_.back_off(attempt, Error(code), patience));
  }
}

Task<Result<void>> Transaction::send_offsets(Committer committer, CommittedOffsets offsets, Patience patience) {
  if (state_ != TransactionState::kOpen) co_return invalid_state("send_offsets");
  if (offsets.empty()) co_return Result<void>();
  is_started_ = true;
  if (!is_version_2_ && !enrolled_groups_.contains(committer.group)) {
    protocol::AddOffsetsToTxnRequest request{.transactional_id = options_.id,
                                             .producer_id = identity_->id,
                                             .producer_epoch = identity_->epoch,
                                             .group_id = committer.group};
    const auto response =
        co_await coordinator_.call(std::move(request), &code_of_all<protocol::AddOffsetsToTxnResponse>, patience);
    if (!response) co_return on_error(response.error(), true);
    if (response->error_code != ErrorCode::kNone) co_return on_error(transaction_error(options_.id, response->error_code), true);
    enrolled_groups_.insert(committer.group);
  }
  protocol::TxnOffsetCommitRequest request;
  request.transactional_id = options_.id;
  request.group_id = committer.group;
  request.producer_id = identity_->id;
  request.producer_epoch = identity_->epoch;
  request.generation_id_or_member_epoch = committer.generation;
  request.member_id = committer.member_id;
  request.group_instance_id = committer.instance_id;
  for (auto& [key, position] : offsets) {
    if (request.topics.empty() || request.topics.back().name != key.topic) request.topics.emplace_back().name = key.topic;
    request.topics.back().partitions.push_back({key.index, position.offset, position.leader_epoch, std::move(position.metadata)});
  }
  CoordinatorLink& group = groups_.try_emplace(committer.group, cluster_, committer.group, Coordinated::kGroup).first->second;
  const auto response = co_await group.call(std::move(request), &code_of_offsets, patience,
                                            is_version_2_ ? kTxnOffsetCommitByNameMax : kTxnOffsetCommitOneMax);
  if (!response) co_return on_error(response.error(), false);
  const ErrorCode code = code_of_offsets(*response);
  if (code == ErrorCode::kNone) co_return Result<void>();
  co_return on_error(
      Error(code, fmt::format("cannot add the offsets of group \"{}\" to the transaction: {}", committer.group, name_of(code))),
      false);
}

Task<Result<void>> Transaction::flush(Patience patience) {
  WEIR_CO_CHECK(co_await producer_.flush(patience));
  if (producer_.failure()) co_return on_error(*producer_.failure(), false);
  co_return Result<void>();
}

Task<Result<void>> Transaction::commit(Patience patience) {
  if (state_ == TransactionState::kOpen) {
    WEIR_CO_CHECK(co_await flush(patience));
  } else if (state_ != TransactionState::kUndecided || !is_commit_) {
    co_return invalid_state("commit");
  }
  co_return co_await end(true, patience);
}

Task<Result<void>> Transaction::abort(Patience patience) {
  if (state_ == TransactionState::kOpen || state_ == TransactionState::kFailed) {
    state_ = TransactionState::kFailed;
    WEIR_CO_CHECK(co_await producer_.end_transaction(Error(ErrorCode::kCancelled, "the transaction was aborted"), patience));
  } else if (state_ != TransactionState::kUndecided || is_commit_) {
    co_return invalid_state("abort");
  }
  co_return co_await end(false, patience);
}

Task<Result<void>> Transaction::end(bool is_commit, Patience patience) {
  if (!is_started_) {
    state_ = TransactionState::kNone;
    co_return Result<void>();
  }
  is_commit_ = is_commit;
  state_ = TransactionState::kUndecided;
  protocol::EndTxnRequest request{
      .transactional_id = options_.id, .producer_id = identity_->id, .producer_epoch = identity_->epoch, .committed = is_commit};
  const auto response = co_await coordinator_.call(std::move(request), &code_of_all<protocol::EndTxnResponse>, patience,
                                                   is_version_2_ ? INT16_MAX : kEndTxnOneMax);
  if (!response) {
    if (is_local_interruption(response.error().code())) co_return fail(response.error());
    co_return on_error(response.error(), true);
  }
  co_return on_end_txn_response(is_commit, *response);
}

Result<void> Transaction::on_end_txn_response(bool is_commit, const protocol::EndTxnResponse& response) {
  const ErrorCode code = response.error_code;
  if (code == ErrorCode::kNone) {
    if (is_version_2_ && response.producer_id != kNoProducerId) identity_ = {response.producer_id, response.producer_epoch};
    needs_new_epoch_ = !is_version_2_ && !is_commit;
    state_ = TransactionState::kNone;
    return {};
  }
  const Error why = transaction_error(options_.id, code);
  // There was nothing to abort. The next InitProducerId decides whether this producer still owns the ID.
  if (!is_commit && state_after(why.code(), true) == TransactionState::kFailed) {
    needs_new_epoch_ = true;
    state_ = TransactionState::kNone;
    return {};
  }
  return on_error(why, true);
}

}  // namespace weir::client
