// Tests consumers of topics that change while they read, against a simulated node. The tests are in cli because this layer may
// include both the client and the node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/cli/consume_group.h"
#include "weir/client/group_consumer.h"
#include "weir/client/producer.h"
#include "weir/node/node_run_test.h"

namespace weir {
namespace {

using testing::ElementsAre;

// A test's client, and the records that it has read.
struct Reading {
  explicit Reading(runtime::Environment environment)
      : env(environment), cluster(env, {.bootstrap = {{"broker", 9092}}, .request_timeout = 5s}), admin(cluster) {}

  client::Patience patience() const { return {Deadline::at(env.executor.now() + 5min), {}}; }
  runtime::Task<void> make_topic() { check(co_await admin.create_topic({.name = "t", .partitions = 1}, false, patience())); }
  runtime::Task<void> write(std::vector<std::string> values, int32_t partition = 0) {
    client::Producer producer(cluster, {});
    for (const std::string& value : values) {
      check(co_await producer.send({.topic = "t", .partition = PartitionIndex(partition), .value = as_bytes(value)}, patience()));
    }
    check(co_await producer.flush(patience()));
    co_await producer.close();
  }
  // Polls a Consumer or GroupConsumer until no record has arrived for `quiet`.
  template <typename Reader>
  runtime::Task<std::vector<std::string>> read(Reader* reader, Duration quiet) {
    std::vector<std::string> values;
    for (;;) {
      const auto batch = co_await reader->poll({Deadline::at(env.executor.now() + quiet), {}});
      check(batch);
      if (!batch || !*batch) co_return values;
      for (const record::Record& record : (*batch)->records) values.emplace_back(as_text(*record.value));
    }
  }
  template <typename T>
  void check(const Result<T>& result) {
    EXPECT_TRUE(result.has_value()) << result.error().describe();
  }

