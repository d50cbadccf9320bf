// Sessions and heartbeats of brokers, in made-up time.
#include "weir/metadata/controller/broker_sessions.h"

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/controller_fixture_test.h"
#include "weir/metadata/controller/features.h"

namespace weir::metadata {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr MonoTime kStart{1'000'000'000'000};
constexpr Offset kFarOffset{1'000'000};

// Brokers 1..n, alive, with their sessions at the controller.
struct Members : Cluster {
  explicit Members(int brokers, bool quick = false) : Cluster(brokers) {
    apply({FeatureLevelRecord{"metadata.version", 30}, FeatureLevelRecord{std::string(kElrFeature), 1},
           ConfigRecord{4, "", "min.insync.replicas", "2"}});
    for (int i = 1; quick && i <= brokers; ++i) {
      RegisterBrokerRecord record;
      record.broker_id = BrokerId(i);
      record.broker_epoch = BrokerEpoch(i);
      record.fenced = false;
      record.log_dirs = {Uuid{1000, static_cast<uint64_t>(i)}};
      record.features.push_back({std::string(kQuickSessions), 0, 1});
      apply({record});
    }
    sessions.begin(*image, now);
  }
  BrokerHeartbeatRequest of(int id) const {
    BrokerHeartbeatRequest request;
    request.broker_id = BrokerId(id);
    request.broker_epoch = image->broker(BrokerId(id))->epoch;
    request.current_metadata_offset = kFarOffset;
    return request;
  }
  BrokerHeartbeatResponse heartbeat(const BrokerHeartbeatRequest& request) {
    auto decision = sessions.heartbeat(context(), request, now);
    EXPECT_TRUE(decision.has_value());
    if (!decision) return {};
    apply(decision->records);
    return decision->response;
  }
  Result<Decision<BrokerRegistrationResponse>> registered(int id, Uuid incarnation, int64_t previous_epoch = -1) {
    BrokerRegistrationRequest request;
    request.broker_id = BrokerId(id);
    request.incarnation_id = incarnation;
    for (const SupportedFeature& feature : registered_features()) {
      request.features.push_back({std::string(feature.name), feature.min, feature.max});
    }
    request.log_dirs = {Uuid{1000, static_cast<uint64_t>(id)}};
    request.previous_broker_epoch = previous_epoch;
    auto decision = sessions.register_broker(context(), request, now);
    if (decision) apply(decision->records);
    return decision;
  }
  const Partition& partition(std::string_view topic) const { return *image->topic(topic)->partition(PartitionIndex(0)); }
  const Broker& broker(int id) const { return *image->broker(BrokerId(id)); }
  // Who is lost when time has come this far; they are fenced.
  std::vector<BrokerId> lost_after(Duration passed) {
    now = now + passed;
    std::vector<BrokerId> lost;
    for (const auto& [id, epoch] : sessions.expired(now)) {
      lost.push_back(id);
      apply(*set_broker_fenced(context(), id, epoch, true));
    }
    return lost;
  }

  MonoTime now = kStart;
  BrokerSessions sessions{9s};
};

// Property: a new leader of the quorum gives every broker that is not fenced a whole session. Fails when it fences those that
// have not found it yet, or forgets those that died with the leader before it.
TEST(Sessions, a_new_controller_starts_full_sessions) {
  Members members(3, true);
  members.apply({FenceBrokerRecord{BrokerId(3), 3}});
  members.sessions.begin(*members.image, members.now);
  EXPECT_THAT(members.lost_after(3s), IsEmpty()) << "quick or not: none of them was heard here";
  EXPECT_EQ(members.sessions.wake_at(), kStart + 9s);
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1500ms), IsEmpty());
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1500ms), IsEmpty());
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1500ms), IsEmpty());
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1500ms), ElementsAre(BrokerId(2))) << "9 s after the beginning";
}

// Property: a quick broker is given up soon after it closes its connection or falls silent; any other after the whole timeout.
TEST(Sessions, quick_sessions_expire_early) {
  for (const bool quick : {true, false}) {
    Members members(2, quick);
    for (const int id : {1, 2}) members.heartbeat(members.of(id));
    members.sessions.closed_connection(BrokerId(1), members.now);
    EXPECT_EQ(members.sessions.wake_at(), kStart + (quick ? Duration(750ms) : Duration(9s)));
    EXPECT_THAT(members.lost_after(749ms), IsEmpty());
    EXPECT_EQ(members.lost_after(1ms).size(), quick ? 1u : 0u);
    EXPECT_EQ(members.lost_after(1250ms).size(), quick ? 1u : 0u) << "two seconds of silence of the other";
    EXPECT_EQ(members.lost_after(7s).size(), quick ? 0u : 2u);
    EXPECT_EQ(members.sessions.wake_at(), kFarFuture);
  }
}

