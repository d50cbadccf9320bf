#include "weir/streams/state/table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "weir/base/prng.h"
#include "weir/streams/state/order_builder.h"
#include "weir/streams/state/table_rows.h"

namespace weir::streams {
namespace {

using testing::ElementsAre;

using Model = std::map<std::string, std::string>;

Model contents(const Table& table) {
  Model rows;
  table.scan_all([&](std::string_view key, std::string_view row) {
    EXPECT_TRUE(rows.emplace(key, row).second) << "twice: " << key;
    return true;
  });
  return rows;
}

Model contents_by_range(const Table& table) {
  Model rows;
  for (size_t range = 0; range < kRanges; ++range) {
    table.scan_range(range, [&](std::string_view key, std::string_view row) {
      EXPECT_EQ(Table::range_of(key), range);
      EXPECT_TRUE(rows.emplace(key, row).second) << "twice: " << key;
      return true;
    });
  }
  return rows;
}

std::string random_text(Prng& random, size_t size_max) {
  std::string text(random.below(size_max + 1), ' ');
  for (char& c : text) c = static_cast<char>(random.next());
  return text;
}

// Property: a table is a map that also reports each changed key once, with its current row. Fails if a row that grows is lost, if
// an erased key reappears, or if the log would miss a change.
TEST(Table, is_a_map_that_tracks_its_changes) {
  for (const Table::Order order : {Table::Order::kHashed, Table::Order::kSorted}) {
    for (uint64_t seed = 1; seed <= 12; ++seed) {
      Prng random(seed);
      Table table("t", order);
      Model model;
      Model stored;  // the content according to the reported changes
      std::set<std::string> changed;
      std::vector<std::string> keys;
      for (size_t i = 0; i < 400; ++i) keys.push_back(random_text(random, seed % 2 == 0 ? 3 : 40));
      for (size_t step = 0; step < 6000; ++step) {
        const std::string& key = keys[random.below(keys.size())];
        const uint64_t what = random.below(step / 1000 % 2 == 0 ? 8 : 20);  // grows, then shrinks
        if (what < 3) {
          const std::string row = random_text(random, 50);
          table.put(key, row);
          model[key] = row;
          changed.insert(key);
        } else if (what < 6) {
          const Table::RowRef place = table.edit(key, 8);
          ASSERT_EQ(place.is_new, !model.contains(key));
          ASSERT_EQ(place.key, key);
          std::string& row = model.try_emplace(key, 8, '\0').first->second;
          ASSERT_EQ(std::string_view(place.row.data(), place.row.size()), row);
          if (!row.empty()) row[0] = place.row[0] = static_cast<char>(random.next());
          changed.insert(key);
        } else {
          const bool was_there = model.erase(key) > 0;
          ASSERT_EQ(table.erase(key), was_there);
          if (was_there) changed.insert(key);
        }
        const auto found = table.find(key);
        ASSERT_EQ(found.has_value(), model.contains(key));
        if (found) ASSERT_EQ(*found, model[key]);
        ASSERT_EQ(table.size(), model.size());
        if (random.below(200) != 0) continue;
        ASSERT_EQ(table.changes(), changed.size());
        table.take_changes([&](std::string_view changed_key, std::optional<std::string_view> row) {
          EXPECT_EQ(changed.erase(std::string(changed_key)), 1u);
          if (row) {
            stored[std::string(changed_key)] = *row;
          } else {
            stored.erase(std::string(changed_key));
          }
        });
        ASSERT_TRUE(changed.empty());
        ASSERT_EQ(stored, model);
        ASSERT_EQ(contents(table), model);
        ASSERT_EQ(contents_by_range(table), model);
      }
    }
  }
}

// Property: a sorted table is scanned in bytewise key order from any key, and the visitor can stop the scan. Fails if bytes above
// 127 sort as negative, or if a prefix sorts after a longer key.
TEST(Table, sorted_tables_scan_in_key_order) {
  Table table("t", Table::Order::kSorted);
  for (const char* key : {"b", "\xff", "a", "", "ab", "\x7f"}) table.put(key, key);
  std::vector<std::string> seen;
  const auto note = [&](std::string_view key, std::string_view) {
    seen.emplace_back(key);
    return seen.size() < 4;
  };
  table.scan("aa", note);
  EXPECT_THAT(seen, ElementsAre("ab", "b", "\x7f", "\xff"));
  seen.clear();
  table.scan({}, note);
  EXPECT_THAT(seen, ElementsAre("", "a", "ab", "b"));
  seen.clear();
  table.scan_back("b", note);
  EXPECT_THAT(seen, ElementsAre("ab", "a", ""));
}

// Property: a sorted table with several levels of nodes stays in order while it grows and shrinks, in ascending, descending and
// random order. Fails if a split, a merge or the removal of a node misplaces a separator.
TEST(Table, large_sorted_tables_stay_in_order) {
  constexpr size_t kRows = 20'011;
  const auto key_of = [](size_t number) { return std::string(30, 'p') + std::to_string(100'000 + number); };
  Table table("t", Table::Order::kSorted);
  for (const auto& [insert_step, erase_step] : {std::pair<size_t, size_t>{1, 7919}, {7919, kRows - 1}, {kRows - 1, 1}}) {
    for (size_t i = 0; i < kRows; ++i) table.put(key_of(i * insert_step % kRows), {});
    std::vector<bool> is_erased(kRows);
    for (size_t i = 0; i < kRows; ++i) {
      is_erased[i * erase_step % kRows] = table.erase(key_of(i * erase_step % kRows));
      if (i % 9500 != 0) continue;
      size_t next = 0;
      size_t seen = 0;
      table.scan({}, [&](std::string_view key, std::string_view) {
        while (next < kRows && is_erased[next]) ++next;
        seen += key == key_of(next++) ? 1 : 0;
        return true;
      });
      ASSERT_EQ(seen, kRows - i - 1);
    }
    ASSERT_EQ(table.size(), 0U);
  }
}

// Property: restored rows are in order, however many bytes of their keys differ. Fails if the radix sort leaves rows unsorted
// that differ only in bytes that it did not use.
TEST(Table, restored_rows_are_sorted) {
  Prng random(1);
  Table table("t", Table::Order::kSorted);
  std::set<std::string> keys;
  for (size_t i = 0; i < 3000; ++i) {
    std::string key(16 + random.below(20), '\0');
    for (size_t at = 16; at < key.size(); ++at) key[at] = random.chance(30) ? '\xff' : '\0';
    table.rows().restore(*keys.insert(key).first, "");
  }
  std::vector<std::string> seen;
  table.scan({}, [&](std::string_view key, std::string_view) {
    seen.emplace_back(key);
    return true;
  });
  EXPECT_EQ(seen, std::vector(keys.begin(), keys.end()));
}

// Property: memory is counted, and is freed when rows are erased. Fails if erased rows stay forever, which would stop a small
// view at its memory limit.
TEST(Table, counts_its_memory) {
  for (const Table::Order order : {Table::Order::kHashed, Table::Order::kSorted}) {
    Table table("t", order);
    const size_t empty = table.bytes();
    for (int i = 0; i < 20'000; ++i) table.put(std::to_string(i), std::string(100, 'x'));
    EXPECT_GT(table.bytes(), empty + 20'000 * 100);
    EXPECT_LT(table.bytes(), empty + 20'000 * 250);
    table.take_changes([](std::string_view, std::optional<std::string_view>) {});
    table.clear();
    EXPECT_EQ(table.size(), 0u);
    EXPECT_EQ(table.changes(), 20'000u);
    table.take_changes([](std::string_view, std::optional<std::string_view> row) { EXPECT_FALSE(row); });
    EXPECT_LT(table.bytes(), empty + (size_t{1} << 20));
  }
}

// Property: the result of edit() stays valid while other rows are inserted, resized and erased. Group relies on this for a whole
// epoch.
TEST(Table, row_references_stay_valid_while_other_rows_change) {
  Table table("t", Table::Order::kHashed);
  const Table::RowRef place = table.edit("mine", 4);
  for (int i = 0; i < 10'000; ++i) table.put(std::to_string(i), "row");
  for (int i = 0; i < 10'000; ++i) table.erase(std::to_string(i));
  place.row[0] = 'x';
  EXPECT_EQ(table.find("mine"), std::string_view("x\0\0\0", 4));
}

// Property: the order of a recovered table is built in steps of a bounded number of rows, and has each row once. Fails if one
// step sorts the whole table, or if the merge of the chunks loses a row.
TEST(Table, a_recovered_order_is_built_in_steps) {
  constexpr size_t kRows = 100'000;
  Table table("t", Table::Order::kSorted);
  for (size_t i = 0; i < kRows; ++i) table.rows().restore(std::to_string(i), "");
  size_t steps = 0;
  for (OrderBuilder builder(table.rows()); builder.step();) ++steps;
  EXPECT_GE(steps, 6U);
  EXPECT_FALSE(table.rows().lacks_order());
  size_t rows = 0;
  std::string_view previous;
  table.scan("", [&](std::string_view key, std::string_view) {
    ++rows;
    return std::exchange(previous, key) < key;
  });
  EXPECT_EQ(rows, kRows);
}

// Property: keys are spread evenly over the ranges. Fails if the top bits of the hash are weak, which would make the sizes of
// images uneven.
TEST(Table, ranges_are_even) {
  std::vector<size_t> counts(kRanges);
  for (uint64_t i = 0; i < 256'000; ++i) {
    std::string key(9, '\x01');
    for (int byte = 0; byte < 8; ++byte) key[8 - byte] = static_cast<char>(i >> (8 * byte));
    ++counts[Table::range_of(key)];
  }
  for (const size_t count : counts) {
    EXPECT_GT(count, 800u);
    EXPECT_LT(count, 1200u);
  }
}

}  // namespace
}  // namespace weir::streams
