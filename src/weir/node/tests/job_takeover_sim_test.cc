// Tests the owners of a job whose epoch log is in a topic: takeovers, lost topics, and copies of logs.
#include <map>

#include "weir/node/tests/job_replica_fixture_test.h"

namespace weir::streams::fixture {
namespace {

// Two views: the count and the greatest note of each user, and the total count.
class JobTakeoverSim : public testing::Test, protected JobReplicas {
 protected:
  JobTakeoverSim() {
    const PlanPtr events = named_leaf(PlanNode::Kind::kSource, source_.schema, "events");
    const PlanPtr users =
        group(events, {column(events, "user")}, {aggregate("count", nullptr), aggregate("max", column(events, "note"))});
    views_ = {{"users", users, {0}}, {"total", group(events, {}, {aggregate("count", nullptr)}), {}}};
  }

  JobProcess& add_job(JobOptions options = {}) { return add_views(source_, views_, std::move(options)); }

  void produce_events(size_t count, size_t users = 10, size_t note_bytes = 1) {
    std::vector<std::string> values;
    for (; count > 0; --count, ++produced_)
      values.push_back(fmt::format(R"({{"user":{},"note":"{}"}})", produced_ % users, std::string(note_bytes, 'x')));
    produce(values);
  }
  // Rewrites two wide rows until a cycle of images that began later is complete, so that new readers start there.
  void advance_base(JobProcess& owner) {
    const Offset end(log_end());
    for (int i = 0; i < 20; ++i) {
      produce_events(2, 2, 400'000);
      ASSERT_TRUE(wait_for_all(owner));
      world.run_for(110ms);
    }
    EXPECT_GT(find(topic)->start, end);
  }

  static int64_t sum_of(const View& view, size_t column) {
    int64_t sum = 0;
    for (const Values& row : read_rows(view)) sum += std::get<int64_t>(row[column].datum);
    return sum;
  }
  static int64_t total(const JobProcess& process) { return sum_of(process.view(1), 0); }
  bool wait_for_all(const JobProcess& process, Duration within = 60s) {
    return wait([&] { return total(process) == produced_; }, within) && sum_of(process.view(0), 1) == produced_;
  }
  ErrorCode confirm(JobProcess& process) {
    const Result<void> confirmed = world.run(process.machine, process.job->confirm_ownership({}));
    return confirmed ? ErrorCode::kNone : confirmed.error().code();
  }
  int64_t log_end() {
    node::Wire wire = broker.connect();
    const auto fetched = wire.call(node::SimBroker::fetch(topic.name, Offset(0), 0, 0, 1), 12);
    return fetched->responses.at(0).partitions.at(0).high_watermark.value();
  }

  SourceDefinition source_{.name = "events",
                           .topic = "shop",
                           .schema = source_schema({{"user", {TypeKind::kBigint}}, {"note", {TypeKind::kText}}}),
                           .declared = 2};
  std::vector<ViewDefinition> views_;
  int64_t produced_ = 0;
};

// Property: a follower sees each event within the store interval, a busy job stores ten times a second, and an idle one appends
// nothing. Fails if the last changes of a burst wait for the next idle epoch, or if every epoch is stored.
TEST_F(JobTakeoverSim, stores_at_most_every_100_ms_and_never_later) {
  own(add_job());
  JobProcess& reader = follow(add_job({.keeps_only_results = true}));
  produce_events(1);
  ASSERT_TRUE(wait_for_all(reader));
  const int64_t before = log_end();
  const MonoTime began = world.now();
  for (int i = 0; i < 100; ++i) {
    produce_events(1);
    world.run_for(15ms);
  }
  EXPECT_TRUE(wait_for_all(reader, 150ms));
  const int64_t after = log_end();
  EXPECT_LE(after - before, (world.now() - began) / 100ms + 1);
  world.run_for(30s);
  EXPECT_EQ(log_end(), after);
}

// Property: an owner that was paused past a takeover is fenced, none of its later epochs becomes durable, and every record counts
// once. Fails if an acknowledged append counts as durable.
TEST_F(JobTakeoverSim, a_stale_owner_is_fenced) {
  JobProcess& stale = own(add_job());
  JobProcess& standby = follow(add_job());
  produce_events(20);
  ASSERT_TRUE(wait_for_all(standby));
  world.run_for(1s);
  const uint64_t durable = stale.job->status().durable_epoch;
  world.pause(stale.machine, 5s);
  promote(standby);
  produce_events(20);
  ASSERT_TRUE(wait_for_end(stale));
  EXPECT_EQ(stale.code(), ErrorCode::kProducerFenced);
  EXPECT_TRUE(stale.job->replica_status().is_fenced);
  EXPECT_EQ(stale.job->status().durable_epoch, durable);
  release(stale);
  produce_events(20);
  JobProcess& reader = follow(add_job());
  EXPECT_TRUE(wait_for_all(standby) && wait_for_all(reader));
  EXPECT_FALSE(reader.job->replica_status().is_released);
}

// Property: a confirmation appends only when the lease has expired, and one that finds another owner ends the idle job.
TEST_F(JobTakeoverSim, a_confirmation_discovers_a_takeover) {
  JobProcess& owner = open(add_job());
  EXPECT_EQ(confirm(owner), ErrorCode::kProducerFenced);
  promote(owner);
  world.run_for(5s);
  const int64_t before = log_end();
  EXPECT_EQ(confirm(owner), ErrorCode::kNone);
  EXPECT_EQ(confirm(owner), ErrorCode::kNone);
  EXPECT_EQ(log_end(), before + 1);
  own(add_job());
  world.run_for(kOwnershipLease);
  EXPECT_FALSE(owner.outcome);
  EXPECT_EQ(confirm(owner), ErrorCode::kProducerFenced);
  ASSERT_TRUE(wait_for_end(owner, 10ms));
  EXPECT_EQ(owner.code(), ErrorCode::kProducerFenced);
}

// Property: a clean stop stores the last published epoch. Fails if the store interval still applies.
TEST_F(JobTakeoverSim, a_clean_stop_loses_nothing) {
  EXPECT_TRUE(open(add_job()).job->replica_status().is_released);
  JobProcess& owner = own(add_job());
  for (int i = 0; i < 3; ++i) {
    produce_events(5);
    ASSERT_TRUE(wait_for_all(owner));
  }
  release(owner);
  EXPECT_EQ(owner.code(), ErrorCode::kNone);
  JobProcess& next = open(add_job());
  EXPECT_EQ(total(next), produced_);
  EXPECT_TRUE(next.job->replica_status().is_released);
}

// Property: while the topic is unreachable, the job says so, and it still stops within seconds.
TEST_F(JobTakeoverSim, waits_for_an_unreachable_topic) {
  JobProcess& owner = own(add_job());
  produce_events(5);
  ASSERT_TRUE(wait_for_all(owner));
  produce_events(5);
  ASSERT_TRUE(wait_for_all(owner));
  world.pause(broker.machine, 50s);
  world.run_for(15s);
  ASSERT_TRUE(owner.job->status().failure);
  EXPECT_TRUE(owner.job->status("total").failure->message().contains("waiting to store the state in topic \"state\""));
  owner.stop.request_stop();
  EXPECT_TRUE(wait_for_end(owner, 5s));
}

// Property: takeovers without a release are counted until an owner has run for ten seconds, also for a reader that starts after
// the takeover. Fails if a new cycle does not repeat the count.
TEST_F(JobTakeoverSim, counts_failed_takeovers) {
  const auto failed_takeovers = [&] { return open(add_job()).job->replica_status().failed_takeovers; };
  kill(own(add_job()));
  EXPECT_EQ(failed_takeovers(), 0);
  kill(own(add_job()));
  JobProcess& third = own(add_job());
  advance_base(third);
  EXPECT_EQ(failed_takeovers(), 2);
  world.run_for(10s);
  EXPECT_EQ(failed_takeovers(), 0);
  kill(third);
  JobProcess& fourth = own(add_job());
  EXPECT_EQ(failed_takeovers(), 1);
  release(fourth);
  EXPECT_EQ(failed_takeovers(), 0);
}

// Property: a follower whose unread frames were trimmed fails and keeps its rows, and a new one needs only what is left.
TEST_F(JobTakeoverSim, a_follower_behind_the_trim_is_opened_again) {
  JobProcess& owner = own(add_job());
  produce_events(10);
  JobProcess& behind = follow(add_job());
  ASSERT_TRUE(wait_for_all(behind));
  stop(behind);
  advance_base(owner);
  world.run_for(120s);
  behind.start(&Job::follow);
  ASSERT_TRUE(wait_for_end(behind));
  EXPECT_EQ(behind.code(), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(total(behind), sum_of(behind.view(0), 1));
  JobProcess& fresh = open(add_job());
  EXPECT_EQ(total(fresh), produced_);
  EXPECT_EQ(row_texts(fresh.view(0)), row_texts(owner.view(0)));
}

// Property: a follower stops before the first epoch of an owner that lacks one of its views, and an owner that does not run
// leaves the other views in the log. Fails if one view advances while the other stays behind.
TEST_F(JobTakeoverSim, a_follower_stops_when_the_owner_drops_a_view) {
  JobProcess& owner = own(add_job());
  JobProcess& follower = follow(add_job());
  produce_events(10);
  ASSERT_TRUE(wait_for_all(follower));
  release(owner);
  JobProcess& fewer = take_over(open(add_views(source_, {views_[1]})));
  EXPECT_EQ(total(open(add_job())), 10);
  fewer.start(&Job::run);
  produce_events(10);
  ASSERT_TRUE(wait_for_end(follower));
  EXPECT_EQ(follower.code(), ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(total(follower), 10);
  EXPECT_EQ(try_open(add_job()).error().code(), ErrorCode::kInvalidArgument);
}

// Property: the start of a source at the log end is stored by the first takeover. Fails if the next owner determines it again.
TEST_F(JobTakeoverSim, a_takeover_stores_the_start_offsets) {
  source_.range.starts_at_log_end = true;
  produce_events(7);
  produced_ = 0;
  kill(take_over(open(add_job())));
  produce_events(3);
  EXPECT_TRUE(wait_for_all(own(add_job())));
}

// Property: a follower's state is charged to the budget and spills, its views agree at every read although it yields within a
// frame, and it continues from the spilled state as the owner.
TEST_F(JobTakeoverSim, a_follower_spills) {
  MemoryBudget budget(1 << 30);
  JobProcess& owner = own(add_job());
  JobProcess& standby = follow(add_job({.memory_max = 4 << 20, .budget = &budget, .spill_max = 1 << 30}));
  standby.on_published = [&] { EXPECT_EQ(total(standby), sum_of(standby.view(0), 1)); };
  for (int i = 0; i < 6; ++i) produce_events(1500, 6000, 300);
  ASSERT_TRUE(wait_for_all(standby));
  world.run_for(1s);
  EXPECT_GT(standby.job->status().spilled_bytes, 0U);
  EXPECT_GT(budget.usage().object_bytes, 0U);
  EXPECT_LT(budget.usage().object_bytes, 4U << 20);
  kill(owner);
  promote(standby);
  produce_events(1000, 6000, 300);
  EXPECT_TRUE(wait_for_all(standby));
  kill(standby);
}

// Property: an owner whose topic was deleted says so, and writes its state to another topic, from which the job continues. A log
// that is not initialized opens as empty, but cannot be taken over.
TEST_F(JobTakeoverSim, an_owner_replaces_a_deleted_topic) {
  JobProcess& owner = own(add_job());
  JobProcess& follower = follow(add_job());
  for (int i = 0; i < 8; ++i) produce_events(8, 64, 100'000);
  ASSERT_TRUE(wait_for_all(follower));
  ASSERT_EQ(broker.delete_topic("state"), ErrorCode::kNone);
  produce_events(10);
  ASSERT_TRUE(wait_for_end(owner) && wait_for_end(follower));
  EXPECT_TRUE(owner.job->replica_status().is_lost && follower.job->replica_status().is_lost);

  topic = create_topic("state");
  JobProcess& early = open(add_job());
  EXPECT_FALSE(world.run(early.machine, early.job->take_over("early", {})));
  JobProcess& waiting = follow(add_job());
  const Result<chain::LogTopic> written = world.run(owner.machine, owner.job->write_state_to(topic, {}));
  ASSERT_TRUE(written) << written.error().describe();
  EXPECT_EQ(world.run(owner.machine, owner.job->write_state_to(topic, {})).error().code(), ErrorCode::kProducerFenced);
  ASSERT_TRUE(wait_for_end(waiting));
  EXPECT_EQ(waiting.code(), ErrorCode::kOffsetOutOfRange);

  topic = *written;
  JobProcess& next = open(add_job());
  EXPECT_EQ(row_texts(next.view(0)), row_texts(owner.view(0)));
  promote(next);
  produce_events(10);
  EXPECT_TRUE(wait_for_all(next));
}

// Property: a copy of a topic has all durable epochs under the new names, and fences the owner of the original.
TEST_F(JobTakeoverSim, copies_a_topic) {
  JobProcess& owner = own(add_job());
  advance_base(owner);
  const chain::LogTopic original = topic;
  const chain::LogTopic empty = create_topic("copy");
  EXPECT_FALSE(find(empty));
  EXPECT_EQ(initialize(create_topic("other"), {.topic = empty}).error().code(), ErrorCode::kUnknownTopicId);
  topic = value_of(initialize(empty, {.topic = original, .renames = {.names = {{"users", "people"}}, .plans = {}}}));
  EXPECT_EQ(find(empty), topic);
  EXPECT_EQ(initialize(empty, {}), topic);
  EXPECT_TRUE(open(add_job({.state_topic = original})).job->replica_status().is_released);

  views_[0].name = "people";
  JobProcess& copy = open(add_job());
  EXPECT_EQ(total(copy), produced_);
  EXPECT_TRUE(copy.job->replica_status().is_released);
  advance_base(promote(copy));
  EXPECT_EQ(owner.code(), ErrorCode::kProducerFenced);
  const auto reopened = row_texts(open(add_job()).view(0));
  EXPECT_EQ(reopened, row_texts(copy.view(0)));
}

// Property: a copy of a directory has the state that recovery would find, whether the log has one file or several, and a torn
// tail is ignored. Fails if a needed file is skipped.
TEST_F(JobTakeoverSim, copies_a_directory) {
  for (const auto& [rounds, last_file] :
       std::map<int, std::string>{{0, "00000001.epochs"}, {12, "00000002.epochs"}, {20, "00000003.epochs"}}) {
    JobProcess& local = open(add_job({.dir = "/job"}));
    local.start(&Job::run);
    ASSERT_TRUE(wait_for_all(local));
    const auto newest_file = [&] {
      std::string name;
      const auto entries = world.run(local.machine, local.env.disk.list("/job"));
      for (const runtime::DirEntry& entry : *entries) name = entry.name.ends_with(".epochs") ? std::max(name, entry.name) : name;
      return name;
    };
    for (int i = 0; i < rounds && newest_file() != last_file; ++i) {
      produce_events(2, 2, 400'000);
      ASSERT_TRUE(wait_for_all(local));
    }
    produce_events(10);
    ASSERT_TRUE(wait_for_all(local));
    stop(local);
    const std::string last = newest_file();
    EXPECT_EQ(last, last_file);
    const auto file = world.run(local.machine, local.env.disk.open("/job/" + last, runtime::OpenMode::kReadWrite));
    const ByteView torn[] = {as_bytes("a torn write")};
    ASSERT_TRUE(world.run(local.machine, (*file)->write_at(*(*file)->size(), torn)));

    topic = value_of(initialize(create_topic(fmt::format("imported{}", rounds)), {.dir = "/job"}, &local));
    JobProcess& imported = open(add_job());
    EXPECT_EQ(row_texts(imported.view(0)), row_texts(local.view(0)));
    promote(imported);
    produce_events(1);
    EXPECT_TRUE(wait_for_all(imported));
    kill(imported);
  }
}

}  // namespace
}  // namespace weir::streams::fixture
