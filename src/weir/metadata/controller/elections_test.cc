// Requested and periodic leader elections.
#include "weir/metadata/controller/request_decisions.h"

#include "weir/metadata/controller/brokers.h"
#include "weir/metadata/controller/controller_fixture_test.h"

namespace weir::metadata {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

// "moved" prefers broker 1 but is led by 2; "fine" is led by its preferred replica; "dark" has only the fenced broker 3 in its
// ISR.
struct ElectionCluster : Cluster {
  ElectionCluster() : Cluster(3) {
    run(create_topics, CreateTopicsRequest{
                           {assigned("moved", {{0, {1, 2}}}), assigned("fine", {{0, {2, 1}}}), assigned("dark", {{0, {3, 1}}})}});
    for (const char* name : {"moved", "dark"}) set(name, name[0] == 'm' ? 2 : 3, name[0] == 'm' ? Ids{1, 2} : Ids{3});
    apply(*set_broker_fenced(context(), BrokerId(3), BrokerEpoch(3), true));
  }
  void set(std::string_view name, int leader, const Ids& isr) {
    PartitionChangeRecord change;
    change.topic_id = image->topic(name)->id;
    change.partition_id = PartitionIndex(0);
    change.leader = BrokerId(leader);
    change.isr = brokers_of(isr);
    apply({change});
  }
  BrokerId leader(std::string_view name) const { return image->topic(name)->partition(PartitionIndex(0))->leader; }
  ElectLeadersResponse send(int8_t type, std::optional<std::vector<std::string>> topics) {
    ElectLeadersRequest request;
    request.election_type = type;
    request.topic_partitions.reset();
    if (topics) {
      request.topic_partitions.emplace();
      for (std::string& name : *topics) request.topic_partitions->push_back({std::move(name), {PartitionIndex(0)}});
    }
    auto decision = elect_leaders(context(), request);
    EXPECT_TRUE(decision.has_value());
    apply(decision->records);
    return decision->response;
  }
};

std::vector<ErrorCode> codes_of(const ElectLeadersResponse& response) {
  std::vector<ErrorCode> codes;
  for (const auto& topic : response.replica_election_results) {
    for (const auto& partition : topic.partition_result) codes.push_back(partition.error_code);
  }
  return codes;
}

// Property: an election either elects the requested kind of leader or returns the reason why not.
TEST(ElectLeaders, returns_a_result_for_each_partition) {
  ElectionCluster cluster;
  EXPECT_THAT(codes_of(cluster.send(0, {{"moved", "moved", "fine", "dark", "nosuch"}})),
              ElementsAre(ErrorCode::kNone, ErrorCode::kElectionNotNeeded, ErrorCode::kElectionNotNeeded,
                          ErrorCode::kPreferredLeaderNotAvailable, ErrorCode::kUnknownTopicOrPartition));
  EXPECT_EQ(cluster.leader("moved"), BrokerId(1));
  EXPECT_THAT(codes_of(cluster.send(1, {{"moved", "dark"}})), ElementsAre(ErrorCode::kElectionNotNeeded, ErrorCode::kNone));
  EXPECT_EQ(cluster.leader("dark"), BrokerId(1)) << "an unclean election accepts the loss of records";
}

// Property: a null list means all partitions, and only elections that succeeded or failed are reported.
TEST(ElectLeaders, a_null_list_means_all_partitions) {
  ElectionCluster cluster;
  EXPECT_THAT(codes_of(cluster.send(0, std::nullopt)), ElementsAre(ErrorCode::kPreferredLeaderNotAvailable, ErrorCode::kNone));
  ElectLeadersRequest odd;
  odd.election_type = 2;
  EXPECT_EQ(elect_leaders(cluster.context(), odd).error().code(), ErrorCode::kInvalidRequest);
}

// Property: rebalancing moves every movable leader and then does nothing. A leaderless partition waits until a replica may be
// elected.
TEST(Elections, periodic_rebalance_and_unclean_election) {
  ElectionCluster cluster;
  const auto moves = rebalance_leaders(cluster.context());
  EXPECT_EQ(moves.size(), 1u);
  cluster.apply(moves);
  EXPECT_EQ(cluster.leader("moved"), BrokerId(1));
  EXPECT_THAT(rebalance_leaders(cluster.context()), IsEmpty());
  EXPECT_THAT(elect_leaderless_partitions(cluster.context()), IsEmpty());
  cluster.apply({ConfigRecord{2, "dark", "unclean.leader.election.enable", "true"}});
  cluster.apply(elect_leaderless_partitions(cluster.context()));
  EXPECT_EQ(cluster.leader("dark"), BrokerId(1));
}

}  // namespace
}  // namespace weir::metadata
