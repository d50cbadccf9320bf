#include "weir/demo/expected_results.h"

namespace weir::demo {
namespace {

constexpr int64_t kHourUs = 3'600'000'000;

}  // namespace

void ExpectedResults::apply(const ScenarioEvent& event) {
  recommendations_.apply(event);
  User& user = users_[event.user];
  Hour& hour = hours_[event.at_us / kHourUs * kHourUs];
  const int64_t worth = int64_t{event.quantity} * catalogue()[event.product].price_cents;
  switch (event.action) {
    case ScenarioAction::kView:
      ++user.views;
      user.products.insert(event.product);
      ++hour.views;
      hour.viewers.insert(event.user);
      break;
    case ScenarioAction::kClick: ++hour.clicks; break;
    case ScenarioAction::kCart:
      ++hour.carts;
      user.has_cart = true;
      user.items += event.quantity;
      user.value_cents += worth;
      break;
    case ScenarioAction::kPurchase:
      ++hour.purchases;
      hour.buyers.insert(event.user);
      [[fallthrough]];
    case ScenarioAction::kRemove:
      user.has_cart = true;
      user.items -= event.quantity;
      user.value_cents -= worth;
      break;
  }
  if (event.action != ScenarioAction::kView && event.action != ScenarioAction::kPurchase) return;
  Interest& interest = interests_[{event.user, event.product}];
  ++(event.action == ScenarioAction::kView ? interest.views : interest.purchases);
  const bool is_present = interest.views >= Scenario::kHesitantViews && interest.purchases == 0;
  const int64_t tick = event.at_us / kTickUs;
  if (!interest.changes.empty() && interest.changes.back().first == tick) {
    interest.changes.back().second = is_present;
  } else if (is_present != (!interest.changes.empty() && interest.changes.back().second)) {
    interest.changes.emplace_back(tick, is_present);
  }
}

std::set<ExpectedResults::Pair> ExpectedResults::emails(int64_t until_us) const {
  std::set<Pair> found;
  for (const auto& [pair, interest] : interests_) {
    int64_t since = -1;
    for (const auto& [tick, is_present] : interest.changes) {
      if (!is_present) {
        if (since >= 0 && (tick - since) * kTickUs > kDelayUs) found.insert(pair);
        since = -1;
      } else if (since < 0) {
        since = tick;
      }
    }
    if (since >= 0 && since * kTickUs + kDelayUs <= until_us) found.insert(pair);
  }
  return found;
}

}  // namespace weir::demo
