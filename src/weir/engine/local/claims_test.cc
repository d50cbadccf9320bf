#include "weir/engine/local/claims.h"

#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/engine/job/deployment.h"
#include "weir/sql/prepare.h"

namespace weir::engine {
namespace {

constexpr BrokerId kOne{1};
constexpr BrokerId kTwo{2};
constexpr BrokerId kThree{3};
const std::set<BrokerId> kAll{kOne, kTwo, kThree};

// Simulates the claims topic.
class ClaimsTest : public testing::Test {
 protected:
  void has(BrokerId node, const std::string& name, const std::string& kind) {
    claims_.apply(next(), Claims::key_of(node, name), Claims::value_of({name, kind, "localhost:9095"}));
  }
  void release(BrokerId node, const std::string& name) { claims_.apply(next(), Claims::key_of(node, name), std::nullopt); }
  // The ID of the node whose claim conflicts with that of `self`, or 0.
  int32_t conflict(BrokerId self, const std::string& name, const std::string& kind = "materialized view") const {
    const Claim* const claim = claims_.conflict(name, kind, self, kAll);
    return claim == nullptr ? 0 : claim->node.value();
  }

  Offset next() { return std::exchange(next_, next_.next()); }

  Claims claims_;
  Offset next_{0};
};

// Property: all nodes agree that the first claim to a name wins. Fails if a later or repeated claim takes the name, or if both
// nodes give it up.
TEST_F(ClaimsTest, the_first_claim_wins) {
  has(kTwo, "sales", "materialized view");
  has(kOne, "sales", "materialized view");
  has(kTwo, "sales", "materialized view");
  EXPECT_EQ(conflict(kOne, "sales"), 2);
  EXPECT_EQ(conflict(kTwo, "sales"), 0);
  EXPECT_EQ(conflict(kThree, "sales"), 2);
  release(kTwo, "sales");
  EXPECT_EQ(conflict(kOne, "sales"), 0);
  EXPECT_EQ(conflict(kThree, "sales"), 1);
}

// Property: every node may declare the same name, but an object with state has its name exclusively. Fails if a table that is
// declared twice is rejected, or if a view can share its name with a table.
TEST_F(ClaimsTest, declarations_share_a_name) {
  has(kOne, "notes", "table");
  EXPECT_EQ(conflict(kTwo, "notes", "table"), 0);
  EXPECT_EQ(conflict(kTwo, "notes", "source"), 0);
  EXPECT_EQ(conflict(kTwo, "notes", "alert"), 1);
  has(kTwo, "notes", "table");
  has(kOne, "notes", "sink");  // a different kind counts as a new, later claim
  EXPECT_EQ(conflict(kOne, "notes", "sink"), 2);
}

// Property: the claims of a node that was removed from the cluster are ignored. Fails if they block those names forever.
TEST_F(ClaimsTest, claims_of_a_removed_node_are_ignored) {
  has(kThree, "sales", "sink");
  EXPECT_NE(claims_.find_remote("sales", kOne, kAll), nullptr);
  EXPECT_EQ(claims_.find_remote("sales", kOne, {kOne, kTwo}), nullptr);
  EXPECT_EQ(claims_.conflict("sales", "sink", kOne, {kOne, kTwo}), nullptr);
  EXPECT_TRUE(claims_.redirects(kOne, {kOne, kTwo}).empty());
}

// Property: names may contain any character, and malformed records are ignored. Fails if a slash in a name truncates it.
TEST_F(ClaimsTest, accepts_any_name_and_ignores_malformed_records) {
  has(kOne, "a/b \"c\"", "view");
  claims_.apply(next(), "", "x");
  claims_.apply(next(), "1/", "{}");
  claims_.apply(next(), "one/x", R"({"kind":"view"})");
  claims_.apply(next(), "1/x", "not JSON");
  claims_.apply(next(), "1/x", R"({"kind":7})");
  EXPECT_THAT(claims_.all_of(kOne), testing::ElementsAre(ClaimedObject{"a/b \"c\"", "view", "localhost:9095"}));
}

// Property: a client of the wrong node is redirected to the right one. Fails if the message lacks the node or its address.
TEST_F(ClaimsTest, redirects_name_the_node_and_its_address) {
  has(kTwo, "sales", "materialized view");
  has(kTwo, "notes", "table");
  has(kOne, "notes", "table");
  const auto redirects = claims_.redirects(kOne, kAll);
  EXPECT_EQ(redirects.size(), 1U);
  EXPECT_EQ(redirects.at("sales"), "materialized view \"sales\" belongs to node 2; connect to that node at localhost:9095");
  EXPECT_THAT(claims_.redirects(kThree, kAll).at("notes"), testing::HasSubstr("or create the table on this node too"));
}

// Property: a redirected SQL error keeps its position and drops the spelling hint.
TEST(ClaimsErrors, a_redirected_error_keeps_its_position) {
  const std::map<std::string, std::string, std::less<>> redirects{{"sales", "it belongs to node 2"}};
  const auto error_of = [&](std::string_view text) {
    sql::Catalog catalog;
    return with_redirect(sql::prepare(text, catalog).error(), redirects);
  };
  const Error elsewhere = error_of("SELECT * FROM sales");
  EXPECT_EQ(elsewhere.message(), "it belongs to node 2\nline 1: SELECT * FROM sales\n                      ^");
  EXPECT_EQ(elsewhere.sql_state(), SqlState::kUndefinedTable);
  EXPECT_EQ(elsewhere.sql_detail()->summary, "it belongs to node 2");
  EXPECT_EQ(elsewhere.sql_detail()->position, 15U);
  EXPECT_EQ(error_of("SELECT * FROM sale").sql_detail()->summary, "relation \"sale\" does not exist");
  EXPECT_EQ(error_of("SELECT sales").sql_detail()->summary, "column \"sales\" does not exist");
}

}  // namespace
}  // namespace weir::engine
