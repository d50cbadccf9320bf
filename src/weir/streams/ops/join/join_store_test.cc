#include "weir/streams/ops/join/join_store.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <random>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "weir/streams/ops/join/join_band.h"
#include "weir/streams/ops/join/join_sort.h"

namespace weir::streams {
namespace {

using JoinStoreModel = std::map<std::string, int64_t>;  // position -> weight

JoinStoreModel scanned_join_rows(JoinStore& store, std::string_view key, std::string_view from, std::string_view before) {
  JoinStoreModel rows;
  store.scan(store.find(key), from, before, [&](const JoinStore::Record& record, const JoinStore::Container&) {
    EXPECT_TRUE(rows.empty() || rows.rbegin()->first < record.position);
    rows.emplace(record.position, record.weight);
    return true;
  });
  return rows;
}

size_t take_logged_join_bytes(JoinStore& store) {
  std::vector<Table*> tables;
  store.list_tables(tables);
  size_t bytes = 0;
  for (Table* const table : tables) {
    table->take_changes(
        [&](std::string_view key, std::optional<std::string_view> row) { bytes += key.size() + row.value_or("").size(); });
  }
  return bytes;
}

// Property: after any insertions, retractions and erased ranges, scans and searches equal those of a sorted map, and an empty
// store has no table rows. Fails if a chunk gets a wrong bound, or a record is lost or duplicated when chunks split or vanish.
TEST(JoinStore, equals_a_sorted_map) {
  constexpr TimestampUs kTimes = 400;
  std::mt19937 random(29);
  const auto any_order = [&] { return time_order(static_cast<TimestampUs>(random() % kTimes)); };
  JoinStore store("s", {});
  std::map<std::string, JoinStoreModel> models{{"a", {}}, {"b", {}}};
  for (int round = 0; round < 400; ++round) {
    auto& [key, model] = *std::next(models.begin(), round % 2);
    std::vector<std::pair<std::string, std::string>> rows(random() % 60);
    std::vector<JoinStore::Change> changes;
    for (auto& [order, row] : rows) {
      const size_t kind = random() % 3;
      order = any_order();
      row.assign(kind * 60 + 1, static_cast<char>('x' + kind));
      const auto known = model.try_emplace(order + row).first;
      changes.push_back({order, row, known->second > 0 && random() % 4 != 0 ? -1 : 1});
      known->second += changes.back().weight;
      if (known->second == 0) model.erase(known);
    }
    ASSERT_TRUE(store.apply(key, changes));
    const auto [from, before] = std::minmax({any_order(), any_order()});
    const auto first = model.lower_bound(from);
    ASSERT_EQ(scanned_join_rows(store, key, from, before), JoinStoreModel(first, model.lower_bound(before)));
    const std::optional<JoinStore::Record> last = store.last_before(store.find(key), from);
    ASSERT_EQ(last ? std::string(last->position) : "", first == model.begin() ? "" : std::prev(first)->first);
    if (round % 7 != 0) continue;
    const std::string end = round % 3 == 0 ? std::string(kEndOfPositions) : before;
    while (!store.erase(key, from, end, [](const JoinStore::Record&) {})) take_logged_join_bytes(store);
    model.erase(first, model.lower_bound(end));
    ASSERT_EQ(scanned_join_rows(store, key, {}, kEndOfPositions), model);
  }
  for (const auto& [key, model] : models) {
    while (!store.erase(key, {}, kEndOfPositions, [](const JoinStore::Record&) {})) take_logged_join_bytes(store);
  }
  std::vector<Table*> tables;
  store.list_tables(tables);
  for (const Table* const table : tables) EXPECT_EQ(table->size(), 0U) << table->name();
}

// Property: one change to a key with many rows logs a few kilobytes, whether it appends or retracts. Fails if the rows of a key
// are rewritten together.
TEST(JoinStore, one_change_logs_one_chunk) {
  for (const bool counts_duplicates : {false, true}) {
    JoinStore store("s", {.counts_duplicates = counts_duplicates});
    std::vector<std::string> rows;
    rows.reserve(20'000);
    std::vector<JoinStore::Change> changes;
    while (rows.size() < rows.capacity()) changes.push_back({{}, rows.emplace_back(time_order(std::ssize(rows)))});
    ASSERT_TRUE(store.apply("hot", changes));
    EXPECT_GT(take_logged_join_bytes(store), 200'000U);
    changes = {{{}, rows[7000], counts_duplicates ? -1 : 1}};
    ASSERT_TRUE(store.apply("hot", changes));
    EXPECT_LT(take_logged_join_bytes(store), 2 * JoinStore::kChunkBytes);
    EXPECT_EQ(scanned_join_rows(store, "hot", {}, kEndOfPositions).size(), counts_duplicates ? rows.size() - 1 : rows.size() + 1);
  }
}

// Property: any number of changes is sorted stably, wherever their bytes differ. Fails if the radix sort skips a differing byte,
// or if changes that it cannot tell apart are not compared.
TEST(JoinStore, sorts_changes_stably) {
  std::mt19937 random(54);
  for (size_t round = 0; round < 40; ++round) {
    const bool by_row = round % 4 != 0;
    std::vector<std::pair<std::string, std::string>> rows(random() % 400);
    std::vector<JoinStore::Change> changes;
    for (auto& [order, row] : rows) {
      if (round % 3 != 0) order = time_order(static_cast<TimestampUs>(random() % 9) * 100 - (round % 5 == 0 ? 300 : 0));
      row.assign(round, 'x');
      for (size_t left = random() % 12; left > 0; --left) row += static_cast<char>(random() % 3 * 100);
      changes.push_back({order, row, std::ssize(changes)});
    }
    std::vector<JoinStore::Change> expected = changes;
    std::ranges::sort(expected, {},
                      [&](const JoinStore::Change& one) { return std::tuple(one.order, by_row ? one.row : "", one.weight); });
    sort_join_changes(changes, by_row);
    ASSERT_TRUE(std::ranges::equal(changes, expected, {}, &JoinStore::Change::weight, &JoinStore::Change::weight)) << round;
  }
}

}  // namespace
}  // namespace weir::streams