// Property: a broker that connects again in time is not given up. Fails when the closed connection is held against it for ever.
TEST(Sessions, reconnecting_in_time_keeps_the_session) {
  Members members(1, true);
  members.heartbeat(members.of(1));
  members.sessions.closed_connection(BrokerId(1), members.now);
  members.now = members.now + 400ms;
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1s), IsEmpty());
}

// Property: an old connection that ends late, long after its broker has another one, costs nothing. Fails when a half-open
// connection that is closed after ten idle minutes takes the leaderships of a broker that lives.
TEST(Sessions, closing_a_stale_connection_keeps_the_session) {
  Members members(1, true);
  members.heartbeat(members.of(1));
  members.sessions.closed_connection(BrokerId(1), members.now);
  EXPECT_THAT(members.lost_after(510ms), IsEmpty()) << "the next heartbeat is on its way";
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1s), IsEmpty());
}

// Property: within a minute of an early end the next one waits for the whole session.
TEST(Sessions, a_flapping_broker_gets_the_full_timeout) {
  Members members(1, true);
  members.heartbeat(members.of(1));
  EXPECT_EQ(members.lost_after(2s).size(), 1u);
  members.heartbeat(members.of(1));
  EXPECT_FALSE(members.broker(1).fenced);
  EXPECT_THAT(members.lost_after(8999ms), IsEmpty());
  EXPECT_EQ(members.lost_after(1ms).size(), 1u);
  members.now = members.now + 1min;
  members.heartbeat(members.of(1));
  EXPECT_EQ(members.lost_after(2s).size(), 1u) << "after a quiet minute early again";
}

// Property: once most brokers have found a new leader of the quorum, one that it has not heard is given up after a second: it
// died with the leader before. Fails when all of its partitions wait for the whole session.
TEST(Sessions, a_broker_that_failed_with_the_controller_expires_early) {
  Members members(3, true);
  members.sessions.begin(*members.image, members.now);
  members.heartbeat(members.of(2));
  members.heartbeat(members.of(3));
  EXPECT_THAT(members.lost_after(999ms), IsEmpty());
  EXPECT_THAT(members.lost_after(1ms), ElementsAre(BrokerId(1)));
}

// Property: a controller that was away himself first reads what came in meanwhile. Fails when a pause of his fences everybody.
TEST(Sessions, a_late_check_grants_one_grace_period) {
  Members members(2);
  for (const int id : {1, 2}) members.heartbeat(members.of(id));
  EXPECT_THAT(members.lost_after(30s), IsEmpty());
  EXPECT_EQ(members.sessions.wake_at(), members.now + BrokerSessions::kGrace);
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(5s), ElementsAre(BrokerId(2))) << "though this look is late too";
}

// Property: a broker serves when it has applied its latest registration, not earlier, and registering again moves that.
// Fails when its epoch is compared instead: the same incarnation keeps it.
TEST(Heartbeats, a_broker_is_unfenced_when_it_has_applied_its_registration) {
  Members members(1);
  const auto first = members.registered(2, Uuid{3, 3});
  ASSERT_TRUE(first.has_value());
  EXPECT_EQ(first->response.broker_epoch, BrokerEpoch(77));
  const auto again = members.sessions.register_broker(
      {*members.image, members.fixed, BrokerId(1), members.random, Offset(90)},
      [&] {
        BrokerRegistrationRequest request;
        request.broker_id = BrokerId(2);
        request.incarnation_id = Uuid{3, 3};
        request.features.push_back({"metadata.version", 7, 30});
        request.features.push_back({std::string(kElrFeature), 0, 1});
        request.log_dirs = {Uuid{1000, 2}};
        return request;
      }(),
      members.now);
  ASSERT_TRUE(again.has_value());
  EXPECT_EQ(again->response.broker_epoch, BrokerEpoch(77)) << "the same incarnation";
  members.apply(again->records);
  BrokerHeartbeatRequest request = members.of(2);
  request.current_metadata_offset = Offset(89);
  EXPECT_FALSE(members.heartbeat(request).is_caught_up);
  EXPECT_TRUE(members.broker(2).fenced);
  request.current_metadata_offset = Offset(90);
  request.want_fence = true;
  EXPECT_TRUE(members.heartbeat(request).is_caught_up);
  EXPECT_TRUE(members.broker(2).fenced) << "it is not ready yet";
  request.want_fence = false;
  EXPECT_FALSE(members.heartbeat(request).is_fenced);
  EXPECT_FALSE(members.broker(2).fenced);
}

