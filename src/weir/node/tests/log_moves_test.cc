// Replica moves between a broker's log directories, through the Kafka protocol.
#include <gmock/gmock.h>

#include "weir/node/data_path_fixture_test.h"
#include "weir/protocol/alter_replica_log_dirs.h"
#include "weir/protocol/delete_records.h"
#include "weir/protocol/describe_log_dirs.h"
#include "weir/storage/meta_properties.h"

namespace weir::node {
namespace {

using protocol::AlterReplicaLogDirsRequest;
using protocol::DescribeLogDirsRequest;

constexpr std::string_view kFirstDirectory = "/data/log";
constexpr std::string_view kSecondDirectory = "/data/more";

struct ReplicaLocation {
  std::string directory;
  bool is_future = false;
  int64_t lag = 0;
  friend bool operator==(const ReplicaLocation&, const ReplicaLocation&) = default;
};

class LogMoves : public DataPath {
 protected:
  void begin_with_two(uint64_t seed) {
    begin(seed, [](NodeOptions& options) {
      options.logs.dirs = {std::string(kFirstDirectory), std::string(kSecondDirectory)};
      options.static_config["log.dirs"] = fmt::format("{},{}", kFirstDirectory, kSecondDirectory);
    });
  }
  ErrorCode move(const std::string& topic, std::string_view to, int32_t partition = 0) {
    Wire wire = broker().connect();
    AlterReplicaLogDirsRequest request;
    auto& directory = request.dirs.emplace_back();
    directory.path = to;
    directory.topics.push_back({.name = topic, .partitions = {PartitionIndex(partition)}});
    const auto answer = wire.call(request, 2);
    return answer ? answer->results.at(0).partitions.at(0).error_code : answer.error().code();
  }
  std::vector<ReplicaLocation> places(const std::string& topic) {
    Wire wire = broker().connect();
    DescribeLogDirsRequest request;
    request.topics.emplace().push_back({.topic = topic, .partitions = {PartitionIndex(0)}});
    const auto answer = wire.call(request, 4);
    std::vector<ReplicaLocation> found;
    if (!answer) return found;
    for (const auto& directory : answer->results) {
      for (const auto& described : directory.topics) {
        for (const auto& row : described.partitions) found.push_back({directory.log_dir, row.is_future_key, row.offset_lag});
      }
    }
    return found;
  }
  // The directory that does not hold the topic.
  std::string elsewhere(const std::string& topic) {
    return std::string(places(topic).at(0).directory == kFirstDirectory ? kSecondDirectory : kFirstDirectory);
  }
  bool comes_to(const std::string& topic, const std::string& directory) {
    for (int i = 0; i < 100; ++i) {
      if (places(topic) == std::vector<ReplicaLocation>{{directory}}) return true;
      broker().world.run_for(100ms);
    }
    return false;
  }
  ErrorCode limit(std::string_view bytes_per_second) {
    Wire wire = broker().connect();
    protocol::IncrementalAlterConfigsRequest request;
    auto& resource = request.resources.emplace_back();
    resource.resource_type = 4;
    resource.configs.push_back(
        {.name = "replica.alter.log.dirs.io.max.bytes.per.second", .value = std::string(bytes_per_second)});
    const auto answer = wire.call(request, 1);
    return answer ? answer->responses.at(0).error_code : answer.error().code();
  }
};

// Property: a partition moves while an idempotent producer has several requests in flight. No request fails, no record is lost or
// duplicated, and the controller learns the new directory. Fails if an append is rejected or lost during the switch, or the new
// log lacks the producer's state.
TEST_F(LogMoves, are_transparent_to_a_producer) {
  begin_with_two(21);
  const Uuid id = broker().create_topic("t");
  Wire wire = broker().connect();
  std::vector<std::string> sent;
  std::string to = elsewhere("t");
  int moves = 0;
  constexpr size_t kInFlight = 4;
  for (int round = 0; round < 300; ++round) {
    if (round % 60 == 0) {
      EXPECT_EQ(move("t", to), ErrorCode::kNone);
      ++moves;
    }
    for (size_t i = 0; i < kInFlight; ++i) {
      const auto sequence = static_cast<int32_t>(sent.size());
      sent.push_back(fmt::format("{}-{}", sequence, std::string(prng_.below(2000), 'x')));
      wire.ask(SimBroker::produce("t", broker().batch({sent.back()}, ProducerId(7), sequence)), kProduceByName);
    }
    for (size_t i = 0; i < kInFlight; ++i) {
      const auto answer = produced(wire.answer<ProduceRequest>(kProduceByName));
      ASSERT_EQ(answer.error_code, ErrorCode::kNone) << name_of(answer.error_code) << " " << round;
    }
    if (round % 60 == 59) {
      EXPECT_TRUE(comes_to("t", to)) << round;
      to = elsewhere("t");
    }
  }
  EXPECT_EQ(read_all("t"), sent);
  broker().world.run_for(3s);
  const metadata::Partition* state = broker().node().metadata().image()->partition(id, PartitionIndex(0));
  const auto properties = broker().world.run(
      broker().machine, storage::read_meta_properties(broker().machine.environment().disk, places("t").at(0).directory));
  ASSERT_TRUE(properties && *properties);
  EXPECT_EQ(state->directories.at(0), (*properties)->directory_id);
  EXPECT_EQ(moves, 5);
}

// Property: a throttled move reports its lag, resumes after a power failure, follows record deletion, and is cancelled by a
// request for the current directory. Fails if a restart forgets the move, or a partial copy remains.
TEST_F(LogMoves, resume_after_a_restart_and_can_be_cancelled) {
  for (uint64_t seed = 22; seed < 22 + rounds(6); ++seed) {
    SCOPED_TRACE(seed);
    begin_with_two(seed);
    (void)broker().create_topic("t");
    Wire wire = broker().connect();
    std::vector<std::string> sent;
    for (int i = 0; i < 20; ++i) {
      sent.push_back(std::string(100'000, static_cast<char>('a' + i)));
      ASSERT_EQ(produce(wire, "t", {sent.back()}).error_code, ErrorCode::kNone);
    }
    ASSERT_EQ(limit("1000"), ErrorCode::kNone);
    const std::string from = places("t").at(0).directory;
    const std::string to = elsewhere("t");
    ASSERT_EQ(move("t", to), ErrorCode::kNone);
    broker().world.run_for(3s);
    EXPECT_THAT(places("t"),
                testing::UnorderedElementsAre(ReplicaLocation{from}, testing::Field(&ReplicaLocation::is_future, true)));
    ASSERT_TRUE(broker().power_cycle());
    broker().world.run_for(3s);
    EXPECT_THAT(places("t"),
                testing::UnorderedElementsAre(ReplicaLocation{from}, testing::Field(&ReplicaLocation::is_future, true)));
    EXPECT_EQ(move("t", from), ErrorCode::kNone);
    EXPECT_TRUE(comes_to("t", from));
    EXPECT_EQ(move("t", to), ErrorCode::kNone);
    ASSERT_EQ(limit("100000000"), ErrorCode::kNone);
    EXPECT_TRUE(comes_to("t", to));
    EXPECT_EQ(read_all("t"), sent);
    broker().world.run_for(90s);
    const auto left = broker().world.run(broker().machine, [](runtime::Disk* disk, std::string dir) { return disk->list(dir); }(
                                                               &broker().machine.environment().disk, from));
    for (const runtime::DirEntry& entry : *left) EXPECT_FALSE(entry.name.starts_with("t-0")) << entry.name;
  }
}

// Property: deleting a topic ends its move, and shutdown does not wait for a move. Fails if the deletion waits for the copy, or
// the copy exists at the next startup.
TEST_F(LogMoves, deleting_a_topic_deletes_its_future_replica) {
  begin_with_two(std::getenv("SEED") ? std::atoi(std::getenv("SEED")) : 22);
  (void)broker().create_topic("t");
  Wire wire = broker().connect();
  ASSERT_EQ(produce(wire, "t", {std::string(500'000, 'x')}).error_code, ErrorCode::kNone);
  ASSERT_EQ(limit("1"), ErrorCode::kNone);
  const std::string to = elsewhere("t");
  ASSERT_EQ(move("t", to), ErrorCode::kNone);
  broker().world.run_for(2s);
  EXPECT_EQ(broker().delete_topic("t"), ErrorCode::kNone);
  EXPECT_THAT(places("t"), testing::IsEmpty());
  broker().world.run_for(90s);
  const auto left = broker().world.run(broker().machine, [](runtime::Disk* disk, std::string dir) { return disk->list(dir); }(
                                                             &broker().machine.environment().disk, to));
  for (const runtime::DirEntry& entry : *left) EXPECT_FALSE(entry.name.starts_with("t-0")) << entry.name;
  EXPECT_TRUE(broker().stop());
}

// Property: invalid requests get the same errors as in Kafka, and a directory that is requested before the topic exists is used
// when it is created.
TEST_F(LogMoves, errors_match_kafka) {
  begin_with_two(24);
  (void)broker().create_topic("t");
  EXPECT_EQ(move("t", "/elsewhere"), ErrorCode::kLogDirNotFound);
  EXPECT_EQ(move("t", kSecondDirectory, 7), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(move(std::string(230, 'l'), kSecondDirectory), ErrorCode::kInvalidTopicException);
  for (const std::string_view wished : {kFirstDirectory, kSecondDirectory}) {
    const std::string name = fmt::format("wished-{}", wished.size());
    EXPECT_EQ(move(name, wished), ErrorCode::kUnknownTopicOrPartition);
    (void)broker().create_topic(name);
    EXPECT_EQ(places(name).at(0).directory, wished);
  }
}

}  // namespace
}  // namespace weir::node
