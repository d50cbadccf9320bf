#include "weir/demo/expected_results.h"

namespace weir::demo {
namespace {

constexpr int64_t kHourUs = 3'600'000'000;

}  // namespace

void Ledger::apply(const StoryEvent& event) {
  User& user = users_[event.user];
  Hour& hour = hours_[event.at_us / kHourUs * kHourUs];
  const int64_t worth = int64_t{event.quantity} * catalogue()[event.product].price_cents;
  switch (event.action) {
    case StoryAction::kView:
      ++user.views;
      user.products.insert(event.product);
      ++hour.views;
      hour.lookers.insert(event.user);
      break;
    case StoryAction::kClick: ++hour.clicks; break;
    case StoryAction::kCart:
      ++hour.carts;
      user.has_cart = true;
      user.items += event.quantity;
      user.worth_cents += worth;
      break;
    case StoryAction::kPurchase:
      ++hour.purchases;
      hour.buyers.insert(event.user);
      [[fallthrough]];
    case StoryAction::kRemove:
      user.has_cart = true;
      user.items -= event.quantity;
      user.worth_cents -= worth;
      break;
  }
  if (event.action != StoryAction::kView && event.action != StoryAction::kPurchase) return;
  Interest& interest = interests_[{event.user, event.product}];
  ++(event.action == StoryAction::kView ? interest.looks : interest.purchases);
  const bool is_there = interest.looks >= Story::kHesitantLooks && interest.purchases == 0;
  const int64_t tick = event.at_us / kTickUs;
  if (!interest.changes.empty() && interest.changes.back().first == tick) {
    interest.changes.back().second = is_there;
  } else if (is_there != (!interest.changes.empty() && interest.changes.back().second)) {
    interest.changes.emplace_back(tick, is_there);
  }
}

std::set<Ledger::Pair> Ledger::mails(int64_t until_us) const {
  std::set<Pair> found;
  for (const auto& [pair, interest] : interests_) {
    int64_t since = -1;
    for (const auto& [tick, is_there] : interest.changes) {
      if (!is_there) {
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
