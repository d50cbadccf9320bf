// The accumulators that make_extended() chooses from (columnar/expression/aggregate_extension.h), and a table that they share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <utility>

#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

// percentile_cont, percentile_disc and approx_percentile.
AccumulatorPtr make_percentile_cursor(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout);
// approx_count_distinct over append-only input.
AccumulatorPtr make_hyperloglog(const AccumulatorLayout& layout);
AccumulatorPtr make_bit_counts(std::string_view name, const AccumulatorLayout& layout);
AccumulatorPtr make_variance_sums(std::string_view name, const AccumulatorLayout& layout);
AccumulatorPtr make_pair_sums(std::string_view name, const AccumulatorLayout& layout);

// The values of groups, in order and with their counts. A key is the group's key, a sort key, and the value as a cell, so that
// the order of equal values with different forms, such as 1.0 and 1.00, does not depend on their arrival.
class CountedCells {
 public:
  struct Entry {
    int64_t count = 0;
    std::string_view cell;
  };

  explicit CountedCells(std::string name) : table_(std::move(name), Table::Order::kSorted) {}

  void add(std::string_view key, size_t cell_size, int64_t weight) {
    char* const row = table_.edit(key, kRowBytes).row.data();
    int64_t count = 0;
    std::memcpy(&count, row, sizeof count);
    count += weight;
    const auto size = static_cast<uint32_t>(cell_size);
    std::memcpy(row, &count, sizeof count);
    std::memcpy(row + sizeof count, &size, sizeof size);
    if (count == 0) table_.erase(key);
  }
  static Entry entry_of(std::string_view key, std::string_view row) {
    Entry entry;
    uint32_t size = 0;
    std::memcpy(&entry.count, row.data(), sizeof entry.count);
    std::memcpy(&size, row.data() + sizeof entry.count, sizeof size);
    entry.cell = key.substr(key.size() - size);
    return entry;
  }
  Table& table() { return table_; }
  const Table& table() const { return table_; }

 private:
  static constexpr size_t kRowBytes = sizeof(int64_t) + sizeof(uint32_t);

  Table table_;
};

// Appends the value of `cell`, or NULL if it is empty.
void add_cell(std::string_view cell, ColumnBuilder& into);

}  // namespace weir::streams
