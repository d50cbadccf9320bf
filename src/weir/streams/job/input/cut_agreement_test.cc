// Tests the choice of a common cut, and of the inputs that a lookup waits for.
#include "weir/streams/job/input/cut_agreement.h"

#include <deque>

#include <gtest/gtest.h>

#include "weir/streams/cut.h"
#include "weir/streams/job/input/lookup_order.h"

namespace weir::streams {
namespace {

// Each list has the cuts of one input. Multiples of ten are marked, and 0 is not known. Returns the chosen cuts.
std::vector<int64_t> agreed_cuts(const std::vector<std::vector<int64_t>>& numbers, bool stops_at_mark = false) {
  std::deque<InputProgress> all;
  std::vector<InputVersions> inputs(numbers.size());
  for (size_t input = 0; input < numbers.size(); ++input) {
    for (const int64_t number : numbers[input]) {
      const CutPtr cut = number == 0 ? nullptr : std::make_shared<const Cut>(Cut{.number = number, .marked = number / 10 * 10});
      inputs[input].versions.push_back(&all.emplace_back(InputProgress{.is_known = true, .cuts = {{"db", cut}}}));
    }
  }
  std::vector<int64_t> cuts;
  const std::vector<size_t> chosen = agreeing_versions(inputs, stops_at_mark).value_or(std::vector<size_t>());
  for (size_t input = 0; input < chosen.size(); ++input) cuts.push_back(numbers[input][chosen[input]]);
  return cuts;
}

TEST(CutAgreement, ChoosesTheNewestCommonCut) {
  EXPECT_EQ(agreed_cuts({{1, 3, 5, 8}, {1, 3, 5, 7, 9}, {1, 2, 3, 8, 9}}), std::vector<int64_t>(3, 3));
  EXPECT_EQ(agreed_cuts({{1, 3}, {1}}), std::vector<int64_t>(2, 1));
  EXPECT_TRUE(agreed_cuts({{2, 4}, {3, 5}}).empty());
}

TEST(CutAgreement, AnUnknownCutAgreesOnlyWithItself) {
  EXPECT_TRUE(agreed_cuts({{0}, {3, 5}}).empty());
  EXPECT_EQ(agreed_cuts({{0}}), std::vector<int64_t>{0});
  EXPECT_EQ(agreed_cuts({{0, 5}, {3, 5}}), std::vector<int64_t>(2, 5));
}

TEST(CutAgreement, StopsOnceAtTheNewestMark) {
  EXPECT_EQ(agreed_cuts({{1, 10, 20, 22}, {1, 10, 20, 21, 22}}, true), std::vector<int64_t>(2, 20));
  EXPECT_EQ(agreed_cuts({{20, 20, 22}, {20, 21, 22}}, true), std::vector<int64_t>(2, 22));
  EXPECT_EQ(agreed_cuts({{1, 20, 22}, {1, 22}}, true), std::vector<int64_t>(2, 22));
}

TEST(LookupOrder, NoInputWaitsForItself) {
  using Awaited = std::vector<std::set<size_t>>;
  EXPECT_EQ(awaited_tables({{.tables = {0, 1}}, {.tables = {2}}, {}}), (Awaited{{1}, {2}, {}}));
  EXPECT_EQ(awaited_tables({{.tables = {1, 2}}, {.tables = {0}}, {}}), (Awaited{{2}, {}, {}}));
  EXPECT_EQ(awaited_tables({{.tables = {1, 2}, .databases = {"a"}}, {.databases = {"a"}}, {.databases = {"b"}}}),
            (Awaited{{2}, {}, {}}));
}

}  // namespace
}  // namespace weir::streams
