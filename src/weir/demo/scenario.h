// Generates the shop's events. A thousand shoppers view products, fill carts and buy; occasionally a hesitant shopper views one
// product repeatedly. Performs no I/O and does not read the clock.
//
// Invariants:
// - The stream depends only on the seed, the start time and the rate. Timestamps never decrease.
// - Shoppers remove or buy only what is in their cart.
// - Only hesitant shoppers view a product kHesitantViews times without buying it. Some of them buy it within kBuysWithinUs; the
//   others never do.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/base/prng.h"

namespace weir::demo {

enum class ScenarioAction : uint8_t { kView, kClick, kCart, kRemove, kPurchase };
std::string_view name_of(ScenarioAction action);

struct ScenarioEvent {
  ScenarioAction action = ScenarioAction::kView;
  int64_t user = 0;
  uint32_t product = 0;   // index into catalogue()
  uint32_t quantity = 0;  // added to or taken from the cart; 0 for views and clicks
  int64_t at_us = 0;      // microseconds since the Unix epoch
};

struct Product {
  std::string_view name;
  uint32_t price_cents;
};
std::span<const Product> catalogue();

class Scenario {
 public:
  static constexpr uint32_t kHesitantViews = 5;
  static constexpr int64_t kBuysWithinUs = 14'000'000;  // measured from the fifth view
  static constexpr int64_t kHesitantEveryUs = 15'000'000;

  // `rate` is in events per second of event time.
  Scenario(uint64_t seed, int64_t start_us, double rate);
  ScenarioEvent next();

 private:
  static constexpr size_t kShoppers = 1000;  // number of concurrently active shoppers
  static constexpr uint8_t kViewsMax = kHesitantViews - 1;

  struct Shopper {
    int64_t user = 0;
    std::vector<uint8_t> views;         // view count per product
    std::map<uint32_t, uint32_t> cart;  // product -> quantity
    uint32_t product = 0;               // the product viewed last
  };
  void reset_shopper(Shopper& shopper);
  bool choose_product(Shopper& shopper);
  ScenarioEvent step(Shopper& shopper);
  void schedule_hesitant_shopper(int64_t at_us);

  Prng prng_;
  int64_t start_us_;
  double rate_;
  uint64_t count_ = 0;
  int64_t next_user_ = 1;
  int64_t next_hesitant_us_;
  std::vector<Shopper> shoppers_;
  std::deque<ScenarioEvent> planned_;  // events of hesitant shoppers, sorted by time
};

// Appends the event as a JSON object with the fields that the source in demo/shop.sql declares.
void append_json(std::string& to, const ScenarioEvent& event);

}  // namespace weir::demo
