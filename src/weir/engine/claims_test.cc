#include "weir/engine/claims.h"

#include <utility>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/sql/prepare.h"

namespace weir::engine {
namespace {

constexpr BrokerId kOne{1};
constexpr BrokerId kTwo{2};
constexpr BrokerId kThree{3};
const std::set<BrokerId> kAll{kOne, kTwo, kThree};

// The topic, as nodes write it.
class ClaimsTest : public testing::Test {
 protected:
  void has(BrokerId node, const std::string& name, const std::string& kind) {
    claims_.apply(next(), Claims::key_of(node, name), Claims::value_of({name, kind, "localhost:9095"}));
  }
  void release(BrokerId node, const std::string& name) { claims_.apply(next(), Claims::key_of(node, name), std::nullopt); }
  // Who keeps `self` from having it: a node's number, 0 for nobody.
  int32_t conflict(BrokerId self, const std::string& name, const std::string& kind = "materialized view") const {
    const Claim* const claim = claims_.conflict(name, kind, self, kAll);
    return claim == nullptr ? 0 : claim->node.value();
  }

  Offset next() { return std::exchange(next_, next_.next()); }

  Claims claims_;
  Offset next_{0};
};

// Property: every node names the same owner of a name, the one that wrote first. Fails when who writes later, or writes again,
// takes the name, or when both let it go.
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

// Property: declarations may be made at each node; what keeps state has its name alone. Fails when a table that is declared twice
// is refused, or when a view comes to stand beside a table of its name.
TEST_F(ClaimsTest, declarations_share_a_name) {
  has(kOne, "notes", "table");
  EXPECT_EQ(conflict(kTwo, "notes", "table"), 0);
  EXPECT_EQ(conflict(kTwo, "notes", "source"), 0);
  EXPECT_EQ(conflict(kTwo, "notes", "alert"), 1);
  has(kTwo, "notes", "table");
  has(kOne, "notes", "sink");  // it is another object now, and came later
  EXPECT_EQ(conflict(kOne, "notes", "sink"), 2);
}

// Property: a node that was removed from the cluster keeps no name from the others. Fails when its views block theirs for ever.
TEST_F(ClaimsTest, claims_of_a_removed_node_are_ignored) {
  has(kThree, "sales", "sink");
  EXPECT_NE(claims_.elsewhere("sales", kOne, kAll), nullptr);
  EXPECT_EQ(claims_.elsewhere("sales", kOne, {kOne, kTwo}), nullptr);
  EXPECT_EQ(claims_.conflict("sales", "sink", kOne, {kOne, kTwo}), nullptr);
  EXPECT_TRUE(claims_.redirects(kOne, {kOne, kTwo}).empty());
}

// Property: names may hold anything, and records that are no claims change nothing. Fails when a slash in a name cuts it.
TEST_F(ClaimsTest, accepts_any_name_and_ignores_malformed_records) {
  has(kOne, "a/b \"c\"", "view");
  claims_.apply(next(), "", "x");
  claims_.apply(next(), "1/", "{}");
  claims_.apply(next(), "one/x", R"({"kind":"view"})");
  claims_.apply(next(), "1/x", "not JSON");
  claims_.apply(next(), "1/x", R"({"kind":7})");
  EXPECT_THAT(claims_.all_of(kOne), testing::ElementsAre(ClaimedObject{"a/b \"c\"", "view", "localhost:9095"}));
}

// Property: who asks the wrong node hears which is the right one. Fails when the sentence lacks the node or its address.
TEST_F(ClaimsTest, redirects_name_the_node_and_its_address) {
  has(kTwo, "sales", "materialized view");
  has(kTwo, "notes", "table");
  has(kOne, "notes", "table");
  const auto redirects = claims_.redirects(kOne, kAll);
  EXPECT_EQ(redirects.size(), 1U);
  EXPECT_EQ(redirects.at("sales"), "materialized view \"sales\" belongs to node 2; connect to that node at localhost:9095");
  EXPECT_THAT(claims_.redirects(kThree, kAll).at("notes"), testing::HasSubstr("or create the table on this node too"));
}

// Property: an error of SQL keeps its place in the text, and loses the advice that was meant for a mistyped name.
TEST(ClaimsErrors, a_redirected_error_keeps_its_position) {
  const std::map<std::string, std::string, std::less<>> redirects{{"sales", "it belongs to node 2"}};
  const auto error_of = [&](std::string_view text) {
    sql::Catalog catalog;
    return redirected(sql::prepare(text, catalog).error(), redirects);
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