// Property: leaders move as soon as a broker wants to go, and it goes when everybody else knows. A late heartbeat does not bring
// it back, and its next incarnation registers at once.
TEST(Heartbeats, controlled_shutdown_waits_for_the_other_brokers) {
  Members members(3);
  members.run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2, 3}}}), assigned("single", {{0, {1}}})}});
  for (const int id : {1, 2, 3}) members.heartbeat(members.of(id));
  BrokerHeartbeatRequest leaves = members.of(1);
  leaves.want_shut_down = true;
  members.sessions.begin(*members.image, members.now);  // nobody has been heard since
  EXPECT_FALSE(members.heartbeat(leaves).should_shut_down);
  EXPECT_EQ(members.partition("t").leader, BrokerId(2));
  EXPECT_EQ(members.partition("t").isr, brokers_of({2, 3}));
  EXPECT_EQ(members.partition("single").leader, kNoBroker);
  EXPECT_FALSE(members.broker(1).fenced);
  members.heartbeat(members.of(2));
  EXPECT_FALSE(members.heartbeat(leaves).should_shut_down);
  members.heartbeat(members.of(3));
  EXPECT_TRUE(members.heartbeat(leaves).should_shut_down);
  EXPECT_TRUE(members.broker(1).fenced);

  const BrokerHeartbeatResponse late = members.heartbeat(members.of(1));
  EXPECT_TRUE(late.is_fenced);
  EXPECT_TRUE(members.broker(1).fenced);
  EXPECT_TRUE(members.registered(1, Uuid{4, 4}, 1).has_value());
  members.heartbeat(members.of(1));
  EXPECT_EQ(members.partition("single").leader, BrokerId(1));
  EXPECT_EQ(members.partition("single").recovery_state, LeaderRecoveryState::kRecovered) << "it had stopped cleanly";
}

// Property: a node that is alone stops and starts with a handful of records, however many partitions it has.
TEST(Heartbeats, a_single_node_restarts_without_partition_changes) {
  Members members(1);
  members.apply({FeatureLevelRecord{std::string(kElrFeature), 0}});
  members.run(create_topics, CreateTopicsRequest{{topic("t", 100)}});
  BrokerHeartbeatRequest leaves = members.of(1);
  leaves.want_shut_down = true;
  const auto left = members.sessions.heartbeat(members.context(), leaves, members.now);
  ASSERT_TRUE(left.has_value());
  EXPECT_TRUE(left->response.should_shut_down);
  EXPECT_EQ(left->records.size(), 2u);
  members.apply(left->records);
  EXPECT_EQ(members.registered(1, Uuid{4, 4}, 1)->records.size(), 1u);
  EXPECT_EQ(members.sessions.heartbeat(members.context(), members.of(1), members.now)->records.size(), 1u);
  EXPECT_EQ(members.partition("t").leader, BrokerId(1));
}

// Property: who leads nothing may go at once.
TEST(Heartbeats, a_broker_that_leads_nothing_shuts_down_immediately) {
  Members members(2);
  members.run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2}}})}});
  BrokerHeartbeatRequest leaves = members.of(2);
  leaves.want_shut_down = true;
  EXPECT_TRUE(members.heartbeat(leaves).should_shut_down);
  EXPECT_EQ(members.partition("t").isr, brokers_of({1}));
}

