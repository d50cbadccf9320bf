#include "weir/demo/scenario.h"

#include <algorithm>

#include <fmt/format.h>

#include "weir/base/assert.h"
#include "weir/columnar/time/time_text.h"

namespace weir::demo {
namespace {

constexpr std::string_view kActionNames[] = {"view", "click", "cart", "remove", "purchase"};
constexpr Product kCatalogue[] = {
    {"Heron rain jacket", 12990},    {"Alder walking boots", 14900},  {"Tarn backpack 40 l", 11950},
    {"Otter dry bag", 2490},         {"Kestrel head torch", 3990},    {"Sedge wool socks", 1590},
    {"Linnet gas stove", 5450},      {"Plover trekking poles", 6990}, {"Wren down pillow", 2790},
    {"Rowan tent for two", 24900},   {"Dipper water filter", 4290},   {"Siskin sleeping mat", 7990},
    {"Bracken fleece", 6450},        {"Curlew map case", 1890},       {"Hazel folding saw", 3250},
    {"Martin sun hat", 2190},        {"Teal paddle jacket", 13950},   {"Osier picnic basket", 5990},
    {"Swift running belt", 1990},    {"Yarrow first-aid kit", 2950},  {"Brook enamel mug", 1290},
    {"Finch camping lantern", 3490}, {"Birch hammock", 4950},         {"Merlin binoculars", 18900},
};
constexpr size_t kProducts = std::size(kCatalogue);

// Probabilities of a shopper's next action, per thousand. The remainder are views.
constexpr uint64_t kClicks = 120, kCarts = 24, kRemovals = 4, kPurchases = 9;
constexpr unsigned kHesitantBuys = 30;  // percent

}  // namespace

std::string_view name_of(ScenarioAction action) { return kActionNames[static_cast<size_t>(action)]; }
std::span<const Product> catalogue() { return kCatalogue; }

Scenario::Scenario(uint64_t seed, int64_t start_us, double rate)
    : prng_(seed), start_us_(start_us), rate_(rate), next_hesitant_us_(start_us + kHesitantEveryUs / 5), shoppers_(kShoppers) {
  WEIR_ASSERT(rate > 0);
  for (Shopper& shopper : shoppers_) reset_shopper(shopper);
}

void Scenario::reset_shopper(Shopper& shopper) {
  shopper = Shopper{.user = next_user_++, .views = std::vector<uint8_t>(kProducts), .cart = {}};
}

// Picks a product from a skewed distribution. Returns false if the shopper has reached the view limit for all products.
bool Scenario::choose_product(Shopper& shopper) {
  const double luck = prng_.unit();
  const auto first = static_cast<size_t>(luck * luck * static_cast<double>(kProducts));
  for (size_t i = 0; i < kProducts; ++i) {
    const size_t product = (first + i) % kProducts;
    if (shopper.views[product] >= kViewsMax) continue;
    shopper.product = static_cast<uint32_t>(product);
    return true;
  }
  return false;
}

ScenarioEvent Scenario::step(Shopper& shopper) {
  ScenarioEvent event{.user = shopper.user};
  uint64_t luck = prng_.below(1000);
  const auto falls_in = [&luck](uint64_t part) {
    const bool is_in = luck < part;
    luck -= is_in ? 0 : part;
    return is_in;
  };
  const bool has_looked = shopper.views[shopper.product] > 0;
  if (falls_in(kClicks) && has_looked) {
    event.action = ScenarioAction::kClick;
  } else if (falls_in(kCarts) && has_looked) {
    event.action = ScenarioAction::kCart;
    event.quantity = 1 + static_cast<uint32_t>(prng_.below(3));
    shopper.cart[shopper.product] += event.quantity;
  } else if (falls_in(kRemovals) && !shopper.cart.empty()) {
    const auto taken = shopper.cart.begin();
    event.action = ScenarioAction::kRemove;
    shopper.product = taken->first;
    event.quantity = 1;
    if (--taken->second == 0) shopper.cart.erase(taken);
  } else if (falls_in(kPurchases) && !shopper.cart.empty()) {
    const auto bought = shopper.cart.begin();
    event.action = ScenarioAction::kPurchase;
    shopper.product = bought->first;
    event.quantity = bought->second;
    shopper.cart.erase(bought);
  } else {
    if (!choose_product(shopper)) {
      reset_shopper(shopper);
      event.user = shopper.user;
      (void)choose_product(shopper);
    }
    ++shopper.views[shopper.product];
  }
  event.product = shopper.product;
  return event;
}

// Schedules a hesitant shopper, who views one product five to eight times, about a second apart.
void Scenario::schedule_hesitant_shopper(int64_t at_us) {
  const int64_t user = next_user_++;
  const auto product = static_cast<uint32_t>(prng_.below(kProducts));
  const int64_t views = kHesitantViews + static_cast<int64_t>(prng_.below(4));
  int64_t time = at_us;
  for (int64_t i = 0; i < views; ++i) {
    planned_.push_back({.action = ScenarioAction::kView, .user = user, .product = product, .at_us = time});
    time += prng_.between(700'000, 1'300'000);
  }
  if (prng_.chance(kHesitantBuys)) {
    planned_.push_back(
        {.action = ScenarioAction::kCart, .user = user, .product = product, .quantity = 1, .at_us = time + 2'000'000});
    planned_.push_back(
        {.action = ScenarioAction::kPurchase, .user = user, .product = product, .quantity = 1, .at_us = time + 5'000'000});
  }
  std::ranges::sort(planned_, {}, &ScenarioEvent::at_us);
}

ScenarioEvent Scenario::next() {
  const int64_t now = start_us_ + static_cast<int64_t>(static_cast<double>(count_++) * 1e6 / rate_);
  if (now >= next_hesitant_us_) {
    schedule_hesitant_shopper(now);
    next_hesitant_us_ += kHesitantEveryUs;
  }
  ScenarioEvent event;
  if (!planned_.empty() && planned_.front().at_us <= now) {
    event = planned_.front();
    planned_.pop_front();
  } else {
    event = step(shoppers_[prng_.below(shoppers_.size())]);
  }
  event.at_us = now;
  return event;
}

void append_json(std::string& to, const ScenarioEvent& event) {
  const Product& product = kCatalogue[event.product];
  to += fmt::format(R"({{"event":"{}","user_id":{},"product_id":{},"product":"{}","price":{}.{:02})", name_of(event.action),
                    event.user, event.product + 1, product.name, product.price_cents / 100, product.price_cents % 100);
  if (event.quantity > 0) to += fmt::format(",\"quantity\":{}", event.quantity);
  to += fmt::format(",\"at\":\"{}\"}}", columnar::iso_text(event.at_us));
}

}  // namespace weir::demo
