#include "weir/engine/member_support.h"

#include <gtest/gtest.h>

namespace weir::engine {
namespace {

// Without a broker, only a placement can lower the planner version. Fails if "no placement yet" is taken for release 0.3.0.
TEST(MemberSupport, a_sql_process_follows_the_placement) {
  EXPECT_EQ(MemberSupport::of(std::nullopt, std::nullopt).planner_version, sql::kPlannerVersion);
  EXPECT_EQ(MemberSupport::of(std::nullopt, std::nullopt).state_level, 0U);
  EXPECT_EQ(MemberSupport::of(std::nullopt, 0).planner_version, 5);
  EXPECT_EQ(MemberSupport::of(std::nullopt, 1).planner_version, 6);
  EXPECT_EQ(MemberSupport::of(std::nullopt, 2).planner_version, 7);
  EXPECT_EQ(MemberSupport::of(std::nullopt, 3).planner_version, sql::kPlannerVersion);
  EXPECT_EQ(MemberSupport::of(std::nullopt, 1).state_level, 1U);
}

// A broker follows the announced version, and only if it shares objects. Fails if the placement's level affects that version.
TEST(MemberSupport, a_broker_follows_the_announced_version) {
  ClusterMembership cluster{.node = BrokerId(1), .address = "", .nodes = {}, .planner_version = 4};
  EXPECT_EQ(MemberSupport::of(cluster, 0).planner_version, sql::kPlannerVersion);
  cluster.shares_objects = true;
  EXPECT_EQ(MemberSupport::of(cluster, 0).planner_version, 4);
  EXPECT_EQ(MemberSupport::of(cluster, 1).planner_version, 4);
}

}  // namespace
}  // namespace weir::engine
