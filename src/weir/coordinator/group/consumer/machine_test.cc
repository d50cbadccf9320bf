#include "weir/coordinator/group/consumer/machine.h"

#include "weir/coordinator/group/consumer/group_fixture_test.h"
#include "weir/protocol/internal/consumer_protocol_subscription.h"

namespace weir::coordinator::consumer {
namespace {

using Types = std::vector<int16_t>;

// Property: the first member gets everything in epoch 2, and the records are Kafka's, in its order. Fails when a Kafka that takes
// the log over would read another group.
TEST(ConsumerGroup, first_join_writes_what_kafka_writes) {
  Lab lab;
  const HeartbeatAnswer joined = lab.say(Lab::join("a"));
  EXPECT_EQ(joined.epoch, 2);
  ASSERT_TRUE(joined.assignment);
  EXPECT_EQ(joined.assignment->size(), 6u);
  EXPECT_EQ(lab.types_since(0), Types({5, 3, 7, 6, 8}));
  EXPECT_EQ(lab.kept->state(), "Stable");
}

std::string hex(ByteView bytes) {
  std::string text;
  for (const std::byte one : bytes) text += fmt::format("{:02x}", static_cast<int>(one));
  return text;
}

// Property: what a member told of itself and what it owns are written as Kafka 4.3.1 writes them; the bytes are its own, but for
// the topic's id. Fails when Kafka would read another member.
TEST(ConsumerGroup, writes_the_bytes_of_kafka) {
  Lab lab;
  lab.add_topic("t", {0, 1}, 2);
  Heartbeat event = Lab::join("m", {"t"});
  event.instance_id = "i";
  event.client_id = "compat";
  event.client_host = "/127.0.0.1";
  lab.say(event);
  ASSERT_EQ(lab.written.size(), 5u);
  EXPECT_EQ(hex(lab.written[0].key.view()), "000500016700016d");
  EXPECT_EQ(hex(lab.written[0].value->view()), "000002690007636f6d7061740b2f3132372e302e302e31020274010000ea600001000100");
  const std::string topic_id = "00000000000000000000000000000001";
  EXPECT_EQ(hex(lab.written[2].value->view()), "000002" + topic_id + "0300000000000000010000");
  EXPECT_EQ(hex(lab.written[4].value->view()),
            "000000000002000000000002" + topic_id + "0300000000000000010100090300000002000000020100");
}

// Property: a second member gets its half only when the first has given it up. Fails when a partition is in two hands.
TEST(ConsumerGroup, partitions_move_by_way_of_nobody) {
  Lab lab;
  lab.say(Lab::join("a"));
  lab.pass(2s);
  const HeartbeatAnswer waiting = lab.say(Lab::join("b"));
  EXPECT_EQ(waiting.epoch, 3);
  EXPECT_TRUE(waiting.assignment->empty());
  const Heartbeat still_has_all = lab.report("a");
  const HeartbeatAnswer asked = lab.say(still_has_all);
  EXPECT_EQ(asked.epoch, 2);
  EXPECT_EQ(asked.assignment->size(), 3u);
  EXPECT_EQ(lab.say(still_has_all).epoch, 2);
  EXPECT_FALSE(lab.say(lab.report("b")).assignment);
  EXPECT_EQ(lab.say(lab.report("a")).epoch, 3);
  EXPECT_EQ(lab.say(lab.report("b")).assignment->size(), 3u);
  EXPECT_EQ(lab.kept->state(), "Stable");
}

// Property: members are asked to come soon while the group moves, and at their ease later. Fails when a rebalance takes several
// whole intervals, or a quiet group keeps its broker busy.
TEST(ConsumerGroup, members_hurry_while_the_group_moves) {
  Lab lab;
  EXPECT_EQ(lab.say(Lab::join("a")).interval_ms, 500);
  lab.pass(6s);
  EXPECT_EQ(lab.say(lab.report("a")).interval_ms, 5'000);
  EXPECT_EQ(lab.say(Lab::join("b")).interval_ms, 500);
}

// Property: wrong epochs are answered as Kafka does, a lost answer is forgiven, and epoch 0 keeps the place. Fails when a fenced
// member makes the group rebalance for ever, or goes on with partitions of others.
TEST(ConsumerGroup, epochs_fence) {
  Lab lab;
  EXPECT_EQ(lab.say({.member_id = "x", .epoch = 3}).error, ErrorCode::kUnknownMemberId);
  lab.say(Lab::join("a"));
  Heartbeat late = lab.report("a");
  late.epoch = 7;
  EXPECT_EQ(lab.say(late).error, ErrorCode::kFencedMemberEpoch);
  late.epoch = 0;
  late.rebalance_timeout_ms = 60'000;
  late.owned = Partitions();
  const size_t before = lab.written.size();
  const HeartbeatAnswer again = lab.say(late);
  EXPECT_EQ(again.epoch, 2);
  EXPECT_EQ(again.assignment->size(), 6u);
  EXPECT_EQ(lab.written.size(), before);
  lab.pass(2s);
  lab.say(Lab::join("b"));
  const Heartbeat gave_up = [&] {
    lab.say(lab.report("a"));
    return lab.report("a");
  }();
  EXPECT_EQ(lab.say(gave_up).epoch, 3);
  EXPECT_EQ(lab.say(gave_up).epoch, 3);  // that answer was lost
  Heartbeat greedy = gave_up;
  greedy.owned->push_back({kOrders, PartitionIndex(99)});
  EXPECT_EQ(lab.say(greedy).error, ErrorCode::kFencedMemberEpoch);
}

// Property: a static member that says that it will be back keeps its partitions for the next one of its name; until then nobody
// takes the name. Fails when a restart moves partitions.
TEST(ConsumerGroup, static_members_come_back) {
  Lab lab;
  Heartbeat first = Lab::join("a1");
  first.instance_id = "i";
  lab.say(first);
  Heartbeat second = Lab::join("a2");
  second.instance_id = "i";
  EXPECT_EQ(lab.say(second).error, ErrorCode::kUnreleasedInstanceId);
  size_t before = lab.written.size();
  EXPECT_EQ(lab.say({.member_id = "a1", .epoch = -2, .instance_id = "i"}).epoch, -2);
  EXPECT_EQ(lab.types_since(before), Types({8}));
  before = lab.written.size();
  const HeartbeatAnswer back = lab.say(second);
  EXPECT_EQ(back.epoch, 2);
  EXPECT_EQ(back.assignment->size(), 6u);
  EXPECT_EQ(lab.types_since(before), Types({8, 7, 5, 5, 7, 8, 8}));
  EXPECT_EQ(lab.say({.member_id = "a1", .epoch = 2, .instance_id = "i"}).error, ErrorCode::kFencedInstanceId);
}

// Property: whoever is silent for a session, or keeps for too long what it has to give up, is removed. Fails when a dead member
// holds its partitions for ever.
TEST(ConsumerGroup, silent_members_go) {
  Lab lab;
  lab.say(Lab::join("a"));
  lab.pass(30s);
  lab.say(Lab::join("b"));
  lab.say(lab.report("a"));  // is asked to give up three
  lab.pass(44s);
  lab.tick();
  EXPECT_EQ(lab.kept->member_count(), 2u);
  const Heartbeat a = lab.report("a");
  Heartbeat keeps = a;
  for (int32_t index = 0; index < 6; ++index) keeps.owned->push_back({kOrders, PartitionIndex(index)});
  lab.say(keeps);
  lab.pass(17s);
  lab.say(lab.report("b"));
  lab.tick();
  EXPECT_EQ(lab.kept->group().member("a"), nullptr);
  EXPECT_EQ(lab.say(lab.report("b")).assignment->size(), 6u);
}

// Property: a pattern is a subscription to what it matches, also to topics that come later; a wrong one says so. Fails when a new
// topic has no reader.
TEST(ConsumerGroup, patterns_follow_topics) {
  Lab lab;
  Heartbeat event = Lab::join("a", {});
  event.topics.reset();
  event.pattern = "pay(";
  EXPECT_EQ(lab.say(event).error, ErrorCode::kInvalidRegularExpression);
  event.pattern = "pay.*";
  const HeartbeatAnswer joined = lab.say(event);
  EXPECT_EQ(joined.epoch, 2);
  EXPECT_TRUE(joined.assignment->empty());
  lab.pass(11s);
  lab.add_topic("payments", kPayments, 2);
  const HeartbeatAnswer next = lab.say(lab.report("a"));
  EXPECT_EQ(next.epoch, 3);
  EXPECT_EQ(next.assignment->size(), 2u);
  EXPECT_TRUE(lab.kept->reads("payments"));
}

struct HiddenTopic final : group::TopicSight {
  std::string name;
  bool sees(std::string_view topic) const override { return topic != name; }
};

// Property: a pattern matches no topic that its member may not know of, and follows its rights when it is looked up again. Fails
// when a member reads the names of hidden topics from its assignment, or keeps a topic that was taken away.
TEST(ConsumerGroup, patterns_see_what_their_member_sees) {
  Lab lab;
  lab.add_topic("payments", kPayments, 2);
  HiddenTopic sight;
  sight.name = "payments";
  Heartbeat event = Lab::join("a", {});
  event.topics.reset();
  event.pattern = ".*";
  event.sight = &sight;
  EXPECT_EQ(lab.say(event).assignment->size(), 6u);
  EXPECT_FALSE(lab.kept->reads("payments"));
  sight.name = "orders";
  const auto report = [&] {
    Heartbeat next = lab.report("a");
    next.sight = &sight;
    return lab.say(next);
  };
  for (int i = 0; i < 30; ++i) {  // longer than group.consumer.regex.refresh.interval.ms, in steps shorter than a session
    lab.pass(30s);
    report();
  }
  EXPECT_TRUE(lab.kept->reads("payments"));
  EXPECT_FALSE(lab.kept->reads("orders"));
  ASSERT_EQ(lab.kept->group().members.at("a").holding.owned.size(), 2u);
}

// Property: a topic that grows is assigned anew though nobody changed a subscription. Fails when new partitions are not read.
TEST(ConsumerGroup, topics_grow) {
  Lab lab;
  lab.say(Lab::join("a"));
  lab.pass(2s);
  lab.add_topic("orders", kOrders, 8);
  EXPECT_EQ(lab.say(lab.report("a")).assignment->size(), 8u);
}

// Property: commits of an older epoch are good for what was the member's then, and for nothing else. Fails when the last commit
// before a revocation is lost, or a position of the next owner is overwritten.
TEST(ConsumerGroup, commits_need_an_epoch) {
  Lab lab;
  lab.say(Lab::join("a"));
  const State& group = lab.kept->group();
  EXPECT_EQ(check_commit(group, "x", 2, true).error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(check_commit(group, "a", 2, false).error, ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(check_commit(group, "a", 2, true).error, ErrorCode::kNone);
  EXPECT_EQ(check_commit(group, "a", 3, true).error, ErrorCode::kStaleMemberEpoch);
  const CommitCheck older = check_commit(group, "a", 1, true);
  ASSERT_NE(older.by_partition, nullptr);
  EXPECT_EQ(may_commit(*older.by_partition, 1, {kOrders, PartitionIndex(0)}), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(may_commit(*older.by_partition, 2, {kOrders, PartitionIndex(0)}), ErrorCode::kNone);
  EXPECT_EQ(check_fetch(group, "a", 1), ErrorCode::kStaleMemberEpoch);
}

// Property: the log alone tells the group. Fails when something that matters is only in memory.
TEST(ConsumerGroup, comes_back_from_its_log) {
  Lab lab;
  lab.say(Lab::join("a"));
  lab.pass(2s);
  lab.say(Lab::join("b"));
  lab.say(lab.report("a"));
  const State before = lab.kept->group();
  lab.reload();
  const State& after = lab.kept->group();
  EXPECT_EQ(after.epoch, before.epoch);
  EXPECT_EQ(after.target_epoch, before.target_epoch);
  EXPECT_EQ(after.owners, before.owners);
  EXPECT_EQ(after.targets, before.targets);
  EXPECT_EQ(after.members.at("a").holding, before.members.at("a").holding);
  lab.log(lab.kept->tombstones());
  EXPECT_TRUE(lab.kept->is_gone());
}

group::Join classic_join(std::string member) {
  protocol::ConsumerProtocolSubscription subscription;
  subscription.topics = {"orders"};
  const SharedBytes words = protocol::encode_value(subscription, 3).value();
  return {.member_id = std::move(member),
          .client_id = "c",
          .client_host = "/h",
          .session_timeout_ms = 10'000,
          .rebalance_timeout_ms = 60'000,
          .protocol_type = "consumer",
          .protocols = {{"range", words}}};
}

// Property: a member of the classic protocol lives in such a group by its own requests. Fails when a rolling change of clients
// has to stop them all.
TEST(ConsumerGroup, takes_members_of_the_classic_protocol) {
  Lab lab;
  lab.say(Lab::join("a"));
  lab.pass(2s);
  const auto say = [&](const group::Join& event) {
    JoinDecision decision = consumer::join(lab.kept->group(), lab.kept->soft(), lab.kept->world(lab.now), event);
    lab.log(modern::write(decision.records).value());
    return std::move(decision.reply);
  };
  const group::JoinReply joined = say(classic_join("old"));
  EXPECT_EQ(joined.error, ErrorCode::kNone);
  EXPECT_EQ(joined.generation, 3);
  EXPECT_EQ(joined.protocol, "range");
  EXPECT_EQ(joined.leader, "");
  const World world = lab.kept->world(lab.now);
  const auto beat = [&] { return consumer::heartbeat(lab.kept->group(), lab.kept->soft(), world, {"old", std::nullopt}, 3); };
  EXPECT_EQ(consumer::sync(lab.kept->group(), lab.kept->soft(), world, {.member_id = "old", .generation = 3}).error,
            ErrorCode::kNone);
  EXPECT_EQ(beat(), ErrorCode::kNone);  // what it is to have is still in other hands
  lab.say(lab.report("a"));
  lab.say(lab.report("a"));
  EXPECT_EQ(beat(), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(say(classic_join("old")).generation, 3);
  EXPECT_EQ(beat(), ErrorCode::kNone);
  EXPECT_EQ(lab.kept->group().member("old")->holding.owned.size(), 3u);
  // The last of the new protocol leaves.
  EXPECT_FALSE(should_downgrade(lab.kept->group(), world.rules));
  lab.say({.member_id = "a", .epoch = -1});
  ASSERT_TRUE(should_downgrade(lab.kept->group(), world.rules));
  const group::GroupState classic = downgraded(lab.kept->group(), world);
  EXPECT_EQ(classic.generation, lab.kept->group().epoch);
  EXPECT_EQ(classic.protocol, "range");
  // And back again: everybody has what it had.
  const Result<State> upgrade = upgraded(classic, world);
  ASSERT_TRUE(upgrade.has_value());
  EXPECT_EQ(upgrade->members.at("old").holding.owned.size(), 3u);
}

}  // namespace
}  // namespace weir::coordinator::consumer
