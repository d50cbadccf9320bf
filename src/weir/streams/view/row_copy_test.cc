#include "weir/streams/view/row_copy.h"

#include <map>
#include <random>

#include <gtest/gtest.h>

#include "weir/streams/view/published_rows.h"

namespace weir::streams {
namespace {

using CopiedRows = std::map<std::pair<std::string, std::string>, int64_t>;

void add_rows(const std::vector<Batch>& batches, CopiedRows& rows) {
  for (const Batch& batch : batches) {
    for (uint32_t row = 0; row < batch.rows; ++row)
      rows[{text_of(batch.columns[0]->value(row)), text_of(batch.columns[1]->value(row))}] += batch.weight(row);
  }
  std::erase_if(rows, [](const auto& one) { return one.second == 0; });
}

// Property: the changes of a copy add up to the view's rows, with or without a key, also when the view changes between the steps
// of a comparison. Fails when a change in a range that was already compared is lost, or counts twice.
TEST(RowCopy, follows_a_view_that_changes_during_the_comparison) {
  const columnar::Type text{columnar::TypeKind::kText};
  const auto schema = std::make_shared<const columnar::Schema>(columnar::Schema{{{"k", text}, {"v", text}}});
  for (const ViewLayout& layout :
       {ViewLayout{"view", schema, {0}}, ViewLayout{"view", schema, {}}, ViewLayout{"view", schema, {}, true}}) {
    const std::vector<size_t>& key = layout.key;
    std::mt19937 random(7);
    PublishedRows view(layout);
    RowCopy copy(layout);
    CopiedRows expected;
    CopiedRows copied;
    const auto change_view = [&] {
      columnar::BatchBuilder builder(schema);
      const auto add = [&](const std::string& k, const std::string& v, int64_t weight) {
        builder.column(0).add_value({text, k});
        builder.column(1).add_value({text, v});
        builder.end_row(weight);
      };
      const std::string k = std::to_string(random() % 300);
      const auto old = expected.lower_bound({k, ""});
      if (old != expected.end() && old->first.first == k && (!key.empty() || random() % 2 == 0)) add(k, old->first.second, -1);
      if (random() % 4 != 0) add(k, std::to_string(random() % 3), 1);
      const std::vector<Batch> changes{builder.finish()};
      add_rows(changes, expected);
      view.apply(changes);
      copy.mark_dirty(changes);
    };
    for (int round = 0; round < 20; ++round) {
      if (round % 5 == 4) copy.mark_all_dirty();
      for (int i = 0; i < 50; ++i) change_view();
      for (; copy.needs_comparison(); change_view()) copy.compare_range(view.table());
      copy.compare_dirty(view.table());
      add_rows(copy.take_changes(), copied);
      ASSERT_EQ(copied, expected) << round;
      ASSERT_TRUE(copy.is_current());
    }
  }
}

}  // namespace
}  // namespace weir::streams
