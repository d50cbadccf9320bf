#include "weir/coordinator/txn/machine.h"

#include <algorithm>

namespace weir::coordinator::txn {
namespace {

Decision reject(ErrorCode code) { return {.error = code}; }
Decision succeed(const Producer& producer) { return {.producer = producer}; }
constexpr Decision kNeedsProducerId{.needs_producer_id = true};

ProducerEpoch epoch_after(ProducerEpoch epoch) { return epoch.value() == INT16_MAX ? epoch : epoch.next(); }

// The starting point of every state transition.
TxnState changed(const TxnState& state, TimestampMs time) {
  TxnState next = state;
  next.previous_id = state.producer.id;
  next.updated = time;
  return next;
}

Decision new_producer(const Init& request, const Now& now) {
  if (now.new_producer_id == kNoProducerId) return kNeedsProducerId;
  TxnState next;
  next.producer = {now.new_producer_id, ProducerEpoch(0)};
  next.previous_id = now.new_producer_id;
  next.timeout_ms = request.timeout_ms;
  next.updated = now.time;
  return {.producer = next.producer, .next = next};
}

// Whether a recovering producer has the current ID, or the previous ID with an exhausted epoch.
bool is_expected(const TxnState& state, const Producer& expected) {
  return expected.id == state.producer.id || (expected.id == state.previous_id && expected.epoch >= kLastEpoch);
}

// The state of a reinitialized producer, without a transaction.
TxnState begun(const TxnState& state, const Init& request, TimestampMs time) {
  TxnState next = changed(state, time);
  next.status = Status::kEmpty;
  next.timeout_ms = request.timeout_ms;
  next.partitions.clear();
  next.started = kNoTimestamp;
  next.next_id = kNoProducerId;
  return next;
}

Decision next_epoch(const TxnState& state, const Init& request, const Now& now) {
  const bool resumes = !request.expected || request.expected->epoch == state.producer.epoch;
  TxnState next = begun(state, request, now.time);
  if (!resumes) {
    if (request.expected->epoch != state.previous_epoch) return reject(ErrorCode::kProducerFenced);
    next.previous_id = state.previous_id;  // the response was lost, and this one may be too
    return {.producer = state.producer, .next = next};
  }
  const bool is_untrusted = !request.expected && state.producer.id < now.first_trusted_id;
  const bool is_exhausted = state.producer.epoch >= kLastEpoch || is_untrusted;
  if (is_exhausted && now.new_producer_id == kNoProducerId) return kNeedsProducerId;
  next.previous_epoch = request.expected ? state.producer.epoch : kNoProducerEpoch;
  next.producer =
      is_exhausted ? Producer{now.new_producer_id, ProducerEpoch(0)} : Producer{state.producer.id, state.producer.epoch.next()};
  return {.producer = next.producer, .next = next};
}

// Moves to PrepareCommit or PrepareAbort. Version 2 also bumps the epoch, which the markers then carry.
Decision prepare(const TxnState& state, Status status, TxnVersion txn_version, const Now& now) {
  TxnState next = changed(state, now.time);
  next.status = status;
  next.txn_version = txn_version;
  if (txn_version == TxnVersion::kVersion1) return {.next = next};
  if (state.producer.epoch >= kLastEpoch) {
    if (now.new_producer_id == kNoProducerId) return kNeedsProducerId;
    next.next_id = now.new_producer_id;
  }
  next.producer.epoch = epoch_after(state.producer.epoch);
  next.previous_epoch = state.producer.epoch;
  if (state.status != Status::kOngoing) next.started = now.time;
  return {.producer = completed(next, now.time).producer, .next = next};
}

Status decided(bool commit) { return commit ? Status::kPrepareCommit : Status::kPrepareAbort; }
bool has_ended(const TxnState& state, bool commit) {
  return state.status == (commit ? Status::kCompleteCommit : Status::kCompleteAbort);
}

Decision end_version_1(const TxnState& state, const End& request, const Now& now) {
  if (request.producer.id != state.producer.id) return reject(ErrorCode::kInvalidProducerIdMapping);
  if (request.producer.epoch != state.producer.epoch) return reject(ErrorCode::kProducerFenced);
  if (is_ending(state.status)) return reject(ErrorCode::kConcurrentTransactions);
  if (state.status == Status::kOngoing) return prepare(state, decided(request.commit), TxnVersion::kVersion1, now);
  return has_ended(state, request.commit) ? succeed({}) : reject(ErrorCode::kInvalidTxnState);
}

// Whether the producer has the previous epoch, which means that it is retrying after a lost response.
bool is_retry(const TxnState& state, const Producer& producer) {
  if (producer.id == state.producer.id) return producer.epoch.value() + 1 == state.producer.epoch.value();
  return producer.id == state.previous_id && producer.epoch == kLastEpoch && state.producer.epoch == ProducerEpoch(0);
}

// An abort without an open transaction succeeds, because the producer may not know whether one is open. A commit without one
// means that writes were lost.
Decision end_version_2(const TxnState& state, const End& request, const Now& now) {
  // Checked first: the producer already has its next epoch, possibly with an ID that the state does not have yet.
  if (is_ending(state.status)) return reject(ErrorCode::kConcurrentTransactions);
  const bool has_completed = state.status == Status::kCompleteCommit || state.status == Status::kCompleteAbort;
  if (has_completed && is_retry(state, request.producer)) {
    return has_ended(state, request.commit) ? succeed(state.producer) : reject(ErrorCode::kInvalidTxnState);
  }
  if (request.producer.id != state.producer.id) return reject(ErrorCode::kInvalidProducerIdMapping);
  if (request.producer.epoch != state.producer.epoch) return reject(ErrorCode::kProducerFenced);
  if (request.commit && state.status != Status::kOngoing) return reject(ErrorCode::kInvalidTxnState);
  return prepare(state, decided(request.commit), TxnVersion::kVersion2, now);
}

}  // namespace

std::string_view name_of(Status status) {
  constexpr std::string_view kNames[] = {"Empty", "Ongoing", "PrepareCommit", "PrepareAbort", "CompleteCommit", "CompleteAbort"};
  const auto index = static_cast<size_t>(status);
  WEIR_ASSERT(index < std::size(kNames), index);
  return kNames[index];
}

Decision init(const TxnState* state, const Init& request, const Now& now) {
  if (state == nullptr) return new_producer(request, now);
  if (is_ending(state->status)) return reject(ErrorCode::kConcurrentTransactions);
  if (request.expected && !is_expected(*state, *request.expected)) return reject(ErrorCode::kProducerFenced);
  if (state->status != Status::kOngoing) return next_epoch(*state, request, now);
  // A different epoch means that the producer is fenced. It must not abort its successor's transaction.
  if (request.expected && request.expected->epoch != state->producer.epoch) return reject(ErrorCode::kProducerFenced);
  Decision fenced = fence(*state, request.fencing_version, now);
  fenced.error = ErrorCode::kConcurrentTransactions;
  return fenced;
}

Decision add(const TxnState* state, const Add& request, const Now& now) {
  if (state == nullptr) return reject(ErrorCode::kInvalidProducerIdMapping);
  if (is_ending(state->status)) return reject(ErrorCode::kConcurrentTransactions);
  if (request.producer.id != state->producer.id) return reject(ErrorCode::kInvalidProducerIdMapping);
  if (request.producer.epoch != state->producer.epoch) return reject(ErrorCode::kProducerFenced);
  const bool is_open = state->status == Status::kOngoing;
  if (is_open && std::ranges::includes(state->partitions, request.partitions)) return succeed(state->producer);
  TxnState next = changed(*state, now.time);
  next.status = Status::kOngoing;
  next.txn_version = request.txn_version;
  if (!is_open) next.started = now.time;
  next.partitions.insert(request.partitions.begin(), request.partitions.end());
  return {.producer = next.producer, .next = next};
}

Decision end(const TxnState* state, const End& request, const Now& now) {
  if (state == nullptr) return reject(ErrorCode::kInvalidProducerIdMapping);
  return request.txn_version == TxnVersion::kVersion1 ? end_version_1(*state, request, now) : end_version_2(*state, request, now);
}

ErrorCode verify(const TxnState* state, const Producer& producer, const TopicPartition& partition) {
  if (state == nullptr || state->producer.id != producer.id) return ErrorCode::kInvalidProducerIdMapping;
  if (state->producer.epoch != producer.epoch) return ErrorCode::kProducerFenced;
  if (is_ending(state->status)) return ErrorCode::kConcurrentTransactions;
  return state->partitions.contains(partition) ? ErrorCode::kNone : ErrorCode::kTransactionAbortable;
}

bool has_timeout(const TxnState& state) {
  // Kafka marks two-phase commit transactions with the maximum timeout. They wait for the external coordinator.
  return state.status == Status::kOngoing && state.timeout_ms != INT32_MAX;
}

bool is_timed_out(const TxnState& state, TimestampMs time) {
  return has_timeout(state) && state.started + state.timeout_ms < time;
}

Decision fence(const TxnState& state, TxnVersion txn_version, const Now& now) {
  WEIR_ASSERT(state.status == Status::kOngoing, name_of(state.status));
  Decision decision = prepare(state, Status::kPrepareAbort, txn_version, now);
  if (txn_version == TxnVersion::kVersion2) return decision;
  decision.next->producer.epoch = epoch_after(state.producer.epoch);
  decision.next->previous_epoch = kNoProducerEpoch;
  return decision;
}

TxnState completed(const TxnState& state, TimestampMs time) {
  WEIR_ASSERT(is_ending(state.status), name_of(state.status));
  TxnState next = changed(state, time);
  next.status = state.status == Status::kPrepareCommit ? Status::kCompleteCommit : Status::kCompleteAbort;
  next.partitions.clear();
  if (state.next_id != kNoProducerId) next.producer = {state.next_id, ProducerEpoch(0)};
  next.next_id = kNoProducerId;
  return next;
}

bool is_expired(const TxnState& state, TimestampMs time, int64_t retention_ms) {
  return state.status != Status::kOngoing && !is_ending(state.status) && state.updated <= time - retention_ms;
}

}  // namespace weir::coordinator::txn
