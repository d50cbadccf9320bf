#include "weir/coordinator/coordinator_fixture_test.h"
#include "weir/coordinator/rebalances_json.h"
#include "weir/protocol/internal/consumer_protocol_subscription.h"

namespace weir::coordinator {
namespace {

consumer::Heartbeat member_joins(std::string id, std::string topic) {
  return {.member_id = std::move(id),
          .epoch = 0,
          .rebalance_timeout_ms = 60'000,
          .topics = std::vector<std::string>{std::move(topic)},
          .owned = modern::Partitions(),
          .client_id = "c",
          .client_host = "/h"};
}

group::Join classic_newcomer() {
  group::Join event = CoordinatorKit::newcomer();
  protocol::ConsumerProtocolSubscription subscription;
  subscription.topics = {"t"};
  event.protocols = {{"range", protocol::encode_value(subscription, 3).value()}};
  return event;
}

// Property: a consumer group's members, epochs and offsets survive a coordinator restart; a commit with the wrong epoch is
// rejected; and the group can be deleted once it is empty. Fails if part of the state is not in the log.
TEST(ConsumerGroups, survive_a_coordinator_restart) {
  with_coordinator([](CoordinatorKit& kit, runtime::SimNode&) -> Task<void> {
    const Uuid topic = co_await kit.create_topic("t");
    consumer::HeartbeatResponse joined = co_await kit.groups->consumer_groups().heartbeat("g", member_joins("a", "t"));
    EXPECT_EQ(joined.error, ErrorCode::kNone) << joined.error_message;
    EXPECT_EQ(joined.epoch, 2);
    Commit commit = CoordinatorKit::position("g", "t", topic, 7);
    commit.identity.member_id = "a";
    commit.generation = 2;
    commit.has_member_epoch = true;
    EXPECT_TRUE((co_await kit.groups->offsets().commit(commit)).has_value());
    commit.generation = 3;
    const Result<void> stale = co_await kit.groups->offsets().commit(commit);
    EXPECT_EQ(stale.error().code(), ErrorCode::kStaleMemberEpoch);
    co_await kit.stop_groups();
    kit.groups = kit.make_groups();
    co_await kit.metadata->subscribe(*kit.groups);
    co_await kit.pause(2s);
    const Result<const consumer::ConsumerGroup*> loaded = kit.groups->consumer_groups().find("g");
    EXPECT_TRUE(loaded.has_value());
    if (!loaded) co_return;
    EXPECT_EQ((*loaded)->state(), "Stable");
    EXPECT_EQ((*loaded)->group().members.at("a").assignment.owned.size(), 1u);
    const consumer::HeartbeatResponse goes_on =
        co_await kit.groups->consumer_groups().heartbeat("g", {.member_id = "a", .epoch = 2});
    EXPECT_EQ(goes_on.error, ErrorCode::kNone) << goes_on.error_message;
    const Result<void> rejected = co_await kit.groups->delete_group("g");
    EXPECT_EQ(rejected.error().code(), ErrorCode::kNonEmptyGroup);
    (void)co_await kit.groups->consumer_groups().heartbeat("g", {.member_id = "a", .epoch = -1});
    EXPECT_TRUE((co_await kit.groups->delete_group("g")).has_value());
    EXPECT_FALSE(kit.groups->consumer_groups().find("g").has_value());
  });
}

// Property: a member can commit with its previous epoch for a partition that it still owns, even if the request identifies topics
// by name only, as transactional commits do. Fails if a rebalance fences a producer whose commit was in flight.
TEST(ConsumerGroups, accept_commits_with_the_previous_epoch) {
  with_coordinator([](CoordinatorKit& kit, runtime::SimNode&) -> Task<void> {
    (void)co_await kit.create_topic("t");
    (void)co_await kit.create_topic("u");
    const consumer::HeartbeatResponse joined = co_await kit.groups->consumer_groups().heartbeat("g", member_joins("a", "t"));
    EXPECT_EQ(joined.epoch, 2);
    consumer::HeartbeatResponse told = joined;
    for (int i = 0; i < 10 && told.epoch < 3; ++i) {
      told = co_await kit.groups->consumer_groups().heartbeat(
          "g", {.member_id = "a", .epoch = told.epoch, .topics = std::vector<std::string>{"t", "u"}});
      co_await kit.pause(1s);
    }
    EXPECT_EQ(told.epoch, 3) << told.error_message;
    Commit commit = CoordinatorKit::position("g", "t", kZeroUuid, 7);
    commit.identity.member_id = "a";
    commit.generation = 2;
    commit.has_member_epoch = true;
    EXPECT_TRUE((co_await kit.groups->offsets().commit(commit)).has_value());
  });
}

// Property: an expired member whose removal could not be written is removed once writes succeed again. Fails if the removal is
// not retried, which would leave its partitions unconsumed.
TEST(ConsumerGroups, retry_removing_an_expired_member) {
  with_coordinator([](CoordinatorKit& kit, runtime::SimNode& node) -> Task<void> {
    const Uuid topic = co_await kit.create_topic("t");
    EXPECT_EQ((co_await kit.groups->consumer_groups().heartbeat("g", member_joins("a", "t"))).error, ErrorCode::kNone);
    const uint64_t room = std::exchange(node.disk().options().capacity_bytes, 0);
    EXPECT_FALSE(co_await kit.groups->offsets().commit(CoordinatorKit::position("other", "t", topic, 7)));
    co_await kit.pause(100s);  // longer than the session timeout
    const auto kept = kit.groups->consumer_groups().find("g");
    EXPECT_TRUE(kept && (*kept)->member_count() == 1);
    node.disk().options().capacity_bytes = room;
    co_await kit.pause(100s);
    const auto left = kit.groups->consumer_groups().find("g");
    EXPECT_TRUE(left && (*left)->member_count() == 0);
  });
}

// Property: a classic group is upgraded when the first member of the consumer protocol joins and downgraded when it leaves.
// Classic members and offsets are preserved, and the history has the cause of each rebalance. Fails if a rolling upgrade of
// clients loses a member or an offset.
TEST(ConsumerGroups, upgrade_and_downgrade_online) {
  with_coordinator([](CoordinatorKit& kit, runtime::SimNode&) -> Task<void> {
    const Uuid topic = co_await kit.create_topic("t");
    const group::JoinReply old = co_await kit.groups->join("g", classic_newcomer(), {});
    EXPECT_EQ(old.error, ErrorCode::kNone);
    const group::SyncReply synced =
        co_await kit.groups->sync("g", {.member_id = old.member_id, .generation = old.generation}, {});
    EXPECT_EQ(synced.error, ErrorCode::kNone);
    Commit commit = CoordinatorKit::position("g", "t", topic, 7);
    commit.identity.member_id = old.member_id;
    commit.generation = old.generation;
    EXPECT_TRUE((co_await kit.groups->offsets().commit(commit)).has_value());

    const consumer::HeartbeatResponse joined = co_await kit.groups->consumer_groups().heartbeat("g", member_joins("new", "t"));
    EXPECT_EQ(joined.error, ErrorCode::kNone) << joined.error_message;
    EXPECT_EQ(joined.epoch, old.generation + 1);
    EXPECT_EQ(kit.groups->heartbeat("g", {old.member_id, std::nullopt}, old.generation), ErrorCode::kRebalanceInProgress);
    group::Join again = classic_newcomer();
    again.member_id = old.member_id;
    const group::JoinReply mixed = co_await kit.groups->join("g", again, {});
    EXPECT_EQ(mixed.generation, joined.epoch);
    EXPECT_EQ(mixed.leader, "");

    (void)co_await kit.groups->consumer_groups().heartbeat("g", {.member_id = "new", .epoch = -1});
    const Result<const GroupEntry*> entry = kit.groups->find("g");
    EXPECT_TRUE(entry.has_value());
    EXPECT_EQ((*entry)->modern, nullptr);
    EXPECT_TRUE((*entry)->state.members.contains(old.member_id));
    EXPECT_EQ((*entry)->offsets.find("t", PartitionIndex(0))->offset, Offset(7));
    EXPECT_EQ(kit.groups->heartbeat("g", {old.member_id, std::nullopt}, (*entry)->state.generation),
              ErrorCode::kRebalanceInProgress);
    const Result<std::string> page = rebalances_json(*kit.groups, "g");
    EXPECT_TRUE(page.has_value());
    EXPECT_NE(page->find("\"what\":\"left\",\"who\":\"c at h (new)\""), std::string::npos) << *page;
    EXPECT_NE(page->find("\"what\":\"joined\""), std::string::npos) << *page;
  });
}

}  // namespace
}  // namespace weir::coordinator
