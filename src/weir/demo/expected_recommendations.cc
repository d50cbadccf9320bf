#include "weir/demo/expected_recommendations.h"

#include <algorithm>
#include <iterator>

namespace weir::demo {
namespace {

constexpr int64_t kPairWithinUs = 60'000'000;
constexpr size_t kRecommendationsPerProduct = 3;

}  // namespace

void ExpectedRecommendations::apply(const ScenarioEvent& event) {
  if (event.action != ScenarioAction::kClick) return;
  std::vector<ScenarioEvent>& clicks = clicks_[event.user];
  std::erase_if(clicks, [&](const ScenarioEvent& click) { return click.at_us + kPairWithinUs < event.at_us; });
  for (const ScenarioEvent& click : clicks) {
    if (click.product == event.product) continue;
    count_pair(click.product, event.product, event.at_us);
    if (click.at_us == event.at_us) count_pair(event.product, click.product, event.at_us);
  }
  clicks.push_back(event);
}

void ExpectedRecommendations::count_pair(uint32_t product, uint32_t other, int64_t time_us) {
  std::map<uint32_t, int64_t>& times = times_[product];
  const int64_t count = ++times[other];
  std::map<int64_t, uint32_t>& leaders = leaders_[product];
  if (!leaders.empty()) {
    const uint32_t leader = leaders.rbegin()->second;
    if (count < times[leader] || (count == times[leader] && other >= leader)) return;
  }
  leaders[time_us] = other;
}

std::vector<ExpectedRecommendations::Recommendation> ExpectedRecommendations::best(uint32_t product) const {
  std::vector<Recommendation> all;
  const auto found = times_.find(product);
  if (found == times_.end()) return all;
  for (const auto& [other, times] : found->second) all.push_back({other, times});
  std::ranges::sort(all, {}, [](const Recommendation& one) { return std::pair(-one.times, one.product); });
  all.resize(std::min(all.size(), kRecommendationsPerProduct));
  return all;
}

std::optional<uint32_t> ExpectedRecommendations::best_before(uint32_t product, int64_t time_us) const {
  const auto leaders = leaders_.find(product);
  if (leaders == leaders_.end()) return std::nullopt;
  const auto later = leaders->second.lower_bound(time_us);
  return later == leaders->second.begin() ? std::nullopt : std::optional(std::prev(later)->second);
}

}  // namespace weir::demo
