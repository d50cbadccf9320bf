// The rules of ProducerState for transactional batches and markers.
#include <gtest/gtest.h>

#include "weir/storage/producer_state.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::storage {
namespace {

using namespace testing;
using record::ControlType;

constexpr ProducerId kWriter{7};
constexpr TimestampMs kAnyTime = 1'764'000'000'000;

// Producer state without a log. A rejected batch changes nothing.
class Ledger {
 public:
  std::optional<TransactionGuard> guard_for(int16_t epoch, int32_t sequence, bool begins_at_zero = false) {
    return state_.guard({kWriter, ProducerEpoch(epoch), sequence, begins_at_zero}, kAnyTime);
  }
  ErrorCode write(int16_t epoch, int32_t sequence, TransactionGuard guard, bool is_transactional = true) {
    const SharedBytes bytes = make_batch({.producer_id = kWriter,
                                          .producer_epoch = ProducerEpoch(epoch),
                                          .base_sequence = sequence,
                                          .is_transactional = is_transactional});
    const record::BatchHeader batch = record::BatchHeader::unchecked(bytes.view());
    const auto checked = state_.check(batch, guard);
    if (!checked) return checked.error().code();
    if (!*checked) state_.record(batch, take_offset());
    return ErrorCode::kNone;
  }
  ErrorCode mark(int16_t epoch, int8_t version, ControlType type = ControlType::kCommit) {
    const SharedBytes bytes = make_marker(type, kWriter, ProducerEpoch(epoch));
    const record::BatchHeader batch = record::BatchHeader::unchecked(bytes.view());
    const Result<void> checked = state_.check_marker(batch, {}, version);
    if (!checked) return checked.error().code();
    (void)state_.record_marker(batch, take_offset(), type, {});
    return ErrorCode::kNone;
  }

 private:
  Offset take_offset() { return std::exchange(end_, end_.next()); }

  ProducerState state_;
  Offset end_{0};
};

// Property: a batch that arrives after the marker of its transaction is rejected, even if the coordinator verified it earlier.
// Fails if a guard survives a marker, so that the batch starts a transaction that never ends and blocks consumers.
TEST(TransactionGuard, a_marker_invalidates_it) {
  Ledger log;
  const auto guard = log.guard_for(0, 0);
  ASSERT_TRUE(guard);
  EXPECT_EQ(log.mark(0, 1, ControlType::kAbort), ErrorCode::kNone);
  EXPECT_EQ(log.write(0, 0, *guard), ErrorCode::kInvalidTxnState);
  const auto next = log.guard_for(0, 0);
  ASSERT_TRUE(next);
  EXPECT_NE(*next, *guard);
  EXPECT_EQ(log.write(0, 0, *next), ErrorCode::kNone);
}

// Property: only the first batch of each transaction needs a guard. Fails if every batch needs one, or the first batch of the
// next transaction does not.
TEST(TransactionGuard, is_needed_once_per_transaction) {
  Ledger log;
  EXPECT_EQ(log.write(0, 0, TransactionGuard::kNone), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(log.write(0, 0, *log.guard_for(0, 0)), ErrorCode::kNone);
  EXPECT_FALSE(log.guard_for(0, 1));
  EXPECT_EQ(log.write(0, 1, TransactionGuard::kNone), ErrorCode::kNone);
  EXPECT_EQ(log.mark(0, 1), ErrorCode::kNone);
  EXPECT_EQ(log.write(0, 2, TransactionGuard::kNone), ErrorCode::kInvalidTxnState);
  EXPECT_EQ(log.write(0, 2, TransactionGuard::kNone, false), ErrorCode::kNone);  // non-transactional batches need no guard
}

// Property: a batch that is verified before an earlier batch does not overtake it. Fails if the lowest sequence number is
// forgotten when its batch is rejected, which breaks the producer's order.
TEST(TransactionGuard, later_batches_do_not_overtake) {
  Ledger log;
  (void)log.guard_for(0, 5);  // the coordinator was busy, so the producer retries
  const auto second = log.guard_for(0, 6);
  EXPECT_EQ(log.write(0, 6, *second), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(log.write(0, 5, *log.guard_for(0, 5)), ErrorCode::kNone);
  EXPECT_EQ(log.write(0, 6, TransactionGuard::kNone), ErrorCode::kNone);
}

// Property: an unknown producer must start at sequence 0 in transaction version 2, and may start anywhere in earlier versions.
// Fails if the rules are confused, so that lost batches go unnoticed or old producers cannot continue.
TEST(TransactionGuard, unknown_producers_begin_at_zero_in_version_2) {
  Ledger first;
  EXPECT_EQ(first.write(0, 5, *first.guard_for(0, 5)), ErrorCode::kNone);
  Ledger second;
  EXPECT_EQ(second.write(0, 5, *second.guard_for(0, 5, true)), ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(second.write(0, 0, *second.guard_for(0, 0, true)), ErrorCode::kNone);
}

// Property (KIP-1228): in version 2, a late marker does not end a later transaction, and a retried marker is accepted. Fails if
// epochs are compared as in version 1.
TEST(TransactionGuard, late_markers_end_nothing_in_version_2) {
  Ledger log;
  EXPECT_EQ(log.write(0, 0, *log.guard_for(0, 0, true)), ErrorCode::kNone);
  EXPECT_EQ(log.mark(0, 2), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(log.mark(1, 2), ErrorCode::kNone);
  EXPECT_EQ(log.mark(1, 2), ErrorCode::kNone);
  EXPECT_EQ(log.write(1, 0, *log.guard_for(1, 0, true)), ErrorCode::kNone);
  EXPECT_EQ(log.mark(1, 2), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(log.mark(0, 2), ErrorCode::kInvalidProducerEpoch);
  EXPECT_EQ(log.mark(1, 1), ErrorCode::kNone);  // version 1 has no other way to end the transaction
}

}  // namespace
}  // namespace weir::storage
