// What the views and the alert of demo/shop.sql must say after a story: counted event by event, the simple way. Pure.
//
// An alert looks at the shop once a second of event time, as documented (docs/alerts.md): what appears and goes within one second
// was never there.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "weir/demo/scenario.h"

namespace weir::demo {

class ExpectedResults {
 public:
  struct User {
    uint64_t views = 0;
    std::set<uint32_t> products;  // looked at
    bool has_cart = false;        // ever had something in it
    int64_t items = 0;
    int64_t worth_cents = 0;
  };
  struct Hour {
    std::set<int64_t> lookers;
    std::set<int64_t> buyers;
    uint64_t views = 0, clicks = 0, carts = 0, purchases = 0;
  };
  using Pair = std::pair<int64_t, uint32_t>;  // user, product

  void apply(const ScenarioEvent& event);

  const std::map<int64_t, User>& users() const { return users_; }
  const std::map<int64_t, Hour>& hours() const { return hours_; }  // by start, microseconds
  // Who must have got an e-mail once event time has reached `until_us`.
  std::set<Pair> mails(int64_t until_us) const;

 private:
  static constexpr int64_t kTickUs = 1'000'000;
  static constexpr int64_t kDelayUs = 20'000'000;

  struct Interest {
    uint32_t looks = 0;
    uint32_t purchases = 0;
    // Second by second, whether the alert's row was there at its end.
    std::vector<std::pair<int64_t, bool>> changes;
  };

  std::map<int64_t, User> users_;
  std::map<int64_t, Hour> hours_;
  std::map<Pair, Interest> interests_;
};

}  // namespace weir::demo
