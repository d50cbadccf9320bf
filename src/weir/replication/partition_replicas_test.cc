// A Partition as a leader with followers and as a follower: the high watermark and role changes.
#include <gtest/gtest.h>

#include "weir/replication/follower_state.h"
#include "weir/replication/partition.h"
#include "weir/replication/partition_state_test.h"
#include "weir/runtime/task_group.h"
#include "weir/storage/testing/log_kit.h"

namespace weir::replication {
namespace {

using runtime::SimWorld;
using storage::testing::client;
using storage::testing::make_batch;

constexpr BrokerId kUs{1};
constexpr BrokerId kSecond{2};
constexpr BrokerId kThird{3};

struct Considered final : IsrProposer {
  void schedule_proposal(const PartitionId&) override { ++times; }
  int times = 0;
};

metadata::Partition led_by(BrokerId leader, int32_t leader_epoch, std::initializer_list<int32_t> isr, int32_t partition_epoch) {
  metadata::Partition state = testing::partition_state(isr, partition_epoch);
  state.leader = leader;
  state.leader_epoch = LeaderEpoch(leader_epoch);
  return state;
}

// Must live inside the coroutine under test.
struct CopiesKit {
  explicit CopiesKit(runtime::Environment& environment) : env(environment), kit(environment) {}

  Task<void> open(const metadata::Partition& state) {
    auto opened = co_await kit.open({});
    WEIR_ASSERT(opened.has_value());
    log = std::move(*opened);
    partition =
        std::make_unique<Partition>(env, storage::TopicPartition{"orders", PartitionIndex(0)}, Uuid{7, 8}, *log, &proposer);
    PartitionConfig config;
    config.min_insync_replicas = 2;
    partition->configure(config);
    partition->apply(state, kUs);
  }
  Task<void> close() {
    partition->retire(ErrorCode::kNotLeaderOrFollower);
    co_await partition->wait_unreferenced();
    co_await log->abandon();
    partition.reset();
  }
  Task<Offset> append() {
    const auto appended = partition->append(make_batch({}), client(), -1);
    WEIR_ASSERT(appended.has_value());
    EXPECT_TRUE(co_await log->written(appended->last_offset.next(), Deadline::never()));
    co_return appended->last_offset;
  }
  void fetch(BrokerId follower, int64_t offset) {
    const LeaderEpoch epoch = offset == 0 ? kNoLeaderEpoch : partition->leader_epoch();
    EXPECT_TRUE(partition->on_follower_fetch({follower, BrokerEpoch(1), Offset(offset), epoch}));
  }

