#include "weir/chain/topic_log.h"

#include <gtest/gtest.h>

#include "weir/chain/fake_brokers_test.h"
#include "weir/chain/link.h"
#include "weir/record/builder.h"
#include "weir/runtime/sim/world.h"

namespace weir::chain {
namespace {

using protocol::ApiKey;

class TopicLogTest : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  ~TopicLogTest() override {
    for (const auto& log : logs) world.run(node, log->close());
    world.run(node, cluster.shut_down());
  }

  TopicLog& open() { return open(topic); }
  TopicLog& open(const LogTopic& which) { return *logs.emplace_back(std::make_unique<TopicLog>(cluster, which)); }
  client::Patience within(Duration time = 20s) { return {Deadline::at(node.executor().now() + time), {}}; }
  static NewFrame frame_of(std::string_view text, bool begins = false, bool completes = false) {
    return {.parts = {as_bytes(text)}, .begins_cycle = begins, .completes_cycle = completes};
  }
  ErrorCode append(TopicLog& log, std::vector<NewFrame> frames, Duration time = 20s) {
    const Result<void> done = world.run(node, log.append(std::move(frames), within(time)));
    return done ? ErrorCode::kNone : done.error().code();
  }
  // The frames up to the end of the log, followed by the name of an error.
  Texts read_all(TopicLog& log) {
    const Result<Offset> end = world.run(node, log.end_offset(within()));
    if (!end) return {std::string(name_of(end.error().code()))};
    for (Texts texts;;) {
      const auto frame = world.run(node, log.read_until(*end, within()));
      if (!frame) texts.emplace_back(name_of(frame.error().code()));
      if (!frame || !*frame) return texts;
      texts.emplace_back(as_text((*frame)->body));
    }
  }
  static Task<void> count_frames(TopicLog* log, runtime::StopToken stop, size_t* count) {
    for (;;) {
      const auto frame = co_await log->read({Deadline::never(), stop});
      if (!frame) co_return;
      if (*frame) ++*count;
    }
  }
  void store_record(ByteView key) {
    record::BatchBuilder builder({.base_offset = stored().end});
    builder.add(0, key, std::nullopt);
    codec::Codecs codecs;
    stored().end = stored().end.next();
    stored().batches[stored().end] = SharedBytes::copy_of(*std::move(builder).build(codecs));
  }
  FakeBrokers::Topic& stored() { return brokers.current.topics.at("log"); }