  runtime::Environment env;
  client::Cluster cluster;
  client::Admin admin;
};

runtime::Task<void> run_reading(runtime::Environment env, runtime::Task<void> (*body)(Reading*), bool* done) {
  Reading reading(env);
  co_await body(&reading);
  co_await reading.cluster.shut_down();
  *done = true;
}

void with_broker(runtime::Task<void> (*body)(Reading*)) {
  runtime::SimOptions options;
  options.log_level = LogLevel::kError;
  runtime::SimWorld world(1, options);
  runtime::SimNode& broker = world.add_node("broker");
  runtime::SimNode& machine = world.add_node("client");
  node::NodeRun run;
  ASSERT_TRUE(node::start_node(world, broker, node::simulated_node(), run)) << run.why();
  bool done = false;
  machine.spawn(&run_reading, machine.environment(), body, &done);
  EXPECT_TRUE(world.run_until_true([&] { return done; }, 20min));
}

// Property: a deleted and recreated topic is read from its beginning. Fails if the new topic's first records are skipped as
// already read.
TEST(ReaderSim, a_recreated_topic_is_read_from_the_start) {
  with_broker([](Reading* r) -> runtime::Task<void> {
    co_await r->make_topic();
    co_await r->write({"old 1", "old 2", "old 3"});
    client::Consumer consumer(r->cluster, {.waits_for_topic = true});
    consumer.assign("t", PartitionIndex(0), {});
    EXPECT_THAT(co_await r->read(&consumer, 1s), ElementsAre("old 1", "old 2", "old 3"));
    r->check(co_await r->admin.delete_topic("t", r->patience()));
    EXPECT_THAT(co_await r->read(&consumer, 5s), ElementsAre()) << "while there is none";
    co_await r->make_topic();
    co_await r->write({"new 1", "new 2", "new 3", "new 4"});
    EXPECT_THAT(co_await r->read(&consumer, 5s), ElementsAre("new 1", "new 2", "new 3", "new 4"));
    co_await consumer.close();
  });
}

// Property: an unreachable advertised address is named in the error. Fails if the client waits for a minute or longer without an
// explanation.
TEST(ReaderSim, a_wrong_advertised_address_is_named) {
  runtime::SimOptions sim;
  sim.log_level = LogLevel::kError;
  runtime::SimWorld world(1, sim);
  runtime::SimNode& broker = world.add_node("broker");
  runtime::SimNode& machine = world.add_node("client");
  node::NodeOptions options = node::simulated_node();
  options.advertised[0] = {"broker", 30092};
  node::NodeRun run;
  ASSERT_TRUE(node::start_node(world, broker, std::move(options), run)) << run.why();
  const auto ask = [](runtime::Environment env) -> runtime::Task<Result<std::string>> {
    client::Cluster cluster(env, {.bootstrap = {{"broker", 9092}}, .unreachable_max = 10s});
    client::Admin admin(cluster);
    const client::Patience patience{Deadline::at(env.executor.now() + 15s), {}};
    (void)co_await admin.create_topic({.name = "t", .partitions = 1}, false, patience);
    const auto found = co_await admin.list_offsets("t", {}, client::kLatest, patience);
    co_await cluster.shut_down();
    co_return found ? "it was reached" : found.error().describe();
  };
  const Result<std::string> said = world.run(machine, ask(machine.environment()));
  ASSERT_TRUE(said.has_value());
  EXPECT_THAT(*said, testing::HasSubstr("cannot reach the broker at its advertised address broker:30092"));
}

// Property: a consumer whose next records were deleted resumes at the log start and reports the gap.
TEST(ReaderSim, deleted_records_are_reported_as_a_gap) {
  with_broker([](Reading* r) -> runtime::Task<void> {
    co_await r->make_topic();
    co_await r->write({"0", "1", "2", "3", "4"});
    r->check(co_await r->admin.delete_records("t", {{PartitionIndex(0), Offset(3)}}, r->patience()));
    client::Consumer consumer(r->cluster, {.passes_gaps = true});
    consumer.assign("t", PartitionIndex(0), {.kind = client::Start::Kind::kOffset, .value = 1});
    EXPECT_THAT(co_await r->read(&consumer, 1s), ElementsAre("3", "4"));
    const std::optional<client::Gap> gap = consumer.take_gap();
    EXPECT_TRUE(gap && gap->first == Offset(1) && gap->next == Offset(3));
    EXPECT_FALSE(consumer.take_gap().has_value());
    co_await consumer.close();
  });
}

// Property: a group that started at the end reads a newly added partition from its beginning. Fails if records written before the
// group noticed the partition are skipped.
TEST(ReaderSim, a_group_reads_new_partitions_from_their_beginning) {
  with_broker([](Reading* r) -> runtime::Task<void> {
    co_await r->make_topic();
    co_await r->write({"before the group"});
    client::GroupConsumer consumer(r->cluster, {.group = "g", .topics = {"t"}, .reset = client::Start::Kind::kEnd});
    EXPECT_THAT(co_await r->read(&consumer, 10s), ElementsAre());
    r->check(co_await r->admin.create_partitions("t", 2, r->patience()));
    co_await r->write({"first", "second"}, 1);
    EXPECT_THAT(co_await r->read(&consumer, 3min), ElementsAre("first", "second"));
    r->check(co_await consumer.close(r->patience()));
  });
}

// Property: a group that started at the end and falls behind retention reads the remaining records; a group whose offset is past
// the end applies its reset policy. Fails if the first jumps to the end, or the second stops.
TEST(ReaderSim, a_group_skips_deleted_records) {
  with_broker([](Reading* r) -> runtime::Task<void> {
    co_await r->make_topic();
    co_await r->write({"0", "1", "2", "3", "4"});
    r->check(co_await r->admin.delete_records("t", {{PartitionIndex(0), Offset(3)}}, r->patience()));
    client::GroupOptions options{.group = "g", .topics = {"t"}, .reset = client::Start::Kind::kEnd};
    options.consumer.passes_gaps = true;
    client::GroupConsumer consumer(r->cluster, options);
    EXPECT_THAT(co_await r->read(&consumer, 10s), ElementsAre());
    const client::PartitionKey key{"t", PartitionIndex(0)};
    consumer.seek(key, {.kind = client::Start::Kind::kOffset, .value = 1});
    EXPECT_THAT(co_await r->read(&consumer, 1s), ElementsAre("3", "4"));
    const std::optional<client::Gap> gap = consumer.take_gap();
    EXPECT_TRUE(gap && gap->first == Offset(1) && gap->next == Offset(3));
    consumer.seek(key, {.kind = client::Start::Kind::kOffset, .value = 100});
    EXPECT_THAT(co_await r->read(&consumer, 1s), ElementsAre());
    co_await r->write({"5"});
    EXPECT_THAT(co_await r->read(&consumer, 1s), ElementsAre("5"));
    EXPECT_FALSE(consumer.take_gap().has_value());
    r->check(co_await consumer.close(r->patience()));
  });
}

// Property: with `ends_at_failure`, no record after a rejected one is stored in its partition, even if the first record is
// rejected. Fails if batches that were already in flight are accepted.
TEST(ReaderSim, a_producer_stops_at_the_first_failure) {
  with_broker([](Reading* r) -> runtime::Task<void> {
    client::NewTopic topic{.name = "t", .partitions = 2, .configs = {{"max.message.bytes", "1000"}}};
    r->check(co_await r->admin.create_topic(topic, false, r->patience()));
    const std::string large(5000, 'x');
    for (const int32_t partition : {0, 1}) {
      client::Producer producer(r->cluster, {.batch_bytes = 100, .ends_at_failure = true});
      std::vector<client::Delivery> deliveries;
      for (int i = 0; i < 40; ++i) {
        const std::string small = std::to_string(i);
        const std::string& value = i == (partition == 0 ? 10 : 0) ? large : small;
        auto sent = co_await producer.send({.topic = "t", .partition = PartitionIndex(partition), .value = as_bytes(value)},
                                           r->patience());
        if (sent) deliveries.push_back(std::move(*sent));
      }
      r->check(co_await producer.flush(r->patience()));
      int stored = 0;
      for (client::Delivery& one : deliveries) stored += (co_await one.wait(r->env.executor, r->patience())).has_value() ? 1 : 0;
      EXPECT_EQ(stored, partition == 0 ? 10 : 0);
      co_await producer.close();
    }
    const auto ends = co_await r->admin.list_offsets("t", {}, client::kLatest, r->patience());
    r->check(ends);
    EXPECT_EQ(ends->at(0).offset, Offset(10));
    EXPECT_EQ(ends->at(1).offset, Offset(0));
  });
}

// Property: `weir consume --follow` prints records from partitions added while it runs. Fails if it reads only the initial
// partitions, and so never gets the second record.
TEST(ReaderSim, consume_follows_partitions_that_are_added) {
  with_broker([](Reading* r) -> runtime::Task<void> {
    co_await r->make_topic();
    command::ClientContext context{r->env, r->cluster, client::Admin(r->cluster), "broker:9092", {}};
    runtime::TaskGroup writing(r->env.executor);
    writing.spawn(
        [](Reading* r) -> runtime::Task<void> {
          (void)co_await sleep_until(r->env.executor, r->env.executor.now() + 5s);
          co_await r->write({"old partition"});
          r->check(co_await r->admin.create_partitions("t", 2, r->patience()));
          co_await r->write({"new partition"}, 1);
        },
        r);
    cli::ConsumeArgs args;
    args.topic = "t";
    args.follow = true;
    args.max = 2;
    r->check(co_await cli::run_consume(context, args));
    (void)co_await writing.join();
  });
}

}  // namespace
}  // namespace weir