// Property: the replicas of a directory that failed lead no more, those of the others do.
TEST(Heartbeats, a_failed_directory_loses_its_leaders) {
  Members members(2);
  RegisterBrokerRecord record;
  record.broker_id = BrokerId(1);
  record.broker_epoch = BrokerEpoch(1);
  record.fenced = false;
  record.log_dirs = {Uuid{1000, 1}, Uuid{1000, 11}};
  members.apply({record});
  members.run(create_topics, CreateTopicsRequest{{assigned("a", {{0, {1, 2}}}), assigned("b", {{0, {1, 2}}})}});
  for (const auto& [topic, dir] : {std::pair("a", Uuid{1000, 1}), std::pair("b", Uuid{1000, 11})}) {
    PartitionChangeRecord change;
    change.topic_id = members.image->topic(topic)->id;
    change.partition_id = PartitionIndex(0);
    change.directories = {dir, Uuid{1000, 2}};
    members.apply({change});
  }
  BrokerHeartbeatRequest request = members.of(1);
  request.offline_log_dirs = {Uuid{1000, 11}};
  request.cordoned_log_dirs = {Uuid{1000, 1}};
  members.heartbeat(request);
  EXPECT_EQ(members.partition("a").leader, BrokerId(1));
  EXPECT_EQ(members.partition("b").leader, BrokerId(2));
  EXPECT_EQ(members.partition("b").isr, brokers_of({2}));
  EXPECT_THAT(members.broker(1).log_dirs, ElementsAre(Uuid{1000, 1}));
  EXPECT_EQ(members.broker(1).cordoned_log_dirs, std::vector{Uuid(1000, 1)});
  EXPECT_THAT(members.sessions.heartbeat(members.context(), request, members.now)->records, IsEmpty()) << "said again";
}

// Property: of two incarnations only one registers while the other lives; what was lost by a crash is not eligible.
TEST(Registrations, one_incarnation_at_a_time) {
  Members members(3);
  members.run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2}}})}});
  EXPECT_EQ(members.registered(1, Uuid{4, 4}).error().code(), ErrorCode::kDuplicateBrokerRegistration);
  EXPECT_EQ(members.lost_after(9s).size(), 3u);
  EXPECT_EQ(members.partition("t").elr, brokers_of({1, 2}));
  EXPECT_TRUE(members.registered(1, Uuid{4, 4}, 5).has_value()) << "a marker of another epoch: unclean";
  EXPECT_EQ(members.partition("t").elr, brokers_of({2}));
  EXPECT_TRUE(members.registered(2, Uuid{4, 4}, 2).has_value());
  EXPECT_EQ(members.partition("t").elr, brokers_of({2}));
  members.heartbeat(members.of(1));
  EXPECT_EQ(members.partition("t").leader, kNoBroker);
  members.heartbeat(members.of(2));
  EXPECT_EQ(members.partition("t").leader, BrokerId(2));
  BrokerHeartbeatRequest old = members.of(1);
  old.broker_epoch = BrokerEpoch(1);
  EXPECT_EQ(members.sessions.heartbeat(members.context(), old, members.now).error().code(), ErrorCode::kStaleBrokerEpoch);
}

// Property: this node's own broker does not wait for the session of the process before it.
TEST(Registrations, a_restarted_node_registers_at_once) {
  Members members(1);
  members.sessions.begin(*members.image, members.now, BrokerId(1));
  EXPECT_TRUE(members.registered(1, Uuid{4, 4}).has_value());
}

// Property: an id is refused to another machine, and not to its own with a new disk or a new address.
TEST(Registrations, another_machine_cannot_reuse_a_broker_id) {
  Cluster cluster(1);
  RegisterBrokerRecord record;
  record.broker_id = BrokerId(2);
  record.log_dirs = {Uuid{5, 5}};
  record.end_points.push_back({"PLAINTEXT", "n2", 9092, 0});
  cluster.apply({FeatureLevelRecord{"metadata.version", 30}, record});
  const auto code = [&](Uuid dir, std::string host) {
    BrokerRegistrationRequest request;
    request.broker_id = BrokerId(2);
    request.incarnation_id = Uuid{4, 4};
    request.features.push_back({"metadata.version", 7, 30});
    request.log_dirs = {dir};
    request.listeners.push_back({"PLAINTEXT", std::move(host), 9092, 0});
    const auto decided = register_broker(cluster.context(), request);
    return decided ? ErrorCode::kNone : decided.error().code();
  };
  EXPECT_EQ(code(Uuid{5, 5}, "n2"), ErrorCode::kNone);
  EXPECT_EQ(code(Uuid{5, 5}, "n3"), ErrorCode::kNone);
  EXPECT_EQ(code(Uuid{6, 6}, "n2"), ErrorCode::kNone);
  EXPECT_EQ(code(Uuid{6, 6}, "n3"), ErrorCode::kDuplicateBrokerRegistration);
}

}  // namespace
}  // namespace weir::metadata
