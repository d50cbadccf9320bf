// The accumulators that make_extended() chooses from (columnar/expression/aggregate_extension.h), and a table that they share.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "weir/streams/ops/aggregate/accumulator.h"
#include "weir/streams/state/table.h"
#include "weir/streams/stored_value.h"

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
    const auto size = static_cast<uint32_t>(cell_size);
    add_to_counted_row(table_, key, weight, {reinterpret_cast<const char*>(&size), sizeof size});
  }
  static Entry entry_of(std::string_view key, std::string_view row) {
    return {read_count(row.data()), key.substr(key.size() - load_stored<uint32_t>(row.data() + sizeof(int64_t)))};
  }
  Table& table() { return table_; }
  const Table& table() const { return table_; }

 private:
  Table table_;  // a row is the count, then the size of the cell
};

}  // namespace weir::streams
