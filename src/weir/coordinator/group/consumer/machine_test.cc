#include "weir/coordinator/group/consumer/machine.h"

#include "weir/coordinator/group/consumer/group_fixture_test.h"
#include "weir/protocol/internal/consumer_protocol_subscription.h"

namespace weir::coordinator::consumer {
namespace {

using Types = std::vector<int16_t>;

// Property: the first member gets all partitions in epoch 2, and the records have Kafka's types and order. Fails if Kafka would
// load a different group from the log.
TEST(ConsumerGroup, first_join_writes_what_kafka_writes) {
  GroupFixture fixture;
  const HeartbeatResponse joined = fixture.send(GroupFixture::join("a"));
  EXPECT_EQ(joined.epoch, 2);
  ASSERT_TRUE(joined.assignment);
  EXPECT_EQ(joined.assignment->size(), 6u);
  EXPECT_EQ(fixture.types_since(0), Types({5, 3, 7, 6, 8}));
  EXPECT_EQ(fixture.consumer_group->state(), "Stable");
}

std::string hex(ByteView bytes) {
  std::string text;
  for (const std::byte one : bytes) text += fmt::format("{:02x}", static_cast<int>(one));
  return text;
}

// Property: member metadata and assignments are encoded as by Kafka 4.3.1; the expected bytes are its output, except for the
// topic ID. Fails if Kafka would load a different member.
TEST(ConsumerGroup, encodes_records_like_kafka) {
  GroupFixture fixture;
  fixture.add_topic("t", {0, 1}, 2);
  Heartbeat event = GroupFixture::join("m", {"t"});
  event.instance_id = "i";
  event.client_id = "compat";
  event.client_host = "/127.0.0.1";
  fixture.send(event);
  ASSERT_EQ(fixture.written.size(), 5u);
  EXPECT_EQ(hex(fixture.written[0].key.view()), "000500016700016d");
  EXPECT_EQ(hex(fixture.written[0].value->view()), "000002690007636f6d7061740b2f3132372e302e302e31020274010000ea600001000100");
  const std::string topic_id = "00000000000000000000000000000001";
  EXPECT_EQ(hex(fixture.written[2].value->view()), "000002" + topic_id + "0300000000000000010000");
  EXPECT_EQ(hex(fixture.written[4].value->view()),
            "000000000002000000000002" + topic_id + "0300000000000000010100090300000002000000020100");
}

// Property: a second member gets its partitions only after the first has revoked them. Fails if a partition has two owners.
TEST(ConsumerGroup, revokes_partitions_before_reassigning_them) {
  GroupFixture fixture;
  fixture.send(GroupFixture::join("a"));
  fixture.pass(2s);
  const HeartbeatResponse waiting = fixture.send(GroupFixture::join("b"));
  EXPECT_EQ(waiting.epoch, 3);
  EXPECT_TRUE(waiting.assignment->empty());
  const Heartbeat still_has_all = fixture.report("a");
  const HeartbeatResponse asked = fixture.send(still_has_all);
  EXPECT_EQ(asked.epoch, 2);
  EXPECT_EQ(asked.assignment->size(), 3u);
  EXPECT_EQ(fixture.send(still_has_all).epoch, 2);
  EXPECT_FALSE(fixture.send(fixture.report("b")).assignment);
  EXPECT_EQ(fixture.send(fixture.report("a")).epoch, 3);
  EXPECT_EQ(fixture.send(fixture.report("b")).assignment->size(), 3u);
  EXPECT_EQ(fixture.consumer_group->state(), "Stable");
}

// Property: the heartbeat interval is short during a rebalance and normal afterwards. Fails if a rebalance takes several full
// intervals, or a stable group keeps the broker busy.
TEST(ConsumerGroup, shortens_the_heartbeat_interval_during_a_rebalance) {
  GroupFixture fixture;
  EXPECT_EQ(fixture.send(GroupFixture::join("a")).interval_ms, 500);
  fixture.pass(6s);
  EXPECT_EQ(fixture.send(fixture.report("a")).interval_ms, 5'000);
  EXPECT_EQ(fixture.send(GroupFixture::join("b")).interval_ms, 500);
}

// Property: wrong epochs return the same errors as in Kafka, a lost response is tolerated, and rejoining with epoch 0 keeps the
// assignment. Fails if a fenced member causes endless rebalances or keeps other members' partitions.
TEST(ConsumerGroup, fences_wrong_member_epochs) {
  GroupFixture fixture;
  EXPECT_EQ(fixture.send({.member_id = "x", .epoch = 3}).error, ErrorCode::kUnknownMemberId);
  fixture.send(GroupFixture::join("a"));
  Heartbeat late = fixture.report("a");
  late.epoch = 7;
  EXPECT_EQ(fixture.send(late).error, ErrorCode::kFencedMemberEpoch);
  late.epoch = 0;
  late.rebalance_timeout_ms = 60'000;
  late.owned = Partitions();
  const size_t before = fixture.written.size();
  const HeartbeatResponse again = fixture.send(late);
  EXPECT_EQ(again.epoch, 2);
  EXPECT_EQ(again.assignment->size(), 6u);
  EXPECT_EQ(fixture.written.size(), before);
  fixture.pass(2s);
  fixture.send(GroupFixture::join("b"));
  const Heartbeat gave_up = [&] {
    fixture.send(fixture.report("a"));
    return fixture.report("a");
  }();
  EXPECT_EQ(fixture.send(gave_up).epoch, 3);
  EXPECT_EQ(fixture.send(gave_up).epoch, 3);  // the previous response was lost
  Heartbeat greedy = gave_up;
  greedy.owned->push_back({kOrders, PartitionIndex(99)});
  EXPECT_EQ(fixture.send(greedy).error, ErrorCode::kFencedMemberEpoch);
}

// Property: a static member that leaves with epoch -2 keeps its partitions for the next member with its instance ID, which cannot
// join before that. Fails if a restart moves partitions.
TEST(ConsumerGroup, static_members_keep_their_assignment) {
  GroupFixture fixture;
  Heartbeat first = GroupFixture::join("a1");
  first.instance_id = "i";
  fixture.send(first);
  Heartbeat second = GroupFixture::join("a2");
  second.instance_id = "i";
  EXPECT_EQ(fixture.send(second).error, ErrorCode::kUnreleasedInstanceId);
  size_t before = fixture.written.size();
  EXPECT_EQ(fixture.send({.member_id = "a1", .epoch = -2, .instance_id = "i"}).epoch, -2);
  EXPECT_EQ(fixture.types_since(before), Types({8}));
  before = fixture.written.size();
  const HeartbeatResponse back = fixture.send(second);
  EXPECT_EQ(back.epoch, 2);
  EXPECT_EQ(back.assignment->size(), 6u);
  EXPECT_EQ(fixture.types_since(before), Types({8, 7, 5, 5, 7, 8, 8}));
  EXPECT_EQ(fixture.send({.member_id = "a1", .epoch = 2, .instance_id = "i"}).error, ErrorCode::kFencedInstanceId);
}

// Property: a member is removed when its session expires or it does not revoke partitions in time. Fails if a dead member keeps
// its partitions forever.
TEST(ConsumerGroup, removes_expired_members) {
  GroupFixture fixture;
  fixture.send(GroupFixture::join("a"));
  fixture.pass(30s);
  fixture.send(GroupFixture::join("b"));
  fixture.send(fixture.report("a"));  // must revoke three partitions
  fixture.pass(44s);
  fixture.tick();
  EXPECT_EQ(fixture.consumer_group->member_count(), 2u);
  const Heartbeat a = fixture.report("a");
  Heartbeat keeps = a;
  for (int32_t index = 0; index < 6; ++index) keeps.owned->push_back({kOrders, PartitionIndex(index)});
  fixture.send(keeps);
  fixture.pass(17s);
  fixture.send(fixture.report("b"));
  fixture.tick();
  EXPECT_EQ(fixture.consumer_group->group().member("a"), nullptr);
  EXPECT_EQ(fixture.send(fixture.report("b")).assignment->size(), 6u);
}

// Property: a pattern subscribes to all matching topics, including those created later, and an invalid pattern is rejected. Fails
// if a new topic is not assigned.
TEST(ConsumerGroup, patterns_match_new_topics) {
  GroupFixture fixture;
  Heartbeat event = GroupFixture::join("a", {});
  event.topics.reset();
  event.pattern = "pay(";
  EXPECT_EQ(fixture.send(event).error, ErrorCode::kInvalidRegularExpression);
  event.pattern = "\\pL{400}";  // valid, but slow to compile
  EXPECT_EQ(fixture.send(event).error, ErrorCode::kInvalidRegularExpression);
  event.pattern = "pay.*";
  const HeartbeatResponse joined = fixture.send(event);
  EXPECT_EQ(joined.epoch, 2);
  EXPECT_TRUE(joined.assignment->empty());
  fixture.pass(11s);
  fixture.add_topic("payments", kPayments, 2);
  const HeartbeatResponse next = fixture.send(fixture.report("a"));
  EXPECT_EQ(next.epoch, 3);
  EXPECT_EQ(next.assignment->size(), 2u);
  EXPECT_TRUE(fixture.consumer_group->is_subscribed_to("payments"));
}

struct HiddenTopic final : group::TopicVisibility {
  std::string name;
  bool is_visible(std::string_view topic) const override { return topic != name; }
};

// Property: a pattern matches only topics that are visible to the member, and a refresh applies changed permissions. Fails if an
// assignment reveals a hidden topic or keeps a topic that is no longer visible.
TEST(ConsumerGroup, patterns_match_only_visible_topics) {
  GroupFixture fixture;
  fixture.add_topic("payments", kPayments, 2);
  HiddenTopic visibility;
  visibility.name = "payments";
  Heartbeat event = GroupFixture::join("a", {});
  event.topics.reset();
  event.pattern = ".*";
  event.visibility = &visibility;
  EXPECT_EQ(fixture.send(event).assignment->size(), 6u);
  EXPECT_FALSE(fixture.consumer_group->is_subscribed_to("payments"));
  visibility.name = "orders";
  const auto report = [&] {
    Heartbeat next = fixture.report("a");
    next.visibility = &visibility;
    return fixture.send(next);
  };
  for (int i = 0; i < 30; ++i) {  // longer than group.consumer.regex.refresh.interval.ms, in steps shorter than a session
    fixture.pass(30s);
    report();
  }
  EXPECT_TRUE(fixture.consumer_group->is_subscribed_to("payments"));
  EXPECT_FALSE(fixture.consumer_group->is_subscribed_to("orders"));
  ASSERT_EQ(fixture.consumer_group->group().members.at("a").assignment.owned.size(), 2u);
}

// Property: new partitions are assigned without a subscription change. Fails if they are not consumed.
TEST(ConsumerGroup, assigns_new_partitions) {
  GroupFixture fixture;
  fixture.send(GroupFixture::join("a"));
  fixture.pass(2s);
  fixture.add_topic("orders", kOrders, 8);
  EXPECT_EQ(fixture.send(fixture.report("a")).assignment->size(), 8u);
}

// Property: a commit with an older epoch is valid only for partitions that the member has owned since then. Fails if the last
// commit before a revocation is lost, or the next owner's offset is overwritten.
TEST(ConsumerGroup, validates_the_epoch_of_commits) {
  GroupFixture fixture;
  fixture.send(GroupFixture::join("a"));
  const State& group = fixture.consumer_group->group();
  EXPECT_EQ(check_commit(group, "x", 2, true).error, ErrorCode::kUnknownMemberId);
  EXPECT_EQ(check_commit(group, "a", 2, false).error, ErrorCode::kUnsupportedVersion);
  EXPECT_EQ(check_commit(group, "a", 2, true).error, ErrorCode::kNone);
  EXPECT_EQ(check_commit(group, "a", 3, true).error, ErrorCode::kStaleMemberEpoch);
  const CommitCheck older = check_commit(group, "a", 1, true);
  ASSERT_NE(older.member_to_check, nullptr);
  EXPECT_EQ(may_commit(*older.member_to_check, 1, {kOrders, PartitionIndex(0)}), ErrorCode::kStaleMemberEpoch);
  EXPECT_EQ(may_commit(*older.member_to_check, 2, {kOrders, PartitionIndex(0)}), ErrorCode::kNone);
  EXPECT_EQ(check_fetch(group, "a", 1), ErrorCode::kStaleMemberEpoch);
}

// Property: the group is fully restored from its log. Fails if required state exists only in memory.
TEST(ConsumerGroup, is_restored_from_its_log) {
  GroupFixture fixture;
  fixture.send(GroupFixture::join("a"));
  fixture.pass(2s);
  fixture.send(GroupFixture::join("b"));
  fixture.send(fixture.report("a"));
  const State before = fixture.consumer_group->group();
  fixture.reload();
  const State& after = fixture.consumer_group->group();
  EXPECT_EQ(after.epoch, before.epoch);
  EXPECT_EQ(after.target_epoch, before.target_epoch);
  EXPECT_EQ(after.owners, before.owners);
  EXPECT_EQ(after.targets, before.targets);
  EXPECT_EQ(after.members.at("a").assignment, before.members.at("a").assignment);
  fixture.log(fixture.consumer_group->tombstones());
  EXPECT_TRUE(fixture.consumer_group->is_deleted());
}

group::Join classic_join(std::string member) {
  protocol::ConsumerProtocolSubscription subscription;
  subscription.topics = {"orders"};
  const SharedBytes encoded = protocol::encode_value(subscription, 3).value();
  return {.member_id = std::move(member),
          .client_id = "c",
          .client_host = "/h",
          .session_timeout_ms = 10'000,
          .rebalance_timeout_ms = 60'000,
          .protocol_type = "consumer",
          .protocols = {{"range", encoded}}};
}

// Property: a classic member takes part in a consumer group with classic requests. Fails if migrating clients requires stopping
// all of them.
TEST(ConsumerGroup, accepts_classic_members) {
  GroupFixture fixture;
  fixture.send(GroupFixture::join("a"));
  fixture.pass(2s);
  const auto send = [&](const group::Join& event) {
    JoinDecision decision = consumer::join(fixture.consumer_group->group(), fixture.consumer_group->volatile_state(),
                                           fixture.consumer_group->heartbeat_context(fixture.now), event);
    fixture.log(modern::write(decision.records).value());
    return std::move(decision.reply);
  };
  const group::JoinReply joined = send(classic_join("old"));
  EXPECT_EQ(joined.error, ErrorCode::kNone);
  EXPECT_EQ(joined.generation, 3);
  EXPECT_EQ(joined.protocol, "range");
  EXPECT_EQ(joined.leader, "");
  const HeartbeatContext context = fixture.consumer_group->heartbeat_context(fixture.now);
  const auto beat = [&] {
    return consumer::heartbeat(fixture.consumer_group->group(), fixture.consumer_group->volatile_state(), context,
                               {"old", std::nullopt}, 3);
  };
  EXPECT_EQ(consumer::sync(fixture.consumer_group->group(), fixture.consumer_group->volatile_state(), context,
                           {.member_id = "old", .generation = 3})
                .error,
            ErrorCode::kNone);
  EXPECT_EQ(beat(), ErrorCode::kNone);  // its target partitions are not released yet
  fixture.send(fixture.report("a"));
  fixture.send(fixture.report("a"));
  EXPECT_EQ(beat(), ErrorCode::kRebalanceInProgress);
  EXPECT_EQ(send(classic_join("old")).generation, 3);
  EXPECT_EQ(beat(), ErrorCode::kNone);
  EXPECT_EQ(fixture.consumer_group->group().member("old")->assignment.owned.size(), 3u);
  // The last member of the consumer protocol leaves.
  EXPECT_FALSE(should_downgrade(fixture.consumer_group->group(), context.config));
  fixture.send({.member_id = "a", .epoch = -1});
  ASSERT_TRUE(should_downgrade(fixture.consumer_group->group(), context.config));
  const group::GroupState classic = to_classic_group(fixture.consumer_group->group(), context);
  EXPECT_EQ(classic.generation, fixture.consumer_group->group().epoch);
  EXPECT_EQ(classic.protocol, "range");
  // Upgrade again: every member keeps its assignment.
  const Result<State> upgrade = to_consumer_group(classic, context);
  ASSERT_TRUE(upgrade.has_value());
  EXPECT_EQ(upgrade->members.at("old").assignment.owned.size(), 3u);
}

}  // namespace
}  // namespace weir::coordinator::consumer
