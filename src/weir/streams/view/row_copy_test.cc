#include "weir/streams/view/row_copy.h"

#include <map>
#include <memory>
#include <optional>
#include <random>
#include <string_view>

#include <gtest/gtest.h>

#include "weir/streams/state/observed_files_test.h"
#include "weir/streams/state/table_rows.h"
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

// Property: a whole copy, as a split or an earlier release leaves it, is reduced without a change for its readers, and a reader
// that stores its input later gets the retraction that it expects. Fails if an omitted row or column counts as a change.
TEST(RowCopy, reduces_a_whole_copy_without_changes) {
  const columnar::Type text{columnar::TypeKind::kText};
  const ViewLayout layout{"view", std::make_shared<const columnar::Schema>(columnar::Schema{{{"k", text}, {"v", text}}}), {0}};
  const auto row_of = [&](const std::string& key, int64_t weight) {
    columnar::BatchBuilder builder(layout.schema);
    builder.column(0).add_value({text, key});
    builder.column(1).add_value({text, std::string(100, 'v')});
    builder.end_row(weight);
    return std::vector{builder.finish()};
  };
  const columnar::ExpressionPtr is_low =
      *columnar::make_call("<", {columnar::make_column(0, text, "k"), columnar::make_literal({text, std::string("110")})});
  for (const bool is_verbatim : {false, true}) {
    PublishedRows view(layout);
    for (int key = 100; key < 200; ++key) view.apply(row_of(std::to_string(key), 1));
    RowCopy copy(layout, {{is_low}, std::vector<size_t>{0}, is_verbatim});
    view.table().take_changes([&](auto key, auto row) { copy.table().rows().restore(key, row); });
    while (copy.needs_comparison()) copy.compare_range(view.table());
    EXPECT_TRUE(copy.take_changes().empty());
    EXPECT_EQ(copy.table().size(), 10U);
    view.apply(row_of("105", -1));
    copy.mark_dirty(row_of("105", -1));
    copy.compare_dirty(view.table());
    const std::vector<Batch> changes = copy.take_changes();
    ASSERT_EQ(changes.size(), 1U);
    EXPECT_EQ(changes[0].weight(0), -1);
    EXPECT_NE(changes[0].columns[1]->is_null(0), is_verbatim);
  }
}

constexpr int64_t kSpilledViewRows = 3000;

ViewLayout spilled_view_layout() {
  const columnar::Type number{columnar::TypeKind::kBigint};
  return {"view", std::make_shared<const columnar::Schema>(columnar::Schema{{{"n", number}}}), {}, true};
}

void add_numbered_rows(PublishedRows& view, int64_t first, int64_t end, int64_t weight) {
  for (int64_t number = first; number < end; ++number) {
    columnar::BatchBuilder builder(spilled_view_layout().schema);
    builder.column(0).add(number);
    builder.end_row(weight);
    view.apply({builder.finish()});
  }
}

// Replays the changes of `from` as recovery does, and spills the result.
void recover_and_spill(Table& from, Table& into, ObservedFiles& files) {
  from.take_changes([&](std::string_view key, std::optional<std::string_view> row) { into.rows().restore(key, row); });
  Spiller spiller(files.options());
  spiller.add(into);
  while (spiller.is_busy()) ASSERT_TRUE(spiller.step());
}

// Property: the comparison after a restart leaves unchanged rows on disk. Fails if it loads the whole copy into memory.
TEST(RowCopy, compares_spilled_rows_without_loading_them) {
  ObservedFiles files;
  PublishedRows view(spilled_view_layout());
  RowCopy copy(spilled_view_layout());
  add_numbered_rows(view, 0, kSpilledViewRows, 1);
  recover_and_spill(view.table(), copy.table(), files);
  const size_t bytes = spillable_bytes(copy.table());
  while (copy.needs_comparison()) copy.compare_range(view.table());
  EXPECT_TRUE(copy.take_changes().empty());
  EXPECT_EQ(spillable_bytes(copy.table()), bytes);
}

// Property: recovery counts the rows of a view without a key while it replays them. Fails if on_restored() reads the spill files,
// or if a replaced or erased row is still counted.
TEST(SpilledView, is_counted_during_recovery) {
  ObservedFiles files;
  PublishedRows view(spilled_view_layout());
  PublishedRows restored(spilled_view_layout());
  add_numbered_rows(view, 0, kSpilledViewRows, 2);
  recover_and_spill(view.table(), restored.table(), files);
  add_numbered_rows(view, 0, 10, -2);
  add_numbered_rows(view, 10, 20, 5);
  recover_and_spill(view.table(), restored.table(), files);
  files.reads = 0;
  restored.on_restored();
  EXPECT_EQ(restored.size(), size_t{2 * kSpilledViewRows - 20 + 50});
  EXPECT_EQ(files.reads, 0U);
}

}  // namespace
}  // namespace weir::streams
