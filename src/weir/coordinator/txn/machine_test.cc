// Checks the transaction state machine against the behavior of Kafka 4.3.1. A difference would make a producer retry forever,
// fail, or commit data that was lost.
#include "weir/coordinator/txn/machine.h"
#include "weir/coordinator/txn/timeout_tracker.h"

#include <gtest/gtest.h>

namespace weir::coordinator::txn {
namespace {

constexpr TimestampMs kNow = 1'000'000;
constexpr ProducerId kId{7};
constexpr ProducerId kFresh{8};
const TopicPartition kPlace{"clicks", PartitionIndex(0)};
const TopicPartition kOther{"views", PartitionIndex(3)};

Producer producer(int epoch, ProducerId id = kId) { return {id, ProducerEpoch(static_cast<int16_t>(epoch))}; }
Now now(ProducerId fresh = kNoProducerId) { return {kNow, fresh}; }

// The state of a producer with epoch 5 that reached `status` under `txn_version`.
TxnState in(Status status, TxnVersion txn_version = TxnVersion::kVersion2) {
  TxnState state;
  state.producer = producer(5);
  state.previous_id = kId;
  state.timeout_ms = 60'000;
  state.status = status;
  state.txn_version = txn_version;
  if (status != Status::kEmpty) state.started = kNow - 10;
  if (status == Status::kOngoing || is_ending(status)) state.partitions = {kPlace};
  state.updated = kNow - 10;
  return state;
}

struct EndRow {
  Status status;
  int epoch;  // of the request; the state has 5
  ErrorCode abort;
  ErrorCode commit;
};

// The result of EndTxn: kNone if it ends the transaction or is a valid retry.
ErrorCode end_result(const EndRow& row, bool commit, TxnVersion txn_version) {
  const TxnState state = in(row.status);
  return end(&state, {producer(row.epoch), commit, txn_version}, now()).error;
}

// Property: EndTxn 5+ returns the same errors as Kafka in every state.
TEST(TxnMachine, end_txn_in_version_2) {
  constexpr auto kOk = ErrorCode::kNone;
  constexpr auto kBad = ErrorCode::kInvalidTxnState;
  constexpr auto kFenced = ErrorCode::kProducerFenced;
  constexpr auto kAgain = ErrorCode::kConcurrentTransactions;
  constexpr EndRow kRows[] = {
      {Status::kEmpty, 5, kOk, kBad},
      {Status::kEmpty, 4, kFenced, kFenced},
      {Status::kOngoing, 5, kOk, kOk},
      {Status::kOngoing, 4, kFenced, kFenced},  // a late request must not end the next transaction
      {Status::kOngoing, 6, kFenced, kFenced},
      {Status::kPrepareCommit, 4, kAgain, kAgain},
      {Status::kPrepareAbort, 4, kAgain, kAgain},
      {Status::kPrepareAbort, 5, kAgain, kAgain},
      {Status::kCompleteCommit, 5, kOk, kBad},
      {Status::kCompleteCommit, 4, kBad, kOk},
      {Status::kCompleteCommit, 3, kFenced, kFenced},
      {Status::kCompleteAbort, 5, kOk, kBad},
      {Status::kCompleteAbort, 4, kOk, kBad},
      {Status::kCompleteAbort, 3, kFenced, kFenced},
  };
  for (const EndRow& row : kRows) {
    EXPECT_EQ(end_result(row, false, TxnVersion::kVersion2), row.abort) << name_of(row.status) << " " << row.epoch;
    EXPECT_EQ(end_result(row, true, TxnVersion::kVersion2), row.commit) << name_of(row.status) << " " << row.epoch;
  }
}

// Property: EndTxn 0 to 4 returns the same errors as Kafka and never changes the epoch.
TEST(TxnMachine, end_txn_in_version_1) {
  constexpr auto kOk = ErrorCode::kNone;
  constexpr auto kBad = ErrorCode::kInvalidTxnState;
  constexpr auto kFenced = ErrorCode::kProducerFenced;
  constexpr auto kAgain = ErrorCode::kConcurrentTransactions;
  constexpr EndRow kRows[] = {
      {Status::kEmpty, 5, kBad, kBad},
      {Status::kOngoing, 5, kOk, kOk},
      {Status::kOngoing, 4, kFenced, kFenced},
      {Status::kPrepareCommit, 5, kAgain, kAgain},
      {Status::kPrepareCommit, 4, kFenced, kFenced},
      {Status::kCompleteCommit, 5, kBad, kOk},
      {Status::kCompleteAbort, 5, kOk, kBad},
      {Status::kCompleteAbort, 4, kFenced, kFenced},
  };
  for (const EndRow& row : kRows) {
    EXPECT_EQ(end_result(row, false, TxnVersion::kVersion1), row.abort) << name_of(row.status) << " " << row.epoch;
    EXPECT_EQ(end_result(row, true, TxnVersion::kVersion1), row.commit) << name_of(row.status) << " " << row.epoch;
  }
  const TxnState open = in(Status::kOngoing);
  const Decision ended = end(&open, {producer(5), true, TxnVersion::kVersion1}, now());
  ASSERT_TRUE(ended.next);
  EXPECT_EQ(ended.next->status, Status::kPrepareCommit);
  EXPECT_EQ(ended.next->producer, producer(5));
  EXPECT_EQ(completed(*ended.next, kNow).producer, producer(5));
}

// Property: in version 2 the prepare record, the response, the markers and the complete record all have the bumped epoch. Fails
// if a late append with the old epoch could follow the marker.
TEST(TxnMachine, prepare_bumps_the_epoch_in_version_2) {
  const TxnState open = in(Status::kOngoing, TxnVersion::kVersion1);
  const Decision ended = end(&open, {producer(5), true, TxnVersion::kVersion2}, now());
  ASSERT_TRUE(ended.next);
  EXPECT_EQ(ended.next->producer, producer(6));
  EXPECT_EQ(ended.next->txn_version, TxnVersion::kVersion2);
  EXPECT_EQ(ended.next->partitions, open.partitions);
  EXPECT_EQ(ended.next->started, open.started);
  EXPECT_EQ(ended.producer, producer(6));
  const TxnState done = completed(*ended.next, kNow + 1);
  EXPECT_EQ(done.producer, producer(6));
  EXPECT_EQ(done.status, Status::kCompleteCommit);
  EXPECT_TRUE(done.partitions.empty());
  EXPECT_EQ(end(&done, {producer(5), true, TxnVersion::kVersion2}, now()).producer, producer(6)) << "retry";
}

// Property: no client gets epoch 32767. Ending a transaction at 32766 returns a new ID with epoch 0, and so does a retry.
TEST(TxnMachine, exhausted_epochs_allocate_a_new_id) {
  TxnState open = in(Status::kOngoing);
  open.producer = producer(INT16_MAX - 1);
  EXPECT_TRUE(end(&open, {open.producer, true, TxnVersion::kVersion2}, now()).needs_producer_id);
  EXPECT_TRUE(fence(open, TxnVersion::kVersion2, now()).needs_producer_id);
  const Decision ended = end(&open, {open.producer, true, TxnVersion::kVersion2}, now(kFresh));
  ASSERT_TRUE(ended.next);
  EXPECT_EQ(ended.next->producer, producer(INT16_MAX)) << "epoch of the markers";
  EXPECT_EQ(ended.producer, producer(0, kFresh));
  const TxnState done = completed(*ended.next, kNow);
  EXPECT_EQ(done.producer, producer(0, kFresh));
  const Decision again = end(&done, {open.producer, true, TxnVersion::kVersion2}, now());
  EXPECT_EQ(again.error, ErrorCode::kNone);
  EXPECT_EQ(again.producer, producer(0, kFresh));
  EXPECT_EQ(end(&done, {open.producer, false, TxnVersion::kVersion2}, now()).error, ErrorCode::kInvalidTxnState);

  TxnState empty = in(Status::kEmpty);
  empty.producer = producer(INT16_MAX - 1);
  EXPECT_TRUE(init(&empty, {.timeout_ms = 1}, now()).needs_producer_id);
  EXPECT_EQ(init(&empty, {.timeout_ms = 1}, now(kFresh)).producer, producer(0, kFresh));
  const Decision resumes = init(&empty, {.timeout_ms = 1, .expected = empty.producer}, now(kFresh));
  ASSERT_TRUE(resumes.next);
  EXPECT_EQ(init(&*resumes.next, {.timeout_ms = 1, .expected = empty.producer}, now()).producer, producer(0, kFresh)) << "retry";
}

// Property: each new producer fences the previous one. A recovering producer gets one epoch bump, and a retry returns the same
// epoch.
TEST(TxnMachine, init_fences_the_previous_producer) {
  EXPECT_TRUE(init(nullptr, {.timeout_ms = 9}, now()).needs_producer_id);
  const Decision first = init(nullptr, {.timeout_ms = 9}, now(kFresh));
  EXPECT_EQ(first.producer, producer(0, kFresh));
  ASSERT_TRUE(first.next);
  EXPECT_EQ(first.next->timeout_ms, 9);
  const Decision second = init(&*first.next, {.timeout_ms = 9}, now());
  EXPECT_EQ(second.producer, producer(1, kFresh));
  EXPECT_EQ(init(&*second.next, {.timeout_ms = 9, .expected = first.producer}, now()).error, ErrorCode::kProducerFenced);
  const Decision third = init(&*second.next, {.timeout_ms = 9, .expected = second.producer}, now());
  EXPECT_EQ(third.producer, producer(2, kFresh));
  EXPECT_EQ(init(&*third.next, {.timeout_ms = 9, .expected = second.producer}, now()).producer, producer(2, kFresh));
  EXPECT_EQ(init(&*third.next, {.timeout_ms = 9, .expected = producer(2, kId)}, now()).error, ErrorCode::kProducerFenced);
}

// Property: a new producer aborts the open transaction, gets CONCURRENT_TRANSACTIONS, and on retry gets an epoch that is two
// higher.
TEST(TxnMachine, init_aborts_the_open_transaction) {
  for (const TxnVersion txn_version : {TxnVersion::kVersion1, TxnVersion::kVersion2}) {
    const TxnState open = in(Status::kOngoing);
    const Decision fenced = init(&open, {.timeout_ms = 9, .expected = {}, .fencing_version = txn_version}, now());
    EXPECT_EQ(fenced.error, ErrorCode::kConcurrentTransactions);
    ASSERT_TRUE(fenced.next);
    EXPECT_EQ(fenced.next->status, Status::kPrepareAbort);
    EXPECT_EQ(fenced.next->producer, producer(6));
    EXPECT_EQ(init(&*fenced.next, {.timeout_ms = 9}, now()).error, ErrorCode::kConcurrentTransactions);
    const TxnState done = completed(*fenced.next, kNow);
    EXPECT_EQ(init(&done, {.timeout_ms = 9}, now()).producer, producer(7));
  }
}

// Property: a fenced producer cannot abort its successor's transaction.
TEST(TxnMachine, a_fenced_producer_cannot_abort) {
  const TxnState open = in(Status::kOngoing);
  const Decision rejected = init(&open, {.timeout_ms = 9, .expected = producer(4)}, now());
  EXPECT_EQ(rejected.error, ErrorCode::kProducerFenced);
  EXPECT_FALSE(rejected.next);
}

// Property: a transaction times out even if the wall clock is set back. Fails if only the wall clock is used: setting it back by
// an hour would block consumers for an hour.
TEST(TxnMachine, times_out_when_the_clock_is_set_back) {
  TxnState open = in(Status::kOngoing);
  open.started = kNow;
  TimeoutTracker tracker;
  const TimestampMs an_hour_ago = kNow - 3'600'000;
  const auto is_due_at = [&](Duration time) {
    tracker.begin_scan();
    return tracker.is_timed_out("a", open, an_hour_ago, MonoTime{} + time);
  };
  const Duration timeout = std::chrono::milliseconds(open.timeout_ms);
  EXPECT_FALSE(is_due_at(0s));
  EXPECT_FALSE(is_due_at(timeout));
  EXPECT_TRUE(is_due_at(timeout + 1ms));
  open.producer = producer(open.producer.epoch.value() + 1);  // the next transaction
  EXPECT_FALSE(is_due_at(timeout + 1ms));
}

// Property: a timeout bumps the epoch once. In version 2 an abort then succeeds and returns the new epoch, a commit fails, and
// the producer can continue. In version 1 the producer is fenced.
TEST(TxnMachine, timeout_bumps_the_epoch) {
  TxnState open = in(Status::kOngoing);
  open.started = kNow - open.timeout_ms;
  EXPECT_FALSE(is_timed_out(open, kNow));
  EXPECT_TRUE(is_timed_out(open, kNow + 1));
  open.timeout_ms = INT32_MAX;
  EXPECT_FALSE(is_timed_out(open, INT64_MAX)) << "two-phase commit";

  const TxnState by_2 = completed(*fence(open, TxnVersion::kVersion2, now()).next, kNow);
  EXPECT_EQ(by_2.producer, producer(6));
  EXPECT_EQ(end(&by_2, {producer(5), true, TxnVersion::kVersion2}, now()).error, ErrorCode::kInvalidTxnState);
  EXPECT_EQ(end(&by_2, {producer(5), false, TxnVersion::kVersion2}, now()).producer, producer(6));
  EXPECT_EQ(init(&by_2, {.timeout_ms = 9, .expected = producer(5)}, now()).producer, producer(6));

  const TxnState by_1 = completed(*fence(open, TxnVersion::kVersion1, now()).next, kNow);
  EXPECT_EQ(by_1.producer, producer(6));
  EXPECT_EQ(end(&by_1, {producer(5), false, TxnVersion::kVersion1}, now()).error, ErrorCode::kProducerFenced);
  EXPECT_EQ(init(&by_1, {.timeout_ms = 9, .expected = producer(5)}, now()).error, ErrorCode::kProducerFenced);
}

// Property: the first partition opens the transaction and starts its timeout. Adding a partition again writes no record.
TEST(TxnMachine, adds_partitions) {
  const TxnState before = in(Status::kCompleteCommit);
  const Decision first = add(&before, {producer(5), {kPlace}, TxnVersion::kVersion2}, now());
  ASSERT_TRUE(first.next);
  EXPECT_EQ(first.next->status, Status::kOngoing);
  EXPECT_EQ(first.next->started, kNow);
  const Decision second = add(&*first.next, {producer(5), {kPlace, kOther}, TxnVersion::kVersion2}, {.time = kNow + 5});
  ASSERT_TRUE(second.next);
  EXPECT_EQ(second.next->started, kNow);
  EXPECT_EQ(second.next->partitions.size(), 2u);
  const Decision again = add(&*second.next, {producer(5), {kPlace}, TxnVersion::kVersion2}, now());
  EXPECT_EQ(again.error, ErrorCode::kNone);
  EXPECT_FALSE(again.next);

  EXPECT_EQ(add(nullptr, {producer(5), {kPlace}, TxnVersion::kVersion1}, now()).error, ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(add(&before, {producer(5, kFresh), {kPlace}, TxnVersion::kVersion1}, now()).error,
            ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(add(&before, {producer(4), {kPlace}, TxnVersion::kVersion1}, now()).error, ErrorCode::kProducerFenced);
  const TxnState ending = in(Status::kPrepareCommit);
  EXPECT_EQ(add(&ending, {producer(0, kFresh), {kPlace}, TxnVersion::kVersion2}, now()).error, ErrorCode::kConcurrentTransactions)
      << "the state does not have the next id yet";
}

// Property: verification returns TRANSACTION_ABORTABLE for a partition outside the transaction, and never succeeds for a fenced
// producer.
TEST(TxnMachine, verifies_partitions) {
  const TxnState open = in(Status::kOngoing);
  EXPECT_EQ(verify(&open, producer(5), kPlace), ErrorCode::kNone);
  EXPECT_EQ(verify(&open, producer(5), kOther), ErrorCode::kTransactionAbortable);
  EXPECT_EQ(verify(&open, producer(4), kPlace), ErrorCode::kProducerFenced);
  EXPECT_EQ(verify(&open, producer(5, kFresh), kPlace), ErrorCode::kInvalidProducerIdMapping);
  EXPECT_EQ(verify(nullptr, producer(5), kPlace), ErrorCode::kInvalidProducerIdMapping);
  const TxnState ending = in(Status::kPrepareCommit);
  EXPECT_EQ(verify(&ending, producer(5), kPlace), ErrorCode::kConcurrentTransactions);
  const TxnState done = in(Status::kCompleteCommit);
  EXPECT_EQ(verify(&done, producer(5), kPlace), ErrorCode::kTransactionAbortable);
}

// Property: an ID expires only if it has no open or ending transaction.
TEST(TxnMachine, expires_only_idle_ids) {
  for (const Status status : {Status::kEmpty, Status::kCompleteCommit, Status::kCompleteAbort}) {
    EXPECT_TRUE(is_expired(in(status), kNow, 10)) << name_of(status);
    EXPECT_FALSE(is_expired(in(status), kNow, 11)) << name_of(status);
  }
  for (const Status status : {Status::kOngoing, Status::kPrepareCommit, Status::kPrepareAbort}) {
    EXPECT_FALSE(is_expired(in(status), INT64_MAX, 10)) << name_of(status);
  }
}

// Property: after a cluster recovery, a new producer gets a new ID. Fails if it gets the next epoch of the old one, which a
// partition may have seen already: its first batch would be dropped as a duplicate.
TEST(TxnMachine, ids_from_before_a_recovery_are_replaced) {
  const TxnState old = in(Status::kCompleteCommit);
  EXPECT_TRUE(init(&old, {.timeout_ms = 1}, {kNow, kNoProducerId, kFresh}).needs_producer_id);
  EXPECT_EQ(init(&old, {.timeout_ms = 1}, {kNow, kFresh, kFresh}).producer, producer(0, kFresh));
  EXPECT_EQ(init(&old, {.timeout_ms = 1}, {kNow, kNoProducerId, kId}).producer, producer(6));
}

}  // namespace
}  // namespace weir::coordinator::txn
