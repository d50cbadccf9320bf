// Tests the web console's cluster queries against a simulated node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/client/admin.h"
#include "weir/client/admin_groups.h"
#include "weir/client/producer.h"
#include "weir/console/lists/cluster_lists.h"
#include "weir/console/record_reader.h"
#include "weir/node/node_run_test.h"

namespace weir {
namespace {

using runtime::Environment;
using testing::ElementsAre;

struct Seen {
  std::vector<std::string> topics;
  std::vector<std::string> groups;
  std::vector<std::string> records;
  std::vector<std::string> errors;
  Duration reading{0};
  bool done = false;
};

// Returns the cells of each row, like "clicks 2 ...".
std::vector<std::string> shown(const Result<engine::ViewRows>& rows, std::vector<std::string>& errors) {
  std::vector<std::string> lines;
  if (!rows) errors.push_back(rows.error().describe());
  if (!rows) return lines;
  for (const auto& row : rows->rows) {
    std::string& line = lines.emplace_back();
    for (const columnar::Value& cell : row) line += (line.empty() ? "" : " ") + columnar::json_of(cell);
  }
  return lines;
}

Task<void> write(client::Cluster* cluster, int from, int to, std::vector<std::string>* errors) {
  const client::Patience patience{Deadline::at(cluster->environment().executor.now() + 1min), {}};
  client::Producer producer(*cluster, {});
  for (int i = from; i < to; ++i) {
    const std::string value = "v" + std::to_string(i);
    const auto sent =
        co_await producer.send({.topic = "clicks", .partition = PartitionIndex(i % 2), .value = as_bytes(value)}, patience);
    if (!sent) errors->push_back(sent.error().describe());
  }
  const Result<void> flushed = co_await producer.flush(patience);
  if (!flushed) errors->push_back(flushed.error().describe());
  co_await producer.close();
}

Task<void> look(Environment env, Seen* seen) {
  client::Cluster cluster(env, {.bootstrap = {{"broker", 9092}}, .request_timeout = 5s});
  client::Admin admin(cluster);
  client::GroupAdmin groups(cluster);
  const client::Patience patience{Deadline::at(env.executor.now() + 10min), {}};
  const auto made =
      co_await admin.create_topic({.name = "clicks", .partitions = 2, .configs = {{"retention.ms", "7000"}}}, false, patience);
  if (!made) seen->errors.push_back(made.error().describe());
  co_await write(&cluster, 0, 100, &seen->errors);

  console::ClusterLists lists(cluster);
  (void)co_await lists.topics();
  (void)co_await lists.groups();
  client::CommittedOffsets offsets{{{"clicks", PartitionIndex(0)}, {.offset = Offset(50)}},
                                   {{"clicks", PartitionIndex(1)}, {.offset = Offset(50)}}};
  const Result<void> committed = co_await groups.set_offsets("readers", offsets, patience);
  if (!committed) seen->errors.push_back(committed.error().describe());
  (void)co_await lists.groups();
  (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 1s);
  co_await write(&cluster, 100, 120, &seen->errors);
  const auto topics = co_await lists.topics();
  (void)co_await lists.groups();
  (void)co_await runtime::sleep_until(env.executor, env.executor.now() + 3s);
  const auto readers = co_await lists.groups();
  seen->topics = shown(topics, seen->errors);
  seen->groups = shown(readers, seen->errors);

  const std::vector<std::pair<PartitionIndex, Offset>> places{{PartitionIndex(0), Offset(0)},
                                                              {PartitionIndex(0), Offset(49)},
                                                              {PartitionIndex(1), Offset(3)},
                                                              {PartitionIndex(1), Offset(1000)}};
  const MonoTime began = env.executor.now();
  registry::SchemaReader schemas(cluster);
  console::RecordBudget budget;
  for (const auto& [partition, offset] : places) {
    const auto keep = [&](const console::VisitedRecord& one) {
      seen->records.push_back(
          fmt::format("{}:{} {}", partition, one.record.offset, as_text(one.record.value.value_or(ByteView()))));
      return Result<void>();
    };
    console::RecordReader reader({cluster, schemas, budget}, "clicks", 3s, 1s);
    const Result<void> read = co_await reader.read({partition, {offset, offset.next()}}, keep);
    if (!read) seen->errors.push_back(read.error().describe());
  }
  seen->reading = env.executor.now() - began;
  co_await cluster.shut_down();
  seen->done = true;
}

// Property: topics are listed with their size and growth rate, and groups with their lag in records and in time. A lookup of
// single records returns those that exist, within its timeout.
TEST(ConsoleSim, topics_groups_and_records) {
  runtime::SimOptions options;
  options.log_level = LogLevel::kError;
  runtime::SimWorld world(1, options);
  runtime::SimNode& broker = world.add_node("broker");
  runtime::SimNode& machine = world.add_node("console");
  node::NodeRun run;
  ASSERT_TRUE(node::start_node(world, broker, node::simulated_node(), run)) << run.why();
  Seen seen;
  machine.spawn(&look, machine.environment(), &seen);
  world.run_until_true([&] { return seen.done; }, 10min);
  ASSERT_TRUE(seen.done);
  EXPECT_THAT(seen.errors, ElementsAre());
  ASSERT_EQ(seen.topics.size(), 1u);
  EXPECT_THAT(seen.topics[0], testing::MatchesRegex("\"clicks\" 2 120 [1-9][0-9]+ 1[0-9]([.][0-9])? 7000 \"local\" null null"));
  ASSERT_EQ(seen.groups.size(), 1u);
  EXPECT_THAT(seen.groups[0], testing::MatchesRegex("\"readers\" \"Empty\" 0 20 3[0-9]{3} \"classic\" 0"));
  EXPECT_THAT(seen.records, ElementsAre("0:0 v0", "0:49 v98", "1:3 v7"));
  EXPECT_LE(seen.reading, Duration(4s));
}

}  // namespace
}  // namespace weir
