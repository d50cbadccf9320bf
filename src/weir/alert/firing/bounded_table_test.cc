#include "weir/alert/firing/bounded_table.h"

#include <string>

#include <gtest/gtest.h>

namespace weir::alert {
namespace {

using streams::Table;

// Property: the newest half is always present, older rows are evicted, and a restart continues in the right table. Fails if the
// active table is the one that is cleared.
TEST(BoundedTable, keeps_the_newest) {
  constexpr size_t kMax = 100;
  const BoundedTable::Bounds bounds{.rows_max = kMax, .bytes_max = 1 << 20};
  auto metadata = std::make_unique<Table>("notes", Table::Order::kHashed);
  auto table = std::make_unique<BoundedTable>("kept", Table::Order::kHashed, bounds, *metadata);
  for (int i = 0; i < 1000; ++i) {
    table->put(std::to_string(i), "row");
    for (int j = std::max(0, i - 49); j <= i; ++j) ASSERT_TRUE(table->find(std::to_string(j))) << j << " of " << i;
    ASSERT_LE(table->table(0).size() + table->table(1).size(), kMax);
    if (i % 37 != 0) continue;
    auto next_metadata = std::make_unique<Table>("notes", Table::Order::kHashed);
    auto next = std::make_unique<BoundedTable>("kept", Table::Order::kHashed, bounds, *next_metadata);
    const auto copy = [](const Table& from, Table& into) {
      from.scan_all([&](std::string_view key, std::string_view row) {
        into.put(key, row);
        return true;
      });
    };
    copy(*metadata, *next_metadata);
    for (size_t which : {0, 1}) copy(table->table(which), next->table(which));
    table = std::move(next);
    metadata = std::move(next_metadata);
  }
}

// Property: large rows are evicted sooner. Fails if a few thousand long messages exhaust memory.
TEST(BoundedTable, counts_bytes) {
  Table metadata("notes", Table::Order::kHashed);
  BoundedTable table("kept", Table::Order::kHashed, {.rows_max = 1'000'000, .bytes_max = 1 << 20}, metadata);
  for (int i = 0; i < 1000; ++i) {
    table.put(std::to_string(i), std::string(10'000, 'x'));
    for (size_t which : {0, 1}) table.table(which).take_changes([](std::string_view, std::optional<std::string_view>) {});
    ASSERT_LT(table.table(0).bytes() + table.table(1).bytes(), size_t{3} << 19);
  }
}

}  // namespace
}  // namespace weir::alert
