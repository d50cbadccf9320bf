#include "weir/streams/state/spill.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "weir/base/prng.h"
#include "weir/streams/state/observed_files_test.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {
namespace {

using SpillModel = std::map<std::string, std::string>;

Result<void> spill_table(Spiller& spiller, Table& table) {
  table.take_changes([](std::string_view, std::optional<std::string_view>) {});
  spiller.add(table);
  while (spiller.is_busy()) WEIR_CHECK(spiller.step());
  return {};
}

std::string numbered_key(size_t number) { return fmt::format("{:09}", number); }

// Keys with shared prefixes of many lengths, and with zeros, which the inline parts of keys are padded with.
std::string awkward_key(Prng& random, uint64_t variety) {
  const uint64_t factor = random.below(4);
  std::string key(factor * random.below(30), 'p');
  if (random.chance(50)) {
    key += std::to_string(random.below(variety));
    key += std::string(random.below(2) * 20, 's');
  }
  for (uint64_t left = random.below(5); left > 0; --left) key += std::string_view("\0\0a\xff", 4)[random.below(4)];
  return key;
}

// Applies random operations to a table and to a map, and compares them.
class TableExercise {
 public:
  TableExercise(Table::Order order, uint64_t seed) : order_(order), random_(seed), variety_(seed % 2 == 0 ? 5 : 500) {}

  void run(bool spills) {
    for (size_t epoch = 0; epoch < 40 && !testing::Test::HasFailure(); ++epoch) {
      const bool shrinks = epoch / 10 % 2 == 1;
      for (uint64_t left = random_.below(500); left > 0; --left) change(shrinks);
      if (shrinks && is_sorted()) erase_interval();
      if (random_.chance(2)) erase_all();
      for (size_t i = 0; i < 10; ++i) read();
      end_epoch(spills);
    }
  }

 private:
  bool is_sorted() const { return order_ == Table::Order::kSorted; }

  std::string some_key() {
    const std::string key = awkward_key(random_, variety_);
    const auto near = model_.lower_bound(key);
    return near != model_.end() && random_.chance(40) ? near->first : key;
  }

