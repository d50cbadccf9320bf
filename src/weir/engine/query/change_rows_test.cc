#include "weir/engine/query/change_rows.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace weir::engine {
namespace {

// Property: the rows of an epoch are its net changes, retractions first. Fails if a client sees a row that the view never had, or
// the new row of a key before the old one is retracted.
TEST(ChangeRows, are_net_changes_with_retractions_first) {
  const auto view = std::make_shared<const columnar::Schema>(columnar::Schema{{{"v", {columnar::TypeKind::kBigint}}}});
  const auto batch_of = [&](const std::vector<std::pair<int64_t, int64_t>>& changes) {
    columnar::BatchBuilder builder(view);
    for (const auto& [value, weight] : changes) {
      builder.column(0).add(value);
      builder.end_row(weight);
    }
    return builder.finish();
  };
  const EpochChanges changes{
      .epoch = 7, .time = 0, .batches = {batch_of({{1, 1}, {2, 1}}), batch_of({{3, -1}, {1, -1}, {2, 1}})}};
  std::vector<std::string> lines;
  for (const columnar::Batch& rows : change_rows(subscription_columns(*view), changes)) {
    for (uint32_t row = 0; row < rows.rows; ++row) {
      std::string& line = lines.emplace_back();
      for (const columnar::ColumnPtr& column : rows.columns) line += text_of(column->value(row)) + "|";
    }
  }
  EXPECT_THAT(lines, testing::ElementsAre("7|1970-01-01 00:00:00+00|-1|3|", "7|1970-01-01 00:00:00+00|2|2|"));
}

}  // namespace
}  // namespace weir::engine
