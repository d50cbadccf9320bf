// How one aggregate of a GROUP BY remembers the rows of a group: some bytes in the group's row, and for some aggregates a table
// of values.
//
// Owner    ops/group.
// Holds    the result is that of the rows that are there, whatever came and went and in whatever order. When none is left, its
// bytes
//          tell so and its table has no row of that group.
#pragma once

#include <cstring>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/streams/state/table.h"

namespace weir::streams {

using columnar::ColumnBuilder;
using columnar::ColumnPtr;
using columnar::RowErrors;

// Groups by number: their keys, and their rows in the table.
struct GroupStates {
  std::span<const std::string_view> keys;
  std::span<char* const> rows;
};

// Some rows of a batch: each with its number there, its weight and its group.
struct GroupedRows {
  std::span<const uint32_t> rows;
  std::span<const int64_t> weights;
  std::span<const uint32_t> groups;
};

class Accumulator {
 public:
  // `offset`: of its bytes in a group's row.
  explicit Accumulator(size_t offset) : offset_(offset) {}
  virtual ~Accumulator() = default;

  // How many bytes it needs there, all zero at first.
  virtual size_t size() const = 0;
  // `values` is the argument; it is NULL in none of the rows. Null for count(*).
  virtual void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) = 0;
  // Adds the result of each group; one that cannot be said is NULL, and an error with the group's number.
  virtual void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors& errors) const = 0;
  virtual std::vector<Table*> tables() { return {}; }

 protected:
  template <typename State>
  State load(const char* row) const {
    State state;
    std::memcpy(static_cast<void*>(&state), row + offset_, sizeof state);
    return state;
  }
  template <typename State>
  void store(char* row, const State& state) const {
    std::memcpy(row + offset_, static_cast<const void*>(&state), sizeof state);
  }
  // Calls change(state, row of the batch, weight) for the state of each row's group.
  template <typename State, typename Change>
  void change_each(const GroupedRows& rows, const GroupStates& groups, Change change) const {
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      char* row = groups.rows[rows.groups[i]];
      auto state = load<State>(row);
      change(state, rows.rows[i], rows.weights[i]);
      store(row, state);
    }
  }

 private:
  size_t offset_;
};
using AccumulatorPtr = std::unique_ptr<Accumulator>;

struct AccumulatorPlace {
  size_t offset = 0;
  bool is_append_only = false;  // no row ever goes: less must be remembered
  std::string table;            // the name of its table, if it needs one
};
AccumulatorPtr make_accumulator(const columnar::Aggregate& aggregate, const AccumulatorPlace& place);

// Its parts. Sums and averages:
AccumulatorPtr make_sum(const columnar::Aggregate& aggregate, const AccumulatorPlace& place);
// min and max; the second where rows only come:
AccumulatorPtr make_extreme(const columnar::Aggregate& aggregate, const AccumulatorPlace& place);
AccumulatorPtr make_running_extreme(const columnar::Aggregate& aggregate, const AccumulatorPlace& place);
// array_agg:
AccumulatorPtr make_collected(const columnar::Aggregate& aggregate, const AccumulatorPlace& place);
// `inner` of each value once:
AccumulatorPtr make_distinct(AccumulatorPtr inner, const AccumulatorPlace& place);

}  // namespace weir::streams
