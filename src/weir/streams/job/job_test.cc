#include "weir/streams/job/job.h"

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/streams/job/job_fixture_test.h"
#include "weir/streams/plan_fixture_test.h"
#include "weir/streams/view/view.h"

namespace weir::streams {
namespace {

std::vector<std::string> events(size_t count) { return std::vector<std::string>(count, R"({"user": 7, "note": "x"})"); }

size_t total(const std::map<std::string, int>& counts) {
  size_t total = 0;
  for (const auto& [key, count] : counts) total += static_cast<size_t>(count);
  return total;
}

// Property: every record counts exactly once, whenever crashes happen and whatever unsynced data they lose. Fails if state and
// positions belong to different epochs.
TEST(Job, counts_each_record_once_across_crashes) {
  for (uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    JobWorld at(seed);
    Prng prng(seed);
    at.server.create("shop", 3);
    size_t produced = 0;
    const auto produce = [&] {
      const size_t count = 1 + prng.below(50);
      at.server.append("shop", prng.below(3), events(count));
      produced += count;
    };
    CountingDataflow* dataflow = nullptr;
    for (int life = 0; life < 6; ++life) {
      dataflow = at.start();
      ASSERT_TRUE(at.life->is_open) << at.life->outcome->error().describe();
      for (uint64_t i = prng.below(30); i > 0; --i) {
        produce();
        at.world.run_for(Duration(prng.between(0, 200)) * 1'000'000);
      }
      if (life < 5) at.crash();
    }
    EXPECT_TRUE(at.wait([&] { return total(dataflow->counts()) >= produced; }));
    at.world.run_for(2s);
    const std::map<std::string, int> counts = dataflow->counts();
    EXPECT_EQ(counts.size(), produced);
    for (const auto& [key, count] : counts) ASSERT_EQ(count, 1) << key;
    EXPECT_TRUE(at.stop());
  }
}

// Property: once the job has caught up, an event is visible a few milliseconds after it was written, and a backlog is read
// without pauses. Fails if an epoch always waits for its maximum duration.
TEST(Job, has_low_latency_and_backfills_without_pauses) {
  JobWorld at;
  at.server.create("shop");
  constexpr size_t kOld = 20'000;
  for (size_t i = 0; i < kOld / 500; ++i) at.server.append("shop", 0, events(500));
  CountingDataflow* const dataflow = at.start();
  const MonoTime begin = at.world.now();
  ASSERT_TRUE(at.wait([&] { return dataflow->published.epoch > 0 && dataflow->table.size() == kOld; }));
  EXPECT_LT(at.world.now() - begin, 200ms);
  EXPECT_FALSE(dataflow->saw_note) << "an unread column was parsed";
  at.world.run_for(3s);
  EXPECT_EQ(at.status().records_lag, 0);
  for (int i = 0; i < 20; ++i) {
    at.world.run_for(Duration(i * 37) * 1'000'000);
    const uint64_t records = at.status().records;
    const MonoTime written = at.world.now();
    at.server.append("shop", 0, events(1));
    ASSERT_TRUE(at.wait([&] { return at.status().records > records; }));
    EXPECT_LT(at.world.now() - written, kEpochIdleTimeout + 10ms);
  }
}

// Property: a job that stops or crashes during a backfill resumes it and counts each record once. Fails if deferred epochs are
// treated as stored, or are not stored at a stop.
TEST(Job, resumes_a_backfill_after_a_stop_and_a_crash) {
  JobWorld at;
  at.server.create("shop");
  constexpr size_t kOld = 4 * kEpochRowsMax;
  for (size_t i = 0; i < kOld / 4096; ++i) at.server.append("shop", 0, events(4096));
  const CountingDataflow* dataflow = at.start();
  ASSERT_TRUE(at.wait([&] { return at.status().records > 0; }));
  EXPECT_LT(at.status().records, kOld / 2);
  const size_t before = dataflow->table.size();
  ASSERT_TRUE(at.stop());

  dataflow = at.start();
  EXPECT_GE(dataflow->table.size(), before) << "a clean stop stores all progress";
  ASSERT_TRUE(at.wait([&] { return at.status().records > 0; }));
  at.crash();

  dataflow = at.start();
  ASSERT_TRUE(at.wait([&] { return dataflow->table.size() == kOld; }));
  for (const auto& [key, count] : dataflow->counts()) ASSERT_EQ(count, 1) << key;
}

// Property: during a backfill, an epoch of a view takes more than kEpochBytesMax if its intermediate rows are small, and each
// record is read once. Fails if the limit is not extended, or if the extension ignores kEpochRowsMax.
TEST(Job, extends_the_epochs_of_a_backfill) {
  constexpr size_t kOld = 2 * kEpochRowsMax;
  constexpr size_t kNoteBytes = 200;
  JobWorld at;
  at.server.create("shop");
  const std::vector<std::string> wide(1024, fmt::format(R"({{"note": "{}"}})", std::string(kNoteBytes, 'x')));
  for (size_t i = 0; i < kOld / wide.size(); ++i)
    at.server.append("shop", 0, i < kEpochRowsMax / wide.size() ? wide : events(wide.size()));
  const SourceDefinition source = counted_source("input", "shop");
  const PlanPtr input = fixture::leaf(PlanNode::Kind::kSource, source.schema);
  std::vector<std::unique_ptr<Dataflow>> dataflows;
  dataflows.push_back(
      std::make_unique<View>(ViewDefinition{"users", fixture::group(input, {fixture::column(input, "user")}, {}), {0}}));
  at.start({source}, std::move(dataflows));
  ASSERT_TRUE(at.wait([&] { return at.status().records > 0; }));
  EXPECT_GT(at.status().records, kEpochBytesMax / kNoteBytes);
  EXPECT_LE(at.status().records, kEpochRowsMax + columnar::kBatchRowsMax);
  EXPECT_TRUE(at.wait([&] { return at.status().records == kOld; }));
}

std::vector<std::unique_ptr<Dataflow>> dataflows_of(std::unique_ptr<CountingDataflow> first,
                                                    std::unique_ptr<CountingDataflow> second = nullptr) {
  std::vector<std::unique_ptr<Dataflow>> dataflows;
  dataflows.push_back(std::move(first));
  if (second) dataflows.push_back(std::move(second));
  return dataflows;
}

std::unique_ptr<CountingDataflow> counting(std::string name, std::vector<std::string> inputs, std::string plan = "count") {
  return std::make_unique<CountingDataflow>(std::move(name), std::move(inputs), std::move(plan));
}

// Property: a job can reopen with fewer dataflows and sources, in a different order, and the remaining ones resume at their
// positions. Fails if state or positions are matched by index.
TEST(Job, reopens_with_fewer_dataflows) {
  JobWorld at;
  at.server.create("shop", 2);
  at.server.create("mail");
  at.server.append("shop", 0, events(3));
  at.server.append("mail", 0, events(4));
  const std::vector<SourceDefinition> both = {counted_source("events", "shop"), counted_source("mails", "mail")};
  at.start(both, dataflows_of(counting("first", {"events"}), counting("second", {"mails", "events"})));
  ASSERT_TRUE(at.wait([&] { return at.status().records == 7; }));
  ASSERT_TRUE(at.stop());

  at.server.append("shop", 1, events(2));
  at.server.append("mail", 0, events(1));
  auto second = counting("second", {"mails", "events"});
  const CountingDataflow* left = second.get();
  at.start({both[1], both[0]}, dataflows_of(std::move(second)));
  ASSERT_TRUE(at.wait([&] { return at.status().records == 3; }));
  const std::map<std::string, int> all = {{"events 0:0", 1}, {"events 0:1", 1}, {"events 0:2", 1}, {"events 1:0", 1},
                                          {"events 1:1", 1}, {"mails 0:0", 1},  {"mails 0:1", 1},  {"mails 0:2", 1},
                                          {"mails 0:3", 1},  {"mails 0:4", 1}};
  EXPECT_EQ(left->counts(), all);
  ASSERT_TRUE(at.stop());

  // Dropped state is gone permanently, and the state of a different plan is rejected.
  at.start(both, dataflows_of(counting("first", {"events"}), counting("second", {"mails", "events"})));
  ASSERT_FALSE(at.life->is_open);
  EXPECT_EQ(at.stop().error().message(), "/job: \"first\" has no stored state, but its job has already read records");
  at.start(both, dataflows_of(counting("second", {"mails", "events"}, "sum")));
  ASSERT_FALSE(at.life->is_open);
  EXPECT_EQ(at.stop().error().message(), "/job: the stored state of \"second\" belongs to a different plan");
}

// Property: a job waits for a topic that does not exist yet, and reports that in its status. Fails if the job ends, or never
// refreshes its metadata.
TEST(Job, waits_for_its_topic) {
  JobWorld at;
  const CountingDataflow* const dataflow = at.start();
  at.world.run_for(5s);
  ASSERT_TRUE(at.status().failure);
  EXPECT_EQ(at.status().failure->message(), "topic \"shop\" does not exist; waiting for it to be created");
  at.server.create("shop");
  at.server.append("shop", 0, events(2));
  EXPECT_TRUE(at.wait([&] { return dataflow->table.size() == 2; }, 5s));
  EXPECT_FALSE(at.status().failure);
}

// Property: invalid records are counted, the last one is reported, and reading continues. Fails if such a record stops the job or
// is dropped silently.
TEST(Job, counts_bad_records) {
  JobWorld at;
  at.server.create("shop");
  at.server.append("shop", 0, {R"({"user": 1})", "not json", "", R"({"user": "two"})", R"({"user": 3})"});
  const CountingDataflow* const dataflow = at.start();
  ASSERT_TRUE(at.wait([&] { return at.status().records == 5; }));
  EXPECT_EQ(dataflow->table.size(), 2U);
  EXPECT_EQ(at.status().bad_records, 2U);
  EXPECT_EQ(at.status().tombstones, 1U);
  EXPECT_TRUE(at.status().last_bad_record.starts_with("shop 0:3: ")) << at.status().last_bad_record;
}

// Property: a query for a range of offsets reads that range and then reports no lag. Fails if it reads to the end of the topic.
TEST(Job, reads_a_range_of_a_topic) {
  JobWorld at;
  at.server.create("shop", 2);
  for (int i = 0; i < 20; ++i) at.server.append("shop", 0, events(500));
  for (const ScanRange& range :
       {ScanRange{.partition = 0, .offset = 700, .end = 703, .stops_at_log_end = true},
        ScanRange{.offset = 9'998, .end = 20'000, .stops_at_log_end = true}, ScanRange{.end = 3, .stops_at_log_end = true}}) {
    SourceDefinition source = counted_source("events", "shop");
    source.range = range;
    auto counting = std::make_unique<CountingDataflow>("counts", std::vector<std::string>{"events"});
    const CountingDataflow& counted = *counting;
    std::vector<std::unique_ptr<Dataflow>> dataflows;
    dataflows.push_back(std::move(counting));
    at.start({std::move(source)}, std::move(dataflows), {.dir = ""});
    ASSERT_TRUE(at.wait([&] { return at.status().records_lag == 0; }));
    at.world.run_for(200ms);
    EXPECT_EQ(counted.table.size(), range.offset == 9'998 ? 2U : 3U);
    ASSERT_TRUE(at.stop());
  }
}

// Property: if continuing would skip records or count others in their place, the job stops and reports the cause. Fails if
// it continues silently.
TEST(Job, stops_when_unread_records_are_lost) {
  for (const bool is_recreated : {false, true}) {
    JobWorld at;
    at.server.create("shop");
    at.server.append("shop", 0, events(10));
    at.start();
    ASSERT_TRUE(at.wait([&] { return at.status().records == 10; }));
    ASSERT_TRUE(at.stop());
    if (is_recreated) at.server.create("shop");
    for (int i = 0; i < 3; ++i) at.server.append("shop", 0, events(10));
    if (!is_recreated) at.server.topic("shop").partitions[0].start = 20;
    at.start();
    ASSERT_TRUE(at.wait([&] { return at.life->outcome.has_value(); }));
    const Error error = at.stop().error();
    const std::string& message = error.message();
    EXPECT_TRUE(
        message.starts_with(is_recreated ? "topic \"shop\" was deleted and recreated" : "shop-0: offset 10 is out of range"))
        << message;
    EXPECT_EQ(error.code(), is_recreated ? ErrorCode::kUnknownTopicId : ErrorCode::kOffsetOutOfRange);
  }
}

// Property: a full disk only delays the job. It resumes when there is space, and counts every record once. Fails if a torn record
// remains, or if the epoch that did not fit is lost.
TEST(Job, waits_while_the_disk_is_full) {
  JobWorld at;
  at.server.create("shop");
  at.machine.disk().options().capacity_bytes = 20'000;
  CountingDataflow* dataflow = at.start();
  size_t produced = 0;
  const auto produce = [&] {
    at.server.append("shop", 0, events(100));
    produced += 100;
    at.world.run_for(100ms);
  };
  while (!at.status().failure && produced < 10'000) produce();
  ASSERT_TRUE(at.status().failure);
  EXPECT_EQ(at.status().failure->code(), ErrorCode::kNoSpace) << at.status().failure->describe();
  produce();
  at.machine.disk().options().capacity_bytes = 10'000'000;
  ASSERT_TRUE(at.wait([&] { return dataflow->table.size() == produced; }));
  EXPECT_FALSE(at.status().failure);
  ASSERT_TRUE(at.stop());
  dataflow = at.start();
  const std::map<std::string, int> counts = dataflow->counts();
  EXPECT_EQ(counts.size(), produced);
  for (const auto& [key, count] : counts) ASSERT_EQ(count, 1) << key;
}

// Property: output is released only once its epoch is on disk, and without waiting for the periodic sync. Fails if dataflows are
// notified of an epoch that a power failure can still roll back.
TEST(Job, notifies_dataflows_of_durable_epochs) {
  JobWorld at;
  at.server.create("shop");
  CountingDataflow* const dataflow = at.start({.dir = "/job", .sync_interval = 60s});
  dataflow->has_pending_output = true;
  at.server.append("shop", 0, events(1));
  ASSERT_TRUE(at.wait([&] { return dataflow->durable_epoch > 0; }, 1s));
  const uint64_t durable = dataflow->durable_epoch;
  EXPECT_LE(durable, at.status().durable_epoch);
  at.crash();
  const CountingDataflow* const again = at.start();
  EXPECT_GE(at.status().frontier.epoch, durable);
  EXPECT_EQ(again->table.size(), 1U);
}

// Property: a dataflow's timer gets an epoch within 100 ms, and a job without timers runs one epoch per second. Fails if timers
// wait for the next idle epoch, or if polling them runs epochs.
TEST(Job, runs_an_epoch_when_a_timer_is_due) {
  JobWorld at;
  at.server.create("shop");
  CountingDataflow* const dataflow = at.start();
  for (const int64_t delay_ms : {1100, 1370, 1650, 1900}) {
    dataflow->timer = (at.machine.clock().wall_ms() + delay_ms) * 1000;
    ASSERT_TRUE(at.wait([&] { return dataflow->published.now >= *dataflow->timer; }));
    EXPECT_LE(dataflow->published.now - *dataflow->timer, 100'000);
  }
  const uint64_t before = dataflow->published.epoch;
  at.world.run_for(10s);
  EXPECT_LE(dataflow->published.epoch - before, 11U);
}

}  // namespace
}  // namespace weir::streams
