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

// Property: a query has all acknowledged records. Fails if it ends at the high watermark of a leader that was just elected.
TEST(SourceFeed, a_query_waits_for_a_lagging_high_watermark) {
  for (const int64_t lagging_end : {0, 2}) {
    JobWorld at;
    at.server.create("shop");
    for (int i = 0; i < 2; ++i) at.server.append("shop", 0, user_records(2));
    at.server.topic("shop").partitions[0].lagging_end = lagging_end;
    const CountingDataflow* const dataflow = start_query(at, {"shop"});
    at.world.run_for(1s);
    EXPECT_EQ(at.status().records_lag, 4 - lagging_end);
    at.server.topic("shop").partitions[0].lagging_end.reset();
    EXPECT_TRUE(at.wait([&] { return at.status().records_lag == 0 && dataflow->table.size() == 4; }));
  }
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

const CountingDataflow* start_from(JobWorld& at, const ScanRange& range) {
  SourceDefinition source = counted_source("events", "shop");
  source.range = range;
  auto dataflow = std::make_unique<CountingDataflow>("counts", std::vector<std::string>{"events"});
  const CountingDataflow* const counting = dataflow.get();
  std::vector<std::unique_ptr<Dataflow>> dataflows;
  dataflows.push_back(std::move(dataflow));
  at.start({std::move(source)}, std::move(dataflows));
  return counting;
}

// Property: a source that starts at the log end gets every record written after its job was opened, even if the machine crashes
// at once, and all records of later partitions. Fails if the start is determined again after a restart, or for a new partition.
TEST(SourceFeed, the_latest_offsets_are_stored_when_the_job_is_opened) {
  JobWorld at;
  at.server.create("shop", 2);
  at.server.append("shop", 0, user_records(5));
  start_from(at, {.starts_at_log_end = true});
  at.crash();
  at.server.append("shop", 0, user_records(1));
  at.server.append("shop", 1, user_records(1));
  at.server.topic("shop").partitions.emplace_back();
  at.server.append("shop", 2, user_records(1));
  const CountingDataflow* const dataflow = start_from(at, {.starts_at_log_end = true});
  at.world.run_for(5s);
  EXPECT_EQ(dataflow->counts(), (std::map<std::string, int>{{"events 0:5", 1}, {"events 1:0", 1}, {"events 2:0", 1}}));
}

// Property: a topic that is created after such a job is read from its beginning. Fails if a restart takes its end as the start.
TEST(SourceFeed, a_later_topic_is_read_from_its_beginning) {
  JobWorld at;
  start_from(at, {.starts_at_log_end = true});
  at.crash();
  at.server.create("shop");
  at.server.append("shop", 0, user_records(3));
  const CountingDataflow* const dataflow = start_from(at, {.starts_at_log_end = true});
  EXPECT_TRUE(at.wait([&] { return dataflow->table.size() == 3; }, 5s));
}

// Property: a job waits for its start offsets while the topic's metadata has an error. Fails if it takes the topic to be missing,
// and reads it from its beginning.
TEST(SourceFeed, a_metadata_error_delays_the_start) {
  for (const ErrorCode error : {ErrorCode::kLeaderNotAvailable, ErrorCode::kTopicAuthorizationFailed}) {
    JobWorld at;
    at.server.create("shop");
    at.server.append("shop", 0, user_records(3));
    at.server.topic("shop").metadata_error = error;
    const CountingDataflow* const dataflow = start_from(at, {.starts_at_log_end = true});
    at.world.run_for(10s);
    at.server.topic("shop").metadata_error = ErrorCode::kNone;
    at.world.run_for(10s);
    at.server.append("shop", 0, user_records(1));
    at.world.run_for(5s);
    EXPECT_EQ(dataflow->counts(), (std::map<std::string, int>{{"events 0:3", 1}}));
  }
}

// Property: records before the start time are skipped, whenever they are written. Fails if a future time acts as the log end.
TEST(SourceFeed, skips_records_before_a_future_start) {
  JobWorld at;
  at.server.create("shop");
  const CountingDataflow* const dataflow = start_from(at, {.since_ms = 2000});
  for (const int64_t timestamp_ms : {1000, 1999, 2000, 1500, 3000, 1000})
    at.server.append_keyed("shop", 0, timestamp_ms, "k", R"({"user": 7})");
  at.world.run_for(5s);
  EXPECT_EQ(dataflow->counts(), (std::map<std::string, int>{{"events 0:2", 1}, {"events 0:4", 1}}));
  EXPECT_EQ(at.status().records_lag, 0);
}

// Property: a source that starts at a time begins at the first such record of each partition, or at its end. Fails if a partition
// with only older records is read from its beginning.
TEST(SourceFeed, starts_at_a_time) {
  JobWorld at;
  at.server.create("shop", 2);
  for (const int64_t timestamp_ms : {1000, 2000, 3000}) at.server.append_keyed("shop", 0, timestamp_ms, "k", R"({"user": 7})");
  at.server.append_keyed("shop", 1, 1000, "k", R"({"user": 7})");
  const CountingDataflow* const dataflow = start_from(at, {.since_ms = 1500});
  at.world.run_for(5s);
  EXPECT_EQ(dataflow->counts(), (std::map<std::string, int>{{"events 0:1", 1}, {"events 0:2", 1}}));
  EXPECT_EQ(at.status().records_lag, 0);
}

}  // namespace
}  // namespace weir::streams
