// How consumers detect that a power failure lost records that they had read.
#include "weir/node/data_path_fixture_test.h"
#include "weir/protocol/offset_for_leader_epoch.h"

namespace weir::node {
namespace {

class LostTail : public DataPath {
 protected:
  const metadata::Partition& partition() { return *broker().node().metadata().image()->topic("t")->partition(PartitionIndex(0)); }
  // The end offset of `epoch`.
  Offset end_of(LeaderEpoch epoch) {
    Wire wire = broker().connect();
    protocol::OffsetForLeaderEpochRequest request;
    auto& asked = request.topics.emplace_back();
    asked.topic = "t";
    asked.partitions.push_back({.partition = PartitionIndex(0), .current_leader_epoch = kNoLeaderEpoch, .leader_epoch = epoch});
    const auto response = wire.call(request, 4);
    EXPECT_TRUE(response.has_value());
    return response ? response->topics.at(0).partitions.at(0).end_offset : kNoOffset;
  }
  // Creates a topic with 50 records, none of them flushed.
  void write_unsynced() {
    (void)broker().create_topic("t", 1, {{"weir.flush.on.ack", "false"}});
    Wire wire = broker().connect();
    for (int i = 0; i < 50; ++i) ASSERT_EQ(produce(wire, "t", {"old"}).base_offset, Offset(i));
  }
};

// Property: a consumer that had read 50 records, some of which a power failure lost, finds the divergence point from the epoch of
// its last record. Fails if the epoch is unchanged: the consumer would resume at offset 50 and miss the new records below it.
TEST_F(LostTail, a_new_epoch_reveals_the_truncation) {
  begin(1);
  write_unsynced();
  const LeaderEpoch before = partition().leader_epoch;
  broker().world.power_cycle(broker().machine, runtime::LoseUnsynced::kAll);
  ASSERT_TRUE(broker().start());
  const size_t left = read_all("t").size();
  ASSERT_LT(left, 50u);
  Wire wire = broker().connect();
  for (int i = 0; i < 60; ++i) ASSERT_EQ(produce(wire, "t", {"new"}).error_code, ErrorCode::kNone);
  EXPECT_GT(partition().leader_epoch, before);
  EXPECT_EQ(end_of(before), Offset(static_cast<int64_t>(left)));
  FetchRequest request = SimBroker::fetch("t", Offset(50), 0);
  request.topics[0].partitions[0].current_leader_epoch = before;
  EXPECT_EQ(fetched(wire.call(request, kByName)).error_code, ErrorCode::kFencedLeaderEpoch)
      << "this makes the consumer validate its offset";
}

// Property: a clean restart keeps the leader epochs and writes no partition records, unless a log is missing. Fails if every
// restart costs a record per partition, or a deleted directory goes unnoticed.
TEST_F(LostTail, a_clean_restart_keeps_the_epoch) {
  begin(2);
  write_unsynced();
  const int32_t before = partition().partition_epoch;
  ASSERT_TRUE(broker().stop());
  ASSERT_TRUE(broker().start());
  EXPECT_EQ(partition().partition_epoch, before);
  ASSERT_TRUE(broker().stop());
  const std::string log = simulated_node().logs.dirs.front() + "/t-0";
  ASSERT_TRUE(broker().world.run(broker().machine, broker().machine.disk().remove_all(log)));
  ASSERT_TRUE(broker().start());
  EXPECT_EQ(partition().partition_epoch, before + 1);
  EXPECT_EQ(end_of(LeaderEpoch(0)), Offset(0));
}

}  // namespace
}  // namespace weir::node
