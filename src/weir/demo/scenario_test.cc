// Checks the invariants of Scenario, on which ExpectedResults relies.
#include "weir/demo/scenario.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "weir/demo/expected_results.h"

namespace weir::demo {
namespace {

constexpr int64_t kStartUs = 1'767'268'800'000'000;

// Property: cart quantities are never negative, timestamps never decrease, and the stream is deterministic. Fails if a shopper
// buys something that is not in the cart.
TEST(Scenario, is_consistent_and_deterministic) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Scenario scenario(seed, kStartUs, 500);
    Scenario again(seed, kStartUs, 500);
    std::map<ExpectedResults::Pair, int64_t> pieces;
    int64_t before = kStartUs;
    for (int i = 0; i < 50'000; ++i) {
      const ScenarioEvent event = scenario.next();
      std::string text, same;
      append_json(text, event);
      append_json(same, again.next());
      ASSERT_EQ(text, same);
      ASSERT_GE(event.at_us, before);
      before = event.at_us;
      int64_t& left = pieces[{event.user, event.product}];
      if (event.action == ScenarioAction::kCart) left += event.quantity;
      if (event.action == ScenarioAction::kRemove || event.action == ScenarioAction::kPurchase) left -= event.quantity;
      ASSERT_GE(left, 0) << text;
    }
  }
}

// Property: emails are due only for hesitant shoppers who do not buy, and most of them do not. Fails if an ordinary shopper views
// a product too often, or no shopper hesitates.
TEST(Scenario, only_hesitant_shoppers_get_mail) {
  Scenario scenario(7, kStartUs, 500);
  ExpectedResults expected;
  std::map<ExpectedResults::Pair, std::pair<int, bool>> looks;  // view count, and whether it was bought
  for (int i = 0; i < 500 * 600; ++i) {
    const ScenarioEvent event = scenario.next();
    expected.apply(event);
    auto& [count, bought] = looks[{event.user, event.product}];
    count += event.action == ScenarioAction::kView ? 1 : 0;
    bought = bought || event.action == ScenarioAction::kPurchase;
  }
  const std::set<ExpectedResults::Pair> emails = expected.emails(kStartUs + 600'000'000);
  EXPECT_GT(emails.size(), 15u);
  EXPECT_LT(emails.size(), 40u);
  size_t buyers = 0;
  for (const auto& [pair, seen] : looks) {
    if (seen.first >= static_cast<int>(Scenario::kHesitantViews) && seen.second) ++buyers;
    if (emails.contains(pair))
      EXPECT_TRUE(seen.first >= static_cast<int>(Scenario::kHesitantViews) && !seen.second) << pair.first;
  }
  EXPECT_GT(buyers, 3u);
}

// Property: an event has the fields that demo/shop.sql declares. Fails if a field changes its name or format.
TEST(Scenario, writes_what_the_source_declares) {
  std::string text;
  append_json(text, {.action = ScenarioAction::kCart, .user = 412, .product = 0, .quantity = 2, .at_us = kStartUs + 1'500'000});
  EXPECT_EQ(
      text,
      R"({"event":"cart","user_id":412,"product_id":1,"product":"Heron rain jacket","price":129.90,"quantity":2,"at":"2026-01-01T12:00:01.5Z"})");
}

}  // namespace
}  // namespace weir::demo
