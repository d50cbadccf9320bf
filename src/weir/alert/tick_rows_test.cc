#include "weir/alert/tick_rows.h"

#include <gtest/gtest.h>

#include "weir/alert/alert_fixture_test.h"

namespace weir::alert {
namespace {

// Property: the rows of one tick keep their order across epochs. Fails if deferred rows follow those of the current epoch, so
// that an older version of a table's row replaces a newer one.
TEST(TickRows, deferred_rows_come_first) {
  for (const size_t kept_bytes_max : {size_t{0}, SIZE_MAX}) {
    TickRows rows({shop_source()});
    rows.add(0, shop_batch({{1, "look", second(1.25)}}));
    rows.begin(second(0), second(1), second(60));
    rows.end(kept_bytes_max);
    EXPECT_EQ(rows.table().size(), kept_bytes_max == 0 ? 1U : 0U);
    EXPECT_EQ(rows.first_deferred_tick(), second(2));
    rows.add(0, shop_batch({{1, "buy", second(1.5)}}));
    rows.begin(second(1), second(2), second(60));
    std::vector<TimestampUs> times;
    while (const auto chunk = rows.take(second(2)))
      times.push_back(chunk->rows.columns[TickRows::time_column(shop_source())]->get<TimestampUs>(0));
    EXPECT_EQ(times, (std::vector{second(1.25), second(1.5)}));
  }
}

}  // namespace
}  // namespace weir::alert
