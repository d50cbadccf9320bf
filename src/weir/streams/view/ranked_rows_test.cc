#include "weir/streams/view/ranked_rows.h"

#include <vector>

#include <gtest/gtest.h>

#include "weir/base/prng.h"

namespace weir::streams {
namespace {

// Property: when RankedRows reports that it has the first rows, they are the first of all rows, after any insertions and
// removals. Fails if an evicted row is overlooked after others are removed, which would leave a gap in a live page.
TEST(RankedRows, has_the_first_rows_or_reports_a_gap) {
  size_t answered = 0;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    Prng random(seed);
    RankedRows ranked(1 + random.below(12));
    std::set<std::string> all;
    for (size_t step = 0; step < 300; ++step) {
      const std::string place = {static_cast<char>(random.next()), static_cast<char>(random.below(2))};
      if (random.chance(step % 100 < 50 ? 70 : 30)) {
        all.insert(place);
        ranked.add(place, 1);
      } else {
        all.erase(place);
        ranked.remove(place);
      }
      const size_t wanted = random.below(8);
      if (!ranked.covers_limit(wanted)) continue;
      ++answered;
      std::vector<std::string> keys;
      if (wanted > 0) {
        ranked.for_each_key([&](std::string_view key) {
          keys.emplace_back(key);
          return keys.size() < wanted;
        });
      }
      std::vector<std::string> first;
      for (const std::string& one : all) {
        if (first.size() < wanted) first.push_back(one.substr(1));
      }
      ASSERT_EQ(keys, first) << "seed " << seed << " step " << step;
    }
  }
  EXPECT_GT(answered, 5000u);
}

}  // namespace
}  // namespace weir::streams
