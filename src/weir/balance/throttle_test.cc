// Tests the configuration changes behind --throttle.
#include "weir/balance/throttle.h"

#include <gtest/gtest.h>

namespace weir::balance {
namespace {

using ThrottleOptions = std::map<std::string, std::string>;

constexpr const char* kLeaderRate = "leader.replication.throttled.rate";
constexpr const char* kFollowerRate = "follower.replication.throttled.rate";
constexpr const char* kLeaderReplicas = "leader.replication.throttled.replicas";
constexpr const char* kFollowerReplicas = "follower.replication.throttled.replicas";

// As DescribeConfigs, which hides the values of unknown options.
std::vector<client::ConfigEntry> described_options(const ThrottleOptions& options, client::ConfigSource source) {
  std::vector<client::ConfigEntry> config;
  for (const auto& [name, value] : options) {
    config.push_back({.name = name, .value = value, .source = source});
    if (name.starts_with("weir.")) config.back().value.reset();
  }
  return config;
}

ThrottleOptions changed_options(ThrottleOptions options, const std::vector<client::ConfigChange>& changes) {
  for (const client::ConfigChange& change : changes) {
    if (change.value)
      options[change.name] = *change.value;
    else
      options.erase(change.name);
  }
  return options;
}

ThrottleOptions with_rate(const ThrottleOptions& options, uint64_t rate) {
  const auto source = client::ConfigSource::kBroker;
  ThrottleOptions after = changed_options(options, broker_throttle_changes(described_options(options, source), rate));
  EXPECT_TRUE(broker_throttle_changes(described_options(after, source), rate).empty());
  EXPECT_EQ(has_saved_rate(described_options(after, source)), rate > 0);
  return after;
}

ThrottleOptions with_replicas(const ThrottleOptions& options, const ThrottledReplicas& replicas) {
  const auto source = client::ConfigSource::kTopic;
  ThrottleOptions after = changed_options(options, topic_throttle_changes(described_options(options, source), replicas));
  EXPECT_TRUE(topic_throttle_changes(described_options(after, source), replicas).empty());
  return after;
}

// Property: removing a throttle restores a broker's own rates, also after a second run has changed the rate. Fails if the second
// run saves the first run's rate as the operator's.
TEST(Throttle, rates_are_restored) {
  for (const ThrottleOptions& before :
       {ThrottleOptions(), ThrottleOptions{{kLeaderRate, "7"}}, ThrottleOptions{{kFollowerRate, "5000"}}}) {
    const ThrottleOptions first = with_rate(before, 5000);
    const ThrottleOptions second = with_rate(first, 9000);
    EXPECT_EQ(first.at(kLeaderRate), "5000");
    EXPECT_EQ(second.at(kFollowerRate), "9000");
    EXPECT_EQ(with_rate(first, 0), before);
    EXPECT_EQ(with_rate(second, 0), before);
  }
}

// Property: a rate that the operator sets or deletes during the moves stays so, and a cluster-wide rate is not copied to the
// broker. Fails if the saved value is restored unconditionally.
TEST(Throttle, later_changes_of_the_operator_stay) {
  ThrottleOptions during = with_rate({{kLeaderRate, "7"}, {kFollowerRate, "8"}}, 5000);
  during[kLeaderRate] = "6000";
  during.erase(kFollowerRate);
  EXPECT_EQ(with_rate(during, 0), (ThrottleOptions{{kLeaderRate, "6000"}}));
  const auto inherited = described_options({{kLeaderRate, "7"}}, client::ConfigSource::kAllBrokers);
  EXPECT_EQ(with_rate(changed_options({}, broker_throttle_changes(inherited, 5000)), 0), ThrottleOptions());
}

// Property: only the added entries leave a topic's lists. Fails if an entry that the operator had listed, or appended later, is
// removed, or if "*" is combined with entries.
TEST(Throttle, replica_lists_are_restored) {
  const ThrottledReplicas replicas{.leaders = {"0:1", "0:2"}, .followers = {"0:3"}};
  EXPECT_EQ(with_replicas(with_replicas({}, replicas), {}), ThrottleOptions());
  const ThrottleOptions before{{kLeaderReplicas, "0:1,5:1"}, {kFollowerReplicas, "*"}};
  ThrottleOptions during = with_replicas(before, replicas);
  EXPECT_EQ(during, (ThrottleOptions{{kLeaderReplicas, "0:1,5:1,2147483647:0,0:2,2147483647:1"}, {kFollowerReplicas, "*"}}));
  EXPECT_EQ(with_replicas(with_replicas(during, {.leaders = {"1:1"}, .followers = {"1:2"}}), {}), before);
  during[kLeaderReplicas] += ", 6:1";
  EXPECT_EQ(with_replicas(during, {}).at(kLeaderReplicas), "0:1,5:1,6:1");
}

// Property: a running reassignment counts with its target, and its new replica is throttled as a follower; a change of order
// needs no throttle. Fails if the union of old and new replicas is taken for the assignment.
TEST(Throttle, covers_running_and_planned_moves) {
  const auto at = [](int32_t partition, std::initializer_list<int32_t> ids) {
    client::Placement placement{"t", PartitionIndex(partition), {}};
    for (const int32_t id : ids) placement.replicas.emplace_back(id);
    return placement;
  };
  const std::vector<client::Placement> current{at(0, {2, 1}), at(1, {1}), at(2, {4, 5})};
  const std::vector<client::Reassignment> running{{at(0, {2}), {BrokerId(2)}}};
  EXPECT_EQ(target_placements(current, running), (std::vector{at(0, {2}), at(1, {1}), at(2, {4, 5})}));
  const ThrottleScope scope = throttle_scope(current, running, {at(1, {3}), at(2, {5, 4})});
  EXPECT_EQ(scope.brokers, (std::set{BrokerId(1), BrokerId(2), BrokerId(3)}));
  EXPECT_EQ(scope.topics.at("t").leaders, (std::vector<std::string>{"0:1", "1:1"}));
  EXPECT_EQ(scope.topics.at("t").followers, (std::vector<std::string>{"0:2", "1:3"}));
}

}  // namespace
}  // namespace weir::balance
