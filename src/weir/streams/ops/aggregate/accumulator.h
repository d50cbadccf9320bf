// The incremental state of one aggregate of a GROUP BY: a fixed-size field in each group's row, and for some aggregates a table
// of values.
//
// Owner: Group, AggregateStates, or a window function (rank_values.cc).
//
// Invariants: the result depends only on the current rows of the group, not on the order of insertions and retractions. The state
// field indicates whether the group is empty, and the table has no rows for an empty group.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "weir/columnar/expression/expression.h"
#include "weir/streams/state/table.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

using columnar::ColumnBuilder;
using columnar::ColumnPtr;
using columnar::RowErrors;

// The key and the state row of each group, by group number.
struct GroupStates {
  std::span<const std::string_view> keys;
  std::span<char* const> rows;
};

// A selection of rows of a batch: the index, the weight and the group number of each.
struct GroupedRows {
  std::span<const uint32_t> rows;
  std::span<const int64_t> weights;
  std::span<const uint32_t> groups;
};

class Accumulator {
 public:
  // `offset` is the position of the accumulator's state in a group's row.
  explicit Accumulator(size_t offset) : offset_(offset) {}
  virtual ~Accumulator() = default;

  size_t offset() const { return offset_; }
  // The size of the accumulator's state in a group's row. The state is initially zeroed.
  virtual size_t size() const { return 0; }
  // `values` is the argument, and is not NULL in any of `rows`. The pointer is null for count(*).
  virtual void add(const ColumnPtr& values, const GroupedRows& rows, const GroupStates& groups) = 0;
  // Appends the result of each group. A result that cannot be computed is NULL, and adds an error with the group's number.
  virtual void finish(const GroupStates& groups, ColumnBuilder& into, RowErrors& errors) const = 0;
  // The key of each row of these tables begins with the key of its group.
  virtual std::vector<Table*> tables() { return {}; }
  // One of them whose rows also begin with that key, or null.
  virtual const Table* key_table() const { return nullptr; }

  // Whether merge() and erase() are implemented. make_mergeable() adds them to any aggregate.
  virtual bool can_merge() const { return false; }
  // Adds the rows of one group, which may be empty, to another. Of two equal values, that of `into` is kept.
  virtual void merge(std::string_view from_key, const char* from_row, std::string_view into_key, char* into_row) {}
  // Removes a group from the tables. The default suits tables that have one row per group, under the group's key.
  virtual void erase(std::string_view key, char* row) {
    for (Table* table : tables()) table->erase(key);
  }

 protected:
  template <typename State>
  State load(const char* row) const {
    return load_stored<State>(row + offset_);
  }
  template <typename State>
  void store(char* row, const State& state) const {
    store_at(row + offset_, state);
  }
  // Calls change(state, row index, weight) with the state of each row's group.
  template <typename State, typename Change>
  void update_states(const GroupedRows& rows, const GroupStates& groups, Change change) const {
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      char* row = groups.rows[rows.groups[i]];
      auto state = load<State>(row);
      change(state, rows.rows[i], rows.weights[i]);
      store(row, state);
    }
  }
  // Calls merge(state of `into`, state of `from`).
  template <typename State, typename Merge>
  void merge_states(const char* from, char* into, Merge merge) const {
    auto state = load<State>(into);
    merge(state, load<State>(from));
    store(into, state);
  }

 private:
  size_t offset_;
};
using AccumulatorPtr = std::unique_ptr<Accumulator>;

struct AccumulatorLayout {
  size_t offset = 0;
  bool is_append_only = false;  // no row is ever retracted, so less state is needed
  std::string table;            // the name of its table, if it needs one
};
AccumulatorPtr make_accumulator(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout);
// Like make_accumulator(), but the result can merge. If necessary, it stores the values of the argument for that.
AccumulatorPtr make_mergeable(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout);
// Whether the aggregate has DISTINCT, and make_accumulator() applies make_distinct() to it.
bool needs_distinct_values(const columnar::Aggregate& aggregate);

// The functions below are the factories that make_accumulator chooses from. This one implements sum and avg.
AccumulatorPtr make_sum(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout);
// These implement min and max. The second requires append-only input.
AccumulatorPtr make_min_max(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout);
AccumulatorPtr make_append_only_min_max(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout);
// Implements array_agg.
AccumulatorPtr make_array_agg(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout);
// Implements the aggregates of kind kExtended.
AccumulatorPtr make_extended(const columnar::Aggregate& aggregate, const AccumulatorLayout& layout);
// Applies `inner` to each distinct value once.
AccumulatorPtr make_distinct(AccumulatorPtr inner, const AccumulatorLayout& layout);

}  // namespace weir::streams
