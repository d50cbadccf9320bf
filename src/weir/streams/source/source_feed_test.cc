#include "weir/streams/source/source_feed.h"

#include <gtest/gtest.h>

#include "weir/streams/job/job_fixture_test.h"

namespace weir::streams {
namespace {

std::vector<std::string> user_records(size_t count) { return {count, R"({"user": 7})"}; }

// Starts a job as an ad hoc query does. Each source has the name of its topic.
const CountingDataflow* start_query(JobWorld& at, const std::vector<std::string>& topics) {
  std::vector<SourceDefinition> sources;
  for (const std::string& topic : topics) {
    sources.push_back(counted_source(topic, topic));
    sources.back().range.stops_at_log_end = true;
  }
  auto dataflow = std::make_unique<CountingDataflow>("query", topics);
  const CountingDataflow* const counting = dataflow.get();
  std::vector<std::unique_ptr<Dataflow>> dataflows;
  dataflows.push_back(std::move(dataflow));
  at.start(std::move(sources), std::move(dataflows), {.dir = ""});
  return counting;
}

// Property: a query's lag is zero only when it has every record that each topic had at its start, and it gets there even while a
// producer keeps writing. Fails if new records of one topic offset unread records of another, or if the end keeps moving.
TEST(SourceFeed, a_query_reads_each_topic_to_a_fixed_end) {
  constexpr size_t kLarge = 40'000;
  JobWorld at;
  at.server.create("busy");
  at.server.create("large");
  at.server.append("busy", 0, user_records(10));
  for (size_t i = 0; i < kLarge / 1000; ++i) at.server.append("large", 0, user_records(1000));
  const CountingDataflow* const dataflow = start_query(at, {"busy", "large"});
  ASSERT_TRUE(at.wait([&] { return dataflow->table.size() > 0; }));
  for (int i = 0; i < 200 && at.status().records_lag != 0; ++i) {
    at.server.append("busy", 0, user_records(100));
    at.world.run_for(1ms);
  }
  ASSERT_EQ(at.status().records_lag, 0);
  at.life->stop.request_stop();
  ASSERT_TRUE(at.wait([&] { return at.life->outcome.has_value(); }));
  EXPECT_EQ(dataflow->table.size(), kLarge + 10);
}

// Property: the end of a partition is its last stable offset. Fails when a reader waits for an open transaction.
TEST(SourceFeed, an_open_transaction_is_not_lag) {
  JobWorld at;
  at.server.create("shop");
  at.server.append("shop", 0, user_records(2));
  at.server.topic("shop").partitions[0].open_from = 2;
  at.server.append("shop", 0, user_records(5));
  const CountingDataflow* const dataflow = at.start();
  EXPECT_TRUE(at.wait([&] { return at.status().records_lag == 0 && dataflow->table.size() == 2; }, 5s));
  at.server.topic("shop").partitions[0].open_from.reset();
  EXPECT_TRUE(at.wait([&] { return dataflow->table.size() == 7; }, 5s));
}

// Property: the records of a partition that is added while a job runs count within seconds. Fails when metadata is refreshed
// only after errors, or rarely.
TEST(SourceFeed, finds_new_partitions) {
  JobWorld at;
  at.server.create("shop");
  const CountingDataflow* const dataflow = at.start();
  at.world.run_for(10s);
  at.server.topic("shop").partitions.emplace_back();
  at.server.append("shop", 1, user_records(3));
  EXPECT_TRUE(at.wait([&] { return dataflow->table.size() == 3; }, 5s));
}

}  // namespace
}  // namespace weir::streams
