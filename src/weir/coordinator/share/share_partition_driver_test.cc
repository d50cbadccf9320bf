// Tests a share partition over a real log in the simulator, with an unreliable share coordinator.
#include "weir/coordinator/share/share_partition_manager.h"

#include "weir/coordinator/coordinator_fixture_test.h"
#include "weir/protocol/initialize_share_group_state.h"
#include "weir/protocol/read_share_group_state.h"
#include "weir/protocol/write_share_group_state.h"
#include "weir/record/builder.h"

namespace weir::coordinator::share {
namespace {

// Adds the only result row to a response.
template <typename Response>
auto& row_of(const rpc::Call& call) {
  auto& response = *static_cast<Response*>(call.answer);
  auto& topic = response.results.emplace_back();
  return topic.partitions.emplace_back();
}

// A share coordinator for one partition. It can be told to fail writes, before or after applying them.
class FlakyPeers final : public Peers {
 public:
  ErrorCode failure = ErrorCode::kNone;
  bool writes_despite_failure = false;
  int writes = 0;
  SavedState state;

 protected:
  Task<Result<void>> send(BrokerId, rpc::Call call, rpc::Patience) override {
    respond(call);
    co_return Result<void>();
  }

 private:
  void respond(const rpc::Call& call) {
    if (call.request_type.key == protocol::ReadShareGroupStateRequest::kMessage.key) {
      auto& row = row_of<protocol::ReadShareGroupStateResponse>(call);
      row.start_offset = state.start;
      for (const StateBatch& one : state.batches) {
        row.state_batches.push_back({one.first, one.last, static_cast<int8_t>(one.state), one.deliveries});
      }
    } else {
      const auto& asked = static_cast<const protocol::WriteShareGroupStateRequest*>(call.request)->topics.at(0).partitions.at(0);
      StateUpdate update{.start = asked.start_offset, .delivery_complete_count = asked.delivery_complete_count, .batches = {}};
      for (const auto& one : asked.state_batches) {
        update.batches.push_back(
            {one.first_offset, one.last_offset, static_cast<RecordState>(one.delivery_state), one.delivery_count});
      }
      ++writes;
      if (failure == ErrorCode::kNone || writes_despite_failure) state.apply(update);
      row_of<protocol::WriteShareGroupStateResponse>(call).error_code = failure;
    }
  }
};

Task<void> produce_ten(CoordinatorKit& kit, std::string topic) {
  record::BatchBuilder builder(record::BatchOptions{});
  for (int i = 0; i < 10; ++i) builder.add(kit.environment.clock.wall_ms(), std::nullopt, as_bytes("v"));
  const Result<Bytes> batch = std::move(builder).build(kit.codecs);
  const replication::PartitionRef partition = kit.partitions->find(topic, PartitionIndex(0));
  EXPECT_TRUE(batch.has_value() && partition);
  const storage::AppendInfo info{.now = kit.environment.clock.wall_ms(), .origin = storage::AppendOrigin::kClient};
  const auto appended = partition->append(SharedBytes::copy_of(*batch), info, -1);
  EXPECT_TRUE(appended.has_value());
  EXPECT_TRUE(co_await partition->wait_committed(Offset(9), partition->leader_epoch(), Deadline::at(kit.now() + 10s)));
}

// Property: acquired records become available when their lock expires, even if saving their acknowledgement failed, whether or
// not the coordinator applied it; and the acknowledgement returns the error. Fails if such records have no lock or two holders.
TEST(SharePartitionDriver, locks_expire_after_a_failed_save) {
  with_coordinator([](CoordinatorKit& kit, runtime::SimNode&) -> Task<void> {
    const Uuid topic = co_await kit.create_topic("t");
    co_await kit.pause(1s);
    co_await produce_ten(kit, "t");
    const metadata::StaticConfig fixed;
    const RuntimeServices services{kit.environment, *kit.metadata, *kit.partitions, kit.codecs, kSelf};
    ShareCoordinator states(services, *kit.logs, {.topic_partitions = 1});
    co_await kit.metadata->subscribe(states);
    for (const bool writes : {false, true}) {
      FlakyPeers peers;
      peers.state.start = Offset(0);
      Persister persister(kit.environment, states, peers);
      SharePartitionManager shares({kit.environment, *kit.metadata, fixed, *kit.partitions, kit.codecs, persister, peers, kSelf},
                                   {});
      const auto shared = shares.find({writes ? "g" : "h", topic, PartitionIndex(0)});
      EXPECT_TRUE(shared && co_await (*shared)->wait_loaded({Deadline::at(kit.now() + 5s), {}}));
      const SharePartitionDriver::FetchParams params{.holder = 1, .bytes_max = 1 << 20, .at_least_one_batch = true};
      const auto taken = co_await (*shared)->fetch(params);
      EXPECT_TRUE(taken.has_value() && taken->acquired == (std::vector<Acquired>{{Offset(0), Offset(9), 1}}));
      peers.failure = ErrorCode::kUnknownServerError;
      peers.writes_despite_failure = writes;
      const auto accept = static_cast<int8_t>(AckType::kAccept);
      const Acknowledgement all{Offset(0), Offset(9), {&accept, 1}};
      const auto save = (*shared)->acknowledge(1, {&all, 1});
      EXPECT_TRUE(save.has_value() && *save != nullptr);
      EXPECT_TRUE(co_await (*save)->done.wait(kit.environment.executor, Deadline::at(kit.now() + 10s)));
      EXPECT_EQ((*save)->error, ErrorCode::kUnknownServerError);
      const auto others = co_await (*shared)->fetch({.holder = 2, .bytes_max = 1 << 20});
      EXPECT_TRUE(others.has_value() && others->acquired.empty());
      co_await kit.pause(31s);  // longer than the lock duration
      const auto again = co_await (*shared)->fetch({.holder = 2, .bytes_max = 1 << 20});
      EXPECT_TRUE(again.has_value() && again->acquired == (std::vector<Acquired>{{Offset(0), Offset(9), 2}}));
      peers.failure = ErrorCode::kNone;
      const auto last = (*shared)->acknowledge(2, {&all, 1});
      EXPECT_TRUE(last.has_value() && *last != nullptr);
      EXPECT_TRUE(co_await (*last)->done.wait(kit.environment.executor, Deadline::at(kit.now() + 10s)));
      EXPECT_EQ((*last)->error, ErrorCode::kNone);
      EXPECT_EQ(peers.state.start, Offset(10));
      shares.resign();
      co_await shares.stop();
    }
    kit.metadata->unsubscribe(states);
    states.resign();
    co_await states.stop();
  });
}

// Property: records that exceed a lowered delivery limit are archived by the next fetch. Fails if that is not saved, which would
// stall the partition once its whole window consists of such records.
TEST(SharePartitionDriver, a_lowered_delivery_limit_does_not_stall) {
  with_coordinator([](CoordinatorKit& kit, runtime::SimNode&) -> Task<void> {
    const Uuid topic = co_await kit.create_topic("t");
    co_await kit.pause(1s);
    co_await produce_ten(kit, "t");
    const metadata::StaticConfig fixed;
    ShareCoordinator states({kit.environment, *kit.metadata, *kit.partitions, kit.codecs, kSelf}, *kit.logs,
                            {.topic_partitions = 1});
    co_await kit.metadata->subscribe(states);
    FlakyPeers peers;
    peers.state.start = Offset(0);
    peers.state.batches = {{Offset(0), Offset(9), RecordState::kAvailable, 5}};
    Persister persister(kit.environment, states, peers);
    SharePartitionManager shares({kit.environment, *kit.metadata, fixed, *kit.partitions, kit.codecs, persister, peers, kSelf},
                                 {});
    const auto shared = shares.find({"g", topic, PartitionIndex(0)});
    EXPECT_TRUE(shared && co_await (*shared)->wait_loaded({Deadline::at(kit.now() + 5s), {}}));
    const auto taken = co_await (*shared)->fetch({.holder = 1, .bytes_max = 1 << 20, .at_least_one_batch = true});
    EXPECT_TRUE(taken.has_value() && taken->acquired.empty());
    co_await kit.pause(1s);
    EXPECT_EQ(peers.state.start, Offset(10));
    shares.resign();
    co_await shares.stop();
    kit.metadata->unsubscribe(states);
    states.resign();
    co_await states.stop();
  });
}

Task<std::shared_ptr<ShareStatePartition>> loaded_partition(CoordinatorKit& kit, ShareCoordinator& states, ShareKey key) {
  for (int i = 0; i < 100; ++i) {
    const Result<std::shared_ptr<ShareStatePartition>> state_partition = states.partition_for(key);
    if (state_partition) co_return *state_partition;
    (void)co_await states.coordinator_of(key.text());
    co_await kit.pause(100ms);
  }
  co_return nullptr;
}

// Property: the delivery complete count is 0 for a state initialized with an offset and unknown for one without, and reloaded
// state counts as committed. Fails if the lag is unknown after an administrator sets offsets, or if reads block after a restart
// until the next write.
TEST(ShareCoordinator, state_is_readable_after_a_restart) {
  with_coordinator([](CoordinatorKit& kit, runtime::SimNode&) -> Task<void> {
    const RuntimeServices services{kit.environment, *kit.metadata, *kit.partitions, kit.codecs, kSelf};
    const ShareKey key{"g", Uuid{1, 2}, PartitionIndex(0)};
    for (const bool is_restart : {false, true}) {
      ShareCoordinator states(services, *kit.logs, {.topic_partitions = 1, .topic_replicas = 1, .topic_min_isr = 1});
      co_await kit.metadata->subscribe(states);
      const std::shared_ptr<ShareStatePartition> state_partition = co_await loaded_partition(kit, states, key);
      EXPECT_NE(state_partition, nullptr);
      if (state_partition != nullptr && !is_restart) {
        EXPECT_TRUE(state_partition->initialize(key, 0, kNoOffset));
        EXPECT_EQ(state_partition->find(key)->delivery_complete_count, -1);
        EXPECT_TRUE(state_partition->initialize(key, 1, Offset(3)));
        EXPECT_EQ(state_partition->find(key)->delivery_complete_count, 0);
      }
      if (state_partition != nullptr) {
        const Result<Offset> read = state_partition->update_leader_epoch(key, LeaderEpoch(0));
        EXPECT_TRUE(read.has_value() && *read == Offset(2));
        EXPECT_TRUE(co_await state_partition->wait_committed(Offset(2)));
      }
      if (state_partition != nullptr && is_restart) {
        EXPECT_TRUE(state_partition->update(key, 1, LeaderEpoch(0), {Offset(1), 7, {}}));
        EXPECT_EQ(state_partition->find(key)->start, Offset(3)) << "a late write moved the start offset back";
      }
      kit.metadata->unsubscribe(states);
      states.resign();
      co_await states.stop();
    }
  });
}

// Property: records are counted by acknowledgement type, whether a batch has one type or one per record. Fails if /metrics misses
// rejected records.
TEST(AckCounts, count_records) {
  const std::vector<int8_t> all = {static_cast<int8_t>(AckType::kAccept)};
  const std::vector<int8_t> each = {static_cast<int8_t>(AckType::kRelease), static_cast<int8_t>(AckType::kReject),
                                    static_cast<int8_t>(AckType::kReject), static_cast<int8_t>(AckType::kGap)};
  const std::vector<Acknowledgement> batches = {{Offset(0), Offset(9), all}, {Offset(10), Offset(13), each}};
  AckCounts counts;
  counts.add(batches);
  EXPECT_EQ(counts.accepted, 10);
  EXPECT_EQ(counts.released, 1);
  EXPECT_EQ(counts.rejected, 2);
}

}  // namespace
}  // namespace weir::coordinator::share
