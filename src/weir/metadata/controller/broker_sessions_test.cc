// Broker sessions and heartbeats, in simulated time.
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

// Unfenced brokers 1 to n, and their sessions.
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
  // Advances the time, then fences and returns the brokers whose sessions expired.
  std::vector<BrokerId> lost_after(Duration passed) {
    now = now + passed;
    std::vector<BrokerId> lost;
    for (const auto& [id, epoch] : sessions.expire_sessions(now)) {
      lost.push_back(id);
      apply(*set_broker_fenced(context(), id, epoch, true));
    }
    return lost;
  }

  MonoTime now = kStart;
  BrokerSessions sessions{9s};
};

// Property: a new controller gives every unfenced broker a full session. Fails if it fences brokers that have not found it yet,
// or never fences those that failed with the previous controller.
TEST(Sessions, a_new_controller_starts_full_sessions) {
  Members members(3, true);
  members.apply({FenceBrokerRecord{BrokerId(3), 3}});
  members.sessions.begin(*members.image, members.now);
  EXPECT_THAT(members.lost_after(3s), IsEmpty()) << "no broker has contacted this controller";
  EXPECT_EQ(members.sessions.wake_at(), kStart + 9s);
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1500ms), IsEmpty());
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1500ms), IsEmpty());
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1500ms), IsEmpty());
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1500ms), ElementsAre(BrokerId(2))) << "9 s after activation";
}

// Property: a quick session expires soon after a disconnect or missed heartbeats; any other session lasts the full timeout.
TEST(Sessions, quick_sessions_expire_early) {
  for (const bool quick : {true, false}) {
    Members members(2, quick);
    for (const int id : {1, 2}) members.heartbeat(members.of(id));
    members.sessions.on_connection_closed(BrokerId(1), members.now);
    EXPECT_EQ(members.sessions.wake_at(), kStart + (quick ? Duration(750ms) : Duration(9s)));
    EXPECT_THAT(members.lost_after(749ms), IsEmpty());
    EXPECT_EQ(members.lost_after(1ms).size(), quick ? 1u : 0u);
    EXPECT_EQ(members.lost_after(1250ms).size(), quick ? 1u : 0u) << "the other broker, after 2 s";
    EXPECT_EQ(members.lost_after(7s).size(), quick ? 0u : 2u);
    EXPECT_EQ(members.sessions.wake_at(), kFarFuture);
  }
}

// Property: a broker that reconnects in time keeps its session. Fails if a heartbeat does not cancel the disconnect.
TEST(Sessions, reconnecting_in_time_keeps_the_session) {
  Members members(1, true);
  members.heartbeat(members.of(1));
  members.sessions.on_connection_closed(BrokerId(1), members.now);
  members.now = members.now + 400ms;
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1s), IsEmpty());
}

// Property: closing a stale connection does not affect a broker that has a newer one. Fails if a half-open connection that is
// closed after ten idle minutes gets a healthy broker fenced.
TEST(Sessions, closing_a_stale_connection_keeps_the_session) {
  Members members(1, true);
  members.heartbeat(members.of(1));
  members.sessions.on_connection_closed(BrokerId(1), members.now);
  EXPECT_THAT(members.lost_after(510ms), IsEmpty()) << "the next heartbeat is on its way";
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(1s), IsEmpty());
}

// Property: within a minute of an early expiry, the next session lasts the full timeout.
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
  EXPECT_EQ(members.lost_after(2s).size(), 1u) << "early expiry resumes after a minute";
}

// Property: a broker whose connection closes is fenced early, even directly after an early expiry. Fails if a process that is
// killed after a pause keeps its leadership for the full timeout.
TEST(Sessions, a_closed_connection_always_expires_early) {
  Members members(1, true);
  members.heartbeat(members.of(1));
  EXPECT_EQ(members.lost_after(2s).size(), 1u);
  members.heartbeat(members.of(1));
  members.sessions.on_connection_closed(BrokerId(1), members.now);
  EXPECT_EQ(members.lost_after(750ms).size(), 1u);
}

// Property: once a majority of brokers has contacted a new controller, a broker that has not is fenced after one second. Fails if
// the partitions of a broker that failed with the previous controller wait for the full timeout.
TEST(Sessions, a_broker_that_failed_with_the_controller_expires_early) {
  Members members(3, true);
  members.sessions.begin(*members.image, members.now);
  members.heartbeat(members.of(2));
  members.heartbeat(members.of(3));
  EXPECT_THAT(members.lost_after(999ms), IsEmpty());
  EXPECT_THAT(members.lost_after(1ms), ElementsAre(BrokerId(1)));
}