  runtime::SimWorld world{1};
  runtime::SimNode& node = world.add_node("client");
  FakeBrokers brokers{node.environment(), 1};
  client::Cluster cluster{node.environment(), brokers.client_options()};
  LogTopic topic{"log", brokers.create("log")};
  std::vector<std::unique_ptr<TopicLog>> logs;
};

// Property: the header of a link has the layout of docs/formats/chain.md. Fails if a field moves or changes its size.
TEST(ChainLink, HasTheDocumentedLayout) {
  const Link link{.flags = 27, .kind = 1, .id = {0xaa, 2}, .after = {0xbb, 7}, .timestamp = 0x0102, .frame_bytes = 5};
  std::string hex;
  for (const std::byte one : link.encode())
    hex += {"0123456789abcdef"[static_cast<int>(one) >> 4], "0123456789abcdef"[static_cast<int>(one) & 15]};
  EXPECT_EQ(hex,
            "011b01"
            "00000000000000aa0000000000000002"
            "00000000000000bb0000000000000007"
            "ffffffffffffffff00000000000001020000000000000005");
}

// Property: a sole writer sends one request for many small frames and never reads back. Fails if it fetches or sends more.
TEST_F(TopicLogTest, SoleWriterOnlyProduces) {
  TopicLog& log = open();
  ASSERT_EQ(append(log, {frame_of("a", true, true)}), ErrorCode::kNone);
  world.run_for(1s);
  brokers.requests.clear();
  ASSERT_EQ(append(log, std::vector<NewFrame>(1000, frame_of("b"))), ErrorCode::kNone);
  ASSERT_EQ(append(log, {}), ErrorCode::kNone);
  EXPECT_TRUE(world.run_until_idle(10s));
  EXPECT_EQ(brokers.requests, (std::map<ApiKey, size_t>{{ApiKey::kProduce, 2}}));
  EXPECT_EQ(read_all(open()).size(), 1001U);
}

// Property: a large frame is compressed where that pays, fits max.message.bytes, and is read back unchanged. Fails otherwise.
TEST_F(TopicLogTest, SplitsAndCompressesLargeFrames) {
  std::string text(6 << 20, 'x');
  Prng random(1);
  for (size_t i = 5 << 20; i < text.size(); ++i) text[i] = static_cast<char>(random.next());
  ASSERT_EQ(append(open(), {frame_of("", true), frame_of(text, false, true)}), ErrorCode::kNone);
  size_t bytes = 0;
  for (const auto& [next, batch] : stored().batches) {
    EXPECT_LT(batch.size(), size_t{2} << 20);
    bytes += batch.size();
  }
  EXPECT_LT(bytes, size_t{1100} << 10);
  EXPECT_TRUE(read_all(open()) == (Texts{"", text}));
}

// Property: a writer that has not read everything is fenced, and then reads what it missed. Fails if its frame counts.
TEST_F(TopicLogTest, FencesAStaleWriter) {
  TopicLog& first = open();
  TopicLog& second = open();
  ASSERT_EQ(append(first, {frame_of("a", true, true)}), ErrorCode::kNone);
  EXPECT_EQ(append(second, {frame_of("unread")}), ErrorCode::kProducerFenced);
  EXPECT_EQ(read_all(second), Texts{"a"});
  ASSERT_EQ(append(second, {frame_of("b")}), ErrorCode::kNone);
  EXPECT_EQ(append(first, {frame_of("stale", true, true)}), ErrorCode::kProducerFenced);
  EXPECT_EQ(read_all(first), Texts{"b"});
  EXPECT_EQ(read_all(open()), (Texts{"a", "b"}));
}

// Property: a frame whose append timed out fences its writer until it is read, except for a release. Fails if it is overlooked.
TEST_F(TopicLogTest, HandlesALateFrameOfItsOwn) {
  TopicLog& log = open();
  ASSERT_EQ(append(log, {frame_of("a", true, true)}), ErrorCode::kNone);
  ASSERT_EQ(append(log, {frame_of("late")}, 500us), ErrorCode::kDeadlineExceeded);
  EXPECT_EQ(append(log, {frame_of("b")}), ErrorCode::kProducerFenced);
  EXPECT_EQ(read_all(log), Texts{"late"});
  ASSERT_EQ(append(log, {frame_of("later")}, 500us), ErrorCode::kDeadlineExceeded);
  EXPECT_EQ(append(log, {{.kind = FrameKind::kRelease}}), ErrorCode::kNone);
  EXPECT_EQ(read_all(open()), (Texts{"a", "late", "later", ""}));
}

// Property: a reset discards a cycle that was begun, and `start` locates a cycle whose base was never named. Fails if the log
// counts as initialized too early, or if a reader with `start` sees the abandoned attempt.
TEST_F(TopicLogTest, InitializesAfterAnAbandonedAttempt) {
  TopicLog& log = open();
  ASSERT_EQ(append(log, {frame_of("abandoned", true), {.kind = FrameKind::kReset}, frame_of("none", false, true)}),
            ErrorCode::kNone);
  EXPECT_EQ(log.base(), std::nullopt);
  ASSERT_EQ(append(log, {frame_of("a", true), frame_of("b", false, true)}), ErrorCode::kNone);
  ASSERT_EQ(log.base(), Offset(3));
  stored().batches.erase(std::exchange(stored().end, Offset(5)));  // the link that names the base
  TopicLog& reader = open();
  EXPECT_EQ(read_all(reader).size(), 5U);
  EXPECT_EQ(reader.base(), Offset(3));
  EXPECT_EQ(read_all(open({"log", topic.id, Offset(3)})), (Texts{"a", "b"}));
}

// Property: records are deleted 60 s after a link has named a later base, also if that writer is gone. Fails if they are deleted
// earlier or never, or if a reader that fell behind is not told.
TEST_F(TopicLogTest, TrimsAfterTheDelay) {
  TopicLog& first = open();
  TopicLog& behind = open();
  ASSERT_EQ(append(first, {frame_of("a", true, true)}), ErrorCode::kNone);
  EXPECT_EQ(read_all(behind), Texts{"a"});
  ASSERT_EQ(append(first, {frame_of("b"), frame_of("c", true, true)}), ErrorCode::kNone);
  world.run(node, first.close());
  world.run_for(30s);
  TopicLog& second = open();
  EXPECT_EQ(read_all(second), Texts{"c"});
  ASSERT_EQ(append(second, {frame_of("d", true, true)}), ErrorCode::kNone);
  world.run_for(29s);
  EXPECT_EQ(stored().start, Offset(0));
  world.run_for(2s);
  EXPECT_EQ(stored().start, Offset(3));
  world.run_for(30s);
  EXPECT_EQ(stored().start, second.base());
  EXPECT_EQ(read_all(behind), Texts{"OFFSET_OUT_OF_RANGE"});
  stored().start = stored().start.next();
  EXPECT_EQ(read_all(open()), Texts{"UNKNOWN_TOPIC_ID"});
}

// Property: an append and a read that wait for a paused leader continue within 100 ms of simulated time after the election. Fails
// if they wait for a timeout or a long backoff.
TEST_F(TopicLogTest, LeavesAPausedLeader) {
  TopicLog& log = open();
  runtime::StopSource stop;
  size_t frames = 0;
  node.spawn(&count_frames, &open(), stop.token(), &frames);
  ASSERT_EQ(append(log, {frame_of("a", true, true)}), ErrorCode::kNone);
  world.run_for(2s);
  brokers.paused = {1};
  const MonoTime elected_at = world.now() + 1300ms;
  world.at(1300ms, [&] {
    EXPECT_TRUE(log.transient_error());
    brokers.elect(2);
  });
  EXPECT_EQ(append(log, {frame_of("b")}), ErrorCode::kNone);
  world.run_until(elected_at + 100ms);
  EXPECT_LE(world.now(), elected_at + 100ms);
  EXPECT_EQ(frames, 2U);
  EXPECT_FALSE(log.transient_error());
  stop.request_stop();
  world.run_for(1ms);
}

// Property: one stale broker can make a log neither shorter nor missing, but a deleted or replaced topic is reported. Fails if
// the client believes the stale broker, or retries forever.
TEST_F(TopicLogTest, OutvotesAStaleBroker) {
  TopicLog& reader = open();
  EXPECT_EQ(read_all(reader), Texts{});
  brokers.stale = brokers.current;
  brokers.elect(2);
  const LogTopic recent{"recent", brokers.create("recent")};
  ASSERT_EQ(append(open(), {frame_of("a", true, true)}), ErrorCode::kNone);
  brokers.paused = {2, 3};
  EXPECT_EQ(read_all(reader), Texts{"DEADLINE_EXCEEDED"});
  EXPECT_EQ(read_all(open(recent)), Texts{"DEADLINE_EXCEEDED"});
  brokers.paused = {};
  EXPECT_EQ(read_all(reader), Texts{"a"});
  EXPECT_EQ(read_all(open(recent)), Texts{});
  brokers.stale.reset();
  brokers.create("log");
  EXPECT_EQ(append(reader, {frame_of("b")}), ErrorCode::kUnknownTopicId);
  EXPECT_EQ(read_all(open({"absent"})), Texts{"UNKNOWN_TOPIC_OR_PARTITION"});
}

// Property: a record that is not a link is void, and a link of a later version that counts is an error. Fails if either is
// skipped or read in the wrong way.
TEST_F(TopicLogTest, RejectsLinksOfALaterVersion) {
  store_record(as_bytes("another application"));
  EXPECT_EQ(read_all(open()), Texts{});
  store_record(Link{.version = 2, .id = {1, 1}}.encode());
  EXPECT_EQ(read_all(open()), Texts{"UNSUPPORTED_VERSION"});
}

// Property: interrupt() ends one read, before or while it waits, and reads with expired deadlines make progress. Fails if a read
// hangs or a frame is lost.
TEST_F(TopicLogTest, InterruptsAndPolls) {
  TopicLog& log = open();
  EXPECT_EQ(log.lag(), -1);
  log.interrupt();
  EXPECT_FALSE(world.run(node, log.read({})).value());
  world.at(3s, [&] { log.interrupt(); });
  EXPECT_FALSE(world.run(node, log.read({})).value());
  EXPECT_EQ(log.lag(), 0);
  EXPECT_GE(log.at_end_since().value() + 1100ms, node.executor().now());
  ASSERT_EQ(append(open(), {frame_of("a", true, true)}), ErrorCode::kNone);
  TopicLog& polled = open();
  int polls = 0;
  for (; polls < 100 && !world.run(node, polled.read(within(0ms))).value(); ++polls) world.run_for(1ms);
  EXPECT_LT(polls, 100);
}

// Property: 1,000 idle readers share a few connections and about one fetch per second, and each still gets its frames at once.
// Fails if connections or requests grow with the number of logs.
TEST_F(TopicLogTest, SharesRequestsBetweenLogs) {
  runtime::StopSource stop;
  size_t frames = 0;
  for (int i = 0; i < 1000; ++i) {
    const std::string name = std::to_string(i);
    node.spawn(&count_frames, &open({name, brokers.create(name)}), stop.token(), &frames);
  }
  world.run_for(2500ms);
  brokers.requests.clear();
  world.run_for(5s);
  EXPECT_LE(brokers.requests[ApiKey::kFetch], 6U);
  EXPECT_LE(brokers.requests[ApiKey::kMetadata], 6U);
  EXPECT_LE(brokers.connections, 30U);
  ASSERT_EQ(append(open({"7"}), {frame_of("a")}), ErrorCode::kNone);
  EXPECT_TRUE(world.run_until_true([&] { return frames == 1; }, 20ms));
  stop.request_stop();
  world.run_for(100ms);
}

// Property: a topic is created once, with the flush option that the brokers know, while one of them is paused. Fails if an option
// that durability depends on is missing.
TEST_F(TopicLogTest, CreatesTheTopic) {
  EXPECT_EQ(read_all(open()), Texts{});
  brokers.paused = {1};
  const Result<Uuid> id = world.run(node, create_log_topic(&cluster, "weir", within(1s)));
  ASSERT_TRUE(id);
  EXPECT_EQ(world.run(node, create_log_topic(&cluster, "weir", within(1s))), id);
  brokers.is_kafka = true;
  ASSERT_TRUE(world.run(node, create_log_topic(&cluster, "kafka", within(1s))));
  auto& topics = brokers.current.topics;
  EXPECT_EQ(topics["weir"].replicas, 3);
  EXPECT_EQ(topics["weir"].configs["min.insync.replicas"], "2");
  EXPECT_EQ(topics["weir"].configs["retention.ms"], "-1");
  EXPECT_EQ(topics["weir"].configs["weir.flush.on.ack"], "true");
  EXPECT_EQ(topics["kafka"].configs["flush.messages"], "1");
}

}  // namespace
}  // namespace weir::chain
