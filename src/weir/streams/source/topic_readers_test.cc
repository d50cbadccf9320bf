#include "weir/streams/source/topic_readers.h"

#include <algorithm>
#include <deque>

#include <gtest/gtest.h>

#include "weir/base/prng.h"
#include "weir/streams/job/job_fixture_test.h"

namespace weir::streams {
namespace {

// Jobs on one simulated machine that share their readers.
class SharingJobs {
 public:
  struct Member {
    CountingDataflow* dataflow = nullptr;
    std::unique_ptr<Job> job;
    runtime::StopSource stop;
    std::optional<Result<void>> outcome;
  };

  explicit SharingJobs(JobWorld& at)
      : at_(at),
        env_(at.machine.environment()),
        cluster_(env_, {.bootstrap = {{"broker", SourceServer::kPort}}}),
        readers_(env_, cluster_, nullptr, {}) {}
  ~SharingJobs() { at_.world.crash(at_.machine); }

  Member& start(size_t number, bool reads_user = true) {
    auto dataflow = std::make_unique<CountingDataflow>("counts", std::vector<std::string>{"events"});
    dataflow->reads_user = reads_user;
    Member& member = members_.emplace_back();
    member.dataflow = dataflow.get();
    std::vector<std::unique_ptr<Dataflow>> dataflows;
    dataflows.push_back(std::move(dataflow));
    member.job = std::make_unique<Job>(env_, cluster_, std::vector{counted_source("events", "shop")}, std::move(dataflows),
                                       JobOptions{.dir = fmt::format("/job-{}", number), .readers = &readers_});
    at_.machine.spawn(&run, &member);
    return member;
  }
  void stop(Member& member) {
    member.stop.request_stop();
    EXPECT_TRUE(at_.wait([&] { return member.outcome.has_value(); }));
  }
  size_t readers() const { return readers_.readers(); }
  const std::deque<Member>& members() const { return members_; }

 private:
  static runtime::Task<void> run(Member* member) {
    Result<void> outcome = co_await member->job->open();
    if (outcome) outcome = co_await member->job->run(member->stop.token());
    member->outcome = std::move(outcome);
  }

