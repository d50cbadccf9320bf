// The shop's story as a stream of events: a thousand shoppers look around, fill their carts and buy, and now and then one looks
// at the same thing again and again. The same seed gives the same stream. Pure: no clock, no output.
//
// Holds    - event n depends on the seed, the start, the rate and the events before n, on nothing else; times never go back
//          - nobody takes out of a cart, or buys, what was not put there
//          - only hesitant shoppers look at a product kHesitantLooks times without having bought it; some of them then buy it
//          within
//            kBuysWithin, the others never do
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
  uint32_t product = 0;   // index into the catalogue
  uint32_t quantity = 0;  // of what goes into a cart or out of it; 0 for views and clicks
  int64_t at_us = 0;      // since 1970, UTC
};

struct Product {
  std::string_view name;
  uint32_t price_cents;
};
std::span<const Product> catalogue();

class Scenario {
 public:
  static constexpr uint32_t kHesitantLooks = 5;
  static constexpr int64_t kBuysWithinUs = 14'000'000;  // of the fifth look
  static constexpr int64_t kHesitantEveryUs = 15'000'000;

  // `rate`: events a second of the story's own time.
  Scenario(uint64_t seed, int64_t start_us, double rate);
  ScenarioEvent next();
  uint64_t count() const { return count_; }

 private:
  static constexpr size_t kShoppers = 1000;  // at a time
  static constexpr uint8_t kLooksMax = kHesitantLooks - 1;

  struct Shopper {
    int64_t user = 0;
    std::vector<uint8_t> looks;         // by product
    std::map<uint32_t, uint32_t> cart;  // product -> pieces
    uint32_t product = 0;               // looked at last
  };
  void arrive(Shopper& shopper);
  bool choose_product(Shopper& shopper);
  ScenarioEvent step(Shopper& shopper);
  void plant(int64_t at_us);

  Prng prng_;
  int64_t start_us_;
  double rate_;
  uint64_t count_ = 0;
  int64_t next_user_ = 1;
  int64_t next_hesitant_us_;
  std::vector<Shopper> shoppers_;
  std::deque<ScenarioEvent> planned_;  // of hesitant shoppers, by time
};

// {"event":"cart","user_id":412,"product_id":7,"product":"Heron rain
// jacket","price":129.90,"quantity":1,"at":"2026-01-01T12:00:00.000Z"}
void append_json(std::string& to, const ScenarioEvent& event);

}  // namespace weir::demo
