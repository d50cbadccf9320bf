#include <gtest/gtest.h>

#include "weir/replication/fetch_plan.h"
#include "weir/replication/partition_state_test.h"

namespace weir::replication {
namespace {

using storage::EpochEnd;
using testing::at;

constexpr LeaderEpoch kEpoch{5};

// Offsets 10 to 100, high watermark 40, all durable, last epoch 4.
constexpr FollowerLog kLogTo100{Offset(10), Offset(100), Offset(100), Offset(40), LeaderEpoch(4)};

FetchPosition next_position(const FetchPlan& plan, const FollowerLog& log, MonoTime now = at(0s)) {
  const std::optional<FetchPosition> position = plan.next(log, false, now);
  EXPECT_TRUE(position.has_value());
  return position.value_or(FetchPosition{});
}

bool is_nothing(const LogChange& change) {
  return !change.truncate_to && !change.restart_at && change.append == 0 && !change.log_start && !change.high_watermark;
}

// Property: every request carries the last fetched epoch. Fails if an empty response makes the follower forget it, so that the
// leader cannot report a divergence.
TEST(FetchPlan, derives_the_position_from_the_log) {
  FetchPlan plan(kEpoch);
  for (int i = 0; i < 3; ++i) {
    const FetchPosition position = next_position(plan, kLogTo100);
    EXPECT_EQ(position, (FetchPosition{RequestKind::kRecords, kEpoch, Offset(100), LeaderEpoch(4)}));
    EXPECT_TRUE(
        is_nothing(plan.handle_response(position, {.log_start = Offset(10), .high_watermark = Offset(40)}, kLogTo100, at(0s))));
  }
}

// Property: a paused follower sends no Fetch but follows the leader's log start offset. Fails if it fetches, which makes the
// leader wait for it, or if deleting records frees no space on its disk.
TEST(FetchPlan, follows_only_the_log_start_while_paused) {
  FollowerLog log = kLogTo100;
  log.is_paused = true;
  FetchPlan plan(kEpoch);
  const FetchPosition position = next_position(plan, log);
  EXPECT_EQ(position.kind, RequestKind::kOffsetRange);
  EXPECT_EQ(plan.handle_response(position, {.log_start = Offset(60), .log_end = Offset(500)}, log, at(0s)).log_start, Offset(40));
  EXPECT_FALSE(plan.next(log, false, at(1s)));
  EXPECT_EQ(plan.handle_response(position, {.log_start = Offset(300), .log_end = Offset(500)}, log, at(2s)).restart_at,
            Offset(300));
  EXPECT_EQ(next_position(plan, kLogTo100, at(4s)).kind, RequestKind::kRecords);
}

// Property: when fsync is required, the follower never fetches from an offset that is not durable. Fails if the leader can commit
// records that a power failure removes from this replica.
TEST(FetchPlan, fetches_only_after_fsync) {
  FollowerLog log = kLogTo100;
  log.durable_end = Offset(99);
  EXPECT_FALSE(FetchPlan(kEpoch).next(log, true, at(0s)));
  EXPECT_TRUE(FetchPlan(kEpoch).next(log, false, at(0s)));
  EXPECT_TRUE(FetchPlan(kEpoch).next(kLogTo100, true, at(0s)));
}

// Property: a divergence truncates to the end of the shared epoch, and the rest of that response is ignored. Fails if the high
// watermark advances over records that are about to be truncated, or an epoch without records remains at the end.
TEST(FetchPlan, truncates_at_the_divergence) {
  const struct {
    int64_t leader_end;
    int64_t end_here;
    int64_t truncation;
  } kDivergences[] = {{80, 90, 80}, {90, 80, 80}, {120, 100, 100}, {100, 100, 100}, {70, -1, 70}};
  for (const auto& [leader_end, end_here, truncation] : kDivergences) {
    FetchPlan plan(kEpoch);
    const Divergence divergence{{LeaderEpoch(3), Offset(leader_end)}, {LeaderEpoch(3), Offset(end_here)}};
    const FetchOutcome response{.diverging = divergence,
                                .batches = {{Offset(100), Offset(101), kEpoch}},
                                .log_start = Offset(20),
                                .high_watermark = Offset(100)};
    const LogChange change = plan.handle_response(next_position(plan, kLogTo100), response, kLogTo100, at(0s));
    EXPECT_EQ(change.truncate_to, Offset(truncation));
    EXPECT_EQ(change.append, 0u);
    EXPECT_FALSE(change.high_watermark || change.log_start || change.restart_at);
  }
}

// Property: a response is used only while its fetch position is current. Fails if a response that was delayed across a truncation
// or an election is appended.
TEST(FetchPlan, ignores_stale_responses) {
  FetchPlan plan(kEpoch);
  const FetchPosition now = next_position(plan, kLogTo100);
  FetchPosition of_older_epoch = now;
  of_older_epoch.leader_epoch = LeaderEpoch(4);
  FetchPosition from_elsewhere = now;
  from_elsewhere.offset = Offset(99);
  FetchPosition after_another = now;
  after_another.last_fetched_epoch = LeaderEpoch(3);
  const FetchOutcome response{
      .batches = {{Offset(100), Offset(105), kEpoch}}, .log_start = Offset(10), .high_watermark = Offset(103)};
  for (const FetchPosition& old : {of_older_epoch, from_elsewhere, after_another}) {
    EXPECT_TRUE(is_nothing(plan.handle_response(old, response, kLogTo100, at(0s))));
    EXPECT_TRUE(is_nothing(plan.handle_response(old, {.error = ErrorCode::kOffsetOutOfRange}, kLogTo100, at(0s))));
  }
  const LogChange change = plan.handle_response(now, response, kLogTo100, at(0s));
  EXPECT_EQ(change.append, 1u);
  EXPECT_EQ(change.high_watermark, Offset(103));
}

// Property: batches are accepted while their offsets increase and their epoch is not above the request's. The log start offset
// and high watermark follow the leader's within the local log and never decrease. Fails if records that a deposed leader read
// from its successor are appended.
TEST(FetchPlan, accepts_batches_in_order) {
  FetchPlan plan(kEpoch);
  const auto handle_response = [&](std::vector<FetchedBatch> batches, int64_t log_start, int64_t high_watermark) {
    const FetchOutcome response{
        .batches = std::move(batches), .log_start = Offset(log_start), .high_watermark = Offset(high_watermark)};
    return plan.handle_response(next_position(plan, kLogTo100, at(99s)), response, kLogTo100, at(0s));
  };
  const FetchedBatch first{Offset(100), Offset(105), LeaderEpoch(4)};
  const FetchedBatch after_gap{Offset(110), Offset(120), kEpoch};

  const LogChange all = handle_response({first, after_gap}, 30, 500);
  EXPECT_EQ(all.append, 2u);
  EXPECT_EQ(all.log_start, Offset(30));
  EXPECT_EQ(all.high_watermark, Offset(120));
  EXPECT_EQ(plan.ready_at(), at(0s));

  EXPECT_EQ(handle_response({first, {Offset(105), Offset(106), kEpoch.next()}}, 10, 40).append, 1u);
  EXPECT_GT(plan.ready_at(), at(0s));
  EXPECT_EQ(handle_response({after_gap, first}, 10, 40).append, 1u);
  EXPECT_EQ(handle_response({{Offset(99), Offset(105), kEpoch}}, 10, 40).append, 0u);
  EXPECT_TRUE(is_nothing(handle_response({}, 5, 30)));
}

// Property: errors are retried with a backoff that doubles up to one second and resets on the first success. Fails if a follower
// floods a failing leader or stays slow forever.
TEST(FetchPlan, backs_off) {
  FetchPlan plan(kEpoch);
  MonoTime now = at(0s);
  for (const Duration delay : {50ms, 100ms, 200ms, 400ms, 800ms, 1000ms, 1000ms}) {
    plan.handle_response(next_position(plan, kLogTo100, now), {.error = ErrorCode::kNotLeaderOrFollower}, kLogTo100, now);
    EXPECT_EQ(plan.ready_at(), now + delay);
    EXPECT_FALSE(plan.next(kLogTo100, false, now));
    now = plan.ready_at();
  }
  plan.handle_response(next_position(plan, kLogTo100, now), {}, kLogTo100, now);
  plan.handle_response(next_position(plan, kLogTo100, now), {.error = ErrorCode::kRequestTimedOut}, kLogTo100, now);
  EXPECT_EQ(plan.ready_at(), now + 50ms);
}

// Property: after OFFSET_OUT_OF_RANGE the follower requests the leader's offset range. It restarts if the range starts after its
// end, truncates if the range ends before it, and otherwise continues. Fails if it drops a usable log or repeats the same request
// forever.
TEST(FetchPlan, recovers_from_offset_out_of_range) {
  const struct {
    int64_t start;
    int64_t end;
    std::optional<Offset> restart;
    std::optional<Offset> truncation;
  } kRanges[] = {{200, 300, Offset(200), std::nullopt}, {0, 90, std::nullopt, Offset(90)}, {50, 150, std::nullopt, std::nullopt}};
  for (const auto& [start, end, restart, truncation] : kRanges) {
    FetchPlan plan(kEpoch);
    EXPECT_TRUE(is_nothing(
        plan.handle_response(next_position(plan, kLogTo100), {.error = ErrorCode::kOffsetOutOfRange}, kLogTo100, at(0s))));
    const FetchPosition range = next_position(plan, kLogTo100);
    EXPECT_EQ(range.kind, RequestKind::kOffsetRange);
    const LogChange change = plan.handle_response(range, {.log_start = Offset(start), .log_end = Offset(end)}, kLogTo100, at(0s));
    EXPECT_EQ(change.restart_at, restart);
    EXPECT_EQ(change.high_watermark, restart);
    EXPECT_EQ(change.truncate_to, truncation);
    EXPECT_EQ(next_position(plan, kLogTo100, at(1s)).kind, RequestKind::kRecords);
  }
}

// Property: an empty log that starts inside one of the leader's batches stores the whole batch and hides the records before the
// start. Fails if DeleteRecords in the middle of a batch blocks new replicas forever.
TEST(FetchPlan, starts_inside_a_batch) {
  FetchPlan plan(kEpoch);
  const FollowerLog empty{Offset(105), Offset(105), Offset(105), Offset(105), kNoLeaderEpoch};
  const FetchOutcome response{.batches = {{Offset(100), Offset(110), LeaderEpoch(3)}, {Offset(110), Offset(111), LeaderEpoch(3)}},
                              .log_start = Offset(105),
                              .high_watermark = Offset(111)};
  const LogChange change = plan.handle_response(next_position(plan, empty), response, empty, at(0s));
  EXPECT_EQ(change.restart_at, Offset(100));
  EXPECT_EQ(change.append, 2u);
  EXPECT_EQ(change.log_start, Offset(105));
  EXPECT_EQ(change.high_watermark, Offset(111));
}

// Property: a log without epochs is first truncated to its high watermark, and any other log is kept. Fails if records that
// cannot be compared with the leader's are kept.
TEST(FetchPlan, truncates_a_log_without_epochs) {
  FollowerLog log = kLogTo100;
  EXPECT_TRUE(is_nothing(FetchPlan(kEpoch).begin(log)));
  log.latest_epoch = kNoLeaderEpoch;
  EXPECT_EQ(FetchPlan(kEpoch).begin(log).truncate_to, Offset(40));
}

}  // namespace
}  // namespace weir::replication
