// Computes, event by event, the results that the views and the alert of demo/shop.sql must produce. Performs no I/O.
//
// An alert is evaluated once per second of event time (docs/alerts.md), so it never sees a row that appears and disappears within
// one second.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "weir/demo/expected_recommendations.h"
#include "weir/demo/scenario.h"

namespace weir::demo {

class ExpectedResults {
 public:
  struct User {
    uint64_t views = 0;
    std::set<uint32_t> products;  // viewed products
    bool has_cart = false;        // has ever had a cart event
    int64_t items = 0;
    int64_t value_cents = 0;
  };
  struct Hour {
    std::set<int64_t> viewers;
    std::set<int64_t> buyers;
    uint64_t views = 0, clicks = 0, carts = 0, purchases = 0;
  };
  using Pair = std::pair<int64_t, uint32_t>;  // user, product

  void apply(const ScenarioEvent& event);

  const std::map<int64_t, User>& users() const { return users_; }
  const std::map<int64_t, Hour>& hours() const { return hours_; }  // keyed by window start, in microseconds
  const ExpectedRecommendations& recommendations() const { return recommendations_; }
  // Returns the pairs for which an email must have been sent by event time `until_us`.
  // The cooldown has no effect, because a shopper of the scenario hesitates over at most one product.
  std::set<Pair> emails(int64_t until_us) const;

 private:
  static constexpr int64_t kTickUs = 1'000'000;
  static constexpr int64_t kDelayUs = 20'000'000;

  struct Interest {
    uint32_t views = 0;
    uint32_t purchases = 0;
    // One entry per second in which the state changed: whether the alert's row existed at the end of that second.
    std::vector<std::pair<int64_t, bool>> changes;
  };

  std::map<int64_t, User> users_;
  std::map<int64_t, Hour> hours_;
  std::map<Pair, Interest> interests_;
  ExpectedRecommendations recommendations_;
};

}  // namespace weir::demo