  runtime::Environment& env;
  Considered proposer;
  storage::testing::LogKit kit;
  std::unique_ptr<storage::Log> log;
  std::unique_ptr<Partition> partition;
};

template <typename Body>
void with_copies(Body body) {
  SimWorld world(1);
  runtime::SimNode& node = world.add_node("broker");
  runtime::Environment environment = node.environment();
  world.run(node, body(environment));
}

Task<void> note_outcome(Partition* partition, Offset last, std::optional<ErrorCode>* outcome) {
  const PartitionRef held(partition);
  const Result<void> result = co_await partition->wait_committed(last, partition->leader_epoch(), Deadline::never());
  *outcome = result ? ErrorCode::kNone : result.error().code();
}
Task<void> rest(runtime::Environment& env) { (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 10ms); }

// Property: a record is committed exactly when the whole ISR has it. Fails if the leader's own log is enough.
TEST(PartitionReplicas, commits_when_the_whole_isr_has_a_record) {
  with_copies([](runtime::Environment& env) -> Task<void> {
    CopiesKit kit(env);
    co_await kit.open(led_by(kUs, 5, {1, 2, 3}, 1));
    runtime::TaskGroup waiters(env.executor);
    const Offset last = co_await kit.append();
    std::optional<ErrorCode> outcome;
    waiters.spawn(&note_outcome, kit.partition.get(), last, &outcome);
    kit.fetch(kSecond, 1);
    kit.fetch(kThird, 0);
    co_await rest(env);
    EXPECT_FALSE(outcome);
    EXPECT_EQ(kit.partition->high_watermark(), Offset(0));
    kit.fetch(kThird, 1);
    co_await rest(env);
    EXPECT_EQ(outcome, ErrorCode::kNone);
    EXPECT_EQ(kit.partition->high_watermark(), Offset(1));
    co_await kit.close();
  });
}

// Property: with too few in-sync replicas, acks=all is rejected before the append, and an earlier append gets an error. Fails if
// a record on one replica is acknowledged, or a producer waits for replicas that have left.
TEST(PartitionReplicas, too_few_in_sync) {
  with_copies([](runtime::Environment& env) -> Task<void> {
    CopiesKit kit(env);
    co_await kit.open(led_by(kUs, 5, {1, 2}, 1));
    runtime::TaskGroup waiters(env.executor);
    const Offset last = co_await kit.append();
    std::optional<ErrorCode> outcome;
    waiters.spawn(&note_outcome, kit.partition.get(), last, &outcome);
    co_await rest(env);
    kit.partition->apply(led_by(kUs, 5, {1}, 2), kUs);
    co_await rest(env);
    EXPECT_EQ(outcome, ErrorCode::kNotEnoughReplicasAfterAppend);
    EXPECT_EQ(kit.partition->high_watermark(), Offset(0));
    const auto rejected = kit.partition->append(make_batch({}), client(), -1);
    EXPECT_TRUE(!rejected && rejected.error().code() == ErrorCode::kNotEnoughReplicas);
    EXPECT_EQ(kit.partition->log_end_offset(), Offset(1));
    // acks=1 does not need other replicas.
    const auto taken = kit.partition->append(make_batch({}), client(), 1);
    EXPECT_TRUE(taken);
    EXPECT_TRUE(co_await kit.partition->wait_written(taken->last_offset, LeaderEpoch(5), Deadline::never()));
    co_await kit.close();
  });
}

// Property: a new leader reports no latest offset until it knows which records are committed. Fails if a consumer that requests
// the latest offset is sent back to records it has already read.
TEST(PartitionReplicas, new_leader_does_not_know_the_end) {
  with_copies([](runtime::Environment& env) -> Task<void> {
    CopiesKit kit(env);
    co_await kit.open(led_by(kUs, 5, {1, 2}, 1));
    (void)co_await kit.append();
    EXPECT_TRUE(kit.partition->check_high_watermark_known());
    kit.partition->apply(led_by(kUs, 6, {1, 2}, 2), kUs);
    const Result<void> unknown = kit.partition->check_high_watermark_known();
    EXPECT_TRUE(!unknown && unknown.error().code() == ErrorCode::kOffsetNotAvailable);
    EXPECT_TRUE(kit.partition->on_follower_fetch({kSecond, BrokerEpoch(1), Offset(1), LeaderEpoch(5)}));
    EXPECT_TRUE(co_await kit.log->durable(Offset(1), Deadline::never()));
    EXPECT_TRUE(kit.partition->check_high_watermark_known());
    co_await kit.close();
  });
}

SharedBytes theirs(int64_t offset, int32_t epoch) {
  SharedBytes batch = make_batch({.fill = 't'});
  record::set_base_offset(batch.mutable_view(), Offset(offset));
  record::set_leader_epoch(batch.mutable_view(), LeaderEpoch(epoch));
  return batch;
}

// Property: a demoted leader fails waiting requests with NOT_LEADER_OR_FOLLOWER, keeps its log until the new leader reports the
// divergence, and then replicates the new leader's records. Fails if a record is acknowledged and then truncated.
TEST(PartitionReplicas, demoted_leader_follows) {
  with_copies([](runtime::Environment& env) -> Task<void> {
    CopiesKit kit(env);
    co_await kit.open(led_by(kUs, 5, {1, 2}, 1));
    runtime::TaskGroup waiters(env.executor);
    (void)co_await kit.append();
    kit.fetch(kSecond, 1);
    const Offset last = co_await kit.append();
    std::optional<ErrorCode> outcome;
    waiters.spawn(&note_outcome, kit.partition.get(), last, &outcome);
    co_await rest(env);
    Partition& partition = *kit.partition;
    partition.apply(led_by(kSecond, 6, {1, 2}, 2), kUs);
    co_await rest(env);
    EXPECT_EQ(outcome, ErrorCode::kNotLeaderOrFollower);
    EXPECT_EQ(partition.log_end_offset(), Offset(2));
    EXPECT_TRUE(partition.must_begin_following());
    co_await partition.begin_following();
    EXPECT_TRUE(co_await partition.wait_persisted(Deadline::never()));
    std::optional<FetchPosition> position = partition.next_fetch();
    EXPECT_TRUE(position && position->offset == Offset(2) && position->last_fetched_epoch == LeaderEpoch(5));
    if (!position) co_return;
    co_await partition.apply_response(*position,
                                      {.diverging = storage::EpochEnd{LeaderEpoch(5), Offset(1)}, .high_watermark = Offset(9)});
    EXPECT_EQ(partition.log_end_offset(), Offset(1));
    position = partition.next_fetch();
    EXPECT_TRUE(position && position->offset == Offset(1));
    if (!position) co_return;
    co_await partition.apply_response(
        *position, {.records = protocol::Records(theirs(1, 6)), .log_start = Offset(0), .high_watermark = Offset(2)});
    EXPECT_TRUE(co_await partition.wait_persisted(Deadline::never()));
    EXPECT_EQ(partition.log_end_offset(), Offset(2));
    EXPECT_EQ(partition.high_watermark(), Offset(2));
    EXPECT_EQ(kit.log->latest_epoch(), LeaderEpoch(6));
    co_await kit.close();
  });
}

// Property: with auto and three in-sync replicas, a leader commits a record that must be flushed only after its fsync, and later
// records without one. Fails if the request is ignored, or if the partition keeps flushing.
TEST(PartitionReplicas, leader_flushes_on_request) {
  with_copies([](runtime::Environment& env) -> Task<void> {
    CopiesKit kit(env);
    co_await kit.open(led_by(kUs, 5, {1, 2, 3}, 1));
    EXPECT_TRUE(kit.partition->append(make_batch({}), client(), -1, true));
    EXPECT_EQ(kit.partition->flush_offset(), Offset(1));
    EXPECT_TRUE(co_await kit.log->written(Offset(1), Deadline::never()));
    for (const BrokerId follower : {kSecond, kThird}) kit.fetch(follower, 1);
    EXPECT_EQ(kit.partition->high_watermark(), Offset(0));
    EXPECT_TRUE(co_await kit.partition->wait_committed(Offset(0), LeaderEpoch(5), Deadline::never()));
    EXPECT_EQ(kit.log->durable_end(), Offset(1));

    (void)co_await kit.append();
    for (const BrokerId follower : {kSecond, kThird}) kit.fetch(follower, 2);
    EXPECT_EQ(kit.partition->high_watermark(), Offset(2));
    EXPECT_EQ(kit.log->durable_end(), Offset(1));
    co_await kit.close();
  });
}

// Property: a follower fsyncs the records below the leader's flush offset before it acknowledges them, and no others.
TEST(PartitionReplicas, follower_flushes_on_request) {
  with_copies([](runtime::Environment& env) -> Task<void> {
    CopiesKit kit(env);
    co_await kit.open(led_by(kSecond, 6, {1, 2, 3}, 1));
    Partition& partition = *kit.partition;
    co_await partition.begin_following();
    for (const int64_t offset : {0, 1}) {
      const std::optional<FetchPosition> position = partition.next_fetch();
      EXPECT_TRUE(position);
      if (!position) co_return;
      co_await partition.apply_response(*position, {.records = protocol::Records(theirs(offset, 6)),
                                                    .log_start = Offset(0),
                                                    .high_watermark = Offset(offset),
                                                    .flush_offset = Offset(1)});
      EXPECT_TRUE(co_await partition.wait_persisted(Deadline::never()));
      EXPECT_EQ(kit.log->written_end(), Offset(offset + 1));
      EXPECT_EQ(kit.log->durable_end(), Offset(1));
    }
    co_await kit.close();
  });
}

// Property: the leader waits for a proposed replica while a timed-out request might still add it. Fails if a late acceptance adds
// a replica that lacks committed records to the ISR.
TEST(PartitionReplicas, rejection_after_a_lost_response_is_not_final) {
  with_copies([](runtime::Environment& env) -> Task<void> {
    CopiesKit kit(env);
    co_await kit.open(led_by(kUs, 5, {1, 2}, 1));
    EligibleBrokers eligible;
    eligible.add(kSecond, BrokerEpoch(1));
    eligible.add(kThird, BrokerEpoch(1));
    kit.partition->set_eligible(eligible);
    kit.fetch(kSecond, 0);
    kit.fetch(kThird, 0);
    EXPECT_GT(kit.proposer.times, 0);
    const std::optional<IsrProposal> first = kit.partition->propose_isr();
    EXPECT_TRUE(first && first->isr.size() == 3);
    if (!first) co_return;
    kit.partition->on_isr_response(*first, ErrorCode::kDeadlineExceeded, false);
    const std::optional<IsrProposal> second = kit.partition->propose_isr();
    EXPECT_TRUE(second && second->isr == first->isr);
    if (!second) co_return;
    kit.partition->on_isr_response(*second, ErrorCode::kIneligibleReplica, true);
    kit.partition->set_eligible({});  // now only the pending proposal holds back the high watermark
    (void)co_await kit.append();
    kit.fetch(kSecond, 1);
    EXPECT_TRUE(co_await kit.log->durable(Offset(1), Deadline::never()));
    EXPECT_EQ(kit.partition->high_watermark(), Offset(0));
    (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 20s);
    const std::optional<IsrProposal> third = kit.partition->propose_isr();
    EXPECT_TRUE(third);
    if (!third) co_return;
    kit.partition->on_isr_response(*third, ErrorCode::kIneligibleReplica, true);
    EXPECT_EQ(kit.partition->high_watermark(), Offset(1));
    co_await kit.close();
  });
}

}  // namespace
}  // namespace weir::replication
