#include "weir/streams/ops/rank/over_rows.h"

#include <gtest/gtest.h>

#include <iterator>
#include <map>
#include <random>
#include <string>
#include <vector>

#include <fmt/core.h>

#include "weir/streams/state/spill.h"

namespace weir::streams {
namespace {

using OverResults = std::map<std::string, std::string>;  // by key

// The first byte is the partition, and the rest is the order.
RankKey over_key_of(std::string_view bytes) { return {bytes, 1, static_cast<uint32_t>(bytes.size() - 1)}; }

std::vector<OverRow> over_rows_from(OverRows& rows, std::string_view from) {
  std::vector<OverRow> before;
  rows.load_before(over_key_of(from), false, before);
  std::vector<OverRow> found;
  rows.scan(from.substr(0, 1), from, before.empty() ? std::nullopt : std::optional(before.back()), [&](const OverRow& row) {
    EXPECT_TRUE(found.empty() || found.back().key.bytes < row.key.bytes);
    found.push_back(row);
    return true;
  });
  return found;
}

OverResults over_results_from(OverRows& rows, std::string_view from) {
  OverResults results;
  for (const OverRow& row : over_rows_from(rows, from)) results.emplace(row.key.bytes, row.result);
  return results;
}

OverResults take_logged_chunks(OverRows& rows) {
  OverResults chunks;
  rows.table().take_changes([&](std::string_view key, auto value) { chunks.emplace(key, value.value_or("")); });
  return chunks;
}

// Erases at most the copies that exist.
void change_over_rows(OverRows& rows, const std::map<std::string, int>& weights, OverResults& model) {
  for (auto [bytes, weight] : weights) {
    const RankKey key = over_key_of(bytes);
    uint64_t copies = rows.seek(key);
    ASSERT_EQ(copies, std::distance(model.lower_bound(bytes), model.lower_bound(bytes + '\xFF')));
    for (; weight > 0; --weight) model.emplace(rows.insert_copy(key, copies++, "\5bound").bytes, "");
    for (; weight < 0 && copies > 0; ++weight) {
      const auto check = [&](const OverRow& row) { EXPECT_EQ(row.result, model.at(std::string(row.key.bytes))); };
      model.erase(std::string(rows.erase_copy(key, --copies, check).bytes));
    }
  }
  rows.flush();
}

void check_random_over_rows(size_t chunk_rows_max) {
  std::mt19937 random(110);
  const auto any_key = [&] { return fmt::format("{}", 100 + 5 * (random() % 60)); };
  OverRows rows({}, "0", chunk_rows_max);
  Table* const table = &rows.table();
  OverResults model;
  for (int round = 0; round < 400; ++round) {
    std::map<std::string, int> weights;
    for (size_t count = random() % 20; count > 0; --count)
      weights[any_key()] = (static_cast<int>(random() % 6) - 3) * (round % 3 == 0 ? 15 : 1);
    change_over_rows(rows, weights, model);
    for (const OverRow& row : over_rows_from(rows, any_key())) {
      EXPECT_EQ(row.bounds, "\5bound");
      if (random() % 3 == 0) continue;
      std::string& result = model.at(std::string(row.key.bytes));
      result = std::to_string(random());
      if (random() % 40 == 0) result.resize(3000);
      rows.set_result(row, result);
    }
    rows.flush();
    take_logged_chunks(rows);
    if (round % 9 == 0) spill_to_memory({&table, 1});
    const std::string from = any_key();
    ASSERT_EQ(over_results_from(rows, from), OverResults(model.lower_bound(from), model.lower_bound(from.substr(0, 1) + '\xFF')));
  }
  EXPECT_EQ(table->size() == model.size(), chunk_rows_max == 1);
  std::map<std::string, int> all;
  for (const auto& [key, result] : model) --all[key.substr(0, 3)];
  change_over_rows(rows, all, model);
  EXPECT_EQ(table->size(), 0);
}

// Property: the rows equal those of a sorted map, in memory and on disk. Fails if a row is lost or repeated when a chunk splits
// or loses its first row, or if the copies of a row are miscounted across chunks.
TEST(OverRows, equal_a_sorted_map) {
  for (const size_t chunk_rows_max : {size_t{1}, size_t{3}, kOverChunkRowsMax}) check_random_over_rows(chunk_rows_max);
}

// Property: an appended row is logged alone, in the format of release 0.3.0. Fails if it joins the last chunk.
TEST(OverRows, append_does_not_log_earlier_rows) {
  OverRows rows({}, "0", kOverChunkRowsMax);
  OverResults model;
  change_over_rows(rows, {{"a1", 5}}, model);
  EXPECT_EQ(take_logged_chunks(rows).size(), 1);
  change_over_rows(rows, {{"a22", 1}}, model);
  rows.set_result(over_rows_from(rows, "a2").at(0), "result");
  rows.flush();
  EXPECT_EQ(take_logged_chunks(rows), (OverResults{{"a22\x80" + std::string(7, '\0'), "\1\2\6\5boundresult"}}));
}

// Property: a row that keeps changing is soon logged alone. Fails if every change rewrites a full chunk.
TEST(OverRows, changes_shrink_a_chunk) {
  OverRows rows({}, "0", kOverChunkRowsMax);
  OverResults model;
  change_over_rows(rows, {{"a1", 5}, {"a2", 1}, {"a4", 10}}, model);
  for (const int sign : {1, -1, 1, -1, 1}) {
    take_logged_chunks(rows);
    change_over_rows(rows, {{"a2", -sign}, {"a3", sign}}, model);
  }
  size_t bytes = 0;
  for (const auto& [key, value] : take_logged_chunks(rows)) bytes += value.size();
  EXPECT_EQ(bytes, std::string_view("\1\1\6\5bound").size());
}

// Property: pruning can erase part of a chunk. Fails if the earlier rows stay, or the chunk keeps its key.
TEST(OverRows, trim_a_chunk) {
  OverRows rows({}, "0", kOverChunkRowsMax);
  OverResults model;
  change_over_rows(rows, {{"a1", 3}, {"a2", 2}}, model);
  rows.trim_chunk(over_rows_from(rows, "a2").at(0));
  rows.flush();
  model.erase(model.begin(), model.lower_bound("a2"));
  EXPECT_EQ(over_results_from(rows, "a"), model);
  EXPECT_TRUE(rows.table().find(model.begin()->first));
}

}  // namespace
}  // namespace weir::streams