// Property: a controller that was stalled reads the queued heartbeats before it expires sessions. Fails if a pause of the
// controller fences all brokers.
TEST(Sessions, a_late_check_grants_one_grace_period) {
  Members members(2);
  for (const int id : {1, 2}) members.heartbeat(members.of(id));
  EXPECT_THAT(members.lost_after(30s), IsEmpty());
  EXPECT_EQ(members.sessions.wake_at(), members.now + BrokerSessions::kStallGracePeriod);
  members.heartbeat(members.of(1));
  EXPECT_THAT(members.lost_after(5s), ElementsAre(BrokerId(2))) << "the grace period is granted once";
}

// Property: a broker is unfenced only when it has applied its latest registration record. Fails if its epoch is compared instead,
// which does not change when the same incarnation registers again.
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

// Property: leaders move as soon as a broker requests shutdown, which is granted when all other brokers have seen the moves. A
// late heartbeat does not unfence it, and its next incarnation registers immediately.
TEST(Heartbeats, controlled_shutdown_waits_for_the_other_brokers) {
  Members members(3);
  members.run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2, 3}}}), assigned("single", {{0, {1}}})}});
  for (const int id : {1, 2, 3}) members.heartbeat(members.of(id));
  BrokerHeartbeatRequest leaves = members.of(1);
  leaves.want_shut_down = true;
  members.sessions.begin(*members.image, members.now);  // forget the reported offsets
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

// Property: a single node stops and starts with a constant number of records, regardless of its partition count.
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

// Property: a broker that leads no partition may shut down immediately.
TEST(Heartbeats, a_broker_that_leads_nothing_shuts_down_immediately) {
  Members members(2);
  members.run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2}}})}});
  BrokerHeartbeatRequest leaves = members.of(2);
  leaves.want_shut_down = true;
  EXPECT_TRUE(members.heartbeat(leaves).should_shut_down);
  EXPECT_EQ(members.partition("t").isr, brokers_of({1}));
}

// Property: replicas in a failed directory lose leadership; those in other directories keep it.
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
  EXPECT_THAT(members.sessions.heartbeat(members.context(), request, members.now)->records, IsEmpty())
      << "a repeated heartbeat changes nothing";
}

// Property: a new incarnation cannot register while the old one has a session, and an unclean restart removes a replica from the
// ELR.
TEST(Registrations, one_incarnation_at_a_time) {
  Members members(3);
  members.run(create_topics, CreateTopicsRequest{{assigned("t", {{0, {1, 2}}})}});
  EXPECT_EQ(members.registered(1, Uuid{4, 4}).error().code(), ErrorCode::kDuplicateBrokerRegistration);
  EXPECT_EQ(members.lost_after(9s).size(), 3u);
  EXPECT_EQ(members.partition("t").elr, brokers_of({1, 2}));
  EXPECT_TRUE(members.registered(1, Uuid{4, 4}, 5).has_value()) << "a different previous epoch means an unclean restart";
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

// Property: a node with the broker's directories is rejected while the old process is connected, and accepted as soon as that has
// closed its connection. Fails if a copy of a disk evicts the running broker, or a restart waits for the session to expire.
TEST(Registrations, a_copy_waits_for_the_original_to_exit) {
  Members members(1, true);
  for (int i = 0; i < 30; ++i) {
    members.heartbeat(members.of(1));
    EXPECT_THAT(members.lost_after(500ms), IsEmpty());
    EXPECT_EQ(members.registered(1, Uuid{4, 4}).error().code(), ErrorCode::kDuplicateBrokerRegistration);
  }
  members.sessions.on_connection_closed(BrokerId(1), members.now);
  EXPECT_TRUE(members.registered(1, Uuid{4, 4}).has_value());
}

// Property: after a controller failover, a copy at another address does not register before the original can have reconnected.
TEST(Registrations, a_copy_does_not_profit_from_a_failover) {
  Members members(1, true);
  RegisterBrokerRecord record;
  record.broker_id = BrokerId(1);
  record.broker_epoch = BrokerEpoch(1);
  record.fenced = false;
  record.log_dirs = {Uuid{1000, 1}};
  record.features.push_back({std::string(kQuickSessions), 0, 1});
  record.end_points.push_back({"PLAINTEXT", "original", 9092, 0});
  members.apply({record});
  EXPECT_EQ(members.registered(1, Uuid{4, 4}).error().code(), ErrorCode::kDuplicateBrokerRegistration);
  members.now = members.now + BrokerSessions::kNoContactTimeout;
  EXPECT_TRUE(members.registered(1, Uuid{4, 4}).has_value());
}

// Property: this node's own broker does not wait for the session of the previous process to expire.
TEST(Registrations, a_restarted_node_registers_at_once) {
  Members members(1);
  members.sessions.begin(*members.image, members.now, BrokerId(1));
  EXPECT_TRUE(members.registered(1, Uuid{4, 4}).has_value());
}

// Property: another machine cannot take a registered ID, but the same machine with a new disk or a new address can.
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
