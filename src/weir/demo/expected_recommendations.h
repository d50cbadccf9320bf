// Computes, event by event, the rows of the view also_viewed in demo/shop.sql. Performs no I/O.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "weir/demo/scenario.h"

namespace weir::demo {

class ExpectedRecommendations {
 public:
  struct Recommendation {
    uint32_t product = 0;
    int64_t times = 0;
  };

  // Event times must not decrease.
  void apply(const ScenarioEvent& event);

  // The recommendations for `product`, best first.
  std::vector<Recommendation> best(uint32_t product) const;
  // The best recommendation for `product` from the events before `time_us`.
  std::optional<uint32_t> best_before(uint32_t product, int64_t time_us) const;

 private:
  void count_pair(uint32_t product, uint32_t other, int64_t time_us);

  std::map<int64_t, std::vector<ScenarioEvent>> clicks_;     // by user
  std::map<uint32_t, std::map<uint32_t, int64_t>> times_;    // by product and other product
  std::map<uint32_t, std::map<int64_t, uint32_t>> leaders_;  // by product, and by the time from which one is the best
};

}  // namespace weir::demo
