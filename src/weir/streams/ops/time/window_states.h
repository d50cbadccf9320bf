// The keys and aggregates of a GROUP BY whose states merge: those of sessions, and of the slices of windows.
//
// Owner: the operator, which stores the states in a table of its own.
//
// Format: a state is the number of rows, the number of those that could not be computed, and the bytes of each accumulator. A
// state of zeros is empty.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "weir/streams/ops/aggregate/arguments.h"
#include "weir/streams/ops/aggregate/group_changes.h"
#include "weir/streams/ops/convertible.h"
#include "weir/streams/ops/time/time_steps.h"
#include "weir/streams/stored_value.h"

namespace weir::streams {

class WindowStates {
 public:
  // `plan` is of kind kGroup. The tables are named after `name`.
  WindowStates(const PlanNode& plan, const WindowedGroup& group, const std::string& name);

  size_t size() const { return size_; }
  std::vector<Table*> tables() const;
  GroupLayout layout(Table& states) const;
  static int64_t rows_of(const char* state) { return read_count(state); }
  static int64_t failures_of(const char* state) { return read_count(state + sizeof(int64_t)); }

  struct Keys {
    Batch others;        // the keys that are not bounds of the window
    ColumnPtr position;  // what the kWindow has appended, or the ttl_time
  };
  // Sets `rows` to the rows whose keys could be computed.
  Keys keys_of(const Batch& delta, std::vector<uint32_t>& rows, Output& out) const;
  // Decodes rows that append_row() has encoded from Keys::others.
  Batch read_others(std::span<const std::string_view> encoded) const;

  // Adds each of `rows`, which are in ascending order, to the state with the number in `groups`.
  void add(const Batch& delta, std::span<const uint32_t> rows, std::span<const uint32_t> groups, const GroupStates& states,
           Output& out);
  void merge(std::string_view from_key, const char* from, std::string_view into_key, char* into);
  // Removes a state from tables().
  void erase(std::string_view key, char* state);

  struct Bounds {
    TimestampUs start = 0;
    TimestampUs end = 0;
  };
  // The result rows of at most one batch of states. A state that is empty or has failed is not shown. A result that cannot be
  // computed is reported with `fault_weight`.
  GroupResults results(const GroupStates& states, const Batch& others, std::span<const Bounds> bounds, int64_t fault_weight,
                       Output& out) const;

 private:
  struct Result {
    AccumulatorPtr accumulator;
    std::optional<size_t> argument;  // nullopt for a plain count(*), which is the number of rows
  };

  SchemaPtr schema_;
  std::vector<KeyRole> roles_;
  std::vector<ExpressionPtr> keys_;  // the other keys, then the position
  SchemaPtr other_schema_;
  std::vector<Result> results_;
  Arguments arguments_;
  size_t size_ = 2 * sizeof(int64_t);
  std::vector<int64_t> weights_;
};

}  // namespace weir::streams