  void change(bool shrinks) {
    const std::string key = some_key();
    if (random_.chance(shrinks ? 80 : 15)) {
      ASSERT_EQ(table_->erase(key), model_.erase(key) > 0);
    } else if (random_.chance(50)) {
      const uint64_t length = random_.below(random_.chance(1) ? 70'000 : 100);
      model_[key].assign(length, static_cast<char>(random_.next()));
      table_->put(key, model_[key]);
    } else {
      const Table::RowRef place = table_->edit(key, 4);
      const auto [at, is_new] = model_.try_emplace(key, 4, '\0');
      ASSERT_EQ(place.is_new, is_new);
      ASSERT_EQ(std::string_view(place.row.data(), place.row.size()), at->second);
      if (!place.row.empty()) at->second[0] = ++place.row[0];
    }
  }

  void erase_interval() {
    auto at = random_.chance(50) ? model_.begin() : model_.lower_bound(some_key());
    for (uint64_t left = random_.below(300); left > 0 && at != model_.end(); --left, at = model_.erase(at))
      ASSERT_TRUE(table_->erase(at->first));
  }

  void erase_all() {
    table_->clear();
    model_.clear();
  }

  void read() {
    const std::string key = random_.chance(20) ? "" : some_key();
    const auto known = model_.find(key);
    const auto expected = known == model_.end() ? std::nullopt : std::optional<std::string_view>(known->second);
    std::string buffer;
    ASSERT_EQ(table_->peek(key, buffer), expected);
    ASSERT_EQ(table_->find(key), expected);
    if (!is_sorted()) return;
    // The rows are compared after both scans, because their addresses must stay valid.
    using Views = std::vector<std::pair<std::string_view, std::string_view>>;
    const size_t limit = 1 + random_.below(60);
    const auto collect = [limit](Views& views) {
      return [&views, limit](std::string_view found, std::string_view row) {
        views.emplace_back(found, row);
        return views.size() < limit;
      };
    };
    Views up;
    Views down;
    table_->scan(key, collect(up));
    table_->scan_back(key, collect(down));
    Views expected_up;
    Views expected_down;
    for (auto at = model_.lower_bound(key); at != model_.end() && expected_up.size() < limit; ++at) expected_up.emplace_back(*at);
    for (auto at = model_.lower_bound(key); at != model_.begin() && expected_down.size() < limit;)
      expected_down.emplace_back(*--at);
    ASSERT_EQ(up, expected_up);
    ASSERT_EQ(down, expected_down);
  }

  void end_epoch(bool spills) {
    table_->take_changes([&](std::string_view key, std::optional<std::string_view> row) {
      row ? static_cast<void>(stored_[std::string(key)] = *row) : static_cast<void>(stored_.erase(std::string(key)));
    });
    if (random_.chance(8)) restart(spills);
    if (spills && random_.chance(60)) ASSERT_TRUE(spill_table(spiller_, *table_));
    ASSERT_EQ(table_->size(), model_.size());
    if (random_.chance(25)) compare_all();
  }

  void restart(bool spills) {
    table_ = std::make_unique<Table>("t", order_);
    for (const auto& [key, row] : stored_) {
      table_->rows().restore(key, row);
      if (spills && random_.below(300) == 0) ASSERT_TRUE(spill_table(spiller_, *table_));
    }
  }

  void compare_all() {
    ASSERT_TRUE(stored_ == model_);
    std::vector<std::pair<std::string, std::string>> rows;
    const auto add = [&](std::string_view key, std::string_view row) {
      rows.emplace_back(key, row);
      return true;
    };
    const decltype(rows) expected(model_.begin(), model_.end());
    table_->scan_all(add);
    if (!is_sorted()) std::sort(rows.begin(), rows.end());
    ASSERT_TRUE(rows == expected);
    rows.clear();
    for (size_t range = 0; range < kRanges; ++range) {
      table_->scan_range(
          range, [&](std::string_view key, std::string_view row) { return Table::range_of(key) == range && add(key, row); });
    }
    std::sort(rows.begin(), rows.end());
    ASSERT_TRUE(rows == expected);
  }

  Table::Order order_;
  Prng random_;
  uint64_t variety_;
  ObservedFiles files_;
  Spiller spiller_{files_.options()};
  std::unique_ptr<Table> table_ = std::make_unique<Table>("t", order_);
  SpillModel model_;
  SpillModel stored_;  // the content according to the reported changes
};

// Property: a table behaves like a map, whenever it is spilled or restored. Fails if an erased or replaced row comes back from an
// older run, if a scan loses rows at the edge of a block, a node or a gap, or if a returned row does not stay in memory.
TEST(Spill, a_table_is_a_map_across_spills_and_restarts) {
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    TableExercise(Table::Order::kSorted, seed).run(seed > 2);
    if (seed > 4) TableExercise(Table::Order::kHashed, seed).run(true);
  }
}

// Property: spilled rows cost a few bytes of memory each, new keys rarely cause a read, and rows are rewritten only a few times.
// Fails without the filters, or if every spill merges all runs, or none.
TEST(Spill, costs_are_bounded) {
  constexpr size_t kSpills = 40;
  constexpr size_t kRows = 1000;
  ObservedFiles files;
  Spiller spiller(files.options());
  {
    Table table("t", Table::Order::kHashed);
    size_t reads = 0;
    for (size_t spill = 0; spill < kSpills; ++spill) {
      files.reads = 0;
      for (size_t i = 0; i < kRows; ++i) table.put(numbered_key(spill * kRows + i), "a row of 20 bytes...");
      reads += files.reads;
      ASSERT_TRUE(spill_table(spiller, table));
      ASSERT_LE(files.open, 9U);
    }
    EXPECT_LT(reads, kSpills * kRows / 10);
    EXPECT_LT(files.written_bytes, table.spilled_bytes() * 3);
    EXPECT_LT(table.bytes(), Table("empty", Table::Order::kHashed).bytes() + kSpills * kRows * 3);
  }
  EXPECT_EQ(files.open, 0U);
}

// Property: a sorted table with long keys takes a small share of their size in memory, and a scan starts at the right row. Fails
// if the index keeps whole separators, or decides by a part of one.
TEST(Spill, long_keys_leave_memory) {
  constexpr size_t kRows = 600;
  for (const size_t rows_per_prefix : {kRows, size_t{40}, size_t{3}}) {
    for (const size_t prefix_bytes : {1000, 6000}) {
      SCOPED_TRACE(fmt::format("{} rows for each prefix of {} bytes", rows_per_prefix, prefix_bytes));
      const auto key_of = [&](size_t row) {
        return numbered_key(row / rows_per_prefix) + std::string(prefix_bytes, 'p') + numbered_key(row);
      };
      ObservedFiles files;
      Spiller spiller(files.options());
      Table table("t", Table::Order::kSorted);
      for (size_t i = 0; i < kRows; ++i) table.put(key_of(i), std::to_string(i));
      ASSERT_TRUE(spill_table(spiller, table));
      EXPECT_LT(table.bytes(), Table("empty", Table::Order::kSorted).bytes() + kRows * prefix_bytes / 10);
      std::string found;
      const auto take = [&](std::string_view, std::string_view row) {
        found = row;
        return false;
      };
      for (size_t i = 1; i < kRows; ++i) {
        table.scan(key_of(i), take);
        ASSERT_EQ(found, std::to_string(i));
        table.scan_back(key_of(i), take);
        ASSERT_EQ(found, std::to_string(i - 1));
        table.scan(key_of(i - 1) + "x", take);
        ASSERT_EQ(found, std::to_string(i));
      }
    }
  }
}

// Property: the rows that a queue has consumed are not read again by each scan, and their disk space is freed. Fails if scans
// skip all tombstones one by one, which is quadratic.
TEST(Spill, a_queue_does_not_reread_its_tombstones) {
  constexpr size_t kRows = 4000;
  constexpr size_t kPerScan = 10;
  ObservedFiles files;
  Spiller spiller(files.options());
  Table table("t", Table::Order::kSorted);
  for (size_t i = 0; i < kRows; ++i) table.put(numbered_key(i), std::string(100, 'r'));
  ASSERT_TRUE(spill_table(spiller, table));
  size_t reads = 0;
  for (size_t first = 0; first < kRows; first += kPerScan) {
    files.reads = 0;
    size_t next = first;
    table.scan({},
               [&](std::string_view key, std::string_view) { return key == numbered_key(next) && ++next < first + kPerScan; });
    reads += files.reads;
    ASSERT_EQ(next, first + kPerScan);
    for (size_t i = first; i < next; ++i) table.erase(numbered_key(i));
    if (next % 1000 == 0) ASSERT_TRUE(spill_table(spiller, table));
  }
  EXPECT_LT(reads, kRows / kPerScan * 5);
  EXPECT_EQ(table.spilled_bytes(), 0U);
}

// Property: a row that cannot be read is an error, never a missing row, and the table is unchanged. Fails if errors of the file
// or wrong checksums are ignored.
TEST(Spill, a_failed_read_is_not_a_missing_row) {
  for (bool ObservedFiles::* const fault : {&ObservedFiles::fails_reads, &ObservedFiles::corrupts_reads}) {
    ObservedFiles files;
    Spiller spiller(files.options());
    Table table("t", Table::Order::kSorted);
    table.put("key", "row");
    ASSERT_TRUE(spill_table(spiller, table));
    files.*fault = true;
    const auto fails = [](FunctionRef<void()> call) {
      const Result<void> done = catch_spill_failure(call);
      return !done && done.error().code() == ErrorCode::kDiskError;
    };
    EXPECT_TRUE(fails([&] { table.find("key"); }));
    EXPECT_TRUE(fails([&] { table.edit("key", 1); }));
    EXPECT_TRUE(fails([&] { table.erase("key"); }));
    EXPECT_TRUE(fails([&] { table.scan({}, [](std::string_view, std::string_view) { return true; }); }));
    files.*fault = false;
    EXPECT_EQ(table.changes(), 0U);
    EXPECT_EQ(table.find("key"), "row");
  }
}

// Property: at the limit and on a full disk, the rows stay in memory and no file is left behind. Fails if a table is emptied
// before all of its runs are complete.
TEST(Spill, a_failed_write_loses_nothing) {
  ObservedFiles files;
  Spiller spiller(files.options(150'000));  // room for one of the two runs
  Table table("t", Table::Order::kSorted);
  for (size_t i = 0; i < 100; ++i) table.put(numbered_key(i), std::string(1000, 'r'));
  for (const ErrorCode code : {ErrorCode::kOutputTooLarge, ErrorCode::kNoSpace}) {
    files.is_full = code == ErrorCode::kNoSpace;
    const Result<void> spilled = spill_table(spiller, table);
    ASSERT_FALSE(spilled);
    EXPECT_EQ(spilled.error().code(), code);
    EXPECT_EQ(files.open, 0U);
  }
  files.is_full = false;
  spiller.set_limited(false);
  ASSERT_TRUE(spill_table(spiller, table));
  for (size_t i = 0; i < 100; ++i) EXPECT_EQ(table.find(numbered_key(i)), std::string(1000, 'r'));
}

// Property: a table that changes between two steps keeps the change. Fails if the run that was begun replaces its entries.
TEST(Spill, a_change_between_two_steps_is_kept) {
  ObservedFiles files;
  Spiller spiller(files.options());
  Table table("t", Table::Order::kHashed);
  for (size_t i = 0; i < 100; ++i) table.put(numbered_key(i), std::string(30'000, 'r'));
  table.take_changes([](std::string_view, std::optional<std::string_view>) {});
  spiller.add(table);
  ASSERT_TRUE(spiller.step());
  ASSERT_TRUE(spiller.is_busy());
  for (size_t i = 0; i < 100; ++i) table.put(numbered_key(i), "new");
  while (spiller.is_busy()) ASSERT_TRUE(spiller.step());
  for (size_t i = 0; i < 100; ++i) EXPECT_EQ(table.find(numbered_key(i)), "new");
}

}  // namespace
}  // namespace weir::streams