  JobWorld& at_;
  runtime::Environment env_;
  client::Cluster cluster_;
  TopicReaders readers_;
  std::deque<Member> members_;
};

std::vector<std::string> shared_records(size_t count) { return {count, R"({"user": 7})"}; }

bool has_each_record_once(const CountingDataflow& dataflow, size_t records) {
  const std::map<std::string, int> counts = dataflow.counts();
  return counts.size() == records && std::ranges::all_of(counts, [](const auto& entry) { return entry.second == 1; });
}

// Property: jobs that start at different times and positions end up with one reader while the topic stays busy, and each counts
// every record once, also across crashes. Fails if a merge repeats or skips records, or needs an idle topic.
TEST(TopicReaders, jobs_share_one_reader_and_count_each_record_once) {
  constexpr size_t kJobs = 5;
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    JobWorld at(seed);
    Prng prng(seed);
    at.server.create("shop", 3);
    size_t produced = 0;
    const auto produce_for = [&](uint64_t batches) {
      for (; batches > 0; --batches) {
        const size_t count = 1 + prng.below(4);
        at.server.append("shop", prng.below(3), shared_records(count));
        produced += count;
        at.world.run_for(Duration(prng.between(0, 8)) * 1'000'000);
      }
    };
    for (int life = 0; life < 3; ++life) {
      if (life > 0) at.world.restart(at.machine);
      SharingJobs jobs(at);
      for (size_t job = 0; job < kJobs; ++job) {
        jobs.start(job);
        produce_for(prng.below(20));
      }
      produce_for(100);
      EXPECT_EQ(jobs.readers(), 1U);
      if (life < 2) continue;
      at.world.run_for(2s);
      for (const SharingJobs::Member& member : jobs.members()) {
        EXPECT_TRUE(has_each_record_once(*member.dataflow, produced));
        EXPECT_EQ(member.job->status().records_lag, 0);
      }
    }
  }
}

// Property: a job that cannot continue is separated, and joins again when it has caught up. Fails if the others wait for it, if
// its queue grows without bound, or if it loses records.
TEST(TopicReaders, a_blocked_job_does_not_delay_the_others) {
  constexpr size_t kRecords = 60'000;
  JobWorld at;
  at.server.create("shop");
  runtime::WaitQueue room;
  SharingJobs jobs(at);
  const SharingJobs::Member& fast = jobs.start(0);
  const SharingJobs::Member& slow = jobs.start(1);
  at.world.run_for(3s);
  ASSERT_EQ(jobs.readers(), 1U);
  slow.dataflow->blocked_on = &room;
  for (size_t i = 0; i < kRecords / 1000; ++i) at.server.append("shop", 0, shared_records(1000));
  ASSERT_TRUE(at.wait([&] { return fast.dataflow->table.size() == kRecords; }, 1s));
  EXPECT_EQ(jobs.readers(), 2U);
  EXPECT_EQ(slow.dataflow->table.size(), 0U);
  EXPECT_GT(slow.job->status().records_lag, 50'000);
  slow.dataflow->blocked_on = nullptr;
  room.notify_all();
  EXPECT_TRUE(at.wait([&] { return jobs.readers() == 1; }, 10s));
  at.server.append("shop", 0, shared_records(1));
  at.world.run_for(1s);
  EXPECT_TRUE(has_each_record_once(*slow.dataflow, kRecords + 1));
  EXPECT_EQ(fast.dataflow->table.size(), kRecords + 1);
}

// Property: an invalid field is skipped and counted only by the jobs that read it. Fails if the columns of another job matter.
TEST(TopicReaders, skipped_records_do_not_depend_on_other_jobs) {
  JobWorld at;
  at.server.create("shop");
  SharingJobs jobs(at);
  const SharingJobs::Member& without = jobs.start(0, false);
  const SharingJobs::Member& with = jobs.start(1, true);
  at.world.run_for(3s);
  ASSERT_EQ(jobs.readers(), 1U);
  at.server.append("shop", 0, {R"({"user": 1})", R"({"user": "two"})", "not json", ""});
  at.world.run_for(1s);
  EXPECT_EQ(without.dataflow->table.size(), 2U);
  EXPECT_EQ(without.job->status().bad_records, 1U);
  EXPECT_EQ(without.job->status("counts").bad_records, 1U);
  EXPECT_EQ(with.dataflow->table.size(), 1U);
  EXPECT_EQ(with.job->status("counts").bad_records, 2U);
  EXPECT_EQ(with.job->status().tombstones, 1U);
}

// Property: deleted records stop only the job that has not read them, and a recreated topic stops all. Fails if a job continues
// past a gap by joining another reader, or stops because of another job's position.
TEST(TopicReaders, lost_records_stop_only_the_jobs_that_need_them) {
  JobWorld at;
  at.server.create("shop");
  at.server.append("shop", 0, shared_records(10));
  SharingJobs jobs(at);
  const SharingJobs::Member& first = jobs.start(0);
  const SharingJobs::Member& second = jobs.start(1);
  SharingJobs::Member& paused = jobs.start(2);
  at.world.run_for(3s);
  jobs.stop(paused);
  paused.job.reset();
  for (int i = 0; i < 2; ++i) at.server.append("shop", 0, shared_records(10));
  at.world.run_for(1s);
  at.server.topic("shop").partitions[0].start = 20;
  const SharingJobs::Member& resumed = jobs.start(2);
  at.world.run_for(5s);
  ASSERT_TRUE(resumed.outcome && !*resumed.outcome);
  EXPECT_EQ(resumed.outcome->error().code(), ErrorCode::kOffsetOutOfRange);
  EXPECT_FALSE(first.outcome || second.outcome);
  at.server.create("shop");
  ASSERT_TRUE(at.wait([&] { return first.outcome && second.outcome; }));
  EXPECT_EQ(first.job->status().failed_topic, "shop");
  EXPECT_EQ(second.job->status().failed_topic, "shop");
  EXPECT_TRUE(at.wait([&] { return jobs.readers() == 0; }));
}

}  // namespace
}  // namespace weir::streams
